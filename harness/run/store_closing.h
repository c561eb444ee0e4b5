#pragma once

#include <optional>
#include <string>

#include "harness/store/offers_api.h"

// A store in memory is never reopened, so no script closes it. The run closes it at its end, and a
// failure there can then be shrunk like that of a call.

namespace causalcheck {

/// The way of `close` that closes the store itself.
inline constexpr const char* kWayToCloseStore = "store";

/// Closes the store of the run, unless the test's keys still have to be removed from it. Returns
/// the text of a StoreFailure if it crashed, or raised an error that is not of the machine.
[[nodiscard]] std::optional<std::string> close_store_of_run(OffersApi& api);

/// The text and the frames of an error, as a StoreFailure has them.
[[nodiscard]] std::string error_in_one_line(const ApiReply& reply);

}  // namespace causalcheck
