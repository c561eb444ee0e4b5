// Histories with views: what breaks, the near misses that are legal, and the lines of their files.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sstream>
#include <string>

#include "checker/checker.h"
#include "checker/explain.h"
#include "harness/formats/history/history_file.h"
#include "tests/reference/reference_checker.h"

namespace causalcheck {
namespace {

using testing::HasSubstr;

// The lines of a file. "AB=2ABC": A and B install view 2 of A, B and C. "A!m": A sends m; "A?m":
// and is not answered; "A!m2": it bears view 2. "B<m": B delivers it; "B<": nothing. "A.": A
// leaves.
std::string group_lines(const std::string& words) {
  std::istringstream in(words);
  std::ostringstream out;
  int at = 0;
  const auto name = [](char c) { return std::string{'"', c, '"'}; };
  for (std::string word; in >> word;) {
    if (const std::size_t is = word.find('='); is != std::string::npos) {
      std::string members;
      for (const char member : word.substr(is + 2)) members += ',' + name(member);
      for (const char client : word.substr(0, is)) {
        out << R"({"view":)" << word[is + 1] << R"(,"members":[)" << members.substr(1)
            << R"(],"client":)" << name(client) << R"(,"start":)" << ++at << "}\n";
      }
    } else if (word[1] == '.') {
      out << R"({"leaves":)" << name(word[0]) << R"(,"start":)" << ++at << "}\n";
    } else {
      at += 2;
      out << R"({"client":)" << name(word[0]) << R"(,"op":")" << (word[1] == '<' ? "read" : "write")
          << R"(","topic":"t","msg":)" << (word.size() > 2 ? name(word[2]) : "null")
          << R"(,"slot":null,"outcome":")" << (word[1] == '?' ? "info" : "ok") << R"(","start":)"
          << at - 1 << R"(,"end":)" << at << (word.size() > 3 ? R"(,"view":)" + word.substr(3) : "")
          << "}\n";
    }
  }
  return out.str();
}

// What is printed of it. The slow checker has to agree.
std::string judged_group(const std::string& words, const std::string& more = "") {
  const Attempt<HistoryFile> file = parse_history(group_lines(words) + more);
  if (!file) return file.error().text;
  const Report report = check(file->history);
  const reference::ReferenceReport slow = reference::reference_check(file->history);
  for (const Guarantee id : all_guarantees()) EXPECT_EQ(report[id].answer, slow[id]) << words;
  EXPECT_EQ(report.verdict, slow.verdict) << words;
  return report.verdict == Verdict::kHolds ? "holds" : explain(report, file->history);
}

TEST(Views, WhoGoesOnTogetherHasDeliveredTheSame) {
  EXPECT_THAT(judged_group("ABC=1ABC A!m B<m A. BC=2BC"),
              HasSubstr("virtual-synchrony breaks: B delivered m in view 1 {A, B, C}, and C went "
                        "on with B to view 2 {B, C} without delivering it"));
  EXPECT_EQ(judged_group("ABC=1ABC A!m B<m A. B=2BC C<m C=2BC"), "holds");
  EXPECT_EQ(judged_group("ABC=1ABC A!m A!n B<m C<m A. BC=2BC B< C<"), "holds") << "nobody has n";
}

TEST(Views, ASenderHasWhatWasAcknowledged) {
  EXPECT_THAT(judged_group("AB=1AB B!k A<k A!m AB=2AB"), HasSubstr("A sent m in view 1"));
  EXPECT_EQ(judged_group("AB=1AB B!k A<k A?m1 AB=2AB"), "holds");
}

TEST(Views, AreTheSameByNumberAndMembersInAnyOrder) {
  EXPECT_EQ(judged_group("ABC=1ABC A!m B<m AB=2AB C=2C ABC=3ABC C<"), "holds");
  EXPECT_THAT(judged_group("ABC=1ABC A!m B<m B=2BC C=2CB"), HasSubstr("without delivering"));
  EXPECT_THAT(judged_group("A=2A B=2B A!m2 B<m"), HasSubstr("but A sent it in view 2 {A}"));
}

TEST(Views, AMessageIsDeliveredWhereItWasSent) {
  EXPECT_THAT(judged_group("AB=1AB A!m B=2B B<m"),
              HasSubstr("B delivered m in view 2 {B}, but A sent it in view 1 {A, B}"));
  EXPECT_THAT(judged_group("A=1AB A!m B<m B=1AB"), HasSubstr("before it installed any view"));
  EXPECT_EQ(judged_group("AB=1AB A!m2 AB=2AB B<m"), "holds") << "it waited for the flush";
  EXPECT_EQ(judged_group("AB=1AB A?m AB=2AB B<m"), "holds") << "it may have";
  EXPECT_THAT(judged_group("AB=1AB A?m B<m AB=2AB B<m"), HasSubstr("sent it in view 1"));
}

TEST(Views, OrderIsOwedInsideOneAndToldInTheStepsOfTheWhole) {
  const std::string joined = "AB=1AB A!k B<k ABC=2ABC A!m B<m B!n ";
  EXPECT_EQ(judged_group(joined + "C<m C<n C<"), "holds") << "C is not owed k";
  EXPECT_THAT(judged_group(joined + "C<n C<m"), HasSubstr("P3 B3 < A2"));
}

TEST(Views, DeliveryIsOwedAmongThoseWhoStay) {
  EXPECT_THAT(judged_group("ABC=1ABC A!m B<m C<"), HasSubstr("delivery breaks"));
  EXPECT_EQ(judged_group("ABC=1ABC A!m B<m C< C."), "holds");
}

TEST(Views, AGroupThatStallsIsUnknown) {
  const auto stalled = HasSubstr("unknown: the group stalled: C still waits for the view after");
  EXPECT_THAT(judged_group("ABC=1ABC A!m B<m AB=2ABC C<"), stalled);
  EXPECT_THAT(judged_group("ABC=1ABC A!m B<m C<", R"({"stalled":"C","start":99})"), stalled);
}

TEST(ViewLines, AreWrittenAsTheyWereRead) {
  for (const std::string& text : {group_lines(R"(AB=1AB A!m1,"mine":[] B<m)") +
                                      R"({"view":2,"members":["B"],"client":"B","start":8,"why":1})"
                                      "\n"
                                      R"({"stalled":"A","start":9,"why":2})"
                                      "\n",
                                  group_lines(R"(A!m"somebody's")")}) {
    EXPECT_EQ(to_jsonl(parse_history(text).value()), text);
  }
}

TEST(ViewLines, AreRefusedWithTheirPlace) {
  EXPECT_THAT(judged_group("A=2A A=2AB"), HasSubstr("line 2: client A has view 2 since"));
  EXPECT_THAT(judged_group("A=1B"), HasSubstr(R"(line 1: "members" must be a list)"));
  EXPECT_THAT(judged_group("A=1AA"), HasSubstr(R"(line 1: "members" must be a list)"));
  EXPECT_THAT(judged_group("A=1A A!m-1"), HasSubstr(R"(line 2: "view" must be a whole number)"));
  EXPECT_THAT(judged_group("", R"({"view":1,"client":"A","start":1})"),
              HasSubstr(R"("members" is missing)"));
  EXPECT_THAT(judged_group("A!m", R"({"view":1,"members":["A"],"client":"A","start":1})"),
              HasSubstr("line 2: client A already has an event at position 1"));
}

}  // namespace
}  // namespace causalcheck
