#include "adapters/folder/store_scripts.h"

#include <fmt/format.h>

#include <algorithm>
#include <stdexcept>

#include "adapters/folder/hosted_store.h"
#include "adapters/folder/script_draft.h"
#include "checker/explain/model_counterexample.h"
#include "checker/model/table_offer.h"
#include "harness/faults/fault_powers.h"
#include "harness/store/backend_powers.h"
#include "harness/store/offers_api.h"
#include "harness/testing/table_plans.h"
#include "harness/workload/table/offer.h"

namespace causalcheck {
namespace {

template <class Outcome>
auto value_or_throw(Outcome outcome) {
  if (!outcome) throw std::runtime_error(outcome.error().text);
  return *std::move(outcome);
}

void require_argument(const ScriptGenerators::Argument& argument, const TableOffer& offer) {
  const auto has_it = [&](const Invocation& method) {
    const std::size_t count = method.verb == ApiVerb::kOperation
                                  ? offer.operations[method.way].items().size()
                                  : row_of(method.verb).arguments.size();
    return belongs_to(argument, method) && argument.place < count;
  };
  if (std::ranges::any_of(methods_in(offer), has_it)) return;
  throw std::invalid_argument(
      fmt::format("the table has no method {} with an argument at place {}; places count from 0",
                  argument.method, argument.place));
}

}  // namespace

struct StoreScripts::Parts {
  StoreOptions given{};
  PlanOptions options{};
  TableOffer offer{};
  std::unique_ptr<Runner> runner{};
  Coverage coverage{};
};

void showValue(const StoreScript& script, std::ostream& out) {
  for (const ScriptEntry& entry : script.plan.script) {
    if (entry.is(Verb::kInvoke))
      out << "\n  " << entry.client << ": " << invocation_text(entry.invocation);
    for (const ScriptFault& fault : entry.faults) out << "\n  -- " << to_string(fault.kind);
  }
}

StoreScripts::StoreScripts(const MakeApiTable& make, const StoreOptions& options)
    : parts_(std::make_shared<Parts>()) {
  const HostedStore store = value_or_throw(host_store(make, options));
  std::unique_ptr<Backend> backend = value_or_throw(store.make());
  parts_->given = options;
  parts_->options = {.backend = testing_detail::current_test().name,
                     .clients = options.clients,
                     .faults = value_or_throw(choose_faults(options.faults.words, *backend)),
                     .environment = store.environment,
                     .file_system = options.file_system};
  if (const Attempt<void> valid = validate(parts_->options); !valid)
    throw std::runtime_error(valid.error().text);
  parts_->offer = TableOffer(powers_of(*backend).api->api_offer());
  parts_->runner = std::make_unique<Runner>(
      std::move(backend),
      RunnerOptions{.settings = store.options.settings, .asked = options.limits});
}

rc::Gen<StoreScript> StoreScripts::scripts(const ScriptGenerators& generators) const {
  for (const auto& argument : generators.arguments) require_argument(argument, parts_->offer);
  const auto plans = std::make_shared<TablePlans>(*parts_->runner, parts_->offer.json);
  return [parts = parts_, plans, generators](rc::Random random, int size) {
    rc::Random shape = random.split();
    const auto scale = static_cast<std::uint32_t>(std::max(size, 0));
    PlanOptions options = parts->options;
    options.events = 4 + parts->given.events * scale / std::uint32_t{rc::kNominalSize};
    options.topics =
        1 + static_cast<std::uint32_t>(shape.next() % std::min(2 + scale / 4, kPlanTopicsMax));
    options.variety = Variety{.keys = !generators.keys, .values = !generators.values};
    const Plan plan = plans->draw(options, shape.next());
    plans->planner().add_news(parts->coverage);
    const Pools& pools = plans->planner().menu(plan).pools;
    return shrinkable_script(
        plan, {generators, parts->offer, pools.has_repeats, pools.has_inverted_ranges}, random,
        size);
  };
}

PlanRun StoreScripts::run(const StoreScript& script) const {
  Runner& runner = *parts_->runner;
  if (const Attempt<void> valid = validate(script.plan); !valid)
    throw std::runtime_error(valid.error().text);
  if (runner.abandoned()) throw std::runtime_error("a call of an earlier script never returned");
  RunResult result = runner.run(script.plan);
  if (result.failure) throw std::runtime_error(result.failure->text);
  parts_->coverage.merge(result.coverage);
  PlanRun made{std::move(result.report)};
  if (made.report.verdict == Verdict::kBreaks || made.report.cut_off || made.report.contaminated ||
      !result.errors.empty()) {
    made.text = failure_text(made.report, runner.history());
    if (made.text.empty()) made.text = "unknown, " + made.report.why;
  }
  return made;
}

void StoreScripts::expect_holds(const rc::Gen<StoreScript>& generator) const {
  const auto property = [&] {
    const StoreScript script = *generator;
    if (parts_->runner->abandoned()) return;  // which ends the shrinking of a hang
    if (const PlanRun made = run(script); !made.text.empty()) RC_FAIL(made.text);
  };
  ASSERT_FALSE(parts_->runner->abandoned()) << "a call of an earlier script never returned";
  testing_detail::check_property(property, {parts_->given.seed, parts_->given.runs});
  EXPECT_FALSE(parts_->runner->abandoned()) << "a call of the store never returned";
  if (::testing::Test::HasFailure()) return;
  std::map<std::string, std::string> gaps = parts_->coverage.left_out;
  bool has_checked = false;
  for (const auto& [method, count] : parts_->coverage.decided) {
    if (count == 0) gaps.emplace(method, "no script had a call of it that could be checked");
    has_checked = has_checked || count > 0;
  }
  for (const auto& [what, why] : gaps)
    testing_detail::say(fmt::format("not tested: {}; {}", what, why));
  EXPECT_TRUE(has_checked) << "unknown: no result of any call could be checked";
}

}  // namespace causalcheck
