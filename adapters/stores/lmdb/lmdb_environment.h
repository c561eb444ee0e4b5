#pragma once

#include <lmdb.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "harness/support/result.h"

namespace causalcheck {

[[nodiscard]] MDB_val lmdb_value(std::string_view bytes);
[[nodiscard]] std::string_view lmdb_bytes(const MDB_val& value);

/// What a code of LMDB means for a read: kUndecodable when it is damaged, else kConnectionLost.
[[nodiscard]] Error lmdb_read_error(int code);
/// What it means for a transaction that was not committed: kRejected.
[[nodiscard]] Error lmdb_refused(int code);

/// A transaction that is aborted unless it is committed. None lives across a yield: a second write
/// transaction of the same thread would wait for the first one for ever.
class LmdbTransaction {
 public:
  explicit LmdbTransaction(MDB_env* env, unsigned int flags)
      : code_(mdb_txn_begin(env, nullptr, flags, &txn_)) {}
  ~LmdbTransaction() {
    if (txn_ != nullptr) mdb_txn_abort(txn_);
  }
  LmdbTransaction(const LmdbTransaction&) = delete;
  LmdbTransaction& operator=(const LmdbTransaction&) = delete;

  /// What the begin came to; the rest is for those that began.
  [[nodiscard]] int code() const { return code_; }
  [[nodiscard]] MDB_txn* get() const { return txn_; }
  /// Errors: kConnectionLost.
  [[nodiscard]] Result<void> commit();

 private:
  MDB_txn* txn_ = nullptr;
  const int code_;
};

/// Steps through the pairs of a transaction. Goes before it.
class LmdbCursor {
 public:
  LmdbCursor(MDB_txn* txn, MDB_dbi dbi) : code_(mdb_cursor_open(txn, dbi, &cursor_)) {}
  ~LmdbCursor() {
    if (cursor_ != nullptr) mdb_cursor_close(cursor_);
  }
  LmdbCursor(const LmdbCursor&) = delete;
  LmdbCursor& operator=(const LmdbCursor&) = delete;

  [[nodiscard]] int code() const { return code_; }
  [[nodiscard]] int move(MDB_cursor_op how, MDB_val& key, MDB_val& value) {
    return mdb_cursor_get(cursor_, &key, &value, how);
  }
  [[nodiscard]] int erase() { return mdb_cursor_del(cursor_, 0); }

 private:
  MDB_cursor* cursor_ = nullptr;
  const int code_;
};

/// An environment with its one database, and the hold on its folder.
class LmdbEnvironment {
 public:
  /// Opens `folder`, made if it is not there; `index` is that of the value of `sync`.
  /// Errors: kUnavailable, with the folder and the reason.
  [[nodiscard]] static Result<std::unique_ptr<LmdbEnvironment>> open(const std::string& folder,
                                                                     std::size_t index);
  ~LmdbEnvironment();
  LmdbEnvironment(const LmdbEnvironment&) = delete;
  LmdbEnvironment& operator=(const LmdbEnvironment&) = delete;

  [[nodiscard]] MDB_env* env() const { return env_; }
  [[nodiscard]] MDB_dbi dbi() const { return dbi_; }

  /// The value of `key` as `txn` sees it; nullopt when there is none.
  [[nodiscard]] Result<std::optional<std::string>> look_up(MDB_txn* txn,
                                                           std::string_view key) const;
  /// Takes away what lies from `first` on and before `last`.
  [[nodiscard]] Result<void> remove(std::string_view first, std::string_view last) const;

 private:
  LmdbEnvironment(MDB_env* env, MDB_dbi dbi, int folder) : env_(env), dbi_(dbi), folder_(folder) {}

  MDB_env* const env_;
  const MDB_dbi dbi_;
  const int folder_;
};

}  // namespace causalcheck
