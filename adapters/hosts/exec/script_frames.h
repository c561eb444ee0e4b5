#pragma once

#include <string>
#include <string_view>

namespace causalcheck {

/// The user's frames in the stack that Node.js or Python has printed at the end of `output`, to
/// append to the line of a failure. Empty if there is no such stack.
[[nodiscard]] std::string script_frames_in(std::string_view output);

}  // namespace causalcheck
