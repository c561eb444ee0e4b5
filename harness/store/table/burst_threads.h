#pragma once

#include <cstddef>
#include <functional>
#include <span>

#include "checker/invocation.h"

namespace causalcheck {

/// Makes the calls of a burst, with a thread for each client, as docs/spec/table-protocol.md
/// describes it. `make` gets the place of a call.
void run_on_threads(std::span<ApiCall> calls, const std::function<ApiReply(std::size_t)>& make);

}  // namespace causalcheck
