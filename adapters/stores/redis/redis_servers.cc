#include "adapters/stores/redis/redis_servers.h"

#include <fmt/format.h>
#include <poll.h>

#include <array>
#include <charconv>
#include <filesystem>
#include <string_view>
#include <utility>

namespace causalcheck {
namespace {

using Clock = RedisConnection::Clock;

// Ten times what a busy machine was seen to take, and more.
constexpr std::chrono::seconds kStartLimit{10};
constexpr std::chrono::seconds kLinkLimit{20};
constexpr std::chrono::seconds kAdminLimit{5};
constexpr int kSyncLookMs = 2;
// Who is none of ours may take a port between our look and the server's.
constexpr int kPortTries = 3;

constexpr std::array<std::string_view, 3> kSyncNames = {"no", "everysec", "always"};

// The number after `name` in what INFO answers: "name:NUMBER\r\n".
std::optional<std::int64_t> number_in(std::string_view info, std::string_view name) {
  const std::size_t at = info.find(name);
  if (at == std::string_view::npos) return std::nullopt;
  info.remove_prefix(at + name.size());
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(info.data(), info.data() + info.size(), number);
  if (error != std::errc() || end == info.data()) return std::nullopt;
  return number;
}

bool answers(RedisConnection& connection) {
  const auto answer = connection.ask_one({"PING"}, Clock::now() + std::chrono::seconds(1));
  return answer.has_value() && answer->is_text() && answer->text() == "PONG";
}

}  // namespace

std::string redis_node_name(std::size_t node) { return fmt::format("n{}", node); }

Result<std::unique_ptr<RedisServers>> RedisServers::start(const RedisSettings& settings) {
  Result<ServerNodes> set = ServerNodes::make("redis", settings.replicas + 1, settings.loop_disk);
  if (set.has_error()) return set.error();
  std::unique_ptr<RedisServers> servers(new RedisServers(settings, *std::move(set)));
  std::vector<RedisAddress> addresses(settings.replicas + 1);
  for (std::size_t i = 0; i < addresses.size(); ++i) {
    if (Result<void> up = servers->start_one(i, addresses[i]); up.has_error()) return up.error();
    servers->all_[i].admin = std::make_unique<RedisConnection>(addresses[i]);
  }
  const Result<void> linked = servers->set_.link(settings.lag_low, settings.lag_high);
  if (linked.has_error()) return linked.error();
  servers->nodes_ = std::make_unique<RedisNodes>(std::move(addresses));
  for (std::size_t i = 1; i < servers->all_.size(); ++i) {
    if (const Result<void> told = servers->follow(i); told.has_error()) return told.error();
  }
  if (const Result<void> up = servers->wait_for_links(); up.has_error()) return up.error();
  // The server was set up long ago, as it were: its folders are there after a loss of power.
  if (Result<void> synced = servers->set_.sync_disks(); synced.has_error()) return synced.error();
  return servers;
}

Result<void> RedisServers::start_one(std::size_t node, RedisAddress& address) {
  const Result<std::filesystem::path> program = find_program("redis-server", "redis-server");
  if (program.has_error()) return program.error();
  ServerCommand command;
  command.name = "redis-" + redis_node_name(node);
  command.folder = std::filesystem::path(set_.folder.path()) / redis_node_name(node);
  std::error_code error;
  std::filesystem::create_directory(command.folder, error);
  if (error) {
    return Error(ErrorCode::kUnavailable, fmt::format("cannot make the folder {}: {}",
                                                      command.folder.string(), error.message()));
  }
  const auto data = settings_.loop_disk ? set_.disks[node]->folder() : command.folder;
  for (int tries = 1;; ++tries) {
    const std::uint16_t number = set_.ports[node].number();
    address = {{std::string(kLoopback), number}, {}};
    command.argv = {program->string(), "--port", std::to_string(number), "--bind", "127.0.0.1",
                    "--dir", data.string(), "--save", "", "--appendonly",
                    settings_.append_only ? "yes" : "no", "--appendfsync",
                    std::string(kSyncNames[static_cast<std::size_t>(settings_.sync)]),
                    // By default a new replica waits for five seconds for others to come.
                    "--repl-diskless-sync-delay", "0"};
    RedisConnection probe(address);
    Result<std::unique_ptr<Server>> server = Server::start(
        command, [&probe] { return answers(probe); }, kStartLimit);
    if (server.has_value()) {
      set_.servers[node] = *std::move(server);
      return {};
    }
    Result<Port> port = free_port();
    if (tries == kPortTries || port.has_error()) return server.error();
    set_.ports[node] = *std::move(port);
  }
}

Result<void> RedisServers::restart(std::size_t node) {
  RedisConnection& admin = *all_[node].admin;
  admin.close();
  all_[node].follows.reset();
  return set_.servers[node]->start_again([&admin] { return answers(admin); }, kStartLimit);
}

std::optional<std::string> RedisServers::replication(std::size_t node) {
  const auto answer =
      all_[node].admin->ask_one({"INFO", "replication"}, Clock::now() + kAdminLimit);
  if (answer.has_error() || !answer->is_text()) return std::nullopt;
  return std::string(answer->text());
}

std::optional<std::int64_t> RedisServers::offset(std::size_t node) {
  const std::optional<std::string> info = replication(node);
  return info ? number_in(*info, "slave_repl_offset:") : std::nullopt;
}

// In one transaction, and whoever is connected has to look for the primary anew: so does Sentinel
// (sentinelSendSlaveOf).
Result<void> RedisServers::tell(std::size_t node, std::string_view host, std::string_view port) {
  const auto answers = all_[node].admin->ask(
      {{"MULTI"}, {"REPLICAOF", host, port}, {"CLIENT", "KILL", "TYPE", "normal"}, {"EXEC"}},
      Clock::now() + kAdminLimit);
  if (answers.has_error()) return answers.error();
  for (const RedisReply& answer : *answers) {
    if (answer.is_error()) return error_of(answer);
  }
  return {};
}

Result<void> RedisServers::follow(std::size_t node) {
  const std::size_t primary = nodes_->primary();
  if (node == primary || all_[node].follows == primary) return {};
  const Endpoint& there = set_.links->between(node, primary);
  if (Result<void> told = tell(node, there.host, std::to_string(there.port)); told.has_error()) {
    return told;
  }
  all_[node].follows = primary;
  return {};
}

Result<void> RedisServers::wait_for_links() {
  // Nobody can link to a primary that is out of reach.
  if (!in_reach(nodes_->primary())) return {};
  const Clock::time_point until = Clock::now() + kLinkLimit;
  for (std::size_t i = 0; i < all_.size(); ++i) {
    if (i == nodes_->primary() || !in_reach(i)) continue;
    while (true) {
      const std::optional<std::string> info = replication(i);
      if (info && info->contains("master_link_status:up")) break;
      if (Clock::now() >= until) {
        return Error(ErrorCode::kUnavailable,
                     fmt::format("redis-{} did not link to its primary; the end of its log:\n{}",
                                 redis_node_name(i), set_.servers[i]->last_words()));
      }
      ::poll(nullptr, 0, kSyncLookMs);
    }
  }
  return {};
}

Result<void> RedisServers::promote_another() {
  if (settings_.failover != RedisFailover::kPromote) return {};
  const std::size_t old = nodes_->primary();
  std::optional<std::size_t> best;
  std::int64_t best_offset = -1;
  for (std::size_t i = 0; i < all_.size(); ++i) {
    if (i == old || !in_reach(i)) continue;
    const std::optional<std::int64_t> has = offset(i);
    if (!has || *has <= best_offset) continue;
    best = i;
    best_offset = *has;
  }
  if (!best) return {};
  if (const Result<void> told = tell(*best, "NO", "ONE"); told.has_error()) return told;
  all_[*best].follows.reset();
  nodes_->make_primary(*best);
  for (std::size_t i = 0; i < all_.size(); ++i) {
    if (i == old || !in_reach(i)) continue;
    if (const Result<void> told = follow(i); told.has_error()) return told;
  }
  return {};
}

Result<void> RedisServers::rejoin(std::size_t node) {
  // While it was away, the primary may have become another.
  if (in_reach(node)) {
    if (const Result<void> told = follow(node); told.has_error()) return told;
  }
  return wait_for_links();
}

Result<void> RedisServers::go_down(std::size_t node, bool loses_power) {
  const std::lock_guard lock(mutex_);
  set_.kill(node);
  if (const Result<void> done = after_kill(node, loses_power); done.has_error()) return done;
  return come_back(node);
}

Result<void> RedisServers::take_down(std::size_t node, bool loses_power) {
  const std::lock_guard lock(mutex_);
  set_.take_down(node);
  return after_kill(node, loses_power);
}

Result<void> RedisServers::bring_up(std::size_t node) {
  const std::lock_guard lock(mutex_);
  return come_back(node);
}

Result<void> RedisServers::after_kill(std::size_t node, bool loses_power) {
  if (node == nodes_->primary()) {
    if (const Result<void> done = promote_another(); done.has_error()) return done;
  }
  return loses_power ? set_.disks[node]->lose_power() : Result<void>();
}

Result<void> RedisServers::come_back(std::size_t node) {
  if (const Result<void> up = restart(node); up.has_error()) return up;
  if (const Result<void> told = follow(node); told.has_error()) return told;
  return wait_for_links();
}

Result<void> RedisServers::pause(std::size_t node) {
  const std::lock_guard lock(mutex_);
  if (const Result<void> done = set_.servers[node]->pause(); done.has_error()) return done;
  all_[node].paused = true;
  return node == nodes_->primary() ? promote_another() : Result<void>();
}

Result<void> RedisServers::resume(std::size_t node) {
  const std::lock_guard lock(mutex_);
  if (const Result<void> done = set_.servers[node]->resume(); done.has_error()) return done;
  all_[node].paused = false;
  return rejoin(node);
}

Result<void> RedisServers::cut(std::size_t node) {
  const std::lock_guard lock(mutex_);
  if (const Result<void> done = set_.links->cut(node); done.has_error()) return done;
  return node == nodes_->primary() ? promote_another() : Result<void>();
}

Result<void> RedisServers::heal(std::size_t node) {
  const std::lock_guard lock(mutex_);
  if (const Result<void> done = set_.links->heal(node); done.has_error()) return done;
  return rejoin(node);
}

Result<void> RedisServers::slow(std::size_t node, Time more) {
  const std::lock_guard lock(mutex_);
  set_.links->slow(node, more);
  return {};
}

Result<void> RedisServers::set_up() {
  const std::lock_guard lock(mutex_);
  bool changed = false;
  for (std::size_t i = 0; i < all_.size(); ++i) {
    if (set_.servers[i]->alive()) continue;
    if (const Result<void> up = restart(i); up.has_error()) return up;
    changed = true;
  }
  if (nodes_->primary() != 0) {
    if (const Result<void> told = tell(0, "NO", "ONE"); told.has_error()) return told;
    all_[0].follows.reset();
    nodes_->make_primary(0);
    changed = true;
  }
  if (!changed) return {};
  for (std::size_t i = 0; i < all_.size(); ++i) {
    if (const Result<void> told = follow(i); told.has_error()) return told;
  }
  return wait_for_links();
}

}  // namespace causalcheck
