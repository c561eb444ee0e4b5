#include "harness/run/replayer.h"

#include <algorithm>
#include <set>
#include <utility>

#include "harness/faults/long_fault_driver.h"
#include "harness/formats/json/json_text.h"
#include "harness/run/agreement.h"
#include "harness/run/awaited_read.h"
#include "harness/run/kept_connections.h"
#include "harness/run/recorded_script.h"
#include "harness/run/run_points.h"
#include "harness/run/subscriptions.h"
#include "harness/store/simulated.h"
#include "harness/store/waited_days.h"
#include "harness/workload/cascade/listed_pause.h"
#include "harness/workload/plan/guide.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

// How often a client looks whether an operation of its own is over.
constexpr Time kTurnPollInterval = std::chrono::microseconds(50);
// And how often it is looked whether a turn has not come in time.
constexpr Time kLateInterval = std::chrono::milliseconds(2);
// A call that is slowed down at each step or message has about so many, at most.
constexpr std::uint32_t kStepsOfACall = 16;
// A simulated call that times out after so many steps is in a loop. Each later call might take as
// many, so the run goes on with its ending.
constexpr std::uint64_t kStepsOfASpin = 2000;
constexpr Time kInjectionLimit = std::chrono::minutes(3);

bool takes_commit_place(const ScriptEntry& entry) {
  return entry.writes() || entry.is(Verb::kMaintain);
}

TopicId id_among(const std::vector<std::string>& topics, const std::string& key) {
  return static_cast<TopicId>(std::ranges::find(topics, key) - topics.begin());
}

void pause_for(std::uint32_t micros, Runtime& runtime) {
  if (micros > 0) runtime.sleep_until(runtime.now() + std::chrono::microseconds(micros));
}

}  // namespace

Replayer::Replayer(Backend& backend, Scheduler& scheduler, Recorder& recorder, CascadeTimes times,
                   Time step_limit)
    : backend_(backend),
      scheduler_(scheduler),
      recorder_(recorder),
      times_(times),
      step_limit_(step_limit),
      calls_(backend, scheduler) {
  calls_.count_into(&monitor_);
  calls_.record_into(&recorder);
}

std::optional<std::string> Replayer::run(const Plan& plan, FaultInjector* faults,
                                         Steering* steering) {
  return run_script(plan, plan.script, faults, steering);
}

std::optional<std::string> Replayer::run(const Plan& plan, const History& recorded,
                                         FaultInjector* faults, Steering* steering) {
  const std::vector<std::string>& topics = recorder_.history().topics;
  for (const Operation& o : recorded.operations) {
    if (o.is_drain() || id_among(topics, recorded.topics[o.topic]) < topics.size()) continue;
    return "the recorded history uses " + shown(recorded.topics[o.topic]) +
           ", which is not a key of its plan; restore the plan's \"topics\", or move the history "
           "away to run the plan alone";
  }
  return run_script(plan, script_of_run(plan, recorded, topics), faults, steering);
}

std::optional<std::string> Replayer::run_script(const Plan& plan, CallScript script,
                                                FaultInjector* faults, Steering* steering) {
  plan_ = &plan;
  steering_ = steering;
  faults_ = faults;
  topics_ = recorder_.history().topics;
  std::set<TopicId> read_finally;
  std::erase_if(script, [&](const ScriptEntry& entry) {
    if (entry.kind != ScriptEntry::Kind::kFinalRead) return false;
    read_finally.insert(id_among(topics_, entry.steps[0].key));
    return true;
  });
  final_reads_.assign(read_finally.begin(), read_finally.end());
  script_ = with_all_spans(std::move(script));
  calls_.begin(faults);
  if (simulation_ != nullptr) calls_.convergence_times() = {};
  monitor_.begin(recorder_.history(), std::nullopt);
  prepare();
  run_to_end([this] { scheduler_.run(); }, [this] { end_sessions(); });
  return failure_;
}

