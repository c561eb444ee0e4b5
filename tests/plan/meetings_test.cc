// Which properties of a run meet which faults and targets. It reads them from the drawn scripts,
// and each pair that never meets needs a reason here.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <bit>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "harness/workload/plan/long_fault.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/arguments.h"
#include "tests/typical_stores.h"

namespace causalcheck {
namespace {

/// Of one fault: a value for some dimensions, such as "target" and "leader".
using Circumstances = std::map<std::string, std::string>;
using Entries = std::span<const ScriptEntry>;

struct NeverMeet {
  std::vector<std::string> these{};
  std::vector<std::string> those{};
  std::string why{};
};

class Meetings {
 public:
  void add(const Circumstances& seen) {
    for (const auto& one : seen) {
      values_.insert(one);
      for (const auto& other : seen) met_.emplace(one.second, other.second);
    }
  }

  /// Fails unless exactly the pairs of `reasons` never met, and each of `expected` was seen.
  void expect(const std::vector<std::string>& expected,
              const std::vector<NeverMeet>& reasons) const {
    for (const std::string& value : expected) EXPECT_TRUE(met_.contains({value, value})) << value;
    std::set<std::pair<std::string, std::string>> excused;
    for (const NeverMeet& reason : reasons) {
      for (const std::string& one : reason.these) {
        for (const std::string& other : reason.those) {
          EXPECT_FALSE(met_.contains({one, other}))
              << one << " meets " << other << ", although " << reason.why;
          excused.insert({{one, other}, {other, one}});
        }
      }
    }
    for (const auto& [dimension, one] : values_) {
      for (const auto& [other_dimension, other] : values_) {
        if (dimension >= other_dimension) continue;
        EXPECT_TRUE(met_.contains({one, other}) || excused.contains({one, other}))
            << one << " never meets " << other;
      }
    }
  }

