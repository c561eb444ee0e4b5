// Transactions of the cascade: which topics clients write and read together.
#include <algorithm>

#include "harness/run/cascade/cascade.h"

namespace causalcheck {
namespace {

// Topics that belong together: few, so that who writes some of them meets who reads some of them.
constexpr std::uint32_t kRelated = 4;
// In a run that is checked for an isolation level, at least so many calls in 1000 are transactions.
constexpr std::uint32_t kIsolationPermille = 800;

// Steps that can show an anomaly of isolation: each of `topics` is read, written, or both. Writes
// come last and in one order, so that transactions do not deadlock on them.
std::vector<TransactionCall::Step> draw_conflicting(Choices& choices,
                                                    const std::vector<TopicId>& topics,
                                                    bool may_read_then_write) {
  // The first topic is written and the second one read in any case.
  std::vector<TransactionCall::Step> steps;
  std::vector<TopicId> written;
  for (std::size_t i = 0; i < topics.size(); ++i) {
    const bool writes = i == 0 || ((i > 1 || may_read_then_write) && choices.next(4) == 3);
    const bool reads = !writes || i == 1 || (may_read_then_write && choices.next(4) != 3);
    if (reads) steps.push_back({topics[i], false, false, {}});
    if (writes) written.push_back(topics[i]);
  }
  std::sort(written.begin(), written.end());
  for (const TopicId topic : written) steps.push_back({topic, true, false, {}});
  return steps;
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
std::vector<TransactionCall::Step> Cascade::draw_steps(Client& client) const {
  const TransactionKinds kinds = client.powers.transactions->kinds();
  const std::vector<TopicId> topics = draw_related(client, client.choices->next(plan_->topics));
  if (checks_isolation_ && kinds.both && client.reads && client.choices->next(8) != 7) {
    return draw_conflicting(*client.choices, topics, kinds.read_then_write);
  }
  const auto count = static_cast<std::uint32_t>(topics.size());
  std::uint32_t reads = 0;
  if (kinds.both && client.reads && (!kinds.writes || client.choices->next(3) == 2)) {
    reads = 1 + client.choices->next(count - 1);
  }
  std::vector<TransactionCall::Step> steps;
  for (std::uint32_t i = 0; i < count; ++i) {
    const bool writes = i >= reads;
    steps.push_back({topics[i], writes, writes && draws_delete(client), {}});
  }
  return steps;
}

void Cascade::publish_together(Worker& worker) {
  Client& client = *worker.client;
  const TransactionCall call = recorder_.begin_transaction(client.id, draw_steps(client));
  silent_rounds_ = 0;
  after_event();

  const std::uint32_t epoch = client.epoch;
  ++client.calls_open;
  const Result<std::vector<StepAnswer>> answer =
      calls_.transact(client.powers, topics_, call, deadline(client, times_.call_deadline));
  const bool fails = answer.has_error() && outcome_of(answer.error().code) == Outcome::kFail;
  for (std::size_t i = 0; !fails && i < call.steps.size(); ++i) {
    if (!call.steps[i].writes) continue;
    announce(client, call.steps[i].topic,
             answer.has_value() ? Result<Ack>((*answer)[i].ack) : answer.error());
  }
  if (epoch != client.epoch) return;  // the client that called is no more
  --client.calls_open;
  const std::vector<Observed> each = recorder_.complete_transaction(call, answer);
  if (answer.has_error() && !fails) client.reconnects = true;
  for (std::size_t i = 0; fails && client.reads && i < call.steps.size(); ++i) {
    client.views[call.steps[i].topic].looks = true;
  }
  if (fails && client.reads) rouse(client.main);
  for (const Observed& observed : each) {
    if (observed.unknown) client.reconnects = true;
    if (running()) answer_news(client, observed);
  }
  settle(client);
}

// Reads `first` and topics that belong to it as of one moment.
Observed Cascade::read_together(Client& client, TopicId first) {
  const std::uint32_t epoch = client.epoch;
  const std::vector<TopicId> topics = draw_related(client, first);
  std::vector<TransactionCall::Step> steps;
  for (const TopicId topic : topics) {
    client.views[topic].begin_look();
    steps.push_back({topic, false, false, {}});
  }
  const TransactionCall call = recorder_.begin_transaction(client.id, std::move(steps));
  ++client.calls_open;
  const Result<std::vector<StepAnswer>> answer =
      calls_.transact(client.powers, topics_, call, deadline(client, times_.call_deadline));
  if (epoch != client.epoch) return {};
  --client.calls_open;
  return taken_together(client, topics, recorder_.complete_transaction(call, answer));
}

}  // namespace causalcheck
