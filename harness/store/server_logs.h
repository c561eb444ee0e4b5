#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace causalcheck {

/// A server that works for a backend: what a failing run keeps of it.
struct ServerLog {
  std::string name{};           // a file name: "redis-primary"
  std::string start_command{};  // for a shell
  std::filesystem::path log{};
  /// What it printed in the last run, where that is known. It stands in for `log`.
  std::optional<std::string> text{};
  /// It is the standard error of an adapter program, which `replay` prints.
  bool is_of_adapter = false;
};

/// Optional power: a backend that started servers of its own.
class OwnsServers {
 public:
  virtual ~OwnsServers() = default;
  /// Of all of them. From the thread that makes the runs, between two of them.
  [[nodiscard]] virtual std::vector<ServerLog> server_logs() const = 0;
  /// What names them for another backend with the same settings, while this one lasts:
  /// "redis://127.0.0.1:7001?reads=feed". Empty: nothing does.
  [[nodiscard]] virtual std::string url() const { return {}; }
};

// For programs outside: what this is called there.
using Served = OwnsServers;

}  // namespace causalcheck
