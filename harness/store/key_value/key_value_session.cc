#include "harness/store/key_value/key_value_session.h"

#include <utility>

#include "harness/run/call_errors.h"
#include "harness/store/key_value/key_value_extras.h"

namespace causalcheck {
KeyValueSession::KeyValueSession(KeyValues& store, const KeyValueKeys& keys, Runtime& runtime,
                                 TransactionSteps steps)
    : store_(store),
      compares_(dynamic_cast<ComparesAndSets*>(&store)),
      many_(dynamic_cast<GetsMany*>(&store)),
      transacts_(dynamic_cast<TransactsKeys*>(&store)),
      keys_(keys),
      runtime_(runtime),
      steps_(steps) {
  if (!methods_of(store).empty()) extras_ = std::make_unique<KeyValueExtras>(store, keys, runtime);
}

std::unique_ptr<Session> KeyValueSession::make(KeyValues& store, const KeyValueKeys& keys,
                                               Runtime& runtime, TransactionSteps steps) {
  return std::make_unique<KeyValueSession>(store, keys, runtime, steps);
}

std::unique_ptr<Session> KeyValueSession::make(std::unique_ptr<KeyValues> store,
                                               const KeyValueKeys& keys, Runtime& runtime,
                                               TransactionSteps steps) {
  auto session = std::make_unique<KeyValueSession>(*store, keys, runtime, steps);
  session->own_ = std::move(store);
  return session;
}

SessionPowers KeyValueSession::powers() {
  return {compares_ != nullptr ? this : nullptr, many_ != nullptr ? this : nullptr,
          transacts_ != nullptr ? this : nullptr, extras_.get(),
          extras_ != nullptr ? this : nullptr};
}

Result<Reply> KeyValueSession::perform(const Call& call, Time deadline) {
  const SessionPowers own = powers();
  if (call.verb == Verb::kList && own.has(Method::kList)) {
    return static_cast<KeyValueExtras&>(*extras_).listing(call, deadline);
  }
  return perform_by_method(*this, own, call, deadline);
}

Result<const std::string*> KeyValueSession::begin(std::string_view topic, Time deadline,
                                                  ErrorCode late) {
  const std::string* const key = keys_.find(topic);
  if (key == nullptr) return not_a_topic(topic);
  runtime_.yield_at_start();
  if (runtime_.now() >= deadline) return Error(late, "not begun: the deadline came first");
  return key;
}

Ack KeyValueSession::told(Ack ack, const Message& message) const {
  // Numbers that start over after a delete say nothing of it.
  if (message.is_delete && store_.revisions() == Revisions::kUntilDeleted && !ack.slot) {
    ack.slot = 0;
  }
  return ack;
}

Result<Ack> KeyValueSession::end(Result<Ack> answer, const Message& message) {
  if (answer.has_error()) return answer;
  runtime_.yield(Touches::nothing());
  return told(*answer, message);
}

Result<Ack> KeyValueSession::commit(const Message& message, Time deadline) {
  const Result<const std::string*> key = begin(message.topic, deadline, ErrorCode::kUnavailable);
  if (key.has_error()) return key.error();
  const auto write = [&] {
    return message.is_delete ? store_.remove(**key, runtime_, deadline)
                             : store_.put(**key, message.payload, runtime_, deadline);
  };
  return end(in_store(write), message);
}

Result<std::optional<Entry>> KeyValueSession::poll(std::string_view topic, Time deadline) {
  const Result<const std::string*> key = begin(topic, deadline, ErrorCode::kDeadline);
  if (key.has_error()) return key.error();
  return in_store([&] { return store_.get(**key, runtime_, deadline); });
}

Result<std::vector<Delivered>> KeyValueSession::receive(Time) {
  return wrong_reads("receive", "latest", "key-value store");
}

Result<Ack> KeyValueSession::commit_if(const Message& message, const Entry* expected,
                                       Time deadline) {
  const Result<const std::string*> key = begin(message.topic, deadline, ErrorCode::kUnavailable);
  if (key.has_error()) return key.error();
  const std::string_view* const value = message.is_delete ? nullptr : &message.payload;
  const auto write = [&] {
    return compares_->compare_and_set(**key, expected, value, runtime_, deadline);
  };
  return end(in_store(write), message);
}

Result<std::vector<std::optional<Entry>>> KeyValueSession::poll_all(
    const std::vector<std::string_view>& topics, Time deadline) {
  std::vector<std::string_view> keys;
  for (const std::string_view topic : topics) {
    const std::string* const key = keys_.find(topic);
    if (key == nullptr) return not_a_topic(topic);
    keys.push_back(*key);
  }
  runtime_.yield();
  if (runtime_.now() >= deadline) {
    return Error(ErrorCode::kDeadline, "not begun: the deadline came first");
  }
  return in_store([&] { return many_->get_all(keys, runtime_, deadline); });
}

TransactionKinds KeyValueSession::kinds() const {
  TransactionKinds kinds = transacts_->kinds();
  kinds.both = kinds.both && steps_ == TransactionSteps::kWhole;
  kinds.read_then_write = kinds.read_then_write && kinds.both;
  return kinds;
}

Result<std::vector<StepAnswer>> KeyValueSession::transact(const std::vector<TransactionStep>& steps,
                                                          Time deadline) {
  std::vector<KeyStep> work;
  for (const TransactionStep& step : steps) {
    const std::string* const key = keys_.find(step.topic);
    if (key == nullptr) return not_a_topic(step.topic);
    KeyStep& one = work.emplace_back();
    one.key = *key;
    if (!step.write) continue;
    one.does = step.write->is_delete ? KeyStep::Does::kRemove : KeyStep::Does::kPut;
    if (!step.write->is_delete) one.value = step.write->payload;
  }
  runtime_.yield();
  if (runtime_.now() >= deadline) {
    return Error(ErrorCode::kUnavailable, "not begun: the deadline came first");
  }
  Result<std::vector<StepAnswer>> answers = in_store([&] {
    return steps_ == TransactionSteps::kWhole ? transacts_->transact(work, runtime_, deadline)
                                              : run_apart(store_, work, runtime_, deadline);
  });
  if (answers.has_error() || !writes_any(steps)) return answers;
  runtime_.yield();
  for (std::size_t i = 0; i < steps.size() && i < answers->size(); ++i) {
    if (steps[i].write) (*answers)[i].ack = told((*answers)[i].ack, *steps[i].write);
  }
  return answers;
}

}  // namespace causalcheck
