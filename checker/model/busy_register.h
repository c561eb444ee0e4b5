#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "checker/model/contract.h"
#include "checker/model/model.h"

namespace causalcheck::model {

/// Decides a key with too many overlapping calls for the model's search, which lists every state.
/// The key checker needs only one order, but knows only plain registers.
///
/// `calls` are all that touch the key. Returns none if one of them needs more than a register.
[[nodiscard]] std::optional<Result> check_busy_register(const History& history,
                                                        const Contract& contract,
                                                        const std::vector<std::size_t>& calls);

}  // namespace causalcheck::model
