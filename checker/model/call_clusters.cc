#include "checker/model/call_clusters.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <set>
#include <unordered_map>
#include <utility>

#include "checker/model/map_ranges.h"
#include "checker/model/models.h"
#include "checker/model/named_keys.h"

namespace causalcheck::model {
namespace {

void sort_key_numbers(std::vector<std::uint32_t>& keys) {
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
}

}  // namespace

NamedKeys::NamedKeys(const History& history, const Contract& contract)
    : history_(history), contract_(contract) {
  std::set<KeyPlace> named;
  for (const ApiCall& call : history.api_calls) {
    const Datum space = call.invocation.on.is_text() ? call.invocation.on : Datum();
    for_each_named_key(call.invocation, [&](const Datum& key) { named.insert({space, key}); });
  }
  places_.assign(named.begin(), named.end());
}

std::vector<KeyPlace> NamedKeys::places_of(const CallCluster& cluster) const {
  std::vector<std::uint32_t> keys;
  for (const Footprint* const one : cluster) {
    keys.insert(keys.end(), one->keys.begin(), one->keys.end());
  }
  sort_key_numbers(keys);
  std::vector<KeyPlace> places;
  for (const std::uint32_t key : keys) {
    if (key < places_.size()) places.push_back(places_[key]);
  }
  return places;
}

void NamedKeys::add_keys_of(const Invocation& call, Footprint& footprint) const {
  const auto number_of = [&](const Datum& key) {
    const auto found = std::lower_bound(places_.begin(), places_.end(), KeyPlace(call.on, key));
    return static_cast<std::uint32_t>(found - places_.begin());
  };
  const auto add_range = [&](const KeyRange& range) {
    // The store's own range calls may reach into its namespaces.
    if (call.on.is_null() && !places_.empty() && places_.back().first.is_text()) {
      footprint.is_wide = true;
    }
    for (std::uint32_t i = number_of({}); i < places_.size() && places_[i].first == call.on; ++i) {
      if (range.contains(places_[i].second)) footprint.keys.push_back(i);
    }
  };
  for_each_named_key(call, [&](const Datum& key) { footprint.keys.push_back(number_of(key)); });
  if (takes_items(call)) {
    for (const Datum& item : call.arguments.at(0).items()) {
      if (item["op"] == "scan") add_range({item["range"]});
    }
  } else if (row_of(call.verb).reach != ApiReach::kKey) {
    add_range(call.verb == ApiVerb::kKeysWith ? KeyRange{} : range_of(call, contract_));
  }
  sort_key_numbers(footprint.keys);
}

Footprint NamedKeys::footprint_of(std::size_t call) const {
  const Invocation& made = history_.api_calls[call].invocation;
  const ApiVerbRow& row = row_of(made.verb);
  const bool moves_cursor =
      made.verb == ApiVerb::kNext || made.verb == ApiVerb::kPrev || made.verb == ApiVerb::kSeek;
  const auto handles = static_cast<std::uint32_t>(places_.size());
  if (made.on.is_number() && !row.writes && !moves_cursor) return {call, {handles}, true};
  if (!made.on.is_number() && !row.writes && !history_.api_calls[call].reply.is_ok()) return {call};
  Footprint footprint{
      call, {}, made.on.is_number() || row.opens_handle() || made.verb == ApiVerb::kWait};
  if (!footprint.is_wide && row.reach != ApiReach::kNothing) add_keys_of(made, footprint);
  if (footprint.is_wide) {
    footprint.keys.resize(handles + 1);
    std::iota(footprint.keys.begin(), footprint.keys.end(), 0U);
  }
  return footprint;
}

// A union-find over the calls. Each root has the end of its cluster.
std::vector<CallCluster> clusters_of(const CallCluster& calls, const History& history,
                                     bool ignores_time) {
  std::vector<std::size_t> parent(calls.size());
  std::vector<Position> until(calls.size());
  const auto root_of = [&parent](std::size_t i) {
    while (parent[i] != i) i = parent[i] = parent[parent[i]];
    return i;
  };
  std::unordered_map<std::uint32_t, std::size_t> latest;  // by key
  for (std::size_t i = 0; i < calls.size(); ++i) {
    const ApiCall& call = history.api_calls[calls[i]->call];
    parent[i] = i;
    until[i] = ignores_time ? kNever : end_of(call);
    for (const std::uint32_t key : calls[i]->keys) {
      const std::size_t other = root_of(std::exchange(latest.try_emplace(key, i).first->second, i));
      if (until[other] < call.start) continue;
      parent[other] = i;
      until[i] = std::max(until[i], until[other]);
    }
  }
  std::map<std::pair<Position, std::size_t>, CallCluster> by_end;
  for (std::size_t i = 0; i < calls.size(); ++i) {
    const std::size_t root = root_of(i);
    by_end[{until[root], root}].push_back(calls[i]);
  }
  std::vector<CallCluster> clusters;
  clusters.reserve(by_end.size());
  for (auto& [end, cluster] : by_end) clusters.push_back(std::move(cluster));
  return clusters;
}

std::vector<bool> conflicts_in(const CallCluster& calls, const History& history) {
  const auto call_at = [&](std::size_t i) -> const ApiCall& {
    return history.api_calls[calls[i]->call];
  };
  const auto writes = [&](std::size_t i) { return row_of(call_at(i).invocation.verb).writes; };
  std::vector<bool> conflicts(calls.size());
  std::unordered_map<std::uint32_t, std::vector<std::size_t>> open;  // by key
  for (std::size_t i = 0; i < calls.size(); ++i) {
    for (const std::uint32_t key : calls[i]->keys) {
      std::vector<std::size_t>& others = open[key];
      std::erase_if(others, [&](std::size_t k) { return end_of(call_at(k)) < call_at(i).start; });
      for (const std::size_t other : others) {
        if (writes(i) || writes(other)) conflicts[i] = conflicts[other] = true;
      }
      others.push_back(i);
    }
  }
  return conflicts;
}

}  // namespace causalcheck::model
