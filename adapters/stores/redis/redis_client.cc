#include "adapters/stores/redis/redis_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace causalcheck {

RedisClient::RedisClient(const RedisNodes& nodes, std::vector<RedisAddress> addresses,
                         const RedisSettings& settings, ClientId client, Runtime& runtime,
                         std::shared_ptr<RedisConnectionPool> pool)
    : nodes_(nodes),
      addresses_(std::move(addresses)),
      settings_(settings),
      client_(client),
      runtime_(runtime),
      pool_(std::move(pool)),
      readers_(nodes.size()) {}

RedisClient::~RedisClient() {
  if (pool_ == nullptr) return;
  pool_->give_back(std::move(writer_));
  for (auto& one : readers_) pool_->give_back(std::move(one));
}

std::unique_ptr<RedisConnection> RedisClient::connection_to(std::size_t node) {
  if (pool_ != nullptr) return pool_->take(addresses_[node]);
  return std::make_unique<RedisConnection>(addresses_[node]);
}

RedisClient::Clock::time_point RedisClient::real(Time deadline) {
  constexpr Time kLongest = std::chrono::hours(1);
  return Clock::now() + std::min(deadline - runtime_.now(), kLongest);
}

// Whoever is connected stays there, as long as the server lets him.
RedisConnection& RedisClient::writer() {
  if (writer_ == nullptr || !writer_->is_open()) {
    writer_ = connection_to(written_to_ = nodes_.primary());
  }
  runtime_.note_node(redis_node_name(written_to_));
  return *writer_;
}

RedisConnection& RedisClient::reader() {
  std::size_t node = home_;
  if (settings_.read == RedisRead::kAny) {
    node = runtime_.choose(static_cast<std::uint32_t>(nodes_.size()));
  } else if (readers_[home_] == nullptr || !readers_[home_]->is_open()) {
    node = home_ =
        settings_.read == RedisRead::kPrimary ? nodes_.primary() : nodes_.replica(client_);
  }
  if (readers_[node] == nullptr) {
    readers_[node] = connection_to(node);
  }
  runtime_.note_node(redis_node_name(node));
  return *readers_[node];
}

Result<RedisReply> RedisClient::write(const RedisConnection::Words& request,
                                      Clock::time_point until) {
  return write_all({request}, until);
}

Result<RedisReply> RedisClient::write_all(std::vector<RedisConnection::Words> requests,
                                          Clock::time_point until) {
  const std::size_t last = requests.size() - 1;
  const std::string wait = std::to_string(settings_.wait);
  const auto left = std::chrono::floor<std::chrono::milliseconds>(until - Clock::now()).count();
  // WAIT takes 0 for "for ever".
  const std::string patience = std::to_string(std::max<std::int64_t>(1, left));
  if (settings_.wait > 0) requests.push_back({"WAIT", wait, patience});
  const Result<std::vector<RedisReply>> answers = writer().ask(requests, until);
  if (answers.has_error()) return answers.error();
  const RedisReply& done = (*answers)[last];
  if (done.is_error()) {
    Error refused = error_of(done);
    // Without MULTI the commands behind it were not queued but run.
    if (last > 0 && answers->front().is_error()) refused.code = ErrorCode::kConnectionLost;
    // One that is no primary any more would refuse for ever.
    writer_->close();
    return refused;
  }
  if (settings_.wait == 0) return done;
  const RedisReply& waited = answers->back();
  if (waited.is_number() && waited.number() >= settings_.wait) return done;
  return Error(ErrorCode::kDeadline, waited.is_number()
                                         ? fmt::format("{} of {} replicas had it by the deadline",
                                                       waited.number(), settings_.wait)
                                         : fmt::format("WAIT: {}", waited.text()));
}

Result<RedisReply> RedisClient::read(const RedisConnection::Words& request,
                                     Clock::time_point until) {
  return read_all({request}, until);
}

Result<RedisReply> RedisClient::read_all(const std::vector<RedisConnection::Words>& requests,
                                         Clock::time_point until) {
  return last_answer(reader(), requests, until);
}

Result<RedisReply> last_answer(RedisConnection& server,
                               const std::vector<RedisConnection::Words>& requests,
                               RedisConnection::Clock::time_point until) {
  const Result<std::vector<RedisReply>> answers = server.ask(requests, until);
  if (answers.has_error()) return answers.error();
  if (answers->back().is_error()) return error_of(answers->back());
  return answers->back();
}

}  // namespace causalcheck
