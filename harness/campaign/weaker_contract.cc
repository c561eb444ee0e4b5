#include "harness/campaign/weaker_contract.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "checker/checker.h"
#include "checker/model/contract.h"
#include "checker/model/model.h"
#include "harness/report/summary/option_spelling.h"
#include "harness/run/checked_in.h"
#include "harness/store/served_store.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/offer.h"
#include "harness/workload/table/pools.h"

namespace causalcheck {
namespace {

/// A field of the contract, a weaker value of it, and what a store admits by that.
struct Concession {
  std::string field;
  Datum value;
  std::string admits;
};

Datum list_without(const Datum& list, const Datum& word) {
  std::vector<Datum> rest = list.items();
  std::erase(rest, word);
  return Datum::of_list(std::move(rest));
}

void add_levels(const TableOffer& offer, std::vector<Concession>& all) {
  if (!offer.connects && !offer.network) return;
  all.insert(
      all.end(),
      {{"consistency", "causal",
        "a client may miss writes of others, and their updates may be lost"},
       {"scope", "key",
        "a client may miss writes of others, and see an effect before its cause in another key"},
       {"consistency", "session",
        "a client may miss writes of others, and see an effect before its cause"},
       {"consistency", "eventual",
        "a client may miss even its own writes, and see values go back"}});
}

void add_atomicity(const TableOffer& offer, const model::Contract& contract,
                   std::vector<Concession>& all) {
  std::vector<Datum> atomic;
  for (const Invocation& method : methods_in(offer)) {
    const ApiVerbRow& row = row_of(method.verb);
    const Datum name = Datum::of_text(row.name);
    if (row.group != ApiGroup::kPlain && row.writes && contract.is_atomic(method.verb) &&
        !std::ranges::contains(atomic, name))
      atomic.push_back(name);
  }
  for (const Datum& name : atomic) {
    all.push_back({"atomic", list_without(Datum::of_list(atomic), name),
                   name.text() + " is not atomic, in a race or in a crash"});
  }
  all.push_back({"atomic", Datum::of_boolean(false), "none of its calls is atomic"});
}

void add_deliveries(const model::Contract& contract, std::vector<Concession>& all) {
  all.insert(all.end(), {{"queue", "any", "messages may come in any order"},
                         {"duplicates", Datum::of_boolean(true), "any message may come again"}});
  const auto instead = [&](const char* word, const char* weaker, const char* admits) {
    if (!contract.watch.lists(word)) return;
    std::vector<Datum> words = list_without(contract.watch, word).items();
    if (weaker != nullptr) words.emplace_back(weaker);
    all.push_back({"watch", Datum::of_list(std::move(words)), admits});
  };
  instead("ordered", "ordered-by-key", "the changes of different keys may come in any order");
  instead("unique", nullptr, "a watch may get a change twice");
  instead("complete", "latest", "a watch may miss all but the last change of a key");
  instead("ordered", nullptr, "a watch may get changes in any order");
  instead("complete", nullptr, "a watch may miss changes");
  all.push_back({"watch", Datum::of_list({}), "a watch may miss, repeat and reorder changes"});
}

void add_log_terms(const TableOffer& offer, std::vector<Concession>& all) {
  const Datum yes = Datum::of_boolean(true);
  all.insert(all.end(), {{"single_topic", yes, "it is one log, whatever the topic"},
                         {"offsets", "sparse", "its offsets may have gaps"}});
  const auto takes_offset = [](const Invocation& method) {
    return row_of(method.verb).takes(ApiArgument::kOffset);
  };
  if (std::ranges::none_of(methods_in(offer), takes_offset))
    all.push_back({"offsets", "none", "what a commit returns is no offset"});
}

void add_durability(const TableOffer& offer, const History& history, std::vector<Concession>& all) {
  const auto is_worse_than_kill = [](const FaultWindow& fault) {
    return fault.kind == to_string(FaultKind::kPowerLoss) ||
           fault.kind == to_string(FaultKind::kIoError);
  };
  if (std::ranges::contains(methods_in(offer), ApiVerb::kSync, &Invocation::verb)) {
    all.push_back({"durability", "sync", "a crash may undo the writes since the last sync"});
  } else if (offer.is_in_folder && std::ranges::none_of(history.faults, is_worse_than_kill)) {
    all.push_back(
        {"durability", "close", "a crash may undo all writes since the store was opened"});
  }
}

/// Those that the checker can try on the same history, the least admission first.
std::vector<Concession> checkable_concessions(const History& history) {
  const TableOffer offer = offer_in(history);
  const model::Contract contract = model::contract_of(offer, history.declared);
  std::vector<Concession> all;
  add_atomicity(offer, contract, all);
  if (model::is_of_log(history)) add_log_terms(offer, all);
  add_deliveries(contract, all);
  add_durability(offer, history, all);
  add_levels(offer, all);
  // A cache would also allow a write that a race or a fault has lost.
  const bool has_races = std::ranges::contains(model::overlapped_calls(history), true);
  if (!has_races && history.faults.empty() && !offer.is_in_folder && !contract.is_persistent &&
      !offer.json["s3"].is_true() && !offer.network && !contract.capacity) {
    all.push_back({"evicts", Datum::of_boolean(true),
                   "it is a cache, which may drop any key. If it does so only when it is full, "
                   "declare its capacity instead"});
  }
  if (!has_races && history.faults.empty() && model::is_of_log(history) &&
      std::ranges::none_of(history.api_calls, [](const ApiCall& call) {
        return call.invocation.verb == ApiVerb::kReopen;
      })) {
    all.push_back(
        {"retention", Datum::of_boolean(true), "it may drop its oldest records at any time"});
  }
  return all;
}

/// Under this one the run would not have its only kind of fault.
std::optional<Concession> fewer_faults(const Plan& plan, const TableOffer& offer) {
  const FaultSet needed = faults_in(plan.script) & kFaultsSurvivedByDefault;
  if (!offer.is_in_folder || needed.empty()) return std::nullopt;
  FaultSet fatal{needed.nth(needed.size() - 1)};
  const char* const fault = fatal.contains(FaultKind::kIoError)     ? "an I/O error"
                            : fatal.contains(FaultKind::kPowerLoss) ? "a power loss"
                                                                    : "any crash";
  // A power loss is a crash too, and the store is restarted after an I/O error.
  if (fatal.contains(FaultKind::kCrash)) fatal = kFaultsSurvivedByDefault;
  const std::vector<std::string> names =
      names_of(kFaultsSurvivedByDefault - faults_not_survived(offer.contract) - fatal);
  return Concession{"survives", Datum::of_list({names.begin(), names.end()}),
                    fmt::format("{} may lose or damage its data", fault)};
}

/// Under this one the run would not have its unusual keys.
std::optional<Concession> fewer_keys(const Plan& plan, const TableOffer& offer) {
  std::vector<Datum> unusual;
  for (const ScriptEntry& entry : plan.script) {
    if (!entry.is(Verb::kInvoke) || !row_of(entry.invocation.verb).names_keys()) continue;
    visit_keys(entry.invocation, [&](const Datum& key) {
      if (!is_plain(key)) unusual.push_back(key);
    });
  }
  std::vector<Datum> kept;
  std::optional<Datum> example;
  for (const KeyFamily& family : pools_for(offer).families) {
    const auto key = std::ranges::find_first_of(unusual, family.keys);
    if (key == unusual.end()) kept.emplace_back(family.name);
    if (key != unusual.end()) example = *key;
  }
  if (!example || offer.contract.has_number_keys) return std::nullopt;
  return Concession{"keys", Datum::of_list(std::move(kept)),
                    "it does not support keys such as " + brief_text(*example)};
}

std::string language_of(Backend& backend, const CampaignOptions& options) {
  const auto* const program = dynamic_cast<const ServesStore*>(&backend);
  if (!options.language.empty() || program == nullptr) return options.language;
  const std::string& language = program->served_store().language;
  return language == "c++" ? "cpp" : language;
}

bool passes(const History& history, const CampaignOptions& options) {
  const Report report = check(history, options.grounding);
  return first_broken(report) == nullptr && !report.cut_off &&
         std::ranges::none_of(report.guarantees, &Judgement::undecided);
}

std::vector<std::string> notes_on(const char* place, const std::string& line,
                                  const std::string& admits) {
  return {fmt::format("if the store does this by design, add to {}:", place), "  " + line,
          "it then admits that " + admits};
}

}  // namespace

std::vector<std::string> notes_on_weaker_contract(const BrokenRun& run,
                                                  const CampaignOptions& options,
                                                  Backend& backend) {
  if (run.history.api_calls.empty() || first_broken(run.report) == nullptr) return {};
  const TableOffer offer = offer_in(run.history);
  const std::string language = language_of(backend, options);
  History tried = run.history;
  if (const model::Contract contract = model::contract_of(offer, tried.declared);
      contract.is_atomic(ApiVerb::kTransact) && !contract.names_level_of_transactions) {
    tried.declared.claims.insert(Guarantee::kSnapshotIsolation);
    // That level is checked in runs that have only transactions.
    if (check(tried, options.grounding)[Guarantee::kSnapshotIsolation].judged > 0 &&
        passes(tried, options)) {
      return notes_on("the options of the test",
                      spell_option(options.language, "claim", {"snapshot-isolation"}),
                      "two transactions may each miss the write of the other");
    }
  }
  const auto would_pass = [&](const Concession& one) {
    const Datum weaker =
        offer.json.with("contract", offer.json["contract"].with(one.field, one.value));
    tried.api_calls.front().reply.result = weaker;
    const bool is_level = one.field == "consistency" || one.field == "scope";
    tried.declared = is_level ? checked_in(run.plan, options.settings, backend.declare(), weaker)
                              : run.history.declared;
    return passes(tried, options);
  };
  std::optional<Concession> found = run.needs_its_keys ? fewer_keys(run.plan, offer) : std::nullopt;
  const std::vector<Concession> all = checkable_concessions(run.history);
  if (const auto first = found ? all.end() : std::ranges::find_if(all, would_pass);
      first != all.end())
    found = *first;
  if (!found && run.needs_its_faults) found = fewer_faults(run.plan, offer);
  if (!found) return {};
  return notes_on("its contract", spell_contract_field(language, found->field, found->value),
                  found->admits);
}

}  // namespace causalcheck
