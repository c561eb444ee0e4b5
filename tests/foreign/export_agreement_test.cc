// Goal: a run of ours that is written for another tool and judged again gets the same answers.
// Method: seeded runs of the planted bugs and their twins whose reads show the latest message of
// one topic, written in each format, read back, and judged as a history of keys.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "checker/keys/judge.h"
#include "fixtures/bugs/planted_bug.h"
#include "harness/formats/foreign/export.h"
#include "harness/run/run.h"

namespace causalcheck::foreign {
namespace {

constexpr std::uint64_t kSeeds = 10;

/// A guarantee of ours, the one of keys that means the same, and what a person has to say of the
/// file so that it does.
struct Pair {
  Guarantee ours;
  keys::Guarantee keyed;
  bool versions_ascend;  // slots count
  bool readers_never_go_back;
};
constexpr Pair kSameMeaning[] = {
    {Guarantee::kCausal, keys::Guarantee::kCausal, false, true},
    {Guarantee::kReadYourWrites, keys::Guarantee::kReadYourWrites, true, true},
    {Guarantee::kMonotonicReads, keys::Guarantee::kMonotonicReads, true, true},
    {Guarantee::kMonotonicWrites, keys::Guarantee::kMonotonicWrites, true, false},
    {Guarantee::kWritesFollowReads, keys::Guarantee::kWritesFollowReads, true, false},
};

/// Whether what broke is in the log, which is not exported, and not only in what clients read: an
/// effect in front of its cause, or without it.
bool breaks_in_the_log(const Report& report) {
  for (const Pair& pair : kSameMeaning) {
    const std::optional<Violation>& violation = report[pair.ours].violation;
    if (violation && (violation->reason == Reason::kFirstSlotsAgainstOrder ||
                      violation->reason == Reason::kEffectWithoutCause)) {
      return true;
    }
  }
  return false;
}

keys::Answer judged_again(const std::string& text, Format format, const Pair& pair, Slots slots) {
  auto file = parse_foreign(text, format,
                            {.versions_ascend = pair.versions_ascend && slots != Slots::kNone});
  EXPECT_TRUE(file) << file.error().text;
  if (!file) return keys::Answer::kUnknown;
  if (!pair.readers_never_go_back) {
    file->history.rules.claims.erase(keys::Guarantee::kMonotonicReads);
  }
  return keys::judge(file->history)[pair.keyed].answer;
}

/// A client that does two things at once is two for Jepsen, and less is known of each.
bool has_overlaps(const History& history) {
  std::vector<Position> end(history.clients.size(), 0);
  for (const Operation& o : history.operations) {
    if (o.is_drain()) continue;
    if (o.start < end[o.client]) return true;
    if (o.end != kNever) end[o.client] = o.end;
  }
  return false;
}

/// Reads that may show a delete stay behind, and what they show with them.
bool has_vanishing_deletes(const History& history) {
  return deletes_read_as_nothing(history.declared) &&
         std::any_of(history.operations.begin(), history.operations.end(),
                     [](const Operation& o) { return o.is_write() && o.is_delete; });
}

/// Compares the answers to one run; how many guarantees broke.
int compare(const History& history, const Report& report, const std::string& run) {
  int broken = 0;
  for (const Format format : {Format::kPlume, Format::kDbcop, Format::kJepsen}) {
    const auto text = export_history(history, format);
    EXPECT_TRUE(text) << run << ": " << text.error().text;
    if (!text) continue;
    const bool knows_less =
        (format == Format::kJepsen && has_overlaps(history)) || has_vanishing_deletes(history);
    for (const Pair& pair : kSameMeaning) {
      if (report[pair.ours].answer == Answer::kNotApplicable) continue;
      const bool breaks = report[pair.ours].answer == Answer::kBreaks;
      // A history of keys may lay a read behind an own write to either of the two.
      const bool own_write = report[Guarantee::kReadYourWrites].answer == Answer::kBreaks;
      if (pair.ours == Guarantee::kMonotonicReads && own_write) continue;
      if (knows_less && breaks) continue;
      EXPECT_EQ(judged_again(*text, format, pair, history.declared.slots),
                breaks ? keys::Answer::kBreaks : keys::Answer::kHolds)
          << run << " as " << to_string(format) << ": " << to_string(pair.keyed);
      broken += breaks ? 1 : 0;
    }
  }
  return broken;
}

TEST(Export, GetsTheSameAnswersWhenJudgedAgain) {
  int broken = 0;
  int runs = 0;
  for (const PlantedBug& bug : planted_bugs()) {
    for (const auto make : {bug.make, bug.make_twin}) {
      const std::unique_ptr<Backend> backend = make();
      if (backend->declare().promises.reads != Reads::kLatest) continue;
      Runner runner(*backend);
      for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
        PlanOptions options;
        options.backend = bug.name;
        options.events = 40;
        const RunResult result = runner.run(draw_plan(options, seed));
        if (result.failure || result.report.contaminated) continue;
        // Two messages in one slot, or of one name, are no versions of a key.
        if (result.report[Guarantee::kIdentity].answer == Answer::kBreaks) continue;
        if (breaks_in_the_log(result.report)) continue;
        ++runs;
        broken += compare(runner.history(), result.report,
                          std::string(bug.name) + " " + std::to_string(seed));
      }
    }
  }
  EXPECT_GT(runs, 100);
  EXPECT_GT(broken, 100);
}

}  // namespace
}  // namespace causalcheck::foreign
