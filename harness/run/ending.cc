#include "harness/run/ending.h"

#include <algorithm>
#include <numeric>
#include <ranges>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "checker/judge/fault_overlap.h"
#include "checker/model/call_errors.h"
#include "checker/model/models.h"
#include "harness/store/simulated.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/offer.h"
#include "harness/workload/table/probing_calls.h"

namespace causalcheck {
namespace {

bool is_plain_read(const Invocation& call) {
  return row_of(call.verb).only_reads() || call.verb == ApiVerb::kLength;
}

/// Whether call `index` is an increment of a key to which a later call may have given a text.
bool has_lost_its_counter(std::size_t index, const History& history) {
  const Invocation& made = history.api_calls[index].invocation;
  if (made.verb != ApiVerb::kIncrement) return false;
  return std::ranges::any_of(
      history.api_calls | std::views::drop(index), [&](const ApiCall& later) {
        const Datum& arguments = later.invocation.arguments;
        return later.invocation.verb == ApiVerb::kPut && arguments.at(0) == made.arguments.at(0) &&
               !arguments.at(1).is_number();
      });
}

/// The latest first. Off a network, each client's writes count by themselves.
std::vector<ApiCall> failed_calls(const History& history, bool has_nodes) {
  std::vector<ApiCall> failed;
  std::set<std::tuple<std::string, Datum, ClientId>> seen;
  for (std::size_t i = history.api_calls.size(); i-- > 0;) {
    if (!history.api_calls[i].reply.is_unknown()) continue;
    ApiCall call = history.api_calls[i];
    Invocation& made = call.invocation;
    if (made.verb == ApiVerb::kDrain) made = {ApiVerb::kDequeue};
    const ApiVerbRow& row = row_of(made.verb);
    if ((!row.is_listed && made.verb != ApiVerb::kOperation) || row.opens_handle() ||
        made.on.is_number() || row.takes(ApiArgument::kOffset))
      continue;
    // Elsewhere, a call that neither raised an error nor hung was kept from the store by a fault.
    // Maintenance need not finish at every node.
    const bool needs_error = !has_nodes || row.group == ApiGroup::kUpkeep;
    const bool has_error =
        call.reply.status == ApiReply::Status::kThrew ||
        (!has_nodes && (call.reply.facts || call.reply.fatal == FatalEnd::kHang));
    if ((needs_error && !has_error) || model::may_refuse(i, history) ||
        has_lost_its_counter(i, history))
      continue;
    made.handle = 0;
    const Datum key = made.verb == ApiVerb::kGet && has_error ? made.arguments : Datum();
    const ClientId writer = has_nodes || is_plain_read(made) ? 0 : call.client;
    if (seen.emplace(made.method(), key, writer).second) failed.push_back(std::move(call));
  }
  return failed;
}

/// A node may lead some shards and follow others, so other keys would show nothing. An update could
/// fail for the value of such a put.
std::vector<ApiCall> puts_of_same_keys(const ApiCall& write, const TableOffer& offer) {
  const ApiVerbRow& row = row_of(write.invocation.verb);
  const std::vector<ApiCall> probes = probing_calls(offer);
  std::vector<ApiCall> puts;
  if (!row.names_keys() || row.group == ApiGroup::kUpdate || probes.empty() ||
      probes.front().invocation.verb != ApiVerb::kPut ||
      probes.front().invocation.method() == write.invocation.method())
    return puts;
  visit_keys(write.invocation, [&](const Datum& key) {
    Invocation put = probes.front().invocation;
    put.arguments = Datum::of_list({key, put.arguments.at(1)});
    puts.push_back({std::move(put), {}, write.client});
  });
  return puts;
}

/// A read of the key that probing_calls writes, or of the length of a queue.
std::optional<Invocation> probing_read(const TableOffer& offer) {
  for (Invocation method : methods_in(offer)) {
    if (method.verb == ApiVerb::kLength) return method;
    if (method.verb != ApiVerb::kGet && method.verb != ApiVerb::kRead) continue;
    const std::vector<ApiCall> writes = probing_calls(offer);
    if (writes.empty() || row_of(writes.front().invocation.verb).reach != row_of(method.verb).reach)
      continue;
    method.arguments = Datum::of_list({writes.front().invocation.arguments.at(0)});
    return method;
  }
  return std::nullopt;
}

/// The end of the last fault that has hit a node, and neither a client nor its storage calls.
std::optional<Position> end_of_node_faults(const History& history) {
  std::optional<Position> end;
  for (const FaultWindow& fault : history.faults) {
    if (!client_concerned(fault, history) && !fault.target.ends_with(kStorageTarget))
      end = std::max(end.value_or(0), fault.end);
  }
  return end;
}

/// Whether a store in a folder has been opened on a healthy disk since all that may have made it
/// stop for good. Only such a restart ends the window of an I/O error.
bool has_reopened_since_errors(const History& history) {
  return std::ranges::all_of(history.faults, [&history](const FaultWindow& fault) {
    if (fault.kind != to_string(FaultKind::kIoError))
      return !model::harms_disk(fault) && fault.kind != model::kBuggifyFault;
    return std::ranges::any_of(history.faults, [&fault](const FaultWindow& restart) {
      return model::restarts_store(restart) && restart.start < fault.end && fault.end < restart.end;
    });
  });
}

// Gossip may reach each peer by chance, and a backoff grows with the outage. A store may also count
// ticks, or have timers that its library does not report.
NetworkLimits network_limits(const EndingClock& clock) {
  constexpr std::int64_t kCatchUpMs = 70'000;
  const auto& [nodes, tick, longest, failover, lag_max, outage] = clock.network;
  const std::int64_t rounds = 20 * nodes;
  const std::int64_t expected =
      clock.is_virtual
          ? std::max({lag_max, std::int64_t{10'000}, 1000 * tick, rounds * failover, 2 * outage,
                      std::min(rounds * longest, std::max(10 * longest, 20'000 * tick))})
          : std::max(lag_max, 5 * failover);
  const Time patience = clock.is_virtual ? clock.patience : Time::zero();
  return {.first_pause = std::max({std::int64_t{kCallPatienceMs}, failover / 2, tick}),
          .expected = expected,
          .catch_up = std::max(expected, kCatchUpMs),
          .whole = std::max(expected, patience / std::chrono::milliseconds(1))};
}

}  // namespace

EndingLimits ending_limits(const EndingClock& clock) {
  const Time recovery = std::max(clock.node_recovery, clock.catch_up);
  const Time virtual_limit = std::max(kVirtualPatience, recovery);
  // The runs that shrink and replay a failure to converge wait only several times as long as the
  // store has ever needed.
  const Time undeclared =
      clock.lag_of_accused
          ? std::min(kUndeclaredLag, kLongestAgreementPause + 4 * *clock.lag_of_accused)
          : kUndeclaredLag;
  const Time lag =
      clock.lag_max > Time::zero() ? clock.lag_max : std::max(undeclared, clock.patience);
  return {.after_client_faults = clock.is_virtual ? virtual_limit : clock.call_timeout,
          .after_node_faults = clock.is_virtual ? virtual_limit : recovery,
          .tries_of_a_loop = clock.call_timeout > Time::zero() ? recovery / clock.call_timeout : 0,
          .service = clock.is_cluster ? clock.node_recovery : recovery,
          .agreement = std::max(lag, clock.catch_up),
          .network = network_limits(clock)};
}

Time patience_in_simulation(const Plan& plan) {
  const std::size_t settle = settle_in(plan.script);
  const bool is_short =
      settle < plan.script.size() && plan.script[settle].awaits == ScriptEntry::Await::kLink;
  return is_short ? Time::zero() : kVirtualPatience;
}

bool acknowledges_write_from(Position from, const History& history) {
  const auto is_write = [from](const ApiCall& call) {
    return row_of(call.invocation.verb).writes && call.start >= from && call.reply.is_ok();
  };
  return std::ranges::any_of(history.api_calls, is_write) ||
         std::ranges::any_of(history.operations, [from](const Operation& o) {
           return o.is_write() && o.start >= from && o.end != kNever && o.outcome == Outcome::kOk;
         });
}

EndingRule ending_of(const History& history, const EndingClock& clock) {
  const TableOffer offer = offer_in(history);
  std::vector<ApiCall> failed = failed_calls(history, offer.network.has_value());
  EndingRule ending;
  if (offer.network) {
    for (ApiCall& call : failed) ending.calls.push_back({std::move(call.invocation)});
    return ending;
  }
  // A node of a cluster is started again at the end of each I/O error.
  if (model::may_stop_for_good(history) && !clock.is_cluster &&
      !(offer.is_in_folder && has_reopened_since_errors(history))) {
    if (!failed.empty()) ending.excuse = Gap::kProgressAfterDiskError;
    return ending;
  }
  // A store in a folder has started again by the time that its fault ends.
  const std::optional<Position> healed =
      offer.is_in_folder ? std::nullopt : end_of_node_faults(history);
  ending.follows_node_fault = healed.has_value();
  const EndingLimits limits = ending_limits(clock);
  ending.limit = healed ? limits.after_node_faults : limits.after_client_faults;
  ending.tries_of_a_loop = limits.tries_of_a_loop;

  std::vector<ClientId> anywhere(offer.connects ? history.clients.size() : 1);
  std::iota(anywhere.begin(), anywhere.end(), 0);
  const auto read_everywhere = [&](const Invocation& read) {
    for (const ClientId client : anywhere) ending.calls.push_back({read, {client}});
  };
  // Without a read, only its writes can show that a connection is of any use.
  const std::optional<Invocation> read =
      healed && offer.connects ? probing_read(offer) : std::nullopt;
  for (const ApiCall& call : failed) {
    if (is_plain_read(call.invocation)) {
      read_everywhere(call.invocation);
    } else if (!read) {
      ending.calls.push_back({call.invocation, {call.client}});
    } else {
      std::vector<ClientId> clients = anywhere;
      std::swap(clients.front(), clients.at(call.client));
      ending.calls.push_back({.invocation = call.invocation,
                              .clients = std::move(clients),
                              .puts_of_same_keys = puts_of_same_keys(call, offer)});
      if (call.start > *healed) ending.excuse = Gap::kWritesAtEveryConnection;
    }
  }
  if (read) read_everywhere(*read);
  // In real time await_recovery asks for this write, and can tell a cluster from its adapter.
  if (clock.is_virtual && healed && acknowledges_write_from(0, history) &&
      !acknowledges_write_from(*healed, history)) {
    for (const ApiCall& call : probing_calls(offer)) {
      const ApiVerb verb = call.invocation.verb;
      // An operation of the user's may be refused for its arguments.
      if (verb != ApiVerb::kDrain)
        ending.calls.push_back({call.invocation, anywhere, verb == ApiVerb::kOperation});
    }
  }
  return ending;
}

}  // namespace causalcheck
