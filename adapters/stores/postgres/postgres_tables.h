#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "adapters/stores/postgres/postgres_settings.h"

namespace causalcheck {

/// The two tables of one PostgresBackend, `causalcheck_<mark>_runs` and
/// `causalcheck_<mark>_messages`, and all statements on them. The second one has a row for each
/// message, or, where only the newest is kept, for each key. A value.
///
/// `mark` is an owner's mark: no two programs share a table, and what a killed one left can be
/// told.
struct PostgresTables {
  /// Messages are committed with synchronous_commit as `commit` says.
  PostgresTables(std::string_view mark, Keeps keeps, PostgresCommit commit);

  std::vector<std::string> make{};
  std::vector<std::string> drop{};
  // Of the run $1:
  std::vector<std::string> forget{};
  std::vector<std::string> begin{};
  /// Changes nothing, and is flushed with all that was committed before.
  std::vector<std::string> touch{};

  // Of a log:
  /// The topic $2, whether it is a delete $3, the payload $4. Answers the slot, as text.
  std::string append{};
  /// Of the topic $2: the last message, and all of them. Slot, whether it is a delete, payload.
  std::string latest{};
  std::string all{};
  /// The next 64 messages behind the slot $2: the topic, and then the same.
  std::string next{};

  // Of keys, each of which answers with a row for each one that it changed or found:
  /// The key $2 and its value $3; and the same only where there is no such key.
  std::string put{};
  std::string put_first{};
  /// The key $1 gets the value $2; and the same only where it has the value $3.
  std::string replace{};
  std::string replace_if{};
  /// The key $1; and the same only where it has the value $2.
  std::string remove{};
  std::string remove_if{};
  /// The value of the key $1; the value and the key of all those in the array $1.
  std::string value{};
  std::string values{};
  std::string vacuum{};

 private:
  void use_log(std::string_view runs, std::string_view messages, std::string_view settings);
  void use_keys(std::string_view rows, std::string_view settings);
};

/// What a transaction selects, so that its commit waits as `commit` says and tells when it did not.
[[nodiscard]] std::string settings_of_a_commit(PostgresCommit commit);

/// The mark in the name of a table of runs; empty when it is none.
[[nodiscard]] std::string_view mark_of_table(std::string_view name);

/// Answers the names of all tables that look like a table of runs, in the schema where we make
/// ours.
inline constexpr const char* kTablesOfRuns =
    "SELECT tablename::text FROM pg_tables WHERE schemaname = current_schema()"
    " AND tablename LIKE 'causalcheck\\_%\\_runs'";

}  // namespace causalcheck
