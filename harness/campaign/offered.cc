#include "harness/campaign/offered.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>

#include "harness/run/decided_calls.h"
#include "harness/store/backend_powers.h"
#include "harness/store/offers_api.h"
#include "harness/store/parsed_offers.h"
#include "harness/store/simulated.h"
#include "harness/store/speaks_exec.h"
#include "harness/store/takes_turns.h"
#include "harness/workload/table/gap_table.h"
#include "harness/workload/table/offer.h"

namespace causalcheck {
namespace {

/// "putIfAbsent" for "put_if_absent".
std::string verb_spelling(std::string name) {
  for (std::size_t at = name.find('_'); at < name.size() - 1; at = name.find('_', at + 1)) {
    name.erase(at, 1);
    name[at] = static_cast<char>(std::toupper(static_cast<unsigned char>(name[at])));
  }
  return name;
}

/// Whether only a table's method of this name is called.
bool needs_table(const std::string& name) {
  using enum ApiVerb;
  constexpr std::array kOfPlainStores{kPut,  kGet,      kDelete,      kPutIf,   kGetMany,
                                      kList, kTransact, kPutExpiring, kMaintain};
  if (name == kNamespaceMethod || name == "operations") return true;
  const std::optional<Invocation> call = invocation_of(verb_spelling(name));
  return call && row_of(call->verb).is_listed && !row_of(call->verb).is_on_log() &&
         (!call->way.empty() || std::ranges::count(kOfPlainStores, call->verb) == 0);
}

void add_ignored_methods(const SpeaksExec& program, Coverage& coverage) {
  const std::map<std::string, std::string> near_misses = program.near_misses();
  for (const std::string& name : program.gaps().store_methods) {
    const auto is_named = [&name](const auto& miss) { return miss.second == name; };
    if (!needs_table(name) || std::ranges::any_of(near_misses, is_named)) continue;
    note_gap(
        coverage.left_out, Gap::kMethod, name,
        "a plain adapter never calls these methods of its store; serve a table with the module "
        "causalcheck/api (docs/reference/tables.md)");
  }
}

void add_tolerance(const TableOffer& offer, FaultSet faults, Coverage& coverage) {
  if (!offer.network || offer.network->is_real_time) return;
  const Datum& declared = offer.json["contract"]["tolerates"];
  const bool can_fail = !(faults & kToleratedFaults).empty();
  if (declared.number() > 0 && can_fail) {
    coverage.decided_by_option.try_emplace(option_label("tolerates", declared));
  } else if (declared.number() > 0 || (declared.is_null() && can_fail)) {
    note_gap(coverage.left_out, Gap::kProgressDuringFaults, {},
             can_fail ? "declare how many nodes may fail as tolerates, or 0"
                      : "tolerates needs one of the faults crash, pause and partition");
  }
}

bool asks_for_turns(const Environment& environment) {
  const auto given = environment.find(kThreadsVariable);
  const char* const mode =
      given == environment.end() ? std::getenv(kThreadsVariable) : given->second.c_str();
  return mode != nullptr && std::string_view(mode) == kThreadsInTurns;
}

}  // namespace

Coverage offered_by(Backend& backend, const CampaignOptions& options) {
  Coverage coverage;
  coverage.merge({.is_strict = options.limits.strict, .untested = options.limits.untested});
  const FaultPowers powers = powers_of(backend);
  if (powers.api != nullptr) {
    const TableOffer offer = offer_of(powers.api);
    add_offer(offer, coverage);
    for (const Datum& name : offer.json["announced_points"].items())
      note_gap(coverage.left_out, Gap::kUnreachedPoint, name.text());
    add_tolerance(offer, faults_of(options.plan.faults), coverage);
  }
  coverage.is_one_seed = powers.api != nullptr && options.plans_evidence && options.runs == 1;
  coverage.has_one_client = powers.api != nullptr && options.plan.clients == 1;
  const LongFaultOptions& long_faults = options.plan.long_faults;
  if (long_faults.one_in != 0 && !long_faults.kinds.empty() &&
      std::ranges::count(methods_in(offer_of(powers.api)), ApiVerb::kBegin, &Invocation::verb) >
          0) {
    note_gap(coverage.left_out, Gap::kTransactionsUnderLongFaults);
  }
  if (const auto* const program = dynamic_cast<const SpeaksExec*>(&backend)) {
    const SpeaksExec::Gaps gaps = program->gaps();
    coverage.merge({.is_strict = gaps.is_strict, .untested = gaps.untested});
    if (powers.api == nullptr) add_ignored_methods(*program, coverage);
  }
  if (powers.simulation != nullptr && powers.simulation->traits().is_in_real_time)
    note_gap(coverage.left_out, Gap::kPassingTime);
  if (faults_of(options.plan.faults).contains(FaultKind::kUpgrade)) {
    note_gap(coverage.left_out, Gap::kFaultsInUpgrade);
  }
  for (const auto& [fault, why] : options.forbidden_faults)
    note_gap(coverage.left_out, Gap::kForbiddenFault, fault, why);
  if (asks_for_turns(options.plan.environment) &&
      powers.declared.execution == Execution::kThreads) {
    note_gap(coverage.left_out, Gap::kIgnoredTurns, {},
             fmt::format("{}={}", kThreadsVariable, kThreadsInTurns));
  }
  return coverage;
}

}  // namespace causalcheck
