#pragma once

#include <optional>
#include <string>

#include "checker/history.h"
#include "harness/formats/history/history_file.h"

namespace causalcheck {

inline constexpr const char* kViewNumberExpected = "a whole number from 0 to 2^64-1";

/// What does not fit about an entry of a list of a history.
struct UnfitEntry {
  std::size_t index = 0;
  std::string text{};
};

/// The first of History::views whose place among its client's views and events is not clear.
[[nodiscard]] std::optional<UnfitEntry> first_misplaced_view(const History& history);

/// Moves "view" from the unknown members of writes to History::sent_in. Only the whole file tells
/// whether it is known: without views it is somebody's own. Returns the first operation where it
/// does not fit.
[[nodiscard]] std::optional<UnfitEntry> take_views_of_writes(HistoryFile& file);

}  // namespace causalcheck
