#include "harness/workload/survey/network_pace.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/call_draws.h"
#include "harness/workload/table/probing_calls.h"

namespace causalcheck {
namespace {

// A store without failover spends all of this time, once.
constexpr std::uint32_t kPaceLimitMs = 60'000;
constexpr std::uint32_t kRealTimePaceLimitMs = 8000;

/// Clients tell the phases apart: each has one of its own, at the node that it needs.
class PaceTrial {
 public:
  PaceTrial(const ApiMenu& menu, Plan& plan)
      : plan_(plan),
        nodes_(menu.offer.network->nodes),
        limit_ms_(menu.offer.network->is_real_time ? kRealTimePaceLimitMs : kPaceLimitMs) {}

  /// Adds a call that is repeated until it succeeds, and returns its client.
  ClientId add(const Invocation& call, std::uint32_t node) {
    const ClientId client = phases_++ * nodes_ + node % nodes_;
    plan_.script.push_back({.verb = Verb::kInvoke,
                            .client = client_label(client),
                            .invocation = call,
                            .awaits = ScriptEntry::Await::kLag,
                            .timing = {.wait_ms = limit_ms_}});
    return client;
  }

  void add(const NetworkChange& change) {
    plan_.script.push_back({.kind = ScriptEntry::Kind::kNetwork, .change = change});
  }

  /// From the first call of `client` to the end of its last one. None unless that succeeded within
  /// the limit: a call that a link has held ends only after the heal.
  [[nodiscard]] std::optional<std::uint32_t> time_until_success(const History& history,
                                                                ClientId client) const {
    const std::vector<ApiCall>& calls = history.api_calls;
    const auto first = std::ranges::find(calls.begin() + 1, calls.end(), client, &ApiCall::client);
    const auto last = std::ranges::find(calls.rbegin(), calls.rend(), client, &ApiCall::client);
    if (first == calls.end() || !last->reply.is_ok() || last->outlasted_lag) return std::nullopt;
    const auto ms = static_cast<std::uint32_t>(last->reply.returned_ms - first->reply.called_ms);
    return ms < limit_ms_ ? std::optional(ms) : std::nullopt;
  }

 private:
  Plan& plan_;
  const std::uint32_t nodes_;
  const std::uint32_t limit_ms_;
  std::uint32_t phases_ = 0;
};

}  // namespace

NetworkPace measure_network(const ApiMenu& menu, Plan empty, Trials& trials) {
  constexpr std::uint32_t kNodesCutOff = 3;
  const NetworkOffer& network = *menu.offer.network;
  const Invocation write = probing_calls(menu.offer).front().invocation;
  TrialScript script(menu, std::move(empty), trials);
  PaceTrial trial(menu, script.plan());
  const ClientId first = trial.add(write, 0);
  std::vector<ClientId> delayed;
  std::vector<ClientId> readers;
  if (write.verb == ApiVerb::kPut) {
    Invocation read = first_way_of(menu, ApiVerb::kGet);
    read.arguments = Datum::of_list({write.arguments.at(0)});
    delayed.push_back(trial.add(read, network.nodes - 1));
    if (!menu.contract.sees_latest()) readers = {delayed.back(), trial.add(read, 0)};
  }
  const ClientId second = trial.add(write, 0);
  const bool has_failover = !menu.contract.failover_ms && network.nodes > 2;
  for (std::uint32_t node = 0; has_failover && node < std::min(network.nodes, kNodesCutOff);
       ++node) {
    trial.add({.fault = FaultKind::kPartition,
               .from = static_cast<NodeMask>(1U << node),
               .both_ways = true});
    delayed.push_back(trial.add(write, node + 1));
    trial.add(NetworkChange{});
  }
  fit_to_script(script.plan());
  const History* const history = script.run();
  if (history == nullptr) return {};
  const Datum& timers = history->api_calls.front().reply.result["network"]["timers"];
  NetworkPace pace{
      .start_ms = trial.time_until_success(*history, first).value_or(0),
      .call_ms = trial.time_until_success(*history, second).value_or(0),
      .failover_ms = static_cast<std::uint32_t>(menu.contract.failover_ms.value_or(0)),
      .shortest_timer_ms =
          static_cast<std::uint32_t>(std::min<double>(timers.at(0).number(), kNetworkWaitMsMax)),
      .longest_timer_ms =
          static_cast<std::uint32_t>(std::min<double>(timers.at(1).number(), kNetworkWaitMsMax))};
  for (const ClientId client : delayed)
    pace.failover_ms =
        std::max(pace.failover_ms, trial.time_until_success(*history, client).value_or(0));
  pace.reads_everywhere = !readers.empty() && std::ranges::all_of(readers, [&](ClientId client) {
    return std::ranges::any_of(history->api_calls, [client](const ApiCall& call) {
      return call.client == client && call.reply.is_ok();
    });
  });
  if (pace.start_ms <= pace.call_ms) pace.start_ms = 0;
  pace.failover_ms = std::max(pace.failover_ms, pace.start_ms);
  return pace;
}

}  // namespace causalcheck
