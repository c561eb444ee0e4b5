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
#include "harness/workload/table/foreign_data.h"

namespace causalcheck {

/// Stands between the scripts and the stores of one adapter, in every language and command.
///
/// A store is owned only if it was declared disposable. A probe can veto that, and never grant it.
/// In any other store the guard prefixes keys, withholds the calls that could harm foreign data,
/// keeps foreign rows out of results, and removes its keys afterwards. Scripts and histories never
/// have the prefix.
///
/// The probe reads a store of its own, so that it hides no bug from the run. `make_calls` is
/// thread-safe; the other methods are called between runs.
class StoreGuard {
 public:
  /// Opens a new store for keys with `prefix`, in place of the last one, and returns its offer.
  using Open = std::function<Result<Datum>(const std::string& prefix)>;

  /// `offer` is the adapter's, with default options.
  explicit StoreGuard(const TableOffer& offer);
  /// For a store that the harness has made.
  void declare_disposable() { is_declared_ = true; }

  /// Opens the store of `run`, or opens it again. Errors: those of `open`, and of a probe during
  /// which the store hung or exited. Such a probe is not repeated.
  [[nodiscard]] Result<void> open_store(const RunInfo& run, const Open& open,
                                        const SendCalls& send);
  /// Of the open store, as the adapter has sent it; and as the history has it.
  [[nodiscard]] const TableOffer& offer() const { return access_.offer; }
  [[nodiscard]] const Datum& offer_of_run() const { return offer_of_run_; }
  /// Whether other runs or programs are known to use the store.
  [[nodiscard]] bool is_shared() const { return !access_.is_owned && !access_.is_alone; }

  /// As OffersApi::make_calls. A call that is withheld is skipped.
  [[nodiscard]] Result<std::size_t> make_calls(std::span<ApiCall> calls, const SendCalls& send);
  /// `calls` as the store gets them, and a result as the history has it: for the user's model.
  [[nodiscard]] std::vector<ApiCall> as_sent(std::span<const ApiCall> calls) const;
  [[nodiscard]] Datum as_recorded(const Datum& result) const;

  /// Whether runs with the last options have left keys.
  [[nodiscard]] bool has_keys() const { return known_ != nullptr && !known_->keys.empty(); }
  /// Removes them from the open store. Errors: as of `send_all`.
  [[nodiscard]] Result<void> remove_keys(const SendCalls& send);

 private:
  /// What is known of the stores with one choice of options.
  struct Known {
    std::uint32_t probes = 0;
    bool has_probe_failed = false;
    ForeignData foreign{};
    std::set<std::pair<Datum, Datum>> keys{};  // to remove, each behind its namespace
  };

  [[nodiscard]] bool needs_probe(const RunInfo& run) const;
  [[nodiscard]] Result<void> probe(const RunInfo& run, const SendCalls& send);
  void decide(const RunInfo& run);
  [[nodiscard]] Result<void> open_with(const Open& open, const std::string& prefix);
  void note_keys(const Invocation& sent);
  void keep_own_part(ApiCall& call);
  [[nodiscard]] Result<void> verify_counts(std::span<ApiCall> calls, const SendCalls& send);

  bool is_declared_;
  const bool is_in_folder_;
  const bool is_apart_;  // a store does not see the keys of another, as far as the adapter knows
  std::map<std::map<std::string, std::uint32_t>, Known> by_options_{};
  Known* known_ = nullptr;
  std::string run_id_{};
  std::string prefix_{};  // empty if the store is owned
  StoreAccess access_{};
  Datum scrubbed_offer_{};
  Datum offer_of_run_{};
  std::mutex mutex_{};  // during a run it guards `*known_` and the rest
  CallSecrets secrets_{};
  std::set<Datum> strayed_{};  // the cursors that have moved to a foreign row
  Datum transaction_{};        // the handle of the open one, in a store that is not owned
};

}  // namespace causalcheck
