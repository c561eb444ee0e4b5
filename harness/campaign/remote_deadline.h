#pragma once

#include <chrono>
#include <optional>

#include "harness/campaign/campaign.h"
#include "harness/campaign/subject.h"
#include "harness/run/remote_run.h"

namespace causalcheck {

/// While it lives, a worker's runs in virtual time end with the time of their campaign. Those that
/// confirm or shrink a failure have budgets of their own.
class RemoteDeadline {
 public:
  using Clock = std::chrono::steady_clock;

  /// Unless the user has set the limit, a campaign that `has_no_run` yet gets to finish one.
  RemoteDeadline(const Worker& worker, const CampaignOptions& options, Clock::time_point began,
                 bool has_no_run)
      : remote_(options.time && (options.is_max_time_given || !has_no_run)
                    ? dynamic_cast<RunsRemotely*>(worker.backend())
                    : nullptr) {
    // About as long as a run with long faults takes in real time.
    constexpr std::chrono::seconds kGrace{30};
    if (remote_ == nullptr) return;
    end_ = began + options.max_time.value_or(*options.time + kGrace);
    remote_->give_up_at(end_);
  }
  ~RemoteDeadline() {
    if (remote_ != nullptr) remote_->give_up_at(std::nullopt);
  }
  RemoteDeadline(const RemoteDeadline&) = delete;
  RemoteDeadline& operator=(const RemoteDeadline&) = delete;

  [[nodiscard]] bool has_passed() const { return remote_ != nullptr && Clock::now() >= end_; }

 private:
  RunsRemotely* const remote_;
  Clock::time_point end_{};
};

}  // namespace causalcheck
