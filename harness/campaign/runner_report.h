#pragma once

#include <mutex>
#include <optional>
#include <string>
#include <utility>

namespace causalcheck {

/// What the user's test runner has decided in the processes that hold a test's stores. Those
/// processes report here when they end, from any thread. The first report of each kind is kept.
class RunnerReport {
 public:
  /// `text` says how the process ended, and has the end of its output.
  void add_failure(std::string text) { keep_first(failure_, std::move(text)); }
  /// The process was ended from outside during its teardown, so its runner has no verdict.
  void add_outside_end(std::string how) { keep_first(outside_end_, std::move(how)); }
  void add_skip(std::string reason) { keep_first(skip_, std::move(reason)); }

  [[nodiscard]] std::optional<std::string> failure() const {
    const std::lock_guard lock(mutex_);
    return failure_;
  }
  [[nodiscard]] std::optional<std::string> outside_end() const {
    const std::lock_guard lock(mutex_);
    return outside_end_;
  }
  [[nodiscard]] std::optional<std::string> skip() const {
    const std::lock_guard lock(mutex_);
    return skip_;
  }

 private:
  void keep_first(std::optional<std::string>& kept, std::string text) {
    const std::lock_guard lock(mutex_);
    if (!kept) kept = std::move(text);
  }

  mutable std::mutex mutex_{};
  std::optional<std::string> failure_{};
  std::optional<std::string> outside_end_{};
  std::optional<std::string> skip_{};
};

}  // namespace causalcheck
