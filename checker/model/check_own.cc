// The user's own operations: check_own of checker/model/models.h.
//
// The search of linearize.h looks for an order of the calls. A model may allow several outcomes, so
// each state of that search is the set of the model's states that the order so far can reach.
//
// A possible loss is one more call in that order. It takes the model to any state that the durable
// calls and a prefix of the others lead to. So a state keeps the calls that a later loss may undo.
//
// The model runs in another process, and a reference has to repeat all calls to get back to an
// earlier state. So the search first tries the order in which the calls returned, which is usually
// right, and widens their spans only if that fails.
#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <tuple>
#include <utility>
#include <vector>

#include "checker/model/linearize.h"
#include "checker/model/models.h"
#include "checker/model/own_calls.h"
#include "checker/model/own_results.h"
#include "checker/model/unsynced.h"

namespace causalcheck::model {
namespace own_search {
namespace {

constexpr std::size_t kStatesMax = 1000;

struct State {
  double number = 0;
  /// The calls from the first one that may be undone, each with the state before it.
  std::vector<std::pair<std::size_t, double>> undoable{};
  std::map<std::size_t, Datum> ids{};  // that the model has made up, by call
  /// The model cannot follow the store any longer, so every later result passes.
  bool is_unknown = false;

  bool operator==(const State&) const = default;
  bool operator<(const State& other) const {
    const auto by_call = [](const auto& a, const auto& b) {
      return a.first != b.first ? a.first < b.first : a.second < b.second;
    };
    if (ids != other.ids) return std::ranges::lexicographical_compare(ids, other.ids, by_call);
    return std::tie(number, undoable, is_unknown) <
           std::tie(other.number, other.undoable, other.is_unknown);
  }
};
using States = std::set<State>;

enum class Spans : std::uint8_t { kAtReturn, kUntilReturn, kWhole };

class Search {
 public:
  Search(const History& history, const Contract& contract, const OwnModel& own)
      : history_(history), calls_(history.api_calls), contract_(contract), own_(own) {
    for (const PossibleLoss& loss : losses_) {
      for (const std::size_t call : loss.calls)
        at_risk_until_[call] = std::max(at_risk_until_[call], loss.end);
    }
  }

  Result check() && {
    Linearized found;
    for (const Spans width : {Spans::kAtReturn, Spans::kUntilReturn, Spans::kWhole}) {
      is_undecided_ = false;
      unchecked_from_ = kNever;
      first_steps_.clear();
      std::vector<States> states{{State{}}};
      found = linearize(states, spans(width), [this](States& all, std::size_t index) {
        all = index < calls_.size() ? after_call(all, index)
                                    : after_loss(all, losses_[index - calls_.size()]);
        is_undecided_ = is_undecided_ || all.size() > kStatesMax;
        return !all.empty() && all.size() <= kStatesMax;
      });
      if (found.answer == Linearized::Answer::kFits) return counted();
    }
    Result result = counted();
    result.is_undecided = is_undecided_ || found.answer == Linearized::Answer::kTooLarge;
    if (!result.is_undecided) result.failure = failure_of(found.call);
    return result;
  }

 private:
  // A loss may share its positions with calls, and can then come on either side of them.
  [[nodiscard]] std::vector<CallSpan> spans(Spans width) const {
    const auto spaced = [](Position at) { return at == kNever ? kNever : 4 * at + 2; };
    std::vector<CallSpan> all;
    for (const std::size_t i : modelled_) {
      const ApiCall& call = calls_[i];
      const bool is_open = call.reply.is_unknown() && width == Spans::kWhole &&
                           !is_settled_by_crash(call, history_, contract_);
      const Position end = is_open ? kNever : spaced(end_of(call));
      const bool is_point = width == Spans::kAtReturn && call.reply.is_ok() && end != kNever;
      all.push_back({i, is_point ? end - 1 : spaced(call.start), end, call.reply.is_unknown()});
    }
    for (std::size_t k = 0; k < losses_.size(); ++k) {
      const Position end = losses_[k].end == kNever ? kNever : spaced(losses_[k].end) + 1;
      all.push_back({calls_.size() + k, spaced(losses_[k].start) - 2, end});
    }
    return all;
  }

  [[nodiscard]] bool is_atomic(const Invocation& call) const {
    if (call.verb == ApiVerb::kOperation) return !contract_.atomic.is_false();
    const ApiVerbRow& row = row_of(call.verb);
    return row.group == ApiGroup::kPlain || row.reach == ApiReach::kQueue ||
           contract_.is_atomic(call.verb);
  }

