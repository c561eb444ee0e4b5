// For programs written against earlier releases. The harness itself edits a CallScript.
#include "harness/shrink/replay/script.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "harness/shrink/scripts/symptom.h"
#include "harness/workload/plan/fault_kind.h"

namespace causalcheck {
namespace {

Position last_position(const Script& script) {
  Position last = 0;
  for (const ScriptedCall& call : script) {
    for (const Operation& o : call.operations)
      last = std::max(last, o.end == kNever ? o.start : o.end);
  }
  return last;
}

void shift(ScriptedCall& call, Position by) {
  for (Operation& o : call.operations) {
    o.start += by;
    if (o.end != kNever) o.end += by;
  }
}

/// The calls in the order in which they are listed, each after the one before has returned.
Script as_listed(Script script) {
  Position next = 1;
  for (ScriptedCall& call : script) {
    for (Operation& o : call.operations) {
      o.start = next;
      if (o.end != kNever) o.end = next + 1;
      if (o.transaction != 0) o.transaction = static_cast<std::uint32_t>(next);
    }
    next += 2;
  }
  return script;
}

bool loses_power(const ScriptedCall& call) {
  const std::vector<std::uint32_t>& choices = call.planned.faults;
  return !choices.empty() &&
         choices.front() == static_cast<std::uint32_t>(FaultKind::kPowerLoss) + 1;
}

/// The first call of `conflict`, then `fault`, then the others. The last is made twice, for it may
/// find its connection gone.
Script around_fault(Script conflict, ScriptedCall fault) {
  fault.in_conflict = false;
  if (conflict.size() > 1) conflict.push_back(ScriptedCall(conflict.back()));
  conflict.insert(conflict.begin() + 1, std::move(fault));
  return as_listed(std::move(conflict));
}

}  // namespace

bool ScriptedCall::writes() const {
  return std::any_of(operations.begin(), operations.end(),
                     [](const Operation& o) { return o.is_write(); });
}

bool ScriptedCall::meets_fault() const {
  return std::any_of(planned.faults.begin(), planned.faults.end(),
                     [](std::uint32_t choice) { return choice != 0; });
}

Script script_of(const Plan& plan, const History& history, const Violation& violation) {
  const std::set<OperationIndex> conflict = involved_operations(history, violation);
  std::map<Position, ScriptedCall> calls;
  std::map<std::uint32_t, Position> transactions;
  for (OperationIndex i = 0; i < history.operations.size(); ++i) {
    const Operation& o = history.operations[i];
    if (o.is_drain()) continue;
    const Position start = o.transaction == 0
                               ? o.start
                               : transactions.try_emplace(o.transaction, o.start).first->second;
    ScriptedCall& call = calls[start];
    call.operations.push_back(o);
    call.in_conflict = call.in_conflict || conflict.contains(i);
  }
  for (const PlannedCall& planned : plan.calls) {
    if (const auto call = calls.find(planned.at); call != calls.end())
      call->second.planned = planned;
  }
  Script script;
  for (auto& [start, call] : calls) script.push_back(std::move(call));
  return script;
}

Recording recording_of(const Script& script, const Plan& plan, const History& history) {
  Recording made{plan, history};
  made.plan.calls.clear();
  made.history.operations.clear();
  for (const ScriptedCall& call : script) {
    made.plan.calls.emplace_back(call.planned).at = call.start();
    for (const Operation& o : call.operations) made.history.operations.push_back(o);
  }
  Position last = last_position(script);
  for (Leave& leave : made.history.leaves) leave.at = ++last;
  return made;
}

Script conflict_of(Script script) {
  std::erase_if(script,
                [](const ScriptedCall& call) { return !call.in_conflict && !call.meets_fault(); });
  return script;
}

std::vector<Script> cores_of(const Script& script) {
  constexpr std::size_t kSingleFaultsMax = 3;
  Script bare = script;
  for (ScriptedCall& call : bare) call.planned.faults.clear();
  bare = conflict_of(std::move(bare));
  std::vector<Script> cores;
  for (const ScriptedCall& call : script) {
    if (bare.empty() || cores.size() == kSingleFaultsMax) break;
    if (!call.meets_fault() || call.end() < bare.front().start()) continue;
    cores.push_back(around_fault(bare, call));
  }
  // What a power loss left behind may spoil the writes after it.
  std::size_t earlier = 0;
  for (auto call = script.rbegin(); call != script.rend() && !bare.empty(); ++call) {
    if (!loses_power(*call) || call->start() >= bare.front().start()) continue;
    if (++earlier > kSingleFaultsMax) break;
    Script after_loss = one_by_one(bare);
    after_loss.insert(after_loss.begin(), *call)->in_conflict = false;
    // Where the conflict ends with a client's read, no restart lies before that.
    if (!after_loss.back().writes()) after_loss.insert(after_loss.end() - 1, after_loss.front());
    cores.push_back(as_listed(std::move(after_loss)));
  }
  cores.push_back(bare);
  if (Script all = conflict_of(script); all != bare) cores.push_back(std::move(all));
  if (!bare.empty() && !bare.back().writes() && bare.back().operations.size() == 1) {
    Script& later = cores.emplace_back(one_by_one({bare.back()}));
    later.front().in_conflict = false;
    later.front().operations.front().transaction = 0;
    for (const ScriptedCall& call : bare) shift(later.emplace_back(call), 2);
  }
  return cores;
}

Script up_to_conflict(Script script) {
  const Position last = last_position(conflict_of(script));
  std::erase_if(script, [last](const ScriptedCall& call) { return call.start() > last; });
  return script;
}

Script one_by_one(Script script) {
  // As events are numbered: a write at its call, a read at its answer.
  const auto event = [](const ScriptedCall& call) {
    return call.writes() ? call.start() : call.end();
  };
  std::stable_sort(script.begin(), script.end(), [&](const ScriptedCall& a, const ScriptedCall& b) {
    return event(a) < event(b);
  });
  return as_listed(std::move(script));
}

Script several_times(const Script& script, std::size_t times) {
  const Position length = last_position(script);
  std::uint32_t transactions = 0;
  for (const ScriptedCall& call : script) {
    transactions = std::max(transactions, call.operations.front().transaction);
  }
  Script longer;
  for (std::uint32_t round = 0; round < times; ++round) {
    for (ScriptedCall call : script) {
      shift(call, round * length);
      for (Operation& o : call.operations) {
        if (o.transaction != 0) o.transaction += round * transactions;
      }
      longer.push_back(std::move(call));
    }
  }
  return longer;
}

}  // namespace causalcheck
