#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/protocols/broadcast/broadcast_settings.h"
#include "checker/declaration.h"
#include "harness/formats/history/history_file.h"
#include "harness/run/record/hold_events.h"
#include "harness/store/runtime.h"
#include "harness/support/refusal.h"

namespace causalcheck {

/// What a scenario is played on.
enum class ScenarioProtocol : std::uint8_t { kBroadcast, kVsync, kCops, kBoltOn };

/// What a process does in a step. To publish is to broadcast, or to write a key.
enum class ScenarioAction : std::uint8_t { kPublish, kRead, kCut, kHeal, kJoin, kCrash };

/// A step of a scenario: at a time of its own, or as soon as its process has delivered
/// a message.
struct ScenarioStep {
  std::string process{};
  std::string message{};
  Time at{};            // when there is no `after`
  std::string after{};  // the message it reacts to
  ScenarioAction action = ScenarioAction::kPublish;
  std::string key{};  // that it writes or reads
};

/// A link of a scenario that takes its own time.
struct ScenarioLink {
  std::string from{};
  std::string to{};
  Time delay{};
};

/// A packet of a scenario that is lost: the first one that carries `message` from its sender to
/// `to`.
struct ScenarioLoss {
  std::string message{};
  std::string to{};
};

/// A small, fixed run of a protocol: who sends what when, over which links. No chance in it.
struct Scenario {
  std::string about{};
  DeliveryOrder order = DeliveryOrder::kCausal;
  ClockKind clocks = ClockKind::kVector;
  Level level = Level::kCausal;  // what the run is judged by
  Retransmit retransmit = Retransmit::kOn;
  std::vector<std::string> processes{};
  Time delay = std::chrono::milliseconds(10);  // of every link that is not listed
  std::vector<ScenarioLink> links{};
  std::vector<ScenarioLoss> lost{};
  std::vector<ScenarioStep> steps{};
  ScenarioProtocol protocol = ScenarioProtocol::kBroadcast;
  // Of vsync:
  bool flushes = true;
  Time until = Time::max();
};

/// What became of it.
struct ScenarioRun {
  HistoryFile file{};  // its holds are among other_lines
  /// What happened when, a line for each broadcast, hold and delivery; then what still waits.
  std::string timeline{};
  std::vector<HoldEvent> stalled{};
  /// What each process' queue went through, a line each.
  std::string queues{};
};

/// Reads a scenario from JSON (docs/reference/protocols.md). Errors: the first thing that does
/// not fit, by name: an unknown member, a process that is not listed, a message sent twice.
[[nodiscard]] Attempt<Scenario> parse_scenario(std::string_view text);
[[nodiscard]] Attempt<Scenario> read_scenario(const std::string& path);

/// Plays `scenario` to its end. With `order`, in that order instead of its own; judged as before.
/// REQUIRES: its protocol is `broadcast`; adapters/protocols/scenarios/play.h plays all.
[[nodiscard]] ScenarioRun run_scenario(const Scenario& scenario,
                                       std::optional<DeliveryOrder> order = std::nullopt);

/// Errors: `protocol` cannot deliver in `order`.
[[nodiscard]] Attempt<void> expect_order(ScenarioProtocol protocol, DeliveryOrder order);

/// `immediate`, `fifo`, `causal` or `total`.
[[nodiscard]] std::optional<DeliveryOrder> parse_delivery_order(std::string_view text);

}  // namespace causalcheck
