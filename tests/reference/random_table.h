#pragma once

#include <cstdint>

#include "tests/reference/chance.h"
#include "tests/reference/table_case.h"

namespace causalcheck::reference {

enum class TableKind : std::uint8_t {
  kMap,
  kExpiry,
  kCache,
  kEviction,
  kLinearizable,
  kReplicas,
  kQueue,
  kWatch,
};

struct TableShape {
  TableKind kind = TableKind::kMap;
  const char* level = nullptr;  // of kReplicas
  bool overlaps = false;
  bool loses_answers = false;
  bool is_faulty = false;  // the store sometimes misbehaves, which the history may or may not show
  bool has_ranges = true;  // otherwise each call names its keys
};

/// A run of a simulated store with a random contract: about ten calls of up to three clients.
[[nodiscard]] TableCase random_table(const TableShape& shape, Chance& chance);

/// How many histories a test draws: CAUSALCHECK_TABLE_RUNS, by default 1,000.
[[nodiscard]] std::uint64_t table_runs();
/// CAUSALCHECK_TABLE_SEED, by default 0.
[[nodiscard]] std::uint64_t first_table_seed();

}  // namespace causalcheck::reference
