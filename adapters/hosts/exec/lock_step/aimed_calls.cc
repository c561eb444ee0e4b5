#include "adapters/hosts/exec/lock_step/aimed_calls.h"

namespace causalcheck {
namespace {

// More than libraries retry, and few enough for one that never gives up.
constexpr std::uint32_t kRepeatsMax = 30;
constexpr std::uint32_t kGatesInMask = 32;

}  // namespace

AimedCall::AtGate AimedCall::reach(const GateReport& gate, const StorageFaults& faults) {
  const bool is_storage_call = gate.kind != GateReport::Kind::kPlain;
  AtGate at;
  if (const std::optional<ScriptHold>& hold = entry_->hold) {
    const bool counts = !hold->counts_writes || gate.kind == GateReport::Kind::kWrite;
    if (counts && gate.is_conditional) commit_ = gates_of_hold_;
    at.is_hold = counts && gates_of_hold_++ == hold->gate;
    const std::uint64_t before = gates_ < kGatesInMask ? std::uint64_t{1} << 2 * gates_ : 0;
    at.points = is_storage_call ? 3 * before : before;
    at.point = is_storage_call && hold->is_after ? 2 * before : before;
  }
  ++gates_;
  if (!is_storage_call) return at;
  at.fault = next_fault(gate, faults);
  ++storage_calls_;
  return at;
}

std::optional<ScriptFault> AimedCall::next_fault(const GateReport& gate,
                                                 const StorageFaults& faults) {
  using enum ScriptHold::Repeats;
  const std::optional<ScriptHold>& hold = entry_->hold;
  for (; faults_used_ < entry_->faults.size(); ++faults_used_) {
    const ScriptFault& fault = entry_->faults[faults_used_];
    if (faults.leaves_to_session(fault, *entry_)) continue;
    const bool is_due = hold ? gates_of_hold_ > hold->gate : storage_calls_ >= fault.request;
    if (!is_due || !faults.can_strike(fault.kind, gate)) return std::nullopt;
    ++faults_used_;
    struck_ = gate.text;
    return fault;
  }
  const bool repeats =
      struck_ && hold && repeats_ < kRepeatsMax &&
      (hold->repeats == kAll || (hold->repeats == kRetries && gate.text == *struck_));
  if (!repeats || !faults.can_strike(entry_->faults.back().kind, gate)) return std::nullopt;
  ++repeats_;
  return entry_->faults.back();
}

}  // namespace causalcheck
