#include "adapters/protocols/broadcast/broadcast_session.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "adapters/protocols/network/patience.h"
#include "harness/run/call_errors.h"

namespace causalcheck {

Result<std::size_t> parse_position(const ResumeToken& token, std::string_view label) {
  std::string_view text = token.bytes;
  std::size_t position = 0;
  if (text.size() > label.size() && text.substr(0, label.size()) == label &&
      text[label.size()] == ':') {
    text.remove_prefix(label.size() + 1);
    const char* const end = text.data() + text.size();
    const auto [stop, error] = std::from_chars(text.data(), end, position);
    if (error == std::errc() && stop == end) return position;
  }
  return Error(
      ErrorCode::kRejected,
      fmt::format("'{}' is not a resume token of {} in a broadcast group", token.bytes, label));
}

BroadcastSession::BroadcastSession(Group& group, ProcessId process,
                                   const std::vector<std::string>& topics, Runtime& runtime,
                                   std::size_t handed_over)
    : group_(group),
      process_(process),
      topics_(topics),
      runtime_(runtime),
      handed_over_(std::min(handed_over, group.delivered(process).size())) {}

BroadcastSession::~BroadcastSession() {
  if (!closed_) group_.leave(process_);
}

Result<Ack> BroadcastSession::commit(const Message& message, Time deadline) {
  if (!std::ranges::contains(topics_, message.topic)) {
    return not_a_topic(message.topic);
  }
  if (runtime_.now() >= deadline) return Error(ErrorCode::kUnavailable, "no time left to send it");
  if (!group_.is_live(process_)) {
    return Error(ErrorCode::kUnavailable, "a later incarnation has taken this process' place");
  }
  group_.advance(runtime_);
  const BroadcastId broadcast = group_.broadcast(process_, message, runtime_);
  Patience patience;
  while (!group_.acknowledged(broadcast, runtime_.now())) {
    if (!group_.is_live(process_)) {
      return Error(ErrorCode::kConnectionLost, "the process is gone, and nobody tells its client");
    }
    if (!patience.sleep(runtime_, group_.next_answer(broadcast), deadline)) {
      return Error(ErrorCode::kDeadline, "no word from the sequencer");
    }
    group_.advance(runtime_);
  }
  return Ack{};
}

Result<std::optional<Entry>> BroadcastSession::poll(std::string_view, Time) {
  return Error(ErrorCode::kRejected,
               "a broadcast group is a feed: there is no latest message to read");
}

Result<std::vector<Delivered>> BroadcastSession::receive(Time deadline) {
  Patience patience;
  while (true) {
    group_.advance(runtime_);
    // From here to the return nobody else runs: what is delivered is observed.
    group_.receive(process_, runtime_);
    const std::vector<BroadcastId>& delivered = group_.delivered(process_);
    std::vector<Delivered> batch;
    for (; handed_over_ < delivered.size(); ++handed_over_) {
      if (group_.is_news(process_, delivered[handed_over_])) {
        batch.push_back(group_.entry(delivered[handed_over_]));
      }
    }
    if (!batch.empty()) return batch;
    if (!patience.sleep(runtime_, group_.next_event(process_), deadline)) return batch;
  }
}

Result<ResumeToken> BroadcastSession::close() {
  closed_ = true;
  return ResumeToken{fmt::format("{}:{}", group_.label(process_), handed_over_)};
}

}  // namespace causalcheck
