#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/stores/etcd/etcd_node.h"
#include "adapters/stores/etcd/etcd_session.h"
#include "adapters/stores/etcd/etcd_settings.h"
#include "harness/backend.h"
#include "harness/faults/proxied.h"

namespace causalcheck {

class OffersApi;
class WatchApi;

/// Messages in etcd: a log, where each is a key of its own, created by a transaction; or plain keys
/// (EtcdValues).
///
/// A slot is the key's revision of creation, counted from where the run began. A revision numbers
/// the transactions of the whole store in the order in which they are applied, on every node alike:
/// it is etcd's own order, of all topics together, and leaves gaps. A message is found by it, and
/// not by its key, which says nothing but whose it is. A poll is one range, sorted by it, and so
/// one snapshot.
///
/// All keys of a run start with `causalcheck/<owner's mark>/<run>/` and are removed when the next
/// run begins; those of a program that was killed, when the next one connects.
class EtcdBackend : public Backend, public Proxied {
 public:
  /// A cluster of nodes that run: `settings.authorities`. Errors: kUnavailable when one of them is
  /// not reached, or is no etcd that takes writes.
  [[nodiscard]] static Result<std::unique_ptr<EtcdBackend>> connect(const EtcdSettings& settings);
  ~EtcdBackend() override;

  [[nodiscard]] BackendDeclaration declare() const override;
  [[nodiscard]] Result<void> reset(const RunInfo& run) override;
  [[nodiscard]] Result<std::unique_ptr<Session>> open(const ClientInfo& client, Runtime& runtime,
                                                      const ResumeToken* resume) override;
  [[nodiscard]] std::vector<std::string> nodes() const override { return names_; }
  /// Asks `node` for all of it with a linearizable read, until it answers: it may have to find a
  /// leader first.
  [[nodiscard]] Result<std::vector<Entry>> drain(std::string_view topic, std::string_view node,
                                                 Runtime& runtime) override;
  void use_routes(Routes* routes) override { routes_ = routes; }

  /// Waits until every node is part of a cluster that takes writes. Errors: kUnavailable.
  [[nodiscard]] Result<void> wait_until_healthy(std::chrono::nanoseconds limit);

 protected:
  EtcdBackend(const EtcdSettings& settings, EtcdNodes nodes, std::vector<std::string> names);

  /// The index of a node. Errors: kRejected when there is none of that name.
  [[nodiscard]] Result<std::size_t> find(std::string_view node) const;
  [[nodiscard]] EtcdNode& node(std::size_t index) { return *nodes_[index]; }
  /// Null unless the settings ask for watches.
  [[nodiscard]] OffersApi* watch_api() const;

 private:
  /// The nodes by the routes of `client`; none where there are no routes. Errors: no way.
  [[nodiscard]] Result<EtcdNodes> routed_for(const ClientInfo& client) const;
  /// Removes what the run wrote, if nobody has yet.
  [[nodiscard]] Result<void> forget_run();
  /// Removes what programs left that are gone (is_abandoned).
  [[nodiscard]] Result<void> forget_abandoned();
  /// Whoever leads, for the choices of nodes that ask for it.
  void look_for_leader();

  const EtcdSettings settings_;
  EtcdNodes nodes_;
  const std::vector<std::string> names_;
  EtcdRun run_{};
  Routes* routes_ = nullptr;
  std::shared_ptr<WatchApi> watches_{};
};

}  // namespace causalcheck
