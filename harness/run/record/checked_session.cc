#include "harness/run/record/checked_session.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cassert>
#include <utility>

#include "harness/support/secrets.h"

namespace causalcheck {
namespace {

constexpr std::size_t kPayloadShown = 40;

std::string describe_payload(std::string_view given) {
  constexpr std::size_t kPayloadScrubbed = 4096;
  const std::string payload = scrub_secrets(given.substr(0, kPayloadScrubbed));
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

/// Whether `reply` has the one item for each step that its verb calls for.
bool fits_steps(const Call& call, const Reply& reply) {
  const VerbEffect effect = row_of(call.verb).effect;
  return effect == VerbEffect::kNone || effect == VerbEffect::kMessages ||
         reply.items.size() == call.steps.size();
}

/// "commit(x, 'A1')"
std::string describe_call(const Call& call) {
  std::vector<std::string> arguments;
  for (const CallStep& step : call.steps) arguments.emplace_back(step.topic);
  if (row_of(call.verb).effect == VerbEffect::kWrite) {
    arguments.push_back(describe_payload(call.steps[0].payload));
  }
  return fmt::format("{}({})", row_of(call.verb).request, fmt::join(arguments, ", "));
}

std::string describe_reply(const Call& call, const Reply& reply) {
  const VerbRow& row = row_of(call.verb);
  if (row.effect == VerbEffect::kWrite) {
    const std::optional<Slot>& slot = reply.items[0].ack.slot;
    return slot ? fmt::format("slot {}", *slot) : "no slot";
  }
  if (row.takes == VerbTakes::kKey) return or_nothing(reply.items[0].entry);
  if (row.effect != VerbEffect::kMessages || !reply.topics) {
    return fmt::format("{} {}", reply.items.size(),
                       row.takes == VerbTakes::kSteps ? "steps" : "entries");
  }
  std::string text = fmt::format("{} messages", reply.items.size());
  for (std::size_t i = 0; i < reply.items.size(); ++i) {
    text += fmt::format(", {}: {}", (*reply.topics)[i], or_nothing(reply.items[i].entry));
  }
  return text;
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
    : WrappingSession(std::move(inner)),
      backend_(backend),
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

Result<Reply> CheckedSession::perform(const Call& call, Time deadline) {
  const Open open(*this, call.is_commit() ? commits_open_ : reads_open_);
  Result<Reply> reply = pass_on(call, deadline);
  Problems problems;
  // Released adapters were never held to these rules in their optional methods.
  if (!row_of(call.verb).method) {
    problems.check_time(runtime_.now(), open.excused(deadline));
    if (reply.has_value()) check_reply(call, *reply, problems);
  }
  const bool fits = reply.has_error() || fits_steps(call, *reply);
  if (fits && problems.empty()) return reply;
  const char* const asked = call.verb == Verb::kTransact ? "steps" : "topics";
  if (!fits) problems.add(fmt::format("{} {} were asked for", call.steps.size(), asked));
  backend_.notebook_.note(
      problems.text(label_ + '.' + describe_call(call),
                    reply.has_error() ? describe(reply.error()) : describe_reply(call, *reply)));
  if (!fits) {
    reply = Error(ErrorCode::kUndecodable,
                  fmt::format("the answer is not of the {} that were asked for", asked));
  }
  return reply;
}

void CheckedSession::check_reply(const Call& call, const Reply& reply, Problems& problems) const {
  const Declaration& promises = declared_.promises;
  if (call.verb == Verb::kGet && promises.reads == Reads::kFeed) {
    problems.add("a poll of a backend that declares reads: feed must be an error");
  }
  if (call.verb == Verb::kReceive && promises.reads == Reads::kLatest) {
    problems.add("a receive of a backend that declares reads: latest must be an error");
  }
  const bool is_single = row_of(call.verb).takes == VerbTakes::kKey;
  const bool fits = reply.items.size() == call.steps.size();
  for (std::size_t i = 0; i < reply.items.size(); ++i) {
    const ReplyItem& item = reply.items[i];
    if (call.verb == Verb::kReceive && reply.topics &&
        !std::ranges::contains(backend_.topics_, (*reply.topics)[i])) {
      problems.add(fmt::format("'{}' is not a topic of this run", (*reply.topics)[i]));
    }
    if (fits && call.steps[i].action != StepAction::kGet) {
      problems.check_slot(item.ack.slot, promises.slots, is_single ? "the ack" : "an ack");
    } else if (item.entry) {
      problems.check_slot(item.entry->slot, promises.slots, is_single ? "the entry" : "an entry");
      if (item.entry->unreadable) problems.add("only a drain may show unreadable entries");
    }
  }
}

Result<ResumeToken> CheckedSession::close() {
  assert(!closed_);
  assert(commits_open_.load(std::memory_order_relaxed) == 0);
  assert(reads_open_.load(std::memory_order_relaxed) == 0);
  closed_ = true;
  return inner().close();
}

}  // namespace causalcheck