  /// Null if `call` names no id. None if it names a result that `state` does not have.
  [[nodiscard]] std::optional<Datum> arguments_in(const State& state,
                                                  const Invocation& call) const {
    if (!call.uses_results()) return Datum();
    std::vector<Datum> arguments = call.arguments.items();
    for (Datum& argument : arguments) {
      const std::optional<std::uint32_t> handle = handle_behind(argument);
      if (!handle) continue;
      const auto maker = makers_.find(*handle);
      if (maker == makers_.end()) return std::nullopt;
      if (!offer_.makes_id(calls_[maker->second].invocation)) continue;
      const auto id = state.ids.find(maker->second);
      if (id == state.ids.end()) return std::nullopt;
      argument = id->second;
    }
    const Datum own = Datum::of_list(std::move(arguments));
    return own == call.arguments ? Datum() : own;
  }

  [[nodiscard]] bool fits(const State& state, std::size_t index, const OwnStep& step) const {
    const ApiCall& call = calls_[index];
    if (call.reply.is_unknown()) return true;
    if (!call.reply.is_ok()) return step.end == OwnStep::End::kRefused;
    if (step.end != OwnStep::End::kDone) return false;
    if (offer_.makes_id(call.invocation))
      return step.expected.is_null() == call.reply.result.is_null();
    std::vector<IdPair> ids;
    for (const auto& [maker, id] : state.ids)
      ids.emplace_back(id, calls_[maker].reply.is_ok() ? calls_[maker].reply.result : Datum());
    return is_expected_result(call, step.expected, ids, contract_);
  }

  [[nodiscard]] State after_step(State state, std::size_t index, const OwnStep& step) const {
    const Invocation& call = calls_[index].invocation;
    if (step.end != OwnStep::End::kRefused && offer_.changes_data(call) &&
        (!state.undoable.empty() || at_risk_until_.contains(index)))
      state.undoable.emplace_back(index, state.number);
    if (step.end == OwnStep::End::kDone && offer_.makes_id(call) && !step.expected.is_null())
      state.ids[index] = step.expected;
    state.number = step.next;
    return state;
  }

  /// With the ids of the store. A number that equals an id may be something else, and stays.
  [[nodiscard]] std::vector<OwnStep> as_shown(std::vector<OwnStep> steps,
                                              const State& state) const {
    std::vector<IdPair> ids;
    for (const auto& [maker, id] : state.ids) {
      if (id.is_text() && calls_[maker].reply.is_ok())
        ids.emplace_back(id, calls_[maker].reply.result);
    }
    for (OwnStep& step : steps) step.expected = with_other_ids(step.expected, ids);
    return steps;
  }

  void give_up(std::size_t index, States& into) {
    unchecked_from_ = std::min(unchecked_from_, calls_[index].start);
    into.insert({.is_unknown = true});
  }

  /// Adds the states after those outcomes of a call that `takes` accepts.
  template <class Takes>
  void add_outcomes(const State& state, std::size_t index, bool may_stop, const Takes& takes,
                    States& into) {
    const ApiCall& call = calls_[index];
    const bool has_effect =
        offer_.changes_data(call.invocation) && call.reply.status != ApiReply::Status::kRejected;
    const std::optional<Datum> arguments = arguments_in(state, call.invocation);
    const bool is_torn = overlapped_[index] && call.invocation.verb != ApiVerb::kOperation &&
                         !is_atomic(call.invocation);
    if (state.is_unknown || !arguments || is_torn) {
      if (has_effect && !state.is_unknown) return give_up(index, into);
      into.insert(state);
      return;
    }
    const std::vector<OwnStep> steps = own_({state.number, index, *arguments, may_stop});
    // Histories before version 0.4.0 lack the steps of refused calls.
    if (steps.empty() && call.reply.status == ApiReply::Status::kRejected) {
      into.insert(state);
      return;
    }
    is_undecided_ = is_undecided_ || steps.empty();
    if (!may_stop && !steps.empty() && !first_steps_.contains(index))
      first_steps_[index] = as_shown(steps, state);
    if (may_stop && !is_atomic(call.invocation) &&
        !std::ranges::contains(steps, OwnStep::End::kHalfDone, &OwnStep::end))
      return give_up(index, into);
    for (const OwnStep& step : steps) {
      if (takes(step)) into.insert(after_step(state, index, step));
    }
  }

