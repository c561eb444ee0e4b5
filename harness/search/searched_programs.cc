#include "harness/search/searched_programs.h"

#include <algorithm>
#include <typeinfo>
#include <utility>

#include "checker/model/table_offer.h"
#include "harness/search/programs.h"
#include "harness/store/backend_powers.h"
#include "harness/store/key_value/key_value_backend.h"
#include "harness/store/object_log/object_log.h"
#include "harness/store/offers_api.h"
#include "harness/store/parsed_offers.h"

namespace causalcheck {
namespace {

Attempt<std::vector<CallProgram>> plain_programs(const Backend& backend,
                                                 const CampaignOptions& options,
                                                 const SearchScope& scope) {
  const BackendDeclaration declared = backend.declare();
  if ((scope.only.empty() ? scope.kinds : program_text(scope.only)).find('d') !=
          std::string::npos &&
      (deletes_of(declared) == Deletes::kNone || !options.plan.deletes)) {
    return Refusal::because("this backend has no deletes: leave out the d");
  }
  if (!scope.only.empty()) return std::vector<CallProgram>(1, scope.only);
  ProgramSpace space{options.plan.clients, scope.calls};
  for (const char kind : std::string_view("wrdc")) {
    if (!scope.kinds.contains(kind)) continue;
    const bool of_all_topics = kind == 'r' && declared.promises.reads == Reads::kFeed;
    for (std::uint32_t topic = 0; topic < (of_all_topics ? 1 : options.plan.topics); ++topic) {
      space.alphabet.push_back(
          {static_cast<ListedCall::Kind>(kind), static_cast<std::uint8_t>(topic)});
    }
  }
  // These two never tell their store who calls. Any other may give each client a node of its own.
  space.clients_alike = !declared.reads_clock && (typeid(backend) == typeid(ObjectLog) ||
                                                  typeid(backend) == typeid(KeyValueBackend));
  return all_programs(space);
}

/// With only such arguments as every store takes.
Attempt<ApiMenu> menu_of_table(Backend& backend, const CampaignOptions& options) {
  Plan opening{.backend = options.plan.backend, .clients = 1};
  opening.script.push_back({.verb = Verb::kInvoke, .invocation = {ApiVerb::kClose}});
  Runner runner(backend, RunnerOptions{});
  const RunResult run = runner.run(opening);
  if (run.failure) return Refusal::because(run.failure->text);
  const History& history = runner.bare_history();
  if (history.api_calls.empty()) return Refusal::because(run.report.why);
  const TableOffer offer = offer_in(history);
  Pools pools = pools_for(offer);
  pools.has_empty_lists = pools.has_repeats = false;
  pools.has_inverted_ranges = pools.has_long_ttls = false;
  return menu_of(offer, history.declared, std::move(pools));
}

Attempt<void> add_races(Backend& backend, const CampaignOptions& options, const SearchScope& scope,
                        SearchedPrograms& programs) {
  Attempt<ApiMenu> menu = menu_of_table(backend, options);
  if (!menu) return menu.error();
  programs.menu = *std::move(menu);
  const bool takes_all = scope.only_race.empty();
  Attempt<std::vector<TableRace>> races =
      all_races(programs.menu, options.plan.clients, takes_all ? scope.calls : kProgramCallsMax);
  if (!races) return races.error();
  for (TableRace& race : *races) {
    if (takes_all || race.text() == scope.only_race) programs.all.push_back({{}, std::move(race)});
  }
  return {};
}

}  // namespace

std::uint32_t SearchedProgram::calls() const { return is_race() ? race.calls() : calls_in(lists); }

std::uint32_t SearchedProgram::callers() const {
  return is_race() ? static_cast<std::uint32_t>(race.racers.size()) : callers_in(lists);
}

std::string SearchedProgram::text() const { return is_race() ? race.text() : program_text(lists); }

Plan SearchedPrograms::plan_of(std::size_t program, const PlanOptions& options) const {
  Plan plan = program_plan(options, all[program].lists);
  if (!all[program].is_race()) return plan;
  plan.script = script_of(all[program].race, menu, std::exchange(plan.topics, 1));
  plan.clients = all[program].callers();
  plan.events = static_cast<std::uint32_t>(plan.script.size());
  plan.store = menu.contract.is_owned ? StoreNeed::kDisposable : StoreNeed::kAny;
  return plan;
}

Attempt<SearchedPrograms> programs_for(Backend& backend, const CampaignOptions& options,
                                       const SearchScope& scope) {
  const OffersApi* const table = powers_of(backend).api;
  if (backend.declare().execution != Execution::kDeterministic) {
    return Refusal::because(
        std::string("this backend runs on threads, which the operating system schedules, so its "
                    "interleavings cannot be enumerated. Fuzz it with seeds") +
        (table == nullptr ? "" : ", or give the table the option simulate"));
  }
  SearchedPrograms programs;
  if (table != nullptr && scope.only.empty()) {
    const Attempt<void> added = add_races(backend, options, scope, programs);
    if (!added) return added.error();
  }
  if (scope.only_race.empty() && (table == nullptr || offer_of(table).takes_cascade)) {
    Attempt<std::vector<CallProgram>> plain = plain_programs(backend, options, scope);
    if (!plain) return plain.error();
    for (CallProgram& lists : *plain) programs.all.push_back({std::move(lists)});
  }
  if (programs.all.empty()) {
    return Refusal::because(
        "this store has no such program. A race needs a table, two clients and a write, as in "
        "new:put,put or written:delete,has+get");
  }
  std::ranges::stable_sort(programs.all, {}, [](const SearchedProgram& one) {
    return std::pair(one.calls(), one.callers());
  });
  return programs;
}

}  // namespace causalcheck
