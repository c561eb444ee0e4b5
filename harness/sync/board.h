#pragma once

#include <string>
#include <vector>

#include "checker/documents/judge.h"

namespace causalcheck::documents {

/// An entry of a view, as it is drawn.
struct Chip {
  std::string text{};
  /// Classes of the style sheet. "apart": some replica does not show it. "gone": it is not shown,
  /// and was a moment ago or should be. "wrong": a finding is about it.
  std::string marks{};
};

struct Cell {
  bool read = false;  // in this event; else it is what the replica showed last
  std::vector<Chip> chips{};
};

/// One event, and what every replica shows after it.
struct Row {
  std::string text{};
  std::vector<Cell> cells{};
  std::string breaks{};  // the guarantees that first break here
  std::string note{};    // those, or that the replicas part ways or agree again
  std::string marks{};   // "broken"; "involved" where a finding cites it
};

/// Replicas side by side: what the terminal, the report and the live view draw.
[[nodiscard]] std::vector<Row> board_of(const History& history, const Report& report);

}  // namespace causalcheck::documents
