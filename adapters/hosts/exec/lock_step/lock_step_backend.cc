#include "adapters/hosts/exec/lock_step/lock_step_backend.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "checker/model/table_offer.h"
#include "harness/store/owns_folder.h"
#include "harness/store/parsed_offers.h"

namespace causalcheck {
namespace {

// Every run has the same keys, so that code which hashes them does the same in a replay.
constexpr const char* kSameRunId = "run";
constexpr const char* kKeepsData =
    "the store still has the data of the run before, so runs get keys of their own and may not "
    "replay exactly. Make all state anew inside the function that makes the store";
constexpr const char* kWaitsForDeadClient =
    "a call never returned after a client had died. If connections share a lock or a queue in "
    "memory, leave out the fault restart-client, which takes each for a process of its own";
// Whether data outlives a reset is looked at after the first few runs, and now and then.
constexpr std::uint64_t kFirstResetsProbed = 3;
constexpr std::uint64_t kProbeOneIn = 256;
// A program's own clock may be a little ahead of the steps, and must not go back in a restart.
constexpr Time kRestartTime = std::chrono::milliseconds(10);
constexpr Time kRestartPollInterval = std::chrono::microseconds(20);

}  // namespace

LockStepBackend::LockStepBackend(ExecChannel& link, std::unique_ptr<ExecChannel> channel,
                                 const ExecHello& hello)
    : ExecBackend(std::move(channel), hello),
      link_(link),
      declared_(*hello.lock_step),
      faults_(declared_, hello.failover),
      program_(link, declared_, faults_) {
  start_.debug = adapter_is_debugged;
  link_.carry_by(this);
  if (declared_.faults.empty()) return;
  api().pass_days_by([this](Time time) {
    gatekeeper_ ? gatekeeper_->sleep_long(time) : program_.advance_to(program_.now() + time);
  });
}

LockStepBackend::~LockStepBackend() {
  remove_last_keys();
  api().before_each_open(nullptr);
  link_.carry_by(nullptr);
}

BackendDeclaration LockStepBackend::declare() const {
  BackendDeclaration declared = ExecBackend::declare();
  declared.execution = Execution::kDeterministic;
  declared.interleaves = true;
  return declared;
}

FaultPowers LockStepBackend::fault_powers(FaultPowers own) {
  own = ExecBackend::fault_powers(std::move(own));
  own.simulation = this;
  own.overlaps = &overlaps_;
  return own;
}

void LockStepBackend::begin_run_as(const std::string& id) {
  sessions_of_run_.clear();
  points_ = {};
  next_caller_ = {};
  program_.begin_run(start_, id);
}

Result<void> LockStepBackend::reset_as(RunInfo run, const std::string& id) {
  run.id = id;
  start_.varies = true;
  begin_run_as(id);
  return ExecBackend::reset(run);
}

// With the same keys in every run, a store that keeps its data would be accused of it.
bool LockStepBackend::keeps_data() {
  if (!reset_as(last_run_, kSameRunId)) return false;
  return std::ranges::any_of(last_run_.topics, [this](const std::string& topic) {
    const Result<ExecFrame> found = link_.ask(
        0, last_run_.call_timeout,
        [&](const ExecCall& call) { return drain_line(call, topic, nodes().front()); },
        ExecBrings::kEntries);
    return found.has_value() && !found->delivered.empty();
  });
}

// The probe of a store must leave no trace in the run, so the simulation starts anew after it.
Result<void> LockStepBackend::reset_table(const RunInfo& run) {
  api().remove_keys();
  deadlock_.reset();
  const bool is_apart = offer_of(&api()).is_apart == true;
  if (!is_apart && !std::exchange(needs_new_keys_, true)) program_.warn(kKeepsData);
  const std::string id = is_apart ? kSameRunId : run.id;
  api().before_each_open([this, id] { begin_run_as(id); });
  Result<void> opened = reset_as(run, id);
  program_.hide_lists(opened.has_error() || !offer_of_last_run(api()).is_owned);
  return opened;
}

Result<void> LockStepBackend::reset(const RunInfo& run) {
  if (!api().api_offer().is_null()) return reset_table(run);
  const bool probes = resets_ > 0 && (resets_ <= kFirstResetsProbed || resets_ % kProbeOneIn == 0);
  if (probes && !needs_new_keys_ && !link_.ended() && keeps_data()) {
    needs_new_keys_ = true;
    program_.warn(kKeepsData);
  }
  ++resets_;
  last_run_ = run;
  deadlock_.reset();
  return reset_as(run, kSameRunId + (needs_new_keys_ ? std::to_string(resets_) : ""));
}

void LockStepBackend::forget_run() {
  deadlock_.reset();
  killer_.reset();
  is_restarting_ = false;
  begin_run_as(kSameRunId);
}

Result<void> LockStepBackend::greet_new_process(const RunInfo& run, Time wait) {
  if (is_restarting_) program_.note_restart();
  const Time clock = is_restarting_ ? program_.now() + kRestartTime : Time::zero();
  const Time hello_wait = start_.debug ? kDebuggerWait : wait;
  Result<ExecFrame> answer =
      link_.ask(0, hello_wait, [&](const ExecCall& call) { return hello_line_at(call, clock); });
  if (answer.has_error()) {
    // A store that cannot open ends its process.
    if (!link_.ended()) program_.lose_control(answer.error().text);
    return answer.error();
  }
  if (!answer->hello || answer->hello->lock_step == nullptr) {
    throw AdapterMisuse("the adapter's declaration changed since it was first started");
  }
  start_.varies = true;
  program_.begin_process(start_, std::max(clock, answer->hello->lock_step->clock));
  return api().reset(run, wait);
}

void LockStepBackend::expect_kill() {
  if (gatekeeper_) killer_ = gatekeeper_->fiber();
}

void LockStepBackend::let_others_work(int steps) {
  for (; gatekeeper_ && steps > 0 && !program_.gates().empty(); --steps) {
    gatekeeper_->sleep_for(declared_.step);
  }
}

void LockStepBackend::await_open_requests() {
  while (gatekeeper_ && program_.has_open_request()) gatekeeper_->sleep_for(kRestartPollInterval);
}

Result<void> LockStepBackend::shut_down(Time wait) {
  const Result<ExecFrame> answer =
      link_.ask(0, wait, [](const ExecCall& call) { return plain_line(call, "shutdown"); });
  if (answer.has_error() && !link_.ended()) {
    program_.lose_control("the store does not finish closing: " + answer.error().text);
  }
  link_.kill();
  if (answer.has_error()) return answer.error();
  return {};
}

Result<void> LockStepBackend::restart_by(const std::function<Result<void>()>& restart) {
  is_restarting_ = true;
  Result<void> done = restart();
  is_restarting_ = false;
  killer_.reset();
  if (gatekeeper_) gatekeeper_->catch_up();
  return done;
}

Result<std::unique_ptr<Session>> LockStepBackend::open(const ClientInfo& client, Runtime& runtime,
                                                       const ResumeToken* resume) {
  if (gatekeeper_) gatekeeper_->know(client.label, client.id);
  next_caller_ = {client.label, &runtime};
  return ExecBackend::open(client, runtime, resume);
}

Result<std::vector<Entry>> LockStepBackend::drain(std::string_view topic, std::string_view node,
                                                  Runtime& runtime) {
  next_caller_ = {{}, &runtime};
  return ExecBackend::drain(topic, node, runtime);
}

std::optional<std::string> LockStepBackend::why_lost() const {
  if (program_.lost().empty()) return std::nullopt;
  return "the simulation lost control: " + program_.lost();
}

std::optional<std::string> LockStepBackend::went_down() const {
  if (std::optional<std::string> why = why_lost()) return why;
  return ExecBackend::went_down();
}

std::optional<StoreFailure> LockStepBackend::failure() const {
  if (program_.crash().empty()) {
    if (deadlock_ || why_lost() || !link_.has_exited() || link_.sanitizer_report())
      return deadlock_;
    const std::optional<StoreFailure> crash = ExecBackend::failure();
    return crash && crash->may_follow_fault ? crash : std::nullopt;
  }
  return StoreFailure{StoreFailure::Kind::kCrash, "the store failed: " + program_.crash()};
}

void LockStepBackend::attach(DeterministicScheduler& scheduler, FaultInjector* faults) {
  faults_.begin(faults);
  gatekeeper_.emplace(scheduler, program_, faults_, declared_, start_.seed);
}

SimulatedWork LockStepBackend::work() const {
  // A reset costs about as much as so many steps. A store in a folder gets a new process.
  const std::uint64_t of_reset = dynamic_cast<const OwnsFolder*>(this) == nullptr ? 10 : 300;
  return {of_reset + program_.steps(), points_.points_seen, points_.points_held, points_.gates,
          points_.commit};
}

void LockStepBackend::detach() {
  points_ = gatekeeper_->points();
  gatekeeper_.reset();
  faults_.end();
}

void LockStepBackend::wait_between_tries(Time time, bool is_first) {
  if (!is_first) program_.drop_steps_from(steps_before_try_);
  const Time until = program_.now() + time;
  while (step_in_order(until)) {
  }
  program_.advance_to(until);
  steps_before_try_ = program_.transcript().size();
}

// The first request of a session is its open.
LockStepBackend::Caller LockStepBackend::caller_of(std::uint64_t session) {
  Caller next = std::exchange(next_caller_, {});
  if (session == 0) return next;
  return sessions_of_run_.try_emplace(session, std::move(next)).first->second;
}

// Returns the program's time.
Time LockStepBackend::await_turn() {
  while (true) {
    const Time now = gatekeeper_->before_request();
    if (!killer_ || killer_ == gatekeeper_->fiber() || !program_.has_ended()) return now;
    gatekeeper_->sleep_for(kRestartPollInterval);
  }
}

Result<ExecFrame> LockStepBackend::carry(const ExecCall& call, const std::string& line, Time wait,
                                         ExecBrings brings) {
  const Caller caller = caller_of(call.session);
  wait = std::max(wait, Time::zero()) + ExecChannel::kGrace;
  if (is_restarting_) {
    carry_in_order(call, line, wait, brings, {caller.client, nullptr});
  } else if (gatekeeper_) {
    const Time now = await_turn();
    if (const Result<void> admitted = admit(call.session); !admitted) return admitted.error();
    // Clients often share one object, and its clock must not jump unless that was asked for.
    const bool is_skewed = caller.runtime != nullptr && faults_.arms(FaultKind::kSkew);
    const Time skew = is_skewed ? caller.runtime->wall_now() - caller.runtime->now() : Time::zero();
    const OverlapCounter::Inside inside(&overlaps_);
    program_.send(call, line, brings, caller.client, skew, now);
    gatekeeper_->await(call.id, wait);
  } else {
    if (const Result<void> admitted = admit(call.session); !admitted) return admitted.error();
    carry_in_order(call, line, wait, brings, caller);
  }
  std::optional<Result<ExecFrame>> result = program_.take(call.id);
  if (!result) return unanswered(line, caller, wait);
  return *std::move(result);
}

Error LockStepBackend::unanswered(const std::string& line, const Caller& caller, Time wait) {
  // A receive may wait for a message that nobody sends.
  const bool may_wait = line.contains(R"("op":"receive")");
  // So may a call to a node that is down or cut off.
  const bool is_stuck = !may_wait && !faults_.had_long_fault_within(wait) &&
                        program_.gates().empty() && program_.timer() == Time::max();
  if (is_stuck && program_.has_dead_client()) program_.warn(kWaitsForDeadClient);
  if (!is_stuck || program_.has_dead_client()) {
    return Error(ErrorCode::kDeadline,
                 fmt::format("no response within {} ms of virtual time (--call-timeout)",
                             wait / std::chrono::milliseconds(1)));
  }
  std::string text = fmt::format(
      "deadlock: {} never returns, and no storage call or timer is left that could end it",
      caller.client.empty() ? "a call" : "a call of " + caller.client);
  if (!deadlock_) deadlock_ = StoreFailure{StoreFailure::Kind::kHang, text};
  return Error(ErrorCode::kDeadline, std::move(text));
}

// The program's clock keeps up with the caller's, and runs ahead of it inside a request.
void LockStepBackend::carry_in_order(const ExecCall& call, const std::string& line, Time wait,
                                     ExecBrings brings, const Caller& caller) {
  Time now = program_.now();
  if (caller.runtime != nullptr) {
    now += std::max(caller.runtime->now() - runtime_seen_, Time::zero());
    runtime_seen_ = caller.runtime->now();
    while (step_in_order(now)) {
    }
  }
  program_.send(call, line, brings, caller.client, Time::zero(), now);
  const Time limit = program_.now() + wait;
  do {
    if (caller.runtime != nullptr) caller.runtime->yield();
  } while (!program_.is_over(call.id) && step_in_order(limit));
}

// False if nothing is due by `limit`.
bool LockStepBackend::step_in_order(Time limit) {
  const std::vector<Gate>& gates = program_.gates();
  const Time gate = gates.empty() ? Time::max() : std::max(gates.front().due, program_.now());
  if (std::min(gate, program_.timer()) > limit) return false;
  if (program_.timer() <= gate) {
    program_.fire_timer();
  } else {
    program_.open(gates.front().report.id, true, gate);
  }
  return true;
}

}  // namespace causalcheck
