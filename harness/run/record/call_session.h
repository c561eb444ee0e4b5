#pragma once

#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "harness/run/record/session_powers.h"

namespace causalcheck {

/// The calls that the methods of a session stand for, and their answers.
[[nodiscard]] Call write_call(Verb verb, const Message& message);
[[nodiscard]] Call read_call(Verb verb, const std::vector<std::string_view>& topics);
[[nodiscard]] Call transaction_call(const std::vector<TransactionStep>& steps);
[[nodiscard]] Result<Ack> as_ack(const Result<Reply>& reply);
[[nodiscard]] Result<std::optional<Entry>> as_entry(Result<Reply> reply);
[[nodiscard]] Result<std::vector<std::optional<Entry>>> as_entries(Result<Reply> reply);
[[nodiscard]] Result<std::vector<StepAnswer>> as_step_answers(Result<Reply> reply);
[[nodiscard]] Result<std::vector<Delivered>> as_messages(Result<Reply> reply);
[[nodiscard]] Result<Notified> as_notification(Result<Reply> reply);

/// A session that implements only `perform`. The other methods become calls of it.
class CallSession : public Session,
                    public Performs,
                    public LendsPowers,
                    private ConditionalWrites,
                    private ReadsMany,
                    private Transactions,
                    private OptionalMethods {
 public:
  [[nodiscard]] Result<Ack> commit(const Message& message, Time deadline) final;
  [[nodiscard]] Result<std::optional<Entry>> poll(std::string_view topic, Time deadline) final;
  [[nodiscard]] Result<std::vector<Delivered>> receive(Time deadline) final;
  [[nodiscard]] SessionPowers powers() final;

 protected:
  /// The optional calls that `perform` takes.
  struct Offer {
    bool put_if = false;
    bool get_many = false;
    std::optional<TransactionKinds> transactions{};
    MethodSet methods{};
  };
  [[nodiscard]] virtual Offer offer() const = 0;

 private:
  [[nodiscard]] Result<Ack> commit_if(const Message& message, const Entry* expected,
                                      Time deadline) final;
  [[nodiscard]] Result<std::vector<std::optional<Entry>>> poll_all(
      const std::vector<std::string_view>& topics, Time deadline) final;
  [[nodiscard]] TransactionKinds kinds() const final;
  [[nodiscard]] Result<std::vector<StepAnswer>> transact(const std::vector<TransactionStep>& steps,
                                                         Time deadline) final;
  [[nodiscard]] MethodSet methods() const final { return offer().methods; }
  [[nodiscard]] Result<std::vector<std::optional<Entry>>> list(
      const std::vector<std::string_view>& topics, Time deadline) final;
  [[nodiscard]] Result<void> subscribe(const std::vector<std::string_view>& topics,
                                       Time deadline) final;
  [[nodiscard]] Result<Notified> notified(std::string_view topic, Time deadline) final;
  [[nodiscard]] Result<Ack> commit_expiring(const Message& message, std::chrono::milliseconds ttl,
                                            Time deadline) final;
  [[nodiscard]] Result<void> maintain(Time deadline) final;
  [[nodiscard]] Result<void> reopen(Time deadline) final;
};

/// A session in front of another one, which offers what that one does.
class WrappingSession : public CallSession {
 protected:
  explicit WrappingSession(std::unique_ptr<Session> inner);

  [[nodiscard]] Session& inner() { return *inner_; }
  [[nodiscard]] Result<Reply> pass_on(const Call& call, Time deadline) {
    return causalcheck::perform(*inner_, inner_powers_, call, deadline);
  }

 private:
  [[nodiscard]] Offer offer() const final { return offer_; }

  const std::unique_ptr<Session> inner_;
  const SessionPowers inner_powers_;
  Offer offer_{};
};

}  // namespace causalcheck
