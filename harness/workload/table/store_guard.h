#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "checker/model/table_offer.h"
#include "harness/backend.h"
#include "harness/workload/table/call_secrets.h"
#include "harness/workload/table/earlier_results.h"
#include "harness/workload/table/foreign_data.h"
#include "harness/workload/table/leftovers.h"

namespace causalcheck {

/// Stands between the scripts and the stores of one adapter, in every language and command.
///
/// A store is owned only if it was declared disposable. A probe can veto that, and never grant it.
/// Each choice of options has its own probe, which looks for data, and tries whether a key outlives
/// its store.
/// In any other store the guard prefixes keys, withholds the calls that could harm foreign data,
/// keeps foreign rows out of results, and removes its keys afterwards. Scripts and histories never
/// have the prefix. In every store it fills in the arguments that stand for earlier results.
///
/// An owned store that outlives its run, such as a cluster or a fixture, is *reused*: the guard
/// empties it after each run, and looks into it before the next. If writes can arrive late, its
/// keys get a prefix too. Where that is not enough, the guard asks its host for a new store.
///
/// The probe reads a store of its own, so that it hides no bug from the run. `make_calls` is
/// thread-safe; the other methods are called between runs.
class StoreGuard {
 public:
  /// Opens a new store for keys with `prefix`, in place of the last one, and returns its offer.
  using Open = std::function<Result<Datum>(const std::string& prefix)>;
  /// Closes the last store, and calls `open_store` with an empty folder.
  using OpenInNewFolder = std::function<Result<void>(bool in_new_process)>;

  /// `offer` is the adapter's, with default options.
  explicit StoreGuard(const TableOffer& offer);
  /// For the store of a cluster that the harness has started, and has probed by itself. It is owned
  /// if `veto` is empty. The guard forgets what it knew.
  void declare_cluster(std::string veto);

  /// Opens the store of `run`, or opens it again. Errors: those of `open`, and of a probe during
  /// which the store hung or exited. Such a probe is not repeated.
  [[nodiscard]] Result<void> open_store(const RunInfo& run, const Open& open,
                                        const SendCalls& send);
  /// Finds out, once for each choice of options, whether a store in a folder keeps data elsewhere.
  /// `close` is for its last store. The run needs another folder afterwards.
  /// Errors: those of `open`. The choice is then still unprobed, and no run may use it.
  [[nodiscard]] Result<void> probe_folder(const RunInfo& run, const OpenInNewFolder& open,
                                          const std::function<void()>& close,
                                          const SendCalls& send);
  /// Whether that probe has seen a key outlive both the folder and the process of a store, with
  /// any choice. Such a store is the user's, and a kill could damage it.
  [[nodiscard]] bool keeps_data_elsewhere() const { return keeps_data_elsewhere_; }
  /// Of the open store, as the adapter has sent it; and as the history has it.
  [[nodiscard]] const TableOffer& offer() const { return access_.offer; }
  [[nodiscard]] const Datum& offer_of_run() const { return offer_of_run_; }
  /// Whether other runs or programs are known to use the store.
  [[nodiscard]] bool is_shared() const { return !access_.is_owned && !access_.is_alone; }

  /// As OffersApi::make_calls. A call that is withheld is skipped.
  [[nodiscard]] Result<std::size_t> make_calls(std::span<ApiCall> calls, const SendCalls& send);
  /// A call as the store gets it, and a result as the history has it: for the user's model.
  [[nodiscard]] Invocation as_sent(const Invocation& recorded) const;
  [[nodiscard]] Datum as_recorded(const Datum& result) const;

  /// Whether runs with the last options have left keys.
  [[nodiscard]] bool has_keys() const {
    return known_ != nullptr && !known_->left.is_empty() && (is_reused_ || !access_.is_owned);
  }
  /// Removes them from the open store. Errors: as of `send_all`.
  [[nodiscard]] Result<void> remove_keys(const SendCalls& send);

