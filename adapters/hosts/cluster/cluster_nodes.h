#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "adapters/hosts/cluster/client_proxy.h"
#include "adapters/hosts/cluster/cluster_file.h"
#include "adapters/hosts/cluster/cluster_network.h"
#include "adapters/hosts/cluster/plain_path.h"
#include "adapters/hosts/disk/outside_files.h"
#include "adapters/hosts/disk/watched_folder.h"
#include "adapters/support/servers/server_nodes.h"

namespace causalcheck {

/// The end of a node that we have not caused.
struct NodeExit {
  enum class Cause : std::uint8_t {
    kOwn,
    kOutside,  // a user, a limit or a full disk
    kUnclear,  // exit code 0, with which a server also responds to SIGTERM
  };
  std::size_t node = 0;
  Cause cause = Cause::kOwn;
  std::string text{};  // "ended with exit code 1: the folder is locked"
};

/// Where watched nodes keep their data: empty for the usual place, and none if every place is on
/// the device of /dev/shm. A server may leave out its syncs there, as MariaDB does, and would then
/// be blamed for a power loss.
[[nodiscard]] std::optional<std::filesystem::path> place_for_durable_data();

/// The running nodes of a cluster file, with their folders and their network. They go with this
/// object, and with this process. Different nodes may be handled from different threads.
///
/// This is all that the backend knows of processes and namespaces.
class ClusterNodes {
 public:
  /// Runs `setup` and `start` on each node, waits for the ports, and runs `init`. `file` outlives
  /// this object. Only `watched` nodes can lose their power, which slows their file calls. With
  /// `watches_reads`, their reads can fail too. Unless they `are_disposable`, they get SIGTERM
  /// and time to exit in the end.
  /// Errors: kUnavailable, with the command's last output.
  [[nodiscard]] static Result<std::unique_ptr<ClusterNodes>> start(const ClusterFile& file,
                                                                   bool watched, bool watches_reads,
                                                                   bool are_disposable);
  ~ClusterNodes();
  ClusterNodes(const ClusterNodes&) = delete;
  ClusterNodes& operator=(const ClusterNodes&) = delete;

  void declare_disposable(bool are_disposable) { are_disposable_ = are_disposable; }
  /// Keeps `setup` and the servers from the user's files.
  [[nodiscard]] const std::shared_ptr<OutsideFiles>& outside() const { return outside_; }

  /// The nodes, and then those of the roles.
  [[nodiscard]] const std::vector<NodePlace>& places() const { return places_; }
  /// "10.77.1.2:2379"
  [[nodiscard]] std::string address(std::size_t node) const;
  /// The shell command that runs the adapter program where it reaches the nodes.
  [[nodiscard]] std::string adapter_command() const;
  [[nodiscard]] bool is_watched() const { return watched_; }
  [[nodiscard]] bool watches_reads() const { return watches_reads_; }
  [[nodiscard]] WatchedFolder& data(std::size_t node) { return *data_[node]; }
  /// What is in each node's data directory now.
  [[nodiscard]] std::vector<FolderImage> images() const;
  /// The name of a file that holds `text` and lies beside the data directories, as "n1.db" does.
  /// What the nodes print does not count.
  [[nodiscard]] std::optional<std::string> find_beside_data(std::string_view text) const;

