#include "adapters/folder/store_scripts.h"

#include <fmt/format.h>

#include <algorithm>
#include <stdexcept>

#include "adapters/folder/folder_store.h"
#include "adapters/folder/gtest_hooks.h"
#include "adapters/folder/hosted_store.h"
#include "adapters/folder/script_draft.h"
#include "adapters/folder/source_lines.h"
#include "checker/explain/model_counterexample.h"
#include "checker/model/table_offer.h"
#include "harness/campaign/gaps.h"
#include "harness/campaign/saved_run.h"
#include "harness/faults/fault_powers.h"
#include "harness/run/interrupted.h"
#include "harness/store/backend_powers.h"
#include "harness/store/offers_api.h"
#include "harness/store/parsed_offers.h"
#include "harness/testing/property_seeds.h"
#include "harness/testing/stop_signals.h"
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
                                  : row_of(method.verb).argument_count();
    return belongs_to(argument, method) && argument.place < count;
  };
  if (std::ranges::any_of(methods_in(offer), has_it)) return;
  throw std::invalid_argument(
      fmt::format("the table has no method {} with an argument at place {}; places count from 0",
                  argument.method, argument.place));
}

StoreOptions with_rapidcheck_defaults(StoreOptions options) {
  if (is_store_child()) return options;  // RapidCheck would print into the store's log
  const rc::detail::TestParams& params = rc::detail::configuration().testParams;
  if (!options.seed) options.seed = params.seed;
  if (!options.runs && !options.time) options.runs = params.maxSuccess;
  return options;
}

/// Describes the last run of `runner`, which has gone wrong, as the only finding of `result`.
void add_script_failure(const Runner& runner, const Plan& plan, const PlanRun& run,
                        const CampaignOptions& campaign, CampaignResult& result) {
  FoundViolation found{.seed = plan.seed,
                       .fingerprint = "error",
                       .sentence = run.text.substr(0, run.text.find('\n')),
                       .plan = runner.explicit_plan(plan),
                       .is_error = run.report.verdict != Verdict::kBreaks};
  if (!found.is_error) found.fingerprint = fingerprint(*all_violations(run.report).front());
  if (!campaign.known_file.empty()) {
    found.to_accept =
        lines_to_accept(run.report, [&found](const Violation&) { return found.sentence; });
  }
  result.verdict = {found.is_error ? Verdict::kUnknown : Verdict::kBreaks, "a script went wrong"};
  result.found.clear();
  result.errors.clear();
  (found.is_error ? result.errors : result.found).push_back(std::move(found));
}

}  // namespace

struct StoreScripts::Parts {
  Parts(const MakeApiTable& make, const StoreOptions& asked, const ::testing::TestInfo& test)
      : given(asked), store(make, with_rapidcheck_defaults(asked), test.file(), test.line()) {}
  ~Parts() {
    if (is_store_child()) return;
    end_runner();
    store.report_rest();
  }
  Parts(const Parts&) = delete;
  Parts& operator=(const Parts&) = delete;

  void end_runner() {
    const AssertionRelay relay;
    runner.reset();
  }
  [[nodiscard]] PlanRun run(const Plan& plan, std::vector<KnownFailure>& known);
  [[nodiscard]] CampaignResult explore(const rc::Gen<StoreScript>& generator,
                                       const CampaignOptions& campaign);

  const StoreOptions given;
  HostedStore store;
  std::optional<StopSignals> signals{};
  PlanOptions options{};
  TableOffer offer{};
  std::unique_ptr<Runner> runner{};  // null in a child that serves a later store
  CampaignSummary summary{};
};

void showValue(const StoreScript& script, std::ostream& out) {
  for (const ScriptEntry& entry : script.plan.script) {
    if (entry.is(Verb::kInvoke))
      out << "\n  " << entry.client << ": " << invocation_text(entry.invocation);
    for (const ScriptFault& fault : entry.faults) out << "\n  -- " << to_string(fault.kind);
  }
}

StoreScripts::StoreScripts(const MakeApiTable& make, const StoreOptions& options)
    : parts_(std::make_shared<Parts>(make, options,
                                     *::testing::UnitTest::GetInstance()->current_test_info())) {
  if (is_store_child()) {
    if (has_served_store()) leave_test_body();
    return;
  }
  const NamedBackendTest store = value_or_throw(parts_->store.test());
  parts_->signals.emplace();
  const AssertionRelay relay;
  Result<std::unique_ptr<Backend>> made = store.make();
  if (store.named.runner->skip()) leave_test_body();
  if (!made) throw std::runtime_error(with_source_lines(made.error().text));
  std::unique_ptr<Backend> backend = *std::move(made);
  const std::string& faults = store.named.variables.faults;
  parts_->summary.coverage.merge(
      {.is_strict = store.options.limits.strict, .untested = store.options.limits.untested});
  parts_->options = {.backend = testing_detail::current_test().name,
                     .clients = options.clients,
                     .faults = value_or_throw(
                         choose_faults(faults.empty() ? options.faults.words : faults, *backend)),
                     .environment = store.environment,
                     .file_system = options.file_system};
  if (const Attempt<void> valid = validate(parts_->options); !valid)
    throw std::runtime_error(valid.error().text);
  parts_->offer = offer_of(powers_of(*backend).api);
  parts_->runner = std::make_unique<Runner>(
      std::move(backend),
      RunnerOptions{.settings = store.options.settings, .asked = options.limits});
}

