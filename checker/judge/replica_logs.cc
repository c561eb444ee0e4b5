#include "checker/judge/replica_logs.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "checker/judge/key_guarantees.h"
#include "checker/timeline.h"

namespace causalcheck {
namespace {

/// What one node listed of one topic.
struct ReplicaLog {
  std::map<MessageId, OperationIndex> lines{};
  OperationIndex last = 0;
  bool is_readable = true;
};

}  // namespace

bool replicates_whole_logs(const History& history) {
  return history.nodes.size() > 1 && !history.declared.partial_replicas &&
         !keeps_only_latest(history.declared);
}

void compare_replica_logs(const History& history, Judgement& judgement) {
  if (!replicates_whole_logs(history)) return;
  std::vector<std::map<std::uint32_t, ReplicaLog>> logs(history.topics.size());
  // A delete of unknown outcome may empty a topic between two listings.
  std::vector<bool> may_empty(history.topics.size(), false);
  for (OperationIndex i = 0; i < history.operations.size(); ++i) {
    const Operation& o = history.operations[i];
    if (o.is_drain()) {
      ReplicaLog& log = logs[o.topic][o.node];
      log.lines.emplace(o.message, i);
      log.last = i;
      log.is_readable = log.is_readable && final_outcome(o) == Outcome::kOk;
    } else if (o.is_write() && o.is_delete && final_outcome(o) == Outcome::kInfo) {
      may_empty[o.topic] = deletes_read_as_nothing(history.declared);
    }
  }
  for (const OperationIndex i : by_start(history)) {
    const Operation& write = history.operations[i];
    if (write.is_drain() || !write.is_write() || final_outcome(write) != Outcome::kOk) continue;
    const auto& nodes = logs[write.topic];
    const auto holder = std::ranges::find_if(
        nodes, [&](const auto& node) { return node.second.lines.contains(write.message); });
    if (holder == nodes.end() || may_empty[write.topic]) continue;
    for (const auto& [node, log] : nodes) {
      if (node == holder->first || !log.is_readable) continue;
      ++judgement.judged;
      if (log.lines.contains(write.message)) continue;
      Violation violation;
      violation.reason = Reason::kReplicaLacksWrite;
      violation.operations = {i, holder->second.lines.at(write.message), log.last};
      return record_break(judgement, Guarantee::kConvergence, std::move(violation));
    }
  }
}

}  // namespace causalcheck
