#include "harness/record/checked_session.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cassert>
#include <utility>

namespace causalcheck {
namespace {

constexpr std::size_t kPayloadShown = 40;

std::string describe_payload(std::string_view payload) {
  std::string shown;
  for (const char c : payload.substr(0, kPayloadShown)) {
    const auto byte = static_cast<unsigned char>(c);
    shown += byte >= 0x20 && byte < 0x7F ? std::string(1, c) : fmt::format("\\x{:02X}", byte);
  }
  return fmt::format("'{}'{}", shown, payload.size() > kPayloadShown ? "..." : "");
}

std::string in_milliseconds(Time time) {
  return fmt::format("{} ms", std::chrono::duration_cast<std::chrono::milliseconds>(time).count());
}

}  // namespace

std::string describe(const Error& error) {
  return fmt::format("error {} ({})", to_string(error.code), error.text);
}

std::string describe(const Entry& entry) {
  return fmt::format("{}{} at offset {}", entry.is_delete ? "delete " : "",
                     entry.unreadable ? "unreadable" : describe_payload(entry.payload),
                     entry.slot ? std::to_string(*entry.slot) : "none");
}

void Problems::check_slot(const std::optional<Slot>& slot, Slots declared, std::string_view what) {
  if (declared == Slots::kNone) {
    if (slot) add(fmt::format("{} has slot {}, and the backend declares no slots", what, *slot));
  } else if (!slot) {
    add(fmt::format("{} has no slot, and the backend declares slots: {}", what,
                    to_string(declared)));
  } else if (*slot < 0) {
    add(fmt::format("{} has the negative slot {}", what, *slot));
  }
}

void Problems::check_time(Time answered, Time deadline) {
  // Written so that a deadline of Time::max() does not overflow.
  if (answered - CheckedBackend::kGrace <= deadline) return;
  add(fmt::format("the response came {} after the deadline", in_milliseconds(answered - deadline)));
}

std::string Problems::text(std::string_view call, std::string_view answer) const {
  return fmt::format("{} answered {}: {}", call, answer, fmt::join(texts_, "; "));
}

CheckedSession::Open::Open(CheckedSession& session, std::atomic<std::uint32_t>& count)
    : backend_(session.backend_),
      count_(count),
      threads_(session.declared_.execution == Execution::kThreads),
      excused_before_(backend_.excused()) {
  // Fibers share one thread, and an atomic increment would be most of what the wrapper costs.
  if (threads_) {
    count_.fetch_add(1, std::memory_order_relaxed);
  } else {
    count_.store(count_.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
  }
  session.assert_allowed();
}

CheckedSession::Open::~Open() {
  if (threads_) {
    count_.fetch_sub(1, std::memory_order_relaxed);
  } else {
    count_.store(count_.load(std::memory_order_relaxed) - 1, std::memory_order_relaxed);
  }
}

void CheckedSession::assert_allowed() const {
  assert(!closed_);
  [[maybe_unused]] const std::uint32_t commits = commits_open_.load(std::memory_order_relaxed);
  [[maybe_unused]] const std::uint32_t reads = reads_open_.load(std::memory_order_relaxed);
  assert(reads <= 1);
  assert(declared_.concurrency == Concurrency::kPipelined || commits <= 1);
  assert(declared_.concurrency != Concurrency::kNone || commits + reads <= 1);
}

CheckedSession::CheckedSession(CheckedBackend& backend, std::unique_ptr<Session> inner,
                               std::string label, Runtime& runtime)
    : backend_(backend),
      inner_(std::move(inner)),
      inner_powers_(powers_of(*inner_)),
      label_(std::move(label)),
      runtime_(runtime),
      declared_(backend.declared_) {
  const std::lock_guard lock(backend_.notebook_.mutex);
  ++backend_.notebook_.sessions_open;
}

CheckedSession::~CheckedSession() {
  assert(commits_open_.load(std::memory_order_relaxed) == 0);
  assert(reads_open_.load(std::memory_order_relaxed) == 0);
  const std::lock_guard lock(backend_.notebook_.mutex);
  --backend_.notebook_.sessions_open;
}

SessionPowers CheckedSession::powers() {
  return {inner_powers_.conditional_writes != nullptr ? this : nullptr,
          inner_powers_.reads_many != nullptr ? this : nullptr,
          inner_powers_.transactions != nullptr ? this : nullptr, inner_powers_.methods};
}

Result<Ack> CheckedSession::commit(const Message& message, Time deadline) {
  const Open open(*this, commits_open_);
  Result<Ack> answer = inner_->commit(message, deadline);
  look_at(answer, deadline, open, "commit", message);
  return answer;
}

Result<Ack> CheckedSession::commit_if(const Message& message, const Entry* expected,
                                      Time deadline) {
  const Open open(*this, commits_open_);
  Result<Ack> answer = inner_powers_.conditional_writes->commit_if(message, expected, deadline);
  look_at(answer, deadline, open, "commit_if", message);
  return answer;
}

void CheckedSession::look_at(const Result<Ack>& answer, Time deadline, const Open& open,
                             std::string_view call, const Message& message) {
  Problems problems;
  problems.check_time(runtime_.now(), open.excused(deadline));
  if (answer.has_value()) problems.check_slot(answer->slot, declared_.promises.slots, "the ack");
  if (!problems.empty()) {
    const std::string shown = answer.has_error() ? describe(answer.error())
                              : answer->slot     ? fmt::format("slot {}", *answer->slot)
                                                 : "no slot";
    backend_.notebook_.note(problems.text(fmt::format("{}.{}({}, {})", label_, call, message.topic,
                                                      describe_payload(message.payload)),
                                          shown));
  }
}

Result<std::optional<Entry>> CheckedSession::poll(std::string_view topic, Time deadline) {
  const Open open(*this, reads_open_);
  Result<std::optional<Entry>> answer = inner_->poll(topic, deadline);
  Problems problems;
  problems.check_time(runtime_.now(), open.excused(deadline));
  if (answer.has_value()) {
    if (declared_.promises.reads == Reads::kFeed) {
      problems.add("a poll of a backend that declares reads: feed must be an error");
    }
    if (answer->has_value()) {
      problems.check_slot((*answer)->slot, declared_.promises.slots, "the entry");
      if ((*answer)->unreadable) problems.add("only a drain may show unreadable entries");
    }
  }
  if (!problems.empty()) {
    const std::string shown = answer.has_error()    ? describe(answer.error())
                              : answer->has_value() ? describe(**answer)
                                                    : "nothing";
    backend_.notebook_.note(problems.text(fmt::format("{}.poll({})", label_, topic), shown));
  }
  return answer;
}

Result<std::vector<std::optional<Entry>>> CheckedSession::poll_all(
    const std::vector<std::string_view>& topics, Time deadline) {
  const Open open(*this, reads_open_);
  Result<std::vector<std::optional<Entry>>> answer =
      inner_powers_.reads_many->poll_all(topics, deadline);
  Problems problems;
  problems.check_time(runtime_.now(), open.excused(deadline));
  std::string shown = answer.has_error() ? describe(answer.error()) : std::string();
  if (answer.has_value()) {
    if (answer->size() != topics.size()) {
      problems.add(fmt::format("{} topics were asked for", topics.size()));
    }
    for (const std::optional<Entry>& entry : *answer) {
      if (!entry) continue;
      problems.check_slot(entry->slot, declared_.promises.slots, "an entry");
      if (entry->unreadable) problems.add("only a drain may show unreadable entries");
    }
    if (!problems.empty()) shown = fmt::format("{} entries", answer->size());
  }
  if (problems.empty()) return answer;
  backend_.notebook_.note(
      problems.text(fmt::format("{}.poll_all({})", label_, fmt::join(topics, ", ")), shown));
  if (answer.has_value() && answer->size() != topics.size()) {
    return Error(ErrorCode::kUndecodable, "the answer is not of the topics that were asked for");
  }
  return answer;
}

Result<std::vector<StepAnswer>> CheckedSession::transact(const std::vector<TransactionStep>& steps,
                                                         Time deadline) {
  const Open open(*this, writes_any(steps) ? commits_open_ : reads_open_);
  Result<std::vector<StepAnswer>> answer = inner_powers_.transactions->transact(steps, deadline);
  Problems problems;
  problems.check_time(runtime_.now(), open.excused(deadline));
  const bool fits = answer.has_error() || answer->size() == steps.size();
  if (!fits) problems.add(fmt::format("{} steps were asked for", steps.size()));
  for (std::size_t i = 0; answer.has_value() && fits && i < steps.size(); ++i) {
    const StepAnswer& step = (*answer)[i];
    if (steps[i].write) {
      problems.check_slot(step.ack.slot, declared_.promises.slots, "an ack");
    } else if (step.entry) {
      problems.check_slot(step.entry->slot, declared_.promises.slots, "an entry");
      if (step.entry->unreadable) problems.add("only a drain may show unreadable entries");
    }
  }
  if (problems.empty()) return answer;
  std::vector<std::string_view> topics;
  for (const TransactionStep& step : steps) topics.push_back(step.topic);
  backend_.notebook_.note(problems.text(
      fmt::format("{}.transact({})", label_, fmt::join(topics, ", ")),
      answer.has_error() ? describe(answer.error()) : fmt::format("{} steps", answer->size())));
  if (!fits) {
    return Error(ErrorCode::kUndecodable, "the answer is not of the steps that were asked for");
  }
  return answer;
}

Result<std::vector<Delivered>> CheckedSession::receive(Time deadline) {
  const Open open(*this, reads_open_);
  Result<std::vector<Delivered>> answer = inner_->receive(deadline);
  Problems problems;
  problems.check_time(runtime_.now(), open.excused(deadline));
  if (answer.has_value()) {
    if (declared_.promises.reads == Reads::kLatest) {
      problems.add("a receive of a backend that declares reads: latest must be an error");
    }
    const std::vector<std::string>& topics = backend_.topics_;
    for (const Delivered& delivered : *answer) {
      if (std::find(topics.begin(), topics.end(), delivered.topic) == topics.end()) {
        problems.add(fmt::format("'{}' is not a topic of this run", delivered.topic));
      }
      problems.check_slot(delivered.entry.slot, declared_.promises.slots, "an entry");
      if (delivered.entry.unreadable) problems.add("only a drain may show unreadable entries");
    }
  }
  if (!problems.empty()) {
    std::string shown;
    if (answer.has_error()) {
      shown = describe(answer.error());
    } else {
      shown = fmt::format("{} messages", answer->size());
      for (const Delivered& delivered : *answer) {
        shown += fmt::format(", {}: {}", delivered.topic, describe(delivered.entry));
      }
    }
    backend_.notebook_.note(problems.text(fmt::format("{}.receive()", label_), shown));
  }
  return answer;
}

Result<ResumeToken> CheckedSession::close() {
  assert(!closed_);
  assert(commits_open_.load(std::memory_order_relaxed) == 0);
  assert(reads_open_.load(std::memory_order_relaxed) == 0);
  closed_ = true;
  return inner_->close();
}

}  // namespace causalcheck
