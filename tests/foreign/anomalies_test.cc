// Goal: an anomaly breaks the same levels in every format that other tools write.
// Method: each anomaly is written once by hand, and then restated in each format.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <array>
#include <nlohmann/json.hpp>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "checker/keys/judge.h"
#include "harness/formats/foreign/foreign_history.h"

namespace causalcheck::foreign {
namespace {

/// One transaction of a history, with numbers for keys and 0 for the initial state.
struct Restated {
  struct Step {
    char action = 'r';
    keys::KeyIndex key = 0;
    keys::Value value = 0;
  };
  keys::SessionIndex session = 0;
  bool committed = true;
  std::vector<Step> steps{};
};

std::vector<Restated> transactions_in(const keys::KeyedHistory& history) {
  std::vector<Restated> all;
  for (keys::SessionIndex s = 0; s < history.session_count(); ++s) {
    for (auto t = history.session_begin[s]; t < history.session_begin[s + 1]; ++t) {
      all.push_back({s, history.outcomes[t] == Outcome::kOk});
      for (auto at = history.transaction_begin[t]; at < history.transaction_begin[t + 1]; ++at) {
        const keys::KeyedOperation& o = history.operations[at];
        all.back().steps.push_back(
            {o.is_read() ? 'r' : 'w', o.key, o.value == keys::kNoValue ? 0 : o.value});
      }
    }
  }
  return all;
}

/// The history in each format that can say it.
std::vector<std::pair<Format, std::string>> in_each_format(const keys::KeyedHistory& history) {
  std::string plume;
  std::string awdit;
  std::string edn;
  std::string json;
  std::string log = ":nemesis\t:info\t:start\tnil\n";
  nlohmann::json dbcop = nlohmann::json::array();
  bool has_aborts = false;
  int number = 0;
  for (const Restated& t : transactions_in(history)) {
    if (number++ > 0) awdit += t.session < dbcop.size() ? "-----\n" : "=====\n";
    std::string steps;
    nlohmann::json events = nlohmann::json::array();
    for (const Restated::Step& step : t.steps) {
      plume += fmt::format("{}({},{},{},{})\n", step.action, step.key, step.value, t.session,
                           t.committed ? number : -1);
      awdit += fmt::format("{} {} {}\n", step.action, step.key, step.value);
      steps += fmt::format("[:{} {} {}]", step.action, step.key,
                           step.value == 0 ? "nil" : std::to_string(step.value));
      events.push_back({std::string(1, step.action), step.key, step.value});
    }
    const char* const type = t.committed ? "ok" : "fail";
    edn +=
        fmt::format("{{:type :{}, :f :txn, :process {}, :value [{}]}}\n", type, t.session, steps);
    log += fmt::format("{}\t:{}\t:txn\t[{}]\n", t.session, type, steps);
    json += nlohmann::json{{"type", type}, {"process", t.session}, {"value", events}}.dump() + '\n';
    dbcop[t.session].push_back({{"events", events}, {"committed", t.committed}});
    has_aborts = has_aborts || !t.committed;
  }
  std::vector<std::pair<Format, std::string>> texts{
      {Format::kPlume, plume},
      {Format::kJepsen, edn},
      {Format::kJepsen, json},
      {Format::kPorcupine, log},
      {Format::kDbcop, nlohmann::json{{"data", dbcop}}.dump()}};
  if (!has_aborts) texts.emplace_back(Format::kAwdit, awdit);
  return texts;
}

constexpr std::array kLadder{keys::Guarantee::kReadCommitted, keys::Guarantee::kReadAtomic,
                             keys::Guarantee::kCausalConvergence,
                             keys::Guarantee::kStrongSessionSnapshotIsolation,
                             keys::Guarantee::kStrongSessionSerializable};

/// The anomalies of transactions, each in its smallest form, and what the weaker levels say.
struct Anomaly {
  std::string_view name;
  std::string_view history;  // in the format "hist"
  std::size_t levels_held;   // how many of kLadder
};
void PrintTo(const Anomaly& anomaly, std::ostream* out) { *out << anomaly.name; }

class Anomalies : public testing::TestWithParam<Anomaly> {};

TEST_P(Anomalies, BreakTheLevelsThatForbidThem) {
  const Anomaly& anomaly = GetParam();
  const auto file = parse_foreign(anomaly.history, Format::kHist);
  ASSERT_TRUE(file) << file.error().text;
  auto texts = in_each_format(file->history);
  texts.emplace_back(Format::kHist, anomaly.history);
  for (const auto& [format, text] : texts) {
    EXPECT_EQ(recognise(text), format) << text;
    const auto restated = parse_foreign(text, format);
    ASSERT_TRUE(restated) << restated.error().text << '\n' << text;
    for (std::size_t at = 0; at < kLadder.size(); ++at) {
      EXPECT_EQ(keys::judge(restated->history, {kLadder[at]})[kLadder[at]].answer,
                at < anomaly.levels_held ? keys::Answer::kHolds : keys::Answer::kBreaks)
          << to_string(kLadder[at]) << '\n'
          << text;
    }
  }
}

INSTANTIATE_TEST_SUITE_P(
    All, Anomalies,
    testing::Values(
        Anomaly{"MadeUpValue", "[x==1]", 0}, Anomaly{"AbortedValue", "[x:=1]!\n---\n[x==1]", 0},
        Anomaly{"OwnFuture", "[x==1 x:=1]", 0},
        Anomaly{"NotTheOwnWrite", "[x:=1]\n---\n[x:=2 x==1]", 0},
        Anomaly{"NotTheLastOwnWrite", "[x:=1 x:=2 x==1]", 0},
        Anomaly{"ReplacedByItsWriter", "[x:=1 x:=2]\n---\n[x==1]", 0},
        Anomaly{"EffectsInACircle", "[x==1 y:=1]\n---\n[y==1 x:=1]", 0},
        Anomaly{"TwoVersionsOfAKey", "[x:=1]\n---\n[x:=2]\n---\n[x==1 x==2]", 1},
        Anomaly{"HalfATransaction", "[x:=1 y:=1]\n---\n[y==? x==1]", 1},
        Anomaly{"BackInTimeAcrossKeys", "[x:=1] [x:=2 y:=2]\n---\n[y==2 x==1]", 0},
        Anomaly{"HalfAReplacement", "[x:=1] [x:=2 y:=2]\n---\n[x==1 y==2]", 1},
        Anomaly{"EffectWithoutItsCause", "[x:=1]\n---\n[x==1 y:=1]\n---\n[y==1] [x==?]", 2},
        Anomaly{"WritesInTwoOrders", "[x:=1]\n---\n[x:=2]\n---\n[x==1] [x==2]\n---\n[x==2] [x==1]",
                2},
        Anomaly{"LongFork", "[x:=1]\n---\n[y:=1]\n---\n[x==1 y==?]\n---\n[x==? y==1]", 3},
        Anomaly{"LostUpdate", "[x==? x:=1]\n---\n[x==? x:=2]", 3},
        Anomaly{"WriteSkew", "[x==? y:=1]\n---\n[y==? x:=1]", 4},
        Anomaly{"None", "[x==? x:=1] [y==1]\n---\n[x==1 y:=1]", 5}),
    [](const auto& test) { return std::string(test.param.name); });

TEST(Steps, AreJudgedByWhatEachSessionKnew) {
  // Session 1 sees the second write of session 0, and then reads the key of the first.
  const auto causal = [](std::string_view first) {
    const auto file = parse_foreign(
        fmt::format(
            R"({{"ops":[{{"session":0,"writes":{{"post":1}}}},{{"session":0,"writes":{{"index":1}}}},)"
            R"({{"session":1,"reads":{{"index":1}}}},{{"session":1,"reads":{{"post":{}}}}}]}})",
            first),
        Format::kSteps);
    return keys::judge(file->history)[keys::Guarantee::kCausal].answer;
  };
  EXPECT_EQ(causal("1"), keys::Answer::kHolds);
  EXPECT_EQ(causal("null"), keys::Answer::kBreaks);
}

}  // namespace
}  // namespace causalcheck::foreign
