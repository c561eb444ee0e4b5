#include "adapters/hosts/exec/lock_step/stepper.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "harness/formats/json/json_text.h"
#include "harness/support/secrets.h"

namespace causalcheck {
namespace {

constexpr std::size_t kWarningsMax = 5;
constexpr std::size_t kWarningBytesMax = 500;

}  // namespace

void Stepper::begin_run(const RunStart& start, std::string run) {
  start_ = start;
  traces_ = start.trace;
  steps_ = 0;
  now_ = Time::zero();
  timer_ = Time::max();
  gates_.clear();
  between_gates_.clear();
  effects_.clear();
  requests_.clear();
  dead_requests_.clear();
  has_dead_client_ = false;
  ended_.reset();
  lost_.clear();
  crash_.clear();
  transcript_.begin(std::move(run));
}

void Stepper::note_restart() {
  transcript_.add(
      {.kind = SimulatedStep::Kind::kNote, .at = now_, .text = "the store is started again"});
  end(Error(ErrorCode::kConnectionLost, "the child was killed"));
}

void Stepper::begin_process(const RunStart& start, Time time) {
  start_ = start;
  now_ = time;
  effects_.clear();
  ended_.reset();
}

void Stepper::send(const ExecCall& call, const std::string& line, ExecBrings brings,
                   const std::string& client, Time skew, Time time) {
  now_ = std::max(now_, time);
  requests_[call.id] = {brings, client};
  transcript_.add({.kind = SimulatedStep::Kind::kCall, .at = now_, .client = client, .text = line});
  const std::optional<RunStart> start = std::exchange(start_, std::nullopt);
  if (ended_) requests_[call.id].response = *ended_;
  step(start ? reset_step_line(line, *start) : request_step_line(now_, line, client, skew));
}

void Stepper::open(std::uint64_t id, bool through, Time time) {
  const auto found = std::ranges::find(gates_, id, [](const Gate& g) { return g.report.id; });
  if (found == gates_.end()) return;  // a timer has just closed it
  Gate gate = std::move(*found);
  gates_.erase(found);
  now_ = std::max(now_, time);
  StorageFate& fate = gate.fate ? *gate.fate : gate.fate.emplace();
  const bool is_late = fate.fault == FaultKind::kLateRequest;
  SimulatedStep made{.kind = SimulatedStep::Kind::kResponse,
                     .at = now_,
                     .client = gate.report.client.empty() ? gate.report.strand : gate.report.client,
                     .text = gate.report.text};
  if (!gate.is_second || is_late) {
    made.kind = SimulatedStep::Kind::kEffect;
    made.fault = gate.is_second ? "the late effect" : fate.told;
    made.detail = gate.report.detail;
    made.where = gate.report.where;
    if (traces_) effects_[id] = transcript_.add(made);
  }
  if (!traces_ || made.kind == SimulatedStep::Kind::kResponse) transcript_.add(std::move(made));

  const bool is_call = gate.report.kind != GateReport::Kind::kPlain && !gate.is_second;
  through = is_call && through && fate.second_hold == Time::zero();
  const std::string line =
      open_step_line(now_, id, gate.is_second ? "" : fate.name_of_fault(), through);
  if (is_call && !through && !has_no_effect(fate.fault)) {
    if (!is_late) faults_.land(fate);
    between_gates_.emplace(id, std::move(gate));
    return step(line);
  }
  if (fate.fault == FaultKind::kRestartClient) end_client(gate.report.client);
  step(line);
  faults_.finish(fate);
}

void Stepper::fire_timer() {
  now_ = std::max(now_, timer_);
  transcript_.add({.kind = SimulatedStep::Kind::kTimer, .at = now_, .text = "a timer fires"});
  step(timer_step_line(now_));
}

void Stepper::step(const std::string& line) {
  if (ended_) return;
  ++steps_;
  std::optional<StepReport> report;
  const Result<void> done = channel_.converse(line, [&](const std::string& said) -> Attempt<bool> {
    if (!is_step_report(said)) {
      if (const Attempt<void> taken = take_response(said); !taken) return taken.error();
      return false;
    }
    Attempt<StepReport> parsed = parse_step_report(said);
    if (!parsed) return parsed.error();
    report = *std::move(parsed);
    return true;
  });
  if (!done) return end(done.error());
  take_report(*std::move(report));
}

Attempt<void> Stepper::take_response(const std::string& line) {
  Attempt<ExecFrame> frame = parse_frame(line);
  if (!frame) return frame.error();
  if (dead_requests_.erase(frame->id.value_or(0)) > 0) return {};
  const auto found = requests_.find(frame->id.value_or(0));
  if (found == requests_.end() || found->second.response) {
    return Refusal::because("expected the response to an open request, or a line with \"gates\"");
  }
  Request& request = found->second;
  if (const auto why = lacks(*frame, request.brings)) return Refusal::because(*why);
  transcript_.add(
      {.kind = SimulatedStep::Kind::kReturn, .at = now_, .client = request.client, .text = line});
  if (request.is_awaited) {
    request.response = ExecChannel::result_of(*std::move(frame));
  } else {
    requests_.erase(found);
  }
  return {};
}

void Stepper::take_report(StepReport report) {
  for (const std::uint64_t id : report.closed) {
    const auto found = std::ranges::find(gates_, id, [](const Gate& g) { return g.report.id; });
    if (found == gates_.end()) continue;
    if (found->fate) faults_.finish(*found->fate);
    gates_.erase(found);
  }
  for (GateReport& gate : report.gates) add_gate(std::move(gate));
  // A timer that is always due would stop the clock.
  timer_ = report.timer ? std::max(*report.timer, now_ + Time(1)) : Time::max();
  for (auto& [id, text] : report.results) {
    const auto effect = effects_.find(id);
    if (effect != effects_.end()) transcript_.set_result(effect->second, std::move(text));
  }
  for (std::string& note : report.notes) {
    if (report.crash.empty()) warn(note);
    transcript_.add({.kind = SimulatedStep::Kind::kNote, .at = now_, .text = std::move(note)});
  }
  for (const std::string& warning : report.warnings) warn(warning);
  if (crash_.empty() && !report.crash.empty()) {
    crash_ = shown(scrub_secrets(report.crash), kWarningBytesMax);
  }
  if (!report.lost.empty()) lose_control(report.lost);
}

void Stepper::lose_control(const std::string& why) {
  lost_ = shown(scrub_secrets(why), kWarningBytesMax);
  channel_.kill();
  end(Error(ErrorCode::kConnectionLost, "the simulation lost control: " + lost_));
}

void Stepper::add_gate(GateReport report) {
  auto known = between_gates_.extract(report.id);
  Gate& gate = gates_.emplace_back(known ? std::move(known.mapped()) : Gate{std::move(report)});
  gate.is_second = static_cast<bool>(known);
  gate.due = gate.is_second ? now_ : now_ + hello_.step;
  if (!gate.is_second) return;
  gate.held_until = now_ + gate.fate->second_hold;
  if (gate.fate->fault == FaultKind::kLateRequest) gate.report.request = 0;
}

// The client's open requests fail, and its gates never open. A late request has left it already.
void Stepper::end_client(const std::string& client) {
  has_dead_client_ = true;
  for (auto& [id, request] : requests_) {
    if (request.client != client || request.response) continue;
    request.response = Error(ErrorCode::kConnectionLost, "the client died");
    dead_requests_.insert(id);
  }
  const auto ends = [&](Gate& gate) {
    const bool is_late = gate.is_second && gate.fate->fault == FaultKind::kLateRequest;
    if (gate.report.client != client || is_late) return false;
    if (gate.fate) faults_.finish(*gate.fate);
    return true;
  };
  for (auto gate = gates_.begin(); gate != gates_.end();) {
    gate = ends(*gate) ? gates_.erase(gate) : std::next(gate);
  }
  for (auto call = between_gates_.begin(); call != between_gates_.end();) {
    call = ends(call->second) ? between_gates_.erase(call) : std::next(call);
  }
}

void Stepper::end(Error error) {
  for (auto& [id, request] : requests_) {
    if (!request.response) request.response = error;
  }
  ended_ = std::move(error);
  timer_ = Time::max();
  for (Gate& gate : std::exchange(gates_, {})) {
    if (gate.fate) faults_.finish(*gate.fate);
  }
  for (auto& [id, gate] : std::exchange(between_gates_, {})) faults_.finish(*gate.fate);
}

bool Stepper::has_open_request() const {
  return std::ranges::any_of(requests_, [](const auto& one) { return one.second.is_awaited; });
}

bool Stepper::is_over(std::uint64_t request) const {
  return requests_.at(request).response.has_value();
}

std::optional<Result<ExecFrame>> Stepper::take(std::uint64_t request) {
  if (!is_over(request)) {
    requests_.at(request).is_awaited = false;
    return std::nullopt;
  }
  return std::move(requests_.extract(request).mapped().response);
}

void Stepper::drop_steps_from(std::size_t first) {
  std::erase_if(effects_, [first](const auto& effect) { return effect.second >= first; });
  transcript_.drop_from(first);
}

void Stepper::warn(const std::string& warning) {
  if (warned_.size() == kWarningsMax || !warned_.insert(warning).second) return;
  warnings_.push_back(shown(scrub_secrets(warning), kWarningBytesMax));
}

std::vector<std::string> Stepper::take_warnings() { return std::exchange(warnings_, {}); }

}  // namespace causalcheck
