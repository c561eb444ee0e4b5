// A model has its outcomes by choices: it asks for one of so many, and the harness calls it again
// with each other answer. The states of a model are its library's. A reference has only its latest
// state, so here a state is the calls that lead to it, and going back repeats them on a new one.
// That may make up other ids, which are translated to the recorded ones and back.
#include "harness/run/model_steps.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <ranges>
#include <span>
#include <tuple>
#include <utility>
#include <vector>

#include "checker/model/models.h"
#include "checker/model/own_calls.h"
#include "checker/model/own_results.h"
#include "harness/workload/table/offer.h"

namespace causalcheck {
namespace model_questions {
namespace {

using model::OwnQuestion;
using model::OwnStep;

constexpr std::size_t kOutcomesMax = 256;

/// The answers to the choices of one call. Those that it lacks are 0.
struct Branch {
  std::vector<Datum> choices{};
  bool stops = false;  // it leaves the call half done
};

struct Outcomes {
  std::vector<OwnStep> steps{};
  std::vector<Branch> untried{};
};

struct Move {
  OwnQuestion asked{};
  Branch branch{};
  Datum id{};  // that it has made up the first time
};

class ModelQuestions {
 public:
  ModelQuestions(OffersApi& api, const History& history) : api_(api), history_(history) {}

  Result<ApiCall> ask_all() && {
    const model::OwnModel own = [this](const OwnQuestion& asked) { return answer(asked); };
    const bool breaks = model::check_calls(history_, own).failure.has_value();
    // The failure may advise this contract, if the recorded steps show that the run passes then.
    if (breaks && !contract_.needs_sync &&
        std::ranges::contains(methods_in(offer_), ApiVerb::kSync, &Invocation::verb)) {
      contract_.needs_sync = true;
      static_cast<void>(model::check_own(history_, contract_, own));
    }
    if (outcome_.has_error()) return outcome_.error();
    std::vector<Datum> rows;
    for (const auto& [key, outcomes] : known_) {
      const auto& [state, call, arguments] = key;
      for (const OwnStep& step : outcomes.steps)
        rows.push_back(model::recorded_step({state, call, arguments}, step, history_));
    }
    return ApiCall{
        {ApiVerb::kModel}, {ApiReply::Status::kOk, Datum::of_list(std::move(rows))}, 0, 1, 2};
  }

 private:
  Outcomes& outcomes_of(const OwnQuestion& asked) {
    return known_[{asked.state, asked.call, asked.arguments}];
  }

  std::vector<OwnStep> answer(const OwnQuestion& asked) {
    Outcomes& known = outcomes_of(asked);
    if (known.steps.empty() && outcome_.has_value()) fetch({asked});
    const auto is_wanted = [&](const Branch& one) { return asked.may_stop || !one.stops; };
    while (outcome_.has_value()) {
      const auto next = std::ranges::find_if(known.untried, is_wanted);
      if (next == known.untried.end()) break;
      const Move move{asked, *next};
      known.untried.erase(next);
      fetch(move);
    }
    return model::answer_to(asked, known.steps);
  }

  /// `first`, and the calls that follow it one by one, which the search is likely to ask for next.
  [[nodiscard]] std::vector<Move> moves_from(const Move& first) const {
    std::vector<Move> moves{first};
    if (overlapped_[first.asked.call] || !first.asked.arguments.is_null()) return moves;
    for (const std::size_t i :
         std::span(std::ranges::upper_bound(modelled_, first.asked.call), modelled_.end())) {
      const ApiCall& call = history_.api_calls[i];
      if (overlapped_[i] || call.reply.is_unknown() || call.invocation.uses_results()) break;
      moves.push_back({{.call = i}});
    }
    return moves;
  }

  void fetch(const Move& first) {
    std::vector<Move> moves = moves_from(first);
    double state = first.asked.state;
    double from = state;
    std::size_t repeated = 0;
    if (offer_.has_reference) {
      from = live_ && live_->first == state ? live_->second : 0;
      for (auto at = static_cast<std::size_t>(state); from == 0 && at != 0; ++repeated) {
        moves.insert(moves.begin(), moves_[at - 1]);
        at = static_cast<std::size_t>(moves.front().asked.state);
      }
    }
    if (from == 0) live_ids_.clear();
    std::size_t done = 0;
    const auto needs_no_id = [](const Move&, const Move& next) {
      return next.asked.arguments.is_null();
    };
    for (const auto& batch : std::views::chunk_by(moves, needs_no_id)) {
      const Result<Datum> steps = send(from, batch);
      if (steps.has_error()) {
        outcome_ = steps.error();
        return;
      }
      for (const Datum& told : steps->items()) {
        Move& move = moves[done++];
        from = told.at(0).number();
        if (done > repeated) {
          move.asked.state = state;
          const Outcomes& known = outcomes_of(move.asked);
          const bool is_new = done == repeated + 1 || known.steps.empty();
          if (!is_new && makes_id(move)) move.id = known.steps.front().expected;
          state = is_new ? take_step(move, told) : known.steps.front().next;
          if (!offer_.has_reference && state != from) return;
          live_ = {state, from};
        }
        if (!move.id.is_null() && move.id != told.at(1))
          live_ids_.emplace_back(move.id, told.at(1));
      }
    }
  }

