#include "adapters/stores/postgres/client/postgres_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>

#include "harness/run/schedule/backoff.h"

namespace causalcheck {
namespace {

// A server that was killed is back by then, or will not come.
constexpr std::chrono::seconds kConnectLimit{5};
constexpr std::chrono::seconds kRollbackLimit{1};

// Whatever the role or the database has for a default.
constexpr std::array<const char*, 3> kBegin = {"BEGIN ISOLATION LEVEL READ COMMITTED",
                                               "BEGIN ISOLATION LEVEL REPEATABLE READ",
                                               "BEGIN ISOLATION LEVEL SERIALIZABLE"};

}  // namespace

PostgresClient::~PostgresClient() {
  if (way_.routes != nullptr) return;  // nobody else may come by its way
  for (Line* line : {&writer_, &primary_reader_, &standby_reader_}) {
    if (line->connection) nodes_.give_back(line->role, *std::move(line->connection));
  }
}

PostgresClock::time_point PostgresClient::real(Time deadline) {
  return PostgresClock::now() + (deadline - runtime_.now());
}

Result<PostgresConnection*> PostgresClient::connect(Line& line, Time deadline) {
  runtime_.note_node(line.role == PostgresRole::kPrimary ? "primary" : "standby");
  if (line.connection && line.connection->is_broken()) line.connection.reset();
  const Time limit = std::min<Time>(deadline, runtime_.now() + kConnectLimit);
  Backoff backoff;
  while (!line.connection) {
    Result<PostgresConnection> made = way_.routes == nullptr
                                          ? nodes_.take(line.role, real(limit))
                                          : nodes_.open(line.role, way_, real(limit));
    if (made.has_value()) {
      line.connection.emplace(*std::move(made));
    } else if (made.error().code == ErrorCode::kRejected || !backoff.sleep(runtime_, limit)) {
      return made.error();
    }
  }
  return &*line.connection;
}

PostgresClient::Line& PostgresClient::reader() {
  if (settings_.read == PostgresRead::kAny) at_standby_ = !at_standby_;
  if (settings_.read == PostgresRead::kStandby || at_standby_) return standby_reader_;
  return primary_reader_;
}

Error PostgresClient::not_committed(Line& line, const Error& why, Time deadline) {
  std::optional<PostgresConnection>& connection = line.connection;
  const bool refused = why.code == ErrorCode::kRejected;
  if (refused && connection && !connection->is_idle()) {
    const Time limit = std::min<Time>(deadline, runtime_.now() + kRollbackLimit);
    if (connection->run("ROLLBACK", real(limit)).has_error()) connection.reset();
  } else if (!refused) {
    connection.reset();
  }
  return Error(refused ? ErrorCode::kRejected : ErrorCode::kUnavailable,
               "not committed: " + why.text);
}

Result<PostgresRows> PostgresClient::transact(
    const std::function<Result<PostgresRows>(const Run& run)>& work, Time deadline) {
  return transact_on(writer_, kBegin[static_cast<std::size_t>(settings_.isolation)], work,
                     deadline);
}

Result<PostgresRows> PostgresClient::look(
    const std::function<Result<PostgresRows>(const Run& run)>& work, Time deadline) {
  Line& line = reader();
  // A standby has no higher one.
  const PostgresIsolation highest = line.role == PostgresRole::kStandby
                                        ? PostgresIsolation::kRepeatableRead
                                        : PostgresIsolation::kSerializable;
  const PostgresIsolation level = std::min(settings_.isolation, highest);
  return transact_on(line, std::string(kBegin[static_cast<std::size_t>(level)]) + " READ ONLY",
                     work, deadline);
}

Result<PostgresRows> PostgresClient::transact_on(
    Line& line, const std::string& begin,
    const std::function<Result<PostgresRows>(const Run& run)>& work, Time deadline) {
  runtime_.yield();
  const Result<PostgresConnection*> server = connect(line, deadline);
  if (server.has_error()) return not_committed(line, server.error(), deadline);
  runtime_.yield();
  const Result<PostgresRows> begun = (*server)->run(begin.c_str(), real(deadline));
  if (begun.has_error()) return not_committed(line, begun.error(), deadline);
  Result<PostgresRows> answer =
      work([&](const std::string& sql, std::span<const PostgresValue> values) {
        runtime_.yield();
        return (*server)->run(sql.c_str(), values, real(deadline));
      });
  if (answer.has_error()) return not_committed(line, answer.error(), deadline);
  runtime_.yield();
  if (runtime_.now() >= deadline) {
    return not_committed(line, Error(ErrorCode::kDeadline, "no time left to commit"), deadline);
  }
  const Result<PostgresRows> done = (*server)->run("COMMIT", real(deadline));
  if (done.has_error()) {
    if (done.error().code != ErrorCode::kRejected) line.connection.reset();
    return done.error();
  }
  // What it says when the transaction had failed before.
  if (done->tag() != "COMMIT") {
    return Error(ErrorCode::kRejected, fmt::format("the server answered {}", done->tag()));
  }
  return answer;
}

Result<void> PostgresClient::run_alone(const std::string& sql, Time deadline) {
  const Result<PostgresConnection*> server = connect(writer_, deadline);
  if (server.has_error()) return server.error();
  const Result<PostgresRows> done = (*server)->run(sql.c_str(), real(deadline));
  if (done.has_value()) return {};
  if (done.error().code != ErrorCode::kRejected) writer_.connection.reset();
  return done.error();
}

Result<PostgresRows> PostgresClient::read(const std::string& sql,
                                          std::span<const PostgresValue> values, Time deadline) {
  const Result<PostgresConnection*> connection = connect(reader(), deadline);
  if (connection.has_error()) return connection.error();
  return (*connection)->run(sql.c_str(), values, real(deadline));
}

}  // namespace causalcheck
