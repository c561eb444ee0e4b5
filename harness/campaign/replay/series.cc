#include "harness/campaign/replay/series.h"

#include <algorithm>
#include <chrono>

namespace causalcheck {
namespace {

using Clock = std::chrono::steady_clock;

// The search takes some times as long as the campaign took, within these limits.
constexpr std::chrono::nanoseconds kSearchTimeLeast = std::chrono::seconds(20);
constexpr std::chrono::nanoseconds kSearchTimeMost = std::chrono::seconds(60);
constexpr int kTimesAsLong = 8;
constexpr std::uint32_t kTries = 3;
// Calls on threads are not the same ones each time: what they add up to may come a little earlier
// or later.
constexpr std::uint64_t kOneIn = 10;

class Search {
 public:
  Search(const CampaignOptions& options, std::uint64_t last, std::chrono::nanoseconds took)
      : options_(options),
        last_(last),
        time_(std::clamp(kTimesAsLong * took, kSearchTimeLeast, kSearchTimeMost)),
        is_short_(kTimesAsLong * took <= kSearchTimeMost),
        most_(last - options.first_seed + 1) {}

  std::optional<Series> shortest() {
    std::uint64_t too_few = 1;
    std::uint64_t enough = 0;
    // Mostly it takes all the runs that there were: what adds up began with the first.
    if (most_ > 2 && is_short_) {
      const FreshSeeds came = run(most_ - 1);
      if (came.cut_short) return std::nullopt;
      if (!came.broke) {
        too_few = most_ - 1;
        enough = most_;
      }
    }
    while (enough == 0) {
      const std::uint64_t more = std::min(2 * too_few, most_);
      if (more == too_few) return std::nullopt;
      const FreshSeeds came = run(more);
      if (came.cut_short) return std::nullopt;
      (came.broke ? enough : too_few) = more;
    }
    while (too_few + 1 < enough) {
      const std::uint64_t middle = too_few + (enough - too_few) / 2;
      const FreshSeeds came = run(middle);
      if (came.cut_short) break;
      (came.broke ? enough : too_few) = middle;
    }
    const std::uint64_t spread = enough / kOneIn;
    std::optional<Series> found = confirmed(enough, spread, 0);
    if (!found && enough > 2) found = confirmed(enough, spread + 1, spread + 1);
    return found;
  }

 private:
  [[nodiscard]] SeedRange seeds(std::uint64_t count) const { return {last_ - count + 1, last_}; }

  FreshSeeds run(std::uint64_t count) { return run(seeds(count)); }
  FreshSeeds run(const SeedRange& range) {
    const auto left = began_ + time_ - Clock::now();
    if (left.count() <= 0) return {.cut_short = true};
    return run_afresh(options_, range, {}, left);
  }

  // So many seeds, and up to `more` behind them, break something each time, and not more than
  // `before` runs before their end. What it is may differ: that depends on who comes first.
  std::optional<Series> confirmed(std::uint64_t count, std::uint64_t before, std::uint64_t more) {
    Series series{seeds(count), {}};
    series.seeds.last += more;
    for (; series.replays.tries < kTries; ++series.replays.tries) {
      const FreshSeeds came = run(series.seeds);
      if (came.cut_short && series.replays.fails > 0) break;
      if (!came.broke || *came.broke + before < last_) return std::nullopt;
      ++series.replays.fails;
    }
    return series;
  }

  const CampaignOptions& options_;
  const std::uint64_t last_;
  const std::chrono::nanoseconds time_;
  const bool is_short_;  // all runs can be made several times
  const std::uint64_t most_;
  const Clock::time_point began_ = Clock::now();
};

}  // namespace

std::optional<Series> shortest_series(const CampaignOptions& options, std::uint64_t last,
                                      std::chrono::nanoseconds took) {
  return Search(options, last, took).shortest();
}

}  // namespace causalcheck
