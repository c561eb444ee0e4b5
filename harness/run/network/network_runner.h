#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "checker/model/table_offer.h"
#include "harness/run/record/recorder.h"
#include "harness/run/run.h"
#include "harness/store/offers_api.h"
#include "harness/support/files/temporary_folder.h"

namespace causalcheck {

/// The part of a Runner that drives a set of nodes. It repeats a run to trace its messages, to see
/// whether a burst of them ends, and to see whether the nodes do the same again.
class NetworkRunner {
 public:
  using RunOnce = std::function<RunResult()>;

  /// All arguments outlive this object. `info` is what the backend gets at its next reset.
  NetworkRunner(const TableOffer& offer, RunInfo& info, Recorder& recorder)
      : offer_(offer), info_(info), recorder_(recorder) {}

  /// Calls `once` as often as needed, and leaves the history of its result in the recorder.
  /// `recorded` is the run to make again, or null.
  [[nodiscard]] RunResult run(const RunOnce& once, const History* recorded);

  // These three are the steps of `once`. `is_repeat`: the first try has lost a request.

  void before_reset(bool is_repeat);
  /// Returns whether a request was lost, now or in the first try.
  [[nodiscard]] bool drive(const Plan& plan, OffersApi& api, Time lag_max, bool is_repeat,
                           std::function<void()> on_progress);
  /// Of the history, if driving the run took a check.
  [[nodiscard]] std::optional<Report> take_report() { return std::exchange(judged_, {}); }

 private:
  enum class Bursts : std::uint8_t { kUnknown, kEnd, kGrow };

  [[nodiscard]] RunResult run_past_bursts(const RunOnce& once);

  const TableOffer& offer_;
  RunInfo& info_;
  Recorder& recorder_;
  std::uint64_t runs_ = 0;
  std::string unrepeatable_{};  // which node does not repeat, once that has been seen
  bool has_storm_ = false;      // as in NetworkRun, of the last run
  bool needs_trace_ = false;    // likewise
  Bursts bursts_ = Bursts::kUnknown;
  bool reads_journal_ = true;  // not in the replay of a history that was recorded without one
  std::optional<TemporaryFolder> journal_folder_{};
  std::optional<Report> judged_{};
};

}  // namespace causalcheck
