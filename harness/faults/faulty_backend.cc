#include "harness/faults/faulty_backend.h"

#include <chrono>
#include <iterator>
#include <utility>

#include "harness/faults/exchange.h"

namespace causalcheck {

Result<std::unique_ptr<Session>> FaultyBackend::open(const ClientInfo& info, Runtime& runtime,
                                                     const ResumeToken* resume) {
  const HarnessScope here(faults_.scheduler());
  FaultedClient& client = faults_.client_of(info, runtime);
  auto opened = [&] {
    const BackendScope there(faults_.scheduler());
    return faults_.checked().open(info, client.runtime, resume);
  }();
  if (opened.has_error()) return opened;
  // Without a token the feed starts over, and what was kept comes from there.
  if (resume == nullptr) client.kept.clear();
  return std::unique_ptr<Session>(
      std::make_unique<FaultySession>(faults_, client, info, *std::move(opened), resume));
}

/// A commit, and the condition that it may have.
struct FaultySession::Commit {
  const Message& message;
  bool has_condition = false;
  const Entry* expected = nullptr;

  /// `powers` are those of `session`.
  [[nodiscard]] Result<Ack> make(Session& session, const SessionPowers& powers,
                                 Time deadline) const {
    if (!has_condition) return session.commit(message, deadline);
    if (powers.conditional_writes == nullptr) {
      return Error(ErrorCode::kUnavailable, "not sent: no conditional writes");
    }
    return powers.conditional_writes->commit_if(message, expected, deadline);
  }
};

struct FaultySession::CommitRequest : PlainRequest<Result<Ack>> {
  FaultySession& session;
  const Commit& commit;
  std::optional<TurnQueue::Turn> turn{};

  Answer send(Time deadline) {
    left();
    const BackendScope there(session.faults_.scheduler());
    return commit.make(*session.inner_, session.inner_powers_, deadline);
  }
  void left() { turn.reset(); }
  std::function<void()> send_later() {
    std::shared_ptr<Session> later = session.open_for_later();
    if (later == nullptr) return {};
    struct Sent {
      std::shared_ptr<Session> session;
      std::string topic;
      std::string payload;
      bool is_delete;
      bool has_condition;
      std::optional<Entry> expected;
    };
    const Message& message = commit.message;
    const auto sent = std::make_shared<Sent>(
        Sent{std::move(later), std::string(message.topic), std::string(message.payload),
             message.is_delete, commit.has_condition,
             commit.expected == nullptr ? std::optional<Entry>() : *commit.expected});
    return [sent, raw = session.client_.raw] {
      // Whatever comes of it, nobody is there to hear.
      const Message late{sent->topic, sent->payload, sent->is_delete};
      const Commit again{late, sent->has_condition, sent->expected ? &*sent->expected : nullptr};
      static_cast<void>(
          again.make(*sent->session, powers_of(*sent->session), raw->now() + kLateAnswerLimit));
      static_cast<void>(sent->session->close());
    };
  }
};

struct FaultySession::PollRequest : PlainRequest<Result<std::optional<Entry>>> {
  FaultySession& session;
  std::string_view topic;

  Answer send(Time deadline) {
    const BackendScope there(session.faults_.scheduler());
    return session.inner_->poll(topic, deadline);
  }
};

struct FaultySession::PollAllRequest : PlainRequest<Result<std::vector<std::optional<Entry>>>> {
  FaultySession& session;
  const std::vector<std::string_view>& topics;

  Answer send(Time deadline) {
    const BackendScope there(session.faults_.scheduler());
    return session.inner_powers_.reads_many->poll_all(topics, deadline);
  }
};

struct FaultySession::TransactionRequest : PlainRequest<Result<std::vector<StepAnswer>>> {
  FaultySession& session;
  const std::vector<TransactionStep>& steps;
  std::optional<TurnQueue::Turn> turn{};

  Answer send(Time deadline) {
    left();
    const BackendScope there(session.faults_.scheduler());
    return session.inner_powers_.transactions->transact(steps, deadline);
  }
  void left() { turn.reset(); }
  std::function<void()> send_later() {
    if (!writes_any(steps)) return {};
    std::shared_ptr<Session> later = session.open_for_later();
    if (later == nullptr || powers_of(*later).transactions == nullptr) return {};
    struct Sent {
      std::string topic;
      std::optional<std::string> payload;  // of a write
      bool is_delete = false;
    };
    std::vector<Sent> sent;
    for (const TransactionStep& step : steps) {
      Sent& one = sent.emplace_back(Sent{std::string(step.topic), {}});
      if (!step.write) continue;
      one.payload = step.write->payload;
      one.is_delete = step.write->is_delete;
    }
    return [later = std::move(later), sent = std::move(sent), raw = session.client_.raw] {
      std::vector<TransactionStep> again;
      for (const Sent& one : sent) {
        TransactionStep& step = again.emplace_back(TransactionStep{one.topic, {}});
        if (one.payload) step.write = Message{one.topic, *one.payload, one.is_delete};
      }
      static_cast<void>(
          powers_of(*later).transactions->transact(again, raw->now() + kLateAnswerLimit));
      static_cast<void>(later->close());
    };
  }
};

struct FaultySession::ReceiveRequest : PlainRequest<Result<std::vector<Delivered>>> {
  FaultySession& session;

