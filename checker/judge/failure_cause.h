#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "checker/history.h"

namespace causalcheck {

// A history has the failure of a store as one line: "WHAT: MESSAGE; stack: top (a.cc:7) < caller".
inline constexpr const char* kSanitizerMark = "a sanitizer reported an error: ";
inline constexpr std::string_view kStackMark = "; stack: ";
inline constexpr std::string_view kCallerMark = " < ";
/// Like kStackMark, before frames that are no part of the failure's cause.
inline constexpr std::string_view kRaisedMark = "; raised at: ";

/// `frames` behind `mark`. Empty if there are none.
[[nodiscard]] std::string frames_text(std::string_view mark,
                                      const std::vector<std::string>& frames);
/// Removes the frames from the line of a failure, and returns those of the user's code.
[[nodiscard]] std::vector<std::string> take_frames(std::string& line);

/// Violation::cause for `failure`: its assertion, or its signal or error with the top frames. Empty
/// for a hang. Users store its fingerprint, so the result for a given history must not change.
[[nodiscard]] std::string cause_of_failure(const FaultWindow& failure, const History& history);

/// The words of an error without paths, quotations and numbers other than codes.
[[nodiscard]] std::string gist_of_error(std::string_view error);

/// The kinds of failure that only nodes on a simulated network have.
inline constexpr const char* kNoProgress = "no-progress";
inline constexpr const char* kBrokenInvariant = "invariant";
inline constexpr const char* kMessageStorm = "message-storm";

}  // namespace causalcheck
