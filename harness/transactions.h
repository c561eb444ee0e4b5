#pragma once

#include <algorithm>
#include <optional>
#include <string_view>
#include <vector>

#include "harness/backend.h"

namespace causalcheck {

/// One read or write of a transaction.
struct TransactionStep {
  std::string_view topic{};
  /// What it writes to `topic`; none: it reads.
  std::optional<Message> write{};
};

/// Whether a transaction with these steps writes anything.
[[nodiscard]] inline bool writes_any(const std::vector<TransactionStep>& steps) {
  return std::any_of(steps.begin(), steps.end(),
                     [](const TransactionStep& step) { return step.write.has_value(); });
}

/// What one step of a transaction came to.
struct StepAnswer {
  /// Of a read: the freshest message, nullopt where there is none.
  std::optional<Entry> entry{};
  /// Of a write.
  Ack ack{};
};

/// Which transactions a session can run.
struct TransactionKinds {
  bool reads = true;   // several reads, of one moment
  bool writes = true;  // several writes, which others see together or not at all
  bool both = true;    // reads and writes in one
  /// With `both`: a transaction may read a topic and write it in a later step. Used only in runs
  /// that check an isolation level.
  bool read_then_write = false;
  /// With that: its steps may come in any order, and several may be on one topic.
  bool any_order = false;
};

/// Optional power of a Session with latest reads: several reads and writes of several topics as one
/// transaction, or several reads of one snapshot. To Concurrency one that writes is a commit, and
/// one that only reads a read.
class Transactions {
 public:
  virtual ~Transactions() = default;
  [[nodiscard]] virtual TransactionKinds kinds() const { return {}; }
  /// Runs `steps` in their order and answers each. A topic is in at most one of them, or with
  /// `read_then_write` in a read and a later write, unless `any_order`. Errors hold for all steps
  /// together: kRejected, kUnavailable (nothing happened); all others (all of it may have).
  [[nodiscard]] virtual Result<std::vector<StepAnswer>> transact(
      const std::vector<TransactionStep>& steps, Time deadline) = 0;
};

}  // namespace causalcheck
