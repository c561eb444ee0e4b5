#include "adapters/stores/redis/redis_session.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "harness/run/call_errors.h"
#include "harness/run/schedule/backoff.h"
#include "harness/store/object_log/resume_position.h"

namespace causalcheck {
namespace {

constexpr std::string_view kPrefix = "causalcheck:{run}:";
constexpr std::int64_t kBatch = 64;
// A look that began in time may end so much later: a feed that has nothing is no error.
constexpr std::chrono::milliseconds kLookGrace{200};

// Takes a number and the colon after it off the front of `text`.
std::optional<std::int64_t> take_number(std::string_view& text) {
  std::int64_t number = 0;
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, number);
  if (error != std::errc() || stop == end || *stop != ':' || number < 0) return std::nullopt;
  text.remove_prefix(static_cast<std::size_t>(stop - text.data()) + 1);
  return number;
}

Error undecodable(std::string_view what) {
  return Error(ErrorCode::kUndecodable, fmt::format("{} was not written by CausalCheck", what));
}

}  // namespace

std::string RedisRun::topic_key(std::string_view topic) const {
  return fmt::format("{}{}:{}:t:{}", kPrefix, owner, info.id, topic);
}
std::string RedisRun::value_prefix() const { return fmt::format("{}{}:", kPrefix, owner); }
std::string RedisRun::log_key() const {
  return fmt::format("{}{}:{}:log", kPrefix, owner, info.id);
}
std::string RedisRun::mark_key() const {
  return fmt::format("{}{}:{}:mark", kPrefix, owner, info.id);
}

std::string_view owner_of_key(std::string_view key) {
  if (!key.starts_with(kPrefix)) return {};
  key.remove_prefix(kPrefix.size());
  return key.substr(0, key.find(':'));
}

std::optional<std::size_t> RedisRun::index_of(std::string_view topic) const {
  const auto found = std::find(info.topics.begin(), info.topics.end(), topic);
  if (found == info.topics.end()) return std::nullopt;
  return static_cast<std::size_t>(found - info.topics.begin());
}

std::optional<Entry> parse_redis_entry(std::string_view text) {
  const std::optional<std::int64_t> slot = take_number(text);
  const bool known = text.starts_with("0:") || text.starts_with("1:");
  if (!slot || !known) return std::nullopt;
  Entry entry;
  entry.slot = *slot;
  entry.is_delete = text.front() == '1';
  entry.payload = text.substr(2);
  return entry;
}

Result<Ack> RedisSession::commit(const Message& message, Time deadline) {
  const std::optional<std::size_t> topic = run_.index_of(message.topic);
  if (!topic) return not_a_topic(message.topic);
  runtime_.yield();
  const std::string key = run_.topic_key(message.topic);
  const std::string log = run_.log_key();
  const std::string entry = fmt::format("{}:{}", message.is_delete ? 1 : 0, message.payload);
  const std::string index = std::to_string(*topic);
  RedisConnection::Words append = {"EVAL", kRedisAppend, "2", kRedisKeys, key, entry};
  if (settings_.reads == Reads::kFeed) {
    append = {"EVAL", kRedisAppend, "3", kRedisKeys, key, log, entry, index};
  }
  const Result<RedisReply> appended = client_.write(append, client_.real(deadline));
  if (appended.has_error()) return appended.error();
  if (!appended->is_number() || appended->number() < 0) return undecodable("the script's answer");
  return Ack{appended->number()};
}

Result<std::optional<Entry>> RedisSession::poll(std::string_view topic, Time deadline) {
  if (settings_.reads != Reads::kLatest) return wrong_reads("poll", "feed");
  if (!run_.index_of(topic)) return not_a_topic(topic);
  runtime_.yield();
  const std::string key = run_.topic_key(topic);
  const Result<RedisReply> answer =
      client_.read({"LRANGE", key, "-1", "-1"}, client_.real(deadline));
  if (answer.has_error()) return answer.error();
  if (!answer->is_list()) return undecodable("the answer to LRANGE");
  if (answer->size() == 0) return std::optional<Entry>();
  std::optional<Entry> entry;
  if (answer->at(0).is_text()) entry = parse_redis_entry(answer->at(0).text());
  if (!entry) return undecodable("the last message");
  return entry;
}

Result<std::vector<Delivered>> RedisSession::next(RedisClient::Clock::time_point until) {
  const std::string key = run_.log_key();
  const std::string from = std::to_string(position_);
  const std::string to = std::to_string(position_ + kBatch - 1);
  const Result<RedisReply> answer = client_.read({"LRANGE", key, from, to}, until);
  if (answer.has_error()) return answer.error();
  if (!answer->is_list()) return undecodable("the answer to LRANGE");
  std::vector<Delivered> batch;
  for (std::size_t i = 0; i < answer->size(); ++i) {
    std::string_view text = answer->at(i).text();
    const std::optional<std::int64_t> topic = take_number(text);
    std::optional<Entry> entry = parse_redis_entry(text);
    const bool known = topic && static_cast<std::size_t>(*topic) < run_.info.topics.size();
    // A feed has no gaps: what cannot be read holds up what comes after it.
    if (!known || !entry) {
      if (batch.empty()) return undecodable("the next message");
      break;
    }
    batch.push_back({run_.info.topics[static_cast<std::size_t>(*topic)], *std::move(entry)});
  }
  position_ += static_cast<std::int64_t>(batch.size());
  return batch;
}

Result<std::vector<Delivered>> RedisSession::receive(Time deadline) {
  if (settings_.reads != Reads::kFeed) return wrong_reads("receive", "latest");
  Backoff backoff;
  const RedisClient::Clock::time_point until = client_.real(deadline);
  while (true) {
    runtime_.yield();
    Result<std::vector<Delivered>> batch = next(until + kLookGrace);
    if (batch.has_error() || !batch->empty()) return batch;
    if (!backoff.sleep(runtime_, deadline) || RedisClient::Clock::now() >= until) return batch;
  }
}

Result<ResumeToken> RedisSession::close() { return token_of(position_); }

Result<void> RedisSession::resume(const ResumeToken& token) {
  const Result<std::int64_t> position = position_of(token, "a redis log");
  if (position.has_error()) return position.error();
  position_ = *position;
  return {};
}

}  // namespace causalcheck
