#include "adapters/stores/redis/redis_connection.h"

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

#include "adapters/support/remote/tls.h"
#include "harness/run/schedule/loop/event_loop.h"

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
  tls_.reset();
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
  return {};
}

// hiredis has TLS only from version 1.0 on, in a library of its own, and writes to the socket
// itself.
Result<void> RedisConnection::start_tls(Clock::time_point until) {
  tls_ = address_.tls->connect(address_.tls_host.empty() ? address_.at.host : address_.tls_host);
  while (true) {
    const Result<bool> done = tls_->handshake();
    if (done.has_error()) return lost(done.error().code, done.error().text);
    if (Result<void> sent = send(tls_->take_output(), until); sent.has_error()) return sent;
    if (*done) return {};
    if (!wait_for_descriptor(context_->fd, POLLIN, until)) {
      return lost(ErrorCode::kDeadline,
                  "no answer to the TLS handshake by the deadline; is this a TLS port?");
    }
    if (Result<void> fed = feed_tls(); fed.has_error()) return fed;
  }
}

Result<void> RedisConnection::log_in(Clock::time_point until) {
  if (!address_.user.empty() || !address_.password.empty()) {
    Words words = {"AUTH", address_.password};
    if (!address_.user.empty()) words.insert(words.begin() + 1, address_.user);
    const Result<RedisReply> answer = ask_one(words, until);
    if (answer.has_error()) return answer.error();
    if (answer->is_error()) {
      return lost(ErrorCode::kRejected,
                  fmt::format("the password in REDISCLI_AUTH: {}", answer->text()));
    }
  }
  if (address_.database == 0) return {};
  const std::string database = std::to_string(address_.database);
  const Result<RedisReply> answer = ask_one({"SELECT", database}, until);
  if (answer.has_error()) return answer.error();
  if (!answer->is_error()) return {};
  return lost(ErrorCode::kRejected,
              fmt::format("cannot select database {}: {}{}", database, answer->text(),
                          answer->text().starts_with("NOAUTH") ? " Set REDISCLI_AUTH" : ""));
}

Result<void> RedisConnection::open(Clock::time_point until) {
  if (is_open()) return {};
  Result<void> done = connect(until);
  if (done.has_value() && address_.tls) done = start_tls(until);
  if (done.has_value()) done = log_in(until);
  if (done.has_error()) close();
  replies_.clear();
  return done;
}

Result<void> RedisConnection::feed_tls() {
  std::array<char, 16384> bytes{};
  const ssize_t got = ::recv(context_->fd, bytes.data(), bytes.size(), 0);
  if (got == 0) return lost(ErrorCode::kConnectionLost, "the server closed the connection");
  if (got > 0) {
    tls_->feed({bytes.data(), static_cast<std::size_t>(got)});
  } else if (errno != EAGAIN && errno != EINTR) {
    return lost(ErrorCode::kConnectionLost, std::generic_category().message(errno));
  }
  return {};
}

Result<void> RedisConnection::read_socket() {
  if (tls_ == nullptr) {
    if (redisBufferRead(context_.get()) == REDIS_OK) return {};
    return lost(ErrorCode::kConnectionLost, complaint());
  }
  if (Result<void> fed = feed_tls(); fed.has_error()) return fed;
  const Result<std::string> text = tls_->decrypt();
  if (text.has_error()) return lost(text.error().code, text.error().text);
  if (redisReaderFeed(context_->reader, text->data(), text->size()) == REDIS_OK) return {};
  return lost(ErrorCode::kUndecodable, context_->reader->errstr);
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
      // In TLS 1.3 a server that refuses the client's certificate hangs up after the handshake.
      const bool hung_up_at_once = tls_ != nullptr && answered_at_ == Clock::time_point();
      return lost(begun || hung_up_at_once ? ErrorCode::kConnectionLost : ErrorCode::kUnavailable,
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
    if (Result<void> taken = read_socket(); taken.has_error()) return taken;
  }
}

Result<std::vector<RedisReply>> RedisConnection::ask(const std::vector<Words>& requests,
                                                     Clock::time_point until) {
  replies_.clear();
  if (Clock::now() >= until) return Error(ErrorCode::kUnavailable, "no time left to ask");
  if (const Result<void> opened = open(until); opened.has_error()) {
    return Error(ErrorCode::kUnavailable, opened.error().text);  // none of `requests` was sent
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
  if (tls_ != nullptr) {
    const Result<void> encrypted = tls_->encrypt(bytes);
    if (encrypted.has_error()) return lost(encrypted.error().code, encrypted.error().text);
    bytes = tls_->take_output();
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

Result<RedisReply> RedisConnection::next_reply(Clock::time_point until) {
  replies_.clear();
  if (const Result<void> came = receive(1, until); came.has_error()) return came.error();
  return RedisReply(replies_.front().get());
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
