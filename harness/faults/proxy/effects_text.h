#pragma once

#include <string>

#include "harness/faults/proxy/stream_fault.h"

namespace causalcheck {

/// "120 bytes (3 delayed, 1 cut) to the server, 34 bytes back": what took effect, for people, and
/// nothing of what did not.
[[nodiscard]] std::string to_text(const LinkEffects& effects);

}  // namespace causalcheck
