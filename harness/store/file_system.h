#pragma once

#include <cstdint>
#include <string_view>

namespace causalcheck {

/// What a power loss may do to a folder. docs/reference/disks.md defines both models.
enum class FileSystem : std::uint8_t {
  kJournal,  // as ext4 or XFS: names change in order, and last once a sync commits the journal
  kPosix,    // only what POSIX promises: a name is durable once its directory has been synced
};

constexpr std::string_view to_string(FileSystem model) {
  return model == FileSystem::kPosix ? "posix" : "journal";
}

}  // namespace causalcheck
