#include "harness/workload/table/client_restarts.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "harness/workload/plan/script_rules.h"
#include "harness/workload/plan/shape_draws.h"
#include "harness/workload/plan/split_mix.h"

namespace causalcheck {
namespace {

constexpr std::uint32_t kClientRestartsMax = 4;

bool restarts_client(const ScriptEntry& entry) {
  return entry.kind == ScriptEntry::Kind::kFault &&
         entry.faults.front().kind == FaultKind::kRestartClient;
}

ScriptEntry reconnect_of(const std::string& client) {
  return {.verb = Verb::kInvoke,
          .client = client,
          .invocation = {ApiVerb::kReconnect, {}, Datum::of_list({client})}};
}

/// The calls that overlap a held one all begin after it.
bool begins_alone(const ScriptEntry& entry) { return entry.start == 0 || entry.hold; }

/// The places in `script` at which a client has just written and makes its next call.
std::vector<std::size_t> calls_after_writes(const CallScript& script) {
  std::vector<std::size_t> places;
  std::map<std::string, bool> has_written;
  for (std::size_t i = 0; i < settle_in(script); ++i) {
    if (!script[i].is(Verb::kInvoke)) continue;
    if (std::exchange(has_written[script[i].client], row_of(script[i].invocation.verb).writes) &&
        begins_alone(script[i]))
      places.push_back(i);
  }
  return places;
}

/// Without real time, watches and the user's operations are checked only for the drawn clients.
bool needs_its_clients(const model::Contract& contract, const CallScript& script) {
  return !contract.sees_latest() && std::ranges::any_of(script, [](const ScriptEntry& entry) {
    return opens_watch(entry.invocation.verb) || entry.invocation.verb == ApiVerb::kOperation;
  });
}

}  // namespace

void restart_clients(const model::Contract& contract, Plan& plan) {
  std::uint32_t left = needs_its_clients(contract, plan.script)
                           ? 0
                           : std::min(kClientRestartsMax, kPlanClientsMax - plan.clients);
  std::map<std::string, std::string> successors;
  const auto current = [&successors](const std::string& client) {
    return successors.try_emplace(client, client).first->second;
  };
  std::map<double, std::string> openers;  // a handle stays with its client
  for (ScriptEntry& entry : std::exchange(plan.script, {})) {
    if (restarts_client(entry) && left == 0) continue;
    Invocation& call = entry.invocation;
    const std::string drawn = entry.client;
    const auto opener = call.on.is_number() ? openers.find(call.on.number()) : openers.end();
    entry.client = opener == openers.end() ? current(drawn) : opener->second;
    if (call.handle != 0) openers[call.handle] = entry.client;
    if (call.verb == ApiVerb::kReconnect) {
      call.arguments = Datum::of_list({current(call.arguments.at(0).text())});
    }
    if (restarts_client(entry)) {
      --left;
      successors[drawn] = client_label(plan.clients++);
    }
    plan.script.push_back(std::move(entry));
  }
}

// A restart matters while the client still has a write to send or to save. A new connection would
// end the client's handles and its open calls, so scripts with those get none. A small program gets
// them before and after its overlapping calls.
void draw_reconnects(const TableOffer& offer, Plan& plan) {
  if (!offer.connects || offer.network || !offer.takes_tokens.has_value() ||
      !offer.json["contract"]["restarts"].is_true())
    return;
  ShapeDraws draws(split_mix(plan.seed) + 47);
  const bool holds = has_hold(plan.script);
  const bool is_plain = std::ranges::all_of(plan.script, [holds](const ScriptEntry& entry) {
    return !entry.invocation.keeps_handle() && (holds || entry.start == 0);
  });
  if (is_plain && draws.one_in(2)) {
    const std::vector<std::size_t> places = calls_after_writes(plan.script);
    for (std::uint32_t i = 0; i < kClientRestartsMax && !places.empty(); ++i)
      plan.script[draws.pick(places)].reconnects = true;
  }
  // As a call, the reconnect shows in the history and in a counterexample.
  for (ScriptEntry& entry : std::exchange(plan.script, {})) {
    if (is_plain && std::exchange(entry.reconnects, false))
      plan.script.push_back(reconnect_of(entry.client));
    plan.script.push_back(std::move(entry));
  }
}

// A client library may replace a broken socket in silence. Its transactions, watches and messages
// in flight are then gone, which is no bug, so scripts with handles get new connections.
void draw_kept_connections(const TableOffer& offer, Plan& plan) {
  constexpr std::uint32_t kRunsPerRenewingRun = 4;
  const auto has_handle = [](const ScriptEntry& entry) { return entry.invocation.keeps_handle(); };
  plan.keeps_connections = offer.connects && !offer.network && !plan.faults.empty() &&
                           std::ranges::none_of(plan.script, has_handle) &&
                           !ShapeDraws(split_mix(plan.seed) + 43).one_in(kRunsPerRenewingRun);
}

}  // namespace causalcheck
