// The judge against its slow mirror, on runs of right and wrong engines in which views are spoilt.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>

#include "fixtures/sync/sync_bugs.h"
#include "harness/sync/files.h"
#include "harness/sync/run.h"
#include "harness/workload/plan/choices.h"
#include "tests/documents/literal_judge.h"

namespace causalcheck::documents {
namespace {

/// Gives everybody two items, and turns all writes into moves.
void quarrel_over_places(Plan& plan, bool has_server) {
  std::vector<Step> steps(2, {Act::kInsert});
  for (std::size_t replica = has_server ? 0 : 1; replica < plan.replicas; ++replica) {
    steps.push_back({Act::kSync, replica});
    if (!has_server) steps.back().peer = 0;
  }
  for (const Step& step : plan.steps) {
    const Step move{Act::kMove, step.replica, {}, step.which, step.at};
    steps.push_back(is_write(step.act) ? move : step);
  }
  plan.steps = steps;
}

void spoil_a_view(History& history, Choices& luck) {
  const auto below = [&](std::size_t n) { return luck.next(static_cast<std::uint32_t>(n)); };
  std::vector<View*> views;
  for (Event& event : history.events) {
    for (Shown& shown : event.shows) views.push_back(&shown.view);
  }
  View& view = *views[below(views.size())];
  const std::uint32_t how = view.empty() ? 0 : luck.next(4);
  const std::uint32_t at = below(view.size());
  if (how == 0) view = *views[below(views.size())];
  if (how == 1) view.erase(view.begin() + at);
  if (how == 2) view.push_back(view[at]);
  if (how == 3) std::swap(view[at], view.back());
  if (history.shape != Shape::kList) std::sort(view.begin(), view.end());
}

/// Makes some syncs parts of overlapped ones, with an earlier view on the way, and lets some writes
/// race.
void add_overlaps(History& history, Choices& luck) {
  std::vector<View> earlier;
  for (Event& event : history.events) {
    if (event.act == Act::kSync && luck.chance(200)) event.part = Part::kEnd;
    for (Shown& shown : event.shows) {
      earlier.push_back(shown.view);
      if (event.act == Act::kSync && luck.chance(300))
        shown.published = {earlier[luck.next(static_cast<std::uint32_t>(earlier.size()))]};
    }
    if (!is_write(event.act) || event.refused || !luck.chance(200)) continue;
    event.during_sync = true;
    event.failed = luck.chance(300);
    event.shows.clear();
  }
}

TEST(DocumentAgreement, BothJudgesSeeEachGuaranteeBreakAtTheSameEvent) {
  const char* const asked = std::getenv("CAUSALCHECK_AGREEMENT_RUNS");
  const std::uint64_t runs = asked == nullptr ? 1000 : std::stoull(asked);
  // Texts and nested documents are checked as flat containers, and counters by their sums.
  std::vector<SyncBug> bugs = sync_bugs();
  std::erase_if(bugs, [](const SyncBug& bug) { return !bug.shapes.contains(Shape::kList); });
  std::set<Guarantee> broken;
  std::uint64_t held = 0;
  for (std::uint64_t seed = 1; seed <= runs; ++seed) {
    Choices luck(~seed);
    const SyncBug& bug = bugs[seed % bugs.size()];
    const auto engine = luck.chance(500) ? bug.make() : bug.make_twin();
    const Abilities& can = engine->abilities();
    Plan plan = draw_plan({.steps = 18, .faults = can.faults}, can, seed);
    plan.steps.resize(18);  // transactions add steps, and the slow judge is exponential in them
    if (plan.shape == Shape::kList && luck.chance(400)) quarrel_over_places(plan, can.has_server);
    History history = run_plan(*engine, plan).history;
    history.promises = {{}, luck.chance(500)};
    for (const Guarantee id : every<Guarantee>()) {
      if (luck.chance(600)) history.promises.claims.insert(id);
    }
    for (std::uint32_t times = luck.next(3); times > 0; --times) spoil_a_view(history, luck);
    if (luck.chance(300)) add_overlaps(history, luck);
    std::map<Guarantee, std::size_t> fast;
    for (const Finding& finding : judge(history).findings) {
      fast[finding.guarantee] = finding.event;
      broken.insert(finding.guarantee);
    }
    ASSERT_EQ(fast, literal_breaks(history)) << "seed " << seed << '\n' << history_text(history);
    if (fast.empty()) ++held;
  }
  EXPECT_EQ(names_in(broken), names_in(every<Guarantee>()));
  EXPECT_GT(held, runs / 5);
}

}  // namespace
}  // namespace causalcheck::documents