void Replayer::prepare() {
  declared_ = backend_.declare();
  nodes_ = backend_.nodes();
  known_ = plan_->clients;
  cursor_ = early_ = keeping_time_ = 0;
  moved_at_ = Time::zero();
  waiting_.clear();
  failure_.reset();
  held_ = nullptr;
  has_spun_ = false;
  late_bulk_writes_ = 0;
  stall_.reset();
  // One client whose calls hang holds up all others, since they wait for their turns.
  if (threads_ != nullptr && faults_ != nullptr && is_of_api(script_)) {
    threads_->on_first_stall([this](std::string text) {
      stall_ = std::move(text);
      calls_.note_progress();
    });
  }
  caught_up_at_.reset();
  const bool is_scripted = !plan_->script.empty();
  calls_planned_ = is_scripted || (threads_ != nullptr && !plan_->calls.empty());
  orders_returns_ = threads_ != nullptr || !is_scripted;
  clients_.clear();
  for (const std::string& label : recorder_.history().clients) client_named(label);
  make_lanes();

  std::uint32_t longest = 0;
  for (const ScriptEntry& entry : script_) {
    const CallDelays& d = entry.delays;
    longest = std::max(longest, d.pause_us + d.hold_us + kStepsOfACall * (d.slow_us + d.lag_us));
  }
  patience_ = step_limit_ + std::chrono::microseconds(longest);
  if (faults_ != nullptr && faults_->long_fault() != nullptr) {
    patience_ += faults_->long_fault()->call_limit() + CheckedBackend::kGrace;
  }
  if (lanes_.empty()) lanes_.emplace_back();  // for the final reads
  lanes_left_ = lanes_.size();
  for (Lane& lane : lanes_) {
    const Client& client = clients_[lane.client];
    scheduler_.spawn(client.index, client.info.label, [this, &lane] { work(lane); });
  }
  if (Guide* const guide = scheduler_.choices_of(0).guide()) guide->program_begins();
  if (!orders_returns_ || std::ranges::all_of(places_, &Place::is_firm)) return;
  Runtime& runtime = scheduler_.runtime_of(plan_->clients, Time::zero());
  scheduler_.spawn(plan_->clients, "replay", [this, &runtime] { watch_order(runtime); });
}

ClientId Replayer::client_named(const std::string& label) {
  for (const Client& client : clients_) {
    if (client.info.label == label) return client.info.id;
  }
  Client& client = clients_.emplace_back();
  client.info = {static_cast<ClientId>(clients_.size() - 1), label, incarnation_of(label).number};
  client.index = std::min(client_index(label).value_or(client.info.id), plan_->clients - 1);
  const std::vector<std::int32_t>& offsets = plan_->clock_offsets_ms;
  const std::int32_t offset = client.index < offsets.size() ? offsets[client.index] : 0;
  client.runtime = &scheduler_.runtime_of(client.index, std::chrono::milliseconds(offset));
  return client.info.id;
}

// Acts of one client that overlap get lanes of their own.
void Replayer::make_lanes() {
  Position writes_end = 0;
  first_write_end_ = 0;
  for (const ScriptEntry& entry : script_) {
    if (!entry.writes()) continue;
    if (first_write_end_ == 0) first_write_end_ = entry.end;
    writes_end = std::max(writes_end, entry.end);
  }
  lanes_.clear();
  places_.assign(2 * script_.size(), {});
  Position open_until = 0;
  for (const ScriptEntry& entry : script_) {
    const Act act{&entry, client_named(entry.client), entry.start - 1, entry.end - 1, entry.sent,
                  false,  entry.start > writes_end};
    const bool is_alone = entry.start > open_until && entry.end == entry.start + 1;
    open_until = std::max(open_until, entry.end);
    places_[act.begins].is_firm = places_[act.ends].is_firm = is_alone && !plan_->script.empty();
    const auto lane = std::ranges::find_if(lanes_, [&act](const Lane& candidate) {
      return candidate.client == act.client && candidate.acts.back().ends < act.begins;
    });
    (lane != lanes_.end() ? *lane : lanes_.emplace_back(Lane{act.client})).acts.push_back(act);
  }
  std::vector<Act*> last_reads(clients_.size(), nullptr);
  for (Lane& lane : lanes_) {
    for (Act& act : lane.acts) {
      Act*& last = last_reads[act.client];
      if (act.entry->is(Verb::kReceive) && (last == nullptr || last->begins < act.begins))
        last = &act;
    }
  }
  for (Act* const last : last_reads) {
    if (last != nullptr) last->is_last_read = true;
  }
}

