#include "adapters/cluster/cluster_backend.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "adapters/disk/power_cut.h"
#include "checker/visible.h"
#include "harness/run/recovery.h"
#include "harness/run/retries.h"
#include "harness/schedule/steady_runtime.h"
#include "harness/secrets.h"

namespace causalcheck {
namespace {

constexpr Time kShortestCatchUp = std::chrono::seconds(30);
constexpr Time kProbeWait = std::chrono::seconds(5);
constexpr Time kWriteBehindWait = std::chrono::seconds(2);

RunInfo probe_run(std::uint64_t number) {
  return {fmt::format("probe-{}", number), {"t0"}, kProbeWait};
}

}  // namespace

Result<void> ClusterBackend::start(bool watched) {
  program_.reset();
  nodes_.reset();
  is_spent_ = false;
  const std::uint64_t earlier_probe = served_probe_;
  Result<std::unique_ptr<ClusterNodes>> started = ClusterNodes::start(file_, watched);
  if (started.has_error()) return started.error();
  nodes_ = *std::move(started);
  Result<void> done = start_program();
  if (done.has_value()) take_declaration();
  if (done.has_value()) done = await_service();
  if (done.has_value() && watched && !data_elsewhere_) done = locate_data(earlier_probe);
  if (done.has_value()) return done;
  program_.reset();
  nodes_.reset();
  return done;
}

// A program that connects before it says hello may fail until the first election is over.
Result<void> ClusterBackend::start_program() {
  SteadyRuntime clock;
  const Time failover = file_.failover.value_or(FailoverTraits{}.failover);
  RetryPauses retries(clock, std::min(file_.start_timeout, kProbeWait + 2 * failover));
  const std::string name = scrub_script(file_.adapter);
  try {
    while (true) {
      auto started = ExecBackend::start(name, nodes_->adapter_command());
      if (started.has_value()) {
        program_ = *std::move(started);
        return {};
      }
      if (const auto dead = nodes_->died()) return Error(ErrorCode::kUnavailable, *dead);
      if (retries.pause()) continue;
      return Error(ErrorCode::kUnavailable,
                   fmt::format("the adapter '{}': {}", name, scrub_secrets(started.error().text)));
    }
  } catch (const AdapterMisuse& misuse) {
    return Error(ErrorCode::kUnavailable, misuse.what());
  }
}

void ClusterBackend::take_declaration() {
  api_offer_ = program_->api().api_offer();
  declared_ = program_->declare();
  declares_scope_ = program_->declares_scope();
  near_misses_ = program_->near_misses();
  why_no_cuts_ = nodes_->network().why_no_cuts();
  const auto add_limit = [this](const std::string& text) {
    declared_.limit.append(declared_.limit.empty() ? "" : "; ").append(text);
  };
  if (program_->nodes().size() < nodes().size()) {
    add_limit("the adapter's hello lists no nodes, so its final reads may all ask the same one");
  }
  if (!why_no_cuts_.empty()) add_limit("no partitions, since " + why_no_cuts_);

  traits_ = program_->failover_traits();
  traits_.failover = file_.failover.value_or(traits_.failover);
  traits_.catch_up = std::max(kShortestCatchUp, 4 * traits_.failover);
  traits_.kinds = {FaultKind::kCrash, FaultKind::kPause};
  const auto uses_data = [](const std::string& line) { return line.find("{data}") != line.npos; };
  if (nodes_->data(0).why_unwatched().empty() && std::ranges::all_of(file_.start, uses_data)) {
    traits_.kinds.insert(FaultKind::kPowerLoss);
  }
  traits_.cuts_links = why_no_cuts_.empty();
  if (traits_.cuts_links) traits_.kinds.insert(FaultKind::kPartition);
  traits_.stops_all = traits_.in_every_run = true;
}

Result<void> ClusterBackend::await_service() {
  SteadyRuntime clock;
  RetryPauses retries(clock, file_.start_timeout);
  try {
    while (true) {
      const Result<void> served = probe();
      if (served.has_value()) return served;
      if (const auto dead = nodes_->died()) return Error(ErrorCode::kUnavailable, *dead);
      if (retries.pause()) continue;
      return Error(ErrorCode::kUnavailable,
                   "the cluster did not serve within \"start_timeout\": " + served.error().text);
    }
  } catch (const AdapterMisuse& misuse) {
    return Error(ErrorCode::kUnavailable, misuse.what());
  }
}

// A run of one write, which nobody checks.
Result<void> ClusterBackend::probe() {
  const RunInfo run = probe_run(++probes_);
  if (const Result<void> ready = program_->reset(run); !ready) {
    return Error(ready.error().code, "reset failed: " + ready.error().text);
  }
  Result<void> served = probe_service(*this, run, nodes());
  if (served.has_value()) served_probe_ = probes_;
  return served;
}

// `earlier_probe` was written to another cluster, which had other data directories.
Result<void> ClusterBackend::locate_data(std::uint64_t earlier_probe) {
  if (shows_probe(earlier_probe)) {
    data_elsewhere_ = "a value outlived the removal of {data}";
    return {};
  }
  const Result<bool> changes = probe_changes_data();
  if (changes.has_error()) return changes.error();
  data_elsewhere_ = *changes ? "" : "a write changed no file in {data}";
  if (!*changes) return {};
  // What changed may be a mere log.
  if (const std::optional<std::string> file = file_beside_data()) {
    data_elsewhere_ = fmt::format("a value went to {}, outside {{data}}", visible(*file));
  }
  return {};
}

// The value is no part of any key, which an access log might show. A failed write is not found.
std::optional<std::string> ClusterBackend::file_beside_data() {
  constexpr std::string_view kValue = "causalcheck-locates-data";
  SteadyRuntime clock;
  const RunInfo run = probe_run(++probes_);
  if (program_->reset(run).has_error()) return std::nullopt;
  const Result<std::unique_ptr<Session>> session = program_->open({0, "A"}, clock, nullptr);
  if (session.has_error()) return std::nullopt;
  static_cast<void>((*session)->commit({run.topics.front(), kValue}, clock.now() + kProbeWait));
  static_cast<void>((*session)->close());
  return nodes_->find_beside_data(kValue);
}

bool ClusterBackend::shows_probe(std::uint64_t number) {
  SteadyRuntime clock;
  const RunInfo run = probe_run(number);
  if (program_->reset(run).has_error()) return false;
  return std::ranges::any_of(nodes(), [&](const std::string& node) {
    const Result<std::vector<Entry>> listed = drain(run.topics.front(), node, clock);
    return listed.has_value() && std::ranges::count(*listed, kProbePayload, &Entry::payload) > 0;
  });
}

// A server may write to its files a while after it has acknowledged.
Result<bool> ClusterBackend::probe_changes_data() {
  const std::vector<FolderImage> before = nodes_->images();
  if (Result<void> served = await_service(); served.has_error()) return served.error();
  SteadyRuntime clock;
  RetryPauses retries(clock, std::max(kWriteBehindWait, traits_.failover));
  while (std::ranges::equal(nodes_->images(), before, &FolderImage::has_data_of)) {
    if (!retries.pause(kWriteBehindWait / 20)) return false;
  }
  return true;
}

Result<void> ClusterBackend::reset(const RunInfo& run) {
  {
    const std::lock_guard lock(mutex_);
    is_spent_ = is_spent_ || failure_;
    failure_.reset();
  }
  has_lost_power_ = false;
  const bool was_disturbed = disturbed_.exchange(false);
  file_system_ = run.power_loss.value_or(file_system_);
  const bool is_watched = nodes_ != nullptr && nodes_->is_watched();
  if (nodes_ == nullptr || is_spent_ || nodes_->died() || (run.power_loss && !is_watched)) {
    if (Result<void> started = start(is_watched || run.power_loss); started.has_error())
      return started;
  } else if (was_disturbed) {
    if (Result<void> served = await_service(); served.has_error()) return served;
  }
  for (std::size_t i = 0; i < file_.nodes; ++i) nodes_->data(i).forget_interruption();
  return program_->reset(run);
}

std::vector<std::string> ClusterBackend::nodes() const {
  std::vector<std::string> names;
  while (names.size() < file_.nodes) names.push_back(fmt::format("n{}", names.size() + 1));
  return names;
}

std::size_t ClusterBackend::index_of(std::string_view node) const {
  const std::vector<std::string> names = nodes();
  const auto found = std::ranges::find(names, node);
  if (found == names.end()) throw AdapterMisuse(fmt::format("'{}' is not a node", node));
  return static_cast<std::size_t>(found - names.begin());
}

Result<std::vector<Entry>> ClusterBackend::drain(std::string_view topic, std::string_view node,
                                                 Runtime& runtime) {
  return program_->drain(topic, nodes_->address(index_of(node)), runtime);
}

// Servers name their leader by its name, by its address, or by an address with another port.
Result<std::string> ClusterBackend::leader() {
  Result<std::string> said = program_->leader();
  if (said.has_error()) return said;
  for (const NodePlace& place : nodes_->places()) {
    if (said->substr(0, said->find(':')) == place.ip) return place.name;
  }
  return said;
}

std::optional<std::string> ClusterBackend::went_down() const {
  if (nodes_ == nullptr) return std::nullopt;
  const std::optional<std::string> dead = nodes_->died();
  return dead ? dead : program_->went_down();
}

std::optional<std::string> ClusterBackend::interference() const {
  for (std::size_t i = 0; nodes_ != nullptr && i < file_.nodes; ++i) {
    if (std::optional<std::string> why = nodes_->data(i).interruption()) return why;
  }
  return std::nullopt;
}

std::optional<StoreFailure> ClusterBackend::failure() const {
  const std::lock_guard lock(mutex_);
  return failure_ || program_ == nullptr ? failure_ : program_->failure();
}

std::optional<std::string> ClusterBackend::blind_spot() const {
  if (!has_lost_power_) return std::nullopt;
  for (std::size_t node = 0; node < file_.nodes; ++node) {
    if (std::optional<std::string> why = nodes_->data(node).blind_spot()) return why;
  }
  const std::string evidence = data_elsewhere_.value_or("");
  if (evidence.empty()) return std::nullopt;
  return evidence +
         ", so a power loss there proves nothing; make the server keep all its data in that "
         "directory";
}

// Each node has `setup` and a port to wait for; `init`, the adapter and the probes are retried.
Time ClusterBackend::reset_limit() const {
  constexpr int kOtherSteps = 10;
  return (2 * file_.nodes + kOtherSteps) * std::max(file_.start_timeout, kShortestCatchUp);
}

Time ClusterBackend::recovery_limit() const {
  return file_.sets_start_timeout ? std::max(file_.start_timeout, 4 * traits_.failover)
                                  : traits_.catch_up;
}

Result<std::unique_ptr<Backend>> ClusterBackend::another_adapter() {
  auto started = ExecBackend::start(scrub_script(file_.adapter), nodes_->adapter_command());
  if (started.has_error()) return Error(started.error().code, scrub_secrets(started.error().text));
  return std::unique_ptr<Backend>(*std::move(started));
}

std::vector<std::string> ClusterBackend::addresses() const {
  std::vector<std::string> all;
  while (all.size() < file_.nodes) all.push_back(nodes_->address(all.size()));
  return all;
}

std::vector<ServerLog> ClusterBackend::server_logs() const {
  if (nodes_ == nullptr) return {};
  std::vector<ServerLog> logs = nodes_->logs();
  for (ServerLog& log : program_->server_logs()) {
    log.start_command = scrub_script(file_.adapter);
    logs.push_back(std::move(log));
  }
  return logs;
}

FaultPowers ClusterBackend::fault_powers(FaultPowers own) {
  if (!traits_.kinds.contains(FaultKind::kPowerLoss)) own.power = nullptr;
  own.no_partitions = why_no_cuts_;
  if (api_offer_.is_null()) own.api = nullptr;
  if (!why_no_cuts_.empty() || file_.nodes < 2) own.partition = nullptr;
  return own;
}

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
  const PowerCut cut = draw_power_cut(*outage.runtime, file_system_);
  has_lost_power_ = true;
  std::string losses;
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
  disturbed_ = true;
  if (outage.kind == FaultKind::kPartition) return nodes_->network().cut(links_of(outage));
  // Nodes that are killed together all stand still first, so that none sees the others go.
  Result<void> paused = for_each_node(outage, [&](const std::string& node) -> Result<void> {
    // A node that is held inside a synchronous write cannot be stopped, and changes no more files.
    constexpr std::chrono::milliseconds kWriteWait{100};
    const bool is_held = outage.kind == FaultKind::kPowerLoss &&
                         nodes_->data(index_of(node)).hold_synchronous_write(kWriteWait);
    return is_held ? Result<void>() : nodes_->server(index_of(node)).pause();
  });
  if (outage.kind == FaultKind::kPause) return paused;
  for (const std::string& node : outage.nodes) nodes_->server(index_of(node)).take_down();
  return paused.has_value() && outage.kind == FaultKind::kPowerLoss ? cut_power(outage) : paused;
}

