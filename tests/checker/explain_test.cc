// What a failure says beyond its sentence.
#include "checker/explain.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "checker/checker.h"
#include "tests/history_of.h"

namespace causalcheck {
namespace {

using testing::HasSubstr;

/// What is said of `id`, which has to break.
std::string told(std::string_view text, Guarantee id, const Declaration& declared = {}) {
  const History history = history_of(text, declared);
  const Judgement judgement = check(history)[id];
  if (judgement.answer != Answer::kBreaks) return "it does not break: " + judgement.why;
  return explain(*judgement.violation, history);
}

TEST(Explain, ShowsWhatTheLogHasInPlaceOfALostWrite) {
  EXPECT_THAT(told("A!@0 B!@1 _<B1@1", Guarantee::kNoLostWrites),
              HasSubstr("the final read found on t: B1 at offset 1"));
}

TEST(Explain, ShowsWhatAReaderWasHandedFromBehindTheMissingMessage) {
  Declaration feed;
  feed.reads = Reads::kFeed;
  EXPECT_THAT(told("B!@0 B!@1 A<B2@1 A<- _<B1@0 _<B2@1", Guarantee::kDelivery, feed),
              HasSubstr("A read t: B2 at offset 1"));
}

TEST(Explain, ShowsTheLastWriteBeforeAReadThatCannotBeDecoded) {
  History history = history_of("A!@0 A!@1 B<-% A!@2 _<A1@0 _<A2@1 _<A3@2");
  history.payloads_checked = true;
  const Judgement judgement = check(history)[Guarantee::kIntegrity];
  ASSERT_EQ(judgement.answer, Answer::kBreaks);
  const std::string text = explain(*judgement.violation, history);
  EXPECT_THAT(text, HasSubstr("A published A2"));
  EXPECT_THAT(text, testing::Not(HasSubstr("A published A3")));
}

TEST(Explain, NamesTheOutageBeforeAReadThatCannotBeDecoded) {
  const auto said = [](std::string_view text) {
    History history = history_of(text);
    history.payloads_checked = true;
    return explain(check(history)[Guarantee::kIntegrity].violation.value(), history);
  };
  EXPECT_THAT(said("A!@0 [power-loss ]power-loss B<-% _<A1@0"), HasSubstr("after a power loss"));
  EXPECT_THAT(said("A!@0 [crash ]crash B<-% _<A1@0"), HasSubstr("after a crash"));
  EXPECT_THAT(said("A!@0 B<-% [crash ]crash _<A1@0"), HasSubstr("no fault was active"));
}

TEST(Explain, CallsADeleteADeleteEverywhere) {
  const std::string text = told("A!@0 A!d@1 A<A1@0 _<A1@0 _<A2d@1", Guarantee::kReadYourWrites);
  EXPECT_THAT(text, HasSubstr("after its own delete A2 was acknowledged"));
  EXPECT_THAT(text, HasSubstr("A published A2 (a delete) on t"));
}

TEST(Explain, SaysWhoCameBackAfterARestart) {
  EXPECT_THAT(told("A~2!@0 A~2!@1 A~2<A~2.1@0", Guarantee::kReadYourWrites),
              HasSubstr("  A~2 is A after a restart"));
}

}  // namespace
}  // namespace causalcheck
