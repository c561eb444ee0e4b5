// RocksDB, with choices of options that make its levels small.

#include <rocksdb/db.h>
#include <rocksdb/listener.h>
#include <rocksdb/table.h>

#include <stdexcept>

#include "adapters/stores/rocksdb/rocksdb_open.h"
#include "bench/engines/counters.h"
#include "bench/engines/engine.h"

namespace engines {
namespace {

using Database = std::shared_ptr<rocksdb::DB>;

void check(const rocksdb::Status& status) {
  if (!status.ok()) throw std::runtime_error(status.ToString());
}

class CompactionCounter : public rocksdb::EventListener {
  void OnCompactionCompleted(rocksdb::DB*, const rocksdb::CompactionJobInfo& job) override {
    if (job.status.ok()) count_compaction_from(static_cast<std::size_t>(job.base_input_level));
  }
};

class RocksCursor {
 public:
  RocksCursor(Database db, const rocksdb::ReadOptions& options, Range range)
      : db_(std::move(db)), range_(std::move(range)), cursor_(db_->NewIterator(options)) {
    if (!range_.reverse) {
      cursor_->Seek(range_.from);
    } else if (!range_.to) {
      cursor_->SeekToLast();
    } else {
      cursor_->SeekForPrev(*range_.to);
      if (cursor_->Valid() && cursor_->key() == *range_.to) cursor_->Prev();
    }
  }

  std::optional<Row> next() {
    check(cursor_->status());
    if (!cursor_->Valid() || range_.limit == 0) return std::nullopt;
    Row row{cursor_->key().ToString(), cursor_->value().ToString()};
    if (!range_.contains(row.first)) return std::nullopt;
    --range_.limit;
    range_.reverse ? cursor_->Prev() : cursor_->Next();
    return row;
  }

 private:
  Database db_;
  Range range_;
  std::unique_ptr<rocksdb::Iterator> cursor_;
};

/// Reads at `snapshot`, which it releases, or without one the latest state.
class RocksReader : public Reader {
 public:
  RocksReader(Database db, const rocksdb::Snapshot* snapshot) : db_(std::move(db)) {
    options_.snapshot = snapshot;
  }
  ~RocksReader() override {
    if (options_.snapshot != nullptr) db_->ReleaseSnapshot(options_.snapshot);
  }

  Value get(const std::string& key) override {
    std::string value;
    const rocksdb::Status status = db_->Get(options_, key, &value);
    if (status.IsNotFound()) return std::nullopt;
    check(status);
    return value;
  }

  Rows scan(const Range& range) override {
    Rows rows;
    RocksCursor cursor(db_, options_, range);
    while (auto row = cursor.next()) rows.push_back(std::move(*row));
    return rows;
  }

 private:
  Database db_;
  rocksdb::ReadOptions options_;
};

Database open_rocksdb(const Setup& setup) {
  rocksdb::Options options;
  options.create_if_missing = true;
  options.allow_fallocate = false;
  options.info_log_level = rocksdb::ERROR_LEVEL;
  options.max_file_opening_threads = 1;
  options.write_buffer_size = setup.options.at("write_buffer_size");
  options.target_file_size_base = setup.options.at("file_size");
  options.max_bytes_for_level_base = setup.options.at("level_1_size");
  options.max_bytes_for_level_multiplier = static_cast<double>(setup.options.at("multiplier"));
  options.level0_file_num_compaction_trigger = static_cast<int>(setup.options.at("level_0_files"));
  rocksdb::BlockBasedTableOptions table;
  table.block_size = setup.options.at("block_size");
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  options.listeners.push_back(std::make_shared<CompactionCounter>());
  std::unique_ptr<rocksdb::DB> db;
  check(causalcheck::open_rocksdb_into(db, options, setup.folder));
  return db;
}

class Rocks : public Engine {
 public:
  explicit Rocks(const Setup& setup) : db_(open_rocksdb(setup)), latest_(db_, nullptr) {
    writing_.sync = setup.syncs;
  }

  Value get(const std::string& key) override { return latest_.get(key); }
  Rows scan(const Range& range) override { return latest_.scan(range); }
  std::vector<Value> get_many(const std::vector<std::string>& keys) override {
    return snapshot()->get_many(keys);
  }

  void batch(const std::vector<Write>& writes) override {
    rocksdb::WriteBatch all;
    for (const auto& [key, value] : writes) check(value ? all.Put(key, *value) : all.Delete(key));
    check(db_->Write(writing_, &all));
  }

  void erase_range(const Range& range) override {
    const std::string to = range.to.value_or("\xff");  // no key begins with this byte
    if (range.from < to)
      check(db_->DeleteRange(writing_, db_->DefaultColumnFamily(), range.from, to));
  }

  std::shared_ptr<Reader> snapshot() override {
    return std::make_shared<RocksReader>(db_, db_->GetSnapshot());
  }

  Iterator iterate(const Range& range) override {
    const auto cursor = std::make_shared<RocksCursor>(db_, rocksdb::ReadOptions(), range);
    return [cursor] { return cursor->next(); };
  }

  void maintain() override { check(db_->CompactRange({}, nullptr, nullptr)); }

 private:
  Database db_;
  RocksReader latest_;
  rocksdb::WriteOptions writing_;
};

}  // namespace

Kind rocksdb_kind() {
  return {.name = "rocksdb",
          .open = open_as<Rocks>,
          .options = {{"write_buffer_size", {64 << 20, 64 << 10}},
                      {"file_size", {64 << 20, 16 << 10, 2 << 10}},
                      {"level_1_size", {256 << 20, 32 << 10, 4 << 10}},
                      {"multiplier", {10, 2}},
                      {"level_0_files", {4, 2}},
                      {"block_size", {4096, 256}}},
          .is_persistent = true,
          .is_thread_safe = true,
          .has_erase_range = true,
          .has_snapshots = true,
          .has_maintain = true};
}

}  // namespace engines
