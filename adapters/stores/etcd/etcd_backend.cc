#include "adapters/stores/etcd/etcd_backend.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "adapters/stores/etcd/etcd_login.h"
#include "adapters/stores/etcd/etcd_values.h"
#include "adapters/stores/etcd/etcd_watches.h"
#include "adapters/support/remote/clear_text.h"
#include "adapters/support/servers/owner_mark.h"
#include "adapters/support/servers/retry.h"
#include "harness/run/call_errors.h"
#include "harness/run/schedule/backoff.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/store/key_value/key_value_session.h"
#include "harness/support/text/path_escape.h"

namespace causalcheck {
namespace {

using std::chrono::nanoseconds;
using std::chrono::seconds;

// What no client waits for: removing a run, asking who leads.
constexpr seconds kAskWait{5};
// A cluster that lost its leader has a new one long before.
constexpr seconds kHealthyWait{15};
// A drain may ask a node that was cut off or killed a moment ago.
constexpr seconds kDrainWait{8};
constexpr seconds kDrainTryWait{3};
// How far a serializable feed may lag when nothing is written any more: a follower hears of the
// last commit with the next heartbeat, every 100 ms where nobody has set it. A busy machine adds to
// that, and what comes later is held to be missing.
constexpr std::chrono::milliseconds kLagMax{1000};
// All our keys are below it, in a folder that bears an owner's mark.
constexpr std::string_view kOurs = "causalcheck/";

Result<std::int64_t> remove_patiently(EtcdNode& node, std::string_view prefix) {
  return with_retries([&] { return node.remove(prefix, kAskWait); }, Retry::kRefusalsToo);
}

}  // namespace

EtcdBackend::EtcdBackend(const EtcdSettings& settings, EtcdNodes nodes,
                         std::vector<std::string> names)
    : settings_(settings), nodes_(std::move(nodes)), names_(std::move(names)) {
  if (settings_.watches) {
    watches_ = std::make_shared<WatchApi>(
        std::vector<Datum>{"ordered", "unique", "complete", "atomic", "resumable", "readable"});
  }
}

EtcdBackend::~EtcdBackend() {
  // Nobody is left to hear of an error; what could not be removed stays.
  static_cast<void>(forget_run());
}

Result<std::unique_ptr<EtcdBackend>> EtcdBackend::connect(const EtcdSettings& settings) {
  const auto login = std::make_shared<EtcdLogin>(settings.user, settings.password);
  EtcdNodes nodes;
  for (const std::string& authority : settings.authorities) {
    const HttpServer server{authority, {}, settings.tls};
    if (!settings.user.empty()) {
      if (const Attempt<Endpoint> at = parse_endpoint(authority); at && !settings.tls) {
        warn_of_clear_text(*at, "the password", "add tls=on");
      }
      HttpOrigin origin(server);
      const Result<void> entered = with_retries([&] { return login->log_in(origin, kAskWait); });
      if (entered.has_error()) {
        return Error(ErrorCode::kUnavailable, "etcd: " + origin.explain(entered.error()));
      }
    }
    nodes.push_back(std::make_unique<EtcdNode>(server, login));
    const Result<bool> leads = with_retries([&] { return nodes.back()->leads(kAskWait); });
    if (leads.has_error()) {
      return Error(ErrorCode::kUnavailable, "etcd: " + nodes.back()->explain(leads.error()));
    }
  }
  std::unique_ptr<EtcdBackend> backend(
      new EtcdBackend(settings, std::move(nodes), settings.authorities));
  if (const Result<void> ready = backend->wait_until_healthy(kAskWait); ready.has_error()) {
    return ready.error();
  }
  if (const Result<void> swept = backend->forget_abandoned(); swept.has_error()) {
    if (swept.error().code != ErrorCode::kRejected) return swept.error();
    return Error(ErrorCode::kUnavailable,
                 fmt::format("etcd: {}. If the cluster has users, write etcd://USER@HOST:PORT and "
                             "set ETCDCTL_PASSWORD; the user must be allowed to read and write "
                             "the prefix {}",
                             swept.error().text, kOurs));
  }
  return backend;
}

OffersApi* EtcdBackend::watch_api() const { return watches_.get(); }

BackendDeclaration EtcdBackend::declare() const {
  BackendDeclaration declared;
  declared.promises = settings_.watches ? WatchApi::promises() : promises_of(settings_);
  declared.execution = Execution::kThreads;
  declared.concurrency = Concurrency::kReadDuringCommit;
  if (settings_.read == EtcdRead::kSerializable) declared.lag_max = kLagMax;
  return declared;
}

Result<void> EtcdBackend::wait_until_healthy(nanoseconds limit) {
  SteadyRuntime clock;
  Backoff backoff;
  for (const std::unique_ptr<EtcdNode>& one : nodes_) {
    while (true) {
      const Result<void> healthy = one->healthy(kAskWait);
      if (healthy.has_value()) break;
      if (!backoff.sleep(clock, limit)) {
        return Error(ErrorCode::kUnavailable,
                     fmt::format("etcd: {} is not part of a cluster that takes writes: {}",
                                 one->authority(), healthy.error().text));
      }
    }
  }
  return {};
}

Result<void> EtcdBackend::forget_run() {
  if (run_.id.empty()) return {};
  Error last;
  for (const std::unique_ptr<EtcdNode>& one : nodes_) {
    const Result<std::int64_t> removed = remove_patiently(*one, run_.folder);
    if (removed.has_value()) {
      run_.id.clear();
      return {};
    }
    last = removed.error();
  }
  return last;
}

Result<void> EtcdBackend::forget_abandoned() {
  EtcdNode& asked = *nodes_.front();
  const Result<std::vector<std::string>> folders =
      with_retries([&] { return asked.folders(kOurs, kAskWait); }, Retry::kRefusalsToo);
  if (folders.has_error()) return folders.error();
  for (const std::string& folder : *folders) {
    const std::string_view name = std::string_view(folder).substr(kOurs.size());
    if (!is_abandoned(name.substr(0, name.size() - 1))) continue;
    const Result<std::int64_t> removed = remove_patiently(asked, folder);
    if (removed.has_error()) return removed.error();
  }
  return {};
}

void EtcdBackend::look_for_leader() {
  for (std::uint32_t i = 0; i < nodes_.size(); ++i) {
    const Result<bool> leads = nodes_[i]->leads(kAskWait);
    if (leads.has_value() && *leads) run_.leader = i;
  }
}

Result<void> EtcdBackend::reset(const RunInfo& run) {
  if (run.id.empty()) return Error(ErrorCode::kRejected, "a run needs an id");
  if (const Result<void> healthy = wait_until_healthy(kHealthyWait); healthy.has_error()) {
    return healthy.error();
  }
  if (Result<void> forgotten = forget_run(); forgotten.has_error()) return forgotten;
  run_.folder = fmt::format("{}{}/", kOurs, make_owner_mark());
  run_.values = KeyValueKeys(run);
  run_.prefix = run_.folder + run_.values.prefix();
  run_.topics = run.topics;
  run_.folders.clear();
  for (const std::string& topic : run.topics) {
    run_.folders.push_back(fmt::format("{}{}/", run_.prefix, escape_component(topic)));
  }
  // Removes nothing, and says how far the store is.
  const Result<std::int64_t> revision = remove_patiently(*nodes_.front(), run_.prefix);
  if (revision.has_error()) return revision.error();
  run_.base = *revision;
  run_.messages = 0;
  if (watches_) watches_->begin_run(run_.prefix + "%w/");
  run_.id = run.id;
  if (nodes_.size() > 1) look_for_leader();
  return {};
}

Result<EtcdNodes> EtcdBackend::routed_for(const ClientInfo& client) const {
  EtcdNodes routed;
  if (routes_ == nullptr) return routed;
  for (const std::unique_ptr<EtcdNode>& one : nodes_) {
    Result<std::unique_ptr<EtcdNode>> way = one->routed(routes_, client.label);
    if (way.has_error()) return way.error();
    routed.push_back(*std::move(way));
  }
  return routed;
}

Result<std::unique_ptr<Session>> EtcdBackend::open(const ClientInfo& client, Runtime& runtime,
                                                   const ResumeToken* resume) {
  Result<EtcdNodes> routed = routed_for(client);
  if (routed.has_error()) return routed.error();
  EtcdClient asks(settings_, nodes_, *std::move(routed), run_.leader, client.id, runtime);
  asks.name_nodes(names_);
  if (watches_) return watches_->open(etcd_watches(run_, std::move(asks)), runtime);
  if (settings_.keeps == Keeps::kLatest) {
    return KeyValueSession::make(std::make_unique<EtcdValues>(run_, std::move(asks)), run_.values,
                                 runtime, settings_.steps);
  }
  auto session = std::make_unique<EtcdSession>(settings_, run_, std::move(asks), runtime);
  if (resume != nullptr) {
    if (const Result<void> resumed = session->resume(*resume); resumed.has_error()) {
      return resumed.error();
    }
  }
  return std::unique_ptr<Session>(std::move(session));
}

Result<std::size_t> EtcdBackend::find(std::string_view node) const {
  const auto found = std::find(names_.begin(), names_.end(), node);
  if (found == names_.end()) {
    return Error(ErrorCode::kRejected, fmt::format("'{}' is not a node of this cluster", node));
  }
  return static_cast<std::size_t>(found - names_.begin());
}

Result<std::vector<Entry>> EtcdBackend::drain(std::string_view topic, std::string_view node,
                                              Runtime& runtime) {
  const Result<std::size_t> index = find(node);
  if (index.has_error()) return index.error();
  const std::string* const known = run_.values.find(topic);
  if (known == nullptr) return not_a_topic(topic);
  const bool is_log = settings_.keeps == Keeps::kLog;
  const std::string key = run_.folder + *known + (is_log ? "/" : "");
  EtcdRange all;
  all.prefix = key;
  all.whole_key = !is_log;
  const Time until = runtime.now() + kDrainWait;
  Backoff backoff;
  while (true) {
    Result<std::vector<EtcdValue>> values = nodes_[*index]->range(all, kDrainTryWait);
    if (values.has_error()) {
      if (outcome_of(values.error().code) == Outcome::kInfo && backoff.sleep(runtime, until)) {
        continue;
      }
      return std::move(values).error();
    }
    std::vector<Entry> entries;
    entries.reserve(values->size());
    for (EtcdValue& value : *values) {
      entries.push_back(is_log ? entry_of(run_, std::move(value))
                               : value_of(run_, std::move(value)));
    }
    return entries;
  }
}

}  // namespace causalcheck
