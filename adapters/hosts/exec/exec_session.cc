#include "adapters/hosts/exec/exec_session.h"

#include <algorithm>
#include <utility>

#include "harness/run/schedule/backoff.h"
#include "harness/support/secrets.h"

namespace causalcheck {
namespace {

constexpr std::chrono::seconds kCloseWait{5};

ExecBrings brought_by(Verb verb, bool has_slots) {
  const VerbRow& row = row_of(verb);
  switch (row.effect) {
    case VerbEffect::kWrite:
      return has_slots ? ExecBrings::kSlot : ExecBrings::kPlain;
    case VerbEffect::kMessages:
      return ExecBrings::kEntries;
    case VerbEffect::kNone:
      return verb == Verb::kNotified ? ExecBrings::kFound : ExecBrings::kPlain;
    default:
      return row.takes == VerbTakes::kKey ? ExecBrings::kEntry : ExecBrings::kFound;
  }
}

/// A response that does not fit `call` gives a reply with another number of items, which whoever
/// checks this session reports.
Reply reply_in(ExecFrame frame, const Call& call, ExecBrings brings) {
  if (brings == ExecBrings::kEntries) return reply_with(std::move(frame.delivered));
  Reply reply;
  if (brings != ExecBrings::kFound) {
    if (row_of(call.verb).takes == VerbTakes::kKey) {
      reply.items.add() = {std::move(frame.entry), {frame.slot}};
    }
    return reply;
  }
  std::size_t reads = 0;
  std::size_t writes = 0;
  const auto add_read = [&] {
    ReplyItem& item = reply.items.add();
    if (!std::ranges::binary_search(frame.nothing_at, reads)) {
      item.entry = std::move(frame.delivered[reads].entry);
    }
    ++reads;
  };
  for (const CallStep& step : call.steps) {
    if (step.action != StepAction::kGet) {
      ReplyItem& item = reply.items.add();
      if (writes < frame.slots.size()) item.ack.slot = frame.slots[writes++];
    } else if (reads < frame.delivered.size()) {
      add_read();
    }
  }
  while (reads < frame.delivered.size()) add_read();
  if (call.verb == Verb::kList) reply.topics = std::move(frame.listed);
  return reply;
}

}  // namespace

CallSession::Offer ExecSession::offer() const {
  return {offered_.commit_if, offered_.poll_all,
          offered_.transact() ? std::optional(offered_.transactions) : std::nullopt,
          offered_.methods};
}

Result<Reply> ExecSession::perform(const Call& call, Time deadline) {
  if (call.verb == Verb::kInvoke) {
    Result<ApiReply> invoked = invoke_(*call.invocation, left(deadline));
    if (invoked.has_error()) return invoked.error();
    return Reply{.invoked = std::make_shared<ApiReply>(*std::move(invoked))};
  }
  const bool is_feed = hello_.declared.promises.reads == Reads::kFeed;
  if (call.verb == (is_feed ? Verb::kGet : Verb::kReceive)) {
    return Error(ErrorCode::kRejected, std::string(row_of(call.verb).request) +
                                           " is not possible: the adapter declares reads: " +
                                           (is_feed ? "feed" : "latest"));
  }
  if (call.verb == Verb::kReceive) return await_messages(call, deadline);
  if (call.verb == Verb::kReopen && reopen_) {
    const Result<void> reopened = reopen_();
    return reopened.has_error() ? Result<Reply>(reopened.error()) : Reply{};
  }
  Result<Reply> reply = ask(call, deadline);
  if (call.verb == Verb::kReopen && reply.has_error() && on_failed_reopen_) {
    on_failed_reopen_(reply.error());
  }
  return reply;
}

Result<Reply> ExecSession::ask(const Call& call, Time deadline) {
  const ExecBrings brings = brought_by(call.verb, hello_.declared.promises.slots != Slots::kNone);
  Result<ExecFrame> answer = channel_.ask(
      number_, left(deadline), [&](const ExecCall& id) { return call_line(id, call); }, brings);
  if (answer.has_error()) return std::move(answer).error();
  if (!answer->node.empty())
    runtime_.note_node(name_node_ ? name_node_(answer->node) : mask_secrets(answer->node));
  for (Entry& entry : answer->earlier) {
    if (on_earlier_ && call.verb == Verb::kGet) on_earlier_(call.steps[0].topic, std::move(entry));
  }
  return reply_in(*std::move(answer), call, brings);
}

Result<Reply> ExecSession::await_messages(const Call& call, Time deadline) {
  if (hello_.pushes) {
    Result<std::vector<Delivered>> pushed = channel_.take_delivered(number_, left(deadline));
    if (pushed.has_error()) return std::move(pushed).error();
    return reply_with(*std::move(pushed));
  }
  for (Backoff backoff;;) {
    Result<Reply> reply = ask(call, deadline);
    if (reply.has_error() || !reply->items.empty()) return reply;
    // A child that does not wait itself is asked again.
    if (!backoff.sleep(runtime_, deadline) || runtime_.now() >= deadline) return reply;
  }
}

Result<ResumeToken> ExecSession::close() {
  Result<ExecFrame> answer =
      channel_.ask(number_, channel_.stretched(kCloseWait),
                   [](const ExecCall& call) { return plain_line(call, "close"); });
  if (answer.has_error()) return std::move(answer).error();
  return ResumeToken{std::move(answer->resume)};
}

}  // namespace causalcheck
