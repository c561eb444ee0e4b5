#include "harness/run/network/raft_rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/backend.h"

namespace causalcheck {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

struct Shown {
  const char* role = "follower";
  double term = 1;
  double vote = -1;
  double commit_index = 0;
  double commit_term = 0;
  double last_index = 0;
  double last_term = 0;
};

class Raft : public testing::Test {
 protected:
  /// The rule that this state breaks, or nothing.
  std::string show(std::uint32_t node, const Shown& state) {
    const auto number = &Datum::of_number;
    return show_fields(node, Datum::of_object({{"commit_index", number(state.commit_index)},
                                               {"commit_term", number(state.commit_term)},
                                               {"last_index", number(state.last_index)},
                                               {"last_term", number(state.last_term)},
                                               {"role", state.role},
                                               {"term", number(state.term)},
                                               {"vote", number(state.vote)}}));
  }
  std::string show_fields(std::uint32_t node, const Datum& fields) {
    NetworkReport report;
    report.watched.push_back({{++now_.tick, now_.ms}, node, fields});
    const auto broken = rules_->check({}, report);
    return broken ? broken->second : "";
  }
  void crash_after(std::int64_t ms, std::uint32_t node) {
    NetworkReport report;
    report.at.push_back(now_ = {now_.tick + 1, now_.ms + ms});
    EXPECT_FALSE(rules_->check({{NetworkStep::Kind::kCrash, node}}, report));
  }
  void send_after(std::int64_t ms, std::uint32_t from, std::uint32_t to) {
    NetworkReport report;
    report.sends.push_back({now_ = {now_.tick + 1, now_.ms + ms}, from, to});
    EXPECT_FALSE(rules_->check({}, report));
  }
  void trace() { rules_.emplace(3, false, true); }
  [[nodiscard]] bool needs_trace() const { return rules_->needs_trace(); }

 private:
  std::optional<RaftRules> rules_{std::in_place, 3, false, false};
  NetworkMoment now_{};
};

TEST_F(Raft, TwoLeadersOfOneTermBreakAlsoInTurn) {
  EXPECT_EQ(show(0, {"leader", 2, 0}), "");
  EXPECT_EQ(show(0, {"follower", 2, 0}), "");
  EXPECT_EQ(show(2, {"StateLeader", 3, 2}), "");
  EXPECT_THAT(show(1, {"leader", 2, 1}), StartsWith("election safety"));
}

TEST_F(Raft, CommittedEntriesHaveToMatch) {
  EXPECT_EQ(show(0, {.term = 3, .commit_index = 5, .commit_term = 2}), "");
  EXPECT_EQ(show(1, {.term = 3, .commit_index = 5, .commit_term = 0}), "");
  EXPECT_EQ(show(1, {.term = 3, .commit_index = 6, .commit_term = 3}), "");
  EXPECT_THAT(show(2, {.term = 3, .commit_index = 5, .commit_term = 3}),
              StartsWith("log matching"));
  EXPECT_THAT(show(2, {.term = 3, .commit_index = 7, .commit_term = 2}),
              StartsWith("log matching"));
}

TEST_F(Raft, OnlyALaterLeaderNeedsTheCommittedEntries) {
  EXPECT_EQ(show(0, {"leader", 3, 0, 5, 3, 5, 3}), "");
  EXPECT_EQ(show(1, {"leader", 2, 1, 0, 0, 4, 2}), "");
  EXPECT_THAT(show(2, {"leader", 4, 2, 0, 0, 9, 2}), StartsWith("leader completeness"));
}

TEST_F(Raft, ATermAndAVoteMayBeLostOnlyWhileTheyAreSaved) {
  EXPECT_EQ(show(0, {.term = 2, .vote = 1}), "");
  crash_after(5, 0);
  EXPECT_EQ(show(0, {.term = 1}), "");
  EXPECT_EQ(show(0, {.term = 2, .vote = 2}), "");
  crash_after(1000, 0);
  EXPECT_THAT(show(0, {.term = 2}), StartsWith("votes persist"));
  EXPECT_TRUE(needs_trace());
  EXPECT_EQ(show(1, {.term = 2}), "");
  EXPECT_THAT(show(1, {.term = 1}), StartsWith("terms persist"));
  EXPECT_FALSE(needs_trace());
}

TEST_F(Raft, ATermHasToBeSavedOnlyOnceTheNodeHasSentInIt) {
  trace();
  EXPECT_EQ(show(0, {.term = 2}), "");
  send_after(1, 0, 1);
  EXPECT_EQ(show(0, {.term = 3}), "");
  send_after(1, 0, 0);
  send_after(1, 1, 0);
  crash_after(1000, 0);
  EXPECT_EQ(show(0, {.term = 2}), "");
  crash_after(1000, 0);
  EXPECT_THAT(show(0, {.term = 1}), HasSubstr("goes back from 2 to 1 across a restart"));
  EXPECT_FALSE(needs_trace());
}

TEST_F(Raft, AVoteIsSentInTheEventThatCastsIt) {
  trace();
  send_after(1, 0, 1);
  EXPECT_EQ(show(0, {.term = 2, .vote = 1}), "");
  crash_after(1000, 0);
  EXPECT_THAT(show(0, {.term = 2}), StartsWith("votes persist"));
}

TEST_F(Raft, OfARisingTermWhatWasSentLongEnoughAgoIsSaved) {
  trace();
  for (const std::uint32_t node : {0U, 1U}) {
    for (const double term : {1, 2, 3, 4, 5, 6}) {
      EXPECT_EQ(show(node, {.term = term}), "");
      send_after(150, node, 2);
    }
    crash_after(1, node);
  }
  EXPECT_EQ(show(0, {.term = 5}), "");
  EXPECT_THAT(show(1, {.term = 4}), HasSubstr("goes back from 5 to 4"));
}

TEST_F(Raft, MissingMembersAreNamed) {
  try {
    show_fields(0, Datum::of_object({{"role", "leader"}, {"term", Datum::of_number(1)}}));
    FAIL();
  } catch (const AdapterMisuse& error) {
    EXPECT_THAT(error.what(), HasSubstr("lacks vote, commit_index, commit_term, last_index"));
  }
}

}  // namespace
}  // namespace causalcheck
