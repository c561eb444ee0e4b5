#include "harness/testing/plan_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <stdexcept>
#include <utility>

#include "checker/explain.h"
#include "checker/explain/counterexample.h"
#include "checker/model/table_offer.h"
#include "harness/run/run.h"
#include "harness/store/backend_powers.h"
#include "harness/store/offers_api.h"
#include "harness/store/parsed_offers.h"
#include "harness/support/current_exception.h"
#include "harness/support/text/words.h"
#include "harness/testing/table_plans.h"

namespace causalcheck {
namespace {

PlanRun run_on(Runner& runner, const Plan& plan) {
  RunResult result = runner.run(plan);
  if (result.failure) throw std::runtime_error(result.failure->text);
  PlanRun run{std::move(result.report), {}};
  if (run.report.verdict == Verdict::kBreaks) {
    run.text = !is_of_api(plan.script) ? explain_violations(run.report, runner.history())
                                       : failure_text(run.report, runner.history());
  }
  return run;
}

/// A script of all verbs in `offer`, with the seed and the sizes of `like`.
PlanRun run_script_like(const Plan& like, const TableOffer& offer, Runner& runner) {
  const PlanOptions options{.clients = like.clients,
                            .topics = like.topics,
                            .events = like.events,
                            .faults = like.faults,
                            .file_system = like.file_system};
  return run_on(runner, TablePlans(runner, offer).draw(options, like.seed));
}

}  // namespace

PlanRun run_plan(const BackendMaker& make, const Plan& plan) {
  Result<std::unique_ptr<Backend>> backend = with_standard_exceptions(make);
  if (!backend) throw std::runtime_error("the backend could not be made: " + backend.error().text);
  const OffersApi* const table = powers_of(**backend).api;
  Runner runner(*std::move(backend), RunnerOptions{});
  if (table == nullptr || !plan.script.empty() || plan.choices) return run_on(runner, plan);
  const TableOffer offer = offer_of(table);
  if (!offer.library.needs_cascades) return run_script_like(plan, offer, runner);
  PlanRun cascade = run_on(runner, plan);
  if (cascade.report.verdict == Verdict::kBreaks || runner.abandoned()) return cascade;
  PlanRun script = run_script_like(plan, offer, runner);
  return script.report.verdict == Verdict::kBreaks || script.report.cut_off ? script : cascade;
}

Plan drawn_plan(std::uint64_t seed, std::uint32_t clients, std::uint32_t topics,
                std::uint32_t events) {
  PlanOptions options;
  options.clients = clients;
  options.topics = topics;
  options.events = events;
  return draw_plan(options, seed);
}

std::vector<Plan> smaller_plans(const Plan& plan) {
  std::vector<Plan> smaller;
  const auto add = [&](std::uint32_t clients, std::uint32_t topics, std::uint32_t events) {
    if (clients == 0 || topics == 0 || events == 0) return;
    smaller.push_back(drawn_plan(plan.seed, clients, topics, events));
  };
  add(plan.clients, plan.topics, plan.events / 2);
  add(plan.clients - 1, plan.topics, plan.events);
  add(plan.clients, plan.topics - 1, plan.events);
  if (plan.events > 8) add(plan.clients, plan.topics, plan.events - plan.events / 8);
  add(plan.clients, plan.topics, plan.events - 1);
  return smaller;
}

std::string describe(const Plan& plan) {
  return fmt::format("seed {}: {} client{}, {} topic{}, {} event{}, {} scheduling", plan.seed,
                     plan.clients, plan.clients == 1 ? "" : "s", plan.topics,
                     plan.topics == 1 ? "" : "s", plan.events, plan.events == 1 ? "" : "s",
                     to_string(plan.strategy.kind));
}

PropertyExtent property_extent() {
  PropertyExtent extent;
  const auto take = [&](const char* name, std::optional<std::uint64_t>& into) {
    const char* value = std::getenv(name);
    if (value == nullptr || *value == '\0') return;
    const Attempt<std::uint64_t> number = parse_number(value, name);
    if (number) {
      into = *number;
    } else {
      extent.problem = number.error().text;
    }
  };
  take("CAUSALCHECK_SEED", extent.seed);
  take("CAUSALCHECK_RUNS", extent.runs);
  if (extent.runs && (*extent.runs == 0 || *extent.runs > 1'000'000'000)) {
    extent.problem = "CAUSALCHECK_RUNS must be from 1 to 1000000000";
  }
  return extent;
}

}  // namespace causalcheck
