#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/exec/exec_channel.h"
#include "harness/backend.h"
#include "harness/record/session_powers.h"

namespace causalcheck {

/// One session of a child: each call is a request.
class ExecSession final : public Session,
                          public LendsPowers,
                          private ConditionalWrites,
                          private ReadsMany,
                          private Transactions,
                          private OptionalMethods {
 public:
  ExecSession(ExecChannel& channel, const ExecHello& hello, std::uint64_t number, Runtime& runtime)
      : channel_(channel),
        hello_(hello),
        number_(number),
        runtime_(runtime),
        offered_(hello.sessions) {}
  ~ExecSession() override { channel_.remove_session(number_); }

  [[nodiscard]] Result<Ack> commit(const Message& message, Time deadline) override;
  [[nodiscard]] Result<std::optional<Entry>> poll(std::string_view topic, Time deadline) override;
  [[nodiscard]] Result<std::vector<Delivered>> receive(Time deadline) override;
  [[nodiscard]] Result<ResumeToken> close() override;
  [[nodiscard]] SessionPowers powers() override {
    return {offered_.commit_if ? this : nullptr, offered_.poll_all ? this : nullptr,
            offered_.transact() ? this : nullptr, offered_.methods.empty() ? nullptr : this};
  }
  /// The child offers these in this session, beside those of all.
  void add(const ExecSessionPowers& powers) {
    offered_.commit_if = offered_.commit_if || powers.commit_if;
    offered_.poll_all = offered_.poll_all || powers.poll_all;
    TransactionKinds& kinds = offered_.transactions;
    kinds.reads = kinds.reads || powers.transactions.reads;
    kinds.writes = kinds.writes || powers.transactions.writes;
    kinds.both = kinds.both || powers.transactions.both;
    kinds.read_then_write = kinds.read_then_write || powers.transactions.read_then_write;
    if (!powers.methods.empty()) offered_.methods = powers.methods;
  }
  /// Offers Method::kReopen by `call`, unless the program offers it itself.
  void reopen_by(std::function<Result<void>()> call) {
    if (!offered_.methods.contains(Method::kReopen)) reopen_ = std::move(call);
    offered_.methods.insert(Method::kReopen);
  }
  /// `call` is told of each error of the program's own `reopen`.
  void on_failed_reopen(std::function<void(const Error&)> call) {
    on_failed_reopen_ = std::move(call);
  }
  /// Called with each of the earlier entries in the answer to a poll.
  using OnEarlier = std::function<void(std::string_view topic, Entry entry)>;
  void on_earlier(OnEarlier call) { on_earlier_ = std::move(call); }

 private:
  [[nodiscard]] Result<Ack> commit_if(const Message& message, const Entry* expected,
                                      Time deadline) override;
  [[nodiscard]] Result<std::vector<std::optional<Entry>>> poll_all(
      const std::vector<std::string_view>& topics, Time deadline) override {
    return read_topics(kPollAll, topics, deadline);
  }
  [[nodiscard]] TransactionKinds kinds() const override { return offered_.transactions; }
  [[nodiscard]] Result<std::vector<StepAnswer>> transact(const std::vector<TransactionStep>& steps,
                                                         Time deadline) override;
  [[nodiscard]] MethodSet methods() const override { return offered_.methods; }
  [[nodiscard]] Result<std::vector<std::optional<Entry>>> list(
      const std::vector<std::string_view>& topics, Time deadline) override {
    return read_topics("list", topics, deadline);
  }
  [[nodiscard]] Result<void> subscribe(const std::vector<std::string_view>& topics,
                                       Time deadline) override;
  [[nodiscard]] Result<Notified> notified(std::string_view topic, Time deadline) override;
  [[nodiscard]] Result<Ack> commit_expiring(const Message& message, std::chrono::milliseconds ttl,
                                            Time deadline) override;
  [[nodiscard]] Result<void> maintain(Time deadline) override {
    return order("maintain", deadline);
  }
  [[nodiscard]] Result<void> reopen(Time deadline) override {
    if (reopen_) return reopen_();
    Result<void> reopened = order("reopen", deadline);
    if (reopened.has_error() && on_failed_reopen_) on_failed_reopen_(reopened.error());
    return reopened;
  }
  [[nodiscard]] Result<std::vector<std::optional<Entry>>> read_topics(
      std::string_view op, const std::vector<std::string_view>& topics, Time deadline);
  [[nodiscard]] Result<void> order(std::string_view op, Time deadline);
  template <class Write>
  [[nodiscard]] Result<Ack> commit_by(Write write, Time deadline);
  [[nodiscard]] Time left(Time deadline) { return deadline - runtime_.now(); }

  ExecChannel& channel_;
  const ExecHello& hello_;
  const std::uint64_t number_;
  Runtime& runtime_;
  ExecSessionPowers offered_;
  OnEarlier on_earlier_{};
  std::function<Result<void>()> reopen_{};
  std::function<void(const Error&)> on_failed_reopen_{};
};

}  // namespace causalcheck
