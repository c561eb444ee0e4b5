#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "adapters/stores/postgres/client/postgres_client.h"
#include "adapters/stores/postgres/postgres_settings.h"
#include "adapters/stores/postgres/postgres_tables.h"
#include "harness/backend.h"
#include "harness/store/key_value/key_value_backend.h"

namespace causalcheck {

/// What the sessions of one run share.
struct PostgresRun {
  RunInfo run{};
  KeyValueKeys values{};  // where only the newest message of a topic is kept
  PostgresTables tables;
};

/// One client of a log in PostgreSQL.
class PostgresSession final : public Session {
 public:
  /// All but `way` outlive the session.
  PostgresSession(const PostgresSettings& settings, PostgresNodes& nodes, PostgresWay way,
                  const PostgresRun& run, Runtime& runtime)
      : settings_(settings),
        client_(settings, nodes, std::move(way), runtime),
        run_(run),
        runtime_(runtime) {}

  /// Goes on where `token` says. Errors: kRejected when close() gave no such token.
  [[nodiscard]] Result<void> resume(const ResumeToken& token);

  [[nodiscard]] Result<Ack> commit(const Message& message, Time deadline) override;
  [[nodiscard]] Result<std::optional<Entry>> poll(std::string_view topic, Time deadline) override;
  [[nodiscard]] Result<std::vector<Delivered>> receive(Time deadline) override;
  [[nodiscard]] Result<ResumeToken> close() override;

 private:
  [[nodiscard]] bool is_topic(std::string_view topic) const;

  const PostgresSettings& settings_;
  PostgresClient client_;
  const PostgresRun& run_;
  Runtime& runtime_;
  std::int64_t position_ = -1;  // of a feed: the slot of the last message handed over
};

}  // namespace causalcheck
