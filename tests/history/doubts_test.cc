// Misspelt words in histories: what is not understood never makes a run hold.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "checker/checker.h"
#include "harness/formats/history/history_file.h"
#include "harness/formats/history/json/member_slips.h"

namespace causalcheck {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

/// `text` with every `from` as `to`.
std::string replaced(std::string text, const std::string& from, const std::string& to) {
  for (std::size_t at = 0; (at = text.find(from, at)) != std::string::npos; at += to.size()) {
    text.replace(at, from.size(), to);
  }
  return text;
}

History history_of_text(const std::string& text) {
  auto file = parse_history(text);
  EXPECT_TRUE(file.has_value()) << file.error().text << '\n' << text;
  return file ? file->history : History{};
}

std::vector<std::string> doubts(const std::string& text) {
  std::vector<std::string> found;
  for (const Doubt& doubt : history_of_text(text).doubts) found.push_back(doubt.text);
  return found;
}

Verdict verdict(const std::string& text) { return check(history_of_text(text)).verdict; }

/// C observes B1, and then A2, which lies in front of it: by slots alone.
const std::string kGoesBack =
    R"({"client":"A","op":"write","topic":"t","msg":"A1","slot":0,"outcome":"ok","start":1,"end":2}
{"client":"A","op":"write","topic":"t","msg":"A2","slot":1,"outcome":"ok","start":3,"end":4}
{"client":"B","op":"write","topic":"t","msg":"B1","slot":2,"outcome":"ok","start":5,"end":6}
{"client":"C","op":"read","topic":"t","msg":"B1","slot":2,"outcome":"ok","start":7,"end":8}
{"client":"C","op":"read","topic":"t","msg":"A2","slot":1,"outcome":"ok","start":9,"end":10}
)";

/// The same run with a header, in which only claims judge it.
const std::string kClaims =
    R"({"format":"causalcheck-history","version":1,"backend":{"slots":"sparse","reads":"latest","level":"fifo","scope":"topic","claims":["monotonic-reads"]}}
{"client":"A","op":"write","topic":"t","msg":"A1","slot":0,"outcome":"ok","start":1,"end":2}
{"client":"B","op":"write","topic":"t","msg":"B1","slot":1,"outcome":"ok","start":3,"end":4}
{"client":"C","op":"read","topic":"t","msg":"B1","slot":1,"outcome":"ok","start":5,"end":6}
{"client":"C","op":"read","topic":"t","msg":"A1","slot":0,"outcome":"ok","start":7,"end":8}
{"client":"_drain","op":"read","topic":"t","msg":"A1","slot":0,"outcome":"ok","start":9,"end":10}
{"client":"_drain","op":"read","topic":"t","msg":"B1","slot":1,"outcome":"ok","start":11,"end":12}
)";

TEST(MisspeltMember, NeverMakesARunHold) {
  ASSERT_EQ(verdict(kGoesBack), Verdict::kBreaks);
  for (const std::string name : {"Slot", "SLOT", "slots", "solt", "slott", "slot ", "offset",
                                 "Offset", "position", "log_index", "revision"}) {
    const std::string text = replaced(kGoesBack, "\"slot\"", "\"" + name + "\"");
    EXPECT_EQ(verdict(text), Verdict::kUnknown) << name;
    EXPECT_THAT(doubts(text), ElementsAre(HasSubstr("did you mean \"slot\"?"))) << name;
  }
  ASSERT_EQ(verdict(kClaims), Verdict::kBreaks);
  for (const std::string name : {"claim", "Claims", "clams", "guarantees"}) {
    const std::string text = replaced(kClaims, "\"claims\"", "\"" + name + "\"");
    EXPECT_EQ(verdict(text), Verdict::kUnknown) << name;
    EXPECT_THAT(doubts(text), ElementsAre(HasSubstr("did you mean \"claims\"?"))) << name;
  }
}

TEST(MisspeltMember, IsNamedWithItsLines) {
  EXPECT_THAT(
      doubts(replaced(kGoesBack, "\"slot\"", "\"Slot\"")),
      ElementsAre(R"(line 1 and 4 more: "Slot" is not a field of an operation; did you mean )"
                  R"("slot"?)"));
}

TEST(MisplacedMember, NeverMakesARunHold) {
  const std::string text =
      replaced(kClaims, R"(,"claims":["monotonic-reads"]})", R"(},"claims":["monotonic-reads"])");
  EXPECT_EQ(verdict(text), Verdict::kUnknown);
  EXPECT_THAT(doubts(text), ElementsAre(HasSubstr(R"("claims" belongs into "backend")")));
}

