#include "harness/sync/shrink.h"

#include <algorithm>
#include <utility>

#include "harness/shrink/scripts/drop_elements.h"

namespace causalcheck::documents {
namespace {

Plan without_steps(Plan plan, std::size_t first, std::size_t count) {
  const auto begin = plan.steps.begin() + static_cast<std::ptrdiff_t>(first);
  plan.steps.erase(begin, begin + static_cast<std::ptrdiff_t>(count));
  return plan;
}

/// `plan` in which `heir` does what `gone` did.
Plan without_replica(Plan plan, std::size_t gone, std::size_t heir) {
  const auto rename = [&](std::size_t& replica) {
    if (replica == gone) replica = heir;
    if (replica > gone) --replica;
  };
  for (std::vector<Step>* const steps : {&plan.steps, &plan.ending}) {
    for (Step& step : *steps) {
      if (has_replica(step.act)) rename(step.replica);
      if (step.peer) rename(*step.peer);
    }
  }
  --plan.replicas;
  std::erase_if(plan.steps, [](const Step& step) { return step.peer == step.replica; });
  // After the final sync any peer will do.
  for (Step& step : plan.ending) {
    if (step.peer == step.replica) step.peer = (step.replica + 1) % plan.replicas;
  }
  return plan;
}

/// Steps that ask for less than `step`.
std::vector<Step> plainer_than(const Step& step) {
  std::vector<Step> steps;
  if (step.partly) steps.emplace_back(step).partly.reset();
  if (step.refused) steps.emplace_back(step).refused = false;
  if (step.act == Act::kCrash) steps.emplace_back(step).act = Act::kRestart;
  if (reopens(step.act) && step.ms > 0) steps.emplace_back(step).ms = 0;
  if (step.act == Act::kRestart) steps.push_back({.act = Act::kFlush, .replica = step.replica});
  if (step.act == Act::kMove) {
    steps.push_back({.act = Act::kDelete, .replica = step.replica, .which = step.which});
  }
  if (step.during) steps.emplace_back(step).during.reset();
  if (step.during.value_or(0) > 0) steps.emplace_back(step).during = 0;
  if (step.more) steps.emplace_back(step).more = false;
  if (step.makes && step.makes != Shape::kText) steps.emplace_back(step).makes.reset();
  if (step.length > 1) steps.emplace_back(step).length = 1;
  if (step.astral) steps.emplace_back(step).astral = false;
  if (step.act == Act::kIncrement && step.by != 1) steps.emplace_back(step).by = 1;
  for (std::size_t small = 0; small < 2; ++small) {
    if (step.which > small) steps.emplace_back(step).which = small;
    if (step.at > small) steps.emplace_back(step).at = small;
  }
  return steps;
}

class PlanShrinker {
 public:
  PlanShrinker(Engine& engine, const Run& failing, const std::function<bool(const Run&)>& may_go_on)
      : engine_(engine), failing_(failing), may_go_on_(may_go_on), best_(failing) {}

  Run run() && {
    const auto size = [this] { return stopped_ ? 0 : best_.plan.steps.size(); };
    if (!failing_.report.findings.empty()) follow_the_finding();
    for (Plan before; before != best_.plan && !stopped_;) {
      before = best_.plan;
      drop_stretches(size, [this](std::size_t first, std::size_t count) {
        adopts(without_steps(best_.plan, first, count));
      });
      drop_ending();
      drop_replicas();
      simplify_steps();
      if (before != best_.plan) continue;
      drop_a_pair(size, [this](std::size_t first, std::size_t second) {
        return adopts(without_steps(without_steps(best_.plan, second, 1), first, 1));
      });
    }
    return std::move(best_);
  }

 private:
  std::size_t size() const { return best_.plan.steps.size(); }

  bool adopts(const Plan& plan) {
    // Where the engine has luck of its own, a plan that failed once by chance is no gain.
    Run run;
    for (int times = engine_.abilities().deterministic ? 1 : 2; times > 0; --times) {
      stopped_ = stopped_ || !may_go_on_(best_);
      if (stopped_) return false;
      run = run_plan(engine_, plan);
      if (!fails_like(run, failing_)) return false;
    }
    best_ = std::move(run);
    return true;
  }

  /// A real engine makes few runs a second, so the likeliest cuts come first: what follows the
  /// finding, writes to other keys, and whole kinds of steps, beginning with the slowest.
  void follow_the_finding() {
    const Finding& finding = failing_.report.findings.front();
    drop_events([&](const Event&, std::size_t at) { return at > finding.event; });
    const Finding now = *best_.report.finding_of(finding.guarantee);
    drop_events([&](const Event& event, std::size_t) {
      return is_write(event.act) && event.entry.key != now.key && event.entry.key != now.other_key;
    });
    if (!now.path.empty()) {
      drop_events([&](const Event& event, std::size_t) {
        const std::string& top = event.path.empty() ? event.entry.key : event.path.front();
        return is_write(event.act) && top != now.path.front();
      });
    }
    for (const Act act : {Act::kRestart, Act::kCrash, Act::kFlush, Act::kWait, Act::kSync}) {
      drop_events([&](const Event& event, std::size_t) { return event.act == act; });
    }
  }

  void drop_events(const std::function<bool(const Event&, std::size_t)>& goes) {
    Plan plan = best_.plan;
    plan.steps.clear();
    plan.ending.clear();
    std::vector<Step>* steps = &plan.steps;
    for (std::size_t at = 0; at < best_.taken.size(); ++at) {
      const Event& event = best_.history.events[at];
      if (event.act == Act::kQuiet) {
        steps = &plan.ending;
      } else if (event.part != Part::kEnd && !goes(event, at)) {
        steps->push_back(best_.taken[at]);
      }
    }
    if (plan != best_.plan) adopts(plan);
  }

  void drop_ending() {
    for (std::size_t at = best_.plan.ending.size(); at-- > 0;) {
      Plan plan = best_.plan;
      plan.ending.erase(plan.ending.begin() + static_cast<std::ptrdiff_t>(at));
      adopts(plan);
    }
  }

  void drop_replicas() {
    for (std::size_t gone = best_.plan.replicas - 1; gone > 0 && best_.plan.replicas > 2; --gone) {
      for (std::size_t heir = 0; heir < gone; ++heir) {
        if (adopts(without_replica(best_.plan, gone, heir))) break;
      }
    }
  }

  void simplify_steps() {
    for (std::size_t at = 0; at < size() && !stopped_; ++at) {
      for (const Step& step : plainer_than(best_.plan.steps[at])) {
        Plan plan = best_.plan;
        plan.steps[at] = step;
        if (adopts(plan)) break;
      }
    }
  }

  Engine& engine_;
  const Run& failing_;
  const std::function<bool(const Run&)>& may_go_on_;
  Run best_;
  bool stopped_ = false;
};

}  // namespace

Run shrink(Engine& engine, const Run& failing, const std::function<bool(const Run&)>& may_go_on) {
  return PlanShrinker(engine, failing, may_go_on).run();
}

}  // namespace causalcheck::documents