void Replayer::work(Lane& lane) {
  for (const Act& next : lane.acts) {
    if (!failure_) act(next);
  }
  if (failure_) {
    cursor_ = places_.size();
    wake_whose_turn_came();
  }
  if (--lanes_left_ > 0) return;
  if (Guide* const guide = scheduler_.choices_of(0).guide()) guide->program_ends();
  if (!failure_) return drain();
  if (faults_ != nullptr) faults_->stop();
}

void Replayer::act(const Act& act) {
  const ScriptEntry& entry = *act.entry;
  Client& client = clients_[act.client];
  Runtime& runtime = *client.runtime;
  // The first session opens before its turn: that takes time, and is not recorded.
  const bool is_call = entry.kind == ScriptEntry::Kind::kCall;
  if (is_call && !client.has_connected && !client.connects) connect(client);
  await(act.begins);
  if (held_ != nullptr) simulation_->await_hold();
  if (failure_) return;
  const auto place = static_cast<std::size_t>(act.entry - script_.data());
  const LongFaultDriver* const driver = faults_ == nullptr ? nullptr : faults_->long_fault();
  const bool is_useless =
      threads_ != nullptr && driver != nullptr &&
      (driver->has_given_up() || (entry.is_bulk && driver->is_bulk_over(entry.due_fault)));
  if (is_call && (has_spun_ || stall_ || is_useless || (skips_ && skips_(place)))) {
    if (is_useless && entry.is_bulk && driver->is_bulk_late()) ++late_bulk_writes_;
    done(act.begins);
    return done(act.ends);
  }
  keep_time(act, runtime);
  pause_for(entry.delays.pause_us, runtime);
  if (steering_ != nullptr) steering_->before_call(client.info.label, entry.delays);
  // Nothing may be left in the store at a reopening, and what a last receive lacks is missing.
  const bool reopens = entry.is(Verb::kReopen) ||
                       (entry.is(Verb::kInvoke) && entry.invocation.verb == ApiVerb::kReopen);
  const bool drains = entry.is(Verb::kInvoke) && entry.invocation.verb == ApiVerb::kDrain;
  const bool needs_quiet = reopens || drains || (act.is_last_read && act.follows_all_writes);
  if (needs_quiet && faults_ != nullptr && (!plan_->script.empty() || entry.is(Verb::kReopen))) {
    faults_->heal(runtime);
  }
  if (entry.kind == ScriptEntry::Kind::kFault) {
    inject(client, act);
  } else if (!is_call) {
    introduce(act.client);
    recorder_.leave(act.client);
    done(act.begins);
    done(act.ends);
    while (client.commits_open + client.reads_open > 0)
      runtime.sleep_until(runtime.now() + kTurnPollInterval);
    calls_.drop(std::move(client.session), runtime.now() + times_.call_deadline);
  } else if (!be_ready(client, entry)) {
    if (!failure_) failure_ = "no session for client " + client.info.label + ": " + open_problem_;
  } else {
    aim(act);
    entry.has_operations() ? make_call(client, act) : make_other_call(client, act);
  }
  if (steering_ != nullptr) steering_->after_call(client.info.label, entry.delays);
}

ClientCall Replayer::call_of(const Act& act) {
  const ScriptEntry& entry = *act.entry;
  ClientCall made{.client = act.client, .call = {entry.verb}};
  if (entry.verb == Verb::kInvoke) made.call.invocation = &entry.invocation;
  for (const ScriptStep& step : entry.steps) {
    made.add(id_among(topics_, step.key), step.action);
    if (step.value) made.call.steps[made.call.steps.size() - 1].payload = *step.value;
    if (entry.steps.size() == 1) made.value = step.shape;
  }
  const bool deletes = !entry.steps.empty() && entry.steps[0].action == StepAction::kDelete;
  if (entry.verb == Verb::kList) made.variant.via = Via::kListing;
  if (entry.verb == Verb::kPutExpiring) {
    made.variant.via = !deletes              ? Via::kLongExpiry
                       : entry.awaits_expiry ? Via::kAwaitedExpiry
                                             : Via::kShortExpiry;
  }
  if (entry.verb != Verb::kPutIf) return made;
  // A client asks for what it was shown, which may be another message this time.
  made.condition = entry.expects_nothing ? Held{kNothing}
                                         : recorder_.held(act.client, made.call.steps[0].topic_id);
  if (made.condition.message == kNoCondition) made.call.verb = deletes ? Verb::kDelete : Verb::kPut;
  return made;
}

