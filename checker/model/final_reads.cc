// What the reads after ApiVerb::kSettle must show.
#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "checker/model/map_state.h"
#include "checker/model/replaced_versions.h"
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
  const std::string finds = other.invocation.verb == ApiVerb::kGetAt
                                ? "node " + brief_text(other.invocation.arguments.at(1)) + " has "
                                : client_label(other.client) + " finds ";
  failure.mismatch.detail =
      finds + shown + " in " + key_text(key) + ", after the replicas had time to converge";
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

/// The last write that `read` may show, if all that it may show are `replaced`.
std::optional<std::size_t> replaced_source(const KeyRead& read,
                                           const std::vector<Replacement>& replaced,
                                           const Accesses& accesses) {
  std::optional<std::size_t> source;
  for (const std::size_t i : accesses.keys[read.key].writes) {
    if (!may_result_from(read, accesses.writes[i], accesses)) continue;
    if (replaced[i].by == 0) return std::nullopt;
    source = i;
  }
  return source;
}

/// The first of `reads` that shows a replaced version.
std::optional<Failure> surviving_version(const std::vector<LastRead>& reads,
                                         const std::vector<Replacement>& replaced,
                                         const History& history, const Accesses& accesses) {
  for (const LastRead& one : reads) {
    const std::optional<std::size_t> source = replaced_source(*one.read, replaced, accesses);
    if (!source) continue;
    const auto [by, witness] = replaced[*source];
    const std::string key = key_text(accesses.keys[one.read->key]);
    const ApiCall& write = history.api_calls[by];
    Failure failure{.call = one.call, .mismatch = {.cause = by}, .related = {settle_in(history)}};
    if (witness == 0) {
      failure.mismatch.detail = "a write of " + key + " was acknowledged";
    } else {
      failure.mismatch.detail = client_label(write.client) + "'s " +
                                std::string(row_of(write.invocation.verb).name) +
                                " had replaced that version of " + key;
      failure.related.insert(failure.related.end(), {witness, accesses.writes[*source].call});
    }
    failure.mismatch.detail += ", and the replicas had time to converge";
    return failure;
  }
  return std::nullopt;
}

// Under read-your-writes a client cannot end with a version that it has replaced, and so nobody
// can. If it makes a final read itself, that guarantee or the comparison of the reads says so
// already.
std::vector<Replacement> replaced_at_the_end(const History& history, const Accesses& accesses) {
  std::vector<Replacement> replaced = replaced_everywhere(history, accesses);
  if (!is_claimed(history.declared, Guarantee::kReadYourWrites)) return replaced;
  const std::vector<Replacement> knowingly = replaced_knowingly(history, accesses);
  for (const auto& [key, reads] : last_reads(settle_in(history), accesses)) {
    std::set<ClientId> readers;
    for (const LastRead& one : reads) readers.insert(history.api_calls[one.call].client);
    // Neither does if an empty key fits several deletes, and different clients have replaced them.
    const auto deletes = [&](std::size_t i) {
      return accesses.writes[i].leaves == KeyWrite::Leaves::kNothing;
    };
    std::set<ClientId> refillers;
    for (const std::size_t i : accesses.keys[key].writes) {
      if (deletes(i) && knowingly[i].by != 0)
        refillers.insert(history.api_calls[knowingly[i].by].client);
    }
    for (const std::size_t i : accesses.keys[key].writes) {
      const ClientId writer = history.api_calls[knowingly[i].by].client;
      const bool is_reported = readers.contains(writer) && !(deletes(i) && refillers.size() > 1);
      if (replaced[i].by == 0 && !is_reported) replaced[i] = knowingly[i];
    }
  }
  return replaced;
}

// A miss agrees with any value that the key may still have, but not with a replaced one.
void check_cached_values(const History& history, const Accesses& accesses, Result& result) {
  const std::size_t settle = settle_in(history);
  std::map<std::size_t, std::size_t> missed_by;  // a call for each key
  for (std::size_t call = settle; call < accesses.calls.size(); ++call) {
    if (accesses.calls[call].as_of <= settle) continue;
    for (const std::size_t key : accesses.calls[call].misses) missed_by.try_emplace(key, call);
  }
  const std::vector<Replacement> replaced = replaced_at_the_end(history, accesses);
  const std::vector<Replacement> knowingly = replaced_knowingly(history, accesses);
  for (const auto& [key, reads] : last_reads(settle, accesses)) {
    result.failure = surviving_version(reads, replaced, history, accesses);
    if (const auto miss = missed_by.find(key); !result.failure && miss != missed_by.end()) {
      result.failure = surviving_version(reads, knowingly, history, accesses);
      if (result.failure) result.failure->related.push_back(miss->second);
    }
    if (result.failure) return;
  }
}

Result check_agreement(const History& history, const Accesses& accesses) {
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
  const auto fit_of = [&](const KeyRead& read) {
    ReadFit fit;
    for (const std::size_t i : accesses.keys[read.key].writes) {
      if (!read.may_show(accesses.writes[i])) continue;
      if (read_against(i).read == nullptr) return ReadFit{true};
      fit.ruled_out = i;
    }
    return fit;
  };
  for (std::size_t call = settle; call < accesses.calls.size() && !result.failure; ++call) {
    const CallAccesses& made = accesses.calls[call];
    if (!made.count || made.as_of <= settle || result.checked == 0) continue;
    result.decide(call);
    const auto blamed = write_behind_count(*made.count, accesses, fit_of);
    const LastRead other = blamed ? read_against(*blamed) : LastRead{};
    if (other.read != nullptr) result.failure = disagreement(other, {call}, history, accesses);
  }
  return result;
}

}  // namespace

Result check_convergence(const History& history, const Accesses& accesses) {
  Result result = check_agreement(history, accesses);
  if (!result.failure && accesses.may_evict && settle_in(history) < accesses.calls.size()) {
    check_cached_values(history, accesses, result);
  }
  return result;
}

Result check_lost_writes(const History& history, const Accesses& accesses) {
  Result result;
  const std::size_t settle = settle_in(history);
  if (accesses.may_evict || settle == accesses.calls.size()) return result;
  const std::vector<Replacement> replaced = replaced_at_the_end(history, accesses);
  for (const auto& [key, reads] : last_reads(settle, accesses)) {
    if (replaced_source({.key = key}, replaced, accesses)) ++result.checked;
    std::optional<Failure> failure = surviving_version(reads, replaced, history, accesses);
    if (!failure) continue;
    // If some client shows the write, it is not lost, and the replicas only differ.
    const auto fits_replaced = [&](const LastRead& one) {
      return std::ranges::any_of(accesses.keys[one.read->key].writes, [&](std::size_t i) {
        return replaced[i].by != 0 && one.read->may_show(accesses.writes[i]);
      });
    };
    if (!std::ranges::all_of(reads, fits_replaced)) continue;
    result.failure = std::move(failure);
    break;
  }
  return result;
}

}  // namespace causalcheck::model
