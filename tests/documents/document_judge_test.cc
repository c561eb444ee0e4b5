// Each guarantee with a history that breaks it, and a legal one that nearly does.
#include <gtest/gtest.h>

#include <sstream>

#include "checker/documents/judge.h"
#include "harness/support/text/words.h"
#include "harness/sync/explain.h"
#include "tests/documents/literal_judge.h"

namespace causalcheck::documents {
namespace {

std::vector<std::string> pieces(const std::string& text, char between) {
  std::vector<std::string> found;
  std::istringstream in(text);
  for (std::string piece; std::getline(in, piece, between);) {
    if (!piece.empty()) found.push_back(piece);
  }
  return found;
}

Entry entry_in(const std::string& word) {
  const auto parts = pieces(word, '=');
  return {parts[0], parts.size() > 1 ? parts[1] : ""};
}

/// Events with ';' between: "insert A x 0 [x]", "sync A B partly [x] []", "quiet [x,y] [] []".
History told(Shape shape, const std::string& text, const Promises& promises = {}) {
  History history{shape, promises, {"A", "B", "C"}};
  for (const std::string& line : pieces(text, ';')) {
    const auto words = pieces(line, ' ');
    auto word = words.begin();
    const auto replica = [&] { return static_cast<std::size_t>(word++->front() - 'A'); };
    Event event{named<Act>(*word++).value()};
    if (has_replica(event.act)) event.replica = replica();
    if (is_write(event.act)) event.entry = entry_in(*word++);
    if (places(event.act)) event.at = std::stoul(*word++);
    if (event.act == Act::kSync && word->size() == 1) event.peer = replica();
    event.partly = event.act == Act::kSync && *word == "partly";
    if (event.partly) ++word;
    event.refused = event.entry.key.starts_with('!');
    for (const std::size_t viewer : viewers_of(event, 3)) {
      View& view = event.shows.emplace_back(Shown{viewer}).view;
      for (const auto& one : pieces(word->substr(1, word->size() - 2), ','))
        view.push_back(entry_in(one));
      ++word;
    }
    history.events.push_back(event);
  }
  return history;
}

/// What breaks, on which both judges have to agree.
std::string broken(Shape shape, const std::string& text, const Promises& promises = {}) {
  const History history = told(shape, text, promises);
  std::map<Guarantee, std::size_t> breaks;
  std::set<Guarantee> ids;
  for (const Finding& finding : judge(history).findings) {
    breaks[finding.guarantee] = finding.event;
    ids.insert(finding.guarantee);
    EXPECT_NE(sentence(finding, history).find(finding.key), std::string::npos);
  }
  EXPECT_EQ(breaks, literal_breaks(history)) << text;
  return listed(names_in(ids));
}

TEST(DocumentJudge, EitherOfTwoConcurrentPutsMayWinButEverywhereTheSame) {
  const std::string both = "put A k=1 [k=1]; put B k=2 [k=2];";
  EXPECT_EQ(broken(Shape::kMap, both + "sync A B [k=1] [k=1]"), "");
  EXPECT_EQ(broken(Shape::kMap, both + "sync A B [k=2] [k=2]"), "");
  EXPECT_EQ(broken(Shape::kMap, both + "sync A B partly [k=1] [k=2]"), "");
  EXPECT_EQ(broken(Shape::kMap, both + "sync A B [k=1] [k=2]"), "convergence");
}

TEST(DocumentJudge, AKillMayTakeOnlyWhatWasNotStored) {
  EXPECT_EQ(broken(Shape::kSet, "add A x [x]; crash A []; quiet [] [] []"), "");
  EXPECT_EQ(broken(Shape::kSet, "add A x [x]; crash A [x]; quiet [x] [x] [x]"), "");
  EXPECT_EQ(broken(Shape::kSet, "add A x [x]; flush A; crash A []"), "read-your-writes");
  EXPECT_EQ(broken(Shape::kSet, "add A x [x]; sync A B [x] [x]; crash B []"), "");
  EXPECT_EQ(broken(Shape::kSet, "add A x [x]; sync A B [x] [x]; restart B []"), "monotonic-reads");
}

TEST(DocumentJudge, TheLostWriteIsTheOneThatReplacedWhatIsShown) {
  const History history = told(
      Shape::kMap, "put A k=1 [k=1]; put A k=2 [k=2]; put B k=3 [k=3]; quiet [k=1] [k=1] [k=1]");
  EXPECT_EQ(judge(history).finding_of(Guarantee::kNoLostWrites)->write, 1U);
}

TEST(DocumentJudge, WhatOnlyTheServerHasMustLast) {
  EXPECT_EQ(broken(Shape::kSet, "add A x [x]; sync A [x]; crash A []; quiet [] [] []"),
            "no-lost-writes");
  EXPECT_EQ(broken(Shape::kSet, "add A x [x]; sync A partly [x]; crash A []; quiet [] [] []"), "");
}

TEST(DocumentJudge, WhatTheFinalSyncShowsMustLast) {
  const std::string shown = "add A x [x]; sync A partly [x]; crash A []; quiet [x] [x] [x]";
  EXPECT_EQ(broken(Shape::kSet, shown + "; restart A [x]"), "");
  EXPECT_NE(broken(Shape::kSet, shown + "; restart A []").find("no-lost-writes"),
            std::string::npos);
}

TEST(DocumentJudge, NothingIsShownThatCannotHaveArrived) {
  EXPECT_EQ(broken(Shape::kSet, "add A x [x,y]"), "integrity");
  EXPECT_EQ(broken(Shape::kSet, "add A x [x]; add B y [x,y]"), "integrity");
  EXPECT_EQ(broken(Shape::kSet, "add A x [x]; sync A B partly [x] []; add B y [x,y]"), "");
}

TEST(DocumentJudge, ARefusedWriteMayShowUntilTheAnswerComes) {
  EXPECT_EQ(broken(Shape::kSet, "add A !x [!x]; sync A partly [!x]; sync A []"), "");
  EXPECT_EQ(broken(Shape::kSet, "add A !x [!x]; flush A; sync A []; crash A [!x]"), "");
  EXPECT_EQ(broken(Shape::kSet, "add A !x [!x]; sync A [!x]"), "outcome");
}

TEST(DocumentJudge, ItemsStandAsTheyWerePutUntilOneIsMoved) {
  const std::string two = "insert A x 0 [x]; insert A y 1 [x,y];";
  EXPECT_EQ(broken(Shape::kList, two + "restart A [y,x]"), "order");
  EXPECT_EQ(broken(Shape::kList, two + "move A y 0 [y,x]; restart A [y,x]"), "");
  EXPECT_EQ(broken(Shape::kList, two + "move A y 0 [y,x]; restart A [x,y]"), "order");
  EXPECT_EQ(broken(Shape::kList, "insert A x 0 [x]; insert A y 0 [x,y]"), "order");
  EXPECT_EQ(broken(Shape::kList, "insert A x 0 [x]; insert B y 0 [y]; sync A B [y,x] [y,x]"), "");
}

TEST(DocumentJudge, OnlyConcurrentMovesMayDoubleAnItem) {
  const std::string moved =
      "insert A x 0 [x]; insert A y 1 [x,y]; sync A B [x,y] [x,y]; move A x 1 [y,x];";
  const std::string doubled = "sync A B [y,x,x] [y,x,x]";
  const std::string twice = moved + "move B x 1 [y,x];" + doubled;
  EXPECT_EQ(broken(Shape::kList, moved + doubled), "no-duplicates");
  EXPECT_EQ(broken(Shape::kList, twice), "");
  EXPECT_TRUE(judge(told(Shape::kList, twice)).doubled_by_moves);
  EXPECT_EQ(broken(Shape::kList, twice, {{Guarantee::kMoves}}), "moves");
  EXPECT_EQ(broken(Shape::kList, moved + "delete B x [y]; sync A B [y] [y]"), "");
  EXPECT_EQ(broken(Shape::kList, moved + "delete B x [y]; sync A B [y,x] [y,x]"), "");
}

TEST(DocumentJudge, AnEffectWithoutItsCauseBreaksOnlyAClaim) {
  const std::string chain = "add A x [x]; sync A B [x] [x]; add B y [x,y]; sync B C partly [x,y] ";
  EXPECT_EQ(broken(Shape::kSet, chain + "[y]"), "");
  EXPECT_EQ(broken(Shape::kSet, chain + "[y]", {{Guarantee::kCausal}}), "causal");
  EXPECT_EQ(broken(Shape::kSet, chain + "[x]", {{Guarantee::kCausal}}), "");
}

TEST(DocumentJudge, TheCauseOfACauseIsOwedToo) {
  // C never shows j=1, but it replaces k=1, which came after it.
  const std::string chain =
      "put B j=0 [j=0]; sync A B [j=0] [j=0]; put A j=1 [j=1]; put A k=1 [j=1,k=1];"
      "put C j=2 [j=2]; sync A C partly [j=1,k=1] [j=2,k=1]; put C k=2 [j=2,k=2];"
      "sync C B partly [j=2,k=2] ";
  EXPECT_EQ(broken(Shape::kMap, chain + "[j=0,k=2]", {{Guarantee::kCausal}}), "causal");
  EXPECT_EQ(broken(Shape::kMap, chain + "[j=2,k=2]", {{Guarantee::kCausal}}), "");
}

TEST(DocumentJudge, AnAddWinsUnlessTheDeleterCanHaveHadIt) {
  const std::string adds = "add A x [x]; add B x [x];";
  const std::string end = "delete A x []; sync A B [] []";
  const Promises claim{{Guarantee::kAddWins}};
  EXPECT_EQ(broken(Shape::kSet, adds + end), "");
  EXPECT_EQ(broken(Shape::kSet, adds + end, claim), "add-wins");
  EXPECT_EQ(broken(Shape::kSet, adds + "sync A B partly [x] [x];" + end, claim), "");
}

TEST(DocumentJudge, AfterLostMessagesSessionGuaranteesAreClaims) {
  const std::string gap =
      "put A k=1 [k=1]; sync A B [k=1] [k=1]; put B k=2 [k=2]; sync A B partly [] [k=2]";
  EXPECT_EQ(broken(Shape::kMap, gap), "read-your-writes");
  EXPECT_EQ(broken(Shape::kMap, gap, {{}, true}), "");
  EXPECT_EQ(broken(Shape::kMap, gap, {{Guarantee::kReadYourWrites}, true}), "read-your-writes");
}

TEST(DocumentJudge, NothingHoldsWithoutAWriteAndAQuietEnd) {
  EXPECT_EQ(judge(told(Shape::kSet, "add A x [x]")).verdict, Verdict::kUnknown);
  EXPECT_EQ(judge(told(Shape::kSet, "quiet [] [] []")).verdict, Verdict::kUnknown);
  EXPECT_EQ(judge(told(Shape::kSet, "add A x [x]; quiet [x] [x] [x]")).verdict, Verdict::kHolds);
}

}  // namespace
}  // namespace causalcheck::documents