// A receive is repeated until as much has come as the entry says, or nothing comes any more.
void Replayer::make_call(Client& client, const Act& act) {
  const ScriptEntry& entry = *act.entry;
  Time limit = times_.call_deadline;
  if (entry.verb == Verb::kReceive) {
    // What the last one does not bring counts as missing.
    limit = entry.messages > 0 || act.is_last_read
                ? std::max(times_.final_receive_wait, declared_.lag_max)
                : times_.receive_wait;
  }
  const auto count_events = [this] {
    const bool are_spent = plan_->script.empty() && recorder_.events() >= plan_->events;
    if (faults_ != nullptr && are_spent) faults_->stop();
  };
  std::uint32_t& open = takes_commit_place(entry) ? client.commits_open : client.reads_open;
  for (std::uint32_t messages = 0;;) {
    ClientCall made = call_of(act);
    recorder_.begin_call(made);
    done(act.begins);
    count_events();
    if (messages == 0) hold_back(client, act);
    plan_call(messages == 0 ? entry : ScriptEntry{});
    Result<Reply> reply = calls_.perform(*client.session, client.powers, made,
                                         client.runtime->now() + limit, client.runtime);
    if (reply.has_error() && outcome_of(reply.error().code) == Outcome::kInfo) {
      client.must_reconnect = !plan_->script.empty();
    }
    // Another call of this client may have to begin before this one is to return.
    const bool may_go_on = entry.verb == Verb::kReceive && !entry.is_unanswered;
    if (!may_go_on) --open;
    if (entry.is_unanswered) break;
    if (orders_returns_) await(act.ends);
    const Observed observed = recorder_.complete_call(made, reply);
    count_events();
    messages += observed.handed_over;
    if (may_go_on && observed.handed_over > 0 && messages < entry.messages) continue;
    if (may_go_on) --open;
    break;
  }
  finish(act);
}

void Replayer::make_other_call(Client& client, const Act& act) {
  const ScriptEntry& entry = *act.entry;
  ClientCall made = call_of(act);
  done(act.begins);
  // A recorded run implies these calls whether or not the store has them.
  const bool is_possible = client.powers.offers(entry.verb) || !plan_->script.empty();
  const bool is_sound =
      entry.verb != Verb::kSubscribe || may_subscribe(*plan_, client.powers, recorder_.history());
  if (is_possible && is_sound) {
    if (entry.verb == Verb::kInvoke) hold_back(client, act);
    if (entry.verb == Verb::kMaintain || entry.verb == Verb::kInvoke) plan_call(entry);
    const std::uint64_t steps_before = simulation_ == nullptr ? 0 : simulation_->work().steps;
    if (points_ != nullptr) points_->before_call(entry);
    const Result<Reply> reply = perform_other(client, act, made);
    if (points_ != nullptr) points_->after_call(entry);
    has_spun_ = has_spun_ || (reply.has_error() && reply.error().code == ErrorCode::kDeadline &&
                              simulation_ != nullptr &&
                              simulation_->work().steps - steps_before >= kStepsOfASpin);
    if (reply.has_value() && reply->invoked != nullptr && !reply->invoked->is_unknown())
      calls_.note_progress();
    if (faults_ != nullptr && faults_->long_fault() != nullptr) {
      const bool is_ok = reply.has_value() && reply->invoked != nullptr && reply->invoked->is_ok();
      faults_->long_fault()->after_call(entry.is_bulk, is_ok, *client.runtime);
    }
    if (faults_ != nullptr) note_outcome(client, made, reply);
    if (entry.is_unanswered && entry.verb == Verb::kInvoke && reply.has_value()) {
      Result<Reply> lost = Error(ErrorCode::kConnectionLost, "no response");
      static_cast<void>(recorder_.complete_call(made, lost));
    }
  }
  --(takes_commit_place(entry) ? client.commits_open : client.reads_open);
  finish(act);
}

void Replayer::note_outcome(Client& client, const ClientCall& made, const Result<Reply>& reply) {
  if (client.has_kept_connection && has_failed(reply)) {
    client.must_reconnect = true;  // this client may need a new connection after each error
  } else if (reply.has_error() && outcome_of(reply.error().code) == Outcome::kInfo) {
    client.has_kept_connection = !client.must_reconnect && plan_->keeps_connections &&
                                 may_keep_connection(reply.error(), simulation_ != nullptr);
    client.must_reconnect = !client.has_kept_connection;
    if (client.has_kept_connection) recorder_.note_kept_connection(made);
  }
}

