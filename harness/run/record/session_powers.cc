#include "harness/run/record/session_powers.h"

#include <string>
#include <utility>

namespace causalcheck {
namespace {

Message message_in(const CallStep& step) {
  return {step.topic, step.payload, step.action == StepAction::kDelete};
}

std::vector<std::string_view> topics_in(const Call& call) {
  std::vector<std::string_view> topics;
  for (const CallStep& step : call.steps) topics.push_back(step.topic);
  return topics;
}

std::vector<TransactionStep> transaction_in(const Call& call) {
  std::vector<TransactionStep> steps;
  for (const CallStep& step : call.steps) {
    steps.push_back({step.topic, {}});
    if (step.action != StepAction::kGet) steps.back().write = message_in(step);
  }
  return steps;
}

void add_to(Reply& reply, const Ack& ack) { reply.items.add().ack = ack; }
void add_to(Reply& reply, std::optional<Entry>& entry) {
  reply.items.add().entry = std::move(entry);
}
void add_to(Reply& reply, StepAnswer& step) {
  reply.items.add() = {std::move(step.entry), step.ack};
}
void add_to(Reply& reply, Notified& last) {
  for (Entry& entry : last.earlier) reply.items.add().entry = std::move(entry);
  if (last.any) add_to(reply, last.entry);
}
void add_to(Reply& reply, std::vector<Delivered>& messages) {
  reply = reply_with(std::move(messages));
}
template <class Item>
void add_to(Reply& reply, std::vector<Item>& items) {
  for (Item& item : items) add_to(reply, item);
}

template <class Answer>
Result<Reply> reply_from(Result<Answer>&& answer) {
  Result<Reply> reply;
  if (answer.has_error()) {
    reply = std::move(answer).error();
  } else if constexpr (!std::is_void_v<Answer>) {
    add_to(*reply, *answer);
  }
  return reply;
}

class NoSession final : public Session {
  Result<Ack> commit(const Message&, Time) override { return refusal(); }
  Result<std::optional<Entry>> poll(std::string_view, Time) override { return refusal(); }
  Result<std::vector<Delivered>> receive(Time) override { return refusal(); }
  static Error refusal() { return Error(ErrorCode::kUnavailable, "not sent: there is no session"); }
};

}  // namespace

Session& no_session() {
  static NoSession none;
  return none;
}

Reply reply_with(std::vector<Delivered> messages) {
  Reply reply;
  std::vector<std::string>& topics = reply.topics.emplace();
  for (Delivered& message : messages) {
    topics.push_back(std::move(message.topic));
    reply.items.add().entry = std::move(message.entry);
  }
  return reply;
}

bool SessionPowers::offers(Verb verb) const {
  if (const std::optional<Method> method = row_of(verb).method) return has(*method);
  if (verb == Verb::kPutIf) return conditional_writes != nullptr;
  if (verb == Verb::kGetMany) return reads_many != nullptr;
  return verb != Verb::kTransact || transactions != nullptr;
}

Result<Reply> perform_by_method(Session& session, const SessionPowers& powers, const Call& call,
                                Time deadline) {
  if (!powers.offers(call.verb)) {
    return Error(ErrorCode::kUnavailable,
                 "not sent: this session has no " + std::string(row_of(call.verb).name));
  }
  const CallStep& step = call.steps[0];
  switch (call.verb) {
    case Verb::kPut:
    case Verb::kDelete:
      return reply_from(session.commit(message_in(step), deadline));
    case Verb::kPutIf:
      return reply_from(
          powers.conditional_writes->commit_if(message_in(step), call.expected, deadline));
    case Verb::kPutExpiring:
      return reply_from(powers.methods->commit_expiring(message_in(step), call.ttl, deadline));
    case Verb::kGet:
      return reply_from(session.poll(step.topic, deadline));
    case Verb::kGetMany:
      return reply_from(powers.reads_many->poll_all(topics_in(call), deadline));
    case Verb::kList:
      return reply_from(powers.methods->list(topics_in(call), deadline));
    case Verb::kTransact:
      return reply_from(powers.transactions->transact(transaction_in(call), deadline));
    case Verb::kReceive:
      return reply_from(session.receive(deadline));
    case Verb::kSubscribe:
      return reply_from(powers.methods->subscribe(topics_in(call), deadline));
    case Verb::kNotified:
      return reply_from(powers.methods->notified(step.topic, deadline));
    case Verb::kMaintain:
      return reply_from(powers.methods->maintain(deadline));
    case Verb::kInvoke:
      return Error(ErrorCode::kUnavailable, "not sent: this store is not served as a table");
    case Verb::kReopen:
      break;
  }
  return reply_from(powers.methods->reopen(deadline));
}

}  // namespace causalcheck
