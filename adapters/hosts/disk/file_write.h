#pragma once

#include <cstdint>
#include <string>

namespace causalcheck {

/// Which metadata a sync makes durable along with the data.
enum class SyncKind : std::uint8_t {
  kNone,
  kData,  // what is needed to read the data: fdatasync, msync, O_DSYNC, RWF_DSYNC
  kAll,   // fsync, O_SYNC, RWF_SYNC
};

/// What a write call is about to do to a regular file.
struct FileWrite {
  enum class Place : std::uint8_t { kGiven, kPosition, kEnd };

  SyncKind sync = SyncKind::kNone;
  /// Unless it is kGiven, another thread may move `offset` before the call runs.
  Place place = Place::kGiven;
  std::uint64_t offset = 0;
  std::uint64_t length = 0;  // at most
  std::string bytes{};       // of a synchronous write; empty if they are not known
  bool is_direct = false;    // O_DIRECT
};

}  // namespace causalcheck
