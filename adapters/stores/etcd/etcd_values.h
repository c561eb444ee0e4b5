#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "adapters/stores/etcd/etcd_client.h"
#include "adapters/stores/etcd/etcd_session.h"
#include "harness/backend.h"
#include "harness/key_value_methods.h"
#include "harness/key_value_store.h"
#include "harness/key_value_transactions.h"

namespace causalcheck {

/// What `value` is where only the newest message of a topic is kept: the payload, as it is.
[[nodiscard]] Entry value_of(const EtcdRun& run, EtcdValue value);

/// Plain keys of etcd, as one client reaches them: put, get and delete, a transaction that
/// compares, a range for several, and transactions of reads and writes.
///
/// The number of a version is the revision that wrote it, counted from where the run began. A
/// delete puts a key of the run along with it: where there is nothing to delete, it would have no
/// revision of its own.
class EtcdValues final : public KeyValues,
                         public ComparesAndSets,
                         public GetsMany,
                         public TransactsKeys,
                         public Maintains,
                         public LimitsMethods {
 public:
  /// `run` outlives this object.
  EtcdValues(const EtcdRun& run, EtcdClient client) : run_(run), client_(std::move(client)) {}

  [[nodiscard]] Revisions revisions() const override { return Revisions::kForEver; }
  [[nodiscard]] Result<Ack> put(std::string_view key, std::string_view value, Runtime& runtime,
                                Time deadline) override;
  [[nodiscard]] Result<std::optional<Entry>> get(std::string_view key, Runtime& runtime,
                                                 Time deadline) override;
  [[nodiscard]] Result<Ack> remove(std::string_view key, Runtime& runtime, Time deadline) override;
  [[nodiscard]] Result<Ack> compare_and_set(std::string_view key, const Entry* expected,
                                            const std::string_view* value, Runtime& runtime,
                                            Time deadline) override;
  [[nodiscard]] Result<std::vector<std::optional<Entry>>> get_all(
      const std::vector<std::string_view>& keys, Runtime& runtime, Time deadline) override;
  [[nodiscard]] Result<std::vector<StepAnswer>> transact(const std::vector<KeyStep>& steps,
                                                         Runtime& runtime, Time deadline) override;
  [[nodiscard]] Result<void> maintain(Runtime& runtime, Time deadline) override {
    return client_.writer().compact(deadline - runtime.now());
  }
  [[nodiscard]] bool allows(Method) const override { return client_.owns_cluster(); }

 private:
  [[nodiscard]] Result<Ack> change(EtcdChange change, Runtime& runtime, Time deadline);

  const EtcdRun& run_;
  EtcdClient client_;
};

}  // namespace causalcheck
