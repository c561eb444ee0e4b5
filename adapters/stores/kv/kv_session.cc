#include "adapters/stores/kv/kv_session.h"

#include <fmt/format.h>

#include <utility>

#include "adapters/stores/kv/kv_number.h"
#include "harness/run/call_errors.h"
#include "harness/run/schedule/backoff.h"
#include "harness/store/object_log/resume_position.h"

namespace causalcheck {
namespace {

// As long as one look takes.
constexpr std::size_t kBatch = 64;

}  // namespace

Result<Ack> KvSession::commit(const Message& message, Time deadline) {
  const std::optional<Slot> topic = keys_.topic(message.topic);
  if (!topic) return not_a_topic(message.topic);
  runtime_.yield();
  if (runtime_.now() >= deadline) {
    return Error(ErrorCode::kUnavailable, "not begun: the deadline came first");
  }
  Slot slot = 0;
  const Result<void> done = store_.update([&](KvReader& before) -> Result<std::vector<KvPair>> {
    const Result<std::optional<std::string>> next = before.get(keys_.next());
    if (next.has_error()) return next.error();
    if (*next) {
      const std::optional<Slot> number = kv_number_of(**next);
      if (!number) return Error(ErrorCode::kRejected, "the next position is not a number");
      slot = *number;
    }
    std::string value = kv_number(*topic) + (message.is_delete ? 'd' : 'w');
    value += message.payload;
    return std::vector<KvPair>{{keys_.message(slot), std::move(value)},
                               {keys_.head(*topic), kv_number(slot)},
                               {keys_.next(), kv_number(slot + 1)}};
  });
  if (done.has_error()) return done.error();
  // Others may see it before its client hears of it.
  runtime_.yield();
  return Ack{slot};
}

Result<std::optional<Entry>> KvSession::poll(std::string_view topic, Time deadline) {
  if (reads_ != Reads::kLatest) return wrong_reads("poll", "feed");
  const std::optional<Slot> number = keys_.topic(topic);
  if (!number) return not_a_topic(topic);
  runtime_.yield();
  if (runtime_.now() >= deadline) return Error(ErrorCode::kDeadline, "no time left to read");
  const Result<std::optional<std::string>> head = store_.get(keys_.head(*number));
  if (head.has_error()) return head.error();
  if (!*head) return std::optional<Entry>();
  const std::optional<Slot> position = kv_number_of(**head);
  if (!position) return Error(ErrorCode::kUndecodable, "the head of the topic is not a number");
  runtime_.yield();
  const std::string key = keys_.message(*position);
  Result<std::optional<std::string>> value = store_.get(key);
  if (value.has_error()) return value.error();
  if (!*value) {
    return Error(ErrorCode::kUndecodable,
                 "the head of the topic names a message that is not there");
  }
  Result<Delivered> found = keys_.decode({key, **std::move(value)});
  if (found.has_error()) return found.error();
  if (found->topic != topic) {
    return Error(ErrorCode::kUndecodable, "the head of the topic names a message of another one");
  }
  return std::optional<Entry>(std::move(found->entry));
}

Result<std::vector<Delivered>> KvSession::next_messages() {
  Result<std::vector<KvPair>> pairs =
      store_.scan(keys_.message(position_), keys_.end_of_log(), kBatch);
  if (pairs.has_error()) return pairs.error();
  std::vector<Delivered> batch;
  for (const KvPair& pair : *pairs) {
    Result<Delivered> next = keys_.decode(pair);
    if (next.has_error()) {
      // A feed has no gaps: what cannot be read holds up what comes after it.
      if (batch.empty()) return next.error();
      break;
    }
    position_ = *next->entry.slot + 1;
    batch.push_back(*std::move(next));
  }
  return batch;
}

Result<std::vector<Delivered>> KvSession::receive(Time deadline) {
  if (reads_ != Reads::kFeed) return wrong_reads("receive", "latest");
  Backoff backoff;
  while (true) {
    runtime_.yield();
    Result<std::vector<Delivered>> batch = next_messages();
    if (batch.has_error() || !batch->empty()) return batch;
    if (!backoff.sleep(runtime_, deadline) || runtime_.now() >= deadline) return batch;
  }
}

Result<ResumeToken> KvSession::close() { return token_of(position_); }

Result<void> KvSession::resume(const ResumeToken& token) {
  const Result<std::int64_t> position = position_of(token, "a log in a key-value store");
  if (position.has_error()) return position.error();
  position_ = *position;
  return {};
}

}  // namespace causalcheck
