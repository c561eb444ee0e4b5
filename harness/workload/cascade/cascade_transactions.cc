// Transactions of the cascade: which topics clients write and read together.
#include <algorithm>

#include "harness/workload/cascade/cascade.h"

namespace causalcheck {
namespace {

// Topics that belong together: few, so that who writes some of them meets who reads some of them.
constexpr std::uint32_t kRelated = 4;
// In a run that is checked for an isolation level, at least so many calls in 1000 are transactions.
constexpr std::uint32_t kIsolationPermille = 800;

// Steps that can show an anomaly of isolation: each of `topics` is read, written, or both. Writes
// come last and in one order, so that transactions do not deadlock on them.
void draw_conflicting(Choices& choices, const std::vector<TopicId>& topics,
                      bool may_read_then_write, ClientCall& made) {
  // The first topic is written and the second one read in any case.
  std::vector<TopicId> written;
  for (std::size_t i = 0; i < topics.size(); ++i) {
    const bool writes = i == 0 || ((i > 1 || may_read_then_write) && choices.next(4) == 3);
    const bool reads = !writes || i == 1 || (may_read_then_write && choices.next(4) != 3);
    if (reads) made.add(topics[i]);
    if (writes) written.push_back(topics[i]);
  }
  std::sort(written.begin(), written.end());
  for (const TopicId topic : written) made.add(topic, StepAction::kPut);
}

// Steps in any order, with a topic in several. The writes still take their topics in one order.
void draw_in_any_order(Choices& choices, const std::vector<TopicId>& topics, ClientCall& made) {
  constexpr std::uint32_t kStepsMax = 6;
  const auto count = static_cast<std::uint32_t>(topics.size());
  const std::uint32_t steps = 2 + choices.next(kStepsMax - 1);
  const std::uint32_t sure_write = choices.next(steps);
  std::vector<TopicId> written;
  for (std::uint32_t i = 0; i < steps; ++i) {
    const TopicId topic = topics[choices.next(count)];
    const bool writes = i == sure_write || choices.next(5) >= 3;
    made.add(topic, writes ? StepAction::kPut : StepAction::kGet);
    if (writes) written.push_back(topic);
  }
  std::sort(written.begin(), written.end());
  auto next = written.begin();
  for (CallStep& step : made.call.steps) {
    if (step.action == StepAction::kPut) step.topic_id = *next++;
  }
}

}  // namespace

// Whether the next publish or read is a transaction.
bool Cascade::begins_transaction(Client& client, bool is_publish) {
  if (plan_->topics < 2 || client.powers.transactions == nullptr) return false;
  const TransactionKinds kinds = client.powers.transactions->kinds();
  const bool can = is_publish ? kinds.writes || (kinds.both && client.reads) : kinds.reads;
  const std::uint32_t least = checks_isolation_ ? kIsolationPermille : 0;
  return can && client.choices->chance(std::max(least, power_use_.transaction_permille));
}

// A deleted key has no version for a later write to conflict with: PostgreSQL's snapshot isolation,
// for one, is of rows and not of keys. So runs that check an isolation level delete nothing.
bool Cascade::draws_delete(Client& client) const {
  return client.choices->chance(plan_->workload.delete_permille) &&
         deletes_of(declared_) != Deletes::kNone && !checks_isolation_;
}

// Two to four related topics, `first` in front.
std::vector<TopicId> Cascade::draw_related(Client& client, TopicId first) const {
  const std::uint32_t size = std::min(kRelated, plan_->topics);
  const TopicId begin = std::min(first / kRelated * kRelated, plan_->topics - size);
  const std::uint32_t count = 2 + client.choices->next(size - 1);
  std::vector<TopicId> topics;
  for (std::uint32_t i = 0; i < count; ++i) topics.push_back(begin + (first - begin + i) % size);
  return topics;
}

// Writes related topics together; where the store can, the first of them may be read instead.
void Cascade::draw_steps(Client& client, ClientCall& made) const {
  const TransactionKinds kinds = client.powers.transactions->kinds();
  const std::vector<TopicId> topics = draw_related(client, client.choices->next(plan_->topics));
  if (checks_isolation_ && kinds.both && client.reads && client.choices->next(8) != 7) {
    // Two writes of one transaction may get the same revision.
    const bool may_repeat = kinds.any_order && declared_.promises.slots == Slots::kNone;
    if (may_repeat && client.choices->next(2) == 1) {
      return draw_in_any_order(*client.choices, topics, made);
    }
    return draw_conflicting(*client.choices, topics, kinds.read_then_write, made);
  }
  const auto count = static_cast<std::uint32_t>(topics.size());
  std::uint32_t reads = 0;
  if (kinds.both && client.reads && (!kinds.writes || client.choices->next(3) == 2)) {
    reads = 1 + client.choices->next(count - 1);
  }
  for (std::uint32_t i = 0; i < count; ++i) {
    made.add(topics[i], i < reads              ? StepAction::kGet
                        : draws_delete(client) ? StepAction::kDelete
                                               : StepAction::kPut);
  }
}

void Cascade::publish_together(Worker& worker) {
  Client& client = *worker.client;
  ClientCall made{.client = client.id, .call = {Verb::kTransact}};
  draw_steps(client, made);
  recorder_.begin_call(made);
  silent_rounds_ = 0;
  after_event();

  const std::uint32_t epoch = client.epoch;
  const SmallList<CallStep>& steps = made.call.steps;
  ++client.calls_open;
  Result<Reply> reply =
      calls_.perform(*client.session, client.powers, made, deadline(client, times_.call_deadline));
  const bool fails = reply.has_error() && outcome_of(reply.error().code) == Outcome::kFail;
  for (std::size_t i = 0; !fails && i < steps.size(); ++i) {
    if (steps[i].action == StepAction::kGet) continue;
    announce(client, steps[i].topic_id, reply.has_value() ? &reply->items[i].ack : nullptr);
  }
  if (epoch != client.epoch) return;  // the client that called is no more
  --client.calls_open;
  std::vector<Observed> each;
  recorder_.complete_call(made, reply, &each);
  if (reply.has_error() && !fails) client.reconnects = true;
  for (std::size_t i = 0; fails && client.reads && i < steps.size(); ++i) {
    client.views[steps[i].topic_id].looks = true;
  }
  if (fails && client.reads) rouse(client.main);
  for (const Observed& observed : each) {
    if (observed.unknown) client.reconnects = true;
    if (running()) answer_news(client, observed);
  }
  settle(client);
}

}  // namespace causalcheck
