// The faults of a ClusterBackend.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "adapters/hosts/cluster/cluster_backend.h"
#include "adapters/hosts/disk/power_cut.h"
#include "harness/faults/disk_faults.h"
#include "harness/run/interrupted.h"
#include "harness/run/recovery.h"
#include "harness/run/retries.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/workload/plan/long_fault.h"

namespace causalcheck {
namespace {

/// How a fault at a site has brought its phase about, in words.
std::string lead_up_to(const Outage& outage) {
  if (outage.aim != nullptr && outage.aim->phase == kRecoveryPhase)
    return "first a kill and a restart";
  return outage.aim != nullptr && outage.aim->phase == kShutdownPhase ? "first SIGTERM" : "";
}

}  // namespace

Outage ClusterBackend::of_one(FaultKind kind, std::string_view node) const {
  Outage outage{kind, {std::string(node)}};
  for (const std::string& other : nodes()) {
    if (other == node || kind != FaultKind::kPartition) continue;
    outage.links.emplace_back(node, other);
    outage.links.emplace_back(other, node);
  }
  return outage;
}

std::vector<ClusterNetwork::Link> ClusterBackend::links_of(const Outage& outage) const {
  std::vector<ClusterNetwork::Link> links;
  for (const auto& [from, to] : outage.links) links.emplace_back(index_of(from), index_of(to));
  // The nodes of roles stay on the side that is not cut off.
  for (const std::string& node : outage.nodes) {
    const bool is_mute =
        std::ranges::any_of(outage.links, [&](const auto& link) { return link.first == node; });
    const bool is_deaf =
        std::ranges::any_of(outage.links, [&](const auto& link) { return link.second == node; });
    for (std::size_t other = file_.nodes; other < nodes_->places().size(); ++other) {
      if (is_mute) links.emplace_back(index_of(node), other);
      if (is_deaf) links.emplace_back(other, index_of(node));
    }
  }
  return links;
}

Result<void> ClusterBackend::crash_and_restart(std::string_view node, Runtime&) {
  const Outage outage = of_one(FaultKind::kCrash, node);
  if (Result<void> killed = begin_outage(outage); killed.has_error()) return killed;
  return end_outage(outage);
}

Result<void> ClusterBackend::lose_power(std::string_view node, Runtime& runtime) {
  Outage outage = of_one(FaultKind::kPowerLoss, node);
  outage.runtime = &runtime;
  const Result<void> lost = begin_outage(outage);
  const Result<void> back = end_outage(outage);
  return lost.has_error() ? lost : back;
}

Result<void> ClusterBackend::cut_power(const Outage& outage) {
  const PowerCut cut = draw_power_cut(choices_of(*outage.runtime), total_loss_);
  has_lost_power_ = true;
  std::string losses = last_losses();
  Result<void> done = for_each_node(outage, [&](const std::string& node) -> Result<void> {
    const Result<std::string> lost = nodes_->data(index_of(node)).lose_power(cut);
    if (lost.has_error()) return lost.error();
    losses += fmt::format("{}{}: {}", losses.empty() ? "" : "; ", node, *lost);
    return {};
  });
  const std::lock_guard lock(mutex_);
  losses_ = std::move(losses);
  return done;
}

std::string ClusterBackend::last_losses() const {
  const std::lock_guard lock(mutex_);
  return losses_;
}

Result<void> ClusterBackend::begin_outage(const Outage& outage) {
  disturbed_ = has_had_fault_ = true;
  note_in_log(outage, true);
  if (outage.aim != nullptr) {
    Result<void> reached = reach_phase(outage, *outage.aim);
    if (reached.has_error() || outage.kind == FaultKind::kIoError) return reached;
  }
  if (kFaultsOfVirtualTime.contains(outage.kind)) return spoil_links_or_clocks(outage);
  if (outage.kind == FaultKind::kPartition) return nodes_->cut(links_of(outage));
  if (outage.kind == FaultKind::kIoError) return fail_file_calls(outage);
  if (outage.kind == FaultKind::kUpgrade) return upgrade_in_turn(outage);
  if (outage.kind == FaultKind::kDiskLoss || outage.kind == FaultKind::kMembership)
    return remove_node(outage);
  if (outage.kind == FaultKind::kSlowDisk) return slow_disks(outage, true);
  if (outage.kind == FaultKind::kShutdown) return restart_in_turn(outage);
  if (outage.kind != FaultKind::kPause) return kill(outage);
  return for_each_node(outage,
                       [this](const std::string& node) { return nodes_->pause(index_of(node)); });
}

Result<void> ClusterBackend::end_outage(const Outage& outage) {
  note_in_log(outage, false);
  switch_virtual_power(outage, true);
  if (kFaultsOfVirtualTime.contains(outage.kind)) return mend_links_or_clocks(outage);
  if (outage.kind == FaultKind::kPartition) return nodes_->heal(links_of(outage));
  if (outage.kind == FaultKind::kIoError) return heal_disks(outage);
  if (outage.kind == FaultKind::kUpgrade) return {};
  if (outage.kind == FaultKind::kDiskLoss || outage.kind == FaultKind::kMembership)
    return bring_back_empty(outage);
  if (outage.kind == FaultKind::kSlowDisk) return slow_disks(outage, false);
  if (outage.kind != FaultKind::kPause) return restart(outage);
  return for_each_node(outage,
                       [this](const std::string& node) { return nodes_->resume(index_of(node)); });
}

// Nodes that are killed together all stand still first, so that none sees the others go. One that
// waits for its disk cannot be stopped, and changes no more files.
Result<void> ClusterBackend::kill(const Outage& outage) {
  const bool loses_power = outage.kind == FaultKind::kPowerLoss;
  Outage slow;
  std::string places = lead_up_to(outage);
  bool has_hit = outage.aim != nullptr && outage.aim->call == kEndOfPhase;
  const Result<void> paused = for_each_node(outage, [&](const std::string& node) -> Result<void> {
    constexpr std::chrono::milliseconds kWriteWait{100};
    WatchedFolder& data = nodes_->data(index_of(node));
    const std::optional<std::string> place = data.disarm();
    if (place)
      places += fmt::format("{}{} was killed {}", places.empty() ? "" : "; ", node, *place);
    has_hit = has_hit || place;
    if (place || data.is_slow()) {
      data.freeze();
      slow.nodes.push_back(node);
      return {};
    }
    if (outage.aim != nullptr && nodes_->is_killed(index_of(node))) return {};
    return loses_power && data.hold_synchronous_write(kWriteWait) ? Result<void>()
                                                                  : nodes_->pause(index_of(node));
  });
  switch_virtual_power(outage, false);
  for (const std::string& node : outage.nodes) nodes_->kill(index_of(node));
  is_aiming_ = false;
  if (has_hit) note_hit_at_site(outage);
  {
    const std::lock_guard lock(mutex_);
    losses_ = std::move(places);
  }
  if (paused.has_value() && loses_power) return cut_power(outage);
  const Result<void> thawed = for_each_node(slow, [this](const std::string& node) {
    return nodes_->data(index_of(node)).keep_everything();
  });
  return paused.has_error() ? paused : thawed;
}

Result<void> ClusterBackend::slow_disks(const Outage& outage, bool are_slow) {
  constexpr std::chrono::milliseconds kDelay{30};
  for (const std::string& node : outage.nodes)
    nodes_->data(index_of(node)).slow_down(kDelay, are_slow ? UINT32_MAX : 0);
  return {};
}

// A server may owe its data to a clean shutdown, so only a run that has kills anyway is impatient.
Result<void> ClusterBackend::shut_down(const std::string& node) {
  constexpr Time kUsualGrace = std::chrono::seconds(10);
  constexpr FaultSet kKilling{FaultKind::kCrash, FaultKind::kPowerLoss, FaultKind::kUpgrade};
  const bool may_kill = !(expected_ & kKilling).empty();
  const Time grace = !may_kill          ? file_.start_timeout
                     : ignores_sigterm_ ? facts_.traits.failover
                                        : kUsualGrace;
  if (nodes_->shut_down(index_of(node), grace) || process_is_interrupted) return {};
  ignores_sigterm_ = true;
  const std::string text = fmt::format("{} did not exit within {:g} s of SIGTERM", node,
                                       std::chrono::duration<double>(grace).count());
  if (!may_kill)
    return Error(ErrorCode::kUnavailable,
                 text + R"(; raise "start_timeout", or add crash to --faults)");
  const std::lock_guard lock(mutex_);
  losses_ += fmt::format("{}{}, and was killed", losses_.empty() ? "" : "; ", text);
  return {};
}

// The last node stays down until the outage ends.
Result<void> ClusterBackend::restart_in_turn(const Outage& outage) {
  {
    const std::lock_guard lock(mutex_);
    losses_ = outage.nodes.size() > 1 ? "one after another" : "";
  }
  for (const std::string& node : outage.nodes) {
    Result<void> done = shut_down(node);
    if (done.has_error() || node == outage.nodes.back()) return done;
    if (done = restart(of_one(outage.kind, node)); done.has_error()) return done;
    SteadyRuntime().sleep_until(facts_.traits.failover / 2);
  }
  return {};
}

Result<void> ClusterBackend::fail_file_calls(const Outage& outage) {
  IoError error = draw_io_error(choices_of(*outage.runtime));
  // In such a run a node's reads are not watched, and it may open no file for a long time.
  if (error.first >= IoError::Calls::kNames) error.first = IoError::Calls::kSyncs;
  error.limit = std::chrono::ceil<std::chrono::milliseconds>(2 * facts_.traits.failover);
  for (const std::string& node : outage.nodes) nodes_->data(index_of(node)).fail_calls(error);
  return {};
}

// A server may exit, or refuse work until it is started again.
Result<void> ClusterBackend::heal_disks(const Outage& outage) {
  std::string failed = lead_up_to(outage);
  has_failed_file_calls_ = false;
  await_quiet_disks(outage);
  const Result<void> kept = for_each_node(outage, [&](const std::string& node) {
    WatchedFolder& data = nodes_->data(index_of(node));
    data.end_errors();
    nodes_->kill(index_of(node));
    const std::string calls = data.take_failed_calls();
    if (!calls.empty()) has_failed_file_calls_ = true;
    failed += fmt::format("{}{}: {}, and it was restarted", failed.empty() ? "" : "; ", node,
                          calls.empty() ? "no file call failed" : calls);
    return data.keep_everything();
  });
  {
    const std::lock_guard lock(mutex_);
    losses_ = std::move(failed);
  }
  if (has_failed_file_calls_) note_hit_at_site(outage);
  return kept.has_error() ? kept : restart(outage);
}

// A node loses its data only while all others have theirs.
Result<void> ClusterBackend::remove_node(const Outage& outage) {
  const std::size_t node = index_of(outage.nodes.front());
  Result<void> done = await_replicas();
  if (done.has_error()) return done;
  nodes_->allow_exit(node);
  if (outage.kind == FaultKind::kMembership)
    done = nodes_->run_until_done("leave", file_.leave, node);
  nodes_->kill(node);
  return done.has_error() ? done : nodes_->empty_disk(node);
}

Result<void> ClusterBackend::bring_back_empty(const Outage& outage) {
  const std::size_t node = index_of(outage.nodes.front());
  const bool was_spent = std::exchange(is_spent_, true);  // unless all goes well
  if (!nodes_->is_killed(node)) return {};
  Result<void> done;
  if (outage.kind == FaultKind::kMembership)
    done = nodes_->run_until_done("join", file_.join, node);
  nodes_->data(node).accept_changes();  // of `setup` and `join`
  if (done.has_value()) done = restart(outage);
  if (done.has_value()) done = await_replicas();
  if (done.has_value()) is_spent_ = was_spent;
  return done;
}

Result<void> ClusterBackend::upgrade_in_turn(const Outage& outage) {
  is_upgraded_ = true;
  for (const std::string& node : outage.nodes) {
    Result<void> done = await_replicas();
    if (done.has_value()) done = nodes_->use_new_version(index_of(node));
    if (done.has_value() && outage.is_graceful) done = shut_down(node);
    if (done.has_error()) return done;
    nodes_->kill(index_of(node));
    if (done = restart(of_one(FaultKind::kCrash, node)); done.has_error()) return done;
  }
  return {};
}

// Another adapter process writes a new key, which then has to show on every node.
Result<void> ClusterBackend::await_replicas() {
  SteadyRuntime clock;
  RetryPauses retries(clock, recovery_limit());
  const RunInfo run = probe_run(++probes_, facts_.traits.failover, facts_.api_offer);
  std::unique_ptr<Backend> adapter;
  const auto is_everywhere = [&]() -> Result<void> {
    if (adapter == nullptr) {
      Result<std::unique_ptr<Backend>> started = another_adapter();
      if (started.has_error()) return started.error();
      if (Result<void> ready = (*started)->reset(run); ready.has_error()) return ready;
      if (Result<void> written = probe_service(**started, run, {}); written.has_error())
        return written;
      adapter = *std::move(started);
    }
    if (run.api_options) return {};  // it cannot read one node alone
    for (const std::string& node : addresses()) {
      const Result<std::vector<Entry>> listed = adapter->drain(run.topics.front(), node, clock);
      if (listed.has_error()) return listed.error();
      if (listed->empty() && !facts_.declared.promises.partial_replicas) {
        return Error(ErrorCode::kUnavailable, node + " lacks a new write");
      }
    }
    return {};
  };
  Result<void> served = is_everywhere();
  while (served.has_error() && !nodes_->died() && !process_is_interrupted && retries.pause())
    served = is_everywhere();
  if (served.has_value()) return served;
  const std::string why = served.error().text.substr(0, served.error().text.find_first_of(";\n"));
  const std::lock_guard lock(mutex_);
  if (!failure_ && !nodes_->died()) {
    failure_ = {StoreFailure::Kind::kRecovery,
                "the nodes did not catch up after all faults had healed: " + why};
  }
  return served;
}

// Nobody stops a node by hand twice in one campaign, so the second clean exit is its own.
std::optional<StoreFailure> ClusterBackend::exit_after_fault() const {
  if (nodes_ == nullptr || !has_had_fault_ || has_ended_from_outside()) return std::nullopt;
  for (const NodeExit& exit : nodes_->exits()) {
    if (exit.cause == NodeExit::Cause::kUnclear && !has_seen_clean_exit_) continue;
    return StoreFailure{StoreFailure::Kind::kRecovery,
                        fmt::format("node {} went down after a fault, and {}",
                                    nodes_->places()[exit.node].name, exit.text)};
  }
  return std::nullopt;
}

// A server is to blame if it exits on its own data, or needs longer than the file allows.
Result<void> ClusterBackend::restart(const Outage& outage) {
  std::vector<std::size_t> indices;
  for (const std::string& node : outage.nodes) indices.push_back(index_of(node));
  for (const std::size_t node : indices) {
    if (has_phases_) nodes_->data(node).enter_phase(kRecoveryPhase);
  }
  Result<void> up = nodes_->restart(indices);
  if (up.has_value()) await_quiet_disks(outage);
  if (up.has_value() || has_ended_from_outside()) return up;
  const std::vector<NodeExit> exits = nodes_->exits();
  const std::string& why = up.error().text;
  const std::lock_guard lock(mutex_);
  for (const NodeExit& exit : exits) {
    if (failure_ || std::ranges::count(indices, exit.node) == 0) continue;
    failure_ = {StoreFailure::Kind::kRecovery,
                fmt::format("node {} did not start again, and {}", nodes_->places()[exit.node].name,
                            exit.text)};
  }
  if (!failure_ && exits.empty()) {
    failure_ = {StoreFailure::Kind::kRecovery,
                "a node did not start again: " + why.substr(0, why.find(';'))};
  }
  return up;
}

}  // namespace causalcheck
