#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/hosts/cluster/cluster_backend.h"
#include "harness/run/remote_run.h"
#include "harness/store/server_logs.h"

// What a SimulatedCluster asks of its guest, which is this program inside the simulator.
namespace causalcheck {

struct GuestRequest {
  std::string path{};  // of the cluster file
  /// Without them, the guest only starts the cluster to find them out.
  std::optional<ClusterFacts> facts{};
  std::string plan{};  // as a file, so that a replay runs exactly the same
  // As in RunnerOptions.
  SettingsOverride settings{};
  Grounding grounding = Grounding::kHappenedBefore;
  std::optional<CascadeTimes> times{};
  ThreadsLimits limits{};
  RunLimits asked{};
  std::string instance = RunnerOptions{}.instance;
  std::optional<std::string> temporary_folder{};  // as in ClusterFile
};

struct GuestReply {
  struct Log {  // a ServerLog with its text
    std::string name{};
    std::string start_command{};
    std::string text{};
    bool is_of_adapter = false;
  };

  std::string error{};  // why there is nothing else
  ClusterFacts facts{};
  RemoteRun run{};
  std::vector<Log> logs{};
  std::vector<std::string> secrets{};  // some are known only once placeholders have their values
};

[[nodiscard]] std::string to_bytes(const GuestRequest& request);
[[nodiscard]] std::string to_bytes(const GuestReply& reply);
/// None if the bytes are cut off.
[[nodiscard]] std::optional<GuestRequest> guest_request_in(std::string_view bytes);
[[nodiscard]] std::optional<GuestReply> guest_reply_in(std::string_view bytes);

}  // namespace causalcheck
