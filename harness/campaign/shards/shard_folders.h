#pragma once

#include <string>
#include <vector>

#include "harness/campaign/shards/campaign_record.h"

namespace causalcheck {

struct ShardFile {
  std::string path{};
  CampaignRecord record{};
};

/// What the shards of a campaign left.
struct ShardFolders {
  std::vector<ShardFile> records{};
  std::vector<CorpusEntry> corpus{};
  /// What is there and cannot be read, a sentence each. Any of it may hide a finding.
  std::vector<std::string> unread{};
  /// The folders that are not there, as when a shard died before it made one.
  std::vector<std::string> absent{};
};

/// Reads the records and the entries of corpora in `folders`, at any depth, in the order of their
/// paths. A file may stand for a folder.
[[nodiscard]] ShardFolders read_shard_folders(const std::vector<std::string>& folders);

}  // namespace causalcheck
