#include "harness/shrink/causes/loss_extent.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "checker/cause_marks.h"
#include "checker/model/model.h"
#include "checker/model/table_offer.h"
#include "harness/shrink/replay/classes.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/offer.h"
#include "harness/workload/table/pools.h"

namespace causalcheck {
namespace {

class LossTrials {
 public:
  LossTrials(const RunnerSource& runners, const Plan& plan, const History& history)
      : runners_(runners), plan_(plan), offer_(offer_in(history)) {}

  [[nodiscard]] bool can_run() const {
    const FaultSet kinds = faults_in(plan_.script);
    return offer_.is_in_folder && !kinds.empty() &&
           (kinds - FaultSet{FaultKind::kCrash, FaultKind::kPowerLoss, FaultKind::kSlowDisk})
               .empty() &&
           method(ApiVerb::kPut) && method(ApiVerb::kGet);
  }

  /// Whether two plain puts and the fault lose `read`, which is one of their keys.
  bool loses(const Datum& first, const Datum& last, const Datum& read) {
    Plan plan = plan_;
    plan.choices.reset();
    plan.script.clear();
    const auto add = [&](ApiVerb verb, std::vector<Datum> arguments) {
      Invocation call = method(verb).value_or(Invocation{ApiVerb::kReopen});
      call.arguments = Datum::of_list(std::move(arguments));
      plan.script.push_back({.verb = Verb::kInvoke, .invocation = std::move(call)});
    };
    add(ApiVerb::kPut, {first, plain_value(offer_.contract.values, 1)});
    add(ApiVerb::kPut, {last, plain_value(offer_.contract.values, 2)});
    if (offer_.contract.needs_sync) add(ApiVerb::kSync, {});
    const bool cuts_power = faults_in(plan_.script).contains(FaultKind::kPowerLoss);
    plan.script.push_back({.kind = ScriptEntry::Kind::kFault,
                           .faults = {{cuts_power ? FaultKind::kPowerLoss : FaultKind::kCrash}},
                           .draws = {0, 0, 0}});
    add(ApiVerb::kGet, {read});
    const std::optional<Report> report = run(plan);
    return report && (*report)[Guarantee::kModel].violation;
  }

  /// Whether the plan still shows a violation of `kind` once two keys have changed places.
  bool fails_with_swapped(const Datum& one, const Datum& other, const std::string& kind) {
    Plan plan = plan_;
    for (ScriptEntry& entry : plan.script) {
      if (!entry.is(Verb::kInvoke)) continue;
      entry.invocation = with_keys(entry.invocation, [&](const Datum& key) {
        return key == one ? other : key == other ? one : key;
      });
    }
    const std::optional<Report> report = run(plan);
    return !report || shows_any({kind}, *report);
  }

 private:
  [[nodiscard]] std::optional<Invocation> method(ApiVerb verb) const {
    const std::vector<Invocation> methods = methods_in(offer_);
    const auto found = std::ranges::find(methods, verb, &Invocation::verb);
    return found == methods.end() ? std::nullopt : std::optional(*found);
  }

  std::optional<Report> run(const Plan& plan) {
    const std::optional<TrialRunner> on = runners_();
    if (!on) return std::nullopt;
    on->watch.arm();
    RunResult result = on->runner.run(plan);
    on->watch.disarm();
    return result.failure ? std::nullopt : std::optional(std::move(result.report));
  }

  const RunnerSource& runners_;
  const Plan& plan_;
  const TableOffer offer_;
};

/// The key of the wrong read, or else of the write that it contradicts, if that call has just one.
Datum key_of(const model::Failure& failure, const History& history) {
  for (const std::size_t call : {failure.call, failure.mismatch.cause.value_or(failure.call)}) {
    const Invocation& made = history.api_calls[call].invocation;
    if (row_of(made.verb).reach == ApiReach::kKey) return made.arguments.at(0);
  }
  return {};
}

}  // namespace

std::string extent_of_loss(const RunnerSource& runners, const Plan& plan, const History& history,
                           const Violation& violation) {
  LossTrials trials(runners, plan, history);
  if (violation.guarantee != Guarantee::kModel || !violation.failure || !trials.can_run() ||
      !history.api_calls[violation.failure->call].reply.is_ok())
    return "";
  const Datum key = key_of(*violation.failure, history);
  std::vector<Datum> others = pools_for(offer_in(history)).families.front().keys;
  std::erase(others, key);
  const Datum& first = others[others.size() - 2];
  const Datum& last = others.back();
  if (trials.loses(first, last, last))
    return trials.loses(first, last, first) ? "every write" : "the last write";
  const std::string kind = kind_fingerprint(violation);
  if (key.is_null() || trials.fails_with_swapped(key, others.front(), kind) ||
      trials.fails_with_swapped(key, last, kind))
    return std::string(kOfSomeWrites);
  return std::string(kOfOneKey) + brief_text(key);
}

}  // namespace causalcheck