TEST(MemberOfOnesOwn, IsKeptWithoutAWord) {
  for (const std::string name :
       {"comment", "time",    "timestamp", "host",     "hostname", "mode",   "code",    "note",
        "name",    "latency", "duration",  "value",    "key",      "id",     "type",    "kind",
        "state",   "status",  "error",     "attempt",  "retry",    "thread", "process", "version",
        "env",     "region",  "size",      "bytes",    "trace_id", "since",  "payload", "tags",
        "user",    "table",   "request",   "response", "level",    "date",   "shard"}) {
    const std::string text = replaced(kGoesBack, "\"outcome\"", "\"" + name + "\":7,\"outcome\"");
    EXPECT_THAT(doubts(text), IsEmpty()) << name;
    EXPECT_EQ(verdict(text), Verdict::kBreaks);
    EXPECT_EQ(meant_member(HistoryObject::kOperation, name), std::nullopt) << name;
  }
}

// Files of version 1 were written before the names of what is kept were known.
TEST(MemberOfOnesOwn, IsKeptThoughItIsCalledAsWhatIsKept) {
  for (const std::string own :
       {R"("revisions":"etcd")", R"("deletes":true)", R"("keeps":7)", R"("versions":{"a":1})",
        R"("retention":"7d")", R"("revision":"3fa9c1")"}) {
    const std::string text = replaced(kClaims, "\"claims\":[\"monotonic-reads\"]",
                                      "\"claims\":[\"monotonic-reads\"]," + own);
    EXPECT_THAT(doubts(text), IsEmpty()) << own;
    EXPECT_EQ(verdict(text), Verdict::kBreaks) << own;
    const auto file = parse_history(text);
    ASSERT_TRUE(file.has_value());
    EXPECT_THAT(to_jsonl(*file), HasSubstr(own));
  }
  const std::string misspelt = replaced(kClaims, "\"claims\"", "\"keep\":\"latest\",\"claims\"");
  EXPECT_THAT(doubts(misspelt), ElementsAre(HasSubstr("did you mean \"keeps\"?")));
}

TEST(NumberOfALine, IsNoSlot) {
  std::string text;
  int line = 0;
  for (const char c : kGoesBack) {
    text += c;
    if (c == '{') text += "\"index\":" + std::to_string(++line) + ",";
  }
  EXPECT_THAT(doubts(replaced(text, "\"slot\"", "\"comment\"")), IsEmpty());
}

TEST(SlotThatIsThere, NeedsNoOtherWord) {
  EXPECT_THAT(doubts(replaced(kGoesBack, "\"slot\"", "\"offset\":3,\"slot\"")), IsEmpty());
}

TEST(NamesThatDifferByCaseOrBlanks, AreNoted) {
  const std::string one = R"("client":"C","op":"read","topic":"t","msg":"A2")";
  EXPECT_THAT(
      doubts(replaced(kGoesBack, one, R"("client":"c","op":"read","topic":"t","msg":"A2")")),
      ElementsAre(HasSubstr(R"(the clients "C" and "c" differ by case or blanks alone)")));
  EXPECT_THAT(
      doubts(replaced(kGoesBack, one, R"("client":"C","op":"read","topic":"t ","msg":"A2")")),
      ElementsAre(HasSubstr(R"(the topics "t" and "t " differ by case or blanks alone)")));
}

TEST(ClientThatTheHeaderDoesNotList, IsNoted) {
  const std::string text =
      replaced(kClaims, R"("version":1)", R"("version":1,"clients":["A","B"])");
  EXPECT_THAT(doubts(text), ElementsAre(R"(the header's "clients" do not list "C")"));
  EXPECT_THAT(doubts(replaced(text, R"("client":"C")", R"("client":"A~2")")), IsEmpty());
}

TEST(FaultThatIsNearlyAKnownOne, IsNoted) {
  EXPECT_THAT(doubts(R"({"fault":"Partition","start":1})"),
              ElementsAre(HasSubstr("did you mean \"partition\"?")));
  EXPECT_THAT(doubts(R"({"fault":"partition","start":1})"), IsEmpty());
  EXPECT_THAT(doubts(R"({"fault":"full-disk","start":1})"), IsEmpty());
  EXPECT_THAT(doubts(R"({"fault":"crash","start":1,"Target":"A"})"),
              ElementsAre(HasSubstr("did you mean \"target\"?")));
}

}  // namespace
}  // namespace causalcheck
