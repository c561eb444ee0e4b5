#include "adapters/hosts/cluster/cluster_backend.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "adapters/hosts/exec/exec_session.h"
#include "checker/judge/failure_cause.h"
#include "checker/visible.h"
#include "harness/run/interrupted.h"
#include "harness/run/recovery.h"
#include "harness/run/retries.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/support/secrets.h"

namespace causalcheck {
namespace {

constexpr Time kShortestCatchUp = std::chrono::seconds(30);
constexpr Time kProbeWait = std::chrono::seconds(5);
constexpr Time kWriteBehindWait = std::chrono::seconds(2);
// Each of these kills a node, may make it exit, or takes its files.
constexpr FaultSet kFaultsThatEndNodes{
    FaultKind::kCrash,   FaultKind::kPowerLoss,  FaultKind::kIoError, FaultKind::kShutdown,
    FaultKind::kUpgrade, FaultKind::kMembership, FaultKind::kDiskLoss};

std::string why_no_kills(const std::string& veto) {
  return "no node is killed, since " + veto + "; keep all data of the servers in {data}";
}

}  // namespace

// A simulation finds out everything before its first run, since a replay has to make the same
// calls.
Result<void> ClusterBackend::start(bool watched) {
  const bool finds_facts = file_.simulate && !facts_.veto;
  Result<void> started = start_once(watched);
  if (started.has_value() && (finds_facts || data_probe_.awaits_next_cluster())) {
    started =
        start_once(watched || (finds_facts && facts_.traits.kinds.contains(FaultKind::kPowerLoss)));
  }
  if (!saved_file_) return started;
  stop();
  return Error(ErrorCode::kUnavailable,
               outside_file_text("changed, when it stopped,", *saved_file_));
}

// In real time, a plain adapter has no probe. Its keys are its own.
bool ClusterBackend::is_disposable() const {
  if (facts_.veto) return facts_.veto->empty();
  return !file_.simulate && served_probe_ != 0 && facts_.api_offer.is_null();
}

void ClusterBackend::stop() {
  if (nodes_ == nullptr) return;
  nodes_->declare_disposable(is_disposable());
  const std::shared_ptr<OutsideFiles> outside = nodes_->outside();
  program_.reset();
  nodes_.reset();
  if (!saved_file_) saved_file_ = outside->saved_file();
}

Result<void> ClusterBackend::start_once(bool watched) {
  has_seen_clean_exit_ =
      has_seen_clean_exit_ || (has_lost_node() && !has_ended_from_outside() && !has_told_failure_);
  stop();
  has_had_fault_ = is_spent_ = is_upgraded_ = may_be_damaged_ = false;
  const std::uint64_t earlier_probe = served_probe_;
  Result<std::unique_ptr<ClusterNodes>> started =
      ClusterNodes::start(file_, watched, watches_reads_, is_disposable());
  if (started.has_error()) return started.error();
  nodes_ = *std::move(started);
  Result<void> done;
  try {
    done = begin_service(watched, earlier_probe);
  } catch (const AdapterMisuse& misuse) {
    done = Error(ErrorCode::kUnavailable, misuse.what());
  }
  if (const auto objection = nodes_->outside()->objection())
    done = Error(ErrorCode::kUnavailable, *objection);
  if (done.has_error()) stop();
  return done;
}

Result<void> ClusterBackend::begin_service(bool watched, std::uint64_t earlier_probe) {
  Result<void> done = start_program();
  if (done.has_value()) take_declaration();
  if (done.has_value()) done = decide_ownership(earlier_probe);
  if (done.has_value()) done = await_service();
  facts_.uses_proxy = std::ranges::any_of(nodes_->links_of_clients(),
                                          [](const ProxyLink* link) {
                                            return link->effects().requests.bytes > 0;
                                          }) ||
                      facts_.uses_proxy;
  if (done.has_value() && watched && !facts_.data_elsewhere) done = locate_data(earlier_probe);
  return done;
}

// `earlier_probe` is 0 for the first cluster. Until it is decided, all calls are harmless ones.
Result<void> ClusterBackend::decide_ownership(std::uint64_t earlier_probe) {
  constexpr const char* kUndecided = "it has not been probed yet";
  ExecApi& api = program_->api();
  const bool is_table = !facts_.api_offer.is_null();
  // In real time each run of a plain adapter has its own keys, and touches no others.
  const bool is_decided =
      facts_.veto ? file_.simulate || !facts_.veto->empty() || !is_table : false;
  if (!is_decided && (is_table || file_.simulate)) {
    api.veto_disposable(kUndecided);
    const RunInfo run = probe_run(++probes_, kProbeWait, facts_.api_offer);
    Result<void> served = await([&] { return try_harmless_read(*program_, run); });
    if (served.has_value()) served = await_service();
    if (served.has_error()) return served;
    const std::string veto = is_table ? data_probe_.look_into(*program_, run, file_.simulate)
                             : earlier_probe != 0 && shows_probe(earlier_probe)
                                 ? kDataOutliveClusters
                                 : "";
    if (veto == kDataOutliveClusters) facts_.data_elsewhere = veto;
    const bool is_open = is_table ? data_probe_.awaits_next_cluster() : earlier_probe == 0;
    if (!is_open) facts_.veto = veto;
  }
  api.veto_disposable(facts_.veto.value_or(kUndecided));
  if (facts_.veto && !facts_.veto->empty()) {
    facts_.traits.kinds = facts_.traits.kinds - kFaultsThatEndNodes;
    add_limit(why_no_kills(*facts_.veto));
  }
  return {};
}

// A program that connects before it says hello may fail until the first election is over.
Result<void> ClusterBackend::start_program() {
  SteadyRuntime clock;
  const Time failover = file_.failover.value_or(FailoverTraits{}.failover);
  RetryPauses retries(clock, std::min(file_.start_timeout, kProbeWait + 2 * failover));
  while (true) {
    auto started = start_adapter();
    if (started.has_value()) {
      program_ = *std::move(started);
      return {};
    }
    if (const auto dead = nodes_->died()) return Error(ErrorCode::kUnavailable, *dead);
    if (!process_is_interrupted && retries.pause()) continue;
    return Error(ErrorCode::kUnavailable,
                 fmt::format("the adapter '{}': {}", scrub_script(file_.adapter),
                             scrub_secrets(started.error().text)));
  }
}

Result<std::unique_ptr<ExecBackend>> ClusterBackend::start_adapter() const {
  return ExecBackend::start(scrub_script(file_.adapter), nodes_->adapter_command(),
                            {.may_start_slowly = true, .outside = nodes_->outside()});
}

void ClusterBackend::add_limit(const std::string& text) {
  facts_.declared.limit.append(facts_.declared.limit.empty() ? "" : "; ").append(text);
}

void ClusterBackend::take_declaration() {
  facts_.api_offer = program_->api().api_offer();
  facts_.declared = program_->declare();
  facts_.declares_scope = program_->declares_scope();
  facts_.near_misses = program_->near_misses();
  facts_.gaps = program_->gaps();
  facts_.why_no_cuts = nodes_->why_no_cuts();
  if (program_->nodes().size() < nodes().size()) {
    add_limit("the adapter's hello lists no nodes, so its final reads may all ask the same one");
  }
  if (!facts_.why_no_cuts.empty()) add_limit("no partitions, since " + facts_.why_no_cuts);

  facts_.traits = program_->failover_traits();
  facts_.traits.failover = file_.failover.value_or(facts_.traits.failover);
  facts_.traits.catch_up = std::max(kShortestCatchUp, 4 * facts_.traits.failover);
  facts_.traits.kinds = {FaultKind::kCrash, FaultKind::kPause, FaultKind::kShutdown};
  const auto uses_data = [](const std::string& line) { return line.find("{data}") != line.npos; };
  if (std::ranges::all_of(file_.start, uses_data)) {
    facts_.why_unwatched = nodes_->data(0).why_unwatched();
    if (facts_.why_unwatched.empty())
      facts_.traits.kinds =
          facts_.traits.kinds |
          FaultSet{FaultKind::kPowerLoss, FaultKind::kIoError, FaultKind::kSlowDisk};
  }
  if (facts_.traits.kinds.contains(FaultKind::kPowerLoss) && !place_for_durable_data()) {
    add_limit(
        "the data are on the device of /dev/shm, where a correct server may leave out its syncs; "
        "set TMPDIR to another device");
  }
  if (!file_.upgrade.empty()) facts_.traits.kinds.insert(FaultKind::kUpgrade);
  const bool has_peers = file_.nodes > 1;
  if (has_peers && !file_.join.empty()) facts_.traits.kinds.insert(FaultKind::kMembership);
  if (has_peers && file_.survives_disk_loss) facts_.traits.kinds.insert(FaultKind::kDiskLoss);
  facts_.traits.cuts_links = has_peers && facts_.why_no_cuts.empty();
  if (facts_.traits.cuts_links) facts_.traits.kinds.insert(FaultKind::kPartition);
  if (file_.simulate) facts_.traits.kinds.insert(FaultKind::kBadClock);
  if (file_.simulate && has_peers) facts_.traits.kinds.insert(FaultKind::kBadLink);
  facts_.traits.stops_all = facts_.traits.in_every_run = true;
}

Result<void> ClusterBackend::await_service() {
  return await([this] { return probe(); });
}

Result<void> ClusterBackend::await(const std::function<Result<void>()>& is_served) {
  SteadyRuntime clock;
  RetryPauses retries(clock, file_.start_timeout);
  try {
    while (true) {
      const Result<void> served = is_served();
      if (served.has_value()) return served;
      if (const auto dead = nodes_->died()) return Error(ErrorCode::kUnavailable, *dead);
      if (!process_is_interrupted && retries.pause()) continue;
      return Error(ErrorCode::kUnavailable,
                   "the cluster did not serve within \"start_timeout\": " + served.error().text);
    }
  } catch (const AdapterMisuse& misuse) {
    return Error(ErrorCode::kUnavailable, misuse.what());
  }
}

// A run of one write, which nobody checks.
Result<void> ClusterBackend::probe() {
  const RunInfo run = probe_run(++probes_, kProbeWait, facts_.api_offer);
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
    facts_.data_elsewhere = kDataOutliveClusters;
    return {};
  }
  const Result<bool> changes = probe_changes_data();
  if (changes.has_error()) return changes.error();
  facts_.data_elsewhere = *changes ? "" : "a write changed no file in {data}";
  if (!*changes) return {};
  // What changed may be a mere log.
  if (const std::optional<std::string> file = file_beside_data()) {
    facts_.data_elsewhere = fmt::format("a value went to {}, outside {{data}}", visible(*file));
  }
  return {};
}

