#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/stores/redis/redis_settings.h"
#include "harness/support/result.h"

struct redisContext;
struct redisReply;

namespace causalcheck {

class TlsStream;

/// One answer of a Redis server. A view into the connection's last answers.
class RedisReply {
 public:
  explicit RedisReply(const redisReply* reply) : reply_(reply) {}
  [[nodiscard]] bool is_error() const;
  [[nodiscard]] bool is_nil() const;
  [[nodiscard]] bool is_number() const;
  [[nodiscard]] bool is_text() const;
  [[nodiscard]] bool is_list() const;
  /// Of an error, a status or a string.
  [[nodiscard]] std::string_view text() const;
  [[nodiscard]] std::int64_t number() const;
  [[nodiscard]] std::size_t size() const;
  [[nodiscard]] RedisReply at(std::size_t index) const;

 private:
  const redisReply* reply_;
};

/// A connection to one Redis server, every wait of which is bounded.
///
/// Errors of `ask`: kUnavailable when nothing was sent; kDeadline and kConnectionLost when it may
/// have been; kUndecodable when what came is no answer. After any of them the connection is closed,
/// as an answer that comes late would be taken for that to the next request.
class RedisConnection {
 public:
  using Clock = std::chrono::steady_clock;
  using Words = std::vector<std::string_view>;

  explicit RedisConnection(RedisAddress address);
  ~RedisConnection();
  RedisConnection(const RedisConnection&) = delete;
  RedisConnection& operator=(const RedisConnection&) = delete;

  [[nodiscard]] const RedisAddress& address() const { return address_; }
  [[nodiscard]] bool is_open() const { return context_ != nullptr; }
  /// Open, answered a moment ago, and not closed by the server since.
  [[nodiscard]] bool is_fresh() const;
  /// Connects and logs in, unless it is open. Errors: kRejected when the server refuses the login;
  /// else as of `ask`, for what the login itself sends.
  [[nodiscard]] Result<void> open(Clock::time_point until);
  void close();

  /// Sends `requests` in one go, having connected before if need be, and returns their answers, as
  /// many; they are there until the next call. A server that says no is no error here: see
  /// RedisReply::is_error.
  [[nodiscard]] Result<std::vector<RedisReply>> ask(const std::vector<Words>& requests,
                                                    Clock::time_point until);
  /// The same with one request.
  [[nodiscard]] Result<RedisReply> ask_one(const Words& request, Clock::time_point until);
  /// The next reply that comes unasked, as to a subscriber. REQUIRES: is_open().
  [[nodiscard]] Result<RedisReply> next_reply(Clock::time_point until);

 private:
  struct Freed {
    void operator()(redisContext* context) const;
    void operator()(redisReply* reply) const;
  };
  using Reply = std::unique_ptr<redisReply, Freed>;

  [[nodiscard]] Result<void> connect(Clock::time_point until);
  [[nodiscard]] Result<void> start_tls(Clock::time_point until);
  [[nodiscard]] Result<void> log_in(Clock::time_point until);
  [[nodiscard]] Error lost(ErrorCode code, std::string_view why);
  [[nodiscard]] Result<void> send(std::string_view bytes, Clock::time_point until);
  [[nodiscard]] Result<void> receive(std::size_t count, Clock::time_point until);
  /// Hands what the socket has to `tls_`.
  [[nodiscard]] Result<void> feed_tls();
  /// Hands what the socket has to the parser of answers.
  [[nodiscard]] Result<void> read_socket();
  [[nodiscard]] std::string complaint() const;

  const RedisAddress address_;
  std::unique_ptr<redisContext, Freed> context_{};
  std::vector<Reply> replies_{};
  Clock::time_point answered_at_{};
  std::unique_ptr<TlsStream> tls_;  // null: plain TCP, or closed
};

/// Connections that sessions have left to later ones: to connect takes as long as several calls.
/// For many threads.
class RedisConnectionPool {
 public:
  /// A fresh one that was given back, or a new one. `address` is always the same.
  [[nodiscard]] std::unique_ptr<RedisConnection> take(const RedisAddress& address);
  /// `connection` has no state on the server, such as a WATCH. May be null.
  void give_back(std::unique_ptr<RedisConnection> connection);

 private:
  std::mutex mutex_{};
  std::vector<std::unique_ptr<RedisConnection>> idle_{};
};

/// What an answer that says no means for a request that would change something: kRejected when it
/// certainly changed nothing, else kConnectionLost. It never says that data are damaged.
[[nodiscard]] Error error_of(const RedisReply& reply);

}  // namespace causalcheck
