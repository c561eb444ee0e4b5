// What the faults of a run do to the connections of a Proxied backend.
#include <algorithm>
#include <chrono>
#include <utility>

#include "harness/faults/fault_injector.h"
#include "harness/faults/wire/client_links.h"
#include "harness/faults/wire/wire_fault.h"
#include "harness/store/call.h"

namespace causalcheck {
namespace {

using std::chrono::milliseconds;

// What is done to a connection lasts longer than what is done to a call: a round trip over loopback
// takes a hundred microseconds.
constexpr int kWindowTimes = 4;
constexpr int kPeriodTimes = 16;
// How long a client waits for an answer that does not come: the server has had the time to act.
constexpr Time kShortPatience = milliseconds(3);
constexpr Time kLongPatience = milliseconds(20);

}  // namespace

WireFault wire_fault_of(const DrawnFault& fault) {
  const std::uint32_t how = fault.parameter;
  const bool to_the_limit = how >> 4U == 15;
  WireFault wire;
  wire.way = Direction::kAnswers;
  wire.patience = to_the_limit ? kLongPatience : kShortPatience + fault_length(how);
  switch (*fault.kind) {
    case FaultKind::kDelay:
      if ((how & 8U) == 0) wire.way = Direction::kRequests;
      wire.gives_up = to_the_limit;
      wire.treatment.held = to_the_limit;
      if (!to_the_limit) wire.treatment.delay = fault_length(how);
      break;
    case FaultKind::kDropRequest:
      wire.way = Direction::kRequests;
      [[fallthrough]];
    case FaultKind::kDropAnswer:
      wire.gives_up = true;
      wire.treatment.swallowed = true;
      break;
    case FaultKind::kReset:
      wire.treatment.cut_after = how % 8;
      wire.treatment.cut_once = true;
      wire.treatment.ending = Ending::kReset;
      break;
    default:  // kTruncate
      wire.treatment.cut_after = 1 + how % 32;
      wire.treatment.cut_once = true;
      break;
  }
  return wire;
}

bool took_effect(FaultKind kind, const LinkEffects& before, const LinkEffects& after) {
  const auto sum = [](const LinkEffects& effects, std::uint64_t StreamEffects::*what) {
    return effects.requests.*what + effects.answers.*what;
  };
  const auto grew = [&](std::uint64_t StreamEffects::*what) {
    return sum(after, what) > sum(before, what);
  };
  switch (kind) {
    case FaultKind::kDelay:
      return grew(&StreamEffects::delayed) || grew(&StreamEffects::held);
    case FaultKind::kDropRequest:
    case FaultKind::kDropAnswer:
      return grew(&StreamEffects::swallowed);
    case FaultKind::kReset:
    case FaultKind::kTruncate:
      return grew(&StreamEffects::cut);
    case FaultKind::kPartition:
      return grew(&StreamEffects::held);
    default:
      return true;  // who is refused never got as far as to be counted
  }
}

void FaultInjector::begin_request(const Call& call) {
  if (!on_wire_ || !links_->is_shared()) return;
  ClientLinks::Request& request = fiber_call().request;
  request = {.method = std::string(row_of(call.verb).name),
             .bytes_before = links_->effects({}).requests.bytes};
  for (const CallStep& step : call.steps) request.value_bytes += step.payload.size();
  if (call.invocation == nullptr) return;
  const Datum& value = call.invocation->arguments.at(1);
  request.method = call.invocation->method();
  request.value_bytes = value.text().size() + value["$bytes"].text().size() / 2;
}

void FaultInjector::end_request(bool is_answered) {
  if (on_wire_ && links_->is_shared() && is_answered) links_->note_answered(fiber_call().request);
}

// An adapter's own client may take a response that ends early for a whole one, which says nothing
// about the server. So on shared links only a reset ends a response.
WireFault FaultInjector::wire_fault_at_call(const DrawnFault& fault) {
  const std::uint32_t how = fault.parameter;
  const bool resets = fault.kind == FaultKind::kReset;
  if (!links_->is_shared() || (resets ? (how & 8U) == 0 : fault.kind != FaultKind::kTruncate))
    return wire_fault_of(fault);
  const ClientLinks::Request& request = fiber_call().request;
  const std::uint64_t whole = links_->expected_bytes(request);
  // Mostly it falls into the value, which most protocols send last.
  const std::uint64_t span =
      how % 4 == 3 ? whole : std::min(whole, std::max<std::uint64_t>(request.value_bytes, 4));
  const std::uint64_t missing = 1 + span * (how >> 4U) / 16;
  return {.way = Direction::kRequests,
          .treatment = {.cut_after = whole > missing ? whole - missing : 1,
                        .ending = resets ? Ending::kReset : Ending::kClose,
                        .cut_once = true}};
}

bool FaultInjector::unleash_on_wire(FaultedClient& client, const DrawnFault& fault) {
  const FaultKind kind = *fault.kind;
  if (kind != FaultKind::kPartition && kind != FaultKind::kRefuse && kind != FaultKind::kFlip) {
    return false;
  }
  const bool cut_off = std::any_of(
      open_windows_.begin(), open_windows_.end(),
      [&](const ClientWindow& open) { return open.on_wire && open.label == client.label; });
  if (cut_off) return true;
  const std::size_t window = began(kind, client.label);
  open_windows_.push_back({window, client.label, kind, true, links_->effects(client.label)});
  const std::uint32_t how = fault.parameter;
  if (kind == FaultKind::kFlip) {
    flip(client, window, how);
    return true;
  }
  const Time length = fault_length(how >> 1U) * kWindowTimes;
  const Time until = client.raw->now() + length;
  if (kind == FaultKind::kRefuse) {
    links_->turn(client.label, LinkState::kDown);
  } else {
    const std::uint32_t direction = (how >> 4U) % 3;
    links_->hold(client.label, direction != 1, direction != 2);
    // Some wait until the network is back, some do not.
    if (how >= 128) client.impatient_until = until;
  }
  close_later(client, until, [this, window] { close_window(window); });
  return true;
}

// Down and up again a few times, by a fiber of its own.
void FaultInjector::flip(FaultedClient& client, std::size_t window, std::uint32_t how) {
  const Time period = fault_length(how % 4) * kPeriodTimes;
  const std::uint32_t turns = 3 + (how >> 4U) % 4;
  // It may just have come up, so that the first request gets through.
  const bool down = how % 2 == 0;
  if (down) links_->turn(client.label, LinkState::kDown);
  scheduler_.spawn(client.index, "fault",
                   [this, window, period, turns, down, label = client.label, raw = client.raw] {
                     bool is_down = down;
                     for (std::uint32_t i = 0; i < turns && !stopped_; ++i) {
                       raw->sleep_until(raw->now() + period);
                       if (stopped_) break;
                       is_down = !is_down;
                       links_->turn(label, is_down ? LinkState::kDown : LinkState::kUp);
                     }
                     close_window(window);
                   });
}

// The window of a client's connections has ended.
void FaultInjector::mend(const ClientWindow& window) {
  if (window.kind == FaultKind::kPartition) {
    links_->hold(window.label, false, false);
  } else {
    links_->turn(window.label, LinkState::kUp);
  }
  // A shorter deadline is an effect even if no byte was held.
  const auto client = std::ranges::find(clients_, window.label, &FaultedClient::label);
  if (std::exchange(client->impatient_until, Time{}) != Time{}) return ended(window.window);
  conclude(window.window, window.kind, window.label, window.before);
}

void FaultInjector::conclude(std::size_t window, FaultKind kind, const std::string& label,
                             const LinkEffects& before) {
  if (took_effect(kind, before, links_->effects(label))) {
    ended(window);
  } else {
    recorder_.take_back_fault(window);
  }
}

Time FaultInjector::patience_of(const FaultedClient& client, Time deadline) const {
  const Time now = client.raw->now();
  if (now >= client.impatient_until) return deadline;
  return std::min(deadline, now + (client.impatient_until - now) / 2);
}

}  // namespace causalcheck
