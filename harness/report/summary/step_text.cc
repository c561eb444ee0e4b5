#include "harness/report/summary/step_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <tuple>
#include <utility>

#include "harness/support/files/files.h"
#include "harness/support/text/words.h"

namespace causalcheck {
namespace {

using StepKind = SimulatedStep::Kind;

constexpr std::size_t kStepLinesInReport = 60;

std::string step_words(const SimulatedStep& step) {
  if (step.kind == StepKind::kResponse) return "  gets the response to " + step.text;
  if (step.kind != StepKind::kEffect) return step.text;
  std::string words = "  " + (step.detail.empty() ? step.text : step.detail);
  if (!step.result.empty()) words += " -> " + step.result;
  if (!step.fault.empty()) words += "  [" + step.fault + ']';
  if (!step.where.empty()) words += "  at " + step.where;
  return words;
}

std::string step_line(const SimulatedStep& step, std::string_view words) {
  return fmt::format("{:>7}  {:<3} {}", step.at / std::chrono::milliseconds(1), step.client, words);
}

bool is_housekeeping(const SimulatedStep& call) {
  return call.text == "reset" || call.text == "open" || call.text == "close";
}

bool is_plain_read_of_s3(const SimulatedStep& step) {
  return step.fault.empty() && (step.text.starts_with("GET ") || step.text.starts_with("HEAD "));
}

/// Whether `step` adds nothing to the one before it.
bool follows_as_usual(const SimulatedStep& before, const SimulatedStep& step) {
  if (step.kind == StepKind::kTimer) return before.kind == StepKind::kTimer;
  return step.kind == StepKind::kResponse && before.kind == StepKind::kEffect &&
         before.client == step.client && before.text == step.text;
}

/// Leaves out timers, and each storage call that has the result of its client's last such call. A
/// device that syncs until the replicas agree makes thousands of both.
std::vector<SimulatedStep> without_repeats(const std::vector<SimulatedStep>& steps) {
  struct Last {
    std::string words{};
    bool is_repeat = false;
  };
  std::map<std::pair<std::string, std::string>, Last> last;  // by client and storage call
  std::vector<SimulatedStep> kept;
  for (const SimulatedStep& step : steps) {
    Last& own = last[{step.client, step.text}];
    if (step.kind == StepKind::kEffect)
      own.is_repeat = std::exchange(own.words, step_words(step)) == step_words(step);
    if (step.kind != StepKind::kTimer && !own.is_repeat) kept.push_back(step);
  }
  return kept;
}

/// For a run that is too long to list, adds the part of it that fits.
void add_main_steps(const std::vector<SimulatedStep>& steps, std::vector<std::string>& notes) {
  const auto add = [&notes](const std::vector<SimulatedStep>& some, std::string_view what) {
    std::vector<std::string> lines = step_lines(some, kStepLinesInReport);
    if (lines.size() <= 1) return false;
    lines.front() = fmt::format("{}, in the order of their effects (ms, client):", what);
    notes.insert(notes.end(), lines.begin(), lines.end());
    return true;
  };
  // Most requests of a real library are reads.
  std::vector<SimulatedStep> writes = steps;
  if (std::erase_if(writes, is_plain_read_of_s3) > 0 && add(writes, "calls and their writes"))
    return;
  add(without_repeats(steps), "calls and storage calls, without repeats");
}

}  // namespace

std::vector<std::string> step_lines(const std::vector<SimulatedStep>& steps,
                                    std::size_t lines_max) {
  std::vector<std::string> lines;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    const SimulatedStep& step = steps[i];
    if (i > 0 && follows_as_usual(steps[i - 1], step)) continue;
    const bool returns_at_once = step.kind == StepKind::kCall && i + 1 < steps.size() &&
                                 steps[i + 1].kind == StepKind::kReturn &&
                                 steps[i + 1].client == step.client;
    if (!returns_at_once) {
      lines.push_back(step_line(step, step_words(step)));
      continue;
    }
    const std::string& returned = steps[++i].text;
    const bool is_idle = (is_housekeeping(step) && returned == "returns") ||
                         (step.text == "receive" && returned == "returns nothing");
    if (!is_idle) lines.push_back(step_line(step, step.text + ' ' + returned));
  }
  // The first steps of a long run say nothing about its failure.
  if (lines.size() > lines_max) {
    return {fmt::format("{} lists the {} of this run", kStepsFile, counted(lines.size(), "step"))};
  }
  if (lines.empty()) return lines;
  lines.insert(lines.begin(),
               "calls and storage calls, in the order of their effects (ms, client):");
  return lines;
}

void add_step_notes(const std::vector<SimulatedStep>& steps, std::vector<std::string>& notes) {
  const std::vector<std::string> lines = step_lines(steps, kStepLinesInReport);
  if (lines.size() == 1) add_main_steps(steps, notes);
  notes.insert(notes.end(), lines.begin(), lines.end());
}

Attempt<void> write_steps(const std::string& folder, const std::vector<SimulatedStep>& steps) {
  if (steps.empty()) return {};
  std::string text;
  for (const std::string& line : step_lines(steps)) text += line + '\n';
  return write_file_atomically(folder + '/' + kStepsFile, text);
}

std::vector<SimulatedStep> without_times(std::vector<SimulatedStep> steps) {
  std::erase_if(steps, [](const SimulatedStep& step) { return step.kind == StepKind::kTimer; });
  for (SimulatedStep& step : steps) step.at = {};
  return steps;
}

std::optional<std::string> first_other_step(const std::vector<SimulatedStep>& first,
                                            const std::vector<SimulatedStep>& second) {
  const auto is_same = [](const SimulatedStep& a, const SimulatedStep& b) {
    return std::tie(a.kind, a.at, a.client, a.text, a.fault) ==
           std::tie(b.kind, b.at, b.client, b.text, b.fault);
  };
  const auto [one, other] = std::ranges::mismatch(first, second, is_same);
  if (one == first.end() && other == second.end()) return std::nullopt;
  const auto told = [](auto at, const std::vector<SimulatedStep>& all) {
    return at == all.end() ? std::string("    the run has ended") : step_line(*at, step_words(*at));
  };
  return fmt::format("step {} (ms, client):\n  first {}\n  second{}", one - first.begin() + 1,
                     told(one, first), told(other, second));
}

}  // namespace causalcheck