  Answer send(Time deadline) {
    std::vector<Delivered>& kept = session.client_.kept;
    if (!kept.empty()) return std::exchange(kept, {});
    const BackendScope there(session.faults_.scheduler());
    return session.inner_->receive(deadline);
  }
  Answer cut(Answer answer, std::uint32_t) {
    keep(answer);
    return undecodable();
  }
  void keep(Answer& answer) {
    if (answer.has_error()) return;
    std::vector<Delivered>& kept = session.client_.kept;
    kept.insert(kept.end(), std::make_move_iterator(answer->begin()),
                std::make_move_iterator(answer->end()));
  }
};

FaultySession::FaultySession(FaultInjector& faults, FaultedClient& client, ClientInfo info,
                             std::unique_ptr<Session> inner, const ResumeToken* resume)
    : faults_(faults),
      client_(client),
      info_(std::move(info)),
      inner_(std::move(inner)),
      inner_powers_(powers_of(*inner_)),
      resume_(resume == nullptr ? std::optional<ResumeToken>() : *resume),
      pipelined_(faults.checked().declare().concurrency == Concurrency::kPipelined) {}

SessionPowers FaultySession::powers() {
  return {inner_powers_.conditional_writes != nullptr ? this : nullptr,
          inner_powers_.reads_many != nullptr ? this : nullptr,
          inner_powers_.transactions != nullptr ? this : nullptr, inner_powers_.methods};
}

std::shared_ptr<Session> FaultySession::open_for_later() {
  const BackendScope there(faults_.scheduler());
  auto opened = faults_.checked().open(info_, client_.runtime, resume_ ? &*resume_ : nullptr);
  return opened.has_error() ? nullptr : std::shared_ptr<Session>(*std::move(opened));
}

Result<Ack> FaultySession::commit(const Message& message, Time deadline) {
  return exchange({message}, deadline);
}

Result<Ack> FaultySession::commit_if(const Message& message, const Entry* expected, Time deadline) {
  return exchange({message, true, expected}, deadline);
}

Result<Ack> FaultySession::exchange(const Commit& commit, Time deadline) {
  const HarnessScope here(faults_.scheduler());
  // What is held up holds up what is behind it, as on any stream: pipelined commits are to take
  // effect in the order of their calls.
  CommitRequest request{
      {}, *this, commit, pipelined_ ? turns_.wait(*client_.raw, deadline) : std::nullopt};
  if (pipelined_ && !request.turn) {
    return Error(ErrorCode::kUnavailable, "not sent: others were in front");
  }
  return faults_.exchange(client_, FaultSite::kCommit, deadline, request);
}

Result<std::optional<Entry>> FaultySession::poll(std::string_view topic, Time deadline) {
  PollRequest request{{}, *this, topic};
  return faults_.exchange(client_, FaultSite::kRead, deadline, request);
}

Result<std::vector<std::optional<Entry>>> FaultySession::poll_all(
    const std::vector<std::string_view>& topics, Time deadline) {
  PollAllRequest request{{}, *this, topics};
  return faults_.exchange(client_, FaultSite::kRead, deadline, request);
}

Result<std::vector<StepAnswer>> FaultySession::transact(const std::vector<TransactionStep>& steps,
                                                        Time deadline) {
  const HarnessScope here(faults_.scheduler());
  const bool is_commit = writes_any(steps);
  const bool queues = pipelined_ && is_commit;
  TransactionRequest request{
      {}, *this, steps, queues ? turns_.wait(*client_.raw, deadline) : std::nullopt};
  if (queues && !request.turn) {
    return Error(ErrorCode::kUnavailable, "not sent: others were in front");
  }
  return faults_.exchange(client_, is_commit ? FaultSite::kCommit : FaultSite::kRead, deadline,
                          request);
}

Result<std::vector<Delivered>> FaultySession::receive(Time deadline) {
  ReceiveRequest request{{}, *this};
  return faults_.exchange(client_, FaultSite::kRead, deadline, request);
}

}  // namespace causalcheck