// The value is no part of any key, which an access log might show. A failed write is not found.
std::optional<std::string> ClusterBackend::file_beside_data() {
  constexpr std::string_view kValue = "causalcheck-locates-data";
  SteadyRuntime clock;
  const RunInfo run = probe_run(++probes_, kProbeWait, facts_.api_offer);
  if (run.api_options || program_->reset(run).has_error()) return std::nullopt;
  const Result<std::unique_ptr<Session>> session = program_->open({0, "A"}, clock, nullptr);
  if (session.has_error()) return std::nullopt;
  static_cast<void>((*session)->commit({run.topics.front(), kValue}, clock.now() + kProbeWait));
  static_cast<void>((*session)->close());
  return nodes_->find_beside_data(kValue);
}

bool ClusterBackend::shows_probe(std::uint64_t number) {
  SteadyRuntime clock;
  const RunInfo run = probe_run(number, kProbeWait, facts_.api_offer);
  if (run.api_options || program_->reset(run).has_error()) return false;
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
  RetryPauses retries(clock, std::max(kWriteBehindWait, facts_.traits.failover));
  while (std::ranges::equal(nodes_->images(), before, &FolderImage::has_data_of)) {
    if (!retries.pause(kWriteBehindWait / 20)) return false;
  }
  return true;
}

