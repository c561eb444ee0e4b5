// What is written satisfies the rules by which ShiViz takes a log.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <fstream>
#include <map>
#include <nlohmann/json.hpp>
#include <regex>
#include <sstream>
#include <string>
#include <vector>

#include "checker/clocks/logs/history_clocks.h"
#include "harness/formats/history/shiviz/shiviz.h"
#include "harness/report/clock_report.h"
#include "tests/checker/clock_run.h"
#include "tests/history/log_fixture.h"
#include "tests/history_of.h"
#include "tests/reference/random_history.h"

namespace causalcheck {
namespace {

/// ShiViz's own rules for a log, and its way to read one, written down anew: a parser with named
/// groups and no other parentheses; every host in its own clock; own entries 1, 2, 3; no entry that
/// is 0; every host known, with at least as many events as anybody says.
std::string against_shiviz(const std::string& file) {
  const std::size_t first = file.find('\n');
  const std::string parser = file.substr(0, first);
  if (parser != R"((?<host>\S*) (?<clock>{.*})\n(?<event>.*))") return "an unknown expression";
  if (file.substr(first, 2) != "\n\n") return "a separator";
  const std::regex expression(R"((\S*) (\{.*\})\n(.*))");
  struct Entry {
    std::string host{};
    nlohmann::json clock{};
  };
  std::vector<Entry> entries;
  std::size_t consumed = first + 2;
  for (std::sregex_iterator
           i(file.begin() + static_cast<std::ptrdiff_t>(first) + 2, file.end(), expression),
       end;
       i != end; ++i) {
    entries.push_back({(*i)[1], nlohmann::json::parse((*i)[2].str(), nullptr, false)});
    consumed += static_cast<std::size_t>(i->length()) + 1;
  }
  if (consumed != file.size()) return "text of no event";
  std::map<std::string, std::uint64_t> events;
  for (const Entry& entry : entries) {
    if (!entry.clock.is_object()) return "a clock that is none";
    if (!entry.clock.contains(entry.host)) return "own host missing: " + entry.host;
    if (entry.clock[entry.host] != ++events[entry.host]) return "own entry of " + entry.host;
  }
  for (const Entry& entry : entries) {
    for (const auto& [host, tick] : entry.clock.items()) {
      if (tick == 0) return "a zero for " + host;
      if (events.count(host) == 0) return "an unknown host " + host;
      if (tick > events[host]) return "too many events of " + host;
    }
  }
  return entries.empty() ? "no event" : "";
}

TEST(ShivizRules, TellGoodLogsFromBad) {
  EXPECT_EQ(against_shiviz(fixture("tails-consistent.log")), "");
  EXPECT_EQ(against_shiviz(fixture("own-host-missing.log")), "own host missing: B");
  EXPECT_EQ(against_shiviz(fixture("gap.log")), "own entry of A");
  EXPECT_EQ(against_shiviz(fixture("zero-entries.log")), "a zero for B");
  EXPECT_EQ(against_shiviz(fixture("misspelt-host.log")), "an unknown host nodel");
  EXPECT_EQ(against_shiviz(fixture("truncated.log")), "too many events of B");
}

TEST(ShivizWriter, WritesTheWorkedExample) {
  EXPECT_EQ(to_shiviz(stamped_log_of(history_of("B! C<B1"))),
            "(?<host>\\S*) (?<clock>{.*})\\n(?<event>.*)\n"
            "\n"
            "B {\"B\": 1}\n"
            "publishes B1 on t #send=B1 #write=t\n"
            "log {\"B\": 1, \"log\": 1}\n"
            "holds B1 on t\n"
            "C {\"B\": 1, \"C\": 1}\n"
            "observes B1 on t #receive=B1\n");
}

TEST(ShivizWriter, NamesThatDoNotFitTheFormatAreMadeToAndStayApart) {
  History history = history_of("A! B<A1 C<A1");
  history.clients = {"a b", "a\tb", "\"\\{\xFF"};
  history.messages[0] = "m 1\n";
  history.topics[0] = "";
  const std::string text = to_shiviz(stamped_log_of(history));
  EXPECT_EQ(against_shiviz(text), "");
  const StampedLog log = parse_shiviz(text).value().executions.at(0).log;
  EXPECT_THAT(log.processes, testing::ElementsAre("a_b", "log", "a_b_", "\"\\{_"));
  EXPECT_EQ(log.names[log.events()[0].sends], "m_1_");
}

// JavaScript's \s, at which ShiViz ends a host's name, knows more blanks than ASCII has.
TEST(ShivizWriter, BlanksAndControlCharactersOfUnicodeAreSomeToo) {
  History history = history_of("A! B<A1 C<A1");
  history.clients = {"a\u00A0b", "a\u3000b", "c\u009B31md"};
  history.topics[0] = "t\u2028u";
  const std::string text = to_shiviz(stamped_log_of(history));
  EXPECT_EQ(against_shiviz(text), "");
  const StampedLog log = parse_shiviz(text).value().executions.at(0).log;
  EXPECT_THAT(log.processes, testing::ElementsAre("a_b", "log", "a_b_", "c_31md"));
  for (const char* bytes : {"\u00A0", "\u3000", "\u009B", "\u2028"}) {
    EXPECT_THAT(text, testing::Not(testing::HasSubstr(bytes)));
  }
  EXPECT_THAT(text, testing::StartsWith(shiviz_head()));
}

RC_GTEST_PROP(ShivizWriterLaw, ReadingGivesBackTheLog, ()) {
  const auto processes = *any_below<std::size_t>(1, 5);
  const auto choices = *any_choices(40);
  RC_PRE(!choices.empty());
  const auto writes =
      *rc::gen::container<std::vector<NameId>>(choices.size(), any_below<NameId>(0, 6));
  const StampedLog log =
      log_of(run_of(processes, choices, Links::kAnyOrder), LogOrder::kAsItHappened, writes).log;
  const std::string text = to_shiviz(log);
  RC_ASSERT(against_shiviz(text) == "");
  const auto back = parse_shiviz(text);
  RC_ASSERT(back.has_value());
  const StampedLog& again = back->executions.at(0).log;
  RC_ASSERT(again.events().size() == log.events().size());
  for (StampedIndex a = 0; a < log.events().size(); ++a) {
    const auto name = [](const StampedLog& l, NameId id) {
      return id == kNoName ? std::string() : l.names[id];
    };
    RC_ASSERT(name(again, again.events()[a].sends) == name(log, log.events()[a].sends));
    RC_ASSERT(name(again, again.events()[a].receives) == name(log, log.events()[a].receives));
    RC_ASSERT(name(again, again.events()[a].writes) == name(log, log.events()[a].writes));
    for (StampedIndex b = 0; b < log.events().size(); ++b) {
      RC_ASSERT(again.order(a, b) == log.order(a, b));
    }
  }
  RC_ASSERT(to_shiviz(again) == text || processes > 1U);
}

TEST(ShivizExportLaw, EveryHistoryIsExportedAsShivizWantsIt) {
  const bool ok = rc::check("exports satisfy ShiViz's rules", [] {
    const StampedLog log = stamped_log_of(*reference::random_history());
    RC_PRE(!log.events().empty());
    const std::string text = to_shiviz(log);
    RC_ASSERT(against_shiviz(text) == "");
    const auto back = parse_shiviz(text);
    RC_ASSERT(back.has_value());
    RC_ASSERT(back->executions.at(0).log.events().size() == log.events().size());
  });
  EXPECT_TRUE(ok);
}

RC_GTEST_PROP(ShivizReaderLaw, NothingInALogCrashesIt, ()) {
  // Bytes of a log replaced, doubled and cut out.
  std::string text = fixture("two-executions.log") + fixture("answer-before-question.log");
  const auto edits = *any_below(1, 8);
  for (int i = 0; i < edits; ++i) {
    const auto at = *any_below<std::size_t>(0, text.size());
    const auto kind = *any_below(0, 3);
    if (kind == 0) text[at] = *rc::gen::arbitrary<char>();
    if (kind == 1) text.erase(at, *any_below<std::size_t>(1, 30));
    if (kind == 2) text.insert(at, text.substr(at, *any_below<std::size_t>(1, 30)));
    if (text.empty()) break;
  }
  ShivizOptions options;
  options.other_lines = *rc::gen::element(OtherLines::kRefuse, OtherLines::kSkip);
  const auto log = parse_shiviz(text, options);
  RC_CLASSIFY(log.has_value(), "accepted");
  if (!log) {
    RC_ASSERT(!log.error().text.empty());
    return;
  }
  RC_ASSERT(!log->executions.empty());
  for (const auto question : {ClockQuestion::kCheck, ClockQuestion::kCut, ClockQuestion::kRaces}) {
    ClockRequest request;
    request.question = question;
    request.format = options;
    RC_ASSERT(answer_about_clocks(text, request).has_value());
  }
}

}  // namespace
}  // namespace causalcheck
