#include "adapters/exec/exec_session.h"

#include <algorithm>
#include <utility>

#include "harness/schedule/backoff.h"

namespace causalcheck {
namespace {

constexpr std::chrono::seconds kCloseWait{5};

/// What a list says that may have null in it.
std::vector<std::optional<Entry>> found_by(ExecFrame answer) {
  std::vector<std::optional<Entry>> found;
  found.reserve(answer.delivered.size());
  for (Delivered& delivered : answer.delivered) found.emplace_back(std::move(delivered.entry));
  for (const std::size_t place : answer.nothing_at) found[place].reset();
  return found;
}

}  // namespace

template <class Write>
Result<Ack> ExecSession::commit_by(Write write, Time deadline) {
  const bool has_slots = hello_.declared.promises.slots != Slots::kNone;
  Result<ExecFrame> answer = channel_.ask(number_, left(deadline), write,
                                          has_slots ? ExecBrings::kSlot : ExecBrings::kPlain);
  if (answer.has_error()) return std::move(answer).error();
  return Ack{answer->slot};
}

Result<Ack> ExecSession::commit(const Message& message, Time deadline) {
  return commit_by([&](const ExecCall& call) { return commit_line(call, message); }, deadline);
}

Result<Ack> ExecSession::commit_if(const Message& message, const Entry* expected, Time deadline) {
  return commit_by([&](const ExecCall& call) { return commit_if_line(call, message, expected); },
                   deadline);
}

Result<std::optional<Entry>> ExecSession::poll(std::string_view topic, Time deadline) {
  if (hello_.declared.promises.reads == Reads::kFeed) {
    return Error(ErrorCode::kRejected, "poll is not possible: the adapter declares reads: feed");
  }
  Result<ExecFrame> answer = channel_.ask(
      number_, left(deadline), [&](const ExecCall& call) { return poll_line(call, topic); },
      ExecBrings::kEntry);
  if (answer.has_error()) return std::move(answer).error();
  for (Entry& entry : answer->earlier) {
    if (on_earlier_) on_earlier_(topic, std::move(entry));
  }
  return std::move(answer->entry);
}

Result<std::vector<std::optional<Entry>>> ExecSession::read_topics(
    std::string_view op, const std::vector<std::string_view>& topics, Time deadline) {
  Result<ExecFrame> answer = channel_.ask(
      number_, left(deadline), [&](const ExecCall& call) { return topics_line(call, op, topics); },
      ExecBrings::kFound);
  if (answer.has_error()) return std::move(answer).error();
  return found_by(*std::move(answer));
}

Result<void> ExecSession::subscribe(const std::vector<std::string_view>& topics, Time deadline) {
  const Result<ExecFrame> answer = channel_.ask(number_, left(deadline), [&](const ExecCall& call) {
    return topics_line(call, "subscribe", topics);
  });
  if (answer.has_error()) return answer.error();
  return {};
}

Result<Notified> ExecSession::notified(std::string_view topic, Time deadline) {
  Result<ExecFrame> answer = channel_.ask(
      number_, left(deadline), [&](const ExecCall& call) { return notified_line(call, topic); },
      ExecBrings::kFound);
  if (answer.has_error()) return std::move(answer).error();
  std::vector<std::optional<Entry>> found = found_by(*std::move(answer));
  return found.empty() ? Notified{} : Notified{true, std::move(found.back())};
}

Result<Ack> ExecSession::commit_expiring(const Message& message, std::chrono::milliseconds ttl,
                                         Time deadline) {
  return commit_by([&](const ExecCall& call) { return expiring_line(call, message, ttl); },
                   deadline);
}

Result<void> ExecSession::order(std::string_view op, Time deadline) {
  const Result<ExecFrame> answer = channel_.ask(
      number_, left(deadline), [op](const ExecCall& call) { return plain_line(call, op); });
  if (answer.has_error()) return answer.error();
  return {};
}

Result<std::vector<StepAnswer>> ExecSession::transact(const std::vector<TransactionStep>& steps,
                                                      Time deadline) {
  Result<ExecFrame> answer = channel_.ask(
      number_, left(deadline), [&](const ExecCall& call) { return transact_line(call, steps); },
      ExecBrings::kFound);
  if (answer.has_error()) return std::move(answer).error();
  const std::vector<Slot> slots = std::move(answer->slots);
  std::vector<std::optional<Entry>> found = found_by(*std::move(answer));
  std::vector<StepAnswer> answers(steps.size());
  std::size_t reads = 0;
  std::size_t writes = 0;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    if (steps[i].write) {
      if (writes < slots.size()) answers[i].ack.slot = slots[writes];
      ++writes;
    } else {
      if (reads < found.size()) answers[i].entry = std::move(found[reads]);
      ++reads;
    }
  }
  // An answer of other steps is no answer: whoever checks this session says so.
  if (reads != found.size()) answers.resize(found.size() + writes);
  return answers;
}

Result<std::vector<Delivered>> ExecSession::receive(Time deadline) {
  if (hello_.declared.promises.reads == Reads::kLatest) {
    return Error(ErrorCode::kRejected,
                 "receive is not possible: the adapter declares reads: latest");
  }
  if (hello_.pushes) return channel_.take_delivered(number_, left(deadline));
  Backoff backoff;
  while (true) {
    Result<ExecFrame> answer = channel_.ask(
        number_, left(deadline), [](const ExecCall& call) { return plain_line(call, "receive"); },
        ExecBrings::kEntries);
    if (answer.has_error()) return std::move(answer).error();
    if (!answer->delivered.empty()) return std::move(answer->delivered);
    // A child that does not wait itself is asked again.
    if (!backoff.sleep(runtime_, deadline) || runtime_.now() >= deadline) {
      return std::vector<Delivered>();
    }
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
