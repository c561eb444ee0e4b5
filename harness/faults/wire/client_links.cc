#include "harness/faults/wire/client_links.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "harness/faults/proxy/effects_text.h"

namespace causalcheck {

namespace {

std::string line_of(std::string_view client, const Endpoint& server,
                    const ConnectionRecord& record) {
  return fmt::format("{} to {}, connection {}: {}; {}\n", client, to_string(server), record.number,
                     record.end.empty() ? "still there" : record.end, to_text(record.effects));
}

}  // namespace

ClientLinks::ClientLinks()
    : proxy_(0, [this](const ProxyLink& link, const ConnectionRecord& record) {
        if (record.end.empty()) return;
        const std::lock_guard lock(log_mutex_);
        ended_.push_back({&link, record});
      }) {}

void ClientLinks::begin_log() {
  const std::lock_guard lock(log_mutex_);
  ended_.clear();
}

std::string ClientLinks::log() {
  const std::lock_guard lock(mutex_);
  std::string text;
  for (const auto& [label, client] : clients_) {
    for (const auto& [server, link] : client.links) {
      const std::vector<ConnectionRecord> open = link->connections();
      const std::lock_guard also(log_mutex_);
      for (const Ended& ended : ended_) {
        if (ended.link == link) text += line_of(label, server, ended.record);
      }
      for (const ConnectionRecord& record : open) text += line_of(label, server, record);
    }
  }
  return text;
}

Result<Endpoint> ClientLinks::route(std::string_view client, const Endpoint& server) {
  const std::lock_guard lock(mutex_);
  Client& known = clients_[std::string(client)];
  ProxyLink*& link = known.links[server];
  if (link == nullptr) {
    const Result<ProxyLink*> made = proxy_.add({std::string(kLoopback), 0}, server);
    if (made.has_error()) {
      known.links.erase(server);
      return Error(ErrorCode::kUnavailable, made.error().text);
    }
    link = *made;
    apply(known, *link);
  }
  return link->listens_on();
}

void ClientLinks::share(const std::vector<ProxyLink*>& links) {
  const std::lock_guard lock(mutex_);
  is_shared_ = !links.empty();
  clients_.erase("");
  for (ProxyLink* const link : links) clients_[""].links[link->leads_to()] = link;
}

// Other calls and heartbeats only add bytes.
void ClientLinks::note_answered(const Request& request) {
  const std::uint64_t sent = effects({}).requests.bytes - request.bytes_before;
  if (sent <= request.value_bytes) return;
  const std::lock_guard lock(mutex_);
  std::uint64_t& least = overheads_.try_emplace(request.method, UINT64_MAX).first->second;
  least = std::min(least, sent - request.value_bytes);
}

std::uint64_t ClientLinks::expected_bytes(const Request& request) {
  constexpr std::uint64_t kUsualOverhead = 32;
  const std::lock_guard lock(mutex_);
  const auto known = overheads_.find(request.method);
  return (known == overheads_.end() ? kUsualOverhead : known->second) + request.value_bytes;
}

bool ClientLinks::strike(const std::string& client, Direction direction, const StreamFault& fault) {
  const std::lock_guard lock(mutex_);
  Client& struck = client_named(client);
  if (std::exchange(struck.struck, true)) return false;
  struck.faults[static_cast<std::size_t>(direction)] = fault;
  apply(struck);
  return true;
}

void ClientLinks::lift(const std::string& client) {
  const std::lock_guard lock(mutex_);
  Client& struck = client_named(client);
  struck.struck = false;
  for (StreamFault& fault : struck.faults) fault = {};
  apply(struck);
}

void ClientLinks::hold(const std::string& client, bool requests, bool answers) {
  const std::lock_guard lock(mutex_);
  Client& held = client_named(client);
  held.held[static_cast<std::size_t>(Direction::kRequests)] = requests;
  held.held[static_cast<std::size_t>(Direction::kAnswers)] = answers;
  apply(held);
}

void ClientLinks::turn(const std::string& client, LinkState state) {
  const std::lock_guard lock(mutex_);
  Client& turned = client_named(client);
  turned.state = state;
  apply(turned);
}

void ClientLinks::reset_connections(const std::string& client) {
  const std::lock_guard lock(mutex_);
  for (const auto& [server, link] : client_named(client).links) {
    link->end_connections(Ending::kReset);
  }
}

void ClientLinks::heal() {
  const std::lock_guard lock(mutex_);
  for (auto& [label, client] : clients_) {
    client.struck = false;
    client.state = LinkState::kUp;
    for (const Direction direction : kDirections) {
      client.faults[static_cast<std::size_t>(direction)] = {};
      client.held[static_cast<std::size_t>(direction)] = false;
    }
    apply(client);
  }
}

void ClientLinks::apply(const Client& client) {
  for (const auto& [server, link] : client.links) apply(client, *link);
}

void ClientLinks::apply(const Client& client, ProxyLink& link) {
  for (const Direction direction : kDirections) {
    StreamFault fault = client.faults[static_cast<std::size_t>(direction)];
    if (client.held[static_cast<std::size_t>(direction)]) fault.held = true;
    link.treat(direction, fault);
  }
  if (const Result<void> turned = link.turn(client.state); turned.has_error() && !problem_) {
    problem_ = turned.error().text;
  }
}

LinkEffects ClientLinks::effects(const std::string& client) {
  const std::lock_guard lock(mutex_);
  LinkEffects sum;
  for (const auto& [server, link] : client_named(client).links) sum.add(link->effects());
  return sum;
}

std::optional<std::string> ClientLinks::take_problem() {
  const std::lock_guard lock(mutex_);
  return std::exchange(problem_, std::nullopt);
}

}  // namespace causalcheck
