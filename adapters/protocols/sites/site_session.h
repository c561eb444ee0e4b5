#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/protocols/sites/site_store.h"
#include "harness/backend.h"
#include "harness/store/reads_many.h"
#include "harness/transactions.h"

namespace causalcheck {

/// A client that the sites of a store know, while it has a session and between two of them.
struct KnownClient {
  std::string label{};
  SiteClient client{};
};

/// A session of a store that writes one key at a time, and reads several as of one moment.
class SnapshotSession : public Session, public ReadsMany, public Transactions {
 public:
  /// `topics` outlive this object.
  explicit SnapshotSession(const std::vector<std::string>& topics) : topics_(topics) {}

  [[nodiscard]] Result<Ack> commit(const Message& message, Time deadline) override;
  [[nodiscard]] Result<std::optional<Entry>> poll(std::string_view topic, Time deadline) override;
  [[nodiscard]] Result<std::vector<Delivered>> receive(Time deadline) override;

  [[nodiscard]] Result<std::vector<std::optional<Entry>>> poll_all(
      const std::vector<std::string_view>& topics, Time deadline) override;
  [[nodiscard]] TransactionKinds kinds() const override { return {true, false, false}; }
  [[nodiscard]] Result<std::vector<StepAnswer>> transact(const std::vector<TransactionStep>& steps,
                                                         Time deadline) override;

 private:
  [[nodiscard]] virtual Result<Ack> put(KeyId key, const Message& message, Time deadline) = 0;
  [[nodiscard]] virtual Result<std::vector<std::optional<Entry>>> get(std::span<const KeyId> keys,
                                                                      Time deadline) = 0;
  [[nodiscard]] std::optional<KeyId> find(std::string_view topic) const;

  const std::vector<std::string>& topics_;
};

/// One client's connection to its site. All references outlive it.
class SiteSession final : public SnapshotSession {
 public:
  SiteSession(SiteStore& store, const std::vector<std::string>& topics, KnownClient& known,
              Runtime& runtime)
      : SnapshotSession(topics), store_(store), known_(known), runtime_(runtime) {}

  /// The token is the client's label: what it depends on is kept for it.
  [[nodiscard]] Result<ResumeToken> close() override { return ResumeToken{known_.label}; }

 private:
  [[nodiscard]] Result<Ack> put(KeyId key, const Message& message, Time deadline) override;
  [[nodiscard]] Result<std::vector<std::optional<Entry>>> get(std::span<const KeyId> keys,
                                                              Time deadline) override;

  SiteStore& store_;
  KnownClient& known_;
  Runtime& runtime_;
};

}  // namespace causalcheck