void ClusterBackend::expect_faults(FaultSet kinds, bool is_replay) {
  constexpr FaultSet kOfDisks{FaultKind::kPowerLoss, FaultKind::kIoError, FaultKind::kDiskLoss};
  may_be_damaged_ = may_be_damaged_ || !(expected_ & kOfDisks).empty();
  is_spent_ = is_spent_ || (is_replay && may_be_damaged_);
  expected_ = kinds;
  has_had_fault_ = has_had_fault_ && !is_replay;
}

Result<void> ClusterBackend::reset(const RunInfo& run) {
  if (const auto objection = nodes_ == nullptr ? std::nullopt : nodes_->outside()->objection())
    throw AdapterMisuse(*objection);
  if (const auto late = has_told_failure_ ? std::nullopt : exit_after_fault())
    return Error(ErrorCode::kUnavailable, late->text);
  {
    const std::lock_guard lock(mutex_);
    is_spent_ = is_spent_ || failure_ || (nodes_ != nullptr && nodes_->sanitizer_report());
    failure_.reset();
    hits_at_sites_.clear();
  }
  is_spent_ = is_aiming_.exchange(false) || is_spent_ ||
              (program_ != nullptr && program_->api().needs_new_store());
  has_lost_power_ = has_phases_ = false;
  const bool was_disturbed = disturbed_.exchange(false);
  total_loss_ = total_loss_in(run);
  const bool is_watched = nodes_ != nullptr && nodes_->is_watched();
  const bool needs_watch = run.power_loss || has_aimed_kills_ ||
                           expected_.contains(FaultKind::kIoError) ||
                           expected_.contains(FaultKind::kSlowDisk);
  Result<void> ready;
  if (nodes_ == nullptr || is_spent_ || is_upgraded_ || nodes_->died() ||
      (needs_watch && !is_watched) || nodes_->watches_reads() != watches_reads_) {
    ready = start(is_watched || needs_watch);
  } else if (was_disturbed) {
    ready = await_service();
  }
  has_told_failure_ = false;
  if (ready.has_error()) return ready;
  if (facts_.veto && !facts_.veto->empty() && !(expected_ & kFaultsThatEndNodes).empty())
    throw AdapterMisuse(why_no_kills(*facts_.veto));
  for (std::size_t i = 0; i < file_.nodes; ++i) {
    nodes_->data(i).forget_interruption();
    nodes_->data(i).forget_sites();
  }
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

Result<std::string> ClusterBackend::leader() {
  const Result<std::string> said = program_->leader();
  return said.has_error() ? said : name_of(*said);
}

// An adapter that waits for a node which is away may keep its clients waiting too.
Result<std::string> ClusterBackend::leader_within(Time wait) {
  constexpr std::uint32_t kSlowAnswersMax = 3;
  if (slow_leader_answers_ >= kSlowAnswersMax)
    return Error(ErrorCode::kDeadline, "it is not asked");
  Result<std::string> said = program_->leader_within(wait);
  if (said.has_error() && said.error().code == ErrorCode::kDeadline) ++slow_leader_answers_;
  if (said.has_error()) return said;
  slow_leader_answers_ = 0;
  return name_of(*said);
}

// Adapters name a node by its name, by its address, or by an address with another port.
std::string ClusterBackend::name_of(const std::string& node) const {
  for (const NodePlace& place : nodes_->places()) {
    if (node.substr(0, node.find(':')) == place.ip) return place.name;
  }
  return node;
}

Result<std::unique_ptr<Session>> ClusterBackend::open(const ClientInfo& client, Runtime& runtime,
                                                      const ResumeToken* resume) {
  Result<std::unique_ptr<Session>> opened = program_->open(client, runtime, resume);
  if (auto* const session =
          opened.has_value() ? dynamic_cast<ExecSession*>(opened->get()) : nullptr) {
    session->name_nodes_by([this](const std::string& node) { return name_of(node); });
  }
  return opened;
}

bool ClusterBackend::adapter_has_exited() const {
  return nodes_ != nullptr && !nodes_->died() && program_->adapter_has_exited();
}

bool ClusterBackend::has_ended_from_outside() const {
  if (nodes_ == nullptr) return false;
  return std::ranges::count(nodes_->exits(), NodeExit::Cause::kOutside, &NodeExit::cause) > 0 ||
         program_->has_ended_from_outside();
}

std::optional<std::string> ClusterBackend::went_down() const {
  if (nodes_ == nullptr) return std::nullopt;
  const std::optional<std::string> dead = nodes_->died();
  return dead ? dead : program_->went_down();
}

std::optional<std::string> ClusterBackend::interference() const {
  if (auto objection = nodes_ == nullptr ? std::nullopt : nodes_->outside()->objection())
    return objection;
  for (std::size_t i = 0; nodes_ != nullptr && i < file_.nodes; ++i) {
    if (std::optional<std::string> why = nodes_->data(i).interruption()) return why;
  }
  return std::nullopt;
}

std::optional<StoreFailure> ClusterBackend::failure() const {
  const std::lock_guard lock(mutex_);
  if (const auto report =
          failure_ || nodes_ == nullptr ? std::nullopt : nodes_->sanitizer_report()) {
    return StoreFailure{StoreFailure::Kind::kCrash, kSanitizerMark + *report};
  }
  std::optional<StoreFailure> of_node = failure_ ? failure_ : exit_after_fault();
  if (of_node) has_told_failure_ = true;
  if (of_node || program_ == nullptr) return of_node;
  constexpr std::string_view kStore = "the store crashed";
  std::optional<StoreFailure> of_adapter = program_->failure();
  if (of_adapter && of_adapter->text.starts_with(kStore))
    of_adapter->text.replace(0, kStore.size(), "the adapter's process crashed");
  return of_adapter;
}

std::optional<std::string> ClusterBackend::blind_spot() const {
  if (!has_lost_power_) return std::nullopt;
  for (std::size_t node = 0; node < file_.nodes; ++node) {
    if (std::optional<std::string> why = nodes_->data(node).blind_spot()) return why;
  }
  const std::string evidence = facts_.data_elsewhere.value_or("");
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
  return file_.sets_start_timeout ? std::max(file_.start_timeout, 4 * facts_.traits.failover)
                                  : facts_.traits.catch_up;
}

Result<std::unique_ptr<Backend>> ClusterBackend::another_adapter() {
  auto started = start_adapter();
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
  if (!facts_.traits.kinds.contains(FaultKind::kPowerLoss)) own.power = nullptr;
  if (!facts_.traits.kinds.contains(FaultKind::kCrash)) own.crash = nullptr;
  own.no_partitions = facts_.why_no_cuts;
  own.no_disk_faults = facts_.why_unwatched;
  if (!facts_.uses_proxy) own.proxied = nullptr;
  if (facts_.api_offer.is_null()) own.api = nullptr;
  if (!facts_.why_no_cuts.empty() || file_.nodes < 2) own.partition = nullptr;
  return own;
}

}  // namespace causalcheck
