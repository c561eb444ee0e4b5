#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "harness/search/search.h"
#include "harness/search/table_races.h"

namespace causalcheck {

/// One program of a search: lists of plain calls, or else a race of a table's methods.
struct SearchedProgram {
  CallProgram lists{};
  TableRace race{};

  [[nodiscard]] bool is_race() const { return lists.empty(); }
  [[nodiscard]] std::uint32_t calls() const;
  [[nodiscard]] std::uint32_t callers() const;
  /// As --program takes it.
  [[nodiscard]] std::string text() const;
};

struct SearchedPrograms {
  std::vector<SearchedProgram> all{};  // the smallest first
  ApiMenu menu{};                      // of a table, with default options

  [[nodiscard]] Plan plan_of(std::size_t program, const PlanOptions& options) const;
};

/// The programs of `scope`. It opens the store of a table once.
/// Errors: the backend needs threads or lacks a call, or there are too many programs.
[[nodiscard]] Attempt<SearchedPrograms> programs_for(Backend& backend,
                                                     const CampaignOptions& options,
                                                     const SearchScope& scope);

}  // namespace causalcheck