  [[nodiscard]] bool makes_id(const Move& move) const {
    return offer_.makes_id(history_.api_calls[move.asked.call].invocation);
  }

  Result<Datum> send(double from, std::span<const Move> moves) {
    std::vector<ApiCall> calls;
    std::vector<Datum> choices;
    for (const Move& move : moves) {
      ApiCall& call = calls.emplace_back(history_.api_calls[move.asked.call]);
      if (!move.asked.arguments.is_null())
        call.invocation.arguments = model::with_other_ids(move.asked.arguments, live_ids_);
      choices.push_back(Datum::of_list(move.branch.choices));
    }
    Result<Datum> steps = api_.step_model(from, calls, Datum::of_list(std::move(choices)));
    if (steps.has_error() || steps->items().size() == calls.size()) return steps;
    return Error(ErrorCode::kRejected, "the response to model needs a step for each call");
  }

  /// Records the `told` outcome of `move` and the branches that it shows. Returns the next state.
  double take_step(const Move& move, const Datum& told) {
    const Invocation& call = history_.api_calls[move.asked.call].invocation;
    std::vector<model::IdPair> recorded_ids;
    for (const auto& [recorded, live] : live_ids_) recorded_ids.emplace_back(live, recorded);
    OwnStep step{told.at(0).number(), model::with_other_ids(told.at(1), recorded_ids),
                 told.at(3).is_true() ? OwnStep::End::kRefused
                 : move.branch.stops  ? OwnStep::End::kHalfDone
                                      : OwnStep::End::kDone};
    if (step.end == OwnStep::End::kRefused ||
        (offer_.has_reference && !offer_.changes_data(call))) {
      step.next = move.asked.state;
    } else if (offer_.has_reference) {
      moves_.push_back({move.asked, move.branch, makes_id(move) ? step.expected : Datum()});
      step.next = static_cast<double>(moves_.size());
    }
    Outcomes& known = outcomes_of(move.asked);
    known.steps.push_back(step);
    const std::vector<Datum>& counts = told.at(2).items();
    for (std::size_t place = move.branch.choices.size(); place < counts.size(); ++place) {
      const bool is_stop = counts[place].number() == 0;
      for (int choice = 1; choice < (is_stop ? 2 : counts[place].number()); ++choice) {
        if (known.steps.size() + known.untried.size() == kOutcomesMax) {
          outcome_ = Error(ErrorCode::kRejected, fmt::format("{} has more than {} outcomes",
                                                             call.method(), kOutcomesMax));
          return step.next;
        }
        Branch& other = known.untried.emplace_back(move.branch);
        other.choices.resize(place, Datum::of_number(0));
        other.choices.push_back(Datum::of_number(choice));
        other.stops = other.stops || is_stop;
      }
    }
    return step.next;
  }

  OffersApi& api_;
  const History& history_;
  const TableOffer offer_ = offer_in(history_);
  model::Contract contract_ = model::contract_of(offer_, history_.declared);
  const std::vector<bool> overlapped_ = model::overlapped_calls(history_);
  const std::vector<std::size_t> modelled_ = model::calls_of_own_model(history_, contract_);
  std::map<std::tuple<double, std::size_t, Datum>, Outcomes> known_{};
  std::vector<Move> moves_{};  // that lead to the states of a reference from 1 on
  /// The state that the reference is in, and the number that its library has given it.
  std::optional<std::pair<double, double>> live_{};
  std::vector<model::IdPair> live_ids_{};  // the recorded one, and that of the present reference
  Result<void> outcome_{};
};

}  // namespace
}  // namespace model_questions

Result<ApiCall> model_steps(OffersApi& api, const History& history) {
  return model_questions::ModelQuestions(api, history).ask_all();
}

}  // namespace causalcheck
