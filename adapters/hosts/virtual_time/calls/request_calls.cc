// What the harness asks of the simulator: see requests.h.
#include "adapters/hosts/virtual_time/calls/waiting.h"
#include "adapters/hosts/virtual_time/errors.h"

namespace causalcheck::virtual_time {
namespace {

Next on_request(Simulation& simulation, Thread& thread) {
  if (!thread.host().is_harness()) throw CallError{ENOSYS};
  Network& network = simulation.network;
  const int host = thread.int_argument(1);
  const int other = thread.int_argument(2);
  const auto amount = [&thread](int position) {
    return static_cast<Nanos>(thread.argument(position));
  };
  switch (static_cast<Request>(thread.argument(0))) {
    case Request::kListens: {
      const Address address{static_cast<std::uint32_t>(other),
                            static_cast<std::uint16_t>(amount(3))};
      return answer(thread, network.ports().listeners(host, address).empty() ? 0 : 1);
    }
    case Request::kDivert:
      network.divert(
          {static_cast<std::uint32_t>(amount(1)), static_cast<std::uint16_t>(amount(2))});
      break;
    case Request::kCutLink:
      network.cut(host, other);
      break;
    case Request::kHealLink:
      network.heal(host, other);
      break;
    case Request::kSlowLink:
      network.slow_down(host, other, amount(3));
      break;
    case Request::kHoldLink:
      network.hold(host, other);
      break;
    case Request::kResetLink:
      network.reset(host, other);
      break;
    case Request::kMendLink:
      network.mend(host, other);
      break;
    case Request::kJumpClock:
      simulation.host(host).clock.jump(amount(2));
      break;
    case Request::kDriftClock:
      simulation.host(host).clock.set_speed(simulation.now(), amount(2));
      break;
    case Request::kMendClock:
      simulation.host(host).clock.mend(simulation.now());
      break;
    case Request::kNote:
      simulation.log.add(kHarnessHost, simulation.now(), thread.text_at(thread.argument(1)) + '\n');
      break;
    case Request::kPowerOff:
      network.power_off(host);
      break;
    case Request::kPowerOn:
      network.power_on(host);
      break;
    case Request::kFreePorts:
      network.free_ports();
      break;
  }
  return answer(thread, 0);
}

}  // namespace

TrappedCalls request_calls() {
  // These are free, so that the schedule changes only where a node notices them.
  const auto free_request = [](Request request) {
    return TrappedCall{kRequestCall,
                       on_request,
                       TrappedCall::Cost::kFree,
                       {{.value = static_cast<std::uint32_t>(request)}}};
  };
  return {free_request(Request::kPowerOff),
          free_request(Request::kPowerOn),
          free_request(Request::kFreePorts),
          {kRequestCall, on_request}};
}

}  // namespace causalcheck::virtual_time
