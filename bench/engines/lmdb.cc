// LMDB. It has no option that changes the shape of its tree.

#include <lmdb.h>

#include <stdexcept>

#include "bench/engines/counters.h"
#include "bench/engines/engine.h"

namespace engines {
namespace {

using Environment = std::shared_ptr<MDB_env>;

/// Returns whether the key was found.
bool check_lmdb(int code) {
  if (code == MDB_BAD_VALSIZE) throw std::invalid_argument(mdb_strerror(code));
  if (code != MDB_SUCCESS && code != MDB_NOTFOUND) throw std::runtime_error(mdb_strerror(code));
  return code == MDB_SUCCESS;
}

MDB_val bytes_of(const std::string& text) { return {text.size(), const_cast<char*>(text.data())}; }
std::string text_of(MDB_val bytes) { return {static_cast<char*>(bytes.mv_data), bytes.mv_size}; }

class Transaction : public Reader {
 public:
  Transaction(Environment env, unsigned flags) : env_(std::move(env)) {
    MDB_txn* txn = nullptr;
    check_lmdb(mdb_txn_begin(env_.get(), nullptr, flags, &txn));
    txn_.reset(txn);
    check_lmdb(mdb_dbi_open(txn, nullptr, 0, &tree_));
  }

  Value get(const std::string& key) override {
    MDB_val name = bytes_of(key), value{};
    if (!check_lmdb(mdb_get(txn_.get(), tree_, &name, &value))) return std::nullopt;
    return text_of(value);
  }

  Rows scan(const Range& range) override {
    MDB_cursor* cursor = nullptr;
    check_lmdb(mdb_cursor_open(txn_.get(), tree_, &cursor));
    const std::unique_ptr<MDB_cursor, void (*)(MDB_cursor*)> closer(cursor, mdb_cursor_close);
    MDB_val key{}, value{};
    const auto go = [&](MDB_cursor_op op) {
      return check_lmdb(mdb_cursor_get(cursor, &key, &value, op));
    };
    const auto seek = [&](const std::string& bound) {
      key = bytes_of(bound);
      return go(bound.empty() ? MDB_FIRST : MDB_SET_RANGE);
    };
    bool is_valid =
        range.reverse ? go(range.to && seek(*range.to) ? MDB_PREV : MDB_LAST) : seek(range.from);
    Rows rows;
    while (is_valid && rows.size() < range.limit && range.contains(text_of(key))) {
      rows.emplace_back(text_of(key), text_of(value));
      is_valid = go(range.reverse ? MDB_PREV : MDB_NEXT);
    }
    return rows;
  }

  void write(const std::string& key, const Value& value) {
    MDB_val name = bytes_of(key);
    if (value) {
      MDB_val bytes = bytes_of(*value);
      check_lmdb(mdb_put(txn_.get(), tree_, &name, &bytes, 0));
    } else {
      const std::size_t before = leaves();
      check_lmdb(mdb_del(txn_.get(), tree_, &name, nullptr));
      // Emptying the root leaf is no change of structure.
      if (const std::size_t after = leaves(); after < before && after > 0) {
        counters().removed_leaves += before - after;
      }
    }
  }

  void commit() { check_lmdb(mdb_txn_commit(txn_.release())); }

 private:
  std::size_t leaves() {
    MDB_stat stat{};
    check_lmdb(mdb_stat(txn_.get(), tree_, &stat));
    return stat.ms_leaf_pages;
  }

  Environment env_;
  std::unique_ptr<MDB_txn, void (*)(MDB_txn*)> txn_{nullptr, mdb_txn_abort};
  MDB_dbi tree_ = 0;
};

class Lmdb : public Engine {
 public:
  explicit Lmdb(const Setup& setup) {
    MDB_env* env = nullptr;
    check_lmdb(mdb_env_create(&env));
    env_.reset(env, mdb_env_close);
    check_lmdb(mdb_env_set_mapsize(env, std::size_t{4} << 30));
    const unsigned flags = setup.syncs ? MDB_NOTLS : MDB_NOSYNC | MDB_NOTLS;
    check_lmdb(mdb_env_open(env, setup.folder.c_str(), flags, 0600));
  }

  std::shared_ptr<Reader> snapshot() override {
    return std::make_shared<Transaction>(env_, MDB_RDONLY);
  }
  Value get(const std::string& key) override { return snapshot()->get(key); }
  Rows scan(const Range& range) override { return snapshot()->scan(range); }
  std::vector<Value> get_many(const std::vector<std::string>& keys) override {
    return snapshot()->get_many(keys);
  }

  void batch(const std::vector<Write>& writes) override {
    Transaction txn(env_, 0);
    for (const auto& [key, value] : writes) txn.write(key, value);
    txn.commit();
  }

  bool put_if(const std::string& key, const Value& value, const Value& expected) override {
    Transaction txn(env_, 0);
    if (txn.get(key) != expected) return false;
    txn.write(key, value);
    txn.commit();
    return true;
  }

  std::int64_t increment(const std::string& key, int amount) override {
    Transaction txn(env_, 0);
    const std::int64_t sum = number_in(txn.get(key)) + amount;
    txn.write(key, std::to_string(sum));
    txn.commit();
    return sum;
  }

 private:
  Environment env_;
};

}  // namespace

Kind lmdb_kind() {
  return {.name = "lmdb",
          .open = open_as<Lmdb>,
          .is_persistent = true,
          .is_thread_safe = true,
          .has_snapshots = true,
          .has_updates = true};
}

}  // namespace engines
