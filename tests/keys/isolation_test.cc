// Snapshot isolation and serializability: each anomaly by its name, and the nearest legal history.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "checker/keys/judge.h"
#include "tests/keys/history_of.h"

namespace causalcheck::keys {
namespace {

/// The anomaly, or the answer where the level does not break.
std::string at_level(Guarantee level, std::string_view text, Retries retries = Retries::kNone) {
  KeyedHistory history = history_of(text);
  history.rules.retries = retries;
  const Judgement judgement = judge(history, {level})[level];
  if (judgement.finding) return std::string(to_string(judgement.finding->anomaly));
  return judgement.answer == Answer::kHolds     ? "holds"
         : judgement.answer == Answer::kUnknown ? "unknown"
                                                : "n/a";
}
/// At snapshot isolation, and at serializability.
std::string at_both(std::string_view text) {
  return at_level(Guarantee::kSnapshotIsolation, text) + ' ' +
         at_level(Guarantee::kSerializable, text);
}

TEST(Isolation, NamesEachAnomaly) {
  EXPECT_EQ(at_both("A[a x 1, a y 1] B[a x 2, a y 2] C[l x 1 2, l y 2 1]"), "G0 G0");
  EXPECT_EQ(at_both("A[w x 1]! B[r x 1]"), "G1a G1a");
  EXPECT_EQ(at_both("A[w x 1, w x 2] B[r x 1]"), "G1b G1b");
  EXPECT_EQ(at_both("A[w x 1, r y 1] B[w y 1, r x 1]"), "G1c G1c");
  EXPECT_EQ(at_both("A[a x 1, a x 2, l x 2]"), "internal internal");
  EXPECT_EQ(at_both("A[a x 1] B[l x 1 1]"), "duplicate-elements duplicate-elements");
  EXPECT_EQ(at_both("A[a x 1] B[a x 2] C[l x 1] D[l x 2]"),
            "incompatible-order incompatible-order");
  EXPECT_EQ(at_both("A[r x -, w x 1] B[r x -, w x 2]"), "lost-update lost-update");
  EXPECT_EQ(at_both("A[w x 1, w y 1] B[r x -, r y 1]"), "G-single G-single");
  EXPECT_EQ(at_both("A[w x 1] B[w y 1] C[r x 1, r y -] D[r x -, r y 1]"), "long-fork long-fork");
  EXPECT_EQ(at_both("A[w x 1] B[w y 1] C[w z 1] D[r x 1, r y -] E[r y 1, r z -] F[r z 1, r x -]"),
            "G-nonadjacent G-nonadjacent");
  EXPECT_EQ(at_both("A[r x -, w y 1] B[r y -, w x 1]"), "holds write-skew");
}

TEST(Isolation, AcceptsTheNearestLegalHistories) {
  for (const char* text :
       {"A[a x 1, a y 1] B[a x 2, a y 2] C[l x 1 2, l y 1 2]", "A[w x 1]? B[r x 1]",
        "A[r x -, w x 1] B[r x 1, w x 2]", "A[r x -, w x 1] B[r x -, w x 2]!",
        "A[w x 1] B[w y 1] C[r x 1, r y -] D[r x 1, r y 1]", "A[r x -, w y 1] B[r y 1, w x 1]"}) {
    EXPECT_EQ(at_both(text), "holds holds") << text;
  }
}

TEST(Isolation, OnlyTheVariantsOrderSessionsAndTimes) {
  const char* const lost = "A[a x 1] A[a x 2] A[a x 3] A[l x 1 3]";
  EXPECT_EQ(at_both(lost), "holds holds");
  EXPECT_EQ(at_level(Guarantee::kStrongSessionSerializable, lost), "G0");
  const char* const stale = "A[w x 1]1-2 B[r x -]3-4";
  EXPECT_EQ(at_level(Guarantee::kStrongSessionSerializable, stale), "holds");
  EXPECT_EQ(at_level(Guarantee::kStrongSnapshotIsolation, stale), "G-single");
  EXPECT_EQ(at_level(Guarantee::kStrictSerializable, "A[w x 1]1-3 B[r x -]2-4"), "holds");
  EXPECT_EQ(at_level(Guarantee::kStrictSerializable, "A[w x 1] B[r x -]"), "n/a");
}

TEST(Isolation, ShowsBothOrdersOfTwoWritesWhereNeitherFits) {
  const KeyedHistory history = history_of("A[w x 1, w y 1] B[w x 2, w y 2] C[r x 1, r y 2]");
  const Judgement judgement = judge(history, kIsolationLevels)[Guarantee::kSerializable];
  ASSERT_TRUE(judgement.finding);
  EXPECT_EQ(judgement.finding->anomaly, Anomaly::kNoVersionOrder);
  EXPECT_GT(std::ranges::count(judgement.finding->steps, true, &Step::assumed), 0);
  EXPECT_GT(std::ranges::count(judgement.finding->otherwise, true, &Step::assumed), 0);
}

TEST(Isolation, DoesNotAccuseAWriteThatMayLandTwice) {
  const char* const twice = "A[w x 1]? B[r x 1, w x 2] C[r x 1, w x 3]";
  EXPECT_EQ(at_level(Guarantee::kSerializable, twice), "lost-update");
  EXPECT_EQ(at_level(Guarantee::kSerializable, twice, Retries::kUndeclared), "unknown");
  EXPECT_EQ(at_level(Guarantee::kSerializable, "A[w z 1]? B[r x -, w x 2] C[r x -, w x 3]",
                     Retries::kUndeclared),
            "lost-update");
}

TEST(Isolation, IsUnknownWhenTheSearchRunsOutOfSteps) {
  // Seven transactions each replace a 1, which only six others wrote.
  std::string text;
  for (int i = 0; i < 6; ++i) text += "W" + std::to_string(i) + "[w x 1] ";
  for (int i = 0; i < 7; ++i) text += "R" + std::to_string(i) + "[r x 1, w x 2] ";
  const Guarantee level = Guarantee::kSerializable;
  EXPECT_EQ(judge(history_of(text), {level}, 1000)[level].answer, Answer::kUnknown);
  EXPECT_EQ(judge(history_of(text), {level})[level].answer, Answer::kBreaks);
}

TEST(Isolation, IsNotJudgedUnasked) {
  const Verdicts verdicts = judge(history_of("A[r x -, w x 1] B[r x -, w x 2]"));
  EXPECT_EQ(verdicts[Guarantee::kSerializable].answer, Answer::kNotApplicable);
  EXPECT_EQ(verdicts[Guarantee::kNoLostUpdates].answer, Answer::kBreaks);
}

}  // namespace
}  // namespace causalcheck::keys
