#pragma once

#include <atomic>
#include <optional>

#include "checker/invocation.h"
#include "harness/api_store.h"

namespace causalcheck {

/// The clock behind ApiEnvironment::now_ms, for one store. It stands still until `wait` moves it.
///
/// A table need not say whether its store reads this clock. If the store starts a timeout without
/// ever having read it, then it reads the real one. This clock then runs too, so that the times of
/// replies stay true. Thread-safe after `adopt`.
class StoreClock {
 public:
  /// Takes what the table declares.
  void adopt(const ApiTable& table);
  /// The store's own read.
  [[nodiscard]] double read();
  [[nodiscard]] double now_ms() const;

  /// Call these around each call of the store; the second only if it has succeeded.
  [[nodiscard]] double before_call() const;
  void after_call(ApiVerb verb, const Datum& result, double before);

  /// False if so much time cannot pass for the store.
  [[nodiscard]] bool wait(double ms);

 private:
  std::optional<bool> is_declared_{};
  bool has_default_ttl_ = false;
  bool can_choose_ttl_ = false;
  double lag_ms_ = 0;
  std::atomic<bool> is_read_{false};
  std::atomic<bool> skips_long_waits_{false};
  std::atomic<double> moved_ms_{0};
  std::atomic<double> runs_since_ms_{0};  // on the real clock; 0 while it stands still
};

}  // namespace causalcheck
