#pragma once

#include <cstddef>
#include <span>

#include "checker/model/table_offer.h"
#include "harness/workload/table/foreign_data.h"

namespace causalcheck {

/// Sends the first of `calls`, and as many more as it can. If the offer takes no `drain`, this
/// function answers that call: it dequeues and acknowledges until no message has come for the
/// contract's `lag_ms`. The history has one call either way. Errors: those of `send`.
[[nodiscard]] Result<std::size_t> send_or_drain(std::span<ApiCall> calls, const TableOffer& offer,
                                                const SendCalls& send);

}  // namespace causalcheck
