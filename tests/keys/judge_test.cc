// Each guarantee by a history that breaks it and, where there is one, a legal near miss.
#include "checker/keys/judge.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "checker/keys/registers/real_time.h"
#include "tests/keys/history_of.h"

namespace causalcheck::keys {
namespace {

constexpr GuaranteeSet kAll{Guarantee::kIntegrity,       Guarantee::kOutcome,
                            Guarantee::kReadYourWrites,  Guarantee::kMonotonicReads,
                            Guarantee::kMonotonicWrites, Guarantee::kWritesFollowReads,
                            Guarantee::kCausal,          Guarantee::kReadCommitted,
                            Guarantee::kReadAtomic,      Guarantee::kCausalConvergence};

/// The ids of what breaks, in report order.
std::string broken(const KeyedHistory& history) {
  const Verdicts verdicts = judge(history, kAll);
  std::string ids;
  for (std::size_t at = 0; at < kGuaranteeCount; ++at) {
    if (verdicts.judgements[at].answer != Answer::kBreaks) continue;
    if (!ids.empty()) ids += ' ';
    ids += to_string(static_cast<Guarantee>(at));
  }
  return ids;
}
std::string broken(std::string_view text) { return broken(history_of(text)); }

/// The answer to one question, and why there is no other.
Judgement judged(const KeyedHistory& history, Guarantee id) { return judge(history, {id})[id]; }
Answer answer(std::string_view text, Guarantee id) { return judged(history_of(text), id).answer; }

constexpr const char* kLevels = "read-committed read-atomic causal-convergence";

TEST(Judge, HoldsWhereEverythingIsInOrder) {
  EXPECT_EQ(broken(""), "");
  EXPECT_EQ(broken("A[w x 1] B[r x 1] B[w x 2] A[r x 2] A[r x 2, r y -]"), "");
}

TEST(Judge, IntegrityBreaksOnAValueThatNobodyWroteToTheKey) {
  EXPECT_EQ(broken("A[w x 1] B[r x 2]"), std::string("integrity ") + kLevels);
  EXPECT_EQ(broken("A[w x 1] B[r y 1]"), std::string("integrity ") + kLevels);
  KeyedHistory later = history_of("A[w x 1] B[r x 2]");
  later.rules.unwritten = Unwritten::kWasThereBefore;
  EXPECT_EQ(broken(later), "");
}

// That each key is linearizable says nothing of a value that is only assumed to have been there.
TEST(Judge, AnOlderValueIsNoneThatTimeExplains) {
  for (const std::string beside : {"", " B[w y 5]1-2 C[w y 5]1-2 D[r y 5]5-6"}) {
    KeyedHistory history = history_of("A[w x 1]1-2 A[r x 7]3-4" + beside);
    history.rules.unwritten = Unwritten::kWasThereBefore;
    const std::string found = broken(history);
    EXPECT_NE(found.find("read-your-writes"), std::string::npos) << beside << ": " << found;
    EXPECT_NE(found.find("causal"), std::string::npos) << beside << ": " << found;
  }
}

TEST(Judge, OutcomeBreaksOnTheValueOfAnAbortedWrite) {
  EXPECT_EQ(broken("A[w x 1]! B[r x 1]"), std::string("outcome ") + kLevels);
  EXPECT_EQ(broken("A[w x 1]! A[w x 1] B[r x 1]"), "");
  EXPECT_EQ(broken("A[w x 1]? B[r x 1]"), "");
  EXPECT_EQ(broken("A[w x 1]! B[w y 1] B[r x 1]!"), "");
}

TEST(Judge, ReadYourWritesBreaksOnAVersionOlderThanTheOwn) {
  EXPECT_EQ(broken("A[w x 1] A[r x -]"), "read-your-writes causal read-atomic causal-convergence");
  EXPECT_EQ(broken("B[w x 1] A[r x 1] A[w x 2] A[r x 1]"),
            "read-your-writes monotonic-reads causal read-atomic causal-convergence");
  // What another client wrote may have come later; and a write of unknown outcome may still come.
  EXPECT_EQ(broken("B[w x 1] A[w x 2] A[r x 1]"), "");
  EXPECT_EQ(broken("A[w x 1]? A[r x -]"), "");
}

TEST(Judge, MonotonicReadsBreaksOnAVersionOlderThanOneReadBefore) {
  EXPECT_EQ(broken("B[w x 1] B[w x 2] A[r x 2] A[r x 1]"),
            "monotonic-reads causal causal-convergence");
  EXPECT_EQ(broken("B[w x 1] A[r x 1] A[r x -]"), "monotonic-reads causal causal-convergence");
  EXPECT_EQ(broken("B[w x 1] C[w x 2] A[r x 2] A[r x 1]"), "");
}

TEST(Judge, MonotonicReadsBreaksOnAVersionThatComesBack) {
  EXPECT_EQ(broken("B[w x 1] C[w x 2] A[r x 1] A[r x 2] A[r x 1]"),
            "monotonic-reads causal-convergence");
  // One request that was sent twice may land twice.
  EXPECT_EQ(broken("B[w x 1]? C[w x 2] A[r x 1] A[r x 2] A[r x 1]"), "");
  KeyedHistory once = history_of("B[w x 1]? C[w x 2] A[r x 1] A[r x 2] A[r x 1]");
  once.rules.retries = Retries::kNone;
  EXPECT_EQ(broken(once), "monotonic-reads causal-convergence");
}

TEST(Judge, WhatATransactionWritesOutsideItsSnapshotComesAfterAllItsReads) {
  const auto broken_hidden = [](std::string_view text) {
    KeyedHistory history = history_of(text);
    history.rules.own_writes = OwnWrites::kHidden;
    return broken(history);
  };
  EXPECT_EQ(broken_hidden("A[w y 4] B[r y 4, w y 5, r y 4]"), "");
  EXPECT_EQ(broken_hidden("A[w y 4] B[r y 4, w y 5, r y 4] B[r y 5]"), "");
  EXPECT_EQ(broken_hidden("A[w y 4] B[r y 4, w y 5, r y 4] B[r y 4]"),
            "read-your-writes monotonic-reads causal read-atomic causal-convergence");
  // One request that was sent twice may land twice.
  EXPECT_EQ(broken_hidden("A[w y 4]? B[r y 4, w y 5] B[r y 4]"), "");
}

TEST(Judge, AWriteOfUnknownOutcomeHasNotEndedWhenItsClientGaveUp) {
  const auto broken_timed = [](std::string_view text) {
    KeyedHistory history = history_of(text);
    history.rules.retries = Retries::kNone;
    history.rules.claims.insert(Guarantee::kRealTime);
    history.final_reads = {{4, 0}};
    const bool lost = judged(history, Guarantee::kNoLostWrites).answer == Answer::kBreaks;
    return broken(history) + (lost ? " no-lost-writes" : "");
  };
  EXPECT_EQ(broken_timed("A[w x 4]?3-5 B[w x 5]7-12 B[r x 4]13-14"), "");
  EXPECT_EQ(broken_timed("A[w x 4]3-5 B[w x 5]7-12 B[r x 4]13-14"),
            "read-your-writes causal no-lost-writes");
}

TEST(Judge, MonotonicWritesBreaksOnALaterWriteSeenWithoutAnEarlierOne) {
  EXPECT_EQ(broken("B[w x 1] B[w y 1] A[r y 1] A[r x -]"),
            "monotonic-writes causal causal-convergence");
  EXPECT_EQ(broken("B[w y 1] B[w x 1] A[r y 1] A[r x -]"), "");
  // Not a later transaction: the two are one, half of which was seen.
  EXPECT_EQ(broken("B[w x 1, w y 1] A[r y 1] A[r x -]"), "causal causal-convergence");
}

TEST(Judge, WritesFollowReadsBreaksOnAnAnswerSeenWithoutItsQuestion) {
  EXPECT_EQ(broken("B[w x 1] C[r x 1] C[w y 1] A[r y 1] A[r x -]"),
            "writes-follow-reads causal causal-convergence");
  EXPECT_EQ(broken("B[w x 1] C[w y 1] C[r x 1] A[r y 1] A[r x -]"), "");
}

TEST(Judge, CausalBreaksOverMoreThanOneClientToo) {
  EXPECT_EQ(broken("B[w x 1] C[r x 1] C[w y 1] D[r y 1] D[w z 1] A[r z 1] A[r x -]"),
            "causal causal-convergence");
  // A long fork: two readers see two writes in opposite orders, and neither goes back.
  EXPECT_EQ(broken("A[w x 1] B[w y 1] C[r x 1] C[r y -] D[r y 1] D[r x -]"), "");
}

TEST(Judge, ReadCommittedBreaksOnWhatWasNeverCommitted) {
  EXPECT_EQ(broken("A[w x 1, w x 2] B[r x 1]"), kLevels);
  EXPECT_EQ(broken("A[r x 1, w x 1]"), kLevels);
  EXPECT_EQ(broken("A[w x 1, r x 1, w x 2, r x 2]"), "");
  // B saw half of A's first transaction before its second, and the other half after.
  EXPECT_EQ(broken("A[w x 1, w y 1] A[w x 2, w y 2] B[r x 2, r y 1]"),
            "causal " + std::string(kLevels));
  EXPECT_EQ(broken("A[w x 1, w y 1] A[w x 2, w y 2] B[r y 1, r x 2]"),
            "read-atomic causal-convergence");
}

TEST(Judge, AReadWithSeveralSourcesBreaksAGuaranteeWhenEachOfThemMakesAnotherReadOld) {
  // Whichever B wrote the 1, x was there when A found nothing.
  EXPECT_EQ(broken("B[w x 1] B[w x 1] A[r x 1, r x -]"),
            "monotonic-reads causal " + std::string(kLevels));
  EXPECT_EQ(broken("B[w x 1] B[w x 1] A[r x -, r x 1]"), "read-atomic causal-convergence");
  EXPECT_EQ(broken("B[w x 1, w y 1] C[w x 1, w y 1] A[r y 1, r x -]"),
            "causal " + std::string(kLevels));
  // C's 1 says nothing of x.
  EXPECT_EQ(broken("B[w x 1, w y 1] C[w y 1] A[r y 1, r x -]"), "");
}

TEST(Judge, ReadAtomicBreaksOnHalfATransaction) {
  EXPECT_EQ(broken("A[w x 1, w y 1] B[r y -, r x 1]"), "read-atomic causal-convergence");
  EXPECT_EQ(broken("A[w x 1] C[w x 2] B[r x 1, r x 2]"), "read-atomic causal-convergence");
  EXPECT_EQ(broken("A[w x 1] A[w y 1] B[r y -, r x 1]"), "");
}

TEST(Judge, CausalConvergenceBreaksWhereWritersWouldHaveTwoOrders) {
  // Single operations: C has seen 1 replaced by 2, and D 2 by 1.
  EXPECT_EQ(broken("A[w x 1] B[w x 2] C[r x 1] C[r x 2] D[r x 2] D[r x 1]"), "causal-convergence");
  EXPECT_EQ(broken("A[w x 1] B[w x 2] C[r x 1] C[r x 2] D[r x 1] D[r x 2]"), "");
}

TEST(Judge, ACircleOfReadsBreaksCausalAndLeavesTheSessionGuaranteesOpen) {
  const KeyedHistory history = history_of("A[r x 1] A[w y 1] B[r y 1] B[w x 1]");
  EXPECT_EQ(broken(history), "causal " + std::string(kLevels));
  const Verdicts verdicts = judge(history);
  EXPECT_EQ(verdicts[Guarantee::kReadYourWrites].answer, Answer::kUnknown);
  ASSERT_TRUE(verdicts[Guarantee::kCausal].finding.has_value());
  EXPECT_EQ(verdicts[Guarantee::kCausal].finding->steps.size(), 4U);
}

TEST(Judge, ACycleIsAsShortAsCanBeAndNamesTheReadsThatForceIt) {
  // A and B write other things before and after; C has seen 1 replaced by 2, and D 2 by 1.
  const KeyedHistory history = history_of(
      "A[w y 5] A[w x 1] A[w y 6] B[w z 7] B[w x 2] B[r y 6] C[r x 1] C[r x 2] C[w z 8] D[r x 2] "
      "D[r z 7] D[r x 1]");
  const Judgement judgement = judged(history, Guarantee::kCausalConvergence);
  ASSERT_TRUE(judgement.finding.has_value());
  const std::vector<Step>& steps = judgement.finding->steps;
  ASSERT_EQ(steps.size(), 2U);
  for (const Step& step : steps) {
    EXPECT_EQ(step.why, Link::kReplaced);
    EXPECT_EQ(history.operations[step.read].key, history.operations[step.write].key);
    EXPECT_EQ(history.operations[step.read].action, Action::kRead);
    EXPECT_NE(history.operations[step.read].value, history.operations[step.write].value);
  }
  EXPECT_EQ(steps[0].to, steps[1].from);
  EXPECT_EQ(steps[1].to, steps[0].from);
}

TEST(Judge, AReadOfNothingMayShowADelete) {
  EXPECT_EQ(broken("A[w x 1] B[d x] A[r x -]"), "");
  EXPECT_EQ(broken("A[w x 1] B[d x]? A[r x -]"), "");
  EXPECT_EQ(broken("A[w x 1] B[d x]! A[r x -]"),
            "read-your-writes causal read-atomic causal-convergence");
  EXPECT_EQ(broken("A[d x] A[w x 1] A[r x -]"),
            "read-your-writes causal read-atomic causal-convergence");
  // An item moved from x to y, and A found it in neither place.
  EXPECT_EQ(broken("A[w x 1] A[r x -, r y -] B[d x, w y 2]"),
            "causal read-atomic causal-convergence");
}

TEST(Judge, AValueWrittenTwiceMayComeFromEitherWrite) {
  EXPECT_EQ(broken("A[w x 1] A[w x 2] B[w x 1] A[r x 1]"), "");
  EXPECT_EQ(broken("A[w x 1] A[w x 2] A[w x 1] A[w x 2] B[r x 2] B[r x 1]"), "");
  EXPECT_EQ(broken("A[w x 1] A[w x 1] A[w x 2] A[r x 1]"),
            "read-your-writes monotonic-reads causal read-atomic causal-convergence");
}

TEST(Judge, RevisionsSayWhichVersionIsOlder) {
  EXPECT_EQ(broken("B[w x 1 @1] C[w x 2 @2] A[r x 2] A[r x 1]"), "monotonic-reads causal");
  EXPECT_EQ(broken("B[w x 1 @2] C[w x 2 @1] A[r x 2] A[r x 1]"), "");
  EXPECT_EQ(broken("B[w x 1 @1] C[w x 2 @1] A[r x 2] A[r x 1]"), "");
}

TEST(Judge, WithoutMonotonicReadsOnlyRevisionsBreakTheOrderOfWrites) {
  const auto of_hopping_readers = [](std::string_view text, Guarantee id) {
    KeyedHistory history = history_of(text);
    history.rules.claims.erase(Guarantee::kMonotonicReads);
    return judged(history, id).answer;
  };
  constexpr std::string_view kHop = "B[w x 1] B[w y 1] A[r y 1] A[r x -]";
  EXPECT_EQ(of_hopping_readers(kHop, Guarantee::kMonotonicWrites), Answer::kNotApplicable);
  EXPECT_EQ(
      of_hopping_readers("B[w x 1 @1] B[w x 2 @2] A[r x 2] A[r x 1]", Guarantee::kMonotonicWrites),
      Answer::kHolds);
  EXPECT_EQ(of_hopping_readers("B[w x 1 @2] B[w x 2 @1]", Guarantee::kMonotonicWrites),
            Answer::kBreaks);
  EXPECT_EQ(of_hopping_readers("B[w x 1 @2] A[r x 1] A[w x 2 @1]", Guarantee::kWritesFollowReads),
            Answer::kBreaks);
  EXPECT_EQ(of_hopping_readers("B[w x 1 @2] A[w x 2 @1] A[r x 1]", Guarantee::kWritesFollowReads),
            Answer::kHolds);
}

TEST(Judge, CausalMemoryBreaksWhereOneReaderNeedsTwoOrders) {
  // The figures of Bouajjani et al.: CM without CCv, and CCv without CM.
  EXPECT_EQ(answer("A[w x 1] A[r x 2] B[w x 2] B[r x 1]", Guarantee::kCausalMemory),
            Answer::kHolds);
  EXPECT_EQ(answer("A[w x 1] A[r x 2] B[w x 2] B[r x 1]", Guarantee::kCausalConvergence),
            Answer::kBreaks);
  constexpr std::string_view kConvergent =
      "A[w z 1] A[w x 1] A[w y 1] B[w x 2] B[r z -] B[r y 1] B[r x 2]";
  EXPECT_EQ(answer(kConvergent, Guarantee::kCausalConvergence), Answer::kHolds);
  EXPECT_EQ(answer(kConvergent, Guarantee::kCausalMemory), Answer::kBreaks);
  EXPECT_EQ(answer("A[w x 1, w x 2]", Guarantee::kCausalMemory), Answer::kNotApplicable);
}

TEST(Judge, RealTimeBreaksWhereAKeyIsNotLinearizable) {
  EXPECT_EQ(answer("A[w x 1]", Guarantee::kRealTime), Answer::kNotApplicable);
  EXPECT_EQ(answer("A[w x 1]1-2 B[r x -]3-4", Guarantee::kRealTime), Answer::kBreaks);
  EXPECT_EQ(answer("A[w x 1]1-3 B[r x -]2-4", Guarantee::kRealTime), Answer::kHolds);
  EXPECT_EQ(answer("A[w x 1]1-2 B[w x 2]3-4 C[r x 2]5-6 C[r x 1]7-8", Guarantee::kRealTime),
            Answer::kBreaks);
  // A write of unknown outcome may take effect at any later time.
  EXPECT_EQ(answer("A[w x 1]?1- B[r x -]3-4 B[r x 1]5-6", Guarantee::kRealTime), Answer::kHolds);
  EXPECT_EQ(answer("A[w x 1]?1- B[r x 1]3-4 B[r x -]5-6", Guarantee::kRealTime), Answer::kBreaks);
}

TEST(Judge, RealTimeSearchesWhereValuesRepeatOrWritesHaveConditions) {
  EXPECT_EQ(answer("A[w x 1]1-2 A[w x 2]3-4 B[w x 1]3-6 C[r x 1]7-8", Guarantee::kRealTime),
            Answer::kHolds);
  EXPECT_EQ(answer("A[w x 1]1-2 B[w x 1]3-4 A[w x 2]5-6 C[r x 1]7-8", Guarantee::kRealTime),
            Answer::kBreaks);
  EXPECT_EQ(
      answer("A[w x 1]1-2 B[w x 2 if 1]3-4 C[w x 3 if 2]3-5 A[r x 3]6-7", Guarantee::kRealTime),
      Answer::kHolds);
  EXPECT_EQ(answer("A[w x 1]1-2 B[w x 2 if 1]3-4 C[w x 3 if 1]3-5", Guarantee::kRealTime),
            Answer::kBreaks);
  // A compare-and-set that failed saw another value.
  EXPECT_EQ(answer("A[w x 1]1-2 B[n x 1]3-4", Guarantee::kRealTime), Answer::kBreaks);
  EXPECT_EQ(answer("A[w x 1]1-2 B[n x 2]3-4", Guarantee::kRealTime), Answer::kHolds);
}

TEST(Judge, RealTimeLetsOthersCommitDuringATransactionAndRetriesLandAgain) {
  EXPECT_EQ(answer("A[w x 1]1-6 B[r x -, r x 1]2-5", Guarantee::kRealTime), Answer::kHolds);
  EXPECT_EQ(answer("A[w x 1]1-6 B[r x -, r x 1]7-8", Guarantee::kRealTime), Answer::kBreaks);
  EXPECT_EQ(answer("A[w x 1]1-6 B[r x -, w x 2, r x 2]2-5", Guarantee::kRealTime), Answer::kHolds);
  KeyedHistory retried = history_of("A[w x 1]1-2 B[w x 2]3-4 C[r x 1]5-6");
  EXPECT_EQ(judged(retried, Guarantee::kRealTime).answer, Answer::kBreaks);
  retried.rules.retries = Retries::kAtLeastOnce;
  EXPECT_EQ(judged(retried, Guarantee::kRealTime).answer, Answer::kHolds);
}

TEST(Judge, RealTimeKeepsTheOrderInsideATransaction) {
  const auto in_time = [](std::string_view text, OwnWrites own = OwnWrites::kSeen) {
    KeyedHistory history = history_of(text);
    history.rules.own_writes = own;
    return judged(history, Guarantee::kRealTime).answer;
  };
  EXPECT_EQ(in_time("B[w x 3, r x -]7-12"), Answer::kBreaks);
  EXPECT_EQ(in_time("B[w x 3, r x -]7-12", OwnWrites::kHidden), Answer::kHolds);
  EXPECT_EQ(in_time("B[w x 3, r x 3]7-12", OwnWrites::kHidden), Answer::kHolds);
  EXPECT_EQ(in_time("A[w x 1]1-2 B[w x 2]4-5 C[r x 2, r x 1]3-6"), Answer::kBreaks);
  EXPECT_EQ(in_time("A[w x 1]1-2 B[w x 2]4-5 C[r x 1, r x 2]3-6"), Answer::kHolds);
  EXPECT_EQ(in_time("A[w x 1]1-9 B[w x 2]1-9 C[r x 1, r x 2, r x 1]1-9"), Answer::kBreaks);
  EXPECT_EQ(in_time("A[w x 1]1-9 B[w x 2, w x 3 if 1]10-12"), Answer::kHolds);
  // The same where values or deletes repeat, and all orders are tried.
  EXPECT_EQ(in_time("A[d x]1-6 B[w x 3, r x -]7-12"), Answer::kBreaks);
  EXPECT_EQ(in_time("A[d x]1-8 B[w x 3, r x -]7-12"), Answer::kHolds);
  EXPECT_EQ(in_time("A[w x 1]1-9 B[w x 1]1-9 C[r x 1, r x -]1-9"), Answer::kBreaks);
  // One request that was sent twice may land twice.
  EXPECT_EQ(in_time("A[w x 1]?1-9 B[w x 2]1-9 C[r x 1, r x 2, r x 1]1-9"), Answer::kHolds);
}

TEST(Judge, WhatWasWrittenOnlyAfterAReadIsNoneOfItsSeveralSources) {
  // B found nothing before anybody deleted x, and so did not see its own write.
  EXPECT_EQ(answer("B[w x 1]3-7 B[r x -]10-13 A[d x]16-21", Guarantee::kReadYourWrites),
            Answer::kBreaks);
  EXPECT_EQ(answer("B[w x 1]3-7 B[r x -]10-13 A[d x]12-21", Guarantee::kReadYourWrites),
            Answer::kHolds);
}

TEST(Judge, RealTimeSaysWhenItGivesUp) {
  // Thirty writes at once, each with a read, and a read of what none of them can leave last.
  std::string text = "Z[w x 1]1-2 Z[w x 1]3-4 ";
  for (int i = 0; i < 30; ++i) {
    text += "S" + std::to_string(i) + "[w x " + std::to_string(i + 10) + "]5-6 ";
    text += "R" + std::to_string(i) + "[r x " + std::to_string(i + 10) + "]5-6 ";
  }
  const Judgement judgement =
      judge_real_time(history_of(text + "A[r x 1]7-8 Z[w x 1]9-10"), 100'000);
  EXPECT_EQ(judgement.answer, Answer::kUnknown);
  EXPECT_EQ(judgement.why, "too many orders were possible to try them all");
}

TEST(Judge, RealTimeDecidesManyOverlappingWritesInFewSteps) {
  // Thirty writes at once, thirty of unknown outcome, and then a read of the given value.
  const auto after_many_writes = [](std::string_view value) {
    std::string text = "Z[w x 1]1-2 Z[w x 1]3-4 ";
    for (int i = 0; i < 30; ++i) {
      text += "S" + std::to_string(i) + "[w x " + std::to_string(i + 10) + "]5-6 ";
      text += "U" + std::to_string(i) + "[w x " + std::to_string(i + 50) + "]?5- ";
    }
    KeyedHistory history = history_of(text + "A[r x " + std::string(value) + "]7-8 Z[w x 1]9-10");
    history.rules.retries = Retries::kNone;
    return judge_real_time(history, 10'000).answer;
  };
  EXPECT_EQ(after_many_writes("1"), Answer::kBreaks);
  EXPECT_EQ(after_many_writes("10"), Answer::kHolds);
  EXPECT_EQ(after_many_writes("79"), Answer::kHolds);
}

TEST(Judge, NoLostWritesBreaksWhereSomethingOlderIsFoundAtTheEnd) {
  const auto at_the_end = [](std::string_view text, std::vector<FinalRead> found) {
    KeyedHistory history = history_of(text);
    history.final_reads = std::move(found);
    return judged(history, Guarantee::kNoLostWrites).answer;
  };
  EXPECT_EQ(at_the_end("A[w x 1]", {}), Answer::kNotApplicable);
  EXPECT_EQ(at_the_end("A[w x 1]", {{kNoValue, 0}}), Answer::kBreaks);
  EXPECT_EQ(at_the_end("A[w x 1] B[d x]", {{kNoValue, 0}}), Answer::kHolds);
  EXPECT_EQ(at_the_end("A[w x 1]?", {{kNoValue, 0}}), Answer::kHolds);
  EXPECT_EQ(at_the_end("A[w x 1] A[w x 2]", {{1, 0}}), Answer::kBreaks);
  EXPECT_EQ(at_the_end("A[w x 1] B[w x 2]", {{1, 0}}), Answer::kHolds);
  EXPECT_EQ(at_the_end("A[w x 1, w x 2]", {{1, 0}}), Answer::kBreaks);
  // One replica still has it.
  EXPECT_EQ(at_the_end("A[w x 1] A[w x 2]", {{1, 0, 0}, {2, 0, 1}}), Answer::kHolds);
}

TEST(Judge, ConvergenceBreaksWhereReplicasDifferAtTheEnd) {
  KeyedHistory history = history_of("A[w x 1] B[w x 2]");
  history.final_reads = {{1, 0, 0}, {2, 0, 1}};
  EXPECT_EQ(judged(history, Guarantee::kConvergence).answer, Answer::kNotApplicable);
  history.rules.claims.insert(Guarantee::kConvergence);
  EXPECT_EQ(judged(history, Guarantee::kConvergence).answer, Answer::kBreaks);
  history.final_reads[0].value = 2;
  EXPECT_EQ(judged(history, Guarantee::kConvergence).answer, Answer::kHolds);
}

TEST(Judge, NoLostUpdatesBreaksWhereTwoReplaceOneVersion) {
  EXPECT_EQ(answer("A[w x 1] B[w x 2]", Guarantee::kNoLostUpdates), Answer::kNotApplicable);
  EXPECT_EQ(answer("A[w x 1] B[w x 2 if 1] C[w x 3 if 1]", Guarantee::kNoLostUpdates),
            Answer::kBreaks);
  EXPECT_EQ(answer("B[w x 2 if -] C[w x 3 if -]", Guarantee::kNoLostUpdates), Answer::kBreaks);
  EXPECT_EQ(answer("A[w x 1] B[w x 2 if 1] C[w x 3 if 2]", Guarantee::kNoLostUpdates),
            Answer::kHolds);
  EXPECT_EQ(answer("A[w x 1] B[w x 2 if 1] B[w x 1] C[w x 3 if 1]", Guarantee::kNoLostUpdates),
            Answer::kHolds);
  EXPECT_EQ(answer("A[w x 1] B[w x 2 if 1] C[w x 3 if 1]?", Guarantee::kNoLostUpdates),
            Answer::kHolds);
}

TEST(Judge, VersionOrderBreaksWhereListsDisagree) {
  const auto of_lists = [](const std::vector<std::vector<Value>>& lists, Guarantee id) {
    HistoryBuilder builder;
    const auto author = builder.begin(builder.session("A"));
    for (Value value = 1; value <= 3; ++value) builder.add(author, {value, 0, Action::kWrite});
    builder.key("x");
    const auto aborted = builder.begin(builder.session("A"));
    builder.add(aborted, {4, 0, Action::kWrite});
    builder.end(aborted, Outcome::kFail);
    for (const std::vector<Value>& list : lists) {
      builder.add_list(builder.begin(builder.session("B")), 0, list);
    }
    return judged(std::move(builder).build(), id).answer;
  };
  EXPECT_EQ(of_lists({}, Guarantee::kVersionOrder), Answer::kNotApplicable);
  EXPECT_EQ(of_lists({{1}, {1, 2}, {1, 2, 3}}, Guarantee::kVersionOrder), Answer::kHolds);
  EXPECT_EQ(of_lists({{1, 3}, {1, 2, 3}}, Guarantee::kVersionOrder), Answer::kHolds);
  EXPECT_EQ(of_lists({{1, 2}, {2, 1, 3}}, Guarantee::kVersionOrder), Answer::kBreaks);
  EXPECT_EQ(of_lists({{1, 2, 1}}, Guarantee::kVersionOrder), Answer::kBreaks);
  // What lies below the last element was read too.
  EXPECT_EQ(of_lists({{9, 3}}, Guarantee::kIntegrity), Answer::kBreaks);
  EXPECT_EQ(of_lists({{4, 3}}, Guarantee::kOutcome), Answer::kBreaks);
  EXPECT_EQ(of_lists({{1, 2, 3}}, Guarantee::kOutcome), Answer::kHolds);
  // The place in the list is the version.
  EXPECT_EQ(of_lists({{1, 2, 3}, {1, 2}}, Guarantee::kMonotonicReads), Answer::kBreaks);
}

}  // namespace
}  // namespace causalcheck::keys
