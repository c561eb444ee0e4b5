#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "harness/campaign/shards/shard_folders.h"

namespace causalcheck {

/// How a shard ended; or several in a row, of which nothing is there.
struct ShardEnd {
  enum class State : std::uint8_t { kFinished, kUnfinished, kMissing };

  std::uint64_t first = 0;  // counted from 1, as on the command line
  std::uint64_t last = 0;
  State state = State::kMissing;
  std::uint64_t runs = 0;
  std::string text{};     // for people
  std::string command{};  // that finishes `first`; empty where it is finished

  [[nodiscard]] bool finished() const { return state == State::kFinished; }
  /// "shard 2", "shards 4 to 9"
  [[nodiscard]] std::string name() const {
    if (first == last) return "shard " + std::to_string(first);
    return "shards " + std::to_string(first) + " to " + std::to_string(last);
  }
  [[nodiscard]] std::string_view state_name() const {
    if (state == State::kMissing) return "missing";
    return finished() ? "finished" : "unfinished";
  }
};

/// Many shards as one campaign.
struct MergedCampaign {
  CampaignOptions options{};
  std::string command{};  // makes it again on one machine
  CampaignResult result{};
  CorpusResult corpus{};           // each saved plan as it fared at the worst
  std::vector<ShardEnd> shards{};  // all of them, in order
};

/// Sums the shards up and judges them together. What broke anywhere breaks. Else the verdict is
/// unknown while a shard is missing or unfinished, or a file unread. Of a shard that ran twice the
/// runs count once, and the findings of both.
///
/// Errors: there is no record; the records are of different campaigns.
[[nodiscard]] Attempt<MergedCampaign> merge_shards(const ShardFolders& left);

}  // namespace causalcheck
