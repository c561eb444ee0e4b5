#include "adapters/hosts/exec/lock_step/storage_faults.h"

#include <fmt/format.h>

#include <array>
#include <chrono>
#include <utility>

#include "harness/store/simulated.h"

namespace causalcheck {
namespace {

// Long enough for most timeouts of a client library, and short of the deadline of a call.
constexpr Time kVeryLate = std::chrono::seconds(3);
// The length of a lease is not known. Half of these outlast the usual deadline of a call, after
// which a script goes on, so that they need no overlapping calls.
constexpr std::array<int, 8> kPausesMs{250, 1000, 4000, 8000, 16'000, 16'000, 32'000, 32'000};

std::string held_for(Time time) {
  return fmt::format("{:g} ms", std::chrono::duration<double, std::milli>(time).count());
}

}  // namespace

void StorageFaults::begin(FaultInjector* injector) {
  injector_ = injector;
  outages_.clear();
  open_.clear();
}

void StorageFaults::end() {
  while (!open_.empty()) close_window(*open_.begin());
  begin(nullptr);
}

// Clients may share a storage call, so the window is that of a link and concerns them all.
std::size_t StorageFaults::open_window(FaultKind kind, const std::string& client) {
  return *open_
              .insert(injector_->began(kind, (client.empty() ? "" : client + '>') + kStorageTarget))
              .first;
}

void StorageFaults::close_window(std::size_t window) {
  if (open_.erase(window) > 0) injector_->ended(window);
}

// From 1 step to 128, in doublings.
Time StorageFaults::length(std::uint32_t parameter) const {
  return hello_.step * (1U << (parameter & 7U));
}

// harness/shrink/scripts/random_schedule.h relies on the meaning of the bits.
Time StorageFaults::length_of_pause(std::uint32_t parameter) const {
  if (failover_ && (parameter & 8U) != 0) return 2 * *failover_;
  return std::chrono::milliseconds(kPausesMs[parameter & 7U]);
}

std::optional<Time> StorageFaults::end_of_pause(Time now) const {
  for (const auto& [client, outage] : outages_) {
    if (outage.kind == FaultKind::kPause && outage.until > now) return outage.until;
  }
  return std::nullopt;
}

FaultSet StorageFaults::possible_at(const GateReport& gate, bool is_awaited) const {
  FaultSet possible = hello_.faults;
  // A session that does not open in time would end the run.
  if (is_awaited && !gate.is_in_call) possible.erase(FaultKind::kPause);
  if (!is_awaited || !gate.is_in_call) possible.erase(FaultKind::kRestartClient);
  if (gate.kind != GateReport::Kind::kWrite) {
    possible.erase(FaultKind::kDuplicate);
    possible.erase(FaultKind::kLateRequest);
    possible.erase(FaultKind::kConflict);
  }
  if (gate.kind != GateReport::Kind::kList) possible.erase(FaultKind::kStaleList);
  if (gate.is_s3) return possible;
  const FaultSet of_s3 =
      kFaultsOfS3 | kFaultsInsideCalls | FaultSet{FaultKind::kTruncate, FaultKind::kDuplicate};
  for (std::uint32_t i = 0; i < of_s3.size(); ++i) possible.erase(of_s3.nth(i));
  return possible;
}

// harness/search/surprises.cc relies on the meaning of the bits.
StorageFate StorageFaults::fate_by(const DrawnFault& fault, const GateReport& gate) const {
  const Time hold = fault.parameter >> 4U == 15 ? kVeryLate : length(fault.parameter);
  switch (*fault.kind) {
    case FaultKind::kDelay:
      if ((fault.parameter & 8U) == 0) {
        return {.first_hold = hold, .told = "delayed by " + held_for(hold)};
      }
      return {.second_hold = hold, .told = "response delayed by " + held_for(hold)};
    case FaultKind::kDropRequest:
      return {.fault = fault.kind, .first_hold = hold, .told = "request lost: no effect"};
    case FaultKind::kDropAnswer:
      // Many clients repeat a conditional write after a 500, and not after a broken connection.
      if (hello_.answers_500 && gate.is_s3 && gate.kind == GateReport::Kind::kWrite &&
          (fault.parameter & 8U) != 0) {
        return {.fault = fault.kind,
                .second_hold = hold,
                .told = "500 after the effect",
                .is_500 = true};
      }
      return {.fault = fault.kind, .second_hold = hold, .told = "response lost"};
    case FaultKind::kLateRequest:
      return {.fault = fault.kind,
              .second_hold = 4 * length(fault.parameter >> 5U),
              .told = "fails now, and takes effect later"};
    case FaultKind::kRefuse:
      return {.fault = fault.kind, .told = "connection refused: no effect"};
    case FaultKind::kReset:
      return {.fault = fault.kind, .told = "connection reset after the effect"};
    case FaultKind::kTruncate:
      return {.fault = fault.kind, .told = "response cut short"};
    case FaultKind::kThrottle:
      return {.fault = fault.kind, .told = "503: no effect"};
    case FaultKind::kConflict:
      return {.fault = fault.kind, .told = "409: no effect"};
    case FaultKind::kStaleList:
      return {.fault = fault.kind, .told = "stale listing"};
    case FaultKind::kDuplicate:
      return {.fault = fault.kind, .told = "applied twice: this is the second response"};
    case FaultKind::kRestartClient:
      return {.fault = fault.kind, .told = "not sent: the client dies"};
    default:
      return {};
  }
}

StorageFate StorageFaults::fate_in(const Outage& outage, const GateReport& gate, Time now) {
  if (outage.kind == FaultKind::kPause) {
    // A client that has given up the paused call has to be able to connect again.
    if (gate.request > outage.last_request) return {};
    injector_->late_request_sent();
    return {.first_hold = outage.until - now,
            .delays_last_reads = true,
            .told = "sent after a pause of " + held_for(outage.until - outage.from)};
  }
  if (outage.kind == FaultKind::kFlip) {
    if ((now - outage.from) / outage.period % 2 == 1) return {};
    return {.fault = FaultKind::kRefuse, .told = "link down: no effect"};
  }
  if (outage.loses_responses) {
    return {.fault = FaultKind::kDropAnswer,
            .second_hold = outage.period,
            .told = "cut off: response lost"};
  }
  return {
      .fault = FaultKind::kDropRequest, .first_hold = outage.period, .told = "cut off: no effect"};
}

bool StorageFaults::leaves_to_session(const ScriptFault& fault, const ScriptEntry& entry) const {
  return injector_ == nullptr || !hello_.faults.contains(fault.kind) ||
         (!entry.hold && fault.request == 0 && injector_->strikes_sessions(fault.kind));
}

bool StorageFaults::can_strike(FaultKind kind, const GateReport& gate) const {
  return !outages_.contains(gate.client) &&
         injector_->armed_for_storage(possible_at(gate, true)).contains(kind);
}

StorageFate StorageFaults::pause_at(const GateReport& gate) {
  injector_->late_request_sent();
  return {.window = open_window(FaultKind::kPause, gate.client), .delays_last_reads = true};
}

StorageFate StorageFaults::draw(const GateReport& gate, bool is_awaited, Time now,
                                const std::optional<ScriptFault>& aimed) {
  if (injector_ == nullptr) return {};
  std::erase_if(outages_, [&](const auto& entry) {
    const bool is_over = entry.second.until <= now || injector_->stopped();
    if (is_over) close_window(entry.second.window);
    return is_over;
  });
  if (gate.kind == GateReport::Kind::kPlain) return {};
  if (const auto outage = outages_.find(gate.client); outage != outages_.end()) {
    return fate_in(outage->second, gate, now);
  }
  const DrawnFault fault = aimed ? DrawnFault{aimed->kind, aimed->how}
                                 : injector_->draw_for_storage(possible_at(gate, is_awaited));
  if (!fault.kind) return {};
  const std::size_t window = open_window(*fault.kind, gate.client);
  if (fault.kind == FaultKind::kPartition || fault.kind == FaultKind::kFlip) {
    const Time lasts = 2 * length(fault.parameter >> 1U);
    const bool loses_responses = (fault.parameter >> 4U) % 3 == 1;
    const Outage outage{*fault.kind, loses_responses, now, now + 2 * lasts, lasts / 2, window};
    return fate_in(outages_[gate.client] = outage, gate, now);
  }
  if (fault.kind == FaultKind::kPause) {
    const Outage outage{.kind = FaultKind::kPause,
                        .from = now,
                        .until = now + length_of_pause(fault.parameter),
                        .window = window,
                        .last_request = gate.request};
    return fate_in(outages_[gate.client] = outage, gate, now);
  }
  StorageFate fate = fate_by(fault, gate);
  fate.window = window;
  // Its caller may have given up by the time that such a write lands.
  fate.delays_last_reads =
      gate.kind == GateReport::Kind::kWrite &&
      (fault.kind == FaultKind::kLateRequest || fault.kind == FaultKind::kDelay);
  if (fate.delays_last_reads) injector_->late_request_sent();
  return fate;
}

void StorageFaults::finish(StorageFate& fate) {
  if (fate.window) close_window(*std::exchange(fate.window, std::nullopt));
  land(fate);
}

void StorageFaults::land(StorageFate& fate) {
  if (std::exchange(fate.delays_last_reads, false)) injector_->late_request_landed();
}

}  // namespace causalcheck
