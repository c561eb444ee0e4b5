#pragma once

#include <cerrno>
#include <optional>
#include <string>
#include <system_error>

#include "adapters/hosts/disk/block_map.h"
#include "adapters/hosts/disk/disk_model.h"
#include "adapters/hosts/disk/unsynced_writes.h"

namespace causalcheck {

/// A file, directory, symbolic link or named pipe of a DiskModel.
struct DiskModel::Node {
  FileDescriptor file{};  // keeps it, and its inode number, after its last name is gone
  std::uint64_t number = 0;
  dev_t device = 0;
  ino_t inode = 0;
  mode_t type = 0;
  std::string name{};  // its last path, for messages
  bool was_named = false;
  // Of a regular file.
  FileImage synced{};
  BlockMap blocks{};
  UnsyncedWrites unsynced{};
  bool has_synced_ranges = false;
  bool has_cached_writes = false;  // since its last sync, without O_DIRECT
  std::uint64_t shaped_in =
      0;  // the last transaction that created it, or changed its size or blocks
  std::uint64_t linked_in = 0;  // the last one that changed its names; fdatasync ignores it
  std::uint64_t size = 0;       // at the last scan
  std::uint64_t size_now = 0;
  std::optional<std::uint64_t> expected_size{};
  bool may_shift = false;  // a new size then comes from a range that was removed or inserted
  // Of one outside the folder. A temporary file is moved in before its thread syncs the next one.
  pid_t synced_by = 0;
  bool stays_outside = false;
  // Of a directory.
  std::string prefix{};         // of the paths in it
  std::uint64_t listed_in = 0;  // the last scan that has reached it
  Names names{};
  Names durable_names{};  // before all of `changes_`
};

inline std::string last_error_text() { return std::generic_category().message(errno); }

}  // namespace causalcheck