Result<void> ClusterBackend::end_outage(const Outage& outage) {
  if (outage.kind == FaultKind::kPartition) return nodes_->network().heal(links_of(outage));
  if (outage.kind != FaultKind::kPause) return restart(outage);
  return for_each_node(
      outage, [this](const std::string& node) { return nodes_->server(index_of(node)).resume(); });
}

// A server is to blame if it exits on its own data, or needs longer than the file allows.
Result<void> ClusterBackend::restart(const Outage& outage) {
  std::vector<std::size_t> indices;
  for (const std::string& node : outage.nodes) indices.push_back(index_of(node));
  Result<void> up = nodes_->restart(indices);
  if (up.has_value()) return up;
  for (const std::string& node : outage.nodes) {
    const Server& server = nodes_->server(index_of(node));
    const std::lock_guard lock(mutex_);
    if (server.alive() || server.is_taken_down() || failure_) continue;
    const std::string said = server.last_words();
    failure_ = {StoreFailure::Kind::kRecovery,
                fmt::format("node {} did not start again, and {}: {}", node, server.state(),
                            said.substr(said.rfind('\n') + 1))};
  }
  const std::string& why = up.error().text;
  const std::lock_guard lock(mutex_);
  if (!failure_) {
    failure_ = {StoreFailure::Kind::kRecovery,
                "a node did not start again: " + why.substr(0, why.find(';'))};
  }
  return up;
}

}  // namespace causalcheck