// Only a read that overlaps nothing can wait for a write.
Result<Reply> Replayer::perform_other(Client& client, const Act& act, ClientCall& made) {
  const ScriptEntry& entry = *act.entry;
  const Time days = simulation_ != nullptr ? days_waited_by(entry.invocation) : Time::zero();
  Result<Reply> reply = calls_.methods().perform(made, client.powers, times_.call_deadline + days);
  if (entry.awaits == ScriptEntry::Await::kNo || !entry.is(Verb::kInvoke) ||
      !places_[act.begins].is_firm) {
    return reply;
  }
  // Virtual time costs nothing, so a link gets all of it.
  const bool is_free = simulation_ != nullptr && declared_.lag_max == Time::zero();
  const AgreementLimits limits{
      calls_.convergence_times(),
      is_free ? std::max(kUndeclaredLag, patience_in_simulation(*plan_)) : declared_.lag_max};
  await_latest_write(entry.awaits, limits, *client.runtime, recorder_, [&] {
    calls_.note_progress();
    plan_call({});
    made = call_of(act);
    reply = calls_.methods().perform(made, client.powers, times_.call_deadline);
    return true;
  });
  return reply;
}

void Replayer::inject(Client& client, const Act& act) {
  introduce(act.client);
  done(act.begins);
  if (faults_ != nullptr) {
    faults_->plan_call(planned_call_of(*act.entry));
    faults_->calls_at(0);
    const OperationScope away(
        scheduler_, {CallKind::kOther, "a fault", "", client.runtime->now() + kInjectionLimit});
    faults_->inject(client.info, *client.runtime, act.entry->faults[0]);
  }
  finish(act);
}

// The call has begun: waits until it is to be sent.
void Replayer::hold_back(Client& client, const Act& act) {
  if (orders_returns_) await(act.sent);
  if (act.follows_all_writes && !act.entry->is(Verb::kInvoke))
    let_replicas_catch_up(*client.runtime);
  pause_for(act.entry->delays.hold_us, *client.runtime);
}

void Replayer::aim(const Act& act) {
  if (simulation_ == nullptr || plan_->script.empty()) return;
  const ScriptEntry& entry = *act.entry;
  if (entry.hold) held_ = &act;
  simulation_->aim(&entry, places_[act.begins].is_firm);
}

void Replayer::plan_call(const ScriptEntry& entry) {
  if (!calls_planned_) return;
  PlannedCall planned = planned_call_of(entry);
  if (entry.hold && !entry.faults.empty() &&
      simulation_->storage_faults().contains(entry.faults.front().kind)) {
    planned.faults.clear();  // it strikes at the hold
  }
  if (threads_ != nullptr) threads_->plan_call(planned);
  if (faults_ != nullptr) faults_->plan_call(planned);
}

// In virtual time the plan's choices say how long it takes until the next call.
void Replayer::finish(const Act& act) {
  if (!orders_returns_) {
    const Client& client = clients_[act.client];
    if (simulation_ != nullptr) simulation_->aim(nullptr, false);
    if (simulation_ != nullptr && held_ == nullptr) simulation_->between_calls();
    const Time pause = draw_listed_pause(scheduler_.choices_of(client.index));
    if (pause > Time::zero()) client.runtime->sleep_until(client.runtime->now() + pause);
  }
  done(act.ends);
}

// A call is made no earlier after the long fault than it was recorded.
void Replayer::keep_time(const Act& act, Runtime& runtime) {
  if (faults_ == nullptr || faults_->long_fault() == nullptr) return;
  // A fault that overtakes the first write has nothing to lose, so a later call triggers it.
  const ScriptEntry& entry = *act.entry;
  const bool is_early = entry.due_fault == 0 && entry.due_ms == kDueAtTrigger &&
                        entry.start < first_write_end_ && entry.start < script_.back().start;
  ++keeping_time_;
  faults_->long_fault()->await(entry.due_fault, is_early ? 0 : entry.due_ms, entry.is_bulk,
                               runtime);
  faults_->long_fault()->enter_phase_of(entry.invocation);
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
  if (held_ != nullptr && cursor_ >= held_->ends) {
    held_ = nullptr;
    simulation_->end_hold();
  }
  for (const Waiting& one : waiting_) {
    if (one.place <= cursor_) scheduler_.wake(one.fiber);
  }
}

