#pragma once

#include <memory>

#include "adapters/stores/sqlite/sqlite_database.h"
#include "harness/key_value_store.h"
#include "harness/support/result.h"

namespace causalcheck {

/// Plain keys in an SQLite database: one row for each key.
///
/// A change is a transaction that takes the next revision, writes the row or removes it, and first
/// reads it where it compares and sets. So revisions are the order of the commits, of all keys
/// together. A read is one statement, and so one snapshot, of several keys as well. The writes of a
/// transaction are one of the database. Each call has a
/// connection of a pool to itself; what is locked is tried again in the time of the run.
///
/// Errors: kUnavailable when the database cannot be used (open_sqlite_database).
[[nodiscard]] Result<std::unique_ptr<KeyValueStore>> open_sqlite_values(
    const SqliteOptions& options);

}  // namespace causalcheck
