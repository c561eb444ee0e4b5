#include "harness/cli/print/replay_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string_view>

#include "checker/verdict.h"
#include "checker/visible.h"
#include "harness/campaign/artifacts.h"
#include "harness/cli/print/json/json_object.h"
#include "harness/support/given_variables.h"
#include "harness/support/text/words.h"

namespace causalcheck::cli {
namespace {

using Against = ReplayTally::Against;

// What comes back once in thirty runs does so in a hundred.
constexpr std::uint32_t kTimesLeast = 100;

std::string compared(const ReplayTally& t) {
  if (t.against == Against::kViolation) {
    return fmt::format("the saved violation showed in {} of {} runs", t.same_violation, t.tries);
  }
  if (t.identical == t.tries) {
    return fmt::format("identical history, byte for byte ({0} of {0})", t.tries);
  }
  const std::string too =
      t.identical > 0 ? fmt::format(", identical history in {}", t.identical) : "";
  if (!t.broke_then) {
    return t.other_violation == 0
               ? fmt::format("nothing broke then, nor in {}{}",
                             t.tries == 1 ? "this run" : fmt::format("any of {} runs", t.tries),
                             too)
               : fmt::format("nothing broke then{}", too);
  }
  if (t.same_violation == 0)
    return fmt::format("not reproduced ({} {})", t.tries, t.tries == 1 ? "try" : "tries");
  return fmt::format("same {} ({} of {}){}", t.is_of_error ? "error" : "violation",
                     t.same_violation, t.tries, too);
}

}  // namespace

std::string_view grade(const ReplayTally& tally) {
  if (tally.against == Against::kNothing) return "nothing to compare with";
  if (tally.against == Against::kHistory && tally.identical == tally.tries) {
    return "identical history";
  }
  if (tally.same_violation > 0) return "same violation";
  if (!tally.broke_then && tally.other_violation == 0) return "nothing broke";
  return "not reproduced";
}

std::string replay_to_text(const ReplayTally& t) {
  const std::string saved =
      t.folder.empty() ? "" : "  its logs, history and page are in " + visible(t.folder) + '\n';
  if (t.against == Against::kNothing) {
    return fmt::format("replayed {} time(s); there is no recorded history to compare with{}{}\n{}",
                       t.tries, t.cut_short.empty() ? "" : "; ", t.cut_short, saved);
  }
  std::string text = "replay: " + compared(t);
  if (t.other_violation > 0) {
    text += fmt::format(", {} violation in {} of {}", t.broke_then ? "another" : "now a",
                        t.other_violation, t.tries);
  }
  if (t.turns_early > 0) {
    text += fmt::format("; {} of {} came out of the recorded order", grouped(t.turns_early),
                        counted(t.turns, "step"));
  }
  if (!t.cut_short.empty()) text += "; " + t.cut_short;
  text += '\n';
  for (const auto& [name, value] : t.environment)
    text += fmt::format("  with {}\n", shell_word(variable_flag(name, value)));
  for (const std::string& delay : t.delays) text += "  held back: " + visible(delay) + '\n';
  if (t.changes && t.changes->empty())
    text += "  no recorded file or variable differs, so this run does not repeat exactly\n";
  for (const std::string& change : t.changes.value_or(std::vector<std::string>()))
    text += "  since the recorded run: " + visible(change) + '\n';
  if (t.other_schedules > 0)
    text += "  passed under " + counted(t.other_schedules, "other schedule") + '\n';
  if (t.other_answer) {
    text += "  the first response that differed: " + t.other_answer->sentence() + '\n';
  }
  return text + saved;
}

std::string why_missed(std::uint32_t tries, std::string_view backend, bool chance) {
  std::string text = "what broke in the recorded run did not break again; ";
  if (chance) {
    text += fmt::format("this backend is not deterministic, so try more replays, with --times {}; ",
                        std::max(kTimesLeast, 10 * tries));
  }
  return text + "if you fixed the backend, run new seeds: causalcheck fuzz " + shell_word(backend);
}

std::string replay_to_json(nlohmann::ordered_json report, const ReplayTally& tally) {
  nlohmann::ordered_json replay{{"grade", grade(tally)}, {"tries", tally.tries}};
  if (tally.against == Against::kHistory) replay["identical"] = tally.identical;
  if (tally.against != Against::kNothing) {
    replay["same_violation"] = tally.same_violation;
    replay["other_violation"] = tally.other_violation;
  }
  if (const std::optional<OtherAnswer>& other = tally.other_answer) {
    replay["first_difference"] = {
        {"call", other->call}, {"then", other->then}, {"now", other->now}};
  }
  if (!tally.delays.empty()) replay["held_back"] = tally.delays;
  if (tally.changes) replay["changes"] = *tally.changes;
  if (tally.other_schedules > 0) replay["other_schedules"] = tally.other_schedules;
  if (tally.turns > 0) {
    replay["steps"] = tally.turns;
    replay["out_of_order"] = tally.turns_early;
  }
  if (!tally.folder.empty()) replay["folder"] = tally.folder;
  replay["passed"] = tally.problem.empty() && tally.cut_short.empty() && tally.same_violation == 0;
  if (!tally.problem.empty()) replay["problem"] = tally.problem;
  report["replay"] = std::move(replay);
  report["interrupted"] = !tally.cut_short.empty();
  if (!tally.cut_short.empty() && report["verdict"] != to_string(Verdict::kBreaks)) {
    report["verdict"] = to_string(Verdict::kUnknown);
    report["why"] = tally.cut_short;
  }
  return json_object(std::move(report));
}

}  // namespace causalcheck::cli
