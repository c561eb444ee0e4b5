#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "harness/backend.h"
#include "harness/run/retries.h"
#include "harness/store/reports_crashes.h"

namespace causalcheck {

/// Resets a backend before each run, and counts how often it dies at that.
class BackendResets {
 public:
  /// `instance` is that of RunnerOptions. `reporter` may be null. Each reset adds to `progress`.
  BackendResets(Backend& backend, const std::string& instance, const ReportsCrashes* reporter,
                std::atomic<std::uint64_t>& progress);

  /// Gives `run` its id. Errors: of the last try.
  [[nodiscard]] Result<void> reset(RunInfo& run, bool on_threads);
  /// Whether the backend went down by itself before the clients were under way, and not for the
  /// third time in a row: then the run has no verdict, and the next one may fare better.
  [[nodiscard]] bool died_at_start();
  void note_started() { deaths_at_start_ = 0; }

 private:
  [[nodiscard]] bool is_down() const { return reporter_ != nullptr && reporter_->went_down(); }

  Backend& backend_;
  const std::string namespace_;
  const ReportsCrashes* const reporter_;
  std::atomic<std::uint64_t>& progress_;
  std::uint64_t tries_ = 0;
  std::uint32_t deaths_at_start_ = 0;  // in a row
  RetryBudget budget_{};
};

}  // namespace causalcheck
