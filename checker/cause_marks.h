#pragma once

#include <string_view>

namespace causalcheck {

/// Ends the Violation::cause of a wrong result that could not be reduced to a small store.
inline constexpr std::string_view kWithManyKeys = ", many keys";
/// Ends that of a wrong result that needs faults or a race.
inline constexpr std::string_view kNotReduced = ", not reduced";
/// Ends that of a failure to open a store in a folder that has taken no write yet. So a user who
/// accepts a crash in the first open does not accept the loss of a store with data.
inline constexpr std::string_view kOfNewStore = ", a new store";
/// Begins an element of Violation::needed_faults that says which file call an I/O error has met.
inline constexpr std::string_view kFailedFileCall = "a failed ";
/// Begins a Violation::extent which says that the failure needs one certain key.
inline constexpr std::string_view kOfOneKey = "the key ";
/// The extent of a loss that needs more than plain writes, and no certain key.
inline constexpr std::string_view kOfSomeWrites = "some writes";

/// Whether a violation with this cause can be told from other bugs of its kind.
[[nodiscard]] constexpr bool names_one_bug(std::string_view cause) {
  return !cause.empty() && !cause.ends_with(kNotReduced);
}

}  // namespace causalcheck
