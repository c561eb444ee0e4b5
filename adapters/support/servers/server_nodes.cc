#include "adapters/support/servers/server_nodes.h"

#include <fmt/format.h>

#include <utility>

namespace causalcheck {

Result<ServerNodes> ServerNodes::make(std::string_view purpose, std::size_t count,
                                      bool loop_disks) {
  Result<ServerFolder> made = ServerFolder::make(purpose);
  if (made.has_error()) return made.error();
  ServerNodes nodes{*std::move(made)};
  nodes.servers.resize(count);
  while (nodes.ports.size() < count) {
    Result<Port> port = free_port();
    if (port.has_error()) return port.error();
    nodes.ports.push_back(*std::move(port));
    if (!loop_disks) continue;
    Result<std::unique_ptr<LoopDisk>> disk = LoopDisk::make();
    if (disk.has_error()) return disk.error();
    nodes.disks.push_back(*std::move(disk));
  }
  return nodes;
}

Result<void> ServerNodes::link(Time low, Time high) {
  if (ports.size() < 2) return {};
  std::vector<Endpoint> places;
  for (const Port& port : ports) places.push_back({std::string(kLoopback), port.number()});
  Result<std::unique_ptr<NodeLinks>> made = NodeLinks::make(places, low, high);
  if (made.has_error()) return made.error();
  links = *std::move(made);
  return {};
}

void ServerNodes::kill(std::size_t node) {
  if (links != nullptr) links->lose(node);  // now, however long the server takes to die
  servers[node]->kill();
  if (links != nullptr) links->lose(node);
}

void ServerNodes::take_down(std::size_t node) {
  if (links != nullptr) links->lose(node);
  servers[node]->take_down();
  if (links != nullptr) links->lose(node);
}

Result<void> ServerNodes::sync_disks() {
  for (const std::unique_ptr<LoopDisk>& disk : disks) {
    if (Result<void> synced = disk->sync(); synced.has_error()) return synced;
  }
  return {};
}

std::optional<std::string> ServerNodes::died(std::optional<std::size_t> retired) const {
  for (std::size_t i = 0; i < servers.size(); ++i) {
    if (i == retired || servers[i]->alive() || servers[i]->is_taken_down()) continue;
    return fmt::format("{} {}; the end of its log:\n{}", servers[i]->command().name,
                       servers[i]->state(), servers[i]->last_words());
  }
  return std::nullopt;
}

std::vector<ServerLog> ServerNodes::logs() const {
  std::vector<ServerLog> all;
  for (const std::unique_ptr<Server>& server : servers) all.push_back(server->server_log());
  return all;
}

FaultPowers NodeFaults::fault_powers(FaultPowers own) {
  if (!offers_.power) own.power = nullptr;
  if (!offers_.partition) own.partition = nullptr;
  if (!offers_.lag) own.lag = nullptr;
  return own;
}

FailoverTraits NodeFaults::failover_traits() const {
  FailoverTraits traits;
  traits.failover = offers_.failover;
  traits.kinds = {FaultKind::kCrash, FaultKind::kPause};
  if (offers_.power) traits.kinds.insert(FaultKind::kPowerLoss);
  if (offers_.partition) traits.kinds.insert(FaultKind::kPartition);
  traits.names_leader = true;
  return traits;
}

Result<void> NodeFaults::begin_outage(const Outage& outage) {
  const NodeFault fault = outage.kind == FaultKind::kPause       ? NodeFault::kPause
                          : outage.kind == FaultKind::kPartition ? NodeFault::kCut
                          : outage.kind == FaultKind::kCrash     ? NodeFault::kKill
                                                                 : NodeFault::kPowerOff;
  return for_each_node(outage, [&](const std::string& node) { return inject(fault, node, {}); });
}

Result<void> NodeFaults::end_outage(const Outage& outage) {
  const NodeFault fault = outage.kind == FaultKind::kPause       ? NodeFault::kResume
                          : outage.kind == FaultKind::kPartition ? NodeFault::kHeal
                                                                 : NodeFault::kStart;
  return for_each_node(outage, [&](const std::string& node) { return inject(fault, node, {}); });
}

Result<void> NodeFaults::inject_if(bool offered, NodeFault fault, std::string_view node,
                                   Time delay) {
  if (offered) return inject(fault, node, delay);
  return Error(ErrorCode::kRejected, "these servers do not support that fault: see powers_of");
}

}  // namespace causalcheck
