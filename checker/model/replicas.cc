#include "checker/model/replicas.h"

#include <algorithm>
#include <span>

#include "checker/model/models.h"
#include "checker/model/table_offer.h"

namespace causalcheck::model {
namespace {

/// Whether the model of a store that shows the latest write may pass what a weaker level forbids.
/// It is exact unless calls race or have no answer.
bool leaves_doubt(const History& history, const Contract& contract) {
  // Only the model knows what one object may lose to a fault of its disk or process.
  const auto may_lose_data = [](const FaultWindow& fault) {
    return restarts_store(fault) || fault.kind == "io-error";
  };
  if (contract.is_one_session && std::ranges::any_of(history.faults, may_lose_data)) return false;
  const std::vector<bool> overlapped = overlapped_calls(history);
  return std::ranges::contains(overlapped, true) ||
         std::ranges::any_of(history.api_calls, &ApiReply::is_unknown, &ApiCall::reply);
}

}  // namespace

std::size_t settle_in(const History& history) {
  const auto found = std::ranges::find_if(history.api_calls, [](const ApiCall& call) {
    return call.invocation.verb == ApiVerb::kSettle;
  });
  return static_cast<std::size_t>(found - history.api_calls.begin());
}

std::string key_text(const AccessedKey& key) {
  return brief_text(key.name) +
         (key.space.is_text() ? " of namespace " + brief_text(key.space) : "");
}

std::optional<std::size_t> write_behind_count(
    const KeyCount& counted, const Accesses& accesses,
    const std::function<ReadFit(const KeyRead&)>& fit_of) {
  for (const bool is_empty : {true, false}) {
    double keys = 0;  // that may be empty, or may have a value
    ReadFit blamed;
    for (const std::size_t key : counted.keys) {
      const bool is_free = accesses.keys[key].may_expire || (is_empty && accesses.may_evict);
      const KeyRead read{key, is_empty ? KeyRead::Shows::kNothing : KeyRead::Shows::kSomeValue};
      const ReadFit fit = is_free ? ReadFit{true} : fit_of(read);
      keys += fit.is_possible ? 1 : 0;
      if (!fit.is_possible && fit.ruled_out && fit.hops >= blamed.hops) blamed = fit;
    }
    const auto all = static_cast<double>(counted.keys.size());
    if (keys < (is_empty ? all - counted.count : counted.count)) return blamed.ruled_out;
  }
  return std::nullopt;
}

std::map<Guarantee, Result> check_replicas(const History& history) {
  using enum Guarantee;
  std::map<Guarantee, Result> results;
  if (history.api_calls.empty() || has_own_model(history) || is_of_log(history)) return results;
  const Contract contract = contract_of(offer_in(history), history.declared);
  const bool reads_nodes = std::ranges::any_of(history.api_calls, [](const ApiCall& call) {
    return call.invocation.verb == ApiVerb::kGetAt;
  });
  // The model of a map does not look at revisions.
  const bool is_exact = contract.sees_latest() && !leaves_doubt(history, contract) &&
                        (contract.is_one_session || !contract.has_revisions);
  // Writes go on in a damaged store, so its final reads need not agree.
  const bool writes_on =
      std::ranges::count(history.faults, "corruption", &FaultWindow::kind) > 0 &&
      std::ranges::any_of(std::span(history.api_calls).subspan(settle_in(history)),
                          [](const ApiCall& call) { return row_of(call.invocation.verb).writes; });
  if (is_exact && (!reads_nodes || writes_on)) return results;
  const Accesses accesses = project(history, contract);
  const auto claims = [&](Guarantee id) { return is_claimed(history.declared, id); };
  if (is_exact) {
    if (claims(kConvergence)) results[kConvergence] = check_convergence(history, accesses);
    return results;
  }
  for (const Guarantee id :
       {kReadYourWrites, kMonotonicReads, kMonotonicWrites, kWritesFollowReads, kCausal}) {
    // The order of writes shows only to a reader that never goes back.
    const bool has_reader = id == kReadYourWrites || claims(kMonotonicReads) || claims(kCausal);
    if (contract.is_linearizable || (claims(id) && has_reader))
      results[id] = check_session_order(id, history, contract, accesses);
  }
  if (claims(kNoLostUpdates)) {
    results[kNoLostUpdates] = check_lost_updates(history, contract, accesses);
  }
  if (writes_on) return results;
  // Without replicas the final reads are not repeated, and a write may land between two of them.
  const bool may_change =
      contract.sees_latest() && !reads_nodes &&
      std::ranges::any_of(history.api_calls, &ApiReply::is_unknown, &ApiCall::reply);
  if (!claims(kConvergence) || may_change) return results;
  results[kConvergence] = check_convergence(history, accesses);
  if (claims(kNoLostWrites)) results[kNoLostWrites] = check_lost_writes(history, accesses);
  return results;
}

}  // namespace causalcheck::model
