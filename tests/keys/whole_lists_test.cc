// A list is judged by all its elements.
#include <fmt/core.h>
#include <gtest/gtest.h>

#include <array>
#include <set>
#include <string>

#include "checker/keys/judge.h"
#include "tests/keys/history_of.h"
#include "tests/reference/chance.h"

namespace causalcheck::keys {
namespace {

/// The ids of the usual guarantees that do not hold, and those of `also`.
std::string not_holding(std::string_view text, GuaranteeSet also = {}) {
  KeyedHistory history = history_of(text);
  history.rules.retries = Retries::kNone;
  const Verdicts verdicts = judge(history);
  std::string ids;
  for (std::size_t at = 0; at < kGuaranteeCount; ++at) {
    const auto id = static_cast<Guarantee>(at);
    if (!kUsualGuarantees.contains(id) && !also.contains(id)) continue;
    if (verdicts[id].answer != Answer::kHolds)
      ids += fmt::format("{}{}", ids.empty() ? "" : " ", to_string(id));
  }
  return ids;
}

TEST(WholeLists, HaveEveryAppendThatTheirReaderKnew) {
  EXPECT_EQ(not_holding("A[a x 1] A[a x 2] A[a x 3] A[l x 1 3]"),
            "read-your-writes monotonic-writes causal");
  EXPECT_EQ(not_holding("A[a x 1] A[a x 2] A[a x 3] A[l x 1 2 3]"), "");
  EXPECT_EQ(not_holding("A[a x 1] B[a x 2] C[a x 3] D[l x 1 2] D[l x 3]"),
            "monotonic-reads causal");
  EXPECT_EQ(not_holding("A[a x 1] B[l x 1] B[a x 2] C[l x 2]"), "writes-follow-reads causal");
  // An element in the middle of a list was read, too.
  EXPECT_EQ(not_holding("A[a y 1] A[a x 1] B[a x 2] C[l x 1 2] C[l y]"), "monotonic-writes causal");
  EXPECT_EQ(not_holding("A[a y 1] A[a x 1] B[a x 2] C[l x 1 2] B[l y]"), "");
}

TEST(WholeLists, MayDifferBetweenReaders) {
  EXPECT_EQ(not_holding("A[a x 1] B[a x 2] C[l x 1] D[l x 2] C[l x 1 2]"), "");
}

TEST(WholeLists, ShowTransactionsWhole) {
  EXPECT_EQ(not_holding("A[a x 1, a x 2, l x 2]"), "read-your-writes causal read-committed");
  EXPECT_EQ(not_holding("A[a x 1, a x 2] B[a x 3] C[l x 1 3]"), "causal read-committed");
  const GuaranteeSet atomic{Guarantee::kReadAtomic};
  EXPECT_EQ(not_holding("A[a x 1, a y 1] B[a x 2] C[l x 2, l y 1]", atomic), "read-atomic");
  EXPECT_EQ(not_holding("A[a x 1, a y 1] B[a x 2] C[l x 1 2, l y 1]", atomic), "");
}

TEST(WholeLists, OrderTheirTransactionsAtReadCommitted) {
  EXPECT_EQ(not_holding("A[a x 1, a y 1] B[a x 2, a y 2] C[l x 1 2] D[l y 2 1]"), "read-committed");
  EXPECT_EQ(not_holding("A[a x 1, a y 1] B[a x 2, a y 2] C[l x 1 2] D[l y 1 2]"), "");
  const auto anomaly = [](std::string_view text) {
    const auto finding = judge(history_of(text))[Guarantee::kReadCommitted].finding;
    return finding ? finding->anomaly : Anomaly::kNone;
  };
  EXPECT_EQ(anomaly("A[a x 1, l y 2] B[a x 2, a y 2] C[l x 1 2]"), Anomaly::kG1c);
  EXPECT_EQ(anomaly("A[a x 1, l y 2] B[a x 2, a y 2] C[l x 2 1]"), Anomaly::kNone);
}

TEST(WholeLists, HaveAnElementAsOftenAsItWasAppended) {
  EXPECT_TRUE(not_holding("A[a x 1] A[a x 2] B[l x 1 1 2]").starts_with("integrity"));
  EXPECT_EQ(not_holding("A[a x 1] A[a x 1] A[a x 2] B[l x 1 1 2]"), "");
}

TEST(WholeLists, StartAgainAtAPut) {
  EXPECT_EQ(not_holding("A[a x 1] A[w x 2] A[a x 3] A[l x 2 3]"), "");
  EXPECT_EQ(not_holding("A[w x 1] A[a x 2] A[a x 3] A[l x 1 3]"),
            "read-your-writes monotonic-writes causal");
}

TEST(WholeLists, AreExactInRealTime) {
  const GuaranteeSet timed{Guarantee::kRealTime};
  EXPECT_EQ(not_holding("A[a x 1]1-2 B[a x 2]3-4 C[l x 2]5-6", timed), "real-time");
  EXPECT_EQ(not_holding("A[a x 1]1-7 B[a x 2]3-4 C[l x 2]5-6", timed), "");
}

TEST(WholeLists, OfReplicasThatMergeAreNotAccused) {
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    reference::Chance chance{rc::Random(seed)};
    // Each session has a replica: a set of elements, which it shows ascending. The key is e % 2.
    std::array<std::set<std::size_t>, 3> replicas;
    std::string text;
    for (std::size_t element = 1; element < 24; ++element) {
      const std::size_t session = chance.below(replicas.size());
      std::set<std::size_t>& own = replicas[session];
      if (chance.percent(25)) own.merge(std::set(replicas[chance.below(replicas.size())]));
      if (chance.percent(50)) {
        own.insert(element);
        text += fmt::format("S{}[a k{} {}] ", session, element % 2, element);
        continue;
      }
      text += fmt::format("S{}[l k{}", session, element % 2);
      for (const std::size_t shown : own)
        text += shown % 2 == element % 2 ? fmt::format(" {}", shown) : "";
      text += "] ";
    }
    EXPECT_EQ(not_holding(text), "") << text;
  }
}

}  // namespace
}  // namespace causalcheck::keys
