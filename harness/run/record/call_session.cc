#include "harness/run/record/call_session.h"

namespace causalcheck {
namespace {

CallStep step_of(const Message& message) {
  return {message.is_delete ? StepAction::kDelete : StepAction::kPut, message.topic,
          message.payload};
}

Result<void> as_outcome(const Result<Reply>& reply) {
  return reply.has_error() ? Result<void>(reply.error()) : Result<void>();
}

}  // namespace

Call write_call(Verb verb, const Message& message) {
  Call call{verb == Verb::kPut && message.is_delete ? Verb::kDelete : verb};
  call.steps.add() = step_of(message);
  return call;
}

Call read_call(Verb verb, const std::vector<std::string_view>& topics) {
  Call call{verb};
  for (const std::string_view topic : topics) call.steps.add().topic = topic;
  return call;
}

Call transaction_call(const std::vector<TransactionStep>& steps) {
  Call call{Verb::kTransact};
  for (const TransactionStep& step : steps) {
    call.steps.add() = step.write ? step_of(*step.write) : CallStep{StepAction::kGet, step.topic};
  }
  return call;
}

Result<Ack> as_ack(const Result<Reply>& reply) {
  if (reply.has_error()) return reply.error();
  return reply->items[0].ack;
}

Result<std::optional<Entry>> as_entry(Result<Reply> reply) {
  if (reply.has_error()) return std::move(reply).error();
  return std::move(reply->items[0].entry);
}

Result<std::vector<std::optional<Entry>>> as_entries(Result<Reply> reply) {
  if (reply.has_error()) return std::move(reply).error();
  std::vector<std::optional<Entry>> entries;
  for (ReplyItem& item : reply->items) entries.push_back(std::move(item.entry));
  return entries;
}

Result<std::vector<StepAnswer>> as_step_answers(Result<Reply> reply) {
  if (reply.has_error()) return std::move(reply).error();
  std::vector<StepAnswer> answers;
  for (ReplyItem& item : reply->items) answers.push_back({std::move(item.entry), item.ack});
  return answers;
}

Result<std::vector<Delivered>> as_messages(Result<Reply> reply) {
  if (reply.has_error()) return std::move(reply).error();
  std::vector<Delivered> messages;
  for (std::string& topic : std::move(reply->topics).value_or(std::vector<std::string>())) {
    Entry entry = std::move(reply->items[messages.size()].entry).value_or(Entry{});
    messages.push_back({std::move(topic), std::move(entry)});
  }
  return messages;
}

Result<Notified> as_notification(Result<Reply> reply) {
  if (reply.has_error()) return std::move(reply).error();
  if (reply->items.empty()) return Notified{};
  Notified last{true, std::move(reply->items[reply->items.size() - 1].entry)};
  for (std::size_t i = 0; i + 1 < reply->items.size(); ++i) {
    std::optional<Entry>& entry = reply->items[i].entry;
    if (entry) last.earlier.push_back(*std::move(entry));
  }
  return last;
}

SessionPowers CallSession::powers() {
  const Offer offered = offer();
  return {offered.put_if ? this : nullptr, offered.get_many ? this : nullptr,
          offered.transactions ? this : nullptr, offered.methods.empty() ? nullptr : this, this};
}

TransactionKinds CallSession::kinds() const {
  return offer().transactions.value_or(TransactionKinds{false, false, false});
}

Result<Ack> CallSession::commit(const Message& message, Time deadline) {
  return as_ack(perform(write_call(Verb::kPut, message), deadline));
}

Result<std::optional<Entry>> CallSession::poll(std::string_view topic, Time deadline) {
  return as_entry(perform(read_call(Verb::kGet, {topic}), deadline));
}

Result<std::vector<Delivered>> CallSession::receive(Time deadline) {
  return as_messages(perform({Verb::kReceive}, deadline));
}

Result<Ack> CallSession::commit_if(const Message& message, const Entry* expected, Time deadline) {
  Call call = write_call(Verb::kPutIf, message);
  call.expected = expected;
  return as_ack(perform(call, deadline));
}

Result<std::vector<std::optional<Entry>>> CallSession::poll_all(
    const std::vector<std::string_view>& topics, Time deadline) {
  return as_entries(perform(read_call(Verb::kGetMany, topics), deadline));
}

Result<std::vector<StepAnswer>> CallSession::transact(const std::vector<TransactionStep>& steps,
                                                      Time deadline) {
  return as_step_answers(perform(transaction_call(steps), deadline));
}

Result<std::vector<std::optional<Entry>>> CallSession::list(
    const std::vector<std::string_view>& topics, Time deadline) {
  return as_entries(perform(read_call(Verb::kList, topics), deadline));
}

Result<void> CallSession::subscribe(const std::vector<std::string_view>& topics, Time deadline) {
  return as_outcome(perform(read_call(Verb::kSubscribe, topics), deadline));
}

Result<Notified> CallSession::notified(std::string_view topic, Time deadline) {
  return as_notification(perform(read_call(Verb::kNotified, {topic}), deadline));
}

Result<Ack> CallSession::commit_expiring(const Message& message, std::chrono::milliseconds ttl,
                                         Time deadline) {
  Call call = write_call(Verb::kPutExpiring, message);
  call.ttl = ttl;
  return as_ack(perform(call, deadline));
}

Result<void> CallSession::maintain(Time deadline) {
  return as_outcome(perform({Verb::kMaintain}, deadline));
}

Result<void> CallSession::reopen(Time deadline) {
  return as_outcome(perform({Verb::kReopen}, deadline));
}

WrappingSession::WrappingSession(std::unique_ptr<Session> inner)
    : inner_(std::move(inner)), inner_powers_(powers_of(*inner_)) {
  offer_.put_if = inner_powers_.conditional_writes != nullptr;
  offer_.get_many = inner_powers_.reads_many != nullptr;
  if (inner_powers_.transactions != nullptr) {
    offer_.transactions = inner_powers_.transactions->kinds();
  }
  if (inner_powers_.methods != nullptr) offer_.methods = inner_powers_.methods->methods();
}

}  // namespace causalcheck
