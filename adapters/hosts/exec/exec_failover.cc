// The long faults of an adapter program with several nodes.
#include <chrono>
#include <string>
#include <utility>

#include "adapters/hosts/exec/exec_backend.h"
#include "harness/support/secrets.h"

namespace causalcheck {

FailoverTraits ExecBackend::failover_traits() const {
  constexpr int kFailoversToCatchUp = 5;
  FailoverTraits traits;
  traits.failover = hello_.failover.value_or(traits.failover);
  traits.catch_up = kFailoversToCatchUp * traits.failover;
  if (hello_.crashes) traits.kinds.insert(FaultKind::kCrash);
  if (hello_.pauses) traits.kinds.insert(FaultKind::kPause);
  if (hello_.partitions) traits.kinds.insert(FaultKind::kPartition);
  traits.names_leader = hello_.names_leader;
  return traits;
}

Result<std::string> ExecBackend::leader() {
  constexpr std::chrono::seconds kLeaderWait{10};
  return leader_within(channel_->stretched(kLeaderWait));
}

Result<std::string> ExecBackend::leader_within(Time wait) {
  Result<ExecFrame> answer =
      channel_->ask(0, wait, [](const ExecCall& call) { return plain_line(call, "leader"); });
  if (answer.has_error()) return std::move(answer).error();
  if (answer->leader.empty()) return Error(ErrorCode::kUnavailable, "there is no leader");
  return mask_secrets(answer->leader);
}

Result<void> ExecBackend::begin_outage(const Outage& outage) {
  const char* const op = outage.kind == FaultKind::kCrash   ? "crash"
                         : outage.kind == FaultKind::kPause ? "pause"
                                                            : "cut";
  return for_each_node(outage, [&](const std::string& node) { return ask_of_node(op, node); });
}

Result<void> ExecBackend::end_outage(const Outage& outage) {
  const char* const op = outage.kind == FaultKind::kCrash   ? "restart"
                         : outage.kind == FaultKind::kPause ? "resume"
                                                            : "heal";
  return for_each_node(outage, [&](const std::string& node) { return ask_of_node(op, node); });
}

}  // namespace causalcheck
