#pragma once

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "harness/backend.h"
#include "harness/run/backend_calls.h"
#include "harness/run/ending.h"
#include "harness/run/record/recorder.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// The connection through which a client makes its final reads. `session` is null if it has none.
struct FinalReader {
  Session* session = nullptr;
  Runtime* runtime = nullptr;
};

/// What the end of a run works with. No call of a client is open.
struct RunEnd {
  BackendCalls& calls;
  Recorder& recorder;
  Runtime& runtime;
  const std::vector<std::string>& topics;
  const std::vector<std::string>& nodes;
  Time call_deadline{};
  Time lag_max{};
  std::function<FinalReader(ClientId)> reader_of{};
  const std::vector<TopicId>* final_reads = nullptr;  // the topics to list; null: all
  Time patience{};                                    // as in AgreementLimits

  [[nodiscard]] bool lists(TopicId topic) const {
    return final_reads == nullptr || std::ranges::count(*final_reads, topic) > 0;
  }
};

/// Whether a run of `plan` with this history ends by waiting for its final reads to agree.
[[nodiscard]] bool compares_final_reads(const Plan& plan, const History& history);

/// How long replicas get to agree.
struct AgreementLimits {
  ConvergenceTimes& seen;
  Time lag_max{};   // as declared
  Time catch_up{};  // after a long fault
  Time patience{};  // in virtual time: what replaces kUndeclaredLag, if it is not 0
};

/// A long limit is not polled much more often than this.
inline constexpr int kTriesInALimit = 50;

/// EndingLimits::agreement for these times.
[[nodiscard]] Time time_to_agree(const AgreementLimits& limits);

/// Asks `agree` after longer and longer pauses, for that time.
[[nodiscard]] bool wait_for_agreement(Runtime& runtime, const AgreementLimits& limits,
                                      const std::function<bool()>& agree);
[[nodiscard]] bool wait_for_agreement(const RunEnd& end, const std::function<bool()>& agree);

/// Records the drain.
///
/// With compares_final_reads, it does so once the clients' final reads and the nodes
/// agree on every topic. Until then it repeats the reads of the topics in dispute, for the declared
/// lag or else for five seconds. A repeated read is recorded only if its answer is new, so a store
/// that never converges leaves the same history however long it was given.
///
/// Nodes that keep whole logs have to list the same messages. After a long fault they get
/// BackendCalls::catch_up, if that is longer.
///
/// Any other run in which something else has broken is not checked for convergence. It waits only
/// for writes that would otherwise count as lost.
void end_run(const Plan& plan, const RunEnd& end);

}  // namespace causalcheck
