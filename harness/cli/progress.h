#pragma once

#include <chrono>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "fixtures/selftest.h"
#include "harness/campaign/campaign.h"
#include "harness/shrink/shrink.h"

namespace causalcheck::cli {

/// `parts` with commas between, as many from the first on as fit into `width` columns; the first is
/// cut when it does not fit alone.
[[nodiscard]] std::string fitted(const std::vector<std::string>& parts, std::size_t width);

/// Shows where a campaign stands, and then its shrinking, on standard error: one line rewritten in
/// place on a terminal, a line every few seconds otherwise, and where TERM is `dumb`.
class ProgressLine {
 public:
  ProgressLine();
  /// Wipes the line that stands on the terminal.
  ~ProgressLine();
  ProgressLine(const ProgressLine&) = delete;
  ProgressLine& operator=(const ProgressLine&) = delete;

  void show(const CampaignProgress& progress);
  void show(const ShrinkProgress& progress);
  void show(const SelftestProgress& progress);

  void show_replay(std::uint32_t number, std::uint32_t of, std::uint32_t failed);
  /// From now on it repeats the last news while none come, since one run of a cluster takes long.
  void fill_silences();

  /// `complain`, with the progress out of the way. From any thread.
  void complain_now(std::string_view text);

 private:
  using Clock = std::chrono::steady_clock;

  /// Also notes that there are news. `stage` is repeated in a silence.
  [[nodiscard]] bool due(std::chrono::nanoseconds elapsed, std::string stage = {});
  void write(const std::vector<std::string>& parts);
  void wipe();

  bool terminal_ = false;
  std::mutex mutex_{};
  std::size_t shown_ = 0;  // columns of the line that stands there
  std::chrono::nanoseconds last_{};
  const Clock::time_point began_ = Clock::now();
  Clock::time_point news_at_ = began_;  // guarded by `mutex_`, like `stage_`
  std::string stage_ = "starting";
  std::jthread filler_{};
};

}  // namespace causalcheck::cli
