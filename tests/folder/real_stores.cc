// Unmodified SQLite, LevelDB, LMDB and RocksDB as stores made from a folder:
//   real_stores sqlite JOURNAL_MODE SYNCHRONOUS
//   real_stores leveldb yes|no
//   real_stores lmdb full|nometasync|nosync|mapasync|map|in-place
//   real_stores rocksdb yes|no
// With `loop` as the last word it prints how often a second it can copy, open and read a folder.
#include <fcntl.h>
#include <leveldb/db.h>
#include <lmdb.h>
#include <sqlite3.h>
#include <unistd.h>
#ifdef CAUSALCHECK_HAS_ROCKSDB
#include <rocksdb/db.h>
#endif

#include <chrono>
#include <filesystem>
#include <iostream>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "adapters/folder/folder_store.h"
#include "adapters/stores/rocksdb/rocksdb_open.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/support/files/file_descriptor.h"
#include "harness/support/files/temporary_folder.h"

namespace causalcheck {
namespace {

using Value = std::optional<std::string>;

/// Its functions throw when the library reports an error.
class RealStore : public KeyValueStore {
 public:
  Result<Ack> put(std::string_view key, std::string_view value, Runtime&, Time) override {
    write(std::string(key), std::string(value));
    return Ack{};
  }
  Result<Ack> remove(std::string_view key, Runtime&, Time) override {
    write(std::string(key), std::nullopt);
    return Ack{};
  }
  Result<std::optional<Entry>> get(std::string_view key, Runtime&, Time) override {
    std::optional<Entry> entry;
    if (Value value = read(std::string(key))) entry.emplace().payload = *value;
    return entry;
  }
  Result<void> forget(std::string_view) override { return {}; }

 private:
  virtual void write(std::string key, Value value) = 0;
  virtual Value read(std::string key) = 0;
};

class RealSqlite final : public RealStore {
 public:
  RealSqlite(const std::string& folder, const std::string& journal,
             const std::string& synchronous) {
    const int opened = sqlite3_open((folder + "/db").c_str(), &db_);
    owner_.reset(db_);
    require(opened);
    run("PRAGMA synchronous=" + synchronous, {});
    run("PRAGMA journal_mode=" + journal, {});
    run("PRAGMA wal_autocheckpoint=20", {});
    run("CREATE TABLE IF NOT EXISTS t(k PRIMARY KEY, v)", {});
  }

 private:
  void require(int code) const {
    if (code == SQLITE_OK || code == SQLITE_ROW || code == SQLITE_DONE) return;
    throw std::runtime_error(sqlite3_errmsg(db_));
  }
  Value run(const std::string& sql, const std::vector<std::string>& parameters) {
    const std::lock_guard lock(mutex_);
    sqlite3_stmt* prepared = nullptr;
    require(sqlite3_prepare_v2(db_, sql.c_str(), -1, &prepared, nullptr));
    const std::unique_ptr<sqlite3_stmt, int (*)(sqlite3_stmt*)> statement(prepared,
                                                                          &sqlite3_finalize);
    int index = 0;
    for (const std::string& one : parameters) {
      require(
          sqlite3_bind_text(prepared, ++index, one.data(), static_cast<int>(one.size()), nullptr));
    }
    Value first;
    int code = SQLITE_ROW;
    while ((code = sqlite3_step(prepared)) == SQLITE_ROW) {
      const auto* const text = reinterpret_cast<const char*>(sqlite3_column_text(prepared, 0));
      first = text == nullptr ? "" : text;
    }
    require(code);
    return first;
  }
  void write(std::string key, Value value) override {
    if (value) run("REPLACE INTO t VALUES(?, ?)", {key, *value});
    if (!value) run("DELETE FROM t WHERE k = ?", {key});
  }
  Value read(std::string key) override { return run("SELECT v FROM t WHERE k = ?", {key}); }

  sqlite3* db_ = nullptr;
  std::unique_ptr<sqlite3, int (*)(sqlite3*)> owner_{nullptr, &sqlite3_close};
  std::mutex mutex_{};
};

/// LevelDB and RocksDB have the same interface.
template <class Db, class Options, class WriteOptions>
class RealLsm final : public RealStore {
 public:
  RealLsm(const std::string& folder, const std::string& mode) {
    Options options;
    options.create_if_missing = true;
    options.write_buffer_size = 64U << 10U;  // its minimum
    writing_.sync = mode != "no";
    require(open_rocksdb_into(db_, options, folder));
  }

 private:
  static void require(const auto& status) {
    if (!status.ok()) throw std::runtime_error(status.ToString());
  }
  void write(std::string key, Value value) override {
    require(value ? db_->Put(writing_, key, *value) : db_->Delete(writing_, key));
  }
  Value read(std::string key) override {
    std::string value;
    const auto status = db_->Get({}, key, &value);
    if (status.IsNotFound()) return std::nullopt;
    require(status);
    return value;
  }

