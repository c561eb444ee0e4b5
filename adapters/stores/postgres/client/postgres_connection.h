#pragma once

#include <libpq-fe.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "adapters/stores/postgres/postgres_settings.h"
#include "harness/backend.h"

namespace causalcheck {

using PostgresClock = std::chrono::steady_clock;

inline PostgresClock::time_point from_now(std::chrono::nanoseconds limit) {
  return PostgresClock::now() + limit;
}

/// What a server that is not to be had, or does not do as it is told, comes to.
inline Error no_postgres(std::string text) {
  return Error(ErrorCode::kUnavailable, std::move(text));
}

/// A value of a statement: text, or the bytes of a bytea.
struct PostgresValue {
  std::string_view bytes{};
  bool binary = false;
};

/// What a statement answered. Its columns are text, bytea or boolean.
class PostgresRows {
 public:
  explicit PostgresRows(PGresult* result) : result_(result) {}

  [[nodiscard]] int size() const { return PQntuples(result_.get()); }
  [[nodiscard]] std::string_view bytes(int row, int column) const;
  /// The number that a text column holds; nullopt: it holds none.
  [[nodiscard]] std::optional<std::int64_t> number(int row, int column) const;
  /// The message in columns `column` (its slot, as text), `column + 1` (is it a delete) and
  /// `column + 2` (its payload). Unreadable, when these are none that we write.
  [[nodiscard]] Entry message(int row, int column) const;
  /// "COMMIT", "INSERT 0 1", ...
  [[nodiscard]] std::string_view tag() const { return PQcmdStatus(result_.get()); }

 private:
  struct Clear {
    void operator()(PGresult* result) const { PQclear(result); }
  };
  std::unique_ptr<PGresult, Clear> result_;
};

/// One connection to a PostgreSQL server. No call of it waits longer than it is told, also when the
/// server is stopped, or gone without a word.
///
/// Used by one thread at a time. Move-only.
class PostgresConnection {
 public:
  /// Connects. Errors, with the reason: kRejected when the server refuses the login, so that
  /// another try is of no use; else kUnavailable.
  [[nodiscard]] static Result<PostgresConnection> open(const PostgresAddress& address,
                                                       PostgresClock::time_point until);

  /// Runs one statement. Errors: kRejected when the server refused it, so that it did nothing and
  /// the connection still serves; kDeadline; kConnectionLost, also when the server ended the
  /// session, or warns that what it did is less than was asked for.
  [[nodiscard]] Result<PostgresRows> run(const char* sql, std::span<const PostgresValue> values,
                                         PostgresClock::time_point until);
  [[nodiscard]] Result<PostgresRows> run(const char* sql, PostgresClock::time_point until) {
    return run(sql, {}, until);
  }

  /// The payloads of the notifications that have come with results since the last call.
  [[nodiscard]] std::vector<std::string> take_notifications();

  /// It can run another statement, as far as is known, and is inside no transaction.
  [[nodiscard]] bool is_idle() const;
  /// The same, after a look at whether the server has hung up.
  [[nodiscard]] bool is_still_there();
  /// It is of no use any more.
  [[nodiscard]] bool is_broken() const { return broken_ || PQstatus(get()) != CONNECTION_OK; }

  /// The numeric address that it reached, and the password that libpq found for it; may be empty.
  [[nodiscard]] std::string host_address() const;
  [[nodiscard]] std::string password() const;

  /// Which state of the servers it was made in; see PostgresNodes.
  std::uint64_t epoch = 0;

 private:
  struct Finish {
    void operator()(PGconn* connection) const { PQfinish(connection); }
  };
  explicit PostgresConnection(PGconn* connection);
  [[nodiscard]] PGconn* get() const { return connection_.get(); }
  [[nodiscard]] Error lost();
  [[nodiscard]] Error late();
  /// Sends what is buffered and waits until the whole answer is there.
  [[nodiscard]] Result<void> wait_for_answer(PostgresClock::time_point until);

  // Where the notice receiver, which libpq calls, leaves a warning.
  std::unique_ptr<std::string> warning_;
  std::unique_ptr<PGconn, Finish> connection_;
  bool broken_ = false;
};

}  // namespace causalcheck
