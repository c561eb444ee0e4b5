// Atomic verbs on a store whose reads may be stale: check_lost_updates of replicas.h.
#include <algorithm>
#include <utility>
#include <vector>

#include "checker/model/map_state.h"
#include "checker/model/replicas.h"

namespace causalcheck::model {
namespace {

class LostUpdates {
 public:
  LostUpdates(const History& history, const Contract& contract, const Accesses& accesses)
      : history_(history), calls_(history.api_calls), contract_(contract), accesses_(accesses) {}

  Result check() && {
    for (std::size_t call = 1; call < calls_.size() && !result_.failure; ++call) {
      const CallAccesses& made = accesses_.calls[call];
      if (is_atomic_exchange(call)) check_exchange(call);
      const bool increments = calls_[call].invocation.verb == ApiVerb::kIncrement &&
                              calls_[call].reply.is_ok() && !made.writes.empty();
      if (increments && contract_.declares_atomic(ApiVerb::kIncrement)) {
        check_total(call, accesses_.writes[made.writes.front()].key, calls_[call].reply.result);
      }
      // Even counters that are merged later end with every increment.
      if (made.as_of <= settle_ || !is_claimed(history_.declared, Guarantee::kConvergence))
        continue;
      for (const KeyRead& read : made.reads) {
        if (read.shows == KeyRead::Shows::kValue) check_total(call, read.key, read.value);
      }
    }
    return std::move(result_);
  }

 private:
  [[nodiscard]] bool is_atomic_exchange(std::size_t call) const {
    return accesses_.calls[call].is_exchange &&
           contract_.is_atomic_across_replicas(calls_[call].invocation.verb);
  }

  // Each version is replaced once, so a condition holds no more often than writes have met it.
  void check_exchange(std::size_t call) {
    const KeyRead& condition = accesses_.calls[call].reads.front();
    std::vector<std::size_t> versions;
    std::vector<std::size_t> rivals;
    for (const std::size_t i : accesses_.keys[condition.key].writes) {
      const KeyWrite& write = accesses_.writes[i];
      if (write.call == call || calls_[write.call].start > calls_[call].end) continue;
      if (condition.may_show(write) && !write.is_certain) return;
      if (condition.may_show(write)) versions.push_back(write.call);
      if (!is_atomic_exchange(write.call) || calls_[write.call].end > calls_[call].end) continue;
      const KeyRead& other = accesses_.calls[write.call].reads.front();
      if (other.shows == condition.shows && other.value == condition.value) {
        rivals.push_back(write.call);
      }
    }
    // An overlapping rival may have replaced what this call wrote.
    if (condition.may_show(accesses_.writes[accesses_.calls[call].writes.front()])) return;
    ++result_.checked;
    if (rivals.empty() || rivals.size() < versions.size()) return;
    versions.insert(versions.end(), rivals.begin(), rivals.end());
    const std::string detail = client_label(calls_[rivals.back()].client) +
                               " had replaced the same version of " +
                               key_text(accesses_.keys[condition.key]);
    result_.failure = {.call = call, .mismatch = {{}, detail, rivals.back()}, .related = versions};
  }

  /// Of a key that only increments or only appends have written.
  void check_total(std::size_t call, std::size_t key, const Datum& shown) {
    const std::vector<std::size_t>& writes = accesses_.keys[key].writes;
    if (accesses_.may_evict || accesses_.keys[key].may_expire || result_.failure) return;
    const ApiVerb verb = calls_[accesses_.writes[writes.back()].call].invocation.verb;
    double least = 0;
    std::vector<std::size_t> counted;
    for (auto i = writes.begin() + 1; i != writes.end(); ++i) {
      const KeyWrite& write = accesses_.writes[*i];
      if (write.adds <= 0 || calls_[write.call].invocation.verb != verb) return;
      const bool is_over = write.call == call || calls_[write.call].end < calls_[call].start;
      if (!write.is_certain || !is_over) continue;
      least += write.adds;
      counted.push_back(write.call);
    }
    if (counted.size() < 2 || !contract_.is_atomic(verb)) return;
    ++result_.checked;
    result_.decide(call);
    for (const std::size_t update : counted) result_.decide(update);
    const bool appends = verb == ApiVerb::kAppend;
    const double total =
        appends ? static_cast<double>(shown.text().size()) : counter_in(shown).value_or(0);
    if (total >= least) return;
    const std::string detail = "the acknowledged updates of " + key_text(accesses_.keys[key]) +
                               " add up to " + Datum::of_number(least).json() +
                               (appends ? " bytes" : "");
    result_.failure = {.call = call, .mismatch = {{}, detail, counted.front()}, .related = counted};
    if (call > settle_) result_.failure->related.push_back(settle_);
  }

  const History& history_;
  const std::vector<ApiCall>& calls_;
  const Contract& contract_;
  const Accesses& accesses_;
  const std::size_t settle_ = settle_in(history_);
  Result result_{};
};

}  // namespace

Result check_lost_updates(const History& history, const Contract& contract,
                          const Accesses& accesses) {
  return LostUpdates(history, contract, accesses).check();
}

}  // namespace causalcheck::model
