// Logs in ShiViz's format: what is read, what is refused and where, and what is said of their
// clocks.

#include "harness/formats/history/shiviz/shiviz.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "checker/clocks/logs/history_clocks.h"
#include "checker/clocks/logs/races.h"
#include "harness/formats/history/history_file.h"
#include "harness/formats/history/shiviz/shiviz_expression.h"
#include "harness/report/clock_report.h"
#include "tests/checker/clock_run.h"
#include "tests/history/log_fixture.h"
#include "tests/history_of.h"
#include "tests/reference/random_history.h"

namespace causalcheck {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using ::testing::StartsWith;

ShivizLog parsed_log(const std::string& text, const ShivizOptions& options = {}) {
  auto log = parse_shiviz(text, options);
  if (!log) {
    ADD_FAILURE() << log.error().text;
    return {};
  }
  return *std::move(log);
}

std::string log_refusal(const std::string& text, const ShivizOptions& options = {}) {
  const auto log = parse_shiviz(text, options);
  return log ? "no refusal" : log.error().text;
}

ClockAnswer answer(const std::string& text, ClockQuestion question,
                   const ShivizOptions& format = {}) {
  ClockRequest request;
  request.question = question;
  request.format = format;
  auto answered = answer_about_clocks(text, request);
  if (!answered) {
    ADD_FAILURE() << answered.error().text;
    return {};
  }
  return *std::move(answered);
}

TEST(ShivizReader, ReadsTheDefaultFormatWithoutBeingTold) {
  const ShivizLog log = parsed_log("A {\"A\": 1}\nstarts\nB {\"A\":1,\"B\":1}\nhears of A\n");
  ASSERT_THAT(log.executions, SizeIs(1));
  const StampedLog& events = log.executions[0].log;
  EXPECT_THAT(events.processes, ElementsAre("A", "B"));
  ASSERT_THAT(events.events(), SizeIs(2));
  EXPECT_EQ(events.text(0), "starts");
  EXPECT_EQ(events.text(1), "hears of A");
  EXPECT_EQ(events.clock(1), (VectorClock{1, 1}));
  EXPECT_EQ(events.events()[1].line, 3U);
}

TEST(ShivizReader, TakesTheExpressionsFromTheFileAndPrefersThoseItIsGiven) {
  const std::string header = "(?<event>.*)\\|(?<host>\\w+) (?<clock>{.*})\n\n";
  const ShivizLog log = parsed_log(header + "starts|A {\"A\":1}\n");
  EXPECT_EQ(log.executions.at(0).log.text(0), "starts");
  EXPECT_EQ(log.executions.at(0).log.events()[0].line, 3U);
  ShivizOptions options;
  options.parser = R"((?<host>\S*) (?<clock>{.*})\n(?<event>.*))";
  EXPECT_EQ(parsed_log(header + "A {\"A\":1}\nstarts\n", options).executions.at(0).log.text(0),
            "starts");
}

TEST(ShivizReader, ReadsEventsInTheMiddleOfALineAndOtherGroups) {
  ShivizOptions options;
  options.parser =
      R"(^(?<date>(\d{4})-\S+ \S+) \w+ +(?<host>\w+) (?<clock>{[^}]*}) (?<event>.*) \| key=(?<resource>\w+)$)";
  const ShivizLog log = parsed_log(fixture("one-line-events.log"), options);
  const StampedLog& events = log.executions.at(0).log;
  EXPECT_THAT(events.names, ElementsAre("a", "b"));
  EXPECT_EQ(events.text(3), "set b");
  const auto races = find_races(events);
  ASSERT_TRUE(races.has_value());
  EXPECT_EQ(races->pairs, 2U);

  options.parser = R"((?<host>\w+) (?<clock>{[^}]*}) (?<event>set \w+))";
  EXPECT_THAT(parsed_log(fixture("one-line-events.log"), options).executions.at(0).log.events(),
              SizeIs(4));
}

TEST(ShivizReader, WindowsLineEndsAndByteOrderMarksAreNoMatter) {
  const ShivizLog log = parsed_log(
      "\xEF\xBB\xBF"
      "A {\"A\":1}\r\nstarts\r\n\r\nA {\"A\":2}\r\nends");
  ASSERT_THAT(log.executions.at(0).log.events(), SizeIs(2));
  EXPECT_EQ(log.executions[0].log.text(0), "starts");
  EXPECT_EQ(log.executions[0].log.events()[1].line, 4U);
}

TEST(ShivizReader, TheSeparatorSeparatesExecutionsAndNamesThem) {
  const ShivizLog log = parsed_log(fixture("two-executions.log"));
  ASSERT_THAT(log.executions, SizeIs(2));
  EXPECT_EQ(log.executions[0].label, "first");
  EXPECT_EQ(log.executions[1].label, "second");
  EXPECT_EQ(log.executions[1].log.events()[0].line, 9U);
  const ClockAnswer races = answer(fixture("two-executions.log"), ClockQuestion::kRaces);
  EXPECT_EQ(races.verdict, Verdict::kBreaks);
  EXPECT_THAT(races.text, HasSubstr("execution 2: second\n2 events of 2 processes\nx: 2 writes, 1 "
                                    "concurrent pair\n  line 9 (A) and line 11 (B)\n"));
}

TEST(ShivizReader, ReadsMarksInTheTextOrInGroupsButNotBoth) {
  const StampedLog words =
      parsed_log("A {\"A\":1}\n#send=m1 asks #write=x #other=1 a#send=no\n").executions.at(0).log;
  EXPECT_EQ(words.names[words.events()[0].sends], "m1");
  EXPECT_EQ(words.names[words.events()[0].writes], "x");
  EXPECT_EQ(words.events()[0].receives, kNoName);
  ShivizOptions options;
  options.parser = R"((?<host>\S*) (?<clock>{.*}) (?<receive>\w*);(?<event>.*))";
  const StampedLog groups =
      parsed_log("A {\"A\":1} m1;#send=m2\nA {\"A\":2} ;x\n", options).executions.at(0).log;
  EXPECT_EQ(groups.names[groups.events()[0].receives], "m1");
  EXPECT_EQ(groups.events()[0].sends, kNoName);
  EXPECT_EQ(groups.events()[1].receives, kNoName);
}

TEST(ShivizReader, ZeroEntriesAreNoKnowledge) {
  const StampedLog log = parsed_log(fixture("zero-entries.log")).executions.at(0).log;
  EXPECT_EQ(log.order(0, 1), ClockOrder::kConcurrent);
  EXPECT_EQ(log.entry_count(0), 1U);
  EXPECT_EQ(answer(fixture("zero-entries.log"), ClockQuestion::kRaces).verdict, Verdict::kBreaks);
}

TEST(ShivizReader, AnEmptyResultIsARefusal) {
  EXPECT_EQ(log_refusal(""), "the log is empty");
  EXPECT_EQ(log_refusal("\n \n"), "the log is empty");
  EXPECT_EQ(log_refusal(std::string(kShivizParser) + "\n\n"), "the log is empty");
  EXPECT_THAT(log_refusal("nothing like an event\n"),
              AllOf(StartsWith("line 1: "), HasSubstr("does not match")));
  ShivizOptions options;
  options.other_lines = OtherLines::kSkip;
  EXPECT_THAT(log_refusal("nothing\nlike an event\n", options),
              AllOf(StartsWith("line 1: "), HasSubstr("matches nothing from here")));
  options.separator = "^==$";
  EXPECT_THAT(log_refusal("A {\"A\":1}\nstarts\n==\nnothing\n", options), StartsWith("line 3: "));
}

TEST(ShivizReader, ALineThatIsNoEventIsRefusedOrCounted) {
  const std::string text = "A {\"A\":1}\nstarts\nA {\"A\":2\nends\nA {\"A\":3}\nreally\n";
  EXPECT_THAT(log_refusal(text), AllOf(StartsWith("line 3: "), HasSubstr("--skip-other-lines")));
  ShivizOptions options;
  options.other_lines = OtherLines::kSkip;
  const ShivizLog log = parsed_log(text, options);
  EXPECT_EQ(log.lines_skipped, 2U);
  EXPECT_EQ(log.first_skipped, 3U);
  EXPECT_THAT(answer(text, ClockQuestion::kCheck, options).text,
              HasSubstr("2 lines left out, first line 3"));
}

TEST(ShivizReader, RefusesClocksThatAreNone) {
  const auto with_clock = [](const std::string& clock) {
    return log_refusal("A {\"A\":1}\nstarts\nA " + clock + "\nends\n");
  };
  for (const std::string clock : {"{\"A\":}",
                                  "{A:1}",
                                  "{\"A\":2} x}",
                                  "{\"A\":2,}",
                                  "{\"A\":\"2\"}",
                                  "{\"A\":2.5}",
                                  "{\"A\":-1}",
                                  "{\"A\":null}",
                                  "{\"A\":4611686018427387905}",
                                  "{\"A\":18446744073709551616}",
                                  "{\"A\":1e3}",
                                  "{\"A\":{\"A\":2}}",
                                  "{}",
                                  "{\"A\":0}",
                                  "{\"A\":2,\"A\":3}",
                                  "{\"A\":2}{}",
                                  "{\"A\":2,\"B\":}",
                                  "{\"A\":2 \"B\":1}",
                                  "{\"\\ud800\":1,\"A\":2}",
                                  "{{}"}) {
    EXPECT_THAT(with_clock(clock), StartsWith("line 3: ")) << clock;
  }
  EXPECT_EQ(with_clock("{\"A\":2}"), "no refusal");
  EXPECT_EQ(with_clock("{ \"\\u0041\" : 4611686018427387904 }"), "no refusal");
}

TEST(ShivizReader, RefusesAnEventWhoseOwnHostIsNotInItsClock) {
  EXPECT_THAT(log_refusal(fixture("own-host-missing.log")),
              AllOf(StartsWith("line 5: "), HasSubstr("no entry above 0 for its own host")));
}

TEST(ShivizReader, RefusesAMisspeltHostWithTheLineThatFirstNamesIt) {
  EXPECT_THAT(
      log_refusal(fixture("misspelt-host.log")),
      AllOf(StartsWith("line 9: "), HasSubstr("nodel"), HasSubstr("node1"), HasSubstr("node2")));
}

TEST(ShivizReader, RefusesMoreHostsThanAllowed) {
  ShivizOptions options;
  options.hosts_max = 2;
  EXPECT_THAT(log_refusal("A {\"A\":1}\nx\nB {\"B\":1}\nx\nC {\"C\":1}\nx\n", options),
              StartsWith("line 5: more than 2 hosts"));
}

TEST(ShivizReader, FindsMarksAsPeopleWriteThem) {
  for (const std::string mark : {"(#write=price)", "#write=price.", "sets it (#Write=price), then",
                                 "#write = price", "[#write=price]!", "\"#write=price\"",
                                 "#write=\"price\"", "#WRITE=price;", "x: #write=price)."}) {
    const StampedLog log = parsed_log("A {\"A\":1}\n" + mark + "\n").executions.at(0).log;
    ASSERT_NE(log.events()[0].writes, kNoName) << mark;
    EXPECT_EQ(log.names[log.events()[0].writes], "price") << mark;
  }
  const StampedLog log =
      parsed_log("A {\"A\":1}\n#write=f(x) (#send=a,#receive='the \xC3\xA9 one')\n")
          .executions.at(0)
          .log;
  EXPECT_EQ(log.names[log.events()[0].writes], "f(x)");
  EXPECT_EQ(log.names[log.events()[0].sends], "a");
  EXPECT_EQ(log.names[log.events()[0].receives], "the \xC3\xA9 one");
}

TEST(ShivizReader, DoubtsWordsThatAreNearlyMarks) {
  const auto doubts = [](const std::string& text) {
    std::vector<std::string> found;
    for (const MarkDoubt& doubt : parsed_log("A {\"A\":1}\n" + text + "\n").doubts) {
      found.push_back(doubt.text);
    }
    return found;
  };
  EXPECT_THAT(doubts("x (#writes=price)"),
              ElementsAre(R"(line 1: "#writes=price" marks nothing; did you mean #write=price?)"));
  for (const std::string word :
       {"#wrote=x", "#wirte=x", "#recv=x", "#sent=x", "#sends=x", "#write:x", "#recieve=x"}) {
    EXPECT_EQ(doubts(word).size(), 1U) << word;
  }
  for (const std::string word : {"#white=x", "#user=3", "#seed=7", "#write the report", "a#write=x",
                                 "http://h/p#write=x", "#read=x", "issue #12", "#end=x", "# = x"}) {
    EXPECT_THAT(doubts(word), ElementsAre()) << word;
  }
}

TEST(ClockReport, DoesNotHoldByWhatItDidNotUnderstand) {
  const std::string racing = "A {\"A\":1}\n#write=x\nB {\"B\":1}\n#writes=x\n";
  const ClockAnswer races = answer(racing, ClockQuestion::kRaces);
  EXPECT_EQ(races.verdict, Verdict::kUnknown);
  EXPECT_THAT(races.doubts, ElementsAre(HasSubstr("did you mean #write=x?")));
  EXPECT_THAT(races.text, HasSubstr("did you mean #write=x?"));
  // Clocks are checked without a look at writes.
  EXPECT_EQ(answer(racing, ClockQuestion::kCheck).verdict, Verdict::kHolds);
}

TEST(ShivizReader, ReadsThroughColoursAndNoBreakSpaces) {
  const StampedLog log =
      parsed_log(
          "A\xC2\xA0{\"A\":1}\nsets\xC2\xA0#write=x\nA {\"A\":2}\n\x1B[1;31m#write=x\x1B[0m\n")
          .executions.at(0)
          .log;
  ASSERT_EQ(log.events().size(), 2U);
  EXPECT_EQ(log.names, std::vector<std::string>{"x"});
  EXPECT_NE(log.events()[0].writes, kNoName);
  EXPECT_NE(log.events()[1].writes, kNoName);
}

TEST(ShivizReader, TakesBlanksAtTheEndOfALine) {
  const StampedLog log = parsed_log("A {\"A\":1} \nx \nA {\"A\":2}\t\ny\n").executions.at(0).log;
  EXPECT_EQ(log.events().size(), 2U);
  ShivizOptions options;
  options.other_lines = OtherLines::kSkip;
  EXPECT_EQ(parsed_log("A {\"A\":1} \nx\n", options).lines_skipped, 0U);
  // Where the expression wants the blank it is there.
  options.parser = "^(?<host>\\w+) (?<clock>{.*}) (?<event>.*)$";
  options.other_lines = OtherLines::kRefuse;
  EXPECT_EQ(
      parsed_log("A {\"A\":1} x\nA {\"A\":2} \n", options).executions.at(0).log.events().size(),
      2U);
}

TEST(ShivizReader, TakesLinesInAnyOrder) {
  const ClockAnswer mixed = answer(
      "B {\"A\":1,\"B\":2}\nhears\nA {\"A\":2}\nends\nB {\"B\":1}\nopens\nA {\"A\":1}\nopens\n",
      ClockQuestion::kCheck);
  EXPECT_EQ(mixed.verdict, Verdict::kHolds) << mixed.text;
  const ClockAnswer twice =
      answer("A {\"A\":2}\nx\nA {\"A\":1}\ny\nA {\"A\":1}\nz\n", ClockQuestion::kCheck);
  EXPECT_EQ(twice.verdict, Verdict::kBreaks);
  const ClockAnswer back =
      answer("A {\"A\":2}\nforgets\nA {\"A\":1,\"B\":1}\nhears\nB {\"B\":1}\nopens\n",
             ClockQuestion::kCheck);
  EXPECT_EQ(back.verdict, Verdict::kBreaks);
  EXPECT_THAT(back.text, HasSubstr("line 1: A knows 0 events of B, but knew 1 in line 3"));
}

TEST(ShivizReader, TakesAClockThatStandsInAJsonString) {
  ShivizOptions options;
  options.parser =
      R"-(\{"node":"(?<host>[^"]*)","event":"(?<event>[^"]*)","clock":"(?<clock>\{.*\})"\})-";
  const StampedLog log =
      parsed_log(R"-({"node":"a","event":"x","clock":"{\"a\":1,\"b\":0}"})-", options)
          .executions.at(0)
          .log;
  EXPECT_EQ(log.events().at(0).own, 1U);
  EXPECT_THAT(log_refusal(R"-({"node":"a","event":"x","clock":"{\"a\":x}"})-", options),
              StartsWith("line 1: the clock {\"a\":x} must have a whole number from 0 to 2^62"));
}

TEST(ClockReport, KnowsAHistoryBehindBlankLinesAndAMark) {
  const std::string run =
      R"({"client":"A","op":"write","topic":"t","msg":"m","outcome":"ok","start":1,"end":2})";
  EXPECT_EQ(answer("\xEF\xBB\xBF\r\n\r\n" + run, ClockQuestion::kCheck).verdict, Verdict::kHolds);
}

TEST(ShivizReader, RefusesMarksThatNameNothingOrTwoThings) {
  EXPECT_THAT(log_refusal("A {\"A\":1}\n#send=\n"), StartsWith("line 1: #send= names nothing"));
  EXPECT_THAT(log_refusal("A {\"A\":1}\n#send=a #send=b\n"),
              StartsWith("line 1: two words #send="));
}

TEST(ShivizReader, RefusesExpressionsThatCannotWork) {
  const auto with_parser = [](const std::string& parser) {
    ShivizOptions options;
    options.parser = parser;
    return log_refusal("A {\"A\":1}\nstarts\n", options);
  };
  EXPECT_THAT(with_parser("(?<host>.*) (?<clock>{.*})"), HasSubstr("no group (?<event>"));
  EXPECT_THAT(with_parser("(?<host>.*) (?<event>.*)"), HasSubstr("no group (?<clock>"));
  EXPECT_THAT(with_parser("(?<host>.*"), HasSubstr("is not one"));
  EXPECT_THAT(with_parser("(?<host>a)(?<host>b)"), HasSubstr("twice"));
  EXPECT_THAT(with_parser("(?<host>a*)(?<clock>b*)(?<event>c*)"),
              HasSubstr("matches nothing at all"));
  ShivizOptions options;
  options.separator = "[";
  EXPECT_THAT(log_refusal("A {\"A\":1}\nstarts\n", options), HasSubstr("is not one"));
}

TEST(ShivizReader, GivesUpOnAnExpressionThatBacktracksForEver) {
  ShivizOptions options;
  options.parser = R"((?<host>(a+)+)(?<clock>b)(?<event>c))";
  EXPECT_THAT(log_refusal(std::string(60, 'a') + "\n", options),
              AllOf(StartsWith("line 1: "), HasSubstr("given up")));
}

TEST(ShivizExpression, ReadsBracesAsJavaScriptDoes) {
  const auto expression = ShivizExpression::parse(R"((?<a>{x{2}}) (?<b>[}{\]]+) (?<c>\{y{1,}))");
  ASSERT_TRUE(expression) << expression.error().text;
  const auto match = expression->next("_{xx} }{] {yy", 0);
  ASSERT_TRUE(match && *match);
  EXPECT_THAT((*match)->groups, ElementsAre("{xx}", "}{]", "{yy"));
}

TEST(ShivizExpression, GroupsWithoutANameCaptureNothingAndShiftNoNumber) {
  const auto expression = ShivizExpression::parse(R"((a|b)(?<x>(c)+)(?:d)(?<=d)(?<y>e)\2?)");
  ASSERT_TRUE(expression) << expression.error().text;
  EXPECT_THAT(expression->names(), ElementsAre("x", "y"));
  const auto match = expression->next("bccdee", 0);
  ASSERT_TRUE(match && *match);
  EXPECT_EQ((*match)->whole, "bccdee");
  EXPECT_THAT((*match)->groups, ElementsAre("cc", "e"));
}

TEST(ShivizExpression, LinesBeginAndEndAnywhereAndADotStaysInItsLine) {
  const auto expression = ShivizExpression::parse("^(?<x>b.*)$");
  ASSERT_TRUE(expression);
  const auto match = expression->next("ab\nbc\nd", 0);
  ASSERT_TRUE(match && *match);
  EXPECT_THAT((*match)->groups, ElementsAre("bc"));
}

TEST(ClockReport, TheTwoWorkedExamplesOfCuts) {
  const ClockAnswer whole = answer(fixture("tails-consistent.log"), ClockQuestion::kCut);
  EXPECT_EQ(whole.verdict, Verdict::kHolds);
  EXPECT_EQ(whole.text,
            "6 events of 2 processes\n"
            "tails                  A 3 (line 13), B 3 (line 11)\n"
            "They are a consistent cut.\n"
            "holds\n");
  const ClockAnswer cut_short = answer(fixture("truncated.log"), ClockQuestion::kCut);
  EXPECT_EQ(cut_short.verdict, Verdict::kBreaks);
  EXPECT_EQ(cut_short.text,
            "6 events of 2 processes\n"
            "tails                  A 4 (line 13), B 2 (line 9)\n"
            "  A goes back before line 11, which knows 3 events of B; 2 are in the cut\n"
            "latest consistent cut  A 2 (line 7), B 2 (line 9)\n"
            "breaks\n");
}

TEST(ClockReport, ChecksClocksAndDelivery) {
  EXPECT_EQ(answer(fixture("question-before-answer.log"), ClockQuestion::kCheck).text,
            "5 events of 3 processes\n"
            "clocks            holds\n"
            "causal delivery   holds (3 of 3 receives checked)\n"
            "holds\n");
  const ClockAnswer broken = answer(fixture("answer-before-question.log"), ClockQuestion::kCheck);
  EXPECT_EQ(broken.verdict, Verdict::kBreaks);
  EXPECT_THAT(broken.text, HasSubstr("line 11: A receives B1 (sent in line 3) after C2"));
  const ClockAnswer gap = answer(fixture("gap.log"), ClockQuestion::kCheck);
  EXPECT_EQ(gap.verdict, Verdict::kHolds);
  EXPECT_THAT(gap.text, HasSubstr("own entries skip values once, first in line 5"));
}

TEST(ClockReport, ImpossibleClocksAnswerNoOtherQuestion) {
  const std::string log = fixture("restarted-under-its-old-name.log");
  EXPECT_EQ(answer(log, ClockQuestion::kCheck).verdict, Verdict::kBreaks);
  EXPECT_THAT(answer(log, ClockQuestion::kCheck).text,
              HasSubstr("a restarted process needs a fresh"));
  EXPECT_EQ(answer(log, ClockQuestion::kCut).verdict, Verdict::kUnknown);
  EXPECT_EQ(answer(log, ClockQuestion::kRaces).verdict, Verdict::kUnknown);
}

TEST(ClockReport, AHopThatDropsTheClockMakesUpARace) {
  EXPECT_EQ(answer(fixture("hop-keeps-clock.log"), ClockQuestion::kRaces).verdict, Verdict::kHolds);
  EXPECT_EQ(answer(fixture("hop-keeps-clock.log"), ClockQuestion::kCheck).verdict, Verdict::kHolds);
  const ClockAnswer races = answer(fixture("hop-drops-clock.log"), ClockQuestion::kRaces);
  EXPECT_EQ(races.verdict, Verdict::kBreaks);
  EXPECT_THAT(races.text, HasSubstr("line 3 (writer) and line 13 (worker)"));
  // Where the hop's messages are marked, the check says what happened.
  EXPECT_THAT(answer(fixture("hop-drops-clock.log"), ClockQuestion::kCheck).text,
              HasSubstr("the clock was lost on the way"));
}

TEST(ClockReport, WithoutMarkedWritesNothingIsSaidAboutRaces) {
  EXPECT_EQ(answer(fixture("tails-consistent.log"), ClockQuestion::kRaces).verdict,
            Verdict::kUnknown);
}

TEST(ClockReport, AnswersAboutAHistoryAtAnyEvent) {
  HistoryFile file;
  file.history = history_of("B! C<B1 C! A<C2 A<B1");
  ClockRequest request;
  request.question = ClockQuestion::kCut;
  request.at = "C1";
  const auto cut = answer_about_clocks(to_jsonl(file), request);
  ASSERT_TRUE(cut) << cut.error().text;
  EXPECT_EQ(cut->text,
            "7 events of 4 processes\n"
            "C1: observes B1 on t\n"
            "what it knows          B 1, C 1, A 0, log 0\n"
            "recorded until then    B 1, C 1, A 0, log 1\n"
            "Both are consistent cuts.\n"
            "holds\n");
  request.at = "C:1";
  EXPECT_EQ(answer_about_clocks(to_jsonl(file), request)->text, cut->text);
  request.at = "Z9";
  const auto none = answer_about_clocks(to_jsonl(file), request);
  ASSERT_FALSE(none);
  EXPECT_THAT(none.error().text, HasSubstr("--at Z9: no such event"));
  request = {};
  EXPECT_EQ(answer_about_clocks(to_jsonl(file), request)->verdict, Verdict::kBreaks);
}

TEST(ClockReport, NamesFromALogDoNotReachTheTerminalAsTheyAre) {
  ShivizOptions options;
  options.parser = R"((?<host>\S*) (?<clock>{.*}) (?<event>.*))";
  EXPECT_THAT(answer("a\x1B[2J {\"a\\u001b[2J\":1} x\nb {\"a\\u001b[2J\":2,\"b\":1} x\n",
                     ClockQuestion::kCheck, options)
                  .text,
              AllOf(HasSubstr("2 events of a<U+001B>[2J"), ::testing::Not(HasSubstr("\x1B"))));
}

}  // namespace
}  // namespace causalcheck
