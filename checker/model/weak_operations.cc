// The user's own operations on replicas: check_weak_own of checker/model/models.h.
//
// A result must be what the model gives after some of the other calls, in some order. These calls
// are its view, as in Burckhardt's "Principles of Eventual Consistency" (2014). The guarantees say
// what a view has to contain. The search gives each call a view, and backtracks over the minimal
// ones, since a larger view only binds later calls to more.
#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "checker/model/models.h"

namespace causalcheck::model {
namespace {

class ViewSearch {
 public:
  ViewSearch(const History& history, const Contract& contract, const OwnModel& own)
      : history_(history), contract_(contract), own_(own) {
    const std::vector<bool> overlapped = overlapped_calls(history);
    for (std::size_t i = 1; i < overlapped.size() && calls_.size() < kWeakOwnCallsMax; ++i) {
      const ApiCall& call = history.api_calls[i];
      // In each view the model would make up other ids.
      if (overlapped[i] || call.invocation.verb == ApiVerb::kReopen ||
          offer_.makes_id(call.invocation))
        break;
      const bool was_made = call.reply.is_ok() || call.reply.is_unknown();
      if (was_made && row_of(call.invocation.verb).reach != ApiReach::kNothing) calls_.push_back(i);
    }
    views_.resize(calls_.size());
  }

  Result check() && {
    for (std::size_t i = 0; i < calls_.size(); ++i) {
      if (!call_at(i).reply.is_ok()) continue;
      result_.decide(calls_[i]);
      ++result_.checked;
    }
    if (!explain_from(0) && !result_.is_undecided) {
      result_.failure = {calls_[furthest_],
                         {{}, "no set of earlier calls that its client may have seen gives that"}};
    }
    return std::move(result_);
  }

 private:
  using View = std::uint32_t;  // a bit for each of `calls_`

  static bool has(View view, std::size_t i) { return (view >> i & 1U) != 0; }
  [[nodiscard]] const ApiCall& call_at(std::size_t i) const {
    return history_.api_calls[calls_[i]];
  }

  /// The earlier calls of the same client that had an answer.
  [[nodiscard]] View session_before(std::size_t i) const {
    View own = 0;
    for (std::size_t k = 0; k < i; ++k) {
      if (call_at(k).client == call_at(i).client && call_at(k).reply.is_ok()) own |= 1U << k;
    }
    return own;
  }

  [[nodiscard]] bool is_allowed(View view, std::size_t i) const {
    const Declaration& declared = history_.declared;
    const bool is_causal = is_claimed(declared, Guarantee::kCausal);
    const bool never_back = is_causal || is_claimed(declared, Guarantee::kMonotonicReads);
    const bool is_transitive = is_causal && contract_.scope != Contract::OrderScope::kKey;
    const View own = session_before(i);
    View needed = contract_.reads_own_writes ? own : 0;
    for (std::size_t k = 0; k < i; ++k) {
      if ((never_back && has(own, k)) || (is_transitive && has(view, k))) needed |= views_[k];
    }
    return (view & needed) == needed;
  }

  std::vector<OwnStep> steps(double state, std::size_t i) {
    std::vector<OwnStep> made = own_({state, calls_[i], {}, !call_at(i).reply.is_ok()});
    result_.is_undecided = result_.is_undecided || made.empty();
    return made;
  }

  /// The states after the calls of `view`, in each order that the guarantees allow.
  const std::set<double>& states_after(View view) {
    const auto [found, is_new] = states_.try_emplace(view);
    View followed = 0;
    for (std::size_t last = calls_.size(); is_new && last-- > 0;) {
      if (!has(view, last) || has(followed, last)) continue;
      if (contract_.reads_own_writes) followed |= session_before(last);
      for (const double state : states_after(view & ~(1U << last))) {
        for (const OwnStep& made : steps(state, last)) found->second.insert(made.next);
      }
    }
    return found->second;
  }

  bool explains(View view, std::size_t i) {
    const ApiCall& call = call_at(i);
    if (!call.reply.is_ok() || row_of(call.invocation.verb).returns_nothing()) return true;
    return std::ranges::any_of(states_after(view), [&](double state) {
      return std::ranges::any_of(steps(state, i), [&](const OwnStep& made) {
        return made.end == OwnStep::End::kDone && made.expected == call.reply.result;
      });
    });
  }

  bool explain_from(std::size_t i) {
    if (i == calls_.size()) return true;
    furthest_ = std::max(furthest_, i);
    std::vector<View> tried;
    for (View view = 0; view < 1U << i && !result_.is_undecided; ++view) {
      const auto is_inside = [view](View smaller) { return (view & smaller) == smaller; };
      if (!is_allowed(view, i) || std::ranges::any_of(tried, is_inside) || !explains(view, i)) {
        continue;
      }
      views_[i] = tried.emplace_back(view);
      if (explain_from(i + 1)) return true;
    }
    return false;
  }

  const History& history_;
  const Contract& contract_;
  const OwnModel& own_;
  const TableOffer offer_ = offer_in(history_);
  std::vector<std::size_t> calls_{};
  std::vector<View> views_{};
  std::map<View, std::set<double>> states_{{0, {0}}};
  std::size_t furthest_ = 0;
  Result result_{};
};

}  // namespace

Result check_weak_own(const History& history, const Contract& contract, const OwnModel& own) {
  return ViewSearch(history, contract, own).check();
}

}  // namespace causalcheck::model