 private:
  std::set<std::pair<std::string, std::string>> values_{};
  std::set<std::pair<std::string, std::string>> met_{};
};

/// The entry from which on `script` has written more than a few keys.
std::size_t place_of_many_keys(const CallScript& script) {
  constexpr std::size_t kFewKeys = 16;
  std::set<Datum> keys;
  std::size_t place = 0;
  for (; place < script.size() && keys.size() <= kFewKeys; ++place) {
    if (script[place].writes())
      visit_keys(script[place].invocation, [&](const Datum& key) { keys.insert(key); });
  }
  return place;
}

std::uint64_t time_of(const ScriptEntry& entry) {
  const bool is_wait = entry.is_call() && entry.invocation.verb == ApiVerb::kWait;
  const double waited = is_wait ? entry.invocation.arguments.at(0).number() : 0;
  const bool is_early = entry.timing.trigger != NetworkTiming::Trigger::kNone;
  return (is_early ? 0 : entry.timing.after_ms) + static_cast<std::uint64_t>(waited);
}

/// `later` has the entries after the fault, up to the end of the calls.
Circumstances on_network(const NetworkChange& fault, Entries later) {
  constexpr std::uint32_t kNodes = 5;
  const auto count = [](NodeMask nodes) { return std::popcount(nodes & ((1U << kNodes) - 1)); };
  const NodeMask victims = count(fault.from) == 1 ? fault.from : fault.to;
  Circumstances seen{{"fault", std::string(to_string(fault.fault.value_or(FaultKind::kCrash)))},
                     {"target", count(victims) == 1 ? "one node" : "several nodes"}};
  std::uint64_t ms = 0;
  std::set<bool> sides;
  for (const ScriptEntry& entry : later) {
    ms += time_of(entry);
    if (entry.kind == ScriptEntry::Kind::kNetwork && entry.change == NetworkChange{}) break;
    if (!entry.is_call()) continue;
    if (entry.timing.wait_ms == 0U) seen["overlap"] = "overlapping calls";
    if (entry.writes())
      sides.insert((victims >> client_index(entry.client).value_or(0) % kNodes & 1U) != 0);
  }
  if (!sides.empty()) seen["writers"] = sides.size() == 2 ? "writes on both sides" : "on one side";
  seen["length"] = ms >= 200'000 ? "minutes" : ms >= 1500 ? "seconds" : "a moment";
  if (std::ranges::any_of(later, [](const ScriptEntry& entry) {
        return entry.is_call() && entry.timing.trigger == NetworkTiming::Trigger::kReceipt;
      }))
    seen["reads"] = "reads between deliveries";
  return seen;
}

Meetings meetings_of_nodes(bool is_linearizable) {
  TypicalStore store = set_of_nodes(is_linearizable);
  Meetings meetings;
  for (std::uint64_t seed = 1; seed <= 4000; ++seed) {
    if (seed == 3600) store.options.kind = "soak";  // which few ordinary seeds get
    const CallScript script = store.plan(seed).script;
    const std::size_t many_keys = place_of_many_keys(script);
    const std::size_t end = std::min(settle_in(script) + 1, script.size());
    std::uint64_t age_ms = 0;
    for (std::size_t i = 0; i < end; ++i) {
      age_ms += time_of(script[i]);
      const NetworkChange& change = script[i].change;
      if (!change.fault || change.target != NetworkChange::Target::kNetwork) continue;
      Circumstances seen = on_network(change, Entries(script).subspan(i + 1, end - i - 1));
      if (i >= many_keys) seen["amount"] = "many keys";
      if (age_ms >= 60'000) seen["age"] = "old data";
      meetings.add(seen);
    }
  }
  return meetings;
}

NeverMeet faults_of_one_node() {
  return {{"pause", "skew"}, {"several nodes"}, "such a fault takes one node, and faults pile up"};
}

TEST(Meetings, OfNodesThatMayLag) {
  meetings_of_nodes(false).expect({"overlapping calls", "writes on both sides", "minutes",
                                   "reads between deliveries", "many keys", "old data"},
                                  {faults_of_one_node()});
}

TEST(Meetings, OfNodesThatAgree) {
  meetings_of_nodes(true).expect(
      {"overlapping calls", "writes on both sides", "minutes", "many keys", "old data"},
      {faults_of_one_node()});
}

Meetings meetings_of_cluster(bool is_linearizable) {
  const TypicalStore store = cluster_of_three(is_linearizable);
  Meetings meetings;
  for (std::uint64_t seed = 1; seed <= 250; ++seed) {
    const Plan plan = store.plan(seed);
    const std::vector<LongFault> faults = long_faults_of(plan);
    std::vector<Circumstances> seen(faults.size());
    std::size_t writes = 0;
    for (const ScriptEntry& entry : Entries(plan.script).first(settle_in(plan.script))) {
      writes += entry.writes() ? 1U : 0U;
      if (entry.due_ms == 0) continue;
      Circumstances& now = seen.at(entry.due_fault);
      if (entry.start != 0) now["overlap"] = "overlapping calls";
      if (entry.is_bulk) now["writers"] = "bulk writes";
      if (writes > 500) now["amount"] = "a long log";
    }
    for (std::size_t i = 0; i < faults.size(); ++i) {
      seen[i]["fault"] = faults[i].kind;
      seen[i]["target"] = kLongFaultTargets[static_cast<std::size_t>(faults[i].target)];
      if (faults.front().needs_new_cluster && i > 10) seen[i]["age"] = "ten restarts";
      meetings.add(seen[i]);
    }
  }
  return meetings;
}

TEST(Meetings, OfACluster) {
  const std::vector<NeverMeet> reasons{
      {{"crash", "io-error", "pause", "power-loss", "shutdown", "slow-disk"},
       {"bridge", "one-way", "minority"},
       "those are shapes of a partition"},
      {{"partition"}, {"follower"}, "of three nodes, the minority is one follower"},
      {{"partition"}, {"all"}, "a partition needs two sides"},
      {{"pause", "io-error"}, {"all"}, "no node would be left that could serve a wrong result"},
      {{"partition", "pause", "io-error", "shutdown", "slow-disk"},
       {"same"},
       "only a second kill has to come while the same nodes recover"},
      {{"bulk writes"},
       {"io-error", "shutdown", "slow-disk", "all", "bridge", "one-way", "same"},
       "they are to leave a node behind that is away for long, while the others work at full "
       "speed"}};
  for (const bool is_linearizable : {true, false}) {
    SCOPED_TRACE(is_linearizable ? "linearizable" : "replicas may lag");
    meetings_of_cluster(is_linearizable)
        .expect({"overlapping calls", "bulk writes", "a long log", "ten restarts"}, reasons);
  }
}

TEST(Meetings, OfAStoreInAFolder) {
  const TypicalStore store = store_in_folder();
  Meetings meetings;
  for (std::uint64_t seed = 1; seed <= 400; ++seed) {
    const CallScript script = store.plan(seed).script;
    const std::size_t many_keys = place_of_many_keys(script);
    for (std::size_t i = 0; i < script.size(); ++i) {
      for (const ScriptFault& fault : script[i].faults) {
        Circumstances seen{{"fault", std::string(to_string(fault.kind))},
                           {"target", !script[i].is_call() ? "between calls"
                                      : script[i].writes() ? "a write"
                                                           : "a read"}};
        if (script[i].start != 0) seen["overlap"] = "overlapping calls";
        if (i >= many_keys) seen["amount"] = "many keys";
        if (i >= 500) seen["age"] = "an old store";
        meetings.add(seen);
      }
    }
  }
  meetings.expect(
      {"overlapping calls", "many keys", "an old store"},
      {{{"delay", "drop-answer"}, {"between calls"}, "they are faults of a request"},
       {{"crash", "power-loss"}, {"a read"}, "crash images have a kill at each file call"},
       {{"io-error"}, {"a read"}, "the sweep of sites aims errors at reads"},
       {{"overlapping calls"}, {"between calls"}, "such a fault has no call"},
       {{"overlapping calls"},
        {"an old store"},
        "a soak run has to be able to end after any call, and bursts race on a full store"}});
}

}  // namespace
}  // namespace causalcheck
