// What tells each guarantee from those beside it: a history that breaks it and keeps the others,
// and one that looks like it and is legal.

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "checker/keys/judge.h"
#include "tests/keys/history_of.h"
#include "tests/keys/literal_judge.h"

namespace causalcheck::keys {
namespace {

using G = Guarantee;

/// What was found at the end, on one replica after another: values of x.
using Found = std::vector<Value>;

struct Row {
  Guarantee id{};
  std::vector<Guarantee> kept{};  // by the history that breaks `id`
  std::string broken{};
  std::string legal{};
  Found found_broken{};
  Found found_legal{};
};

const std::vector<Row>& rows() {
  static const std::vector<Row> all{
      {G::kIntegrity, {G::kOutcome}, "A[w x 1] B[r x 2]", "A[w x 1] B[r x -]"},
      {G::kOutcome, {G::kIntegrity}, "A[w x 1]! B[r x 1]", "A[w x 1]? B[r x 1]"},
      {G::kReadYourWrites, {G::kMonotonicReads}, "A[w x 1] A[r x -]", "A[w x 1]? A[r x -]"},
      {G::kMonotonicReads,
       {G::kReadYourWrites, G::kReadCommitted, G::kReadAtomic},
       "A[w x 1] A[w x 2] B[r x 2] B[r x 1]",
       "A[w x 1] C[w x 2] B[r x 2] B[r x 1]"},
      {G::kMonotonicReads,  // a version that was replaced came back, which no other has to see
       {G::kReadYourWrites, G::kCausal},
       "A[w x 1] C[w x 2] B[r x 1] B[r x 2] B[r x 1]",
       "A[w x 1]? C[w x 2] B[r x 1] B[r x 2] B[r x 1]"},
      {G::kMonotonicWrites,
       {G::kReadYourWrites, G::kMonotonicReads, G::kWritesFollowReads},
       "A[w x 1] A[w y 2] B[r y 2] B[r x -]",
       "A[w x 1] C[w y 2] B[r y 2] B[r x -]"},
      {G::kWritesFollowReads,
       {G::kReadYourWrites, G::kMonotonicReads, G::kMonotonicWrites},
       "A[w x 1] C[r x 1] C[w y 2] B[r y 2] B[r x -]",
       "A[w x 1] C[w y 2] C[r x 1] B[r y 2] B[r x -]"},
      {G::kCausal,
       {G::kReadYourWrites, G::kMonotonicReads, G::kMonotonicWrites, G::kWritesFollowReads},
       "A[w x 1] C[r x 1] C[w y 2] D[r y 2] D[w z 3] B[r z 3] B[r x -]",
       "A[w x 1] C[r x 1] C[w y 2] D[w z 3] D[r y 2] B[r z 3] B[r x -]"},
      {G::kReadCommitted,
       {G::kIntegrity, G::kOutcome, G::kCausal},
       "A[w x 1, w x 2] B[r x 1]",
       "A[w x 1, w x 2] B[r x 2]"},
      {G::kReadAtomic,
       {G::kReadCommitted},
       "A[w x 1, w y 2] B[r y -, r x 1]",
       "A[w x 1] A[w y 2] B[r y -, r x 1]"},
      {G::kReadAtomic,  // a transaction committed between two reads
       {G::kReadCommitted, G::kCausal},
       "A[w x 1] C[w x 2] B[r x 1, r x 2]",
       "A[w x 1] C[w x 2] B[r x 1] B[r x 2]"},
      {G::kCausalConvergence,
       {G::kReadAtomic, G::kReadYourWrites, G::kMonotonicReads},
       "A[w x 1] C[r x 1] C[w y 2] B[r y 2] B[r x -]",
       "A[w x 1] C[w y 2] C[r x 1] B[r y 2] B[r x -]"},
      {G::kCausalConvergence,  // each sees the other's write as the later one
       {G::kReadCommitted, G::kCausal, G::kCausalMemory},
       "A[w x 1] B[w x 2] A[r x 2] B[r x 1]",
       "A[w x 1] B[w x 2] A[r x 2] B[r x 2]"},
      {G::kCausalMemory,  // the order that one session must have seen is nobody else's
       {G::kCausal, G::kMonotonicReads, G::kReadYourWrites},
       "A[w y 1] A[w x 1] A[w z 1] B[w x 2] B[r y -] B[r z 1] B[r x 2]",
       "A[w y 1] A[w x 1] A[w z 1] B[r y -] B[w x 2] B[r z 1] B[r x 2]"},
      {G::kRealTime, {G::kCausal}, "A[w x 1]1-2 B[r x -]3-4", "A[w x 1]1-3 B[r x -]3-4"},
      {G::kNoLostWrites, {G::kCausal}, "A[w x 1] A[w x 2]", "A[w x 1] C[w x 2]", {1}, {1}},
      {G::kConvergence,
       {G::kNoLostWrites},
       "A[w x 1] C[w x 2]",
       "A[w x 1] C[w x 2]",
       {1, 2},
       {2, 2}},
      {G::kNoLostUpdates,
       {G::kCausal},
       "A[w x 1] B[w x 2 if 1] C[w x 3 if 1]",
       "A[w x 1] B[w x 2 if 1] C[w x 3 if 2]"},
  };
  return all;
}

KeyedHistory with_end(const std::string& text, const Found& found) {
  KeyedHistory history = history_of(text);
  history.rules.claims.insert(Guarantee::kConvergence);
  for (std::uint32_t replica = 0; replica < found.size(); ++replica) {
    history.final_reads.push_back({found[replica], history.keys.index_of("x"), replica, kNoSlot});
  }
  return history;
}

void expect_both(const KeyedHistory& history, Guarantee id, Answer expected,
                 const std::string& text) {
  const auto index = static_cast<std::size_t>(id);
  EXPECT_EQ(judge(history, everything())[id].answer, expected) << to_string(id) << ": " << text;
  EXPECT_EQ(literal_judge(history, everything()).at(index), expected)
      << "by the letter, " << to_string(id) << ": " << text;
}

TEST(KeyLevels, EachIsBrokenByAHistoryThatKeepsTheOthers) {
  for (const Row& row : rows()) {
    const KeyedHistory history = with_end(row.broken, row.found_broken);
    expect_both(history, row.id, Answer::kBreaks, row.broken);
    for (const Guarantee kept : row.kept) expect_both(history, kept, Answer::kHolds, row.broken);
  }
}

TEST(KeyLevels, EachLeavesItsLegalNeighbourAlone) {
  for (const Row& row : rows()) {
    expect_both(with_end(row.legal, row.found_legal), row.id, Answer::kHolds, row.legal);
  }
}

TEST(KeyLevels, ATransactionWithoutTimesOrAnEndIsNotJudgedByThem) {
  const std::string text = "A[w x 1, r y -] B[r x 1]";
  for (const Guarantee id : {G::kRealTime, G::kNoLostWrites, G::kConvergence, G::kNoLostUpdates,
                             G::kVersionOrder, G::kCausalMemory}) {
    expect_both(history_of(text), id, Answer::kNotApplicable, text);
  }
}

}  // namespace
}  // namespace causalcheck::keys
