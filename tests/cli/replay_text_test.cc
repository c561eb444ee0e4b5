// The line that says how a replay compares with what was recorded.
#include "harness/cli/print/replay_text.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "tests/history_of.h"

namespace causalcheck::cli {
namespace {

ReplayTally tally_of(std::uint32_t same, std::uint32_t other) {
  ReplayTally tally;
  tally.against = ReplayTally::Against::kHistory;
  tally.tries = 10;
  tally.same_violation = same;
  tally.other_violation = other;
  return tally;
}

std::string grade_of(const ReplayTally& tally) {
  return nlohmann::json::parse(replay_to_json({}, tally)).at("replay").at("grade");
}

TEST(ReplayText, SaysWhatElseBroke) {
  EXPECT_EQ(replay_to_text(tally_of(0, 4)),
            "replay: not reproduced (10 tries), another violation in 4 of 10\n");
  EXPECT_EQ(replay_to_text(tally_of(3, 1)),
            "replay: same violation (3 of 10), another violation in 1 of 10\n");
}

TEST(ReplayText, DoesNotMissWhatWasNeverThere) {
  ReplayTally tally = tally_of(0, 0);
  EXPECT_EQ(grade_of(tally), "not reproduced");
  tally.broke_then = false;
  EXPECT_EQ(grade_of(tally), "nothing broke");
  EXPECT_EQ(replay_to_text(tally), "replay: nothing broke then, nor in any of 10 runs\n");
  tally.other_violation = 2;
  EXPECT_EQ(grade_of(tally), "not reproduced");
  EXPECT_EQ(replay_to_text(tally), "replay: nothing broke then, now a violation in 2 of 10\n");
}

TEST(ReplayText, SaysWhetherTheOrderWasKept) {
  ReplayTally tally = tally_of(10, 0);
  tally.turns = 1200;
  EXPECT_EQ(replay_to_text(tally), "replay: same violation (10 of 10)\n");
  tally.turns_early = 3;
  EXPECT_EQ(replay_to_text(tally),
            "replay: same violation (10 of 10); 3 of 1,200 steps came out of the recorded order\n");
}

std::string difference(std::string_view then, std::string_view now,
                       const Declaration& declared = {}) {
  const auto other = first_other_answer(history_of(then, declared), history_of(now, declared));
  return other ? other->sentence() : "";
}

TEST(OtherAnswer, IsTheFirstOneInTheRecordedOrder) {
  EXPECT_EQ(difference("A! B<A1 C<A1", "A! B<- C<-"),
            "B read t [3..4]: A1 in the recorded run, nothing now");
  EXPECT_EQ(difference("A! B<A1 C<A1", "A! C<- B<A1"),
            "C read t [5..6]: A1 in the recorded run, nothing now");
}

TEST(OtherAnswer, IsNoneWhereOnlyTheOrderDiffers) {
  EXPECT_EQ(difference("A! B! C<A1", "B! A! C<A1"), "");
  // Nor where a log with gaps gives other slots.
  Declaration declared;
  declared.slots = Slots::kSparse;
  EXPECT_EQ(difference("A!@3 B<A1@3", "A!@7 B<A1@7", declared), "");
  declared.slots = Slots::kContiguous;
  EXPECT_EQ(difference("A!@0 B<A1@0", "A!@1 B<A1@1", declared),
            "A published A1 on t [1..2]: acknowledged at offset 0 in the recorded run, "
            "acknowledged at offset 1 now");
}

TEST(ReplayText, SaysWhichAnswerDifferedAndWhatToDoNext) {
  ReplayTally tally = tally_of(0, 0);
  EXPECT_TRUE(tally.is_missed());
  tally.other_answer = {"B read t [3..4]", "A1", "nothing"};
  EXPECT_EQ(
      replay_to_text(tally),
      "replay: not reproduced (10 tries)\n"
      "  the first response that differed: B read t [3..4]: A1 in the recorded run, nothing now\n");
  EXPECT_EQ(nlohmann::json::parse(replay_to_json({}, tally))["replay"]["first_difference"]["now"],
            "nothing");
  EXPECT_EQ(why_missed(10, "redis", true),
            "what broke in the recorded run did not break again; this backend is not "
            "deterministic, so try more replays, with --times 100; if you fixed the backend, run "
            "new seeds: causalcheck fuzz redis");
  EXPECT_FALSE(tally_of(1, 0).is_missed());
  EXPECT_FALSE(tally_of(0, 1).is_missed());
}

}  // namespace
}  // namespace causalcheck::cli
