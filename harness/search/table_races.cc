#include "harness/search/table_races.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "harness/search/programs.h"
#include "harness/support/text/words.h"
#include "harness/workload/table/argument_draws.h"
#include "harness/workload/table/operation_draws.h"

namespace causalcheck {
namespace {

bool has_verb(const std::vector<Invocation>& methods, ApiVerb verb) {
  return std::ranges::count(methods, verb, &Invocation::verb) > 0;
}

/// The verb that first writes to the store of these methods. It also says which model they have.
ApiVerb first_write_for(const std::vector<Invocation>& methods) {
  using enum ApiVerb;
  if (has_verb(methods, kOperation)) return kOperation;
  if (row_of(methods.front().verb).reach == ApiReach::kQueue) return kEnqueue;
  if (row_of(methods.front().verb).is_on_log()) return kCommitRecord;
  return has_verb(methods, kIncrement) ? kIncrement : kPut;
}

/// Whether `verb` is one call that can race in a store that `first_write` writes to.
bool can_race(ApiVerb verb, ApiVerb first_write, const ApiMenu& menu) {
  using enum ApiVerb;
  if (verb == kMaintain || verb == first_write) return true;
  if (first_write == kOperation) return mixes_with_operations(verb, menu, true);
  if (first_write == kCommitRecord) return verb == kCommitMany || verb == kRead;
  if (first_write == kEnqueue) return verb == kDequeue || verb == kLength;
  const ApiVerbRow& row = row_of(verb);
  if (!row.is_on_map() || !menu.contract.allows(verb)) return false;
  // A store may keep a counter as a number or as its digits.
  return first_write != kIncrement || (!row.takes_values() && verb != kAppend);
}

void add_races_of(const std::vector<Invocation>& racers, const ApiMenu& menu, std::uint32_t calls,
                  std::vector<TableRace>& all) {
  const ApiVerb first_write = first_write_for(racers);
  const auto fits = [&](const Invocation& one) { return can_race(one.verb, first_write, menu); };
  const auto writes = [](const Invocation& one) { return row_of(one.verb).writes; };
  if (!has_verb(menu.methods, first_write) || !std::ranges::all_of(racers, fits) ||
      std::ranges::none_of(racers, writes)) {
    return;
  }
  const bool can_read =
      has_verb(menu.methods, ApiVerb::kGet) && can_race(ApiVerb::kGet, first_write, menu);
  for (const bool has_read : {false, true}) {
    for (const bool has_first_write : {false, true}) {
      TableRace race{racers, has_first_write, has_read};
      if (race.calls() <= calls && (can_read || !has_read)) all.push_back(std::move(race));
    }
  }
}

void add_longer_races(std::vector<Invocation>& racers, const ApiMenu& menu, std::uint32_t clients,
                      std::uint32_t calls, std::vector<TableRace>& all) {
  if (racers.size() > 1) add_races_of(racers, menu, calls, all);
  if (racers.size() == std::min(clients, calls)) return;
  for (const Invocation& method : menu.methods) {
    if (all.size() > kProgramsMax) return;
    racers.push_back(method);
    add_longer_races(racers, menu, clients, calls, all);
    racers.pop_back();
  }
}

class RaceWriter {
 public:
  RaceWriter(const ApiMenu& menu, std::uint32_t keys) : menu_(menu) {
    arguments_.choose_keys(menu.pools.families.front(), keys);
  }

  CallScript write(const TableRace& race) && {
    const ApiVerb first_write = first_write_for(race.racers);
    if (race.has_first_write) add(first_way_of(first_write), 0);
    if (race.has_first_write) written_ = script_.front().invocation.arguments.at(1);
    const auto clients = static_cast<ClientId>(race.racers.size());
    for (ClientId client = 0; client < clients; ++client) {
      ScriptEntry& entry = add(race.racers[client], client);
      entry.start = client + 1;
      entry.end = client + 1 == clients ? clients + 1 : clients + 4 + client;
    }
    if (race.has_read) {
      ScriptEntry& read = add(first_way_of(ApiVerb::kGet), clients - 1);
      read.start = clients + 2;
      read.end = clients + 3;
    }
    read_back(first_write);
    return std::move(script_);
  }

 private:
  [[nodiscard]] const Invocation& first_way_of(ApiVerb verb) const {
    return *std::ranges::find(menu_.methods, verb, &Invocation::verb);
  }

  ScriptEntry& add(Invocation call, ClientId client) {
    const std::string label = client_label(client);
    call.arguments = call.verb == ApiVerb::kOperation
                         ? arguments_.arguments_of(menu_.offer.operations[call.way], label)
                         : arguments_.arguments_of(call.verb);
    if (call.verb == ApiVerb::kPutIf) {
      call.arguments = Datum::of_list({call.arguments.at(0), arguments_.value(), written_});
    }
    if (call.verb == ApiVerb::kDequeue && menu_.offer.has_acks) call.handle = client + 1;
    return script_.emplace_back(
        ScriptEntry{.verb = Verb::kInvoke, .client = label, .invocation = std::move(call)});
  }

  // Reads after ApiVerb::kSettle are outside the search, and so add no interleavings.
  void read_back(ApiVerb first_write) {
    using enum ApiVerb;
    if (first_write == kEnqueue) return static_cast<void>(add({kDrain}, 0));
    if (first_write != kOperation) add({kSettle}, 0);
    for (const Invocation& method : menu_.methods) {
      if (!can_race(method.verb, first_write, menu_)) continue;
      if (method.verb == kOperation || row_of(method.verb).group == ApiGroup::kStoreRead) {
        add(method, 0);
      }
      if (method.verb != kGet && method.verb != kRead) continue;
      for (const Datum& key : arguments_.keys()) {
        add(method, 0).invocation.arguments = Datum::of_list({key});
      }
    }
  }

  const ApiMenu& menu_;
  ShapeDraws draws_{1};
  ArgumentDraws arguments_{draws_, menu_.offer, menu_.pools};
  CallScript script_{};
  Datum written_{};  // by the first write; what each putIf expects
};

}  // namespace

std::string TableRace::text() const {
  std::string text = has_first_write ? "written" : "new";
  for (const Invocation& racer : racers) {
    text += (&racer == racers.data() ? ':' : ',') + racer.method();
  }
  return has_read ? text + "+get" : text;
}

Attempt<std::vector<TableRace>> all_races(const ApiMenu& menu, std::uint32_t clients,
                                          std::uint32_t calls) {
  std::vector<TableRace> all;
  std::vector<Invocation> racers;
  add_longer_races(racers, menu, clients, calls, all);
  if (all.size() <= kProgramsMax) return all;
  return Refusal::because(fmt::format("this table has more than {} races; ask for fewer clients",
                                      grouped(kProgramsMax)));
}

CallScript script_of(const TableRace& race, const ApiMenu& menu, std::uint32_t keys) {
  return RaceWriter(menu, keys).write(race);
}

}  // namespace causalcheck
