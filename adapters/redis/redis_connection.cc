#include "adapters/redis/redis_connection.h"

#include <fmt/format.h>
#include <hiredis/hiredis.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>
#include <utility>

#include "harness/schedule/loop/event_loop.h"

namespace causalcheck {
namespace {

// Well below a second, the shortest `timeout` after which a server closes an idle connection.
constexpr std::chrono::milliseconds kFreshFor{200};

}  // namespace

bool RedisReply::is_error() const { return reply_->type == REDIS_REPLY_ERROR; }
bool RedisReply::is_nil() const { return reply_->type == REDIS_REPLY_NIL; }
bool RedisReply::is_number() const { return reply_->type == REDIS_REPLY_INTEGER; }
bool RedisReply::is_text() const {
  return reply_->type == REDIS_REPLY_STRING || reply_->type == REDIS_REPLY_STATUS;
}
bool RedisReply::is_list() const { return reply_->type == REDIS_REPLY_ARRAY; }
std::string_view RedisReply::text() const {
  return reply_->str == nullptr
             ? std::string_view()
             : std::string_view(reply_->str, static_cast<std::size_t>(reply_->len));
}
std::int64_t RedisReply::number() const { return reply_->integer; }
std::size_t RedisReply::size() const { return reply_->elements; }
RedisReply RedisReply::at(std::size_t index) const { return RedisReply(reply_->element[index]); }

void RedisConnection::Freed::operator()(redisContext* context) const { redisFree(context); }
void RedisConnection::Freed::operator()(redisReply* reply) const { freeReplyObject(reply); }

RedisConnection::RedisConnection(RedisAddress address) : address_(std::move(address)) {}
RedisConnection::~RedisConnection() = default;

bool RedisConnection::is_fresh() const {
  if (!is_open() || Clock::now() - answered_at_ > kFreshFor) return false;
  pollfd news{context_->fd, POLLIN, 0};
  return ::poll(&news, 1, 0) == 0;
}

void RedisConnection::close() {
  replies_.clear();
  context_.reset();
}

std::string RedisConnection::complaint() const {
  return context_ == nullptr ? "no memory" : context_->errstr;
}

Error RedisConnection::lost(ErrorCode code, std::string_view why) {
  Error error(code, fmt::format("{}: {}", to_string(address_.at), why));
  close();
  return error;
}

Result<void> RedisConnection::connect(Clock::time_point until) {
  context_.reset(redisConnectNonBlock(address_.at.host.c_str(), address_.at.port));
  if (context_ == nullptr || context_->err != 0) {
    return lost(ErrorCode::kUnavailable, "cannot connect: " + complaint());
  }
  if (!wait_for_descriptor(context_->fd, POLLOUT, until)) {
    return lost(ErrorCode::kUnavailable, "not connected by the deadline");
  }
  int error = 0;
  socklen_t size = sizeof error;
  ::getsockopt(context_->fd, SOL_SOCKET, SO_ERROR, &error, &size);
  if (error != 0) {
    return lost(ErrorCode::kUnavailable,
                "cannot connect: " + std::generic_category().message(error));
  }
  const int yes = 1;
  ::setsockopt(context_->fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
  if (address_.password.empty()) return {};
  const Result<std::vector<RedisReply>> answer = ask({{"AUTH", address_.password}}, until);
  if (answer.has_error()) return Error(ErrorCode::kUnavailable, answer.error().text);
  if (answer->front().is_error()) {
    return lost(ErrorCode::kUnavailable,
                fmt::format("the password in REDISCLI_AUTH: {}", answer->front().text()));
  }
  return {};
}

// By ourselves: hiredis would raise SIGPIPE on a connection that the server has closed.
Result<void> RedisConnection::send(std::string_view bytes, Clock::time_point until) {
  bool begun = false;
  while (!bytes.empty()) {
    const ssize_t sent = ::send(context_->fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent > 0) {
      begun = true;
      bytes.remove_prefix(static_cast<std::size_t>(sent));
    } else if (errno == EAGAIN || errno == EWOULDBLOCK) {
      if (!wait_for_descriptor(context_->fd, POLLOUT, until)) {
        return lost(ErrorCode::kDeadline, "could not be sent by the deadline");
      }
    } else if (errno != EINTR) {
      return lost(begun ? ErrorCode::kConnectionLost : ErrorCode::kUnavailable,
                  "cannot send: " + std::generic_category().message(errno));
    }
  }
  return {};
}

Result<void> RedisConnection::receive(std::size_t count, Clock::time_point until) {
  while (true) {
    void* next = nullptr;
    if (redisGetReplyFromReader(context_.get(), &next) != REDIS_OK) {
      return lost(ErrorCode::kUndecodable, complaint());
    }
    if (next != nullptr) {
      replies_.emplace_back(static_cast<redisReply*>(next));
      if (replies_.size() == count) return {};
      continue;
    }
    if (!wait_for_descriptor(context_->fd, POLLIN, until)) {
      return lost(ErrorCode::kDeadline, "no answer by the deadline");
    }
    if (redisBufferRead(context_.get()) != REDIS_OK) {
      return lost(ErrorCode::kConnectionLost, complaint());
    }
  }
}

Result<std::vector<RedisReply>> RedisConnection::ask(const std::vector<Words>& requests,
                                                     Clock::time_point until) {
  replies_.clear();
  if (Clock::now() >= until) return Error(ErrorCode::kUnavailable, "no time left to ask");
  if (context_ == nullptr) {
    if (const Result<void> connected = connect(until); connected.has_error()) {
      return connected.error();
    }
    replies_.clear();
  }
  std::string bytes;
  std::vector<const char*> words;
  std::vector<std::size_t> sizes;
  for (const Words& request : requests) {
    words.clear();
    sizes.clear();
    for (const std::string_view word : request) {
      words.push_back(word.data());
      sizes.push_back(word.size());
    }
    char* command = nullptr;
    const auto length = redisFormatCommandArgv(&command, static_cast<int>(words.size()),
                                               words.data(), sizes.data());
    if (length < 0) return lost(ErrorCode::kUnavailable, "no memory");
    bytes.append(command, static_cast<std::size_t>(length));
    redisFreeCommand(command);
  }
  if (const Result<void> sent = send(bytes, until); sent.has_error()) return sent.error();
  if (const Result<void> came = receive(requests.size(), until); came.has_error()) {
    return came.error();
  }
  answered_at_ = Clock::now();
  std::vector<RedisReply> answers;
  answers.reserve(replies_.size());
  for (const Reply& reply : replies_) answers.emplace_back(reply.get());
  return answers;
}

Result<RedisReply> RedisConnection::ask_one(const Words& request, Clock::time_point until) {
  const Result<std::vector<RedisReply>> answers = ask({request}, until);
  if (answers.has_error()) return answers.error();
  return answers->front();
}

std::unique_ptr<RedisConnection> RedisConnectionPool::take(const RedisAddress& address) {
  const std::lock_guard lock(mutex_);
  while (!idle_.empty()) {
    std::unique_ptr<RedisConnection> last = std::move(idle_.back());
    idle_.pop_back();
    if (last->is_fresh()) return last;
  }
  return std::make_unique<RedisConnection>(address);
}

void RedisConnectionPool::give_back(std::unique_ptr<RedisConnection> connection) {
  const std::lock_guard lock(mutex_);
  if (connection != nullptr) idle_.push_back(std::move(connection));
}

Error error_of(const RedisReply& reply) {
  // Each is said before the server begins with a command.
  constexpr std::array<std::string_view, 15> kRefusals = {
      "READONLY", "LOADING", "MASTERDOWN", "NOREPLICAS",  "OOM",
      "MISCONF",  "NOAUTH",  "NOPERM",     "WRONGPASS",   "BUSY",
      "MOVED",    "ASK",     "TRYAGAIN",   "CLUSTERDOWN", "EXECABORT"};
  const std::string_view text = reply.text();
  const bool refused =
      std::any_of(kRefusals.begin(), kRefusals.end(), [text](std::string_view word) {
        return text == word || text.starts_with(std::string(word) + " ");
      });
  // A script may have written before one of its commands was denied.
  const bool in_script = text.starts_with("NOPERM") && text.find(" script: ") != text.npos;
  return Error(refused && !in_script ? ErrorCode::kRejected : ErrorCode::kConnectionLost,
               fmt::format("the server says: {}", text));
}

}  // namespace causalcheck
