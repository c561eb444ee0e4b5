#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/protocols/broadcast/group.h"
#include "tests/plain_runtime.h"

namespace causalcheck {

/// Links that are given no choice: nothing is lost, and every packet takes 10 us.
inline BroadcastSettings calm(DeliveryOrder order) {
  BroadcastSettings settings;
  settings.order = order;
  settings.links.delay_low = settings.links.delay_high = std::chrono::microseconds(10);
  return settings;
}

/// A group, and its clock. Time moves only where somebody sleeps.
struct CalmGroup {
  explicit CalmGroup(const BroadcastSettings& s) : settings(s), protocol(make_protocol(s.order)) {}

  ProcessId join(std::string_view label) { return group.join(label, runtime); }
  BroadcastId send(ProcessId process, std::string_view text) {
    group.advance(runtime);
    return group.broadcast(process, {"t", text, false}, runtime);
  }
  void wait(Time time) {
    runtime.sleep_until(runtime.now() + time);
    group.advance(runtime);
  }
  // What `process` has delivered by now, from the first on.
  std::vector<std::string> delivered(ProcessId process) {
    group.advance(runtime);
    group.receive(process, runtime);
    std::vector<std::string> texts;
    for (const BroadcastId id : group.delivered(process)) {
      texts.push_back(group.entry(id).entry.payload);
    }
    return texts;
  }
  void slow(ProcessId from, ProcessId to, Time delay) {
    LinkSettings link = group.network().link(from, to).settings();
    link.delay_low = link.delay_high = delay;
    group.network().link(from, to) = Link(link);
  }

  BroadcastSettings settings;
  std::unique_ptr<Protocol> protocol;
  PlainRuntime runtime{};
  Group group{settings, *protocol};
};

}  // namespace causalcheck
