#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/store/runtime.h"
#include "harness/support/refusal.h"

namespace causalcheck {

/// Nodes that hold no data and meet no faults of their own, such as routers.
struct ClusterRole {
  std::string name{};
  std::uint32_t nodes = 1;
  std::uint16_t port = 0;
  std::string start{};
  std::string setup{};  // may be empty
};

/// What a cluster file says (docs/reference/clusters.md). Commands are for /bin/sh, and have
/// placeholders.
struct ClusterFile {
  std::string text{};    // of the whole file, without its passwords
  std::string folder{};  // absolute: where the file is, and where its commands run
  std::uint32_t nodes = 3;
  std::uint16_t port = 0;
  std::vector<std::string> start{};  // one for each node
  std::string adapter{};
  std::string setup{};  // this one and the next two may be empty
  std::string init{};
  std::string version{};
  std::optional<Time> failover{};
  Time start_timeout = std::chrono::minutes(1);
  bool sets_start_timeout = false;
  std::string leave{};  // both or neither of these two are empty
  std::string join{};
  std::vector<std::string> upgrade{};  // like `start`, or empty
  bool survives_disk_loss = false;
  bool parallel = false;
  bool simulate = false;
  std::string user{};
  std::vector<ClusterRole> roles{};
  /// No field of the file: TMPDIR for its commands, if that differs from the one of this process.
  std::optional<std::string> temporary_folder{};
};

/// Whether the commands of the nodes run as `user`, which takes root.
[[nodiscard]] bool changes_user(const ClusterFile& file);

/// What the placeholders of one node stand for.
struct NodePlace {
  std::string name{};
  std::string ip{};
  std::string data{};  // below a PlainPath
  std::uint32_t number = 0;
  std::uint16_t port = 0;
  const ClusterRole* role = nullptr;
};

/// The nodes of `file` and then those of its roles, without `ip` and `data`.
[[nodiscard]] std::vector<NodePlace> places_of(const ClusterFile& file);

/// Also learns the file's passwords, for `scrub_secrets`.
/// Errors: the file, the line and what is wrong there.
[[nodiscard]] Attempt<ClusterFile> read_cluster_file(const std::string& path);

/// `command` with its placeholders replaced. `self` is the node that it is for, if any.
/// Errors: a placeholder that is unknown, or that needs a node where there is none; a result
/// that is too long.
[[nodiscard]] Attempt<std::string> expand_placeholders(std::string_view command,
                                                       const std::vector<NodePlace>& nodes,
                                                       std::optional<std::size_t> self);

}  // namespace causalcheck
