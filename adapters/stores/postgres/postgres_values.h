#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "adapters/stores/postgres/client/postgres_client.h"
#include "adapters/stores/postgres/postgres_session.h"
#include "harness/backend.h"
#include "harness/key_value_store.h"
#include "harness/key_value_transactions.h"
#include "harness/store_upkeep.h"

namespace causalcheck {

/// A row's value as an entry: the payload, as it is.
inline Entry entry_of_value(std::string_view value) { return {std::string(value), {}, false}; }

/// Plain rows of PostgreSQL, one a key, as one client reaches them: an upsert, a SELECT and a
/// DELETE.
///
/// A change that depends on what a key holds says so in its WHERE; or, with condition=select, the
/// client looks first and then writes, in one transaction. Transactions of several keys have a
/// statement for each; those that only read run on the server that answers reads.
class PostgresValues final : public KeyValues,
                             public ComparesAndSets,
                             public GetsMany,
                             public TransactsKeys,
                             public Maintains {
 public:
  /// All but `way` outlive this object.
  PostgresValues(const PostgresSettings& settings, PostgresNodes& nodes, PostgresWay way,
                 const PostgresRun& run, Runtime& runtime)
      : settings_(settings), client_(settings, nodes, std::move(way), runtime), run_(run) {}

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
  [[nodiscard]] TransactionKinds kinds() const override { return {.read_then_write = true}; }
  [[nodiscard]] Result<std::vector<StepAnswer>> transact(const std::vector<KeyStep>& steps,
                                                         Runtime& runtime, Time deadline) override;
  /// VACUUM of our own table.
  [[nodiscard]] Result<void> maintain(Runtime&, Time deadline) override {
    return client_.run_alone(run_.tables.vacuum, deadline);
  }

 private:
  [[nodiscard]] Result<Ack> change(const std::string& sql, std::span<const PostgresValue> values,
                                   Time deadline);

  const PostgresSettings& settings_;
  PostgresClient client_;
  const PostgresRun& run_;
};

}  // namespace causalcheck
