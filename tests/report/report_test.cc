// Goal: the pictures and the page say what the verdict says, and nothing in a history can be more
// than text in them.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "checker/checker.h"
#include "checker/explain.h"
#include "checker/holdback/holdback.h"
#include "checker/timeline.h"
#include "harness/formats/history/history_file.h"
#include "harness/report/conflict/conflict.h"
#include "harness/report/conflict/conflict_svg.h"
#include "harness/report/conflict/conflict_text.h"
#include "harness/report/data_block.h"
#include "harness/report/html_report.h"
#include "harness/report/markup.h"
#include "harness/shrink/shrink.h"
#include "harness/support/files/files.h"
#include "tests/history_of.h"

namespace causalcheck {
namespace {

using nlohmann::json;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

Declaration feed() {
  Declaration declared;
  declared.reads = Reads::kFeed;
  declared.claims = {};
  return declared;
}

/// The worked example of the docs.
HistoryFile dinner() {
  HistoryFile file;
  file.history = history_of("B! C<B1 C! A<C2 A<B1", feed());
  return file;
}

std::string page_of(const HistoryFile& file) {
  const Report report = check(file.history);
  return html_report(
      {"title", {"causalcheck replay x"}, Grounding::kHappenedBefore, {{"run", &file, &report}}});
}

TEST(Markup, NothingOfAHistoryIsMarkup) {
  EXPECT_EQ(markup("<a href='x'>\"&"), "&lt;a href=&#39;x&#39;&gt;&quot;&amp;");
}

TEST(Markup, ShowsWhatWouldTurnOrHideText) {
  EXPECT_EQ(visible("a\u202Eb\u200F\u2066"), "a<U+202E>b<U+200F><U+2066>");
  EXPECT_EQ(visible(std::string("\0\x1b[31m\x7f", 7)), "<U+0000><U+001B>[31m<U+007F>");
  EXPECT_EQ(visible("\uFEFF\u2028\U000E0041"), "<U+FEFF><U+2028><U+E0041>");
  EXPECT_EQ(visible("a\n\tb"), "a<U+000A><U+0009>b") << "a name must not begin a line";
  EXPECT_EQ(visible("a\nb", LineFeeds::kKept), "a\nb");
  EXPECT_EQ(visible("\xff\xc3"), "\uFFFD\uFFFD") << "bytes that are no UTF-8";
  EXPECT_EQ(visible("שלום é 漢字 😀"), "שלום é 漢字 😀")
      << "a script that runs from right to left is none";
}

TEST(Markup, JsonInAScriptEndsNothing) {
  const std::string text = json{{"k", "</script><!--<script>\u2028&"}}.dump();
  const std::string safe = json_for_script(text);
  for (const char c : {'<', '>', '&'}) EXPECT_EQ(safe.find(c), std::string::npos);
  EXPECT_EQ(safe.find("\u2028"), std::string::npos);
  EXPECT_EQ(json::parse(safe), json::parse(text)) << "the same value";
}

TEST(Markup, ShortensByCharacters) {
  EXPECT_EQ(shortened("ééé", 3), "ééé");
  EXPECT_EQ(shortened("éééé", 3), "ééé...");
  EXPECT_EQ(without_middle("client-with-a-long-name.17", 11), "clien…me.17");
}

TEST(Explanation, CannotBeRearrangedByNames) {
  History history = history_of("B! C<B1 C! A<C2 A<B1", feed());
  history.clients[0] += "\u202E";
  for (std::string& message : history.messages) message += "\n\u202E";
  const Report report = check(history);
  const std::string text = explain(report, history) + conflict_text_of(report, history) +
                           explain_waits(causal_waits(history), history);
  EXPECT_THAT(text, HasSubstr("<U+000A><U+202E>"));
  EXPECT_THAT(text, Not(HasSubstr("\u202E")));
  for (const std::string& line : lines_of(text)) EXPECT_THAT(line, Not(StartsWith("<U+202E>")));
}

TEST(Explanation, BeginsWithWhatTheOthersFollowFrom) {
  Declaration declared;
  declared.slots = Slots::kSparse;
  const History history = history_of("A!@0 A!@1 A<A1@0", declared);
  const std::string text = explain(check(history), history);
  EXPECT_THAT(text, testing::StartsWith("breaks\n\n"
                                        "read-your-writes breaks: A observed A1 at offset 0 after "
                                        "its own A2 was acknowledged at offset 1.\n"));
  EXPECT_THAT(text, HasSubstr("\ncausal breaks, too"));
}

TEST(Explanation, PutsAPlainAnswerAndTheEarliestOneFirst) {
  Report report;
  const auto breaks = [&report](Guarantee id, OperationIndex operation) {
    Violation violation;
    violation.guarantee = id;
    violation.operations = {operation + 1, operation};
    report[id].answer = Answer::kBreaks;
    report[id].violation = violation;
  };
  const auto order = [&report] {
    std::vector<Guarantee> ids;
    for (const Violation* v : by_cause(report)) ids.push_back(v->guarantee);
    return ids;
  };
  EXPECT_TRUE(order().empty());
  breaks(Guarantee::kCausal, 1);
  breaks(Guarantee::kIdentity, 3);
  breaks(Guarantee::kReadYourWrites, 9);
  EXPECT_THAT(order(), testing::ElementsAre(Guarantee::kReadYourWrites, Guarantee::kCausal,
                                            Guarantee::kIdentity));
  breaks(Guarantee::kMonotonicReads, 5);
  EXPECT_EQ(order().front(), Guarantee::kMonotonicReads) << "it came before";
  breaks(Guarantee::kNoLostWrites, 5);
  EXPECT_EQ(order().front(), Guarantee::kNoLostWrites) << "it says more";
  report[Guarantee::kNoLostWrites].answer = Answer::kNotApplicable;
  EXPECT_EQ(order().front(), Guarantee::kMonotonicReads) << "nobody claims the other one";
}

TEST(Explanation, CountsWhatIsJudgedOfTheRunAsAWhole) {
  Judgement total;
  total.answer = Answer::kBreaks;
  total.broken = 1;
  EXPECT_EQ(how_often(total), "broken once");
  total.judged = 3;
  EXPECT_EQ(how_often(total), "1 of 3 times checked");
}

TEST(Conflict, HoldsTheEventsOfTheCycleAndNothingElse) {
  const History history = history_of("D! B! C<B1 D<B1 C! A<C2 A<B1 D!", feed());
  const Report report = check(history);
  const Violation* main = first_broken(report);
  ASSERT_NE(main, nullptr);
  const Conflict conflict = conflict_of(*main, history, timeline_of(history));
  std::vector<std::string> symbols;
  for (const ConflictRow& row : conflict.rows) symbols.push_back(row.symbol);
  EXPECT_THAT(symbols, testing::ElementsAre("B1", "C1", "C2", "A1", "A2"));
  std::vector<std::string> lanes;
  for (const ConflictLane& lane : conflict.lanes) lanes.push_back(lane.label);
  EXPECT_THAT(lanes, testing::UnorderedElementsAre("A", "B", "C", "log t"));
  ASSERT_EQ(conflict.edges.size(), 3U);
  EXPECT_TRUE(conflict.edges[2].broken) << "the broken clause comes last";
  EXPECT_EQ(conflict.edges[2].learned_at, 4U);
}

TEST(Conflict, TextIsTheColumnsOfTheClients) {
  const HistoryFile file = dinner();
  EXPECT_EQ(conflict_text_of(check(file.history), file.history),
            "      B     C     A         log t\n"
            "   1  B1 -----------------> *        B published B1\n"
            "   4  |     C1 <----------- *        C observed B1    1  P2 B1 < C1\n"
            "   5  |     C2 -----------> *        C published C2   2  P1 C1 < C2\n"
            "   8  |     |     A1 <----- *        A observed C2\n"
            "  10  |     |     A2 <----- *        A observed B1    3  P3 C2 < B1  X FALSE\n");
}

/// A reads below what it was acknowledged: no clause is false, the slots say it.
HistoryFile refuted() {
  Declaration declared;
  declared.slots = Slots::kSparse;
  declared.claims = {Guarantee::kReadYourWrites};
  HistoryFile file;
  file.history = history_of("B!@0 A!@1 A<B1@0", declared);
  return file;
}

TEST(Conflict, WhereNoClauseIsBrokenTheAnswerThatCannotBeTrueIsMarked) {
  const HistoryFile file = refuted();
  const Report report = check(file.history);
  const Violation* main = first_broken(report);
  ASSERT_NE(main, nullptr);
  ASSERT_FALSE(main->broken.has_value());
  EXPECT_EQ(conflict_text_of(report, file.history),
            "     A         log t\n"
            "  3  A1 -----> #1       A published A1\n"
            "  6  A2 <----- #0       A observed B1    X FALSE: older than A1\n");
  const std::string svg = conflict_svg_file(report, file.history);
  EXPECT_THAT(svg, HasSubstr(">FALSE: older than A1</text>"));
  EXPECT_THAT(svg, HasSubstr("l14 14 m0 -14 l-14 14")) << "the cross";
  EXPECT_THAT(svg, HasSubstr("class=\"cc-hollow\"")) << "doubled";
  const json block = json::parse(data_block({{"run", &file, &report}}, Grounding::kHappenedBefore));
  EXPECT_EQ(block["runs"][0]["violations"][0]["refutation"], "older than A1");
}

TEST(Conflict, WhereAClauseIsBrokenItAloneIsMarked) {
  const HistoryFile file = dinner();
  const Report report = check(file.history);
  const Conflict conflict =
      conflict_of(*first_broken(report), file.history, timeline_of(file.history));
  EXPECT_EQ(conflict.refuted, kNoRow);
  EXPECT_EQ(conflict.refutation, "");
}

std::string picture_of(const History& history) { return conflict_text_of(check(history), history); }

TEST(Conflict, ShowsHowWhoeverLearnedAnOrderCameToKnowItsFirstMessage) {
  Declaration declared = feed();
  declared.level = Level::kTotal;
  const std::string opposite = picture_of(history_of("A! B! C<A1 C<B1 D<B1 D<A1", declared));
  for (const char* known : {"C observed A1", "C observed B1", "D observed B1", "D observed A1"}) {
    EXPECT_THAT(opposite, HasSubstr(known));
  }
  // A latest reader that never saw B2 itself: B3, on another topic, depends on it.
  declared = {};
  declared.scope = Scope::kAll;
  EXPECT_THAT(picture_of(history_of("x:B! x:B! y:B! y:C<B3 x:C<B1", declared)),
              HasSubstr("C observed B3"));
}

TEST(Conflict, NamesTheFaultThatHitAMessageOfIt) {
  HistoryFile file = dinner();
  file.history.faults.push_back({"drop-answer", "B", 1, 2});
  EXPECT_THAT(picture_of(file.history), HasSubstr("B published B1 (fault: drop-answer)"));
  const std::string words = "drop-answer of B [1..2] while B published B1 [1..2]";
  EXPECT_THAT(explain(check(file.history), file.history),
              HasSubstr("faults active at the time:\n    " + words));
  EXPECT_THAT(page_of(file), HasSubstr("<li>" + words + "</li>"));
}

TEST(Conflict, FitsATerminal) {
  HistoryFile file = dinner();
  for (std::string& client : file.history.clients) client = "cell-" + client;
  const std::string picture = picture_of(file.history);
  EXPECT_THAT(picture, HasSubstr("X FALSE\n"));
  for (const std::string& line : lines_of(picture)) EXPECT_LE(line.size(), 80U) << line;
}

TEST(Conflict, SaysOfAReadThatFoundNothingWhatWasThere) {
  Declaration declared;
  declared.slots = Slots::kSparse;
  declared.claims = {Guarantee::kRealTime};
  const History history = history_of("A!@0 C<-", declared);
  const Report report = check(history);
  ASSERT_NE(first_broken(report), nullptr);
  EXPECT_EQ(sentence(*first_broken(report), history),
            "C found nothing on t, though A's A1 had been acknowledged at offset 0 before C asked");
  EXPECT_THAT(picture_of(history), HasSubstr("X FALSE: A1 was there"));
}

TEST(Conflict, ThereIsNoneInARunThatHolds) {
  const History history = history_of("B! C<B1", feed());
  EXPECT_EQ(conflict_text_of(check(history), history), "");
  EXPECT_EQ(conflict_svg_file(check(history), history), "");
}

TEST(ConflictSvg, NumbersEveryClauseAndMarksTheBrokenOneWithoutColour) {
  const HistoryFile file = dinner();
  const std::string svg = conflict_svg_file(check(file.history), file.history);
  for (const char* words :
       {">1  P2 B1 &lt; C1<", ">2  P1 C1 &lt; C2<", ">3  P3 C2 &lt; B1  FALSE<", ">FALSE</text>",
        "stroke-dasharray=\"9 4\"", "<title id=\"conflict-t\">"}) {
    EXPECT_THAT(svg, HasSubstr(words));
  }
  EXPECT_THAT(
      svg,
      HasSubstr("<desc id=\"conflict-d\">A observed C2, which depends on B1, before B1.</desc>"));
  for (const char* never : {"<script", "href", "http://1", "url(", "<image"}) {
    EXPECT_THAT(svg, Not(HasSubstr(never)));
  }
}

TEST(ConflictSvg, IsLegibleOnDarkPagesToo) {
  const HistoryFile file = dinner();
  const std::string svg = conflict_svg_file(check(file.history), file.history);
  const std::string dark = svg.substr(svg.find("prefers-color-scheme:dark"));
  for (const char* rule : {".cc-node{stroke:#e6edf3}", ".cc-ink{fill:#e6edf3}",
                           ".cc-hollow,.cc-halo{stroke:#0f141a}"}) {
    EXPECT_THAT(dark.substr(0, dark.find("</style>")), HasSubstr(rule));
  }
}

TEST(ConflictSvg, OfThePictureInTheReadmeIsWhatTheProgramMakes) {
  const std::string source = CAUSALCHECK_SOURCE_DIR;
  auto file = read_history(source + "/docs/pictures/dinner.jsonl");
  ASSERT_TRUE(file.has_value()) << file.error().text;
  const auto picture = read_file(source + "/docs/pictures/dinner.svg");
  ASSERT_TRUE(picture.has_value());
  EXPECT_EQ(conflict_svg_file(check(file->history), file->history), *picture)
      << "scripts/pictures makes it anew";
}

TEST(HtmlReport, BeginsWithVerdictAndSentencesThatNeedNoScript) {
  const std::string page = page_of(dinner());
  const std::string head = page.substr(0, page.find("<section id=\"run\""));
  EXPECT_THAT(head, HasSubstr("Breaks</h1>"));
  EXPECT_THAT(head, HasSubstr("A observed C2, which depends on B1, before B1."));
  EXPECT_THAT(head, HasSubstr("No order of these events is possible"));
  EXPECT_THAT(head, HasSubstr("<code>B1 &lt; C1</code> because C observed B1"));
  EXPECT_THAT(head, HasSubstr("yet <code>C2 &lt; B1</code>"));
  EXPECT_THAT(head, HasSubstr("<svg"));
  EXPECT_THAT(page, HasSubstr("A read t: C2 [7..8]")) << "the events around it, as a plain table";
  EXPECT_THAT(page, HasSubstr("A: C2 waits for B1: needs B 1, has B 0; released by event 10"));
  const std::string verdict = page.substr(0, page.find("</header>"));
  EXPECT_THAT(verdict, HasSubstr("<pre><code>causalcheck replay x</code></pre>"));
  EXPECT_THAT(verdict,
              HasSubstr("fingerprint " + fingerprint(*first_broken(check(dinner().history)))));
}

TEST(HtmlReport, BeginsItsSentenceWithACapitalButLeavesNamesAsTheyAre) {
  HistoryFile lost;
  Declaration declared;
  declared.slots = Slots::kSparse;
  declared.claims = {};
  lost.history = history_of("A!@1 B!@2 _<B1@2", declared);
  ASSERT_EQ(check(lost.history).verdict, Verdict::kBreaks);
  EXPECT_THAT(page_of(lost), HasSubstr("<p class=\"sentence\">The acknowledged A1"));
  HistoryFile named = refuted();
  named.history.clients[1] = "alice";
  EXPECT_THAT(page_of(named), HasSubstr("<p class=\"sentence\">alice observed B1"));
}

TEST(HtmlReport, OpensWithWhatTheRunIsFiledUnder) {
  Declaration declared;
  declared.slots = Slots::kSparse;
  declared.claims = {Guarantee::kMonotonicReads};
  HistoryFile file;
  file.history = history_of("A!@0 A!@1 B<A2@1 B<A1@0", declared);
  const Report report = check(file.history);
  ASSERT_FALSE(first_broken(report)->contradiction);
  ASSERT_TRUE(report[Guarantee::kCausal].violation->contradiction);
  const std::string page = page_of(file);
  const std::string head = page.substr(0, page.find("</header>"));
  EXPECT_THAT(head, HasSubstr(sentence(*first_broken(report), file.history)));
  EXPECT_THAT(head, HasSubstr("fingerprint " + fingerprint(*first_broken(report))));
}

TEST(HtmlReport, SaysOfTwoRunsWhichOneItsPictureShows) {
  const HistoryFile file = dinner();
  const Report report = check(file.history);
  const std::string page =
      html_report({"title",
                   {},
                   Grounding::kHappenedBefore,
                   {{"shrunk", &file, &report}, {"as recorded", &file, &report}}});
  EXPECT_THAT(page, HasSubstr("It explains the first (<em>shrunk</em>)."));
}

TEST(HtmlReport, ExplainsTheSignsOfItsPictureAndNoOthers) {
  const std::string page = page_of(refuted());
  const std::string legend = page.substr(page.find("<p class=\"legend\">"));
  const std::string line = legend.substr(0, legend.find('\n'));
  EXPECT_THAT(line, HasSubstr("<code>A1</code>: event 1 of A"));
  EXPECT_THAT(line, HasSubstr("ring: an observation"));
  for (const char* absent : {"P1", "P3", "dashed", "the final read"}) {
    EXPECT_THAT(line, Not(HasSubstr(absent)));
  }
}

TEST(HtmlReport, SaysOfARunThatWasCutOffWhatWasNotJudged) {
  HistoryFile file;
  file.history = history_of("A! B<A1 A!", {});
  Report report = check(file.history);
  report.verdict = Verdict::kUnknown;
  report.cut_off = true;
  EXPECT_THAT(html_report({"title", {}, Grounding::kHappenedBefore, {{"run", &file, &report}}}),
              HasSubstr("Not checked: whether its 2 acknowledged publishes survived."));
}

TEST(HtmlReport, SaysOfARunThatHoldsThatItHolds) {
  HistoryFile file;
  file.history = history_of("B! C<B1", feed());
  const std::string page = page_of(file);
  EXPECT_THAT(page, HasSubstr("Holds</h1>"));
  EXPECT_THAT(page, Not(HasSubstr("class=\"conflict\"")));
}

TEST(HtmlReport, OfAnEmptyHistoryIsAPage) {
  EXPECT_THAT(page_of(HistoryFile{}), HasSubstr("</html>"));
}

TEST(HtmlReport, ANameOfTenKilobytesStandsInItOnce) {
  HistoryFile file = dinner();
  const std::string name(10'240, 'x');
  file.history.topics[0] = name;
  const std::string page = page_of(file);
  const std::size_t first = page.find(name);
  ASSERT_NE(first, std::string::npos);
  EXPECT_EQ(page.find(name, first + 1), std::string::npos);
}

TEST(HtmlReport, IsAFunctionOfItsArguments) { EXPECT_EQ(page_of(dinner()), page_of(dinner())); }

TEST(DataBlock, PositionsAndSlotsThatAPageCannotHoldExactlyKeepTheirOrder) {
  HistoryFile file = dinner();
  History& history = file.history;
  history.declared.slots = Slots::kSparse;
  const Position huge = Position{1} << 60U;
  for (Operation& o : history.operations) {
    o.start += huge;
    o.end += huge;
    o.slot = (Slot{1} << 60) + o.message;
  }
  const Report report = check(history);
  const json block = json::parse(data_block({{"run", &file, &report}}, Grounding::kHappenedBefore));
  const json& run = block["runs"][0];
  EXPECT_TRUE(run["renumbered"]);
  EXPECT_EQ(run["columns"]["start"], json({1, 3, 5, 7, 9}));
  EXPECT_EQ(run["columns"]["slot"][0], "1152921504606846976");
}

/// A feed of one topic in which A and B take turns to publish what the other then observes; near
/// the middle C is shown an answer before its question.
History long_run(std::size_t rounds) {
  History history;
  history.declared = feed();
  history.clients = {"A", "B", "C"};
  history.topics = {"t"};
  Position next = 1;
  const auto add = [&](OperationKind kind, ClientId client, MessageId message) {
    Operation o;
    o.kind = kind;
    o.client = client;
    o.message = message;
    o.start = next++;
    o.end = next++;
    history.operations.push_back(o);
  };
  for (std::size_t i = 0; i < rounds; ++i) {
    const auto m = static_cast<MessageId>(i);
    history.messages.push_back("m" + std::to_string(i));
    add(OperationKind::kWrite, i % 2, m);
    add(OperationKind::kRead, 1 - i % 2, m);
    if (i == rounds / 2) {
      add(OperationKind::kRead, 2, m);
      add(OperationKind::kRead, 2, m - 1);
    }
  }
  return history;
}

TEST(DataBlock, OfALargeRunHoldsTheConflictItsPastAndWhatIsAround) {
  HistoryFile file;
  file.history = long_run(60'000);
  const Report report = check(file.history);
  ASSERT_EQ(report.verdict, Verdict::kBreaks);
  const std::string text = data_block({{"run", &file, &report}}, Grounding::kHappenedBefore);
  EXPECT_LT(text.size(), 6'000'000U);
  const json run = json::parse(text)["runs"][0];
  const json& columns = run["columns"];
  const std::size_t kept = columns["client"].size();
  EXPECT_GT(kept, 10'000U);
  EXPECT_EQ(kept + run["left_out"].get<std::size_t>(), file.history.operations.size());
  // Every operation that a violation names is there, under its number here.
  int judged = 0;
  for (const json& violation : run["violations"]) {
    for (const json& i : violation["operations"]) {
      ASSERT_LT(i.get<std::size_t>(), kept);
    }
    const json& broken = violation["broken"];
    if (broken.is_null()) continue;  // C was never handed the rest, which breaks delivery
    ++judged;
    const std::size_t learned = broken[5];
    EXPECT_EQ(columns["client"][learned], 2) << "C, who was shown both";
    EXPECT_EQ(run["messages"][columns["message"][learned].get<std::size_t>()], "m29999");
  }
  EXPECT_GT(judged, 0);
  // Steps and clocks count what is left out.
  const json& last = columns["clock"][kept - 1];
  EXPECT_GT(columns["step"][kept - 1], 20'000);
  EXPECT_GT(last[0].get<int>() + last[1].get<int>(), 40'000);
}

TEST(DataBlock, OfALargeRunThatHoldsHasItsStartAndItsEnd) {
  HistoryFile file;
  file.history = long_run(60'000);
  std::erase_if(file.history.operations, [](const Operation& o) { return o.client == 2; });
  const Report report = check(file.history);
  const json run =
      json::parse(data_block({{"run", &file, &report}}, Grounding::kHappenedBefore))["runs"][0];
  const json& starts = run["columns"]["start"];
  EXPECT_EQ(starts.front(), file.history.operations.front().start);
  EXPECT_EQ(starts.back(), file.history.operations.back().start);
  EXPECT_EQ(starts.size(), 20'000U);
}

}  // namespace
}  // namespace causalcheck
