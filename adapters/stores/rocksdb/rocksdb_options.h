#pragma once

#include <rocksdb/options.h>
#include <rocksdb/slice.h>
#include <rocksdb/status.h>

#include <cstddef>
#include <string>
#include <string_view>

#include "harness/support/result.h"

namespace causalcheck {

/// The setting `write`, in the order of its values.
enum class RocksDbWrite : std::size_t { kWal, kSync, kNoWal, kManualFlush };

inline rocksdb::Slice rocksdb_slice(std::string_view text) { return {text.data(), text.size()}; }

[[nodiscard]] rocksdb::WriteOptions write_options_of(RocksDbWrite write);

/// With what a database of ours in `folder` is opened: the options that it was made with, RocksDB's
/// own where there is none. Errors: kUnavailable when they cannot be read.
[[nodiscard]] Result<rocksdb::Options> options_to_open(const std::string& folder,
                                                       RocksDbWrite write);

[[nodiscard]] Error cannot_open(const std::string& folder, const rocksdb::Status& status);

/// Makes an empty database in `folder` with the options of the user's in `theirs`, which is only
/// read. Errors: kUnavailable.
[[nodiscard]] Result<void> make_rocksdb_like(const std::string& folder, const std::string& theirs);

}  // namespace causalcheck
