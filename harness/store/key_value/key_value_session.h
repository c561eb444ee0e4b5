#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/backend.h"
#include "harness/key_value_store.h"
#include "harness/key_value_transactions.h"
#include "harness/run/record/session_powers.h"
#include "harness/store/key_value/key_value_backend.h"
#include "harness/store/key_value/transaction_steps.h"

namespace causalcheck {

/// One client of a key-value store, with the optional powers that the store has.
class KeyValueSession final : public Session,
                              public LendsPowers,
                              private Performs,
                              private ConditionalWrites,
                              private ReadsMany,
                              private Transactions {
 public:
  /// All must outlive it.
  [[nodiscard]] static std::unique_ptr<Session> make(
      KeyValues& store, const KeyValueKeys& keys, Runtime& runtime,
      TransactionSteps steps = TransactionSteps::kWhole);
  /// The same with a store of its own: the connections of one client.
  [[nodiscard]] static std::unique_ptr<Session> make(
      std::unique_ptr<KeyValues> store, const KeyValueKeys& keys, Runtime& runtime,
      TransactionSteps steps = TransactionSteps::kWhole);

  KeyValueSession(KeyValues& store, const KeyValueKeys& keys, Runtime& runtime,
                  TransactionSteps steps = TransactionSteps::kWhole);

  [[nodiscard]] Result<Ack> commit(const Message& message, Time deadline) override;
  [[nodiscard]] Result<std::optional<Entry>> poll(std::string_view topic, Time deadline) override;
  [[nodiscard]] Result<std::vector<Delivered>> receive(Time deadline) override;
  [[nodiscard]] SessionPowers powers() override;
  /// `counter` must outlive this object.
  void count_overlaps_in(OverlapCounter& counter) { counter_ = &counter; }

 private:
  template <class Call>
  auto in_store(const Call& call) {
    const OverlapCounter::Inside inside(counter_);
    return call();
  }
  /// For the calls whose replies have more than the methods of a session can return.
  [[nodiscard]] Result<Reply> perform(const Call& call, Time deadline) override;
  [[nodiscard]] Result<Ack> commit_if(const Message& message, const Entry* expected,
                                      Time deadline) override;
  [[nodiscard]] Result<std::vector<std::optional<Entry>>> poll_all(
      const std::vector<std::string_view>& topics, Time deadline) override;
  /// Apart, none both reads and writes: a read and a write of one session may go on at once, and a
  /// store may have one connection for either.
  [[nodiscard]] TransactionKinds kinds() const override;
  [[nodiscard]] Result<std::vector<StepAnswer>> transact(const std::vector<TransactionStep>& steps,
                                                         Time deadline) override;
  /// The key of `topic`, once others could go on. Errors: kRejected when it is none of the run's;
  /// `late` when there is no time left.
  [[nodiscard]] Result<const std::string*> begin(std::string_view topic, Time deadline,
                                                 ErrorCode late);
  /// What a client is told of a write, once others could see it.
  [[nodiscard]] Result<Ack> end(Result<Ack> answer, const Message& message);
  /// What it is told of a write that the store acknowledged like this.
  [[nodiscard]] Ack told(Ack ack, const Message& message) const;

  std::unique_ptr<KeyValues> own_{};  // or null
  KeyValues& store_;
  ComparesAndSets* const compares_;  // the store, if it has that power
  GetsMany* const many_;
  TransactsKeys* const transacts_;
  const KeyValueKeys& keys_;
  Runtime& runtime_;
  const TransactionSteps steps_;
  OverlapCounter* counter_ = nullptr;
  std::unique_ptr<OptionalMethods> extras_{};  // null where the store has none
};

}  // namespace causalcheck
