// What docs/spec/keys.md says of small histories in which much comes together. Both judges have to
// say the same.
#include <gtest/gtest.h>

#include <ostream>
#include <string>

#include "checker/keys/judge.h"
#include "tests/keys/history_of.h"
#include "tests/keys/literal_judge.h"

namespace causalcheck::keys {
namespace {

/// How a case differs from a history that says nothing of its store.
struct Setting {
  Retries retries = Retries::kUndeclared;
  OwnWrites own_writes = OwnWrites::kSeen;
  std::vector<FinalRead> found{};  // at the end
};

struct Case {
  std::string history;
  std::string broken;  // what breaks, in report order
  Setting setting{};
};
void PrintTo(const Case& one, std::ostream* out) { *out << one.history; }

const Setting kOnce{Retries::kNone, OwnWrites::kSeen, {}};
const Setting kAgain{Retries::kAtLeastOnce, OwnWrites::kSeen, {}};
const Setting kSnapshot{Retries::kUndeclared, OwnWrites::kHidden, {}};

const std::vector<Case> kCases{
    // What cannot be what a read shows: it was written later.
    {"A[r x 1] B[w x 1]", ""},
    {"B[w x 1]6-7 A[r x 1]4-5 A[w x 1]5-9", "real-time"},
    {"A[w x 1]13-14 B[r x 1]5-8 B[w x 1]8-12", "real-time"},
    {"A[r x 1]1-7 A[w x 1]8-11 A[w x 1]22-",
     "causal read-committed read-atomic causal-convergence causal-memory real-time"},
    {"A[r x 1] A[w x 1 @2] A[w x 1 @1]",
     "causal read-committed read-atomic causal-convergence causal-memory"},
    {"B[r x 2, w x 2, r y -] A[w y 3, r x 2] A[w x 2]",
     "causal read-committed read-atomic causal-convergence causal-memory"},
    {"B[r x 1] B[w x 1, r x -] A[r x 1, w x 1]",
     "causal read-committed read-atomic causal-convergence causal-memory"},
    {"B[w x 1, r x -] B[r x 2, w x 2] B[w x 2]",
     "causal read-committed read-atomic causal-convergence causal-memory"},
    {"C[w x 1, r x 2]2-5 D[r x 1]1-2 C[w x 2]5-11",
     "causal read-committed read-atomic causal-convergence causal-memory real-time",
     {Retries::kAtLeastOnce, OwnWrites::kHidden, {}}},
    // Several sources, each of which breaks something elsewhere.
    {"A[w x 2] B[r x 2, w x 1] B[r x 2, r x 3] C[w x 3, w x 2]",
     "monotonic-reads causal read-committed read-atomic causal-convergence causal-memory"},
    {"B[w x 1] A[w x 2] B[w x 1] B[r x 2, r x 1, r x 2]",
     "monotonic-reads read-committed read-atomic causal-convergence"},
    {"A[w x 1, r x 1] B[r x 1] B[r x -, d x] A[r x -] A[d x]",
     "monotonic-reads causal causal-convergence causal-memory"},
    {"B[d x] B[w x 2] B[r x -, r x 2] A[w x 2] A[d x]", "read-atomic causal-convergence", kAgain},
    {"B[d x] A[w x 1] D[r x 1] A[r x -]", ""},
    {"A[d x] B[w x 1] A[r x 1] A[r x -]", "monotonic-reads causal-convergence causal-memory"},
    // A version that comes back, and one that only seems to.
    {"A[w x 1] B[w x 2]? A[r x 2] A[r x 1]", "monotonic-reads causal-memory"},
    {"A[w x 3 @2] B[w x 2] B[r x 3, r x 2 @4]",
     "read-your-writes causal read-atomic causal-convergence causal-memory"},
    // Revisions that differ, and those of unknown outcomes.
    {"A[w x 1] A[r x 1 @1] B[w x 3 @2] B[r x 1 @2]", ""},
    {"C[w x 2 @4] C[w x 4 if 3 @3]?", "monotonic-writes", kOnce},
    {"C[w x 2 @4] C[w x 4 @3]?", ""},
    {"B[w x 1] D[w x 2, d x] B[r x 2 @3] D[r x 1 @1]",
     "read-your-writes causal read-committed read-atomic causal-convergence causal-memory"},
    // A transaction that reads its snapshot.
    {"A[w x 2, r x 2, r x -]",
     "monotonic-reads writes-follow-reads read-committed read-atomic causal-convergence",
     kSnapshot},
    {"A[w y 1] A[w z 4, r z 4] A[r y -]",
     "read-your-writes monotonic-writes causal read-committed read-atomic causal-convergence "
     "causal-memory",
     kSnapshot},
    {"D[w x 1, r x 1 @2] D[w x 1 @1]",
     "causal read-committed read-atomic causal-convergence causal-memory", kSnapshot},
    {"B[w x 2 @6] B[d x, r x - @5]",
     "read-your-writes causal read-atomic causal-convergence causal-memory", kSnapshot},
    // Transactions in real time: others see their last writes.
    {"B[w x 1, w x 2]1-7 A[r x 1]5-10", "read-committed read-atomic causal-convergence real-time"},
    {"B[w x 1, w x 2]1-7 A[r x 2]5-10", ""},
    {"A[w x 1]4-9 B[w x 2 if 1, w x 3 if 1]13-17", "no-lost-updates"},
    {"A[w x 1]1-9 B[w x 2]1-9 C[w x 3]1-9 D[r x 1, r x 2]1-9 E[r x 2, r x 3]1-9 F[r x 3, r x 1]1-9",
     "read-committed read-atomic causal-convergence real-time"},
    {"A[w x 1]1-9 B[w x 2]1-9 C[w x 3]1-9 D[r x 1, r x 2]1-9 E[r x 2, r x 3]1-9 F[r x 1, r x 3]1-9",
     "read-atomic causal-convergence"},
    // A session's operations have an order even where its clock stands still.
    {"A[w x 1]1-5 A[r x -]5-6",
     "read-your-writes causal read-atomic causal-convergence causal-memory real-time"},
    {"A[w x 1]1-5 B[r x -]5-6", ""},
    // A write of unknown outcome lands late, or twice, unless the store says that it cannot.
    {"B[w x 1]?1-2 A[r x 1]5-6 C[w x 2]7-8 A[r x 2]9-10 A[r x 1]11-12", ""},
    {"B[w x 1]?1-2 A[r x 1]5-6 C[w x 2]7-8 A[r x 2]9-10 A[r x 1]11-12",
     "monotonic-reads causal-convergence causal-memory real-time", kOnce},
    {"B[w x 1]?1-2 A[r x 1]5-6 C[w x 2]7-8 A[r x 2]9-10 A[r x 1]11-12 C[d x]13-14", ""},
    {"B[w x 1]?1-2 C[w x 2]3-4 A[r x 1]5-6 A[r x 2]7-8", "real-time"},
    {"B[r y 2] C[w x 2]? A[r x 2, r y -] C[w y 2]", ""},
    // What is left at the end.
    {"A[r x 2]2-7 A[w y 1, w x 2]7-11 B[w x 2]15-17",
     "real-time no-lost-writes",
     {Retries::kUndeclared, OwnWrites::kSeen, {{kNoValue, 1}}}},
    {"C[r y 1, w y 1] A[w y 1, w y 2]",
     "read-committed read-atomic causal-convergence no-lost-writes",
     {Retries::kUndeclared, OwnWrites::kSeen, {{2, 0}}}},
    {"B[w x 3] A[r x 3 @4] A[w x 3 @2]",
     "writes-follow-reads no-lost-writes",
     {Retries::kUndeclared, OwnWrites::kSeen, {{3, 0}}}},
    {"B[d x] A[d x, w x 3] B[w x 2]",
     "no-lost-writes",
     {Retries::kUndeclared, OwnWrites::kSeen, {{kNoValue, 0}}}},
    {"B[d x] A[d x, w x 3]", "", {Retries::kUndeclared, OwnWrites::kSeen, {{kNoValue, 0}}}},
    {"A[w x 1] B[d x]", "", {Retries::kUndeclared, OwnWrites::kSeen, {{kNoValue, 0}}}},
};

class CornerCases : public testing::TestWithParam<Case> {};

TEST_P(CornerCases, AreJudgedByThePage) {
  KeyedHistory history = history_of(GetParam().history);
  history.rules.retries = GetParam().setting.retries;
  history.rules.own_writes = GetParam().setting.own_writes;
  history.final_reads = GetParam().setting.found;
  const Verdicts verdicts = judge(history, everything());
  const Answers literal = literal_judge(history, everything());
  std::string broken;
  for (std::size_t at = 0; at < kGuaranteeCount; ++at) {
    const auto id = static_cast<Guarantee>(at);
    EXPECT_EQ(verdicts[id].answer, literal[at]) << to_string(id);
    if (verdicts[id].answer != Answer::kBreaks) continue;
    if (!broken.empty()) broken += ' ';
    broken += to_string(id);
  }
  EXPECT_EQ(broken, GetParam().broken);
}

INSTANTIATE_TEST_SUITE_P(Keys, CornerCases, testing::ValuesIn(kCases));

}  // namespace
}  // namespace causalcheck::keys
