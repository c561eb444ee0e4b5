#include "harness/shrink/scripts/simpler_scripts.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "harness/shrink/scripts/point_scripts.h"
#include "harness/shrink/scripts/script_edits.h"
#include "harness/shrink/scripts/simpler_invocations.h"
#include "harness/shrink/scripts/simpler_names.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

// Above this, steps are dropped by halves and not one by one.
constexpr std::size_t kStepsTriedSingly = 8;

/// Collects copies of a script that differ in one entry.
class Variants {
 public:
  Variants(const CallScript& script, std::size_t place) : script_(script), place_(place) {}

  /// The entry in a new copy.
  ScriptEntry& add() { return all_.emplace_back(script_)[place_]; }
  void add(CallScript other) { all_.push_back(std::move(other)); }
  std::vector<CallScript> take() && {
    std::erase(all_, script_);
    return std::move(all_);
  }

 private:
  const CallScript& script_;
  const std::size_t place_;
  std::vector<CallScript> all_{};
};

void add_fewer_steps(const CallScript& script, const ScriptEntry& entry, Variants& variants) {
  const std::size_t count = entry.steps.size();
  if (count < 2) return;
  std::set<std::string> written;
  for (const ScriptEntry& other : script) {
    for (const ScriptStep& step : other.steps) {
      if (step.action != StepAction::kGet) written.insert(step.key);
    }
  }
  std::erase_if(variants.add().steps,
                [&](const auto& step) { return !written.contains(step.key); });
  const std::size_t stride = count > kStepsTriedSingly ? count / 2 : 1;
  for (std::size_t first = 0; first + stride <= count; first += stride) {
    std::vector<ScriptStep>& steps = variants.add().steps;
    const auto from = steps.begin() + static_cast<std::ptrdiff_t>(first);
    steps.erase(from, from + static_cast<std::ptrdiff_t>(stride));
  }
}

void add_plainer_verb(const ScriptEntry& entry, Variants& variants) {
  if (entry.kind != ScriptEntry::Kind::kCall || entry.steps.size() != 1) return;
  if (!row_of(entry.verb).simpler) return;
  const StepAction action = entry.steps[0].action;
  ScriptEntry& plain = variants.add();
  plain.verb = action == StepAction::kGet   ? Verb::kGet
               : action == StepAction::kPut ? Verb::kPut
                                            : Verb::kDelete;
  plain.expects_nothing = plain.awaits_expiry = false;
}

void add_plainer_values(const ScriptEntry& entry, Variants& variants) {
  if (entry.steps.size() != 1 || entry.steps[0].shape.is_ordinary()) return;
  const ValueShape shape = entry.steps[0].shape;
  variants.add().steps[0].shape = {};
  variants.add().steps[0].shape.bytes = 0;
  if (shape.bytes == 0) return;
  variants.add().steps[0].shape.kind = ValueKind::kPlain;
  variants.add().steps[0].shape.bytes = shape.bytes / 2;
}

std::vector<std::string> clients_of(const CallScript& script) {
  std::vector<std::string> clients;
  for (const ScriptEntry& entry : script) {
    if (entry.kind == ScriptEntry::Kind::kCall && std::ranges::count(clients, entry.client) == 0) {
      clients.push_back(entry.client);
    }
  }
  return clients;
}

bool ever_overlap(const CallScript& script, const std::string& one, const std::string& other) {
  return std::ranges::any_of(script, [&](const ScriptEntry& first) {
    return first.client == one && std::ranges::any_of(script, [&](const ScriptEntry& second) {
             return second.client == other && overlap(first, second);
           });
  });
}

}  // namespace

