#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "harness/backend.h"
#include "harness/support/result.h"

namespace causalcheck {

// The token of a session whose place in a feed is one number, from 0 on: how much of the run it was
// handed, in whatever the backend counts.

inline ResumeToken token_of(std::int64_t position) { return {std::to_string(position)}; }

/// The place that `token` names. `log` is for the message: "an etcd log".
/// Errors: kRejected when token_of gave no such token.
[[nodiscard]] Result<std::int64_t> position_of(const ResumeToken& token, std::string_view log);

}  // namespace causalcheck