  /// As OffersApi::needs_exclusive_runs.
  [[nodiscard]] bool needs_exclusive_runs() const {
    return is_reused_ && !is_ours_ && (known_ == nullptr || access_.is_owned);
  }
  /// Removes the last run's data from the open, reused store, and looks at what remains.
  /// Errors: as of `send_all`.
  [[nodiscard]] Result<void> empty_store(const SendCalls& send);
  /// A run has written keys without this guard, with the default options.
  void note_cascade();
  /// Whether a reused store may keep something of the last run, so that its process or its cluster
  /// has to be replaced before the next.
  [[nodiscard]] bool needs_new_store() const;

 private:
  /// What is known of the stores with one choice of options.
  struct Known {
    std::uint32_t probes = 0;
    bool has_probe_failed = false;
    ForeignData foreign{};
    Leftovers left{};
    bool was_empty = false;  // at some probe
    bool had_data = false;   // at the last probe
    bool is_sharing_probed = false;
    bool shares_data = false;  // although the adapter has found its stores to be apart
    std::optional<PrefixRoom> prefix_room{};  // none until that has been tried
  };

  [[nodiscard]] bool needs_probe(const RunInfo& run);
  [[nodiscard]] Result<void> probe(const SendCalls& send);
  [[nodiscard]] Result<void> probe_sharing(const RunInfo& run,
                                           const std::function<Result<void>()>& open_another,
                                           const SendCalls& send);
  [[nodiscard]] Result<bool> carries_mark(const RunInfo& run,
                                          const std::function<Result<void>()>& open_another,
                                          const SendCalls& send);
  [[nodiscard]] Result<void> probe_prefix(const RunInfo& run, const SendCalls& send);
  void begin_run();
  [[nodiscard]] bool has_room_for(const Invocation& sent);
  [[nodiscard]] Known& known_for(const RunInfo& run);
  [[nodiscard]] const std::string& id_of(const RunInfo& run) const;
  [[nodiscard]] Result<void> look(const SendCalls& send);
  [[nodiscard]] Result<void> look_after_removal(const SendCalls& send);
  [[nodiscard]] std::string objection() const;
  [[nodiscard]] bool may_be_reused() const;
  [[nodiscard]] bool is_apart() const { return is_apart_ && !known_->shares_data; }
  void decide(const RunInfo& run);
  void choose_prefix(const RunInfo& run);
  [[nodiscard]] Result<void> open_with(const Open& open, const std::string& prefix);
  void note_unanswered(const Invocation& write);
  void keep_own_part(ApiCall& call);
  [[nodiscard]] Result<void> verify_counts(std::span<ApiCall> calls, const SendCalls& send);

  bool is_declared_;
  const bool is_in_folder_;
  const bool has_nodes_;
  const bool is_apart_;  // a store does not see the keys of another, as far as the adapter knows
  bool is_ours_ = false;
  bool keeps_data_elsewhere_ = false;
  std::string veto_of_cluster_{};
  bool is_reused_;
  bool is_spent_ = false;           // see needs_new_store
  bool may_get_late_keys_ = false;  // of earlier runs, under their prefixes
  std::map<std::map<std::string, std::uint32_t>, Known> by_options_{};
  Known* known_ = nullptr;
  std::size_t unremoved_keys_ = 0;  // that runs have left in a shared store without a delete
  std::string writing_run_{};       // the unique id of the run of `written_`
  std::string run_id_{};
  std::string prefix_{};  // empty in most owned stores
  StoreAccess access_{};
  Datum scrubbed_offer_{};
  Datum offer_of_run_{};
  std::mutex mutex_{};  // during a run it guards `*known_` and the rest
  CallSecrets secrets_{};
  EarlierResults results_{};
  std::set<std::pair<Datum, Datum>> written_{};  // by this run, with their namespaces
  std::set<Datum> strayed_{};                    // the cursors that have moved to a foreign row
  Datum transaction_{};  // the handle of the open one, where keys have a prefix
};

}  // namespace causalcheck