  [[nodiscard]] States after_call(const States& before, std::size_t index) {
    States after;
    for (const State& state : before) {
      const auto is_possible = [&](const OwnStep& step) { return fits(state, index, step); };
      add_outcomes(state, index, calls_[index].reply.is_unknown(), is_possible, after);
    }
    return after;
  }

  /// The states in which `loss` has undone its calls from the place `first` on. That call may also
  /// be half done.
  [[nodiscard]] States undone_from(const State& state, std::size_t first,
                                   const PossibleLoss& loss) {
    const auto rest = std::span(state.undoable).subspan(first);
    State start = state;
    start.number = rest.front().second;
    start.undoable.resize(first);
    for (const auto& [call, before] : rest) start.ids.erase(call);
    States all{start};
    const auto is_half = [](const OwnStep& step) { return step.end == OwnStep::End::kHalfDone; };
    add_outcomes(start, rest.front().first, true, is_half, all);
    for (const auto& [call, before] : rest) {
      if (std::ranges::binary_search(loss.calls, call)) continue;
      for (const State& one : std::exchange(all, {}))
        add_outcomes(
            one, call, false, [](const OwnStep&) { return true; }, all);
    }
    return all;
  }

  [[nodiscard]] States after_loss(const States& before, const PossibleLoss& loss) {
    States all = before;
    for (const State& state : before) {
      for (std::size_t i = 0; i < state.undoable.size(); ++i) {
        if (std::ranges::binary_search(loss.calls, state.undoable[i].first))
          all.merge(undone_from(state, i, loss));
      }
    }
    const auto stays_at_risk = [&](const auto& made) {
      const auto until = at_risk_until_.find(made.first);
      return until != at_risk_until_.end() && until->second > loss.end;
    };
    States after;
    for (State state : all) {
      state.undoable.erase(state.undoable.begin(),
                           std::ranges::find_if(state.undoable, stays_at_risk));
      after.insert(std::move(state));
    }
    return after;
  }

  [[nodiscard]] Result counted() const {
    Result result;
    for (const std::size_t i : modelled_) {
      if (!calls_[i].reply.is_ok() || end_of(calls_[i]) > unchecked_from_) continue;
      result.checked += row_of(calls_[i].invocation.verb).returns_nothing() ? 0U : 1U;
      result.ordered += overlapped_[i] ? 1U : 0U;
      result.decide(i);
    }
    return result;
  }

  [[nodiscard]] Failure failure_of(std::size_t index) {
    Failure failure{index};
    const ApiCall& wrong = calls_[index];
    for (const OwnStep& step : first_steps_[index]) {
      const std::string text = step.end == OwnStep::End::kRefused ? "a refusal"
                               : step.expected.is_null()          ? "nothing"
                                                                  : brief_text(step.expected);
      std::string& all = failure.mismatch.expected;
      if (!all.contains(text)) all += (all.empty() ? "" : " or ") + text;
    }
    if (const std::vector<OwnStep>& steps = first_steps_[index];
        steps.size() == 1 && steps.front().end == OwnStep::End::kDone &&
        offer_.makes_ids.is_null()) {
      failure.mismatch.right = {.value = steps.front().expected,
                                .is_unordered = row_of(wrong.invocation.verb).lists() &&
                                                wrong.invocation.verb != ApiVerb::kScan};
    }
    for (const std::size_t i : modelled_) {
      const ApiCall& call = calls_[i];
      const bool is_open =
          call.reply.is_unknown() && !is_settled_by_crash(call, history_, contract_);
      if (overlapped_[index] && call.start < wrong.end && (is_open || end_of(call) > wrong.start))
        failure.race.push_back(i);
    }
    return failure;
  }

  const History& history_;
  const std::vector<ApiCall>& calls_;
  const Contract& contract_;
  const OwnModel& own_;
  const TableOffer offer_ = offer_in(history_);
  const std::vector<bool> overlapped_ = overlapped_calls(history_);
  const std::vector<std::size_t> modelled_ = calls_of_own_model(history_, contract_);
  const std::map<std::uint32_t, std::size_t> makers_ = calls_by_handle(history_);
  const std::vector<PossibleLoss> losses_ = possible_losses(history_, contract_);
  std::map<std::size_t, Position> at_risk_until_{};  // by call: the end of its last loss
  // Of the search that is under way.
  bool is_undecided_ = false;
  Position unchecked_from_ = kNever;
  std::map<std::size_t, std::vector<OwnStep>> first_steps_{};
};

}  // namespace
}  // namespace own_search

Result check_own(const History& history, const Contract& contract, const OwnModel& own) {
  return own_search::Search(history, contract, own).check();
}

}  // namespace causalcheck::model
