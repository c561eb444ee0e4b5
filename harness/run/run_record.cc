#include "harness/run/run_record.h"

#include <algorithm>
#include <map>
#include <utility>

#include "harness/faults/long_fault_driver.h"
#include "harness/run/recorded_script.h"
#include "harness/run/remote_run.h"
#include "harness/workload/plan/method_knobs.h"
#include "harness/workload/plan/plan_file.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

/// What each call of `run` drew, wrote and used, in the order of the calls. The draws are left out
/// unless `with_draws`.
std::vector<PlannedCall> planned_calls(const LastRun& run, const Plan& plan, bool with_draws) {
  std::map<Position, PlannedCall> calls;
  const auto of = [&](OperationIndex i) -> PlannedCall& {
    return calls[run.history.operations[i].start];
  };
  if (run.threads != nullptr) {
    for (const auto& [operation, call] : run.threads->noted_calls()) of(operation) = call;
  } else {
    for (const PlannedCall& call : plan.calls) {
      if (call.value.is_ordinary() && call.variant == CallVariant{}) calls[call.at] = call;
    }
  }
  if (with_draws && run.faults != nullptr) {
    for (const auto& [start, noted] : run.faults->noted_calls()) {
      if (start == 0 || start == kNever) continue;
      calls[start].faults = noted.faults;
      if (!noted.draws.empty()) calls[start].draws = noted.draws;
    }
  }
  for (const auto& [i, value] : run.recorder->unusual_values()) of(i).value = value;
  for (const auto& [i, variant] : run.recorder->variants()) of(i).variant = variant;
  std::vector<PlannedCall> listed;
  for (auto& [start, call] : calls) listed.emplace_back(std::move(call)).at = start;
  return listed;
}

/// `plan` with its choices and with the `calls` of `run`.
Plan with_calls(const LastRun& run, Plan plan, bool with_draws) {
  if (run.recorder != nullptr && plan.script.empty()) {
    plan.calls = planned_calls(run, plan, with_draws);
    if (with_draws && run.faults != nullptr && run.faults->long_fault() != nullptr) {
      run.faults->long_fault()->note_times(plan);
    }
  }
  if (plan.choices) return plan;
  const PowerUse use = power_use(plan);
  plan.choices = run.consumed;
  if (!plan.script.empty()) return plan;
  Workload& workload = plan.workload;
  if (run.could.write_conditionally) workload.conditional_permille = use.conditional_permille;
  if (run.could.read_many) workload.read_many_permille = use.read_many_permille;
  if (run.could.transact && plan.topics > 1) {
    workload.transaction_permille = use.transaction_permille;
  }
  if (!plan.program.empty()) return plan;  // it calls no optional method
  for (const MethodKnob& knob : kMethodKnobs) {
    if (run.could.use.contains(knob.method)) workload.*knob.told = use.*knob.used;
  }
  return plan;
}

}  // namespace

Plan LastRun::explicit_plan(const Plan& plan) const {
  if (remote != nullptr) return plan;
  if (on_threads) return script_plan(plan);
  return with_calls(*this, plan, threads != nullptr);
}

Plan LastRun::script_plan(const Plan& plan) const {
  if (remote != nullptr) {
    const Attempt<LoadedPlan> listed = parse_plan(remote->script_plan);
    return listed ? listed->plan : plan;
  }
  Plan made = with_calls(*this, plan, threads != nullptr || !on_threads);
  if (!plan.script.empty() || recorder == nullptr) return made;
  CallScript script = script_of_run(made, history, history.topics);
  if (in_folder) {
    const bool was_cut = faults != nullptr && faults->noted_calls().contains(kNever);
    add_final_cut(plan,
                  was_cut ? faults->noted_calls().at(kNever).draws : std::vector<std::uint32_t>(),
                  script);
  }
  if (script.size() > kScriptEntriesMax) return made;
  made.script = with_least_spans(std::move(script));
  made.calls.clear();
  made.program.clear();
  fit_to_script(made);
  return made;
}

HistoryHeader header_of_run(const Plan& plan) {
  HistoryHeader header;
  header.seed = plan.seed;
  header.run = std::string(RunTag(run_id(plan)).text());
  header.config = plan_to_config_and_hash(plan, header.plan_hash);
  header.faults = plan.faults;
  return header;
}

HistoryFile LastRun::history_file(const Plan& plan) const {
  HistoryFile file;
  file.header = header_of_run(explicit_plan(plan));
  file.history = history;
  if (recorder != nullptr) file.other_lines = recorder->hold_lines();
  if (remote != nullptr) file.other_lines = remote->other_lines;
  return file;
}

void hide_names_of_run(const std::string& id, std::string& text) {
  for (std::size_t at = 0; !id.empty() && (at = text.find(id, at)) != std::string::npos;) {
    text.replace(at, id.size(), "{run}");
  }
  for (std::size_t at = 0; (at = text.find("/causalcheck-", at)) != std::string::npos;) {
    const std::size_t end = std::min(text.find_first_of("/ '\":", at + 1), text.size());
    at = text.find_last_of(" '\"(", at) + 1;
    text.replace(at, end - at, "{folder}");
  }
}

}  // namespace causalcheck
