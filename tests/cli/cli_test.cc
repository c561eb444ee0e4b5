// The program from outside: what it prints, and what it exits with.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <string>

#include "tests/cli/program_test.h"

namespace causalcheck {
namespace {

using testing::HasSubstr;
using testing::StartsWith;
namespace fs = std::filesystem;

using Program = ProgramTest;

constexpr const char* kAnswerFirst =
    R"({"client":"B","op":"write","topic":"chat","msg":"B1","outcome":"ok","start":1,"end":2}
{"client":"C","op":"read","topic":"chat","msg":"B1","outcome":"ok","start":3,"end":4}
{"client":"C","op":"write","topic":"chat","msg":"C2","outcome":"ok","start":5,"end":6}
{"client":"A","op":"read","topic":"chat","msg":"C2","outcome":"ok","start":7,"end":8}
{"client":"A","op":"read","topic":"chat","msg":"B1","outcome":"ok","start":9,"end":10}
)";

TEST_F(Program, KeepsACorpusOfWhatFailed) {
  const std::string fuzz = "fuzz planted:stale-follower --seed 7 --runs 50 --corpus kept";
  const Ran first = run(fuzz);
  EXPECT_EQ(first.exit_code, 1) << first.output;
  EXPECT_THAT(first.output, HasSubstr("corpus kept: 0 saved plans\n"));
  EXPECT_THAT(first.output,
              testing::ContainsRegex("saved to the corpus: kept/planted_stale-follower-"));
  std::vector<fs::path> saved;
  for (const auto& file : fs::directory_iterator(folder_ / "kept")) saved.push_back(file.path());
  ASSERT_EQ(saved.size(), 1U);

  const Ran second = run(fuzz);
  EXPECT_EQ(second.exit_code, 1);
  EXPECT_THAT(second.output, HasSubstr("corpus kept: 1 saved plan, 1 fails still\n"));
  EXPECT_THAT(second.output, testing::Not(HasSubstr("runs,"))) << "no new seeds";
  EXPECT_THAT(second.output, HasSubstr("\nbreaks: a saved plan fails; no new seeds were run"));
  EXPECT_EQ(run(fuzz + " --junit saved.xml").exit_code, 1);
  EXPECT_THAT(read("saved.xml"), testing::ContainsRegex("saved plan kept/[^>]*>\n *<failure "));
  EXPECT_THAT(read("saved.xml"), HasSubstr("no new seeds were run"));
  const auto json = nlohmann::json::parse(run(fuzz + " --json", "2>/dev/null").output);
  EXPECT_EQ(json.at("verdict"), "breaks");
  EXPECT_EQ(json.at("corpus").at(0).at("outcome"), "fails still");

  const Ran replayed = run("replay kept/" + saved[0].filename().string());
  EXPECT_EQ(replayed.exit_code, 1) << replayed.output;
  EXPECT_THAT(replayed.output, StartsWith("replay: the saved violation showed in 1 of 1 runs\n"));

  // The same plans on the log that does not lag, which is another backend by name.
  std::string text = read("kept/" + saved[0].filename().string());
  const Ran others = run("fuzz planted:stale-follower/twin --seed 7 --runs 5 --corpus kept");
  EXPECT_EQ(others.exit_code, 0) << others.output;
  EXPECT_THAT(others.output, HasSubstr("0 saved plans; 1 of other backends skipped"));

  // A plan that is not what was saved is said to be so, and the campaign proves nothing any more.
  const std::size_t at = text.find("\"seed\": ");
  ASSERT_NE(at, std::string::npos);
  text.insert(at + 8, "1");
  write("kept/" + saved[0].filename().string(), text);
  const Ran changed = run("fuzz planted:stale-follower --seed 7 --runs 1 --events 1 --corpus kept");
  EXPECT_EQ(changed.exit_code, 2) << changed.output;
  EXPECT_THAT(changed.output, HasSubstr("1 not replayed"));
  EXPECT_THAT(changed.output, HasSubstr("it was changed"));

  // Nor does one that has no such plan to hold against it.
  write("odd/entry.json", "{}");
  const Ran odd = run("fuzz memory --seed 7 --runs 20 --corpus odd");
  EXPECT_EQ(odd.exit_code, 2) << odd.output;
  EXPECT_THAT(odd.output, HasSubstr("memory: holds\n"));
  EXPECT_THAT(odd.output, HasSubstr("all in all: unknown, a saved plan could not be replayed\n"));
}

TEST_F(Program, ShowsTheQueuesOfABroadcastGroup) {
  const Ran ran = run("fuzz broadcast --seed 1 --runs 20 --verbose");
  EXPECT_EQ(ran.exit_code, 0) << ran.output;
  EXPECT_THAT(ran.output, testing::ContainsRegex("hold-back  +[1-9][0-9]* held, up to [1-9]"));
  EXPECT_THAT(ran.output, testing::Not(HasSubstr("stalled  ")));
  const auto json = nlohmann::json::parse(
      run("fuzz 'broadcast?retransmit=off' --seed 1 --runs 20 --json --keep-going --shrink-time 0",
          "2>/dev/null")
          .output);
  const auto& holds = json.at("holds");
  EXPECT_GT(holds.at("depth_max"), 0);
  EXPECT_GT(holds.at("age_max_ns"), 0);
  EXPECT_GT(holds.at("stalled"), 0);
  EXPECT_THAT(
      holds.at("first_stall").get<std::string>(),
      testing::ContainsRegex("^[A-Z]+(~[0-9]+)? holds .*: needs .* [0-9]+, has .* [0-9]+$"));
  EXPECT_FALSE(
      nlohmann::json::parse(run("fuzz memory --seed 1 --runs 2 --json", "2>/dev/null").output)
          .contains("holds"));
}

TEST_F(Program, SaysInAFewLinesWhatHolds) {
  const Ran ran = run("fuzz memory --faults light --seed 1 --runs 60");
  EXPECT_EQ(ran.exit_code, 0) << ran.output;
  EXPECT_THAT(ran.output, testing::ContainsRegex("checked +no-lost-writes, read-your-writes"));
  EXPECT_THAT(ran.output, testing::ContainsRegex("faults +delay, drop-answer"));
  EXPECT_THAT(ran.output, testing::ContainsRegex("not checked +delivery"));
  EXPECT_LE(std::count(ran.output.begin(), ran.output.end(), '\n'), 16) << ran.output;
}

TEST_F(Program, EndsTheSummaryOfAPassingCampaignWithTheHintAboutVerbose) {
  const Ran ran = run("fuzz memory --seed 1 --runs 300 --small-first yes");
  EXPECT_EQ(ran.exit_code, 0) << ran.output;
  EXPECT_THAT(ran.output,
              testing::ContainsRegex("\n  small first [^\n]*\n  --verbose [^\n]*\n\nAgain: "));
}

TEST_F(Program, FuzzesUnderFaultsAndSaysWhatTheyDid) {
  const Ran ran = run("fuzz memory --faults light --seed 1 --runs 60 --verbose");
  EXPECT_EQ(ran.exit_code, 0) << ran.output;
  EXPECT_THAT(ran.output, HasSubstr("--faults delay,drop-answer")) << "the command says it all";
  EXPECT_THAT(ran.output, testing::ContainsRegex("delay +armed in [0-9]+ runs, fired [1-9]"));
  const auto json = nlohmann::json::parse(
      run("fuzz replicated --faults heavy --seed 1 --runs 60 --json", "2>/dev/null").output);
  EXPECT_EQ(json.at("verdict"), "holds") << json;
  EXPECT_GT(json.at("faults").at("crash").at("hit"), 0);
  EXPECT_LE(json.at("faults").at("crash").at("runs_hit"),
            json.at("faults").at("crash").at("runs_armed"));
  EXPECT_FALSE(json.at("faults").contains("power-loss"));
}

TEST_F(Program, RefusesFaultsThatTheBackendCannotUndergo) {
  const Ran lacks = run("fuzz memory --faults delay,crash --runs 1");
  EXPECT_EQ(lacks.exit_code, 3);
  EXPECT_THAT(lacks.output, HasSubstr("does not support crash"));
  EXPECT_THAT(lacks.output, HasSubstr("it supports delay, drop-request"));
  const Ran unknown = run("fuzz memory --faults earthquake --runs 1");
  EXPECT_EQ(unknown.exit_code, 3);
  EXPECT_THAT(unknown.output, HasSubstr("there is no fault \"earthquake\""));
}

TEST_F(Program, AFaultThatNeverHitsIsNoEvidence) {
  const Ran ran = run("fuzz memory --faults restart-client --seed 1 --runs 1 --events 1");
  EXPECT_EQ(ran.exit_code, 2) << ran.output;
}

TEST_F(Program, SaysWhetherABreakIsDocumented) {
  const Ran text =
      run("fuzz 'replicated?read=follower&claim=log' --seed 1 --runs 50 --out '' --shrink-time 0");
  EXPECT_EQ(text.exit_code, 1) << text.output;
  EXPECT_NE(text.output.find("run checked, documented\n"), std::string::npos) << text.output;
  EXPECT_EQ(text.output.find("not documented"), std::string::npos) << text.output;
  const auto documented = [this](const std::string& backend) {
    const auto json = nlohmann::json::parse(
        run("fuzz '" + backend + "' --seed 1 --runs 50 --out '' --shrink-time 0 --json",
            "2>/dev/null")
            .output);
    return json["guarantees"]["read-your-writes"]["documented"].get<bool>();
  };
  EXPECT_TRUE(documented("replicated?read=follower&claim=log"));
  EXPECT_FALSE(documented("planted:stale-follower"));
}

TEST_F(Program, FuzzesMemoryAndHolds) {
  const Ran ran = run("fuzz memory --seed 1 --runs 20");
  EXPECT_EQ(ran.exit_code, 0) << ran.output;
  const std::string again =
      "Again: causalcheck fuzz memory --seed 1 --runs 20 --clients 3 --events 100 --topics 1 "
      "--pipeline 1 --strategy rare-paths\n";
  EXPECT_THAT(ran.output, StartsWith(again));
  EXPECT_THAT(ran.output, testing::EndsWith(again));
  EXPECT_THAT(ran.output, HasSubstr("memory: holds\n"));
}

TEST_F(Program, FuzzesFilesAndSqlite) {
  for (const std::string backend : {"fs", "sqlite", "'fs?reads=feed'", "'sqlite?reads=feed'"}) {
    const Ran ran = run("fuzz " + backend + " --seed 1 --runs 3 --topics 2");
    EXPECT_EQ(ran.exit_code, 0) << ran.output;
  }
}

TEST_F(Program, FindsThePlantedBugAndReplaysItByteForByte) {
  const Ran found = run("fuzz planted:stale-follower --seed 7 --runs 50");
  EXPECT_EQ(found.exit_code, 1) << found.output;
  EXPECT_THAT(found.output, HasSubstr("read-your-writes breaks"));
  EXPECT_THAT(found.output,
              HasSubstr("Again: causalcheck replay causalcheck-out/planted_stale-fol"));
  EXPECT_TRUE(fs::remove(folder_ / "causalcheck-out/.gitignore"));
  const fs::path artifact = fs::directory_iterator(folder_ / "causalcheck-out")->path();
  for (const char* file : {"report.txt", "history.jsonl", "plan.json"}) {
    EXPECT_TRUE(fs::exists(artifact / file)) << file;
  }
  for (const std::string file : {"", "/plan.json", "/history.jsonl"}) {
    const Ran again = run("replay '" + artifact.string() + file + "' --times 3");
    EXPECT_EQ(again.exit_code, 1) << again.output;
    EXPECT_THAT(again.output, StartsWith("replay: identical history, byte for byte (3 of 3)"));
  }
}

TEST_F(Program, GivesTheGradeOfAReplayAsJson) {
  (void)run("fuzz planted:stale-follower --seed 7 --events 20 --shrink-time 0");
  const std::string artifact = "causalcheck-out/planted_stale-follower-7";
  const Ran again = run("replay " + artifact + " --times 2 --json");
  EXPECT_EQ(again.exit_code, 1) << again.output;
  const auto json = nlohmann::json::parse(again.output);
  EXPECT_EQ(json.at("verdict"), "breaks");
  EXPECT_EQ(json.at("replay"), nlohmann::json::parse(R"({"grade": "identical history", "tries": 2,
                                   "identical": 2, "same_violation": 2,
                                   "other_violation": 0, "passed": false,
                                   "problem": "it failed again"})"));
  // Another seed's history beside the plan: neither its bytes nor what breaks in it come again.
  (void)run("fuzz memory --seed 8 --history " + artifact + "/history.jsonl");
  const auto other = nlohmann::json::parse(run("replay " + artifact + " --json").output);
  EXPECT_EQ(other.at("replay").at("grade"), "not reproduced");
  EXPECT_EQ(other.at("replay").at("other_violation"), 1);
  fs::remove(folder_ / (artifact + "/history.jsonl"));
  const auto alone = nlohmann::json::parse(run("replay " + artifact + " --json").output);
  EXPECT_EQ(alone.at("replay"),
            nlohmann::json::parse(R"({"grade": "nothing to compare with", "tries": 1,
                                      "passed": false, "problem": "it failed again"})"));
}

TEST_F(Program, NeverAccusesTheLegalTwin) {
  const Ran ran = run("fuzz planted:stale-follower/twin --seed 7 --runs 200");
  EXPECT_EQ(ran.exit_code, 0) << ran.output;
}

TEST_F(Program, RefusesToReplayAPlanThatWasChanged) {
  (void)run("fuzz planted:stale-follower --seed 7 --runs 50");
  EXPECT_TRUE(fs::remove(folder_ / "causalcheck-out/.gitignore"));
  const fs::path artifact = fs::directory_iterator(folder_ / "causalcheck-out")->path();
  (void)run_in_shell("sed -i 's/\"events\": *100/\"events\":99/' '" + artifact.string() +
                     "/plan.json'");
  const Ran again = run("replay '" + artifact.string() + "/plan.json'");
  EXPECT_EQ(again.exit_code, 3);
  EXPECT_THAT(again.output, HasSubstr("it was changed"));
}

TEST_F(Program, ChecksAHistoryWithoutAHeader) {
  write("chat.jsonl", kAnswerFirst);
  const Ran ran = run("check chat.jsonl --reads feed");
  EXPECT_EQ(ran.exit_code, 1);
  EXPECT_THAT(ran.output, HasSubstr("A observed C2, whose author had observed B1, before B1"));
  EXPECT_THAT(ran.output, HasSubstr("P3 C2 < B1"));
}

TEST_F(Program, ReadsAHistoryFromStandardInput) {
  write("chat.jsonl", kAnswerFirst);
  EXPECT_EQ(run("check - --reads feed < chat.jsonl").exit_code, 1);
}

TEST_F(Program, PrintsTheVerdictAsJson) {
  write("chat.jsonl", kAnswerFirst);
  const Ran ran = run("check chat.jsonl --reads feed --json");
  const auto json = nlohmann::json::parse(ran.output);
  EXPECT_EQ(json["verdict"], "breaks");
  EXPECT_EQ(json["guarantees"]["causal"]["verdict"], "breaks");
  EXPECT_EQ(json["guarantees"]["causal"]["witness"]["chain"].size(), 2U);
  EXPECT_EQ(json["guarantees"]["real-time"]["verdict"], "n/a");
  EXPECT_FALSE(json["guarantees"]["real-time"]["why"].get<std::string>().empty());
  EXPECT_EQ(json["violations"].size(), 2U);
}

TEST_F(Program, PrintsACampaignAsOneJsonObject) {
  const Ran ran = run("fuzz memory --seed 1 --runs 5 --json", "2>/dev/null");
  const auto json = nlohmann::json::parse(ran.output);
  EXPECT_EQ(json["verdict"], "holds");
  EXPECT_EQ(json["counts"]["runs"], 5);
}

TEST_F(Program, WritesAJunitFileAndAnnotatesOnGitHub) {
  const std::string fuzz = "fuzz planted:stale-follower --seed 7 --events 20 --junit result.xml";
  const Ran at_home = run(fuzz);
  EXPECT_EQ(at_home.exit_code, 1) << at_home.output;
  EXPECT_THAT(at_home.output, testing::Not(HasSubstr("::error")));
  const std::string xml = read("result.xml");
  EXPECT_THAT(xml, HasSubstr("<testcase classname=\"planted:stale-follower\" name=\"causal\""));
  EXPECT_THAT(xml, HasSubstr("Again: causalcheck replay causalcheck-out/planted_stale-follower-7"));
  const Ran on_github = run_in_shell("cd '" + folder_.path() + "' && GITHUB_ACTIONS=true '" +
                                     CAUSALCHECK_PROGRAM "' " + fuzz + " 2>&1");
  EXPECT_THAT(on_github.output,
              HasSubstr("\n::error title=planted%3Astale-follower%3A read-your-writes breaks::"));
}

TEST_F(Program, AnnotatesEventByEvent) {
  write("chat.jsonl", kAnswerFirst);
  const Ran ran = run("explain --annotate chat.jsonl --reads feed");
  EXPECT_THAT(ran.output, HasSubstr("grounding  C2 = 5"));
  EXPECT_THAT(ran.output, HasSubstr("clause     P3 C2 < B1  (5 < 1 is FALSE)"));
  const Ran full = run("explain --full chat.jsonl --reads feed");
  EXPECT_GT(full.output.size(), ran.output.size());
}

TEST_F(Program, ShardsCoverEverySeedOnce) {
  std::uint64_t runs = 0;
  for (const std::string shard : {"1/3", "2/3", "3/3"}) {
    const Ran ran = run("fuzz memory --seeds 1..10 --json --shard " + shard, "2>/dev/null");
    runs += nlohmann::json::parse(ran.output)["counts"]["runs"].get<std::uint64_t>();
  }
  EXPECT_EQ(runs, 10U);
}

TEST_F(Program, ListsTheBackends) {
  const Ran ran = run("backends");
  EXPECT_EQ(ran.exit_code, 0);
  for (const char* name : {"memory", "fs", "sqlite"}) EXPECT_THAT(ran.output, HasSubstr(name));
}

TEST_F(Program, WritesANewAdapterWhereNothingIs) {
  const Ran ran = run("new-adapter my-store");
  EXPECT_EQ(ran.exit_code, 0) << ran.output;
  EXPECT_THAT(read("my-store/my_store.cc"), HasSubstr("MyStore::create_if_absent"));
  EXPECT_THAT(read("my-store/CMakeLists.txt"), testing::Not(HasSubstr("@")));
  EXPECT_THAT(read("my-store/my_store.cc"), testing::Not(HasSubstr("using ")))
      << "the store may be called as something of ours: time, result";
  EXPECT_EQ(run("new-adapter my-store").exit_code, 3);
  EXPECT_THAT(run("new-adapter my-store").output, HasSubstr("my-store already exists"));
}

// From an empty folder, by a user who has nothing in the PATH.
TEST_F(Program, WhatIsPrintedAfterANewAdapterWorksAsItIsTyped) {
  for (const std::string language : {"python", "node"}) {
    const std::string interpreter = language == "python" ? "python3" : language;
    if (run_in_shell("command -v " + interpreter).exit_code != 0) continue;
    const std::string kind = language == "python" ? "keys" : "log";
    const Ran made = run("new-adapter my-store --dir 'my " + language + "' --language " + language +
                         " --kind " + kind);
    ASSERT_EQ(made.exit_code, 0) << made.output;
    std::string typed = made.output.substr(made.output.find("\nNow:\n") + 6);
    typed.replace(typed.find("--time 10s"), 10, "--seed 1 --runs 20 ");
    const Ran ran = run_in_shell("cd '" + folder_.path() + "' && { set -e\n" + typed + "} 2>&1");
    EXPECT_EQ(ran.exit_code, 0) << typed << "\n" << ran.output;
    EXPECT_THAT(ran.output,
                HasSubstr("_adapter." + std::string(language == "node" ? "js" : "py") + ": holds"));
  }
}

// An adapter is called after what it adapts, and has to import that.
TEST_F(Program, ASkeletonInPythonDoesNotHideTheLibraryItIsNamedAfter) {
  const Ran made = run("new-adapter json --language python");
  EXPECT_EQ(made.exit_code, 0) << made.output;
  if (run_in_shell("python3 --version").exit_code != 0) GTEST_SKIP() << "no python3";
  const Ran fuzz = run("fuzz 'exec:python3 json/json_adapter.py' --seed 1 --runs 1");
  EXPECT_EQ(fuzz.exit_code, 0) << fuzz.output;
}

// `node --test` takes store_test.js for a test, and it would wait for its input for ever.
TEST_F(Program, ASkeletonInNodeIsNeverTakenForATest) {
  const Ran made = run("new-adapter store-test --language node");
  EXPECT_THAT(made.output, HasSubstr("store-test/store_test_adapter.js"));
}

TEST_F(Program, MakesTheFolderOfAFileStore) {
  EXPECT_EQ(run("fuzz fs:new --seed 1").exit_code, 0);
  EXPECT_TRUE(fs::is_directory(folder_ / "new"));
}

TEST_F(Program, SaysWhereAPlanIsNoJsonAndThatAPlanIsNoHistory) {
  ASSERT_EQ(run("fuzz planted:stale-follower --seed 7 --events 20 --shrink-time 0").exit_code, 1);
  EXPECT_THAT(run("replay causalcheck-out").output,
              HasSubstr("name one of them, as causalcheck-out/planted_stale-follower-7"));
  const std::string plan = "causalcheck-out/planted_stale-follower-7/plan.json";
  EXPECT_THAT(run("check " + plan, "2>&1").output, HasSubstr("is a plan, not a history"));
  write("comma.json", "{\n\"format\": 1,,\n}");
  EXPECT_THAT(run("replay comma.json", "2>&1").output,
              HasSubstr("comma.json: line 2, column 13: "));
}

// What CI finds of an earlier run must not stand for this one.
TEST_F(Program, WritesTheJunitFileAlsoOfABackendThatDoesNotStart) {
  write("result.xml", "<testsuites/>");
  EXPECT_EQ(run("fuzz fs:/no/such/folder --junit result.xml").exit_code, 4);
  EXPECT_THAT(read("result.xml"), HasSubstr("errors=\"1\""));
}

TEST_F(Program, ExaminesAnAdapter) {
  const Ran held = run("doctor memory --json");
  EXPECT_EQ(held.exit_code, 0);
  const auto json = nlohmann::json::parse(held.output);
  EXPECT_EQ(json["failed"], 0);
  EXPECT_GE(json["checks"].size(), 32U);
  const Ran failed = run("doctor planted:stale-follower --check readers-never-go-back");
  EXPECT_EQ(failed.exit_code, 1);
  for (const char* part :
       {"FAILED", "expected  during concurrent writes", "came      A, ", "usually   reads"}) {
    EXPECT_THAT(failed.output, HasSubstr(part));
  }
}

TEST_F(Program, TurnsBadInputIntoOneLineAndItsExitCode) {
  struct Case {
    const char* arguments;
    int exit_code;
    const char* says;
  };
  write("line.jsonl", "{\"client\":\"A\",\"op\":\"write\"}\n");
  for (const Case& bad : {
           Case{"fuzz nosuch", 3, "unknown backend 'nosuch'"},
           Case{"fuzz 'memory?speed=fast'", 3, "there is no setting 'speed'"},
           Case{"fuzz memory --seed abc", 3, "--seed takes a whole number"},
           Case{"fuzz memory --seeds 9..1", 3, "--seeds takes a range"},
           Case{"fuzz memory --runs -3", 3, "--runs takes a whole number from 1 to"},
           Case{"fuzz memory --faults light,crash", 3, "does not support crash"},
           Case{"fuzz memory --time soon", 3, "a time is a number with a unit"},
           Case{"fuzz memory --clients 0", 3, "clients must be from 1"},
           Case{"fuzz memory --claim truth", 3, "no guarantee is called \"truth\""},
           Case{"fuzz memory --shard 3/2", 3, "--shard takes I/N"},
           Case{"fuzz memory --known line.jsonl", 3, "line 1: it has to begin with a fingerprint"},
           Case{"fuzz fs:/no/such/folder", 4, "/no/such/folder"},
           Case{"fuzz memory --sed 4", 3, "unknown option '--sed'; did you mean '--seed'?"},
           Case{"fuzz exec:python3 a.py b", 3, "Quote the command: 'exec:python3 a.py b'"},
           Case{"check /no/such/file", 3, "/no/such/file"},
           Case{"check line.jsonl", 3, "line 1"},
           Case{"check line.jsonl --reads often", 3, "--reads knows latest and feed"},
           Case{"replay /no/such/file", 3, "/no/such/file"},
           Case{"doctor", 3, "name a backend to examine"},
           Case{"doctor memory --check pulse", 3, "there is no check \"pulse\""},
           Case{"new-adapter Store", 3, "an adapter's name is"},
           Case{"new-adapter ../x", 3, "an adapter's name is"},
           Case{"new-adapter store --language cobol", 3, "--language knows"},
           Case{"new-adapter store --kind key", 3, "did you mean \"keys\"?"},
           Case{"", 3, "--help"},
           Case{"frobnicate", 3, "unknown command 'frobnicate'. The commands are backends, "},
           Case{"fuz memory", 3, "unknown command 'fuz'; did you mean 'fuzz'? The commands are "},
           Case{"shrink", 3, "unknown command 'shrink'. The commands are "},
           Case{"fuzz memory --clients many", 3, "--clients = many: a whole number is expected"},
           Case{"serve memory --port 99999", 3, "not in range 0 to 65535"},
           Case{"report line.jsonl -o /no/such/folder/x.html", 3, "--output: cannot write"},
           Case{"report line.jsonl --svg /no/such/folder/x.svg", 3, "--svg: cannot write"},
           Case{"export line.jsonl -o /no/such/folder/x.log", 3, "--output: cannot write"},
           Case{"repaly x", 3, "did you mean 'replay'?"},
           Case{"new memory", 3, "did you mean 'new-adapter'?"},
           Case{"--verson", 3, "unknown option '--verson'; did you mean '--version'?"},
           Case{"new-adapter -x", 3, "unknown option '-x'"},
           Case{"fuzz memroy", 3, "did you mean 'memory'?"},
           Case{"doctor memory --check payload", 3, "did you mean \"payloads\"?"},
           Case{"fuzz memory --html -", 3, "--html: a folder is needed, and '-' is none"},
           Case{"fuzz memory --claim ''", 3, "--claim: name a guarantee"},
       }) {
    const Ran ran = run(bad.arguments);
    EXPECT_EQ(ran.exit_code, bad.exit_code) << bad.arguments << "\n" << ran.output;
    EXPECT_THAT(ran.output, HasSubstr(bad.says)) << bad.arguments;
    EXPECT_THAT(ran.output, StartsWith("causalcheck: ")) << bad.arguments;
  }
}

TEST_F(Program, SaysSoWhenTheResultsCannotBeWritten) {
  const Ran ran = run("backends", "2>&1 >/dev/full");
  EXPECT_EQ(ran.exit_code, 5);
  EXPECT_THAT(ran.output, HasSubstr("could not write the results"));
}

TEST_F(Program, LeavesNoArtifactWhereItMayNotWrite) {
  write("file", "");
  const Ran ran = run("fuzz planted:stale-follower --seed 7 --runs 50 --out file/below");
  EXPECT_EQ(ran.exit_code, 3) << ran.output;
  EXPECT_EQ(read("file"), "");
}

TEST_F(Program, SaysBeforeTheCampaignWhatCannotBeWrittenAfterIt) {
  write("file", "");
  fs::create_directory(folder_ / "folder");
  for (const char* output :
       {"--junit /no/such/folder/x.xml", "--junit folder", "--junit file/x.xml",
        "--history /no/such/folder/x.jsonl", "--html file", "--html file/below", "--out file",
        "--corpus file/below"}) {
    const Ran ran = run(std::string("fuzz memory --seed 1 --json ") + output, "2>&1 >/dev/null");
    const std::string flag(output, std::string_view(output).find(' '));
    EXPECT_EQ(ran.exit_code, 3) << output << "\n" << ran.output;
    EXPECT_THAT(ran.output, StartsWith("causalcheck: " + flag + ": cannot ")) << output;
    EXPECT_EQ(std::count(ran.output.begin(), ran.output.end(), '\n'), 1) << ran.output;
  }
  EXPECT_EQ(run("fuzz memory --seed 1 --html folder/deeper/still --junit /dev/null").exit_code, 0);
}

// A disk that is full at the end takes nothing from what was found.
TEST_F(Program, TellsWhatWasFoundWhereItCannotBeWritten) {
  const std::string found = "fuzz planted:stale-follower --seed 7 --events 20 --shrink-time 0 ";
  for (const std::string flag : {"--junit", "--history"}) {
    const Ran breaks = run(found + flag + " /dev/full");
    EXPECT_EQ(breaks.exit_code, 1) << breaks.output;
    EXPECT_THAT(breaks.output, HasSubstr("read-your-writes breaks: "));
    EXPECT_THAT(breaks.output, HasSubstr("causalcheck: " + flag + ": cannot write /dev/full"));
    const Ran holds = run("fuzz memory --seed 1 " + flag + " /dev/full");
    EXPECT_EQ(holds.exit_code, 5) << holds.output;
    EXPECT_THAT(holds.output, HasSubstr("memory: holds"));
    EXPECT_THAT(holds.output, HasSubstr("causalcheck: " + flag + ": cannot write /dev/full"));
  }
}

TEST_F(Program, PrintsOneJsonObjectAlsoWhereThereIsNoVerdict) {
  const auto no_backend = run("fuzz fs:/no/such/folder --json", "2>/dev/null");
  EXPECT_EQ(no_backend.exit_code, 4);
  EXPECT_THAT(nlohmann::json::parse(no_backend.output).at("error").at("text"),
              HasSubstr("/no/such/folder"));
  // It says hello, and then something that does not fit.
  write("child.sh",
        "read line\necho '{\"id\":1,\"outcome\":\"ok\",\"protocol\":1}'\nread line\n"
        "echo astray\nsleep 100\n");
  const auto astray = run("fuzz 'exec:sh child.sh' --runs 3 --json", "2>/dev/null");
  EXPECT_EQ(astray.exit_code, 4);
  const auto json = nlohmann::json::parse(astray.output);
  EXPECT_EQ(json.at("verdict"), "unknown");
  EXPECT_THAT(json.at("error").at("text"), HasSubstr("the line: astray"));
  EXPECT_EQ(json.at("guarantees").at("causal").at("why"), "nothing was checked");
}

// What may befall it is asked of the backend that then runs: no second server is started for it.
TEST_F(Program, StartsWhatItFuzzesOnce) {
  write("child.sh", "echo started >> starts\nexec '" CAUSALCHECK_PROGRAM "' child memory\n");
  const Ran ran = run("fuzz 'exec:sh child.sh' --seed 1 --faults light");
  EXPECT_NE(ran.exit_code, 4) << ran.output;
  EXPECT_EQ(read("starts"), "started\n");
}

TEST_F(Program, TakesAnArtifactFolderWhereAHistoryIsMeant) {
  ASSERT_EQ(run("fuzz planted:stale-follower --seed 7 --out kept").exit_code, 1);
  const std::string artifact = "kept/planted_stale-follower-7";
  EXPECT_EQ(run("check " + artifact).output, run("check " + artifact + "/history.jsonl").output);
  const std::string whole = run("explain " + artifact + "/history.jsonl").output;
  const std::string shrunk = run("explain " + artifact + "/shrunk").output;
  ASSERT_NE(whole, shrunk);
  const Ran both = run("explain " + artifact + "/");
  EXPECT_EQ(both.exit_code, 1);
  EXPECT_THAT(both.output, StartsWith(artifact + "/shrunk/history.jsonl, shrunk (as recorded: "));
  EXPECT_THAT(both.output, testing::EndsWith(shrunk));
  // One that hardly ever fails again is not what one wants to look at first.
  write(artifact + "/shrunk/replays.json", "{\"fails\": 1, \"tries\": 10}\n");
  const Ran doubtful = run("explain " + artifact);
  EXPECT_THAT(doubtful.output, StartsWith(artifact + "/history.jsonl, as recorded (shrunk, failed "
                                                     "again in 1 of 10 replays: "));
  EXPECT_THAT(doubtful.output, testing::EndsWith(whole));
  ASSERT_EQ(run("report " + artifact).exit_code, 1);
  EXPECT_THAT(read(artifact + "/report.html"), HasSubstr("shrunk, failed again in 1 of 10"));
}

TEST_F(Program, KeepsWhatItFoundWhenInterrupted) {
  // It listens to signals before it tells of its progress, and what comes sooner is lost: the shell
  // lets a program in the background ignore it.
  const std::string progress = folder_ / "progress";
  const Ran ran = run("fuzz memory --time 120s 2>progress & while kill -0 $! && ! test -s '" +
                      progress + "'; do sleep 0.1; done; kill -INT $!; wait $!");
  EXPECT_THAT(ran.output, HasSubstr("interrupted, what was found is kept"));
}

// The whole of it, with its bars, is a step of scripts/nightly.
TEST_F(Program, ProvesItsPowerOnPlantedBugs) {
  const Ran ran = run("selftest --starts 2 --shrinks 1 --quick --runs 50 --json", "2>/dev/null");
  const auto result = nlohmann::json::parse(ran.output);
  EXPECT_EQ(ran.exit_code, result["passes"] == true ? 0 : 1);
  EXPECT_GE(result["bugs"].size(), 34U);
  for (const auto& row : result["bugs"]) {
    SCOPED_TRACE(row.dump(2));
    EXPECT_EQ(row["found"]["found_from"], 2);
    EXPECT_GT(row["found"]["shrunk_events"], 0);
    EXPECT_LE(row["found"]["shrunk_events"], 8);
    EXPECT_GT(row["found"]["acted"], 0);
    EXPECT_EQ(row["rare"]["found_from"], 2);
    EXPECT_LE(row["rare"]["shrunk_events"], 8);
    EXPECT_GT(row["rare"]["acted"], 0);
    EXPECT_LT(row["rare"]["acted_share"], 0.02);
    EXPECT_EQ(row["rare"]["acted_in_one_run_max"], 1);
    EXPECT_EQ(row["twin"]["runs"], 50);
    EXPECT_EQ(row["twin"]["accused"], 0);
  }
}

TEST_F(Program, ProvesItsPowerOnOnePlantedBug) {
  const Ran ran = run("selftest --only two-winners --starts 2 --runs 10 --jobs 1", "2>/dev/null");
  EXPECT_EQ(ran.exit_code, 0) << ran.output;
  EXPECT_THAT(ran.output,
              HasSubstr("| `two-winners` | none | 2 of 2 | no-lost-writes 2, identity 2 |"));
  EXPECT_THAT(ran.output, HasSubstr("| `two-winners/rare` | none | 2 of 2 |"));
  EXPECT_THAT(ran.output, HasSubstr("1 of 1 planted bugs pass.\n"));
  // With the options that the table names, `fuzz` finds it as well.
  const Ran swap = run("selftest --only fifo-swap --starts 1 --shrinks 0 --runs 10", "2>/dev/null");
  EXPECT_THAT(swap.output, HasSubstr("| `fifo-swap` | `--pipeline 3` | 1 of 1 |"));
  EXPECT_EQ(run("fuzz planted:fifo-swap --pipeline 3 --seed 1 --runs 100").exit_code, 1);
  const Ran unknown = run("selftest --only two-losers");
  EXPECT_EQ(unknown.exit_code, 3);
  EXPECT_THAT(unknown.output,
              HasSubstr("no planted bug \"two-losers\"; known are ack-before-durable, "));
  for (const std::string backend : {"planted:hole?slots=none", "flake:retry?slots=none"}) {
    const Ran refused = run("fuzz '" + backend + "' --seed 1");
    EXPECT_EQ(refused.exit_code, 3) << backend;
    EXPECT_THAT(refused.output, HasSubstr("there is no setting 'slots'; it has none"));
  }
}

TEST_F(Program, HelpTeaches) {
  for (const std::string command :
       {"", "fuzz ", "check ", "explain ", "replay ", "backends ", "clocks ", "doctor ", "export ",
        "new-adapter ", "scenario ", "selftest "}) {
    const Ran ran = run(command + "--help");
    EXPECT_EQ(ran.exit_code, 0);
    EXPECT_THAT(ran.output, HasSubstr("Usage: causalcheck"));
  }
}

}  // namespace
}  // namespace causalcheck
