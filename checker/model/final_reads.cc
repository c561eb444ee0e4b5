// What the reads after ApiVerb::kSettle must show.
#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "checker/model/map_state.h"
#include "checker/model/replicas.h"

namespace causalcheck::model {
namespace {

struct LastRead {
  std::size_t call = 0;
  const KeyRead* read = nullptr;
};

/// By key. A snapshot or cursor that was opened earlier shows an earlier state.
std::map<std::size_t, std::vector<LastRead>> last_reads(std::size_t settle,
                                                        const Accesses& accesses) {
  std::map<std::size_t, std::vector<LastRead>> reads;
  for (std::size_t call = settle; call < accesses.calls.size(); ++call) {
    if (accesses.calls[call].as_of <= settle) continue;
    for (const KeyRead& read : accesses.calls[call].reads) reads[read.key].push_back({call, &read});
  }
  return reads;
}

bool contradict(const KeyRead& one, const KeyRead& other) {
  using enum KeyRead::Shows;
  if (one.shows == kNothing) return other.shows == kValue || other.shows == kSomeValue;
  if (one.shows != kValue) return false;
  // A store may show a counter as a number or as its digits.
  const bool is_same = one.value == other.value ||
                       (counter_in(one.value) && counter_in(one.value) == counter_in(other.value));
  return other.shows == kValue ? !is_same
                               : other.shows == kOtherThanValue && one.value == other.value;
}

Failure disagreement(const LastRead& first, const LastRead& second, const History& history,
                     const Accesses& accesses) {
  const AccessedKey& key = accesses.keys[first.read->key];
  const ApiCall& other = history.api_calls[first.call];
  const KeyRead::Shows shows = first.read->shows;
  const std::string shown = shows == KeyRead::Shows::kValue       ? brief_text(first.read->value)
                            : shows == KeyRead::Shows::kNothing   ? "nothing"
                            : shows == KeyRead::Shows::kSomeValue ? "a value"
                                                                  : "another value";
  Failure failure{.call = second.call, .related = {settle_in(history), first.call}};
  failure.mismatch.detail = client_label(other.client) + " finds " + shown + " in " +
                            key_text(key) + ", after the replicas had time to converge";
  for (const LastRead* const one : {&first, &second}) {
    const auto source = std::find_if(key.writes.rbegin(), key.writes.rend(), [&](std::size_t i) {
      return one->read != nullptr && one->read->may_show(accesses.writes[i]);
    });
    if (source == key.writes.rend() || accesses.writes[*source].call == 0) continue;
    failure.related.push_back(accesses.writes[*source].call);
    failure.mismatch.cause = std::max(failure.mismatch.cause.value_or(0), failure.related.back());
  }
  return failure;
}

}  // namespace

Result check_convergence(const History& history, const Accesses& accesses) {
  Result result;
  const std::size_t settle = settle_in(history);
  auto by_key = last_reads(settle, accesses);
  for (const auto& [key, reads] : by_key) {
    for (auto second = reads.begin() + 1; second != reads.end(); ++second) {
      ++result.checked;
      result.decide(second->call);
      const auto first = std::find_if(reads.begin(), second, [&](const LastRead& one) {
        return contradict(*one.read, *second->read) || contradict(*second->read, *one.read);
      });
      if (first == second) continue;
      result.failure = disagreement(*first, *second, history, accesses);
      return result;
    }
  }
  const auto read_against = [&](std::size_t write) {
    const std::vector<LastRead>& reads = by_key[accesses.writes[write].key];
    const auto found = std::ranges::find_if(
        reads, [&](const LastRead& one) { return !one.read->may_show(accesses.writes[write]); });
    return found == reads.end() ? LastRead{} : *found;
  };
  for (std::size_t call = settle; call < accesses.calls.size() && !result.failure; ++call) {
    const CallAccesses& made = accesses.calls[call];
    if (!made.count || made.as_of <= settle || result.checked == 0) continue;
    result.decide(call);
    const auto blamed =
        write_behind_count(*made.count, accesses, kNever, history,
                           [&](std::size_t i) { return read_against(i).read == nullptr; });
    const LastRead other = blamed ? read_against(*blamed) : LastRead{};
    if (other.read != nullptr) result.failure = disagreement(other, {call}, history, accesses);
  }
  return result;
}

Result check_lost_writes(const History& history, const Accesses& accesses) {
  Result result;
  const std::size_t settle = settle_in(history);
  for (const auto& [key, reads] : last_reads(settle, accesses)) {
    std::size_t acknowledged = 0;
    bool may_be_deleted = accesses.may_evict;
    for (const std::size_t i : accesses.keys[key].writes) {
      const KeyWrite& write = accesses.writes[i];
      if (write.call != 0 && write.leaves == KeyWrite::Leaves::kNothing) may_be_deleted = true;
      if (write.is_certain) acknowledged = write.call;
    }
    if (acknowledged == 0 || may_be_deleted) continue;
    ++result.checked;
    const auto is_empty = [](const LastRead& one) {
      return one.read->shows == KeyRead::Shows::kNothing;
    };
    if (!std::ranges::all_of(reads, is_empty)) continue;
    const std::string detail = "a write of " + key_text(accesses.keys[key]) +
                               " was acknowledged, and the replicas had time to converge";
    result.failure = {
        .call = reads.front().call, .mismatch = {{}, detail, acknowledged}, .related = {settle}};
    break;
  }
  return result;
}

}  // namespace causalcheck::model
