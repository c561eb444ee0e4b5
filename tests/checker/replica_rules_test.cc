// Completed chains, siblings and replaced versions, each in a history that differs from its control
// by one call.
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "checker/consistency.h"
#include "checker/explain/model_counterexample.h"
#include "checker/judge/model_report.h"
#include "checker/model/replicas.h"

namespace causalcheck {
namespace {

/// Calls of a table with `connect`, one after another.
class ReplicaStory {
 public:
  /// `word` is set to true in the contract.
  explicit ReplicaStory(Consistency level, const char* word = "sorted") {
    history_.declared = at_level({}, level);
    const Datum yes = Datum::of_boolean(true);
    call('A', ApiVerb::kOpen, {},
         Datum::of_object({{"connects", yes}, {"contract", Datum::of_object({{word, yes}})}}));
  }

  ReplicaStory& call(char client, ApiVerb verb, std::vector<Datum> given = {}, Datum result = {}) {
    const Position start = 2 * history_.api_calls.size() + 1;
    history_.api_calls.push_back({{verb, {}, Datum::of_list(std::move(given))},
                                  {ApiReply::Status::kOk, std::move(result)},
                                  static_cast<ClientId>(client - 'A'),
                                  start,
                                  start + 1});
    return *this;
  }
  ReplicaStory& put(char client, const Datum& value, const Datum& key = "x") {
    return call(client, ApiVerb::kPut, {key, value});
  }
  ReplicaStory& get(char client, Datum value, const Datum& key = "x") {
    return call(client, ApiVerb::kGet, {key}, std::move(value));
  }
  ReplicaStory& erase(char client) { return call(client, ApiVerb::kDelete, {"x"}); }
  ReplicaStory& settle() { return call('A', ApiVerb::kSettle); }
  ReplicaStory& outlast_lag() {
    history_.api_calls.back().outlasted_lag = true;
    return *this;
  }

  [[nodiscard]] std::uint64_t chains() const {
    return model::check_replicas(history_)[Guarantee::kCausal].checked;
  }
  [[nodiscard]] std::string expected() const {
    return model::check_replicas(history_)[Guarantee::kCausal]
        .failure.value_or(model::Failure{})
        .mismatch.expected;
  }
  /// The first guarantee of replicas that breaks, or else nothing.
  [[nodiscard]] std::string broken() const {
    for (const auto& [id, result] : model::check_replicas(history_)) {
      if (result.failure) return std::string(to_string(id));
    }
    return {};
  }
  [[nodiscard]] bool suggests_siblings() const {
    const Report report = judge_against_model(history_);
    return model_counterexample(*first_broken(report), history_)
        .advice.front()
        .ends_with("siblings: true");
  }

 private:
  History history_{};
};

TEST(ReplicaRules, OnlyAChainThroughAnotherKeyCounts) {
  const auto written = [] {
    return ReplicaStory(Consistency::kCausal).put('A', "1").put('A', "2", "y");
  };
  EXPECT_EQ(written().get('B', "2", "y").get('B', "1").get('B', "1").chains(), 1U);
  EXPECT_EQ(written().get('A', "2", "y").get('A', "1").chains(), 0U);
  EXPECT_EQ(written().get('B', {}, "y").get('B', {}).chains(), 0U);
  EXPECT_EQ(written().get('B', "1").get('B', "2", "y").get('B', "1").chains(), 0U);
  EXPECT_EQ(written().settle().get('B', "2", "y").get('B', "1").chains(), 0U);
}

TEST(ReplicaRules, ALowCountBlamesTheKeyThatItsReaderHasNotSeen) {
  for (const auto& [cause, effect] : {std::pair<Datum, Datum>("x", "y"), {"y", "x"}}) {
    ReplicaStory story(Consistency::kCausal);
    story.put('C', "1", cause).get('B', "1", cause).put('B', "2", effect).get('A', "2", effect);
    EXPECT_EQ(story.call('A', ApiVerb::kSize, {}, Datum::of_number(1)).expected(),
              cause.json() + R"( to hold "1")");
  }
}

TEST(ReplicaRules, ASiblingComesBackOnlyIfTheOtherOneIsReplaced) {
  const auto hidden = [](const char* word) {
    return ReplicaStory(Consistency::kCausal, word)
        .put('A', "1")
        .put('B', "2")
        .get('C', "1")
        .get('C', "2");
  };
  EXPECT_EQ(hidden("siblings").erase('B').get('C', "1").broken(), "");
  EXPECT_EQ(hidden("siblings").get('C', "1").broken(), "monotonic-reads");
  EXPECT_EQ(hidden("siblings").erase('A').get('C', "1").broken(), "monotonic-reads");
  EXPECT_EQ(hidden("siblings").put('B', "3").get('C', "3").get('C', "2").broken(),
            "monotonic-reads");
  EXPECT_TRUE(hidden("sorted").erase('B').get('C', "1").suggests_siblings());
  EXPECT_FALSE(hidden("sorted").get('C', "1").suggests_siblings());
}

TEST(ReplicaRules, AnEventualWriteReplacesOnlyWhatHasReachedEveryReplica) {
  const auto seen = [] {
    return ReplicaStory(Consistency::kEventual).put('A', "10").get('A', "10");
  };
  EXPECT_EQ(seen().erase('A').settle().get('A', "10").broken(), "");
  EXPECT_EQ(seen().outlast_lag().erase('A').settle().get('A', {}).broken(), "");
  EXPECT_EQ(seen().outlast_lag().erase('A').settle().get('A', "10").broken(), "no-lost-writes");
  const auto incremented = [&] {
    return seen()
        .outlast_lag()
        .call('A', ApiVerb::kIncrement, {"x", Datum::of_number(1)}, "11")
        .settle();
  };
  EXPECT_EQ(incremented().get('A', "11").broken(), "");
  EXPECT_EQ(incremented().get('A', "10").broken(), "no-lost-writes");
}

TEST(ReplicaRules, NobodyEndsWithWhatASessionHasReplaced) {
  const auto written = [] { return ReplicaStory(Consistency::kSession).put('A', "1"); };
  EXPECT_EQ(written().put('A', "2").settle().get('C', "1").broken(), "no-lost-writes");
  EXPECT_EQ(written().put('B', "2").settle().get('C', "1").broken(), "");
  EXPECT_EQ(written().get('B', "1").put('B', "2").settle().get('C', "1").broken(),
            "no-lost-writes");
}

TEST(ReplicaRules, ACacheMayMissButNotKeepARemovedValue) {
  const auto cached = [] { return ReplicaStory(Consistency::kEventual, "evicts").put('A', "1"); };
  EXPECT_EQ(cached().settle().get('A', {}).get('B', "1").broken(), "");
  EXPECT_EQ(cached().erase('C').settle().get('A', {}).get('B', "1").broken(), "");
  EXPECT_EQ(cached().erase('A').settle().get('A', {}).get('B', "1").broken(), "convergence");
}

TEST(ReplicaRules, AStaleListingIsFoundAfterManyWritesOfOneKey) {
  ReplicaStory story(Consistency::kCausal);
  for (int i = 0; i < 2000; ++i) {
    const Datum value(std::to_string(i));
    story.erase('A').put('A', value).get('B', value);
    story.call('C', ApiVerb::kKeys, {}, Datum::of_list({"x"}));
  }
  EXPECT_EQ(story.broken(), "");
  EXPECT_EQ(story.call('B', ApiVerb::kKeys, {}, Datum::of_list({})).broken(), "monotonic-reads");
}

}  // namespace
}  // namespace causalcheck