  /// SIGSTOP and SIGCONT. Errors: it does not run.
  [[nodiscard]] Result<void> pause(std::size_t node);
  [[nodiscard]] Result<void> resume(std::size_t node);
  /// SIGKILL. A node that has exited is left so, and stays among the `exits`.
  void kill(std::size_t node);
  /// SIGTERM, and after `grace` or at an aimed file call SIGKILL. False if that was needed.
  [[nodiscard]] bool shut_down(std::size_t node, Time grace);
  /// Until its restart, the end of `node` is none of the `exits`.
  void allow_exit(std::size_t node);
  [[nodiscard]] bool is_killed(std::size_t node) const;
  /// Starts those of `nodes` again that were killed, all before any is waited for: one may need the
  /// others to open its port. A fault at a file call ends the wait. Errors: as of `start`.
  [[nodiscard]] Result<void> restart(const std::vector<std::size_t>& nodes);
  /// As in ClusterNetwork.
  [[nodiscard]] std::string why_no_cuts() const { return network_->why_no_cuts(); }
  [[nodiscard]] Result<void> cut(const std::vector<ClusterNetwork::Link>& links) {
    return network_->cut(links);
  }
  [[nodiscard]] Result<void> heal(const std::vector<ClusterNetwork::Link>& links) {
    return network_->heal(links);
  }
  /// Those of the ClientProxy. None where the machine cannot have one.
  [[nodiscard]] std::vector<ProxyLink*> links_of_clients() const {
    return proxy_ == nullptr ? std::vector<ProxyLink*>() : proxy_->links();
  }
  /// As in OwnsCluster.
  [[nodiscard]] std::optional<std::string> starved_node() const;
  /// A node may stop once one of its file calls has failed, so that is none of them.
  [[nodiscard]] std::vector<NodeExit> exits() const;
  /// The first of them, with the end of its log.
  [[nodiscard]] std::optional<std::string> died() const;

  /// Empties the data directory of `node`, which is down, and runs `setup` there.
  [[nodiscard]] Result<void> empty_disk(std::size_t node);
  /// Runs the command `line` on `node` until it succeeds. `member` is its name in the file.
  [[nodiscard]] Result<void> run_until_done(const std::string& member, const std::string& line,
                                            std::optional<std::size_t> node);
  /// Makes `node` run the `upgrade` command from its next start on.
  [[nodiscard]] Result<void> use_new_version(std::size_t node);
  /// The first report of a sanitizer in the log of a node. From one thread at a time.
  [[nodiscard]] std::optional<std::string> sanitizer_report();
  /// Those of the nodes, and one with the cluster file and the server's version.
  [[nodiscard]] std::vector<ServerLog> logs() const;

 private:
  ClusterNodes(const ClusterFile& file, bool watched, bool watches_reads, ServerFolder folder,
               PlainPath plain)
      : file_(file),
        watched_(watched),
        watches_reads_(watches_reads),
        set_{std::move(folder)},
        plain_(std::move(plain)),
        outside_(std::make_shared<OutsideFiles>(file.text, set_.folder.path())) {}

  void stop_gently();
  [[nodiscard]] Server& server(std::size_t node) const { return *set_.servers[node]; }
  [[nodiscard]] bool has_exited(std::size_t node) const;
  [[nodiscard]] Result<void> launch(std::size_t node);
  [[nodiscard]] Result<void> await_port(std::size_t node);
  [[nodiscard]] Result<void> set_up(std::size_t node);
  [[nodiscard]] std::string start_line(std::size_t node) const;
  [[nodiscard]] std::string version() const;
  [[nodiscard]] std::string expanded(const std::string& line,
                                     std::optional<std::size_t> node) const;
  [[nodiscard]] ServerCommand command(std::string name, const std::string& line,
                                      std::optional<std::size_t> node) const;

  const ClusterFile& file_;
  const bool watched_;
  const bool watches_reads_;
  ServerNodes set_;
  const PlainPath plain_;  // to the folder of `set_`
  const std::shared_ptr<OutsideFiles> outside_;
  bool are_disposable_ = false;
  std::vector<std::unique_ptr<WatchedFolder>> data_{};
  std::unique_ptr<ClusterNetwork> network_{};
  std::unique_ptr<ClientProxy> proxy_{};  // or null
  std::vector<NodePlace> places_{};
  std::vector<std::int64_t> clean_bytes_{};  // of each log: so many have no report
  mutable std::mutex mutex_{};               // so that no end which we cause is taken for an exit
};

}  // namespace causalcheck
