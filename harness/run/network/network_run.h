#pragma once

#include <functional>
#include <optional>
#include <string>

#include "checker/history.h"
#include "checker/verdict.h"
#include "harness/store/offers_api.h"
#include "harness/store/runtime.h"
#include "harness/workload/plan/call_script.h"

namespace causalcheck {

struct NetworkRun {
  History history{};
  std::optional<Report> report{};  // of `history`, if it has been checked on the way
  bool has_lost_request = false;   // the adapter exited or hung
  bool has_storm = false;          // the event loop has ended the run for one
  bool needs_trace = false;        // only its sends can show whether it has broken a rule of Raft
};

struct NetworkRunOptions {
  Time lag_max{};
  bool is_stepwise = false;  // so that the history has all calls before an exit or a hang
  std::function<void()> on_progress{};
  bool awaits_burst = false;  // one that is under way at the end gets time to show whether it grows
  Position events_max = 0;    // as Plan::network_events_max
  bool is_traced = false;     // the nodes report their messages
};

/// Runs `script` on nodes that were just reset. `opened` has only ApiVerb::kOpen.
/// After NetworkEnding, messages that answer each other have to die down.
[[nodiscard]] NetworkRun run_on_network(const CallScript& script, OffersApi& api, History opened,
                                        const NetworkRunOptions& options);

/// Whether the process of the nodes ended or hung in `history`, and no journal tells where.
[[nodiscard]] bool lacks_journal(const History& history);

/// Whether a run can wait for the longest timer, while the shortest one keeps firing.
[[nodiscard]] bool can_outlast(double shortest_timer_ms, double longest_timer_ms);

/// The first difference between two histories of one plan, as a sentence that names a node. Empty
/// if there is none. Messages are compared only if both have them.
[[nodiscard]] std::string unrepeatable_node(const History& first, const History& second);

}  // namespace causalcheck