  std::unique_ptr<Db> db_{};
  WriteOptions writing_{};
};

class RealLmdb final : public RealStore {
 public:
  RealLmdb(const std::string& folder, unsigned flags) {
    require(mdb_env_create(&environment_));
    require(mdb_env_set_mapsize(environment_, 256U << 20U));
    require(mdb_env_open(environment_, folder.c_str(), flags | MDB_NOTLS, 0600));
    // LMDB does not sync a file that it has just created.
    require(mdb_env_sync(environment_, 1));
  }
  ~RealLmdb() override { mdb_env_close(environment_); }

 private:
  using Transaction = std::unique_ptr<MDB_txn, void (*)(MDB_txn*)>;

  static bool require(int code) {
    if (code != 0 && code != MDB_NOTFOUND) throw std::runtime_error(mdb_strerror(code));
    return code == 0;
  }
  Transaction begin(unsigned flags, MDB_dbi& table) {
    MDB_txn* begun = nullptr;
    require(mdb_txn_begin(environment_, nullptr, flags, &begun));
    Transaction transaction(begun, &mdb_txn_abort);
    require(mdb_dbi_open(begun, nullptr, 0, &table));
    return transaction;
  }
  void write(std::string key, Value value) override {
    MDB_dbi table = 0;
    Transaction transaction = begin(0, table);
    MDB_val name{key.size(), key.data()};
    MDB_val data{value ? value->size() : 0, value ? value->data() : nullptr};
    require(value ? mdb_put(transaction.get(), table, &name, &data, 0)
                  : mdb_del(transaction.get(), table, &name, nullptr));
    require(mdb_txn_commit(transaction.release()));
  }
  Value read(std::string key) override {
    MDB_dbi table = 0;
    const Transaction transaction = begin(MDB_RDONLY, table);
    MDB_val name{key.size(), key.data()};
    MDB_val data{};
    if (!require(mdb_get(transaction.get(), table, &name, &data))) return std::nullopt;
    return std::string(static_cast<const char*>(data.mv_data), data.mv_size);
  }

  MDB_env* environment_ = nullptr;
};

/// LMDB cannot open a file whose creation was interrupted, so that happens under another name.
void create_lmdb(const std::string& folder) {
  namespace fs = std::filesystem;
  if (fs::exists(folder + "/data.mdb")) return;
  fs::remove(folder + "/new.mdb");
  std::make_unique<RealLmdb>(folder + "/new.mdb", MDB_NOSUBDIR | MDB_NOLOCK).reset();
  fs::rename(folder + "/new.mdb", folder + "/data.mdb");
  const FileDescriptor directory(::open(folder.c_str(), O_RDONLY | O_CLOEXEC));
  if (::fsync(directory.get()) != 0) throw std::runtime_error("the folder cannot be synced");
}

std::unique_ptr<KeyValueStore> open_real_store(const std::vector<std::string>& words,
                                               const std::string& folder) {
  const std::string& name = words.at(1);
  if (name == "sqlite") return std::make_unique<RealSqlite>(folder, words.at(2), words.at(3));
  if (name == "leveldb") {
    return std::make_unique<RealLsm<leveldb::DB, leveldb::Options, leveldb::WriteOptions>>(
        folder, words.at(2));
  }
#ifdef CAUSALCHECK_HAS_ROCKSDB
  if (name == "rocksdb") {
    return std::make_unique<RealLsm<rocksdb::DB, rocksdb::Options, rocksdb::WriteOptions>>(
        folder, words.at(2));
  }
#endif
  const std::map<std::string, unsigned> flags{{"full", 0},
                                              {"in-place", 0},
                                              {"nometasync", MDB_NOMETASYNC},
                                              {"nosync", MDB_NOSYNC},
                                              {"map", MDB_WRITEMAP},
                                              {"mapasync", MDB_WRITEMAP | MDB_MAPASYNC}};
  if (words.at(2) != "in-place") create_lmdb(folder);
  return std::make_unique<RealLmdb>(folder, flags.at(words.at(2)));
}

int loop_over_copies(const std::vector<std::string>& words) {
  namespace fs = std::filesystem;
  const TemporaryFolder home = TemporaryFolder::make("loop").value();
  const std::string first = home.path() + "/first";
  const std::string copy = home.path() + "/copy";
  SteadyRuntime clock;
  fs::create_directory(first);
  std::unique_ptr<KeyValueStore> store = open_real_store(words, first);
  for (int i = 0; i < 24; ++i) {
    store->put('k' + std::to_string(i % 4), std::string(300, 'v'), clock, Time::max()).value();
  }
  store.reset();
  int rounds = 0;
  for (const Time until = clock.now() + std::chrono::seconds(2); clock.now() < until; ++rounds) {
    fs::copy(first, copy);
    store = open_real_store(words, copy);
    for (int i = 0; i < 4; ++i) store->get('k' + std::to_string(i), clock, Time::max()).value();
    store.reset();
    fs::remove_all(copy);
  }
  std::cout << rounds / 2 << '\n';
  return 0;
}

}  // namespace
}  // namespace causalcheck

int main(int count, char** arguments) {
  const std::vector<std::string> words(arguments, arguments + count);
  if (words.back() == "loop") return causalcheck::loop_over_copies(words);
  causalcheck::serve_folder_store(
      [&](const std::string& folder) { return causalcheck::open_real_store(words, folder); });
}
