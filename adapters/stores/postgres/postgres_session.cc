#include "adapters/stores/postgres/postgres_session.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include "harness/run/call_errors.h"
#include "harness/run/schedule/backoff.h"
#include "harness/store/object_log/resume_position.h"

namespace causalcheck {
namespace {

// While a run goes on a receive waits for less long than an answer may take. The look that it
// began, it ends: given up halfway it would bring nothing, ever.
constexpr std::chrono::milliseconds kLookLeast{400};

}  // namespace

bool PostgresSession::is_topic(std::string_view topic) const {
  const std::vector<std::string>& topics = run_.run.topics;
  return std::ranges::contains(topics, topic);
}

Result<Ack> PostgresSession::commit(const Message& message, Time deadline) {
  if (!is_topic(message.topic)) return not_a_topic(message.topic);
  const std::array<PostgresValue, 4> values = {
      {{run_.run.id}, {message.topic}, {message.is_delete ? "t" : "f"}, {message.payload, true}}};
  std::optional<Slot> slot;
  const auto append = [&](const PostgresClient::Run& run) -> Result<PostgresRows> {
    Result<PostgresRows> taken = run(run_.tables.append, values);
    if (taken.has_error()) return taken;
    if (taken->size() == 1) slot = taken->number(0, 0);
    if (slot) return taken;
    return Error(ErrorCode::kRejected, fmt::format("the server knows no run {}", run_.run.id));
  };
  const Result<PostgresRows> done = client_.transact(append, deadline);
  if (done.has_error()) return done.error();
  return Ack{slot};
}

Result<std::optional<Entry>> PostgresSession::poll(std::string_view topic, Time deadline) {
  if (settings_.reads != Reads::kLatest) return wrong_reads("poll", "feed");
  if (!is_topic(topic)) return not_a_topic(topic);
  runtime_.yield();
  const std::array<PostgresValue, 2> values = {{{run_.run.id}, {topic}}};
  const Result<PostgresRows> rows = client_.read(run_.tables.latest, values, deadline);
  if (rows.has_error()) return rows.error();
  if (rows->size() == 0) return std::optional<Entry>();
  Entry entry = rows->message(0, 0);
  if (entry.unreadable) {
    return Error(ErrorCode::kUndecodable, "the last row was not written by CausalCheck");
  }
  return std::optional<Entry>(std::move(entry));
}

Result<std::vector<Delivered>> PostgresSession::receive(Time deadline) {
  if (settings_.reads != Reads::kFeed) return wrong_reads("receive", "latest");
  Backoff backoff;
  while (true) {
    runtime_.yield();
    const std::string position = std::to_string(position_);
    const std::array<PostgresValue, 2> values = {{{run_.run.id}, {position}}};
    const Time look_limit = std::max<Time>(deadline, runtime_.now() + kLookLeast);
    const Result<PostgresRows> rows = client_.read(run_.tables.next, values, look_limit);
    if (rows.has_error()) return rows.error();
    std::vector<Delivered> batch;
    for (int row = 0; row < rows->size(); ++row) {
      Entry entry = rows->message(row, 1);
      // A feed has no gaps: what cannot be read holds up what comes after it.
      if (entry.unreadable) break;
      batch.push_back({std::string(rows->bytes(row, 0)), std::move(entry)});
    }
    if (!batch.empty()) {
      position_ = *batch.back().entry.slot;
      return batch;
    }
    if (rows->size() > 0) {
      return Error(ErrorCode::kUndecodable, "the next row was not written by CausalCheck");
    }
    if (!backoff.sleep(runtime_, deadline) || runtime_.now() >= deadline) return batch;
  }
}

Result<ResumeToken> PostgresSession::close() { return token_of(position_ + 1); }

Result<void> PostgresSession::resume(const ResumeToken& token) {
  const Result<std::int64_t> position = position_of(token, "a postgres log");
  if (position.has_error()) return position.error();
  position_ = *position - 1;
  return {};
}

}  // namespace causalcheck
