#include "harness/run/replayer.h"

#include <algorithm>
#include <map>
#include <utility>

#include "harness/faults/long_fault_driver.h"
#include "harness/json/json_text.h"
#include "harness/run/agreement.h"
#include "harness/run/subscriptions.h"
#include "harness/text/refusal.h"

namespace causalcheck {
namespace {

// How often a client looks whether an operation of its own is over.
constexpr Time kTurnPollInterval = std::chrono::microseconds(50);
// And how often it is looked whether a turn has not come in time.
constexpr Time kLateInterval = std::chrono::milliseconds(2);
// A call that is slowed down at each step or message has about so many, at most.
constexpr std::uint32_t kStepsOfACall = 16;

// The clients' calls in `recorded`, with topics numbered as in `names`. A history that was read
// from a file numbers them by first use, so only the names tell which topic a call had.
Attempt<History> calls_by_topic_name(History recorded, const std::vector<std::string>& names) {
  std::map<std::string_view, TopicId> ids;
  for (TopicId id = 0; id < names.size(); ++id) ids.emplace(names[id], id);
  std::erase_if(recorded.operations, [](const Operation& o) { return o.is_drain(); });
  for (Operation& operation : recorded.operations) {
    const std::string& name = recorded.topics[operation.topic];
    const auto id = ids.find(name);
    if (id == ids.end()) {
      return Refusal::because("the recorded history uses " + shown(name) +
                              ", which is not a key of its plan; restore the plan's \"topics\", or "
                              "move the history away to run the plan alone");
    }
    operation.topic = id->second;
  }
  recorded.topics = names;
  return recorded;
}

}  // namespace

Replayer::Replayer(Backend& backend, Scheduler& scheduler, Recorder& recorder, CascadeTimes times,
                   Time step_limit)
    : backend_(backend),
      scheduler_(scheduler),
      recorder_(recorder),
      times_(times),
      step_limit_(step_limit),
      calls_(backend, scheduler) {}

std::optional<std::string> Replayer::run(const Plan& plan, const History& recorded,
                                         FaultInjector* faults, Steering* steering) {
  const Attempt<History> calls = calls_by_topic_name(recorded, recorder_.history().topics);
  if (!calls) return calls.error().text;
  plan_ = &plan;
  steering_ = steering;
  faults_ = faults;
  events_ = plan.events;
  calls_.begin(faults);
  prepare(plan, *calls);
  run_to_end([this] { scheduler_.run(); }, [this] { end_sessions(); });
  return failure_;
}

void Replayer::prepare(const Plan& plan, const History& recorded) {
  declared_ = backend_.declare();
  nodes_ = backend_.nodes();
  topics_ = recorder_.history().topics;
  plan_clients_ = plan.clients;
  known_ = plan.clients;
  cursor_ = 0;
  early_ = 0;
  keeping_time_ = 0;
  moved_at_ = Time::zero();
  waiting_.clear();
  failure_.reset();
  clients_.clear();
  for (ClientId id = 0; id < recorded.clients.size(); ++id) {
    const std::string& label = recorded.clients[id];
    const std::size_t mark = label.find('~');
    Client& client = clients_.emplace_back();
    client.info = {id, label, 1};
    std::uint32_t base = id;
    if (mark != std::string::npos) {
      client.info.incarnation = static_cast<std::uint32_t>(std::stoul(label.substr(mark + 1)));
      const auto found =
          std::find(recorded.clients.begin(), recorded.clients.end(), label.substr(0, mark));
      base = static_cast<std::uint32_t>(found - recorded.clients.begin());
    }
    base = std::min(base, plan.clients - 1);
    const std::int32_t offset =
        base < plan.clock_offsets_ms.size() ? plan.clock_offsets_ms[base] : 0;
    client.index = base;
    client.runtime = &scheduler_.runtime_of(base, std::chrono::milliseconds(offset));
  }
  writes_end_ = 0;
  for (const Operation& o : recorded.operations) {
    if (o.is_write()) writes_end_ = std::max(writes_end_, o.end == kNever ? o.start : o.end);
  }
  caught_up_at_.reset();
  read_acts(recorded);
  read_plan(plan);
  find_effects();
  put_in_order();
  lanes_left_ = lanes_.size();
  for (Lane& lane : lanes_) {
    const Client& client = clients_[lane.client];
    scheduler_.spawn(client.index, client.info.label, [this, &lane] { work(lane); });
  }
  Runtime& runtime = scheduler_.runtime_of(plan_clients_, Time::zero());
  scheduler_.spawn(plan_clients_, "replay", [this, &runtime] { watch_order(runtime); });
}

// Takes the recording apart: reads of one receive are one act, and acts that overlap get lanes of
// their own.
void Replayer::read_acts(const History& recorded) {
  std::vector<Act> acts;
  const bool feed = declared_.promises.reads == Reads::kFeed;
  std::vector<std::optional<std::size_t>> last_read(recorded.clients.size());  // places in acts
  std::map<std::uint32_t, std::size_t> transactions;                           // the same
  for (const Operation& operation : recorded.operations) {
    const bool is_write = operation.is_write();
    Act act;
    act.kind = is_write ? Act::Kind::kWrite : feed ? Act::Kind::kReceive : Act::Kind::kPoll;
    act.client = operation.client;
    act.session = operation.session;
    act.topic = operation.topic;
    act.is_delete = operation.is_delete;
    act.slot = operation.slot;
    act.message = operation.message;
    act.expected = operation.expected;
    act.start = operation.start;
    act.end = operation.end;
    act.messages = operation.message != kNothing || operation.undecodable ? 1 : 0;
    if (operation.transaction != 0) {
      act.steps.push_back({act.topic, is_write, is_write && act.is_delete, {}});
      const auto [at, is_first] = transactions.try_emplace(operation.transaction, acts.size());
      if (is_first) {
        acts.push_back(act);
        continue;
      }
      Act& whole = acts[at->second];
      whole.steps.push_back(act.steps.front());
      if (is_write) whole.kind = Act::Kind::kWrite;
      if (!is_write) whole.others.push_back({act.topic, act.message});
      whole.end = std::max(whole.end, act.end);
      continue;
    }
    if (is_write) {
      acts.push_back(act);
      continue;
    }
    std::optional<std::size_t>& last = last_read[act.client];
    Act* const before = last ? &acts[*last] : nullptr;
    if (act.kind == Act::Kind::kPoll && before != nullptr && before->start == act.start) {
      // One request for several topics is a read of each with one call.
      before->others.push_back({act.topic, act.message});
      before->end = std::max(before->end, act.end);
      continue;
    }
    if (act.kind == Act::Kind::kReceive && before != nullptr && before->session == act.session) {
      // One that brought nothing is a read of each topic with one call; one that brought more than
      // one message is reads that follow on each other.
      const bool same_call = before->start == act.start;
      const bool follows_on =
          before->messages > 0 && act.messages > 0 && before->end + 1 == act.start;
      if (same_call || follows_on) {
        before->end = act.end;
        before->messages += act.messages;
        before->message = act.message;
        continue;
      }
    }
    last = acts.size();
    acts.push_back(act);
  }
  for (const std::optional<std::size_t>& last : last_read) {
    if (last) acts[*last].is_last_read = true;
  }
  for (const Leave& leave : recorded.leaves) {
    Act act;
    act.kind = Act::Kind::kLeave;
    act.client = leave.client;
    act.session = 0;
    act.start = act.end = leave.at;
    acts.push_back(act);
  }
  std::sort(acts.begin(), acts.end(), [](const Act& a, const Act& b) { return a.start < b.start; });
  lanes_.clear();
  for (Act& act : acts) {
    const auto lane = std::find_if(lanes_.begin(), lanes_.end(), [&act](const Lane& candidate) {
      return candidate.client == act.client && candidate.acts.back().end < act.start;
    });
    Lane& into = lane != lanes_.end() ? *lane : lanes_.emplace_back();
    into.client = act.client;
    into.acts.push_back(act);
  }
}

void Replayer::read_plan(const Plan& plan) {
  calls_planned_ = threads_ != nullptr && !plan.calls.empty();
  std::uint32_t longest = 0;
  for (Lane& lane : lanes_) {
    for (Act& act : lane.acts) {
      const auto call =
          std::lower_bound(plan.calls.begin(), plan.calls.end(), act.start,
                           [](const PlannedCall& one, Position start) { return one.at < start; });
      if (call == plan.calls.end() || call->at != act.start) continue;
      act.planned = *call;
      const CallDelays& d = call->delays;
      longest = std::max(longest, d.pause_us + d.hold_us + kStepsOfACall * (d.slow_us + d.lag_us));
    }
  }
  patience_ = step_limit_ + std::chrono::microseconds(longest);
  if (faults_ != nullptr && faults_->long_fault() != nullptr) {
    patience_ += faults_->long_fault()->call_limit() + CheckedBackend::kGrace;
  }
}

// Says for each act that overlaps others what it came after.
void Replayer::find_effects() {
  std::vector<const Act*> writes;
  for (const Lane& lane : lanes_) {
    for (const Act& act : lane.acts) {
      if (act.kind == Act::Kind::kWrite && act.end != kNever) writes.push_back(&act);
    }
  }
  for (Lane& lane : lanes_) {
    for (Act& act : lane.acts) {
      act.effect_after = act.start;
      // Then its delays say when it is made.
      if (act.planned.delays.hold_us > 0 || act.planned.delays.slow_us > 0) continue;
      for (const Act* write : writes) {
        const bool is_read = act.kind != Act::Kind::kWrite;
        const bool lies_below = !is_read && write->topic == act.topic && act.slot != kNoSlot &&
                                write->slot != kNoSlot && write->slot < act.slot;
        const auto shows = [write](MessageId message) {
          return message != kNothing && write->message == message;
        };
        const bool was_read =
            is_read && (shows(act.message) ||
                        std::any_of(act.others.begin(), act.others.end(),
                                    [&](const Act::Read& other) { return shows(other.message); }));
        if ((!lies_below && !was_read) || write->end > act.end) continue;
        act.effect_after = std::max(act.effect_after, write->end);
      }
    }
  }
}

void Replayer::put_in_order() {
  std::vector<std::pair<Position, std::size_t*>> places;
  for (Lane& lane : lanes_) {
    for (Act& act : lane.acts) {
      places.emplace_back(act.start, &act.begins);
      if (act.end != kNever && act.end != act.start) places.emplace_back(act.end, &act.ends);
    }
  }
  std::sort(places.begin(), places.end());
  for (std::size_t i = 0; i < places.size(); ++i) *places[i].second = i;
  for (Lane& lane : lanes_) {
    for (Act& act : lane.acts) {
      const auto after = std::upper_bound(
          places.begin(), places.end(), act.effect_after,
          [](Position position, const auto& place) { return position < place.first; });
      act.calls = static_cast<std::size_t>(after - places.begin());
    }
  }
  done_.assign(places.size(), false);
}

void Replayer::work(Lane& lane) {
  for (const Act& next : lane.acts) {
    act(next, *clients_[lane.client].runtime);
    if (steering_ != nullptr)
      steering_->after_call(clients_[lane.client].info.label, next.planned.delays);
    if (failure_) break;
  }
  if (--lanes_left_ > 0) return;
  if (!failure_) return drain();
  if (faults_ != nullptr) faults_->stop();
}

// The call has begun: waits until it is to be sent.
void Replayer::hold_back(Client& client, const Act& act) {
  await(act.calls);
  if (act.start > writes_end_) let_replicas_catch_up(*client.runtime);
  if (const std::uint32_t hold = act.planned.delays.hold_us; hold > 0) {
    client.runtime->sleep_until(client.runtime->now() + std::chrono::microseconds(hold));
  }
  if (calls_planned_) threads_->plan_call(act.planned);
}

// A call is made no earlier after the long fault than it was recorded.
void Replayer::keep_time(const Act& act, Runtime& runtime) {
  if (faults_ == nullptr || faults_->long_fault() == nullptr) return;
  ++keeping_time_;
  faults_->long_fault()->await(act.planned.due_ms, runtime);
  --keeping_time_;
  moved_at_ = clients_time();
}

// Nobody is late while the harness restarts a server.
Time Replayer::clients_time() const {
  return scheduler_.now() - (threads_ == nullptr ? Time::zero() : threads_->excused());
}

// Waits until all that stands before `place` is done. Whoever does the last of it wakes us: looking
// for it from time to time would be too slow for what a server does within microseconds.
void Replayer::await(std::size_t place) {
  while (cursor_ < place) {
    const FiberId self = scheduler_.current();
    waiting_.push_back({place, self});
    scheduler_.park("its turn in the recorded order");
    std::erase_if(waiting_, [self](const Waiting& one) { return one.fiber == self; });
  }
}

void Replayer::wake_whose_turn_came() {
  for (const Waiting& one : waiting_) {
    if (one.place <= cursor_) scheduler_.wake(one.fiber);
  }
}

void Replayer::done(std::size_t place) {
  done_[place] = true;
  if (place != cursor_) return;
  while (cursor_ < done_.size() && done_[cursor_]) ++cursor_;
  moved_at_ = clients_time();
  wake_whose_turn_came();
}

// Lets the first in line go on where a turn does not come in time.
void Replayer::watch_order(Runtime& runtime) {
  while (lanes_left_ > 0) {
    runtime.sleep_until(runtime.now() + kLateInterval);
    const auto first =
        std::min_element(waiting_.begin(), waiting_.end(),
                         [](const Waiting& a, const Waiting& b) { return a.place < b.place; });
    if (first == waiting_.end() || first->place <= cursor_) continue;
    if (keeping_time_ > 0 || clients_time() - moved_at_ < patience_) continue;
    ++early_;
    for (std::size_t i = cursor_; i < first->place; ++i) done_[i] = true;
    cursor_ = first->place;
    moved_at_ = clients_time();
    wake_whose_turn_came();
  }
}

void Replayer::act(const Act& act, Runtime& runtime) {
  Client& client = clients_[act.client];
  if (act.kind == Act::Kind::kLeave) {
    await(act.begins);
    while (known_ <= act.client) recorder_.add_client(clients_[known_++].info.label);
    recorder_.leave(act.client);
    done(act.begins);
    return calls_.drop(std::move(client.session), runtime.now() + times_.call_deadline);
  }
  // The first session opens before its turn: that takes time, and is not recorded.
  if (client.number == 0 && !client.connects) connect(client, act.session);
  await(act.begins);
  keep_time(act, runtime);
  if (const std::uint32_t pause = act.planned.delays.pause_us; pause > 0) {
    runtime.sleep_until(runtime.now() + std::chrono::microseconds(pause));
  }
  if (steering_ != nullptr) steering_->before_call(client.info.label, act.planned.delays);
  const bool ready = be_ready(client, act);
  while (known_ <= act.client) recorder_.add_client(clients_[known_++].info.label);
  if (!ready) {
    if (!failure_) {
      failure_ = "no session for client " + client.info.label + ": " + open_problem_;
    }
    return;
  }
  if (!act.steps.empty()) return transact(client, act);
  switch (act.kind) {
    case Act::Kind::kWrite:
      return write(client, act);
    case Act::Kind::kPoll:
      return act.others.empty() && act.planned.variant.via != Via::kListing
                 ? poll(client, act)
                 : poll_several(client, act);
    case Act::Kind::kReceive:
      return receive(client, act);
    case Act::Kind::kLeave:
      return;
  }
}

bool Replayer::may_call(const Client& client, const Act& act) const {
  if (client.connects) return false;
  const std::uint32_t open = client.commits_open + client.reads_open;
  if (act.session > client.number || client.session == nullptr) return open == 0;
  if (declared_.concurrency == Concurrency::kNone) return open == 0;
  return act.kind == Act::Kind::kWrite ? client.commits_open == 0 : client.reads_open == 0;
}

// Until the client may make this call, on the session it was made on. Counts the call as open.
bool Replayer::be_ready(Client& client, const Act& act) {
  while (!may_call(client, act))
    client.runtime->sleep_until(client.runtime->now() + kTurnPollInterval);
  if (act.session > client.number || client.session == nullptr) {
    connect(client, act.session);
    if (client.session == nullptr) return false;
  }
  ++(act.kind == Act::Kind::kWrite ? client.commits_open : client.reads_open);
  return true;
}

void Replayer::connect(Client& client, std::uint32_t number) {
  client.connects = true;
  const Time until = client.runtime->now() + times_.call_deadline;
  const bool again = client.session != nullptr;
  if (again) {
    Result<ResumeToken> token = calls_.close(std::move(client.session), until);
    client.token.reset();
    if (token.has_value()) client.token = std::move(*token);
  }
  Result<std::unique_ptr<Session>> opened =
      calls_.open_patiently(client.info, *client.runtime, client.token, times_.call_deadline);
  if (again) recorder_.new_session(client.info.id);
  if (opened.has_value()) {
    subscribe_if_planned(*plan_, calls_, client.info.id, **opened, recorder_.history(),
                         times_.call_deadline);
  }
  client.number = number;
  client.connects = false;
  if (opened.has_value()) {
    client.session = std::move(*opened);
    client.powers = powers_of(*client.session);
  } else {
    open_problem_ = opened.error().text;
  }
}

void Replayer::write(Client& client, const Act& act) {
  // A client asks for what it was shown, which may be another message this time.
  Held condition{act.expected};
  if (act.expected != kNothing && act.expected != kNoCondition) {
    condition = recorder_.held(act.client, act.topic);
  }
  WriteCall call =
      recorder_.begin_write(act.client, act.topic, act.is_delete, condition, act.planned.value);
  call.variant = act.planned.variant;
  recorder_.note_variant(call.operation, call.variant);
  done(act.begins);
  after_event();
  hold_back(client, act);
  const Result<Ack> answer =
      calls_.commit(*client.session, client.powers, topics_[call.topic], call,
                    client.runtime->now() + times_.call_deadline, client.runtime);
  --client.commits_open;
  if (act.end == kNever) return;  // its answer never reached the client
  await(act.ends);
  recorder_.complete_write(call.operation, answer);
  done(act.ends);
}

void Replayer::poll(Client& client, const Act& act) {
  const OperationIndex operation = recorder_.begin_read(act.client, act.topic);
  done(act.begins);
  after_event();
  hold_back(client, act);
  const Result<std::optional<Entry>> answer = calls_.poll(
      *client.session, topics_[act.topic], operation, client.runtime->now() + times_.call_deadline);
  --client.reads_open;
  if (act.end == kNever) return;
  await(act.ends);
  static_cast<void>(recorder_.complete_read(operation, answer));
  after_event();
  done(act.ends);
}

void Replayer::poll_several(Client& client, const Act& act) {
  std::vector<TopicId> topics{act.topic};
  std::vector<std::string_view> names{topics_[act.topic]};
  for (const Act::Read& other : act.others) {
    topics.push_back(other.topic);
    names.push_back(topics_[other.topic]);
  }
  const ReadCalls calls = recorder_.begin_reads(act.client, topics);
  recorder_.note_variant(calls.first, act.planned.variant);
  done(act.begins);
  after_event();
  hold_back(client, act);
  const auto answer =
      calls_.poll_all(client.powers, names, calls, client.runtime->now() + times_.call_deadline,
                      act.planned.variant.via);
  --client.reads_open;
  if (act.end == kNever) return;
  await(act.ends);
  static_cast<void>(recorder_.complete_reads(calls, answer));
  after_event();
  done(act.ends);
}

void Replayer::transact(Client& client, const Act& act) {
  const TransactionCall call = recorder_.begin_transaction(act.client, act.steps);
  done(act.begins);
  after_event();
  hold_back(client, act);
  const Result<std::vector<StepAnswer>> answer =
      calls_.transact(client.powers, topics_, call, client.runtime->now() + times_.call_deadline);
  --(act.kind == Act::Kind::kWrite ? client.commits_open : client.reads_open);
  if (act.end == kNever) return;
  await(act.ends);
  static_cast<void>(recorder_.complete_transaction(call, answer));
  after_event();
  done(act.ends);
}

// Receives until as much has come as then, or nothing comes any more.
void Replayer::receive(Client& client, const Act& act) {
  // What the last one does not bring counts as missing.
  const Time wait = act.messages > 0 || act.is_last_read
                        ? std::max(times_.final_receive_wait, declared_.lag_max)
                        : times_.receive_wait;
  std::uint32_t handed_over = 0;
  while (true) {
    const ReceiveCall call = recorder_.begin_receive(act.client);
    done(act.begins);
    if (handed_over == 0) {
      hold_back(client, act);
    } else if (calls_planned_) {
      threads_->plan_call({});
    }
    const Result<std::vector<Delivered>> answer =
        calls_.receive(*client.session, call.operation, client.runtime->now() + wait);
    if (act.end == kNever) break;
    await(act.ends);
    const Observed observed = recorder_.complete_receive(call, answer);
    handed_over += observed.handed_over;
    if (observed.handed_over == 0 || handed_over >= act.messages) break;
  }
  --client.reads_open;
  if (act.end != kNever) done(act.ends);
}

void Replayer::after_event() {
  if (faults_ != nullptr && recorder_.events() >= events_) faults_->stop();
}

// As in the cascade: final reads that are compared come after the lag that the backend declares.
void Replayer::let_replicas_catch_up(Runtime& runtime) {
  if (declared_.lag_max == Time::zero() || compares_final_reads(*plan_, recorder_.history()))
    return;
  if (!is_claimed(recorder_.history().declared, Guarantee::kConvergence)) return;
  if (!caught_up_at_) caught_up_at_ = runtime.now() + declared_.lag_max;
  runtime.sleep_until(*caught_up_at_);
}

void Replayer::drain() {
  if (steering_ != nullptr) steering_->catch_up();
  if (faults_ != nullptr) {
    faults_->stop();
    Runtime& waiting = *clients_.front().runtime;
    while (!faults_->settled()) waiting.sleep_until(waiting.now() + kLateInterval);
  }
  Runtime& runtime = scheduler_.runtime_of(plan_clients_, Time::zero());
  let_replicas_catch_up(runtime);
  const auto reopener = std::ranges::find_if(clients_, [](const Client& client) {
    return client.session != nullptr && client.powers.has(Method::kReopen);
  });
  const auto reader_of = [this](ClientId id) {
    return FinalReader{clients_[id].session.get(), clients_[id].runtime};
  };
  end_run(*plan_, reopener == clients_.end() ? nullptr : reopener->powers.methods,
          {calls_, recorder_, runtime, topics_, nodes_, times_.call_deadline, declared_.lag_max,
           reader_of});
}

void Replayer::end_sessions() {
  for (Client& client : clients_) client.session.reset();
}

}  // namespace causalcheck
