#include "harness/run/recovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>

#include "checker/judge/fault_overlap.h"
#include "checker/model/table_offer.h"
#include "harness/faults/fault_powers.h"
#include "harness/run/ending.h"
#include "harness/run/interrupted.h"
#include "harness/run/retries.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/run/settled_reads.h"
#include "harness/store/owns_cluster.h"
#include "harness/store/speaks_exec.h"

namespace causalcheck {
namespace {

// Probes go on for this long even if the run used up the limit: one error may be chance.
constexpr Time kShortestProbing = std::chrono::seconds(1);

const FaultWindow* last_node_fault(const HealedRun& run) {
  const FaultWindow* last = nullptr;
  for (const FaultWindow& window : run.history.faults) {
    if (std::ranges::count(run.not_injected, window.start) > 0) continue;
    if (!client_concerned(window, run.history) && (last == nullptr || window.end >= last->end)) {
      last = &window;
    }
  }
  return last;
}

bool is_answered(const Operation& o) { return o.end != kNever && o.outcome == Outcome::kOk; }

bool answers_call_from(Position from, const History& history) {
  const auto is_call = [from](const ApiCall& call) {
    return call.start >= from && call.reply.is_ok();
  };
  return std::ranges::any_of(history.api_calls, is_call) ||
         std::ranges::any_of(history.operations, [from](const Operation& o) {
           return o.start >= from && is_answered(o);
         });
}

std::optional<std::string> why_backend_is_down(const Backend& backend) {
  const auto* const reporter = dynamic_cast<const ReportsCrashes*>(&backend);
  return reporter == nullptr ? std::nullopt : reporter->went_down();
}

Recovery failed_recovery(std::string text) {
  std::ranges::replace(text, '\n', ' ');
  return {StoreFailure{StoreFailure::Kind::kRecovery, std::move(text)}};
}

/// `error` without the request and the logs that follow it. The artifact has those.
std::string gist_of(const std::string& error) {
  return error.substr(0, std::min(error.find("; the request: "), error.find("; the end of its ")));
}

Recovery never_served(std::string_view who, const HealedRun& run, const std::string& why) {
  return failed_recovery(fmt::format(
      "the {} did not serve again within {:g} s after all faults had healed (--stall-timeout gives "
      "it longer): {}",
      who, std::chrono::duration<double>(run.limit).count(), gist_of(why)));
}

/// Whether every node shows nothing for a topic that was written and never deleted.
bool has_lost_topic(Backend& adapter, const std::vector<std::string>& nodes, const HealedRun& run) {
  std::set<TopicId> written;
  for (const Operation& o : run.history.operations) {
    if (o.is_write() && is_answered(o)) written.insert(o.topic);
  }
  for (const Operation& o : run.history.operations) {
    if (o.is_write() && o.is_delete) written.erase(o.topic);
  }
  SteadyRuntime clock;
  bool has_failed = false;  // more reads would only wait for more timeouts
  return std::ranges::any_of(written, [&](TopicId topic) {
    return !has_failed && std::ranges::none_of(nodes, [&](const std::string& node) {
      const Result<std::vector<Entry>> listed = adapter.drain(run.info.topics[topic], node, clock);
      has_failed = has_failed || listed.has_error();
      return has_failed || !listed->empty();
    });
  });
}

/// What a new adapter process finds.
struct SecondOpinion {
  Result<void> served{};
  bool has_lost_topic = false;
};

SecondOpinion ask_another_adapter(OwnsCluster& cluster, const HealedRun& run) {
  Result<std::unique_ptr<Backend>> started = cluster.another_adapter();
  if (started.has_error()) return {started.error()};
  Backend& adapter = **started;
  if (const Result<void> ready = adapter.reset(run.info); ready.has_error()) return {ready};
  const bool has_lost = has_lost_topic(adapter, cluster.addresses(), run);
  return {probe_service(adapter, run.info, cluster.addresses()), has_lost};
}

/// `error` is that of the last probe through the run's own adapter.
Recovery blame_in_cluster(Backend& backend, OwnsCluster& cluster, const HealedRun& run,
                          const Error& error, RetryPauses& retries) {
  cluster.replace_at_reset();
  if (cluster.has_lost_node()) return {};  // the backend knows whether it is to blame
  const std::optional<std::string> down = why_backend_is_down(backend);
  SecondOpinion second = ask_another_adapter(cluster, run);
  while (second.served.has_error() && !process_is_interrupted && retries.pause(kShortestProbing)) {
    second = ask_another_adapter(cluster, run);
  }
  if (second.served.has_error()) {
    return never_served("cluster", run,
                        down ? gist_of(second.served.error().text) + "; " + *down : error.text);
  }
  if (down) return {};  // the run is cut off for that
  // The second reset may have made a lost table or stream anew, which is no recovery.
  if (second.has_lost_topic) return never_served("cluster", run, error.text);
  return {.adapter_problem =
              "after the faults the cluster served a new adapter process, but not the old one; "
              "make the adapter reconnect: " +
              gist_of(error.text)};
}

}  // namespace

std::optional<std::string> give_up_failed_cluster(OwnsCluster& cluster, const History& history) {
  const FaultWindow* const failure = failure_in(history);
  if (failure == nullptr || failure->kind != to_string(StoreFailure::Kind::kRecovery))
    return std::nullopt;
  cluster.replace_at_reset();
  const std::optional<std::string> node =
      cluster.has_lost_node() ? std::nullopt : cluster.starved_node();
  if (!node) return std::nullopt;
  return fmt::format(
      "node {} hardly got a processor; use fewer --jobs, or a machine with less load", *node);
}

RunInfo probe_run(std::uint64_t number, Time call_timeout, const Datum& offer) {
  RunInfo run{fmt::format("probe-{}", number), {"t0"}, call_timeout};
  if (!offer.is_null() && !TableOffer(offer).takes_cascade) run.api_options.emplace();
  return run;
}

Result<void> probe_service(Backend& backend, const RunInfo& run,
                           const std::vector<std::string>& nodes) {
  if (run.api_options) return probe_table(*powers_of(backend).api, 1);
  const auto failed = [](const std::string& what, const Error& error) {
    return Error(error.code, fmt::format("{} failed: {}", what, error.text));
  };
  SteadyRuntime clock;
  const Result<std::unique_ptr<Session>> session = backend.open({0, "A"}, clock, nullptr);
  if (session.has_error()) return failed("open", session.error());
  Result<Ack> ack = Ack{};
  for (const std::string& topic : run.topics) {
    if (ack.has_value())
      ack = (*session)->commit({topic, kProbePayload}, clock.now() + run.call_timeout);
  }
  const Result<ResumeToken> closed = (*session)->close();
  if (ack.has_error()) return failed("a write", ack.error());
  if (closed.has_error()) return failed("close", closed.error());
  for (const std::string& node : nodes) {
    for (const std::string& topic : run.topics) {
      const Result<std::vector<Entry>> listed = backend.drain(topic, node, clock);
      if (listed.has_error()) {
        return failed(node.empty() ? "a read" : "a read of " + node, listed.error());
      }
    }
  }
  return {};
}

Recovery await_recovery(Backend& backend, const HealedRun& run) {
  const bool is_program = dynamic_cast<const SpeaksExec*>(&backend) != nullptr;
  if (!is_program || powers_of(backend).folder != nullptr) return {};
  const FaultWindow* const fault = last_node_fault(run);
  if (fault == nullptr) return {};
  if (run.ended_well && acknowledges_write_from(fault->end, run.history)) return {};
  auto* const cluster = dynamic_cast<OwnsCluster*>(&backend);
  if (cluster == nullptr) {
    if (const std::optional<std::string> down = why_backend_is_down(backend)) {
      if (fault->kind != "crash" || answers_call_from(fault->end, run.history)) return {};
      return failed_recovery("the store answered no call after its restart: " + *down);
    }
    if (!acknowledges_write_from(0, run.history)) return {};
  }
  const std::vector<std::string> nodes =
      cluster == nullptr ? std::vector<std::string>() : backend.nodes();
  SteadyRuntime clock;
  RetryPauses retries(clock, std::max(run.limit - run.elapsed, kShortestProbing));
  const auto probe = [&] {
    return run.info.api_options ? probe_table(*powers_of(backend).api, run.history.clients.size())
                                : probe_service(backend, run.info, nodes);
  };
  Result<void> served = probe();
  while (served.has_error() && !why_backend_is_down(backend) && !process_is_interrupted &&
         retries.pause()) {
    served = probe();
  }
  if (served.has_value()) return {};
  if (cluster != nullptr) return blame_in_cluster(backend, *cluster, run, served.error(), retries);
  if (why_backend_is_down(backend)) return {};
  return never_served("store", run, served.error().text);
}

}  // namespace causalcheck
