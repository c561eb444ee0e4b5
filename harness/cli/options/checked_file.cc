#include "harness/cli/options/checked_file.h"

#include <fmt/format.h>

#include <utility>

#include "checker/checker.h"
#include "harness/store/guarantee_ids.h"

namespace causalcheck::cli {
namespace {

/// `foreign_words` with what --claim and --level ask of another tool's history.
Attempt<ForeignWords> with_claims_as_levels(const std::string& path, const JudgingWords& words,
                                            ForeignWords foreign_words) {
  for (const auto& [flag, word] :
       {std::pair{"--reads", &words.reads}, std::pair{"--slots", &words.slots},
        std::pair{"--scope", &words.scope}, std::pair{"--retries", &words.retries},
        std::pair{"--keeps", &words.keeps}, std::pair{"--deletes", &words.deletes},
        std::pair{"--revisions", &words.revisions}, std::pair{"--grounding", &words.grounding}}) {
    if (!word->empty()) return only_for_our_histories(flag, path);
  }
  for (const auto& [flag, list] :
       {std::pair{"--claim", &words.claim}, std::pair{"--level", &words.level}}) {
    if (list->empty()) continue;
    if (const auto parsed = parse_guarantee_list(*list, CheckerKind::kKeys); !parsed) {
      return Refusal::because(fmt::format("{}: {}", flag, parsed.error().text));
    }
    // The one level that keys have is causal, which decides anyway unless a list replaces it.
    if (list == &words.level && foreign_words.levels.empty()) continue;
    foreign_words.levels += (foreign_words.levels.empty() ? "" : ",") + *list;
  }
  return foreign_words;
}

/// A run of `fuzz` waits for replicas before its final reads only if it checks convergence.
bool final_reads_may_be_early(const History& recorded) {
  return recorded.payloads_checked && !is_claimed(recorded.declared, Guarantee::kConvergence) &&
         !is_claimed(recorded.declared, Guarantee::kRealTime);
}

Report check_own(History& history, const Judging& judging) {
  const bool may_be_early = final_reads_may_be_early(history);
  history.declared = apply(judging.settings, history.declared);
  Report report = check(history, judging.grounding);
  if (may_be_early && report[Guarantee::kConvergence].answer == Answer::kBreaks) {
    history.declared.claims.erase(Guarantee::kConvergence);
    report = check(history, judging.grounding);
    report[Guarantee::kConvergence].why =
        "final reads differ, but this run did not wait for replicas to catch up; run fuzz with "
        "--claim convergence";
  }
  for (const Guarantee id : all_guarantees()) {
    if (report.verdict != Verdict::kHolds) break;
    if (!judging.settings.named.contains(id) || report[id].answer != Answer::kNotApplicable) {
      continue;
    }
    doubt(
        fmt::format("{} was asked for and could not be checked: {}", to_string(id), report[id].why),
        report);
  }
  return report;
}

}  // namespace

Refusal only_for_our_histories(std::string_view flag, const std::string& path) {
  return Refusal::because(
      fmt::format("{} does not apply to {}, which is checked as a history of keys "
                  "(docs/reference/other-tools.md#formats); leave it out",
                  flag, path == "-" ? "standard input" : path));
}

Attempt<CheckedFile> check_file(const std::string& path, const JudgingWords& words,
                                const ForeignWords& foreign_words) {
  const Attempt<Judging> judging = understand(words);
  if (!judging) return judging.error();
  Attempt<AnyHistory> file = read_any_history(path, foreign_words);
  if (!file) return file.error();
  CheckedFile checked{.own = std::move(file->own), .foreign = std::move(file->foreign)};
  if (!checked.foreign) {
    checked.report = check_own(checked.own.history, *judging);
    return checked;
  }
  const Attempt<ForeignWords> asked = with_claims_as_levels(path, words, foreign_words);
  if (!asked) return asked.error();
  checked.keyed = judge_foreign(*checked.foreign, *asked);
  if (checked.keyed.verdict == Verdict::kHolds && !checked.foreign->incomplete.empty()) {
    checked.keyed.verdict = Verdict::kUnknown;
    checked.keyed.why = checked.foreign->incomplete;
  }
  return checked;
}

}  // namespace causalcheck::cli
