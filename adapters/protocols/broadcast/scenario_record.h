#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "adapters/protocols/broadcast/scenario.h"

namespace causalcheck {

/// The one topic of a group's scenario.
inline constexpr std::string_view kScenarioTopic = "chat";

/// "1.5 ms"
[[nodiscard]] std::string scenario_time(Time time);
/// A link that takes `delay`, and does nothing else.
[[nodiscard]] inline LinkSettings steady_link(Time delay) { return {delay, delay}; }
/// The steps that have a time of their own, by that time.
[[nodiscard]] std::vector<ScenarioStep> timed_steps(const Scenario& scenario);

/// Writes down what happens in a scenario, whatever its protocol: as a history, and in words.
class ScenarioRecord {
 public:
  /// `clock` must outlive this object.
  ScenarioRecord(const Scenario& scenario, const Declaration& promises, Runtime& clock);

  [[nodiscard]] ScenarioRun& run() { return run_; }
  [[nodiscard]] History& history() { return run_.file.history; }
  [[nodiscard]] ClientId client(const std::string& process) const;
  [[nodiscard]] Position next_position() { return next_++; }

  /// Adds `operation`, which overlaps nothing.
  void add(Operation operation);
  /// Adds the line of `event` to the history.
  void add(const HoldEvent& event);
  /// Adds a line to the timeline.
  void tell(const std::string& text);
  /// Both, for each of `events`.
  void add_and_tell(const std::vector<HoldEvent>& events);
  /// Ends the timeline with what still waits.
  void end(std::vector<HoldEvent> waiting);

 private:
  Runtime& clock_;
  ScenarioRun run_{};
  Position next_ = 1;
};

}  // namespace causalcheck
