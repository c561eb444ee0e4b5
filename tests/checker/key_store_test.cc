// Reads of a plain key-value store: a delete leaves nothing, and positions may be the same.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string_view>
#include <vector>

#include "checker/checker.h"
#include "checker/explain.h"
#include "tests/history_of.h"

namespace causalcheck {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;
using testing::IsSupersetOf;

std::vector<Guarantee> broken_in(std::string_view text, const Declaration& declared = {}) {
  const Report report = check(history_of(text, declared));
  std::vector<Guarantee> broken;
  for (const Guarantee id : all_guarantees()) {
    if (report[id].answer == Answer::kBreaks) broken.push_back(id);
  }
  return broken;
}

TEST(DeletedKey, ReadsAsNothingAndIsNotLost) {
  EXPECT_THAT(broken_in("A! B<A1 A!d A<- B<- _<-"), IsEmpty());
  EXPECT_THAT(broken_in("A! B<A1 B!d A<- _<-"), IsEmpty());
}

TEST(DeletedKey, MayBeGoneWhenNobodyKnowsWhetherTheDeleteHappened) {
  EXPECT_THAT(broken_in("A! B<A1 A!d? A<- _<-"), IsEmpty());
  EXPECT_THAT(broken_in("A! B<A1 A!d( B<- A)"), IsEmpty());
}

TEST(DeletedKey, IsMissedWhenNobodyDeletedIt) {
  const auto missed = IsSupersetOf({Guarantee::kNoLostWrites, Guarantee::kReadYourWrites});
  EXPECT_THAT(broken_in("A! B<A1 A<- _<-"), missed);
  EXPECT_THAT(broken_in("A! B<A1 A!dx A<- _<-"), missed);
  EXPECT_THAT(broken_in("x:A! B<A1 y:A!d x:A<- x:_<-"), missed);
  EXPECT_THAT(broken_in("A! A!d A! B<A3 A<- _<-"), missed);  // written anew after the delete
}

TEST(DeletedKey, MustNotComeBack) {
  EXPECT_THAT(broken_in("A! B<A1 A!d A<A1 _<A1"),
              IsSupersetOf({Guarantee::kNoLostWrites, Guarantee::kReadYourWrites}));
  EXPECT_THAT(broken_in("A! B<A1 C!d B<- B<A1"), testing::ElementsAre(Guarantee::kMonotonicReads));
  EXPECT_THAT(broken_in("A! B<A1 C!d B<- A! B<A2"), IsEmpty());  // another value
  EXPECT_THAT(broken_in("A!? B<A1 C!d B<- B<A1"), IsEmpty());    // it may have landed twice
}

TEST(DeletedKey, HasToBeMarkedInALog) {
  EXPECT_THAT(broken_in("A!@1 B<A1@1 A!d@2 A<- _<A1@1 _<A2@2"),
              testing::Contains(Guarantee::kReadYourWrites));
}

TEST(DeletedKey, IsSaidToHaveComeBack) {
  const History history = history_of("A! B<A1 C!d B<- B<A1");
  const Report report = check(history);
  EXPECT_EQ(sentence(*report[Guarantee::kMonotonicReads].violation, history),
            "B observed A1 again, after it had found t empty");
}

Declaration stamped_by_a_clock() {
  Declaration declared;
  declared.slots = Slots::kSparse;
  declared.level = Level::kFifo;
  declared.claims = {Guarantee::kReadYourWrites, Guarantee::kMonotonicReads};
  declared.waived = {Guarantee::kIdentity};
  return declared;
}

TEST(SameSlot, LeavesTheOrderToWhatHappenedBefore) {
  const Declaration clock = stamped_by_a_clock();
  EXPECT_THAT(broken_in("A!@5 B<A1@5 B!@5 B<A1@5", clock),
              testing::ElementsAre(Guarantee::kReadYourWrites));
  EXPECT_THAT(broken_in("A!@5 B<A1@5 B!@5 C<B2@5 C<A1@5", clock),
              testing::ElementsAre(Guarantee::kMonotonicReads));
  EXPECT_THAT(broken_in("A!@5 B<A1@5 B!@5 B<B2@5 C<A1@5 C<B2@5", clock), IsEmpty());
}

TEST(SameSlot, DecidesNothingWhereNothingElseDoes) {
  const Report report = check(history_of("A!@5 B!@5 A<B1@5 _<A1@5 _<B1@5", stamped_by_a_clock()));
  EXPECT_EQ(report.verdict, Verdict::kUnknown);
  EXPECT_THAT(report.why, HasSubstr("offset 5"));
  EXPECT_EQ(report[Guarantee::kReadYourWrites].answer, Answer::kNotApplicable);
  EXPECT_EQ(report[Guarantee::kMonotonicReads].answer, Answer::kHolds);
}

TEST(Sentence, SaysWhatANumberNames) {
  Declaration declared;
  declared.slots = Slots::kSparse;
  History history = history_of("A!@1 B<A1@1 B!@2 B<A1@1", declared);
  history.clients = {"1", "2"};
  history.topics = {"7"};
  history.messages = {"1", "2-b"};
  const Report report = check(history);
  const Violation& violation = *report[Guarantee::kReadYourWrites].violation;
  EXPECT_EQ(sentence(violation, history),
            "client 2 observed message 1 at offset 1 after its own message \"2-b\" was "
            "acknowledged at offset 2");
  EXPECT_THAT(describe(history.operations.back(), history),
              HasSubstr("client 2 read topic 7: message 1 at offset 1"));
  history.clients = {"ann", "bob"};
  history.messages = {"draft", "final"};
  EXPECT_EQ(sentence(violation, history),
            "bob observed draft at offset 1 after its own final was acknowledged at offset 2");
}

}  // namespace
}  // namespace causalcheck
