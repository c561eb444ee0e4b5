#include "harness/faults/faulty_backend.h"

#include <chrono>
#include <deque>
#include <utility>

#include "harness/faults/exchange.h"
#include "harness/faults/long_fault_driver.h"

namespace causalcheck {
namespace {

/// A copy of a call that owns its texts.
class LateCall {
 public:
  explicit LateCall(const Call& original) : call_(original) {
    for (CallStep& step : call_.steps) {
      step.topic = texts_.emplace_back(step.topic);
      step.payload = texts_.emplace_back(step.payload);
    }
    if (original.expected != nullptr) call_.expected = &expected_.emplace(*original.expected);
  }
  LateCall(const LateCall&) = delete;
  LateCall& operator=(const LateCall&) = delete;

  [[nodiscard]] const Call& call() const { return call_; }

 private:
  Call call_;
  std::deque<std::string> texts_{};
  std::optional<Entry> expected_{};
};

}  // namespace

Result<std::unique_ptr<Session>> FaultyBackend::open(const ClientInfo& info, Runtime& runtime,
                                                     const ResumeToken* resume) {
  const HarnessScope here(faults_.scheduler());
  FaultedClient& client = faults_.client_of(info, runtime);
  auto opened = [&] {
    const BackendScope there(faults_.scheduler());
    return faults_.checked().open(info, client.runtime, resume);
  }();
  if (opened.has_error()) {
    faults_.end_disk_call(client, true);
    return opened;
  }
  // Without a token the feed starts over, and what was kept comes from there.
  if (resume == nullptr) client.kept.clear();
  return std::unique_ptr<Session>(
      std::make_unique<FaultySession>(faults_, client, info, *std::move(opened), resume));
}

struct FaultySession::Request {
  using Answer = Result<Reply>;
  FaultySession& session;
  const Call& call;
  std::optional<TurnQueue::Turn> turn{};

  Answer send(Time deadline) {
    left();
    std::vector<Delivered>& kept = session.client_.kept;
    if (call.verb == Verb::kReceive && !kept.empty()) return reply_with(std::exchange(kept, {}));
    const BackendScope there(session.faults_.scheduler());
    return session.pass_on(call, deadline);
  }
  void left() { turn.reset(); }
  std::function<void()> send_later() {
    std::shared_ptr<Session> later = call.writes() ? session.open_for_later() : nullptr;
    if (later == nullptr) return {};
    return [later, late = std::make_shared<LateCall>(call), raw = session.client_.raw] {
      // Whatever comes of it, nobody is there to hear.
      static_cast<void>(causalcheck::perform(*later, powers_of(*later), late->call(),
                                             raw->now() + kLateAnswerLimit));
      static_cast<void>(later->close());
    };
  }
  Answer cut(Answer answer, std::uint32_t) {
    keep(answer);
    return undecodable();
  }
  void keep(Answer& answer) {
    if (call.verb != Verb::kReceive || answer.has_error()) return;
    Result<std::vector<Delivered>> messages = as_messages(std::move(answer));
    for (Delivered& message : *messages) session.client_.kept.push_back(std::move(message));
  }
};

FaultySession::FaultySession(FaultInjector& faults, FaultedClient& client, ClientInfo info,
                             std::unique_ptr<Session> inner, const ResumeToken* resume)
    : WrappingSession(std::move(inner)),
      faults_(faults),
      client_(client),
      info_(std::move(info)),
      resume_(resume == nullptr ? std::optional<ResumeToken>() : *resume),
      pipelined_(faults.checked().declare().concurrency == Concurrency::kPipelined) {}

std::shared_ptr<Session> FaultySession::open_for_later() {
  const BackendScope there(faults_.scheduler());
  auto opened = faults_.checked().open(info_, client_.runtime, resume_ ? &*resume_ : nullptr);
  return opened.has_error() ? nullptr : std::shared_ptr<Session>(*std::move(opened));
}

Result<Reply> FaultySession::perform(const Call& call, Time deadline) {
  const HarnessScope here(faults_.scheduler());
  // What is held up holds up what is behind it, as on any stream: pipelined commits are to take
  // effect in the order of their calls.
  const bool queues = pipelined_ && call.writes();
  Request request{*this, call, queues ? turns_.wait(*client_.raw, deadline) : std::nullopt};
  if (queues && !request.turn) {
    return Error(ErrorCode::kUnavailable, "not sent: others were in front");
  }
  LongFaultDriver* const driver = faults_.long_fault();
  const Time start = driver == nullptr ? Time() : faults_.scheduler().now();
  faults_.begin_request(call);
  Result<Reply> reply = faults_.exchange(
      client_, call.is_commit() ? FaultSite::kCommit : FaultSite::kRead, deadline, request);
  faults_.end_request(reply.has_value() && (reply->invoked == nullptr || reply->invoked->is_ok()));
  if (driver != nullptr) driver->note_return(info_.id, start, reply.has_error());
  return reply;
}

}  // namespace causalcheck
