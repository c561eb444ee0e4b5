// Runs of the reference engine, their files and their page.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "fixtures/sync/sync_bugs.h"
#include "harness/sync/campaign.h"
#include "harness/sync/explain.h"
#include "harness/sync/files.h"
#include "harness/sync/page.h"
#include "tests/scratch_folder.h"

namespace causalcheck::documents {
namespace {

using testing::HasSubstr;
using testing::Not;

TEST(DocumentRuns, ASavedPlanGivesTheSavedHistory) {
  const ScratchFolder folder;
  for (std::uint64_t seed = 1; seed <= 36; ++seed) {
    const std::vector<Shape> shapes = every<Shape>();
    const auto engine = reference_engine({shapes.begin(), shapes.end()}, seed > 18);
    const Abilities& can = engine->abilities();
    const auto run = run_plan(*engine, draw_plan({.faults = can.faults}, can, seed));
    folder.write("plan", plan_text(run.plan));
    folder.write("history", history_text(run.history));
    const Plan plan = load_plan(folder / "plan").value();
    EXPECT_EQ(plan, run.plan);
    EXPECT_TRUE(expect_runnable(plan, can));
    EXPECT_EQ(run_plan(*engine, plan).history, load_history(folder / "history").value());
  }
}

TEST(DocumentRuns, AnEngineWithEveryShapeAndNoEditsGetsNoCustomDocument) {
  const std::vector<Shape> shapes = every<Shape>();
  const Abilities can{.shapes = {shapes.begin(), shapes.end()}};
  std::set<Shape> drawn;
  for (std::uint64_t seed = 1; seed <= 36; ++seed) drawn.insert(draw_plan({}, can, seed).shape);
  EXPECT_EQ(drawn.size(), shapes.size() - 1);
  EXPECT_FALSE(drawn.contains(Shape::kCustom));
}

TEST(DocumentRuns, TheLongestPlanOfATextCanBeSaved) {
  const auto engine = reference_engine({Shape::kText}, false);
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    const Plan plan = draw_plan({.steps = kStepsMax - 100}, engine->abilities(), seed);
    EXPECT_EQ(parse_plan(plan_text(plan)).value(), plan);
  }
}

TEST(DocumentRuns, EachCheckOfWholeViewsIsTheFirstToFindItsPlantedBug) {
  const std::map<std::string, std::string> expected{
      {"order-after-load", "after a clean restart"},
      {"update-twice", "after receiving what it already had"},
      {"early-delete", "starts empty and gets all updates"},
      {"shallow-snapshot", "starts empty and gets a snapshot"},
      {"silent-delete", "but its change events turn"}};
  std::size_t hunted = 0;
  for (const SyncBug& bug : sync_bugs()) {
    if (!expected.contains(bug.name)) continue;
    ++hunted;
    const auto engine = bug.make();
    const auto twin = bug.make_twin();
    std::string first_findings;
    for (std::uint64_t seed = 1; seed <= 15; ++seed) {
      const Plan plan = draw_plan({}, engine->abilities(), seed);
      EXPECT_EQ(run_plan(*twin, plan).report.verdict, Verdict::kHolds) << bug.name;
      const auto run = run_plan(*engine, plan);
      if (run.report.findings.empty()) continue;
      const Finding& first = run.report.findings.front();
      first_findings += event_text(run.history.events[first.event], run.history) + ": " +
                        sentence(first, run.history) + '\n';
    }
    EXPECT_THAT(first_findings, HasSubstr(expected.at(bug.name)));
  }
  EXPECT_EQ(hunted, expected.size());
}

TEST(DocumentRuns, ClocksStayWithinTheBound) {
  const auto engine = reference_engine({Shape::kMap}, false);
  const Step back{.act = Act::kRestart, .ms = 40'000};
  const auto events = run_plan(*engine, {.steps = {back, back, back}}).history.events;
  EXPECT_EQ(events[0].ms + events[1].ms + events[2].ms, engine->abilities().clock_bound_ms);
}

TEST(DocumentRuns, AFaultThatNeverStruckIsNoProof) {
  const auto engine = reference_engine({Shape::kMap}, false);
  const auto run = run_plan(*engine, draw_plan({}, engine->abilities(), 1));
  Campaign calm(Faults{});
  Campaign asked(Faults{Fault::kCrash});
  calm.add(run);
  asked.add(run);
  EXPECT_EQ(calm.verdict(), Verdict::kHolds);
  EXPECT_EQ(asked.verdict(), Verdict::kUnknown);
}

TEST(DocumentFiles, WhatDoesNotFitIsRefusedWithItsPlace) {
  const ScratchFolder folder;
  const std::string head = R"({"sync_history":1,"document":"list","replicas":["A","B"]})"
                           "\n";
  std::string many;
  for (std::size_t at = 0; at <= kEventsMax; ++at) many += "{\"do\":\"wait\",\"ms\":1}\n";
  for (const auto& [lines, why] : std::vector<std::pair<std::string, std::string>>{
           {R"({"do":"flush","replica":"Z"})", R"(line 2: "replica" must be one of A, B)"},
           {R"({"do":"put","replica":"A"})", "something that a list can do"},
           {R"({"do":"sync","replica":"A","with":"A"})", "another replica"},
           {R"({"do":"sync","replica":"A","partyl":true,"shows":{"A":[]}})", "mean \"partly\""},
           {R"({"do":"quiet","shows":{"A":[]}})", R"("shows.B" must be a list, and is missing)"},
           {R"({"do":"insert","replica":"A","key":"x","at":1})", "an index in the list"},
           {R"({"do":"delete","replica":"A","key":"x"})", "that the replica showed"},
           {R"({"do":"quiet","shows":{"A":[],"B":[]}})"
            "\n{}",
            "line 3: it must be the end"},
           {"{\"do\":", "not JSON"},
           {many, "at most 2,048 events"}}) {
    folder.write("history", head + lines);
    EXPECT_THAT(load_history(folder / "history").error().text, HasSubstr(why));
  }
}

TEST(DocumentFiles, AreKnownByAMemberOfTheirFirstObject) {
  const ScratchFolder folder;
  const auto is_plan = [&](const std::string& text) {
    folder.write("file", text);
    return is_plan_file(folder / "file");
  };
  EXPECT_TRUE(is_plan("\xEF\xBB\xBF{\r\n \"steps\": [{\"a\":\"}\\\"\"}],\r\n \"sync_plan\" : 1,}"));
  EXPECT_FALSE(is_plan(R"({"topic":"sync_plan","config":{"sync_plan":1}})"));
  EXPECT_FALSE(is_plan("{}\n{\"sync_plan\":1}"));
  EXPECT_FALSE(is_plan(""));
}

TEST(DocumentPage, WhatAnEngineShowsStaysText) {
  const Event event{.act = Act::kRestart, .shows = {{0, {{"<img src=x>\x1B[2J"}}}}};
  const History history{Shape::kList, {}, {"<b>", "B"}, {event}};
  const std::string page = report_page({{"run", {{}, history, judge(history)}}}, "<i>", "");
  EXPECT_THAT(page, HasSubstr("class=\"entry wrong\">&lt;img"));
  for (const char* raw : {"<img", "<b>", "<i>", "\x1B"}) EXPECT_THAT(page, Not(HasSubstr(raw)));
  EXPECT_THAT(explain(history, judge(history), true), Not(HasSubstr("\x1B")));
}

}  // namespace
}  // namespace causalcheck::documents
