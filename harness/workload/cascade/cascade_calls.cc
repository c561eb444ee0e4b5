// What a client of the cascade calls, and what it makes of the answers.
#include <algorithm>
#include <array>
#include <utility>

#include "harness/run/subscriptions.h"
#include "harness/store/simulated.h"
#include "harness/workload/cascade/cascade.h"

namespace causalcheck {
namespace {

// A reader that gets one error after another waits for somebody to publish.
constexpr std::uint32_t kErrorsInRowMax = 5;
constexpr Time kErrorPause = std::chrono::microseconds(100);  // doubled after each error
// Chance in 1000 that a client reads a topic after its own publish there was acknowledged, when
// nobody else gives it a reason to. Low: an own message is an event, and teaches least.
constexpr std::uint32_t kReadOwnPermille = 100;
// Each one is a client of its own for the checker, whose tables grow with their number.
constexpr std::uint32_t kIncarnationsMax = 9;
constexpr std::uint32_t kBufferedMax = 3;
constexpr Time kOfflineLeast = std::chrono::microseconds(16);
constexpr std::uint32_t kOfflineDoublings = 7;
constexpr std::uint32_t kLastTries = 3;
// Chances in 1000, per publish, of what is a fault when the plan arms it.
constexpr std::uint32_t kOfflineFaultPermille = 40;
constexpr std::uint32_t kRestartFaultPermille = 20;
// Of the clients that know what a topic holds, so many in 1000 ask for nothing to be there.
constexpr std::uint32_t kAsksForNothingPermille = 100;

}  // namespace

Time Cascade::deadline(const Client& client, Time wait) const {
  return client.runtime->now() + wait;
}

void Cascade::owe(Client& client, std::uint32_t publishes) {
  client.owed += publishes;
  if (client.committers_used == 0) return rouse(client.main);
  for (std::uint32_t k = 0; k < client.committers_used && publishes > 0; ++k) {
    if (!client.committers[k].idle) continue;
    rouse(client.committers[k]);
    --publishes;
  }
}

void Cascade::begin_write(Client& client, ClientCall& write) {
  const TopicId topic = draw_topic(client);
  const bool is_delete = draws_delete(client);
  write.client = client.id;
  write.add(topic, is_delete ? StepAction::kDelete : StepAction::kPut);
  write.condition = draw_condition(client, topic, is_delete);
  if (!is_delete) write.value = draw_value(client);
  write.variant = draw_variant(client, write);
  write.call.verb = write.variant.via != Via::kPlain          ? Verb::kPutExpiring
                    : write.condition.message != kNoCondition ? Verb::kPutIf
                    : is_delete                               ? Verb::kDelete
                                                              : Verb::kPut;
  recorder_.begin_call(write);
  silent_rounds_ = 0;
  after_event();
}

Held Cascade::draw_condition(Client& client, TopicId topic, bool is_delete) {
  if (client.powers.conditional_writes == nullptr ||
      !client.choices->chance(power_use_.conditional_permille)) {
    return {};
  }
  const Held held = recorder_.held(client.id, topic);
  const bool knows_a_message = held.message != kNothing && held.message != kNoCondition;
  // Nobody deletes on condition that there is nothing to delete.
  if (is_delete) return knows_a_message ? held : Held{};
  if (!knows_a_message || client.choices->chance(kAsksForNothingPermille)) return {kNothing};
  return held;
}

// What the workload says, or more where it is an armed fault.
std::uint32_t Cascade::chance_of(FaultKind kind, std::uint32_t workload) const {
  if (faults_ == nullptr || !faults_->arms(kind)) return workload;
  return std::max(workload,
                  kind == FaultKind::kOffline ? kOfflineFaultPermille : kRestartFaultPermille);
}

void Cascade::publish(Worker& worker) {
  Client& client = *worker.client;
  const Workload& workload = plan_->workload;
  if (client.powers.methods != nullptr && keeps_up(client)) return;
  --client.owed;
  ClientCall write;
  if (client.choices->chance(chance_of(FaultKind::kOffline, workload.offline_permille))) {
    publish_offline(worker);
  } else if (client.incarnation < kIncarnationsMax &&
             client.choices->chance(
                 chance_of(FaultKind::kRestartClient, workload.restart_permille))) {
    // A crash comes before the answer or after it.
    const bool answer_is_lost = client.choices->next(2) == 1;
    const std::uint32_t epoch = client.epoch;
    begin_write(client, write);
    commit(worker, write, answer_is_lost);
    if (epoch == client.epoch && client.may_call()) restart(client);
  } else if (begins_transaction(client, true)) {
    publish_together(worker);
  } else {
    begin_write(client, write);
    commit(worker, write, false);
  }
  if (running() && workload.leave_permille > 0 && may_leave(client) &&
      client.choices->chance(workload.leave_permille)) {
    client.leaves = true;
    settle(client);
  }
}

// The client publishes a few messages while it is cut off, and they go out in order afterwards.
void Cascade::publish_offline(Worker& worker) {
  Client& client = *worker.client;
  std::array<ClientCall, kBufferedMax> calls{};
  const std::uint32_t count = 1 + client.choices->next(kBufferedMax);
  std::uint32_t buffered = 0;
  client.offline = client.flushing = true;
  std::optional<std::size_t> window;
  if (faults_ != nullptr && faults_->arms(FaultKind::kOffline)) {
    window = faults_->began(FaultKind::kOffline, recorder_.history().clients[client.id]);
  }
  while (buffered < count && (buffered == 0 || running())) begin_write(client, calls[buffered++]);
  const Time pause = kOfflineLeast * (1U << client.choices->next(kOfflineDoublings));
  client.runtime->sleep_until(client.runtime->now() + pause);
  client.offline = false;
  if (window) faults_->ended(*window);
  rouse_all(client);
  const std::uint32_t epoch = client.epoch;
  for (std::uint32_t i = 0; i < buffered; ++i) {
    while (!client.may_call() && !client.gone) idle(worker);
    if (client.gone) {
      Result<Reply> never = Error(ErrorCode::kUnavailable, "never came online again");
      recorder_.complete_call(calls[i], never);
    } else if (client.epoch == epoch) {
      commit(worker, calls[i], false);
    }
  }
  client.flushing = false;
  rouse_all(client);
}

void Cascade::commit(Worker& worker, const ClientCall& write, bool answer_is_lost) {
  Client& client = *worker.client;
  const std::uint32_t epoch = client.epoch;
  const TopicId topic = write.call.steps[0].topic_id;
  ++client.calls_open;
  Result<Reply> reply = calls_.perform(*client.session, client.powers, write,
                                       deadline(client, times_.call_deadline), client.runtime);
  const bool fails = reply.has_error() && outcome_of(reply.error().code) == Outcome::kFail;
  if (!fails && plan_->program.empty()) {
    if (writes_on(client, topic)) {
      owe(client, 1);
    } else {
      announce(client, topic, reply.has_value() ? &reply->items[0].ack : nullptr);
    }
  }
  if (epoch != client.epoch) return;  // the client that called is no more
  --client.calls_open;
  if (!answer_is_lost) {
    recorder_.complete_call(write, reply);
    if (reply.has_error() && !fails) client.reconnects = true;
    if (fails && write.call.verb == Verb::kPutIf && client.reads) {
      client.views[topic].looks = true;
      rouse(client.main);
    }
  }
  settle(client);
}

// Something may be new on `topic` for everybody else. `ack` is null if the outcome is unknown.
void Cascade::announce(Client& client, TopicId topic, const Ack* ack) {
  const bool latest = declared_.promises.reads == Reads::kLatest;
  const bool has_slot = latest && ack != nullptr && ack->slot.has_value();
  for (std::uint32_t i = 0; i < plan_->clients; ++i) {
    Client& other = clients_[i];
    if (other.gone) continue;
    if (other.reads) {
      if (i == client.index && !client.choices->chance(kReadOwnPermille)) continue;
      CascadeView& view = other.views[topic];
      if (has_slot) {
        view.announced = std::max(view.announced, *ack->slot);
      } else {
        view.looks = true;
      }
      if (view.wants()) rouse(other.main);
    } else if (i != client.index && running() && other.session != nullptr &&
               client.choices->chance(plan_->workload.answer_permille / 2)) {
      // It answers what it will never see: half as often, so that it does not spend all the events.
      owe(other, 1);
    }
  }
}

std::optional<Observed> Cascade::read(Client& client, ClientCall& made, Time wait,
                                      std::vector<Observed>* each) {
  const std::uint32_t epoch = client.epoch;
  made.client = client.id;
  recorder_.begin_call(made);
  ++client.calls_open;
  Result<Reply> reply =
      calls_.perform(*client.session, client.powers, made, deadline(client, wait));
  if (epoch != client.epoch) return std::nullopt;
  --client.calls_open;
  return recorder_.complete_call(made, reply, each);
}

Observed Cascade::poll(Client& client, TopicId topic) {
  ClientCall made;
  made.add(topic);
  return read(client, made, times_.call_deadline).value_or(Observed{});
}

// One request for `count` topics from `first` on, in their order.
Observed Cascade::poll_several(Client& client, Verb verb, TopicId first, std::uint32_t count) {
  std::vector<TopicId> topics;
  topics.reserve(count);
  for (std::uint32_t i = 0; i < count; ++i) topics.push_back((first + i) % plan_->topics);
  return read_topics(client, verb, topics);
}

// Returns what the answers on `topics` taught of all. Who called looks after the first one itself.
Observed Cascade::read_topics(Client& client, Verb verb, const std::vector<TopicId>& topics) {
  ClientCall made{.call = {verb}};
  if (verb == Verb::kList) made.variant.via = Via::kListing;
  for (const TopicId topic : topics) {
    client.views[topic].begin_look();
    made.add(topic);
  }
  std::vector<Observed> each;
  Observed all = read(client, made, times_.call_deadline, &each).value_or(Observed{});
  for (std::size_t i = 1; i < each.size(); ++i) {
    CascadeView& view = client.views[topics[i]];
    view.looks = view.looks || each[i].failed;
    view.read = std::max(view.read, each[i].slot);
    all.news += each[i].news;
    all.own += each[i].own;
    all.failed = all.failed || each[i].failed;
    all.unknown = all.unknown || each[i].unknown;
  }
  return all;
}

Observed Cascade::receive(Client& client, Time wait) {
  ClientCall made{.call = {Verb::kReceive}};
  return read(client, made, wait).value_or(Observed{});
}

void Cascade::observe(Client& client, TopicId topic) {
  const std::uint32_t epoch = client.epoch;
  Observed observed;
  if (declared_.promises.reads == Reads::kFeed) {
    for (CascadeView& view : client.views) view.begin_look();
    observed = receive(client, times_.receive_wait);
  } else if (begins_transaction(client, false)) {
    observed = read_topics(client, Verb::kTransact, draw_related(client, topic));
  } else if (plan_->topics > 1 && client.powers.reads_many != nullptr &&
             client.choices->chance(power_use_.read_many_permille)) {
    const std::uint32_t more = client.choices->next(plan_->topics - 1);
    observed = poll_several(client, Verb::kGetMany, topic, 2 + more);
  } else if (draws_listing(client)) {
    const std::uint32_t more = client.choices->next(topics_in_use());
    observed = poll_several(client, Verb::kList, topic, 1 + more);
  } else {
    client.views[topic].begin_look();
    observed = poll(client, topic);
  }
  if (epoch != client.epoch) return;
  if (observed.unknown) client.reconnects = true;
  after_event();
  settle(client);
  if (!running() || epoch != client.epoch) return;
  if (observed.failed) {
    if (++client.errors_in_row >= kErrorsInRowMax) return;
    client.views[topic].looks = true;
    const Time pause = kErrorPause * (1U << client.errors_in_row);
    return client.runtime->sleep_until(client.runtime->now() + pause);
  }
  client.errors_in_row = 0;
  client.views[topic].read = std::max(client.views[topic].read, observed.slot);
  answer_news(client, observed);
  if (client.choices->chance(plan_->workload.reread_permille)) client.views[topic].looks = true;
  go_on_after_read(client);
}

// A client publishes for each message that is new to it.
void Cascade::answer_news(Client& client, const Observed& observed) {
  if (observed.news > 0) silent_rounds_ = 0;
  std::uint32_t answers = 0;
  for (std::uint32_t i = 0; client.writes && i < observed.news; ++i) {
    if (client.choices->chance(plan_->workload.answer_permille)) ++answers;
  }
  if (answers > 0) owe(client, answers);
}

// Does what had to wait until no call of the client is open. Backs off first if the call failed
// while the store recovers from a fault.
void Cascade::settle(Client& client) {
  if (simulation_ != nullptr && running()) simulation_->between_calls();
  if (const Time pause = monitor_.take_pause(); pause > Time::zero()) {
    client.runtime->sleep_until(client.runtime->now() + pause);
  }
  if (client.calls_open > 0 || client.session == nullptr || client.gone) return;
  if (client.leaves && !client.flushing) {
    recorder_.leave(client.id);
    client.gone = true;
    std::unique_ptr<Session> old = std::move(client.session);
    rouse_all(client);
    calls_.drop(std::move(old), deadline(client, times_.call_deadline));
  } else if (client.reconnects) {
    reconnect(client);
  }
}

void Cascade::reconnect(Client& client) {
  Result<ResumeToken> token =
      calls_.close(std::move(client.session), deadline(client, times_.call_deadline));
  client.token.reset();
  if (token.has_value()) client.token = std::move(*token);
  recorder_.new_session(client.id);
  if (!connect(client)) rouse_all(client);
}

// Opens a session; the client is gone when none is to be had.
bool Cascade::connect(Client& client) {
  std::string label = client.base;
  if (client.incarnation > 1) label += "~" + std::to_string(client.incarnation);
  const ClientInfo info{client.id, std::move(label), client.incarnation};
  auto opened = calls_.open_patiently(info, *client.runtime, client.token, times_.call_deadline);
  if (opened.has_value()) {
    subscribe_if_planned(*plan_, calls_, client.id, **opened, recorder_.history(),
                         times_.call_deadline);
    client.session = std::move(*opened);
    client.powers = powers_of(*client.session);
    if (declared_.promises.reads != Reads::kLatest)
      client.powers = {.methods = client.powers.methods, .calls = client.powers.calls};
    if (client.powers.methods != nullptr) could_.use = client.powers.methods->methods();
    could_.write_conditionally =
        could_.write_conditionally || client.powers.conditional_writes != nullptr;
    could_.read_many = could_.read_many || client.powers.reads_many != nullptr;
    could_.transact = could_.transact || client.powers.transactions != nullptr;
    if (client.powers.transactions != nullptr) {
      could_.transactions = client.powers.transactions->kinds();
    }
    client.reconnects = false;
    rouse_all(client);
    return true;
  }
  open_problem_ = opened.error().text;
  client.gone = true;
  return false;
}

// The client loses its state and comes back as somebody else. Its open calls are never answered.
void Cascade::restart(Client& client) {
  if (faults_ != nullptr && faults_->arms(FaultKind::kRestartClient)) {
    faults_->ended(
        faults_->began(FaultKind::kRestartClient, recorder_.history().clients[client.id]));
  }
  ++client.epoch;
  ++client.incarnation;
  client.retired.push_back(std::move(client.session));
  client.calls_open = client.owed = client.errors_in_row = 0;
  client.reconnects = false;
  client.token.reset();
  client.id = recorder_.add_client(client.base + "~" + std::to_string(client.incarnation));
  forget_views(client);
  if (!connect(client)) return rouse_all(client);
  if (running() && client.writes) owe(client, 1);
}

// Enough stay behind to publish and to observe each other.
bool Cascade::may_leave(const Client& client) const {
  if (client.gone || client.leaves || client.flushing) return false;
  std::uint32_t others = 0;
  for (std::uint32_t i = 0; i < plan_->clients; ++i) {
    const Client& other = clients_[i];
    if (i == client.index || other.gone || other.leaves) continue;
    if (other.reads && other.writes && other.session != nullptr) ++others;
  }
  return others >= 2;
}

void Cascade::last_reads(Client& client) {
  if (client.session == nullptr || client.gone) return;
  if (declared_.promises.reads == Reads::kFeed) return last_receives(client);
  for (TopicId topic = 0; topic < topics_in_use() && !client.gone; ++topic)
    last_poll(client, topic);
}

void Cascade::last_poll(Client& client, TopicId topic) {
  for (std::uint32_t i = 0; i < kLastTries && !client.gone; ++i) {
    const Observed observed = poll(client, topic);
    if (observed.unknown) client.reconnects = true;
    settle(client);
    if (!observed.failed) return;
  }
}

// Receives until one brings nothing. A feed that never ends is broken, and its run ends all the
// same.
void Cascade::last_receives(Client& client) {
  std::uint32_t errors = 0;
  const std::uint64_t calls_max = 2 * recorder_.history().messages.size() + plan_->topics + 100;
  for (std::uint64_t i = 0; i < calls_max && errors < kLastTries && !client.gone; ++i) {
    const Observed observed =
        receive(client, std::max(times_.final_receive_wait, declared_.lag_max));
    if (observed.unknown) client.reconnects = true;
    settle(client);
    if (observed.failed) {
      ++errors;
    } else if (observed.handed_over == 0) {
      return;
    }
  }
}

}  // namespace causalcheck