rc::Gen<StoreScript> StoreScripts::scripts(const ScriptGenerators& generators) const {
  if (parts_->runner == nullptr) return rc::gen::just(StoreScript());
  for (const auto& argument : generators.arguments) require_argument(argument, parts_->offer);
  const auto plans = std::make_shared<TablePlans>(*parts_->runner, parts_->offer);
  return [parts = parts_, plans, generators](rc::Random random, int size) {
    rc::Random shape = random.split();
    const auto scale = static_cast<std::uint32_t>(std::max(size, 0));
    PlanOptions options = parts->options;
    options.events = 4 + parts->given.events * scale / std::uint32_t{rc::kNominalSize};
    options.topics =
        1 + static_cast<std::uint32_t>(shape.next() % std::min(2 + scale / 4, kPlanTopicsMax));
    options.variety = Variety{.keys = !generators.keys, .values = !generators.values};
    const AssertionRelay relay;
    const Plan plan = plans->draw(options, shape.next());
    plans->planner().add_news(parts->summary.coverage);
    const Pools& pools = plans->planner().menu(plan).pools;
    return shrinkable_script(
        plan, {generators, parts->offer, pools.has_repeats, pools.has_inverted_ranges}, random,
        size);
  };
}

PlanRun StoreScripts::Parts::run(const Plan& plan, std::vector<KnownFailure>& known) {
  if (process_is_interrupted) {  // RapidCheck cannot be stopped
    end_runner();
    signals.reset();
  }
  if (runner == nullptr) return {};
  if (const Attempt<void> valid = validate(plan); !valid)
    throw std::runtime_error(valid.error().text);
  if (runner->abandoned()) throw std::runtime_error("a call of an earlier script never returned");
  const AssertionRelay relay;
  RunResult result = runner->run(plan);
  if (result.failure) throw std::runtime_error(result.failure->text);
  const bool broke = result.report.verdict == Verdict::kBreaks;
  accept_known(known, result.report);
  summary.add(result);
  PlanRun made{std::move(result.report)};
  if (broke ? made.report.verdict == Verdict::kBreaks
            : made.report.cut_off || made.report.contaminated || !result.errors.empty()) {
    made.text = failure_text(made.report, runner->history());
    if (made.text.empty()) made.text = "unknown, " + made.report.why;
  }
  return made;
}

CampaignResult StoreScripts::Parts::explore(const rc::Gen<StoreScript>& generator,
                                            const CampaignOptions& campaign) {
  CampaignResult result{.known = campaign.known, .declared = runner->declared()};
  HistoryFile history;
  Report report;
  // RapidCheck goes on from each failure, so the last one is the smallest.
  const auto property = [&] {
    StoreScript script = *generator;
    script.plan.environment = campaign.plan.environment;
    if (runner == nullptr || runner->abandoned()) return;  // which ends the shrinking of a hang
    const PlanRun made = run(script.plan, result.known);
    if (made.text.empty()) return;
    add_script_failure(*runner, script.plan, made, campaign, result);
    history = runner->history_file(runner->explicit_plan(script.plan));
    report = made.report;
    RC_FAIL(made.text);
  };
  const NamedTest& test = store.test()->named;
  const PropertyBudget budget{campaign.first_seed, campaign.runs, campaign.time};
  const PropertyCheck last = spend_on_property(budget, testing_detail::checker_of(property));
  result.summary = summary;
  result.interrupted = process_is_interrupted;
  if (result.found.empty() && result.errors.empty()) {
    std::string why = last.failure;
    if (why.empty() && runner != nullptr && runner->abandoned())
      why = "a call of the store never returned";
    if (why.empty() && decided_methods(summary.coverage).empty())
      why = "no result of any call could be checked";
    if (why.empty()) why = why_not_strict(summary);
    result.verdict = {why.empty() ? Verdict::kHolds : Verdict::kUnknown, why};
    return result;
  }
  FoundViolation& found = (result.found.empty() ? result.errors : result.found).front();
  found.counterexample = last.failure + '\n';
  found.command = last.again(test.command);
  if (campaign.out.empty()) return result;
  const Attempt<SavedRun> saved = save_run(
      campaign.out, artifact_name(test.name, last.seed),
      [&](const std::string& folder) {
        return make_artifact(found.plan, history, report, campaign.grounding,
                             again_command(campaign, folder));
      },
      [](const std::string&) { return std::vector<std::string>(); });
  if (saved) found.folder = saved->folder;
  result.problems = saved ? saved->problems : std::vector{saved.error().text};
  return result;
}

PlanRun StoreScripts::run(const StoreScript& script) const {
  std::vector<KnownFailure> none;
  return parts_->run(script.plan, none);
}

void StoreScripts::expect_holds(const rc::Gen<StoreScript>& generator) const {
  if (parts_->runner == nullptr) return;
  ASSERT_FALSE(parts_->runner->abandoned()) << "a call of an earlier script never returned";
  parts_->store.expect_holds(
      [&](const CampaignOptions& campaign) { return parts_->explore(generator, campaign); });
}

}  // namespace causalcheck
