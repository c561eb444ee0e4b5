#pragma once

#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "adapters/stores/kv/kv_log.h"

namespace causalcheck {

/// One client of a KvLog. Which outcomes are certain is what KvStore says of its changes.
class KvSession final : public Session {
 public:
  /// All must outlive the session.
  KvSession(KvStore& store, const KvKeys& keys, Reads reads, Runtime& runtime)
      : store_(store), keys_(keys), reads_(reads), runtime_(runtime) {}

  /// Goes on where `token` says. Errors: kRejected when close() gave no such token.
  [[nodiscard]] Result<void> resume(const ResumeToken& token);

  [[nodiscard]] Result<Ack> commit(const Message& message, Time deadline) override;
  [[nodiscard]] Result<std::optional<Entry>> poll(std::string_view topic, Time deadline) override;
  [[nodiscard]] Result<std::vector<Delivered>> receive(Time deadline) override;
  [[nodiscard]] Result<ResumeToken> close() override;

 private:
  [[nodiscard]] Result<std::vector<Delivered>> next_messages();

  KvStore& store_;
  const KvKeys& keys_;
  const Reads reads_;
  Runtime& runtime_;
  Slot position_ = 0;  // of a feed: what it hands over next is there or behind
};

}  // namespace causalcheck
