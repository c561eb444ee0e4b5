#include "harness/run/call_outcomes.h"

#include <algorithm>

namespace causalcheck {

std::string_view to_string(CallType type) {
  constexpr std::array<std::string_view, kCallTypeCount> kNames{
      "write",          "delete",      "compare-and-set",       "read",
      "multi-key-read", "transaction", "read-only-transaction", "receive",
      "list",           "subscribe",   "notification",          "maintain",
      "reopen"};
  return kNames[static_cast<std::size_t>(type)];
}

void CallOutcomes::merge(const CallOutcomes& other) {
  if (other.calls == 0) return;
  calls += other.calls;
  succeeded += other.succeeded;
  refused.merge(other.refused);
  unexplained.merge(other.unexplained);
  recovering.merge(other.recovering);
  overdue.merge(other.overdue);
  if (other.final_series.calls > final_series.calls) final_series = other.final_series;
  outages_ended += other.outages_ended;
  outages_open.merge(other.outages_open);
  avoidable += other.avoidable;
}

void ValueOutcomes::merge(const ValueOutcomes& other) {
  accepted += other.accepted;
  longest_accepted = std::max(longest_accepted, other.longest_accepted);
  if (other.refused.calls == 0) return;
  if (refused.calls == 0 || other.shortest_refused < shortest_refused) {
    shortest_refused = other.shortest_refused;
  }
  refused.merge(other.refused);
}

void Coverage::merge(const Coverage& other) {
  offered_calls |= other.offered_calls;
  offered_faults |= other.offered_faults;
  offers_expiry = offers_expiry || other.offers_expiry;
  expiring_writes += other.expiring_writes;
  node_messages += other.node_messages;
  node_calls += other.node_calls;
  burst_calls += other.burst_calls;
  burst_overlaps += other.burst_overlaps;
  small_steps += other.small_steps;
  other_steps += other.other_steps;
  for (const auto& [method, points] : other.points_seen) points_seen[method] |= points;
  for (const auto& [method, points] : other.points_held) points_held[method] |= points;
  for (const auto& [name, runs] : other.runs_at_point) runs_at_point[name] += runs;
  for (const auto& [name, runs] : other.runs_with_true_point) runs_with_true_point[name] += runs;
  for (const auto& [fault, sites] : other.faults_at_site) {
    for (const auto& [site, hits] : sites) faults_at_site[fault][site] += hits;
  }
  lacks_delete = lacks_delete || other.lacks_delete;
  lacks_read_then_write = lacks_read_then_write || other.lacks_read_then_write;
  topics = std::max(topics, other.topics);
  keys_alive = std::max(keys_alive, other.keys_alive);
  near_misses.insert(other.near_misses.begin(), other.near_misses.end());
  for (const auto& [method, calls] : other.api_calls) api_calls[method] += calls;
  left_out.insert(other.left_out.begin(), other.left_out.end());
  for (const auto& [method, calls] : other.decided) decided[method] += calls;
  for (const auto& [choice, calls] : other.decided_by_option) decided_by_option[choice] += calls;
  for (const auto& [fault, verbs] : other.decided_after_fault) {
    for (const auto& [verb, calls] : verbs) decided_after_fault[fault][verb] += calls;
  }
  for (const auto& [method, errors] : other.api_errors) api_errors[method].merge(errors);
  for (const auto& [level, runs] : other.levels) levels[level] += runs;
  broken_levels.insert(other.broken_levels.begin(), other.broken_levels.end());
  is_one_seed = is_one_seed || other.is_one_seed;
  has_one_client = has_one_client || other.has_one_client;
  is_strict = is_strict || other.is_strict;
  for (const std::string& gap : other.untested) {
    const auto place = std::ranges::lower_bound(untested, gap);
    if (place == untested.end() || *place != gap) untested.insert(place, gap);
  }
}

}  // namespace causalcheck
