#include "adapters/stores/etcd/etcd_session.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "harness/run/call_errors.h"
#include "harness/run/schedule/backoff.h"
#include "harness/store/object_log/object_format.h"
#include "harness/store/object_log/resume_position.h"
#include "harness/support/text/path_escape.h"

namespace causalcheck {
namespace {

// A receive hands over at most this many messages at a time.
constexpr std::uint32_t kBatch = 64;

// While a run goes on a receive waits for less long than an answer may take. What it began, it
// ends: given up halfway it would bring nothing, ever.
constexpr Time kLookLeast = std::chrono::milliseconds(400);

// etcd serves a watch of past revisions from a loop that runs ten times a second, so few use one.
constexpr std::uint32_t kWatchOneIn = 32;
constexpr Time kWatchLimit = std::chrono::seconds(3);

}  // namespace

Entry entry_of(const EtcdRun& run, EtcdValue value) {
  Entry entry;
  const std::optional<ObjectTrailer> trailer = read_trailer(value.value);
  entry.unreadable = !trailer;
  entry.payload = std::move(value.value);
  entry.payload.resize(trailer ? trailer->payload_bytes : 0);
  entry.is_delete = trailer && trailer->is_delete;
  entry.slot = run.slot_of(value.revision);
  return entry;
}

const std::string* EtcdSession::folder_of(std::string_view topic) const {
  const auto found = std::find(run_.topics.begin(), run_.topics.end(), topic);
  if (found == run_.topics.end()) return nullptr;
  return &run_.folders[static_cast<std::size_t>(found - run_.topics.begin())];
}

Result<Ack> EtcdSession::commit(const Message& message, Time deadline) {
  const std::string* folder = folder_of(message.topic);
  if (folder == nullptr) return not_a_topic(message.topic);
  runtime_.yield();
  ObjectWriter object;
  const std::string key = fmt::format("{}{}", *folder, run_.messages++);
  EtcdNode& asked = client_.writer();
  const Result<std::int64_t> created = asked.create(
      key, object.encode(message.payload, message.is_delete), deadline - runtime_.now());
  if (created.has_error()) return created.error();
  return Ack{run_.slot_of(*created)};
}

Result<std::optional<Entry>> EtcdSession::poll(std::string_view topic, Time deadline) {
  if (settings_.reads != Reads::kLatest) return wrong_reads("poll", "feed");
  const std::string* folder = folder_of(topic);
  if (folder == nullptr) return not_a_topic(topic);
  runtime_.yield();
  EtcdRange newest;
  newest.prefix = *folder;
  newest.serializable = client_.is_serializable();
  newest.newest_first = true;
  newest.limit = 1;
  EtcdNode& asked = client_.reader();
  Result<std::vector<EtcdValue>> values = asked.range(newest, deadline - runtime_.now());
  if (values.has_error()) return std::move(values).error();
  if (values->empty()) return std::optional<Entry>();
  Entry entry = entry_of(run_, std::move(values->front()));
  if (entry.unreadable) {
    return Error(ErrorCode::kUndecodable, "the newest value was not written by CausalCheck");
  }
  return std::optional<Entry>(std::move(entry));
}

Result<std::vector<Delivered>> EtcdSession::next_values(Time deadline) {
  EtcdRange next;
  next.prefix = run_.prefix;
  next.serializable = client_.is_serializable();
  next.created_since = position_ + 1;
  next.limit = kBatch;
  EtcdNode& asked = client_.reader();
  Result<std::vector<EtcdValue>> values =
      asked.range(next, std::max(deadline - runtime_.now(), kLookLeast));
  if (values.has_error()) return std::move(values).error();
  if (!values->empty() && client_.owns_cluster() && runtime_.choose(kWatchOneIn) == 1) {
    auto watched = asked.watch(run_.prefix, position_ + 1, kWatchLimit);
    if (watched.has_error()) return std::move(watched).error();
    // Behind a compaction a watcher has to list, as this one just did.
    if (watched->has_value()) *values = **std::move(watched);
  }
  std::vector<Delivered> batch;
  bool malformed = false;
  for (EtcdValue& value : *values) {
    const std::int64_t revision = value.revision;
    const auto folder =
        std::find_if(run_.folders.begin(), run_.folders.end(),
                     [&](const std::string& f) { return value.key.starts_with(f); });
    Entry entry = entry_of(run_, std::move(value));
    malformed = entry.unreadable || folder == run_.folders.end();
    // A feed has no gaps: what cannot be read holds up what comes after it.
    if (malformed) break;
    batch.push_back(
        {run_.topics[static_cast<std::size_t>(folder - run_.folders.begin())], std::move(entry)});
    position_ = revision;
  }
  if (batch.empty() && malformed) {
    return Error(ErrorCode::kUndecodable, "the next value was not written by CausalCheck");
  }
  return batch;
}

Result<std::vector<Delivered>> EtcdSession::receive(Time deadline) {
  if (settings_.reads != Reads::kFeed) return wrong_reads("receive", "latest");
  Backoff backoff;
  while (true) {
    runtime_.yield();
    Result<std::vector<Delivered>> batch = next_values(deadline);
    if (batch.has_error() || !batch->empty()) return batch;
    if (!backoff.sleep(runtime_, deadline) || runtime_.now() >= deadline) return batch;
  }
}

Result<ResumeToken> EtcdSession::close() { return token_of(position_ - run_.base); }

Result<void> EtcdSession::resume(const ResumeToken& token) {
  const Result<std::int64_t> position = position_of(token, "an etcd log");
  if (position.has_error()) return position.error();
  position_ = run_.base + *position;
  return {};
}

}  // namespace causalcheck
