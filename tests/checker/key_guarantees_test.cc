// The guarantees of a run that the key checker decides, and causes that were rolled back.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "checker/checker.h"
#include "checker/explain.h"
#include "checker/judge/keyed_view.h"
#include "tests/history_of.h"

namespace causalcheck {
namespace {

Declaration claiming(Guarantee id) {
  Declaration declared;
  declared.claims = {id};
  return declared;
}

Answer answer_on(Guarantee id, std::string_view text, Declaration declared = {}) {
  declared.claims.insert(id);
  return check(history_of(text, declared))[id].answer;
}

std::string sentence_on(Guarantee id, std::string_view text, Declaration declared = {}) {
  declared.claims.insert(id);
  const History history = history_of(text, declared);
  const Report report = check(history);
  return report[id].violation ? sentence(*report[id].violation, history) : "no violation";
}

TEST(LinearizableKeys, AStaleReadBreaksWithoutSlots) {
  EXPECT_EQ(
      sentence_on(Guarantee::kRealTime, "A! B! C<A1"),
      "C read A1 on t, though B's later B1 had been acknowledged before this read was called");
  EXPECT_EQ(answer_on(Guarantee::kRealTime, "A! B<-"), Answer::kBreaks);
  EXPECT_EQ(answer_on(Guarantee::kRealTime, "A! B! C<B1"), Answer::kHolds);
  EXPECT_EQ(answer_on(Guarantee::kRealTime, "A! B!( C<A1 B)"), Answer::kHolds);
}

TEST(LinearizableKeys, ReadersMayNotDisagreeOnConcurrentWrites) {
  EXPECT_EQ(answer_on(Guarantee::kRealTime, "A!( B!( A) B) C<A1 D<B1"), Answer::kBreaks);
  EXPECT_THAT(sentence_on(Guarantee::kRealTime, "A!( B!( C<A1 C<B1 D<A1 A) B) C<B1"),
              testing::StartsWith("no order of the operations on t that respects real time"));
  EXPECT_EQ(answer_on(Guarantee::kRealTime, "A!( B!( C<A1 A) B) D<B1"), Answer::kHolds);
}

TEST(LinearizableKeys, DeletesAndConditionsCount) {
  EXPECT_EQ(answer_on(Guarantee::kRealTime, "A! B!d C<-"), Answer::kHolds);
  EXPECT_EQ(answer_on(Guarantee::kRealTime, "A! B!d C<A1"), Answer::kBreaks);
  EXPECT_EQ(answer_on(Guarantee::kRealTime, "A! B! C!=A1 A<C1"), Answer::kBreaks);
  EXPECT_EQ(answer_on(Guarantee::kRealTime, "A! B! C!=B1 A<C1"), Answer::kHolds);
}

TEST(LinearizableKeys, AWriteOfUnknownOutcomeMayLandLateAndTwice) {
  Declaration once;
  once.retries = Retries::kNone;
  EXPECT_EQ(answer_on(Guarantee::kRealTime, "A!? C<A1 B! C<B1 D<A1", once), Answer::kHolds);
  EXPECT_EQ(answer_on(Guarantee::kRealTime, "A! C<A1 B! C<B1 D<A1", once), Answer::kBreaks);
}

TEST(LinearizableKeys, DoesNotHoldWhereNoStaleReadCouldShow) {
  Declaration again;
  again.retries = Retries::kAtLeastOnce;
  EXPECT_EQ(answer_on(Guarantee::kRealTime, "A! B! C<A1", again), Answer::kNotApplicable);
  EXPECT_EQ(answer_on(Guarantee::kRealTime, "A! B<-", again), Answer::kBreaks);
  EXPECT_EQ(answer_on(Guarantee::kRealTime, "A!( B<A1 A)"), Answer::kNotApplicable);
}

TEST(OptInGuarantees, AreNotCheckedOrShownUnlessClaimed) {
  const History history = history_of("A! B! A<A1 B<B1 A<B1 B<A1");
  const Report report = check(history);
  for (const Guarantee id : all_guarantees()) {
    if (is_opt_in(id)) {
      EXPECT_EQ(report[id].why, kNotAskedFor) << to_string(id);
    }
  }
  EXPECT_THAT(explain(report, history), testing::Not(testing::HasSubstr("causal-memory")));
}

TEST(OptInGuarantees, FeedsAreNotKeys) {
  Declaration feed = claiming(Guarantee::kCausalMemory);
  feed.reads = Reads::kFeed;
  const History history = history_of("A! A! B<A1 B<A2", feed);
  EXPECT_FALSE(keyed_view(history, {}));
  EXPECT_EQ(check(history)[Guarantee::kCausalMemory].why, kFeedHasNoKeys);
}

TEST(CausalMemoryOfRuns, NeedsOneOrderForEachClient) {
  EXPECT_EQ(answer_on(Guarantee::kCausalMemory, "A! B! B<A1 B<B1"), Answer::kBreaks);
  EXPECT_EQ(answer_on(Guarantee::kCausalMemory, "A! B! A<B1 B<A1"), Answer::kHolds);
}

TEST(ConvergenceOfRuns, FinalReadsOfClientsAndNodesAgree) {
  EXPECT_EQ(sentence_on(Guarantee::kConvergence, "A! B! A<A1 B<B1 _<B1"),
            "after the last write, t is A1 for A and B1 for B");
  EXPECT_EQ(answer_on(Guarantee::kConvergence, "A! B! A<A1 _<B1"), Answer::kBreaks);
  EXPECT_EQ(answer_on(Guarantee::kConvergence, "A! B! A<A1 A<B1 B<B1 _<B1"), Answer::kHolds);
}

TEST(ConvergenceOfRuns, EarlyReadsAndLateWritesProveNothing) {
  EXPECT_EQ(answer_on(Guarantee::kConvergence, "A! A<A1 B! B<B1 _<B1"), Answer::kHolds);
  EXPECT_EQ(answer_on(Guarantee::kConvergence, "A! B! A<A1 A. B<B1 _<B1"), Answer::kHolds);
  EXPECT_EQ(answer_on(Guarantee::kConvergence, "A! B!? A<A1 C<A1 _<B1"), Answer::kHolds);
  EXPECT_EQ(answer_on(Guarantee::kConvergence, "A! _<A1"), Answer::kNotApplicable);
}

/// The last `count` lines of the drain are those of a second node.
History at_two_nodes(std::string_view text, std::size_t count, const Declaration& declared) {
  History history = history_of(text, declared);
  history.nodes = {"n1", "n2"};
  for (std::size_t i = 0; i < history.operations.size(); ++i) {
    Operation& line = history.operations[i];
    if (line.is_drain()) line.node = i + count < history.operations.size() ? 1 : 2;
  }
  return history;
}

TEST(VersionOrderOfRuns, NodesListALogInOneOrder) {
  Declaration log = claiming(Guarantee::kVersionOrder);
  log.keeps = Keeps::kLog;
  const auto answer = [&](std::string_view text) {
    return check(at_two_nodes(text, 2, log))[Guarantee::kVersionOrder].answer;
  };
  EXPECT_EQ(answer("A! B! _<A1 _<B1 _<B1 _<A1"), Answer::kBreaks);
  EXPECT_EQ(answer("A! B! _<A1 _<B1 _<A1 _<B1"), Answer::kHolds);
  EXPECT_EQ(answer("A! B! _<A1 _<B1"), Answer::kNotApplicable);
}

TEST(VersionOrderOfRuns, ClientsSeeVersionsInOneOrder) {
  EXPECT_EQ(sentence_on(Guarantee::kVersionOrder, "A! B! C<A1 C<B1 D<B1 D<A1"),
            "C saw A1 before B1 on t, and D saw them in the opposite order");
  EXPECT_EQ(answer_on(Guarantee::kVersionOrder, "A! B! C<A1 C<B1 D<A1 D<B1"), Answer::kHolds);
  // It may have landed twice.
  EXPECT_NE(answer_on(Guarantee::kVersionOrder, "A!? B! C<A1 C<B1 D<B1 D<A1"), Answer::kBreaks);
}

TEST(FailedFinalRead, MakesTheVerdictUnknownAndNamesTheNode) {
  const Report failed = check(at_two_nodes("A! B<A1 _<A1 _<-?", 1, {}));
  EXPECT_EQ(failed.verdict, Verdict::kUnknown);
  EXPECT_THAT(failed.why, testing::HasSubstr("the final read of t at node n2 failed"));
  EXPECT_EQ(check(at_two_nodes("A! B<A1 _<A1 _<A1", 1, {})).verdict, Verdict::kHolds);
  EXPECT_EQ(check(at_two_nodes("A! B<A1 B<- _<A1 _<-?", 1, {})).verdict, Verdict::kBreaks);
}

TEST(RolledBackCause, BreaksWritesFollowReadsAndCausal) {
  const std::string_view text = "A!? B<A1@10 B!@20 _<B2@20";
  EXPECT_EQ(sentence_on(Guarantee::kWritesFollowReads, text),
            "the durable log holds B2, whose author had observed A1, but A1 was rolled back after "
            "it had been read");
  EXPECT_EQ(answer_on(Guarantee::kCausal, text), Answer::kBreaks);
  EXPECT_EQ(answer_on(Guarantee::kNoLostWrites, text), Answer::kHolds);
  EXPECT_EQ(answer_on(Guarantee::kWritesFollowReads, "x:A!? B<A1 y:B! x:_<- y:_<B2"),
            Answer::kBreaks);
}

TEST(RolledBackCause, IsNoneWhenUnreadUnansweredKeptOrHidden) {
  for (const char* text :
       {"A!? B!@20 C<B1@20 _<B1@20", "B!@5 A!? B<A1@10 _<B1@5", "A!? B<A1@10 B!@20 _<A1@10 _<B2@20",
        "A!? B<A1@10 B!@20 _<-%@10 _<B2@20"}) {
    EXPECT_EQ(answer_on(Guarantee::kWritesFollowReads, text), Answer::kHolds) << text;
  }
}

TEST(RolledBackCause, IsNoneWhenOverwrittenOrDeleted) {
  Declaration keys;
  keys.keeps = Keeps::kLatest;
  for (const char* text :
       {"A!? B<A1 B! _<B2", "A!? B<A1@1 B!@2 _<B2@2", "x:A!? B<A1 y:B! x:C! x:_<C1 y:_<B2",
        "x:A!? B<A1 y:B! x:C!d x:_<- y:_<B2", "x:A!? B<A1@1 y:B!@2 x:C!d@3 x:_<- y:_<B2@2"}) {
    EXPECT_EQ(answer_on(Guarantee::kCausal, text, keys), Answer::kHolds) << text;
  }
  // What came before the cause does not explain that it is gone.
  for (const char* text : {"x:C!@1 x:A!? B<A1@2 y:B!@3 x:_<C1@1 y:_<B2@3",
                           "x:C!d@1 x:A!? B<A1@2 y:B!@3 x:_<- y:_<B2@3"}) {
    EXPECT_EQ(answer_on(Guarantee::kCausal, text, keys), Answer::kBreaks) << text;
  }
}

TEST(TrueSentences, AKeyHasNoLog) {
  EXPECT_EQ(sentence_on(Guarantee::kNoLostWrites, "A! A! _<A1"),
            "the final read of t found A1, which is older than the acknowledged A2");
  EXPECT_THAT(sentence_on(Guarantee::kNoLostWrites, "A! _<-"),
              testing::StartsWith("the final read of t found nothing"));
}

TEST(TrueSentences, FindingNothingAfterADeleteIsNotTheFault) {
  EXPECT_EQ(sentence_on(Guarantee::kCausal, "B!d B! B<-"),
            "B found nothing on t after its own B2 was acknowledged there");
}

TEST(TrueSentences, MonotonicReadsSpeaksOfWhatWasRead) {
  EXPECT_EQ(sentence_on(Guarantee::kMonotonicReads, "B! B! B<B2 B<B1"),
            "B observed B1 after it had observed B2");
}

TEST(TrueSentences, TheValueOfAnotherKeyWasWritten) {
  History history = history_of("y:C! x:C<C1");
  history.payloads_checked = true;
  const Violation violation = *check(history)[Guarantee::kIntegrity].violation;
  EXPECT_EQ(sentence(violation, history), "C read x and was given C1, which was written to y");
  EXPECT_THAT(explain(violation, history), testing::HasSubstr("C put(y, C1)"));
}

TEST(TrueSentences, AReconnectBetweenTheOperationsIsMentioned) {
  const auto text = [](std::string_view shorthand) {
    const History history = history_of(shorthand);
    return explain(check(history), history);
  };
  EXPECT_THAT(text("A! A<-/2"), testing::HasSubstr("A reconnected between [1..2] and [3..4]"));
  EXPECT_THAT(text("A! A<-"), testing::Not(testing::HasSubstr("reconnected")));
}

}  // namespace
}  // namespace causalcheck
