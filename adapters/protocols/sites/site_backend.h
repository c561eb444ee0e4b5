#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/protocols/sites/site_session.h"
#include "adapters/protocols/sites/site_store.h"
#include "harness/backend.h"
#include "harness/faults/laggable.h"
#include "harness/run/record/hold_events.h"

namespace causalcheck {

/// A simulated store with several sites as a backend: d0, d1, ... are its nodes, and each client
/// stays with one of them. It takes time and chance from the run alone.
class SiteBackend : public Backend,
                    public Crashable,
                    public Pausable,
                    public Partitionable,
                    public Laggable,
                    public HoldReporter {
 public:
  /// Makes the store of a run, empty.
  using MakeStore = std::function<std::unique_ptr<SiteStore>()>;
  SiteBackend(const SiteSettings& settings, MakeStore make_store);

  [[nodiscard]] BackendDeclaration declare() const override;
  [[nodiscard]] Result<void> reset(const RunInfo& run) override;
  [[nodiscard]] Result<std::unique_ptr<Session>> open(const ClientInfo& client, Runtime& runtime,
                                                      const ResumeToken* resume) override;
  [[nodiscard]] std::vector<std::string> nodes() const override { return names_; }
  /// What a new client would find at `node`, once nothing is under way any more.
  [[nodiscard]] Result<std::vector<Entry>> drain(std::string_view topic, std::string_view node,
                                                 Runtime& runtime) override;

  // Each refuses a node that does not exist (kRejected).
  [[nodiscard]] Result<void> crash_and_restart(std::string_view node, Runtime& runtime) override;
  [[nodiscard]] Result<void> pause(std::string_view node) override;
  [[nodiscard]] Result<void> resume(std::string_view node) override;
  [[nodiscard]] Result<void> cut(std::string_view node) override;
  [[nodiscard]] Result<void> heal(std::string_view node) override;
  [[nodiscard]] Result<void> slow(std::string_view node, Time delay) override;
  [[nodiscard]] Result<void> catch_up(std::string_view node) override;

  /// What waits at a site: `needs` and `has` are slots of the key that it waits for.
  [[nodiscard]] std::vector<HoldEvent> take_hold_events() override;
  [[nodiscard]] std::vector<HoldEvent> stalled() const override;
  [[nodiscard]] HoldMetrics hold_metrics() const override;

  /// The store of the current run.
  [[nodiscard]] const SiteStore& store() const { return *store_; }

 private:
  [[nodiscard]] std::vector<HoldEvent> told(const std::vector<SiteHold>& holds) const;
  [[nodiscard]] Result<SiteId> find(std::string_view node) const;
  [[nodiscard]] Result<void> change(std::string_view node, void (SiteStore::*how)(SiteId));

  const SiteSettings settings_;
  const MakeStore make_store_;
  const std::vector<std::string> names_;
  std::unique_ptr<SiteStore> store_;
  std::vector<std::string> topics_{};
  std::deque<KnownClient> clients_{};  // sessions refer to them
};

/// What waits in `store`, with the names of its sites and keys.
[[nodiscard]] std::vector<HoldEvent> hold_events_of(const std::vector<SiteHold>& holds,
                                                    const SiteStore& store,
                                                    const std::vector<std::string>& sites,
                                                    const std::vector<std::string>& keys);

/// The backend of the `Store` that these settings describe. Errors: those of `settings`.
template <class Store, class Settings>
[[nodiscard]] Result<std::unique_ptr<Backend>> make_site_backend(const Result<Settings>& settings) {
  if (settings.has_error()) return settings.error();
  return std::unique_ptr<Backend>(std::make_unique<SiteBackend>(
      settings->sites, [settings = *settings] { return std::make_unique<Store>(settings); }));
}

}  // namespace causalcheck
