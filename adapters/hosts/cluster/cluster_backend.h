#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "adapters/hosts/cluster/cluster_file.h"
#include "adapters/hosts/cluster/cluster_nodes.h"
#include "adapters/hosts/cluster/cluster_probe.h"
#include "adapters/hosts/disk/power_cut.h"
#include "adapters/hosts/exec/exec_backend.h"
#include "harness/faults/proxied.h"
#include "harness/store/has_blind_spots.h"
#include "harness/store/offers_api.h"
#include "harness/store/owns_cluster.h"

namespace causalcheck {

/// What the starts of a cluster and its adapter have shown.
struct ClusterFacts {
  Datum api_offer{};
  BackendDeclaration declared{};
  bool declares_scope = false;
  std::map<std::string, std::string> near_misses{};
  SpeaksExec::Gaps gaps{};
  FailoverTraits traits{};
  std::string why_no_cuts{};
  std::string why_unwatched{};
  /// Why the data are not in {data}; empty if they are. None before the first watched start.
  std::optional<std::string> data_elsewhere{};
  bool uses_proxy = false;  // the adapter's connections go through it
  /// Why the cluster is not disposable; empty if it is. None until that is known.
  std::optional<std::string> veto{};
};

/// The nodes of a cluster file, and the adapter program through which clients reach them.
///
/// The harness calls the nodes n1, n2 and so on. The program knows them by their addresses.
class ClusterBackend : public Backend,
                       public SpeaksExec,
                       public ReportsCrashes,
                       public OwnsServers,
                       public OwnsCluster,
                       public HasBlindSpots,
                       public ReadsWholeLogs,
                       public Crashable,
                       public PowerLosable,
                       public Pausable,
                       public Partitionable,
                       public FailsOver,
                       public Proxied,
                       public OffersApi,
                       public LendsFaultPowers {
 public:
  /// If `file` says `simulate`, this process has to run in the simulator. With the `facts` of
  /// another backend of that file, the first `reset` can do the `start`.
  explicit ClusterBackend(ClusterFile file, ClusterFacts facts = {})
      : file_(std::move(file)), facts_(std::move(facts)) {}
  ~ClusterBackend() override { stop(); }
  ClusterBackend(const ClusterBackend&) = delete;
  ClusterBackend& operator=(const ClusterBackend&) = delete;
  [[nodiscard]] const ClusterFile& file() const { return file_; }
  [[nodiscard]] const ClusterFacts& facts() const { return facts_; }

  /// Starts new nodes and the program, and waits until a write succeeds and every node can be read.
  /// Nothing else may be called before it has succeeded once. The first call may start two clusters
  /// in turn, to see whether data outlive one.
  [[nodiscard]] Result<void> start(bool watched = false);

  [[nodiscard]] BackendDeclaration declare() const override { return facts_.declared; }
  [[nodiscard]] bool declares_scope() const override { return facts_.declares_scope; }
  [[nodiscard]] std::map<std::string, std::string> near_misses() const override {
    return facts_.near_misses;
  }
  [[nodiscard]] Gaps gaps() const override { return facts_.gaps; }
  /// After a fault it first waits as `start` does. A cluster that has failed is replaced,
  /// and so is one that is not watched when a run first needs that, or that has been upgraded.
  /// Errors: also if a node has exited since the faults of the last run; `failure` then tells.
  [[nodiscard]] Result<void> reset(const RunInfo& run) override;
  [[nodiscard]] Result<std::unique_ptr<Session>> open(const ClientInfo& client, Runtime& runtime,
                                                      const ResumeToken* resume) override;
  [[nodiscard]] std::vector<std::string> nodes() const override;
  [[nodiscard]] Result<std::vector<Entry>> drain(std::string_view topic, std::string_view node,
                                                 Runtime& runtime) override;
  [[nodiscard]] std::vector<ListedEntry> take_listed() override { return program_->take_listed(); }

  [[nodiscard]] const Datum& api_offer() const override { return facts_.api_offer; }
  [[nodiscard]] const Datum& api_offer_of_run() const override {
    return program_ == nullptr ? facts_.api_offer : program_->api().api_offer_of_run();
  }
  [[nodiscard]] Result<std::size_t> make_calls(std::span<ApiCall> calls) override {
    return program_->api().make_calls(calls);
  }
  [[nodiscard]] Result<Datum> step_model(double state, std::span<const ApiCall> calls,
                                         const Datum& choices) override {
    return program_->api().step_model(state, calls, choices);
  }
  [[nodiscard]] PointChannel* points() override {
    return program_ == nullptr ? nullptr : program_->api().points();
  }

  [[nodiscard]] std::optional<std::string> went_down() const override;
  [[nodiscard]] bool adapter_has_exited() const override;
  [[nodiscard]] bool has_ended_from_outside() const override;
  [[nodiscard]] std::optional<StoreFailure> failure() const override;
  [[nodiscard]] std::optional<std::string> interference() const override;
  [[nodiscard]] std::vector<ServerLog> server_logs() const override;
  [[nodiscard]] std::optional<std::string> blind_spot() const override;

  /// Whether the servers are known to hold no data but ours.
  [[nodiscard]] bool is_disposable() const;
  /// Ends the program and the nodes. Unless they are disposable, it removes the last run's keys
  /// first, and the nodes get time to save their data.
  void stop();

  [[nodiscard]] Time reset_limit() const override;
  [[nodiscard]] Time recovery_limit() const override;
  [[nodiscard]] Result<std::unique_ptr<Backend>> another_adapter() override;
  [[nodiscard]] std::vector<std::string> addresses() const override;
  [[nodiscard]] bool has_lost_node() const override { return nodes_ != nullptr && nodes_->died(); }
  [[nodiscard]] std::optional<std::string> starved_node() const override {
    return nodes_ == nullptr ? std::nullopt : nodes_->starved_node();
  }
  void replace_at_reset() override { is_spent_ = true; }
  void watch_from_reset() override { has_aimed_kills_ = true; }
  void watch_reads(bool watches) override { watches_reads_ = watches; }
  void expect_faults(FaultSet kinds, bool is_replay) override;
  [[nodiscard]] bool allows_copies() const override {
    return file_.parallel && facts_.why_no_cuts.empty();
  }

  [[nodiscard]] FaultPowers fault_powers(FaultPowers own) override;
  [[nodiscard]] Result<void> crash_and_restart(std::string_view node, Runtime& runtime) override;
  [[nodiscard]] Result<void> lose_power(std::string_view node, Runtime& runtime) override;
  [[nodiscard]] Result<void> pause(std::string_view node) override {
    return begin_outage(of_one(FaultKind::kPause, node));
  }
  [[nodiscard]] Result<void> resume(std::string_view node) override {
    return end_outage(of_one(FaultKind::kPause, node));
  }
  [[nodiscard]] Result<void> cut(std::string_view node) override {
    return begin_outage(of_one(FaultKind::kPartition, node));
  }
  [[nodiscard]] Result<void> heal(std::string_view node) override {
    return end_outage(of_one(FaultKind::kPartition, node));
  }
  void use_routes(Routes* /*routes*/) override {}
  [[nodiscard]] std::vector<ProxyLink*> shared_links() override {
    return nodes_->links_of_clients();
  }
  [[nodiscard]] FailoverTraits failover_traits() const override { return facts_.traits; }
  [[nodiscard]] Result<std::string> leader() override;
  [[nodiscard]] Result<std::string> leader_within(Time wait) override;
  void aim_outage(const Outage& outage, const FileAim& aim) override;
  [[nodiscard]] bool has_reached_aim() const override;
  void enter_phase(std::string_view phase) override;
  [[nodiscard]] SitesOfNodes sites() const override;
  [[nodiscard]] Result<void> begin_outage(const Outage& outage) override;
  [[nodiscard]] Result<void> end_outage(const Outage& outage) override;
  [[nodiscard]] std::string last_losses() const override;
  [[nodiscard]] bool has_failed_file_calls() const override { return has_failed_file_calls_; }

 private:
  [[nodiscard]] Result<void> start_once(bool watched);
  [[nodiscard]] Result<void> begin_service(bool watched, std::uint64_t earlier_probe);
  [[nodiscard]] Result<void> start_program();
  [[nodiscard]] Result<void> decide_ownership(std::uint64_t earlier_probe);
  [[nodiscard]] Result<std::unique_ptr<ExecBackend>> start_adapter() const;
  void add_limit(const std::string& text);
  void take_declaration();
  [[nodiscard]] Result<void> await(const std::function<Result<void>()>& is_served);
  [[nodiscard]] Result<void> await_service();
  [[nodiscard]] Result<void> probe();
  [[nodiscard]] bool shows_probe(std::uint64_t number);
  [[nodiscard]] Result<bool> probe_changes_data();
  [[nodiscard]] std::optional<std::string> file_beside_data();
  [[nodiscard]] Result<void> locate_data(std::uint64_t earlier_probe);
  [[nodiscard]] Result<void> reach_phase(const Outage& outage, const FileAim& aim);
  void await_quiet_disks(const Outage& outage);
  void note_hit_at_site(const Outage& outage);
  [[nodiscard]] Result<void> kill(const Outage& outage);
  [[nodiscard]] Result<void> shut_down(const std::string& node);
  [[nodiscard]] Result<void> restart_in_turn(const Outage& outage);
  [[nodiscard]] Result<void> slow_disks(const Outage& outage, bool are_slow);
  [[nodiscard]] Result<void> spoil_links_or_clocks(const Outage& outage);
  [[nodiscard]] Result<void> mend_links_or_clocks(const Outage& outage);
  void note_in_log(const Outage& outage, bool begins) const;
  void switch_virtual_power(const Outage& outage, bool is_on) const;
  [[nodiscard]] Result<void> cut_power(const Outage& outage);
  [[nodiscard]] Result<void> restart(const Outage& outage);
  [[nodiscard]] Result<void> fail_file_calls(const Outage& outage);
  [[nodiscard]] Result<void> heal_disks(const Outage& outage);
  [[nodiscard]] Result<void> remove_node(const Outage& outage);
  [[nodiscard]] Result<void> bring_back_empty(const Outage& outage);
  [[nodiscard]] Result<void> upgrade_in_turn(const Outage& outage);
  [[nodiscard]] Result<void> await_replicas();
  [[nodiscard]] std::optional<StoreFailure> exit_after_fault() const;
  [[nodiscard]] std::string name_of(const std::string& node) const;
  [[nodiscard]] Outage of_one(FaultKind kind, std::string_view node) const;
  [[nodiscard]] std::size_t index_of(std::string_view node) const;
  [[nodiscard]] std::vector<ClusterNetwork::Link> links_of(const Outage& outage) const;

  const ClusterFile file_;
  ClusterFacts facts_;
  std::unique_ptr<ClusterNodes> nodes_{};  // both are null after a `start` that failed
  std::unique_ptr<ExecBackend> program_{};
  ClusterProbe data_probe_{};
  std::optional<std::string> saved_file_{};  // of the user's, which a node changed when it stopped
  PowerCut total_loss_{};
  std::uint64_t probes_ = 0;
  std::uint64_t served_probe_ = 0;  // the last one that succeeded
  bool ignores_sigterm_ = false;
  bool is_spent_ = false;
  bool is_upgraded_ = false;
  bool may_be_damaged_ = false;  // its files
  FaultSet expected_{};
  bool has_aimed_kills_ = false;
  bool watches_reads_ = false;
  std::atomic<bool> has_phases_{false};      // in this run
  std::atomic<bool> is_aiming_{false};       // a node may stop at a file call, or has done so
  std::uint32_t slow_leader_answers_ = 0;    // in a row
  std::atomic<bool> has_lost_power_{false};  // since the last reset
  std::atomic<bool> disturbed_{false};       // by a fault, since the last reset
  std::atomic<bool> has_had_fault_{false};   // since its start, or that of the replay
  // Of a node of an earlier cluster, after a fault. In the simulator nobody stops one by hand.
  bool has_seen_clean_exit_ = file_.simulate;
  mutable std::atomic<bool> has_told_failure_{false};  // since the last reset
  mutable std::mutex mutex_{};
  std::optional<StoreFailure> failure_{};  // guarded by `mutex_`
  std::atomic<bool> has_failed_file_calls_{false};
  std::string losses_{};          // guarded by `mutex_`
  SitesOfNodes hits_at_sites_{};  // of this run; guarded by `mutex_`
};

}  // namespace causalcheck