void Replayer::done(std::size_t place) {
  places_[place].is_done = true;
  if (place != cursor_) return;
  while (cursor_ < places_.size() && places_[cursor_].is_done) ++cursor_;
  moved_at_ = clients_time();
  wake_whose_turn_came();
}

// Lets the first in line go on where a turn does not come in time.
void Replayer::watch_order(Runtime& runtime) {
  while (lanes_left_ > 0) {
    runtime.sleep_until(runtime.now() + kLateInterval);
    const auto first = std::ranges::min_element(waiting_, {}, &Waiting::place);
    if (first == waiting_.end() || first->place <= cursor_) continue;
    if (keeping_time_ > 0 || clients_time() - moved_at_ < patience_) continue;
    if (places_[cursor_].is_firm || places_[first->place].is_firm) continue;
    ++early_;
    for (; cursor_ < first->place; ++cursor_) places_[cursor_].is_done = true;
    while (cursor_ < places_.size() && places_[cursor_].is_done) ++cursor_;
    moved_at_ = clients_time();
    wake_whose_turn_came();
  }
}

// Until the client may make this call, on a session that is fit for it. Counts the call as open.
bool Replayer::be_ready(Client& client, const ScriptEntry& entry) {
  const auto needs_session = [&] {
    return entry.reconnects || client.must_reconnect || client.session == nullptr;
  };
  std::uint32_t& alike = takes_commit_place(entry) ? client.commits_open : client.reads_open;
  const auto may_call = [&] {
    const bool is_alone =
        needs_session() || declared_.concurrency == Concurrency::kNone || entry.is(Verb::kReopen);
    return !client.connects && (is_alone ? client.commits_open + client.reads_open : alike) == 0;
  };
  while (!may_call()) client.runtime->sleep_until(client.runtime->now() + kTurnPollInterval);
  if (needs_session()) connect(client);
  if (client.session == nullptr) return false;
  introduce(client.info.id);
  ++alike;
  return true;
}

void Replayer::introduce(ClientId client) {
  while (known_ <= client) recorder_.add_client(clients_[known_++].info.label);
}

void Replayer::connect(Client& client) {
  client.connects = true;
  const Time until = client.runtime->now() + times_.call_deadline;
  if (client.session != nullptr) {
    Result<ResumeToken> token = calls_.close(std::move(client.session), until);
    client.token.reset();
    if (token.has_value()) client.token = std::move(*token);
    calls_.methods().unsubscribe(client.info.id);
    if (client.info.id < known_) recorder_.new_session(client.info.id);
  }
  Result<std::unique_ptr<Session>> opened =
      calls_.open_patiently(client.info, *client.runtime, client.token, times_.call_deadline);
  client.has_connected = true;
  client.connects = client.must_reconnect = client.has_kept_connection = false;
  if (opened.has_value()) {
    client.session = std::move(*opened);
    client.powers = powers_of(*client.session);
  } else {
    open_problem_ = opened.error().text;
  }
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
  Runtime& runtime = scheduler_.runtime_of(plan_->clients, Time::zero());
  if (steering_ != nullptr) steering_->catch_up();
  if (faults_ != nullptr) {
    faults_->stop();
    faults_->heal(runtime);
  }
  if (!is_of_api(script_)) let_replicas_catch_up(runtime);
  const auto reader_of = [this](ClientId id) {
    return FinalReader{clients_[id].session.get(), clients_[id].runtime};
  };
  end_run(*plan_, {calls_, recorder_, runtime, topics_, nodes_, times_.call_deadline,
                   declared_.lag_max, reader_of, &final_reads_,
                   simulation_ == nullptr ? Time::zero() : patience_in_simulation(*plan_)});
  // Only a campaign tells limits of the store from its errors.
  for (const BackendCalls::RefusedWrite& write : calls_.take_refused_writes()) {
    calls_.count_error(write);
  }
}

void Replayer::end_sessions() {
  for (Client& client : clients_) client.session.reset();
}

}  // namespace causalcheck
