#include "harness/run/coverage.h"

#include <algorithm>
#include <vector>

#include "harness/store/backend_powers.h"
#include "harness/store/simulated.h"
#include "harness/store/speaks_exec.h"
#include "harness/workload/cascade/cascade.h"
#include "harness/workload/table/kind_table.h"

namespace causalcheck {
namespace {

// Acknowledged writes are taken in the order of their calls.
std::uint32_t most_keys_alive(const History& history) {
  std::vector<bool> has_value(history.topics.size(), false);
  std::uint32_t alive = 0;
  std::uint32_t most = 0;
  for (const Operation& o : history.operations) {
    if (!o.is_write() || o.outcome != Outcome::kOk || has_value[o.topic] != o.is_delete) continue;
    has_value[o.topic] = !o.is_delete;
    alive = o.is_delete ? alive - 1 : alive + 1;
    most = std::max(most, alive);
  }
  return most;
}

}  // namespace

Coverage coverage_of(Backend& backend) {
  Coverage coverage;
  const auto* const program = dynamic_cast<const SpeaksExec*>(&backend);
  if (program == nullptr) return coverage;
  coverage.near_misses = program->near_misses();
  const FaultPowers powers = powers_of(backend);
  const auto offer = [&coverage](FaultKind kind, bool is_offered) {
    if (is_offered) coverage.offered_faults |= 1U << static_cast<unsigned>(kind);
  };
  offer(FaultKind::kCrash, powers.crash != nullptr && powers.folder == nullptr);
  offer(FaultKind::kPause, powers.pause != nullptr && powers.folder == nullptr);
  offer(FaultKind::kPartition, powers.partition != nullptr);
  return coverage;
}

void add_coverage(const Cascade& cascade, const History& history, Coverage& coverage) {
  const Cascade::Could& could = cascade.could();
  const bool has_keys = keeps_only_latest(history.declared);
  const bool deletes = history.declared.deletes != Deletes::kNone;
  const auto offer = [&coverage](CallType type, bool is_offered) {
    if (is_offered) coverage.offer(type);
  };
  offer(CallType::kDelete, has_keys && deletes);
  offer(CallType::kCompareAndSet, could.write_conditionally);
  offer(CallType::kMultiRead, could.read_many);
  offer(CallType::kTransaction, could.transactions.writes || could.transactions.both);
  offer(CallType::kReadTransaction, could.transactions.reads);
  offer(CallType::kList, could.use.contains(Method::kList));
  offer(CallType::kSubscribe, could.use.contains(Method::kSubscribe));
  offer(CallType::kMaintain, could.use.contains(Method::kMaintain));
  offer(CallType::kReopen, could.use.contains(Method::kReopen));
  coverage.offers_expiry = could.use.contains(Method::kExpiry);
  coverage.expiring_writes = cascade.expiring_writes();
  coverage.lacks_delete = has_keys && !deletes;
  coverage.lacks_read_then_write = could.transact && !could.transactions.read_then_write;
  coverage.topics = static_cast<std::uint32_t>(history.topics.size());
  if (has_keys) coverage.keys_alive = most_keys_alive(history);
}

void add_simulated_work(const Plan& plan, const SimulatedWork& work, Coverage& coverage) {
  (kind_of(plan) == KindOfRun::kSmallProgram ? coverage.small_steps : coverage.other_steps) +=
      work.steps;
  const auto held = std::ranges::find_if(
      plan.script, [](const ScriptEntry& one) { return one.hold.has_value(); });
  if (held == plan.script.end()) return;
  coverage.points_seen[held->invocation.method()] |= work.points_seen;
  coverage.points_held[held->invocation.method()] |= work.points_held;
}

bool may_find_no_value(const History& history, const Operation& read) {
  if (!keeps_only_latest(history.declared)) return false;
  if (may_forget(history.declared)) return true;
  const auto is_on_key = [&read](const Operation& o) {
    return o.is_write() && o.topic == read.topic && o.outcome != Outcome::kFail;
  };
  const std::vector<Operation>& all = history.operations;
  const auto put = std::find_if(all.rbegin(), all.rend(), [&](const Operation& o) {
    return is_on_key(o) && !o.is_delete && o.outcome == Outcome::kOk &&
           (read.is_drain() || o.end < read.start);
  });
  return put == all.rend() || std::ranges::any_of(all, [&](const Operation& o) {
           return is_on_key(o) && o.is_delete && o.end > put->start;
         });
}

}  // namespace causalcheck
