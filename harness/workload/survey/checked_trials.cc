#include "harness/workload/survey/checked_trials.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "checker/checker.h"
#include "checker/error_facts.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/call_draws.h"
#include "harness/workload/table/gap_table.h"
#include "harness/workload/table/handle_draws.h"
#include "harness/workload/table/offer.h"
#include "harness/workload/table/tour_draws.h"

namespace causalcheck {
namespace {

const History* run_tour(const ApiMenu& menu, TrialScript& script, TrialScript::Length length,
                        const std::function<void(TourDraws&)>& write, std::size_t way = 0) {
  if (!menu_has(menu, ApiVerb::kPut) || !menu_has(menu, ApiVerb::kGet)) return nullptr;
  ShapeDraws draws(0);
  ArgumentDraws arguments(draws, menu.offer, menu.pools);
  arguments.choose_keys(menu.pools.families.front(), 1);
  script.begin();
  TourDraws tour(draws, arguments, menu, script.plan().script);
  write(tour);
  choose_ways_of_handles(menu, script.plan().script,
                         [way](std::size_t count) { return way % count; });
  return script.run(length);
}

/// A transaction may share the functions of its store, some of which begin one of their own.
const ApiCall* first_refused_step(const History* history) {
  if (history == nullptr) return nullptr;
  const auto call =
      std::ranges::find_if(history->api_calls, &ApiReply::is_unknown, &ApiCall::reply);
  if (call == history->api_calls.end() || !call->invocation.on.is_number()) return nullptr;
  const ApiVerbRow& row = row_of(call->invocation.verb);
  const bool may_nest = row.writes && row.is_on_map() && row.group != ApiGroup::kPlain;
  return may_nest && call->reply.status == ApiReply::Status::kThrew && !is_defect(call->reply)
             ? &*call
             : nullptr;
}

/// Runs `script`, and returns the methods that its call of kListWays names.
std::vector<Invocation> run_listing(TrialScript& script) {
  const History* const history = script.run();
  if (history == nullptr) return {};
  std::vector<Invocation> methods;
  for (const ApiCall& call : history->api_calls) {
    if (call.invocation.way != kListWays) continue;
    for (const Datum& name : call.reply.result.items())
      if (auto method = invocation_of(name.text(), call.invocation.on.is_number()))
        methods.push_back(*std::move(method));
  }
  return methods;
}

/// Scripts give a connection or namespace the methods of its store, so any others are gaps.
void note_unlisted_methods(const Datum& space, ApiMenu& menu, TrialScript& script) {
  if (!menu.offer.library.nests_handles) return;
  script.begin();
  script.add({.verb = ApiVerb::kInvariant, .way = kListWays, .on = space}, {});
  std::vector<Invocation> left = run_listing(script);
  for (const Invocation& called : methods_in(menu.offer)) {
    const auto same = std::ranges::find_if(left, [&called](const Invocation& one) {
      return one.verb == called.verb && (called.way.empty() || one.way == called.way);
    });
    if (same != left.end()) left.erase(same);
  }
  for (const Invocation& method : left) {
    if (row_of(method.verb).is_listed)
      note_gap(menu.pools.left_out, Gap::kUnlistedMethod, method.method(),
               space.is_null() ? "connect" : "namespace");
  }
}

/// The methods of the handle that the last of `openers` returns, as far as its library tells. Each
/// of those is called on the one before it.
std::vector<Invocation> survey_ways(const std::vector<Invocation>& openers, ApiMenu& menu,
                                    TrialScript& script) {
  if (!menu.offer.library.nests_handles) return {};
  script.begin();
  std::string path;
  Datum handle;
  std::uint32_t open = 0;
  for (const Invocation& opener : openers) {
    script.add({.verb = opener.verb, .way = opener.way, .on = handle, .handle = ++open},
               std::vector(row_of(opener.verb).argument_count(), Datum::of_object({})));
    handle = Datum::of_number(open);
    path = handle_path(path, opener);
  }
  script.add({.verb = ApiVerb::kInvariant, .way = kListWays, .on = handle}, {});
  for (; open > 0; --open) script.add({.verb = ApiVerb::kClose, .on = Datum::of_number(open)}, {});
  std::vector<Invocation> listed = run_listing(script);
  std::vector<Invocation> ways = listed;
  std::erase_if(ways, [](const Invocation& one) {
    return !ends_transaction(one.verb) && row_of(one.verb).group != ApiGroup::kMove;
  });
  if (std::ranges::any_of(ways, [](const Invocation& one) { return !one.way.empty(); }))
    menu.ways_of_handles[path] = std::move(ways);
  return listed;
}

bool erase_method(std::vector<Invocation>& methods, const Invocation& call) {
  return std::erase_if(
             methods, [&call](const Invocation& one) { return one.method() == call.method(); }) > 0;
}

void check_tour(const History* history, const TrialScript& script, Trials& trials) {
  if (history == nullptr || !trials.findings.empty()) return;
  if (auto finding = script.finding_in(*history, check(*history)))
    trials.findings.push_back(*std::move(finding));
}

/// A handle often shares the functions of its store, so these are only named.
void note_other_verbs(const Invocation& opener, const std::vector<Invocation>& listed,
                      ApiMenu& menu) {
  const std::vector<Invocation> possible = possible_methods_of(opener, menu);
  std::vector<std::string> others;
  for (const Invocation& method : listed) {
    if (row_of(method.verb).is_listed &&
        std::ranges::count(possible, method.verb, &Invocation::verb) == 0)
      others.push_back(method.method());
  }
  if (!others.empty())
    note_gap(menu.pools.left_out, Gap::kOtherVerbsOfHandle, opener.method(),
             fmt::to_string(fmt::join(others, ", ")));
}

void survey_table(const Invocation& opener, ApiMenu& menu, TrialScript& script, Trials& trials) {
  const std::vector<Invocation> listed = survey_ways({opener}, menu, script);
  note_other_verbs(opener, listed, menu);
  std::vector<Invocation>& methods = menu.methods_of_handles[opener.method()] =
      possible_methods_of(opener, menu, listed);
  const auto run = [&] {
    return run_tour(menu, script, TrialScript::Length::kWhole,
                    [&](TourDraws& tour) { tour.add_handle(opener); });
  };
  const History* history = run();
  // An error may end the transaction, so the other verbs get a new one.
  while (const ApiCall* const refused = first_refused_step(history)) {
    if (!erase_method(methods, refused->invocation)) break;
    // No store promises nested transactions.
    if (refused->invocation.verb != ApiVerb::kTransact)
      note_gap(menu.pools.left_out, Gap::kRefusedStep, refused->invocation.method(),
               failed_call_text(*refused));
    history = run();
  }
  std::erase_if(methods, [](const Invocation& method) { return needs_clock(method.verb); });
  if (history == nullptr) return;
  bool is_open = false;
  for (const ApiCall& call : history->api_calls) {
    const ApiVerb verb = call.invocation.verb;
    if (verb == opener.verb) is_open = call.reply.is_ok();
    if (!is_open || !call.invocation.on.is_number()) continue;
    if (call.reply.status == ApiReply::Status::kSkipped) {
      erase_method(methods, call.invocation);
    } else if (needs_clock(verb)) {
      note_gap(menu.pools.left_out, Gap::kExpiryInHandle, opener.method());
    }
  }
  check_tour(run(), script, trials);
  for (const Invocation& method : methods) {
    if (row_of(method.verb).opens_handle()) survey_ways({opener, method}, menu, script);
  }
}

/// Random scripts may miss one of the ways of a commit, a rollback or a move.
void try_all_ways(const Invocation& opener, const ApiMenu& menu, TrialScript& script,
                  Trials& trials) {
  std::size_t most = 0;
  for (const auto& [path, ways] : menu.ways_of_handles) {
    if (!path.starts_with(opener.method())) continue;
    for (const Invocation& way : ways)
      most = std::max(
          most, static_cast<std::size_t>(std::ranges::count(ways, way.verb, &Invocation::verb)));
  }
  const auto write = [&](TourDraws& tour) {
    tour.add_endings_and_moves(opener, menu.pools.families.front().keys);
  };
  for (std::size_t way = 0; way < most; ++way)
    check_tour(run_tour(menu, script, TrialScript::Length::kWhole, write, way), script, trials);
}

/// A store often encodes its log otherwise than its memory or its tables, so each reopening follows
/// only a few writes.
void try_reopening(const ApiMenu& menu, const Variety& variety, TrialScript& script,
                   Trials& trials) {
  constexpr std::size_t kWritesOfAnOpening = 4;
  if (!menu_has(menu, ApiVerb::kReopen) || !menu_has(menu, ApiVerb::kPut) ||
      !menu_has(menu, ApiVerb::kGet))
    return;
  script.begin();
  const std::vector<KeyFamily>& families = menu.pools.families;
  std::vector<Datum> written;
  const auto read_back = [&] {
    if (!written.empty()) script.add(ApiVerb::kReopen, {});
    for (const Datum& key : std::exchange(written, {})) script.add(ApiVerb::kGet, {key});
  };
  for (const Datum& value : menu.pools.unusual_values) {
    if (!variety.values || value.is_null()) continue;
    script.add(ApiVerb::kPut, {written.emplace_back(families.front().keys[written.size()]), value});
    if (written.size() == kWritesOfAnOpening) read_back();
  }
  read_back();
  for (std::size_t i = 1; variety.keys && menu.contract.is_owned && i < families.size(); ++i) {
    for (const Datum& key : families[i].keys)
      script.add(ApiVerb::kPut, {written.emplace_back(key), script.next_value()});
    read_back();
  }
  check_tour(script.run(TrialScript::Length::kShort), script, trials);
}

}  // namespace

void survey_handles(ApiMenu& menu, const Plan& empty, Trials& trials) {
  TrialScript script(menu, empty, trials);
  if (menu.offer.connects) note_unlisted_methods({}, menu, script);
  if (menu.offer.has_namespaces) note_unlisted_methods("a", menu, script);
  for (const Invocation& opener : menu.methods) {
    if (opens_table(opener.verb)) {
      survey_table(opener, menu, script, trials);
    } else if (row_of(opener.verb).group == ApiGroup::kView) {
      survey_ways({opener}, menu, script);
    }
    try_all_ways(opener, menu, script, trials);
  }
}

void try_all_reads(const ApiMenu& menu, const Variety& variety, const Plan& empty, Trials& trials) {
  TrialScript script(menu, empty, trials);
  const auto try_reads = [&](const std::function<void(TourDraws&)>& write) {
    if (trials.is_late() || !trials.findings.empty()) return;
    const auto write_if_needed = [&](TourDraws& tour) {
      const auto reads = [&tour](const Invocation& method) { return tour.is_further_read(method); };
      if (std::ranges::any_of(menu.methods, reads)) write(tour);
    };
    check_tour(run_tour(menu, script, TrialScript::Length::kShort, write_if_needed), script,
               trials);
  };
  const std::vector<KeyFamily>& families = menu.pools.families;
  // Raw bytes sort otherwise among the characters of other families than their stand-ins do.
  const auto add_families = [&](TourDraws& tour, bool are_bytes) {
    for (std::size_t i = 1; variety.keys && i < families.size(); ++i) {
      if ((families[i].name == "bytes") != are_bytes) continue;
      // Some verbs get only the first key.
      std::vector<Datum> keys = families[i].keys;
      std::stable_partition(keys.begin(), keys.end(),
                            [](const Datum& key) { return !is_plain(key); });
      tour.add_reads_of(keys, {});
    }
  };
  try_reads([&](TourDraws& tour) {
    // The moves of a cursor need a row on each side.
    const std::vector<Datum>& plain = families.front().keys;
    if (menu_has(menu, ApiVerb::kCursor) && plain.size() > 2)
      tour.add_reads_of({plain[1], plain[0], plain[2]}, {});
    for (const Datum& value : menu.pools.unusual_values) {
      if (variety.values && !value.is_null()) tour.add_reads_of({plain.front()}, value);
    }
    add_families(tour, false);
  });
  try_reads([&](TourDraws& tour) { add_families(tour, true); });
  if (!trials.is_late() && trials.findings.empty()) try_reopening(menu, variety, script, trials);
}

}  // namespace causalcheck
