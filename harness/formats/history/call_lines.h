#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "checker/history.h"
#include "checker/invocation.h"
#include "checker/recorded_call.h"
#include "harness/support/refusal.h"

namespace causalcheck {

// The lines of History::calls. They are notes, which earlier versions keep and do not read.

inline constexpr std::string_view kCallLineStart = R"({"note":"call",)";

/// Without its line end.
[[nodiscard]] std::string recorded_call_line(const RecordedCall& call);

/// Errors: the first member that does not fit.
[[nodiscard]] Attempt<RecordedCall> parse_call_line(std::string_view line);

/// The same for a call of the whole API.
[[nodiscard]] std::string api_call_line(const ApiCall& call);
[[nodiscard]] Attempt<ApiCall> parse_api_call_line(std::string_view line);
/// Several times as fast, for a valid line of a call of the store itself that has succeeded. None
/// for any other line.
[[nodiscard]] std::optional<ApiCall> usual_api_call_in(std::string_view line);

[[nodiscard]] std::string network_event_line(const NetworkEvent& event);
[[nodiscard]] Attempt<NetworkEvent> parse_network_event_line(std::string_view line);

}  // namespace causalcheck
