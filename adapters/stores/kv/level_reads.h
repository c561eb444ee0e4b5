#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "adapters/stores/kv/kv_store.h"

namespace causalcheck {

// LevelDB and RocksDB, which began as a copy of it, are read by the same calls. `store` is the name
// of the one, for messages.

template <class Status>
Error level_read_error(std::string_view store, const Status& status) {
  return Error(status.IsCorruption() ? ErrorCode::kUndecodable : ErrorCode::kConnectionLost,
               std::string(store) + ": " + status.ToString());
}

/// KvReader::get.
template <class Db, class Options, class Slice>
[[nodiscard]] Result<std::optional<std::string>> level_get(std::string_view store, Db& db,
                                                           const Options& options,
                                                           const Slice& key) {
  std::string value;
  const auto status = db.Get(options, key, &value);
  if (status.IsNotFound()) return std::optional<std::string>();
  if (!status.ok()) return level_read_error(store, status);
  return std::optional<std::string>(std::move(value));
}

/// KvStore::scan.
template <class Db, class Options, class Slice>
[[nodiscard]] Result<std::vector<KvPair>> level_scan(std::string_view store, Db& db,
                                                     const Options& options, const Slice& first,
                                                     const Slice& last, std::size_t limit) {
  using Iterator = std::remove_pointer_t<decltype(db.NewIterator(options))>;
  std::vector<KvPair> pairs;
  const std::unique_ptr<Iterator> at(db.NewIterator(options));
  for (at->Seek(first); at->Valid() && pairs.size() < limit; at->Next()) {
    if (at->key().compare(last) >= 0) break;
    pairs.push_back({at->key().ToString(), at->value().ToString()});
  }
  if (!at->status().ok()) return level_read_error(store, at->status());
  return pairs;
}

/// Adds to `batch` the removal of what lies from `first` on and before `last`.
template <class Db, class Options, class Slice, class Batch>
[[nodiscard]] Result<void> level_remove(std::string_view store, Db& db, const Options& options,
                                        const Slice& first, const Slice& last, Batch& batch) {
  using Iterator = std::remove_pointer_t<decltype(db.NewIterator(options))>;
  const std::unique_ptr<Iterator> at(db.NewIterator(options));
  for (at->Seek(first); at->Valid() && at->key().compare(last) < 0; at->Next()) {
    batch.Delete(at->key());
  }
  if (!at->status().ok()) return level_read_error(store, at->status());
  return {};
}

}  // namespace causalcheck
