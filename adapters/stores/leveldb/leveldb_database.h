#pragma once

#include <leveldb/db.h>

#include <memory>
#include <string>
#include <string_view>

#include "harness/support/result.h"

namespace causalcheck {

inline leveldb::Slice leveldb_slice(std::string_view text) { return {text.data(), text.size()}; }

/// Opens the database in `folder`, made if it is not there.
/// Errors: kUnavailable, with the folder and the reason.
[[nodiscard]] Result<std::unique_ptr<leveldb::DB>> open_leveldb(const std::string& folder);

}  // namespace causalcheck
