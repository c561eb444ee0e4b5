#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>

#include "harness/api_store.h"

// The whole API of an embedded store with sorted keys. All its errors are exceptions.

namespace causalcheck {

enum class CursorMove : std::uint8_t { kFirst, kLast, kSeek, kNext, kPrev };
/// Moves, and returns [key, value], or null at an end. Only kSeek looks at `key`.
using OrderedCursor = std::function<Datum(CursorMove move, const std::string& key)>;

/// get, scan, iterate and cursor of a store or a snapshot, with the contract of such a store.
[[nodiscard]] ApiTable ordered_reads(std::function<Datum(const std::string& key)> get,
                                     const std::function<OrderedCursor()>& open_cursor);

/// The contract's `durability`, as an option: whether each write syncs, or only `sync` does.
[[nodiscard]] inline Datum draw_durability(ApiEnvironment& environment) {
  return environment.draw("durability", {"write", "sync"});
}

// The rest is for LevelDB and RocksDB, which have the same methods.

template <class Status>
Datum level_checked(const Status& status) {
  if (!status.ok()) throw std::runtime_error(status.ToString());
  return {};
}

/// `db` also owns the snapshot of `options`.
template <class Db, class ReadOptions>
ApiTable level_read_verbs(const std::shared_ptr<Db>& db, const ReadOptions& options) {
  const auto get = [db, options](const std::string& key) {
    std::string value;
    const auto status = db->Get(options, key, &value);
    if (status.IsNotFound()) return Datum();
    level_checked(status);
    return Datum(std::move(value));
  };
  return ordered_reads(get, [db, options]() -> OrderedCursor {
    using Iterator = std::remove_pointer_t<decltype(db->NewIterator(options))>;
    const std::shared_ptr<Iterator> at(
        db->NewIterator(options), [db](Iterator* own) { std::default_delete<Iterator>()(own); });
    return [at](CursorMove move, const std::string& key) {
      if (move == CursorMove::kFirst) at->SeekToFirst();
      if (move == CursorMove::kLast) at->SeekToLast();
      if (move == CursorMove::kSeek) at->Seek(key);
      if (move == CursorMove::kNext) at->Next();
      if (move == CursorMove::kPrev) at->Prev();
      level_checked(at->status());
      return at->Valid() ? Datum::of_list({at->key().ToString(), at->value().ToString()}) : Datum();
    };
  });
}

template <class Batch, class ReadOptions, class WriteOptions, class Db>
ApiTable level_verbs(const std::shared_ptr<Db>& db, const Datum& durability = "write") {
  using Arguments = ApiTable::Arguments;
  ReadOptions read;
  read.verify_checksums = true;
  WriteOptions write;
  write.sync = durability == "write";
  ApiTable table = level_read_verbs(db, read);
  table.contract = table.contract.with("durability", durability);
  table.verbs["put"] = [db, write](const Arguments& a) {
    return level_checked(db->Put(write, a[0].text(), a[1].text()));
  };
  table.verbs["delete"] = [db, write](const Arguments& a) {
    return level_checked(db->Delete(write, a[0].text()));
  };
  table.verbs["batch"] = [db, write](const Arguments& a) {
    Batch batch;
    for (const Datum& step : a[0].items()) {
      if (step["op"] == "put") batch.Put(step["key"].text(), step["value"].text());
      if (step["op"] == "delete") batch.Delete(step["key"].text());
    }
    return level_checked(db->Write(write, &batch));
  };
  table.opens["snapshot"] = [db, read](const Arguments&) {
    ReadOptions then = read;
    then.snapshot = db->GetSnapshot();
    const auto release = [db, snapshot = then.snapshot](Db*) { db->ReleaseSnapshot(snapshot); };
    return level_read_verbs(std::shared_ptr<Db>(db.get(), release), then);
  };
  return table;
}

}  // namespace causalcheck
