#include "adapters/stores/etcd/started_etcd.h"

#include <fmt/format.h>

#include <chrono>
#include <filesystem>
#include <utility>

#include "adapters/support/servers/programs.h"

namespace causalcheck {
namespace {

namespace fs = std::filesystem;
using std::chrono::seconds;

constexpr seconds kStartWait{20};
constexpr seconds kTryWait{1};
// Twice the election timeout.
constexpr seconds kFailover{1};
// No user of the system has these numbers.
constexpr std::uint32_t kFirstUser = 65001;

std::string http(const Port& port) { return fmt::format("http://127.0.0.1:{}", port.number()); }

std::string http(const ProxyLink& link) { return "http://" + to_string(link.listens_on()); }

/// What is needed to start a cluster, before anything runs.
Result<EtcdProcesses> prepare(std::uint32_t nodes) {
  // Two ports for each node: one for clients, and one for its peers.
  Result<ServerNodes> set = ServerNodes::make("etcd", std::size_t{2} * nodes, false);
  if (set.has_error()) return set.error();
  EtcdProcesses processes{*std::move(set)};
  // The nodes' users have to get through.
  fs::permissions(processes.folder.path(),
                  fs::perms::owner_all | fs::perms::group_exec | fs::perms::others_exec);
  processes.servers.resize(nodes);
  for (std::uint32_t i = 0; i < nodes; ++i) {
    processes.names.push_back(fmt::format("n{}", i + 1));
    processes.client_ports.push_back(std::move(processes.ports[i]));
    processes.peer_ports.push_back(std::move(processes.ports[nodes + i]));
  }
  processes.ports.clear();
  processes.proxy = std::make_unique<TcpProxy>();
  for (const Port& port : processes.peer_ports) {
    const std::string host(kLoopback);
    const Result<ProxyLink*> link = processes.proxy->add({host, 0}, {host, port.number()});
    if (link.has_error()) return link.error();
    processes.peer_links.push_back(*link);
  }
  return processes;
}

Result<ServerCommand> command_of(const EtcdProcesses& processes, std::size_t index,
                                 const std::string& program) {
  const std::string& name = processes.names[index];
  std::string cluster;
  for (std::size_t i = 0; i < processes.names.size(); ++i) {
    cluster += fmt::format("{}{}={}", i == 0 ? "" : ",", processes.names[i],
                           http(*processes.peer_links[i]));
  }
  ServerCommand command;
  command.name = name;
  command.folder = processes.folder.path();
  if (can_change_user()) command.user = fmt::format("#{}", kFirstUser + index);
  const std::string data = processes.folder.path() + "/" + name;
  fs::create_directory(data);
  fs::permissions(data, fs::perms::owner_all);
  if (const Result<void> given = give_to(data, command.user); given.has_error()) {
    return given.error();
  }
  const std::string client = http(processes.client_ports[index]);
  const std::string peer = http(processes.peer_ports[index]);
  const std::string link = http(*processes.peer_links[index]);
  // A new leader is found within a second.
  command.argv = {program, "--name",
                  name,    "--data-dir",
                  data,    "--listen-client-urls",
                  client,  "--advertise-client-urls",
                  client,  "--listen-peer-urls",
                  peer,    "--initial-advertise-peer-urls",
                  link,    "--initial-cluster",
                  cluster, "--initial-cluster-state",
                  "new",   "--heartbeat-interval",
                  "50",    "--election-timeout",
                  "500"};
  return command;
}

std::vector<LoopbackPeer> peers_of(const EtcdProcesses& processes) {
  std::vector<LoopbackPeer> peers;
  for (std::size_t i = 0; i < processes.names.size(); ++i) {
    peers.push_back(
        {kFirstUser + static_cast<std::uint32_t>(i), processes.peer_links[i]->listens_on().port});
  }
  return peers;
}

}  // namespace

StartedEtcd::StartedEtcd(const EtcdSettings& settings, EtcdNodes nodes, EtcdProcesses processes)
    : EtcdBackend(settings, std::move(nodes), processes.names),
      NodeFaults({false, processes.cuts != nullptr, settings.nodes > 1, kFailover}),
      processes_(std::move(processes)) {}

StartedEtcd::~StartedEtcd() = default;

Result<std::unique_ptr<StartedEtcd>> StartedEtcd::start(const EtcdSettings& settings,
                                                        BackendUrl url) {
  const Result<fs::path> program = find_program("etcd", "etcd-server");
  if (program.has_error()) return program.error();
  Result<EtcdProcesses> processes = prepare(settings.nodes);
  if (processes.has_error()) return processes.error();
  url.settings.erase("nodes");
  for (const Port& port : processes->client_ports) {
    url.address += fmt::format("{}127.0.0.1:{}", url.address.empty() ? "" : ",", port.number());
  }
  processes->url = to_string(url);
  EtcdNodes nodes;
  for (std::size_t i = 0; i < processes->names.size(); ++i) {
    Result<ServerCommand> command = command_of(*processes, i, program->string());
    if (command.has_error()) return command.error();
    // One alone is not ready before the others are there.
    Result<std::unique_ptr<Server>> server = Server::start(
        *std::move(command), [] { return true; }, kStartWait);
    if (server.has_error()) return server.error();
    processes->servers[i] = *std::move(server);
    nodes.push_back(std::make_unique<EtcdNode>(
        HttpServer{fmt::format("127.0.0.1:{}", processes->client_ports[i].number()), {}}));
  }
  if (settings.nodes > 1) {
    Result<std::unique_ptr<LoopbackCuts>> cuts = LoopbackCuts::make(peers_of(*processes));
    if (cuts.has_error()) processes->no_cuts = cuts.error().text;
    if (cuts.has_value()) processes->cuts = *std::move(cuts);
  }
  std::unique_ptr<StartedEtcd> backend(
      new StartedEtcd(settings, std::move(nodes), *std::move(processes)));
  if (const Result<void> healthy = backend->wait_until_healthy(kStartWait); healthy.has_error()) {
    const std::optional<std::string> died = backend->went_down();
    return Error(ErrorCode::kUnavailable, healthy.error().text + (died ? "; " + *died : ""));
  }
  return backend;
}

BackendDeclaration StartedEtcd::declare() const {
  BackendDeclaration declared = EtcdBackend::declare();
  if (!processes_.no_cuts.empty()) {
    declared.limit =
        "partition cuts off clients here, and no node from the others: " + processes_.no_cuts;
  }
  return declared;
}

Result<void> StartedEtcd::start_again(std::size_t index) {
  // Its own word is enough: that it is part of the cluster again may have to wait for others.
  return processes_.servers[index]->start_again(
      [&] { return node(index).leads(kTryWait).has_value(); }, kStartWait);
}

// So that a node has the same role when a run is made again. In the middle of an election this
// fails, and the run is as good under another leader.
void StartedEtcd::let_the_first_lead() {
  for (std::size_t i = 0; i < processes_.servers.size(); ++i) {
    const Result<bool> leads = node(i).leads(kTryWait);
    if (leads.has_error() || !*leads) continue;
    if (i > 0) static_cast<void>(node(i).hand_lead_to(node(0), kTryWait));
    return;
  }
}

Result<std::string> StartedEtcd::leader() {
  std::vector<std::string> leaders;
  for (std::size_t i = 0; i < processes_.servers.size(); ++i) {
    const Result<bool> leads = node(i).leads(kTryWait);
    if (leads.has_value() && *leads) leaders.push_back(processes_.names[i]);
  }
  // One that was replaced may not know it yet.
  if (leaders.size() != 1) return Error(ErrorCode::kUnavailable, "an election is under way");
  return leaders.front();
}

Result<void> StartedEtcd::reset(const RunInfo& run) {
  for (std::size_t i = 0; i < processes_.servers.size(); ++i) {
    if (processes_.servers[i]->alive()) continue;
    if (const Result<void> again = start_again(i); again.has_error()) return again;
  }
  let_the_first_lead();
  return EtcdBackend::reset(run);
}

Result<void> StartedEtcd::inject(NodeFault fault, std::string_view node, Time delay) {
  const Result<std::size_t> index = find(node);
  if (index.has_error()) return index.error();
  if (fault == NodeFault::kPause) return processes_.servers[*index]->pause();
  if (fault == NodeFault::kResume) return processes_.servers[*index]->resume();
  if (fault == NodeFault::kCut) return processes_.cuts->cut(*index);
  if (fault == NodeFault::kHeal) return processes_.cuts->heal(*index);
  if (fault == NodeFault::kStart) return start_again(*index);
  if (fault == NodeFault::kKill) {
    processes_.take_down(*index);
    return {};
  }
  if (fault == NodeFault::kCrash) {
    processes_.kill(*index);
    return start_again(*index);
  }
  // A node is sent its messages over connections that it opens to the others, and nobody can tell
  // whose a connection is: so all links lag, whichever node is named.
  for (ProxyLink* link : processes_.peer_links) {
    for (const Direction direction : kDirections) link->treat(direction, {.delay = delay});
  }
  return {};
}

}  // namespace causalcheck
