#include "adapters/protocols/broadcast/scenario_record.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "checker/visible.h"

namespace causalcheck {

std::string scenario_time(Time time) {
  return fmt::format("{:.1f} ms", static_cast<double>(time.count()) / 1e6);
}

std::vector<ScenarioStep> timed_steps(const Scenario& scenario) {
  std::vector<ScenarioStep> steps = scenario.steps;
  std::erase_if(steps, [](const ScenarioStep& step) { return !step.after.empty(); });
  std::stable_sort(steps.begin(), steps.end(),
                   [](const ScenarioStep& a, const ScenarioStep& b) { return a.at < b.at; });
  return steps;
}

ScenarioRecord::ScenarioRecord(const Scenario& scenario, const Declaration& promises,
                               Runtime& clock)
    : clock_(clock) {
  history().clients = scenario.processes;
  history().declared = promises;
  history().declared.level = scenario.level;
  history().has_header = true;
}

ClientId ScenarioRecord::client(const std::string& process) const {
  const std::vector<std::string>& all = run_.file.history.clients;
  return static_cast<ClientId>(std::find(all.begin(), all.end(), process) - all.begin());
}

void ScenarioRecord::add(Operation operation) {
  operation.start = next_++;
  operation.end = next_++;
  history().operations.push_back(operation);
}

void ScenarioRecord::add(const HoldEvent& event) {
  run_.file.other_lines.push_back(hold_line(event, next_ == 1 ? 1 : next_ - 1));
}

void ScenarioRecord::tell(const std::string& text) {
  run_.timeline += fmt::format("{:>10}  {}\n", scenario_time(clock_.now()), visible(text));
}

void ScenarioRecord::add_and_tell(const std::vector<HoldEvent>& events) {
  for (const HoldEvent& event : events) {
    add(event);
    if (event.kind == HoldEvent::Kind::kHeld) {
      tell(stall_text(event));
    } else if (event.released_by.empty()) {
      tell(fmt::format("{} gives up {}", event.at, event.payload));
    } else {
      tell(fmt::format("{} holds {} no more: {} has come", event.at, event.payload,
                       event.released_by));
    }
  }
}

void ScenarioRecord::end(std::vector<HoldEvent> waiting) {
  run_.stalled = std::move(waiting);
  for (const HoldEvent& event : run_.stalled) {
    run_.timeline += fmt::format("{:>10}  {}\n", "at the end", visible(stall_text(event)));
  }
}

}  // namespace causalcheck
