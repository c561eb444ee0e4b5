#include "harness/search/search_text.h"

#include <fmt/format.h>

#include <algorithm>

#include "harness/search/surprises.h"
#include "harness/support/text/words.h"

namespace causalcheck {
namespace {

std::string table_of_sizes(const SearchTally& tally) {
  constexpr std::string_view kRow = "  {:>5}  {:>7}  {:>8}  {:>7}  {:>13}  {:>10}\n";
  std::string text =
      fmt::format(kRow, "calls", "clients", "programs", "left", "interleavings", "behaviours");
  for (const ProgramsTally& size : tally.sizes) {
    text += fmt::format(kRow, size.calls, size.callers, grouped(size.programs),
                        grouped(size.programs - size.done), grouped(size.explored.interleavings),
                        grouped(size.explored.behaviours));
  }
  return text;
}

std::string limits_of(const SearchTally& tally) {
  const Explored& all = tally.all.explored;
  std::string text;
  if (all.steps_untold > 0) {
    text += fmt::format(
        "  read and write sets  {:.0f} % of the steps do not declare theirs, and conflict with all "
        "others:\n"
        "                       it took {:.1f} interleavings for each behaviour\n",
        100 * static_cast<double>(all.steps_untold) / static_cast<double>(all.steps),
        static_cast<double>(all.interleavings) / static_cast<double>(all.behaviours));
  }
  if (all.draws > 0) {
    text += fmt::format(
        "  bound (--surprises)  at most {} per run: faults, pauses, non-default random choices\n",
        tally.scope.surprises);
  }
  if (all.wide_draws > 0 && tally.scope.surprises > 0) {
    text += fmt::format(
        "  random choices       among more than {} values: 0, 1, the middle and the last\n",
        kValuesTriedMax);
  }
  if (tally.runs_before > 0) {
    text +=
        fmt::format("  continued            after {}\n", counted(tally.runs_before, "earlier run"));
  }
  return text.empty() ? text : '\n' + text;
}

std::string conclusion_of(const SearchTally& tally, const CampaignResult& campaign) {
  if (!campaign.found.empty()) {
    const CallProgram& program = campaign.found.front().plan.program;
    const SearchTally::Broken broken =
        program.empty() ? tally.broken
                        : SearchTally::Broken{program_text(program), calls_in(program)};
    const bool is_smallest = tally.scope.only.empty() && tally.scope.only_race.empty() &&
                             std::ranges::all_of(tally.sizes, [&](const ProgramsTally& size) {
                               return size.calls >= broken.calls || size.done == size.programs;
                             });
    return fmt::format("breaks in the program {}{}", broken.program,
                       is_smallest ? ", and in none of these with fewer calls" : "");
  }
  const std::string runs = counted(tally.all.explored.interleavings, "interleaving");
  const std::string programs = counted(tally.all.programs, "program");
  if (tally.left() > 0) {
    return fmt::format("not finished after {}: {} of {} left{}", runs, grouped(tally.left()),
                       programs,
                       tally.bookmark.empty() ? "" : "; the same command resumes from here");
  }
  const std::string all =
      fmt::format("all {} of {}{}", runs, tally.all.programs > 1 ? "all " : "", programs);
  if (campaign.verdict.verdict != Verdict::kHolds) {
    return fmt::format("unknown after {}: {}", all, campaign.verdict.why);
  }
  const bool accepts =
      std::ranges::any_of(campaign.known, [](const KnownFailure& k) { return !k.is_over; });
  const std::string limit =
      tally.all.explored.draws == 0
          ? ""
          : ", with at most " + counted(tally.scope.surprises, "non-default choice") + " in each";
  return "holds in " + all + limit + (accepts ? ", known failures aside" : "");
}

}  // namespace

std::string search_to_text(const SearchTally& tally, const CampaignResult& campaign) {
  return table_of_sizes(tally) + limits_of(tally) + '\n' + conclusion_of(tally, campaign) + '\n';
}

}  // namespace causalcheck