std::vector<CallScript> smaller_at(const CallScript& script, std::size_t place) {
  const ScriptEntry& entry = script[place];
  Variants variants(script, place);
  if (entry.kind == ScriptEntry::Kind::kCall) {
    if (const CallScript alone = fault_alone(entry); !alone.empty()) {
      CallScript instead = script;
      instead[place] = alone.front();
      instead[place].start = entry.start;
      reconnect_after(place, instead);
      variants.add(std::move(instead));
    }
    for (std::size_t i = 0; i < entry.faults.size(); ++i) {
      std::vector<ScriptFault>& faults = variants.add().faults;
      faults.erase(faults.begin() + static_cast<std::ptrdiff_t>(i));
    }
  }
  for (ScriptEntry& plainer : with_plainer_points(entry)) variants.add() = std::move(plainer);
  add_fewer_steps(script, entry, variants);
  for (Invocation& call : smaller_invocations(entry.invocation)) {
    variants.add().invocation = std::move(call);
  }
  return std::move(variants).take();
}

std::vector<CallScript> plainer_at(const CallScript& script, std::size_t place) {
  const ScriptEntry& entry = script[place];
  Variants variants(script, place);
  const auto overlaps =
      std::ranges::count_if(script, [&](const auto& e) { return overlap(entry, e); });
  if (overlaps > 0) variants.add().end = entry.start;
  // A client's get says more than a final read: that of the client with the last write.
  const auto write = std::find_if(script.rbegin(), script.rend(), [&](const ScriptEntry& other) {
    return other.writes() && !entry.steps.empty() && other.steps[0].key == entry.steps[0].key;
  });
  if (entry.kind == ScriptEntry::Kind::kFinalRead && write != script.rend()) {
    ScriptEntry& get = variants.add();
    get.kind = ScriptEntry::Kind::kCall;
    get.verb = Verb::kGet;
    get.client = write->client;
  }
  if (const CallScript alone = fault_alone(entry); !alone.empty() && entry.is_call()) {
    CallScript apart = script;
    apart[place].faults.clear();
    apart[place].draws.clear();
    apart.insert(apart.begin() + static_cast<std::ptrdiff_t>(place) + 1, alone.front());
    reconnect_after(place + 1, apart);
    variants.add(std::move(apart));
  }
  add_plainer_verb(entry, variants);
  add_plainer_values(entry, variants);
  for (Invocation& call : plainer_invocations(entry.invocation)) {
    variants.add().invocation = std::move(call);
  }
  variants.add().draws.clear();
  variants.add().delays = {};
  if (entry.hold) {
    variants.add().hold->stops_clock = false;
    variants.add().hold->repeats = ScriptHold::Repeats::kNo;
    if (overlaps == 0 && entry.faults.empty()) variants.add().hold.reset();
  }
  variants.add().reconnects = false;
  variants.add().is_unanswered = false;
  variants.add().sent = 0;
  if (entry.invocation.verb != ApiVerb::kSettle) variants.add().awaits = ScriptEntry::Await::kNo;
  for (std::size_t i = 0; i < entry.faults.size(); ++i) variants.add().faults[i].how = 0;
  return std::move(variants).take();
}

std::vector<CallScript> with_merged_names(const CallScript& script) {
  constexpr std::size_t kNamesTriedInPairs = 4;
  std::vector<CallScript> merged = with_merged_keys(script);
  const std::vector<std::string> clients = clients_of(script);
  for (std::size_t gone = clients.size(); gone-- > 1;) {
    for (std::size_t heir = 0; heir < std::min(gone, kNamesTriedInPairs); ++heir) {
      if (ever_overlap(script, clients[gone], clients[heir])) continue;
      for (ScriptEntry& entry : merged.emplace_back(script)) {
        if (entry.client == clients[gone]) entry.client = clients[heir];
      }
    }
  }
  return merged;
}

CallScript with_first_clients(CallScript script, bool keeps_restarts) {
  const auto base_of = [keeps_restarts](const std::string& client) {
    return keeps_restarts ? incarnation_of(client).base : std::string_view(client);
  };
  std::map<std::string, std::string, std::less<>> names;
  for (const std::string& client : clients_of(script)) {
    names.emplace(base_of(client), client_label(static_cast<ClientId>(names.size())));
  }
  for (ScriptEntry& entry : script) {
    const std::string_view base = base_of(entry.client);
    const auto name = names.find(base);
    entry.client = name == names.end() || entry.kind == ScriptEntry::Kind::kFinalRead
                       ? "A"
                       : name->second + entry.client.substr(base.size());
  }
  return script;
}

}  // namespace causalcheck
