#include "harness/store/object_log/resume_position.h"

#include <fmt/format.h>

#include <charconv>

namespace causalcheck {

Result<std::int64_t> position_of(const ResumeToken& token, std::string_view log) {
  std::int64_t position = 0;
  const char* end = token.bytes.data() + token.bytes.size();
  const auto [stop, error] = std::from_chars(token.bytes.data(), end, position);
  if (error != std::errc() || stop != end || position < 0) {
    return Error(ErrorCode::kRejected,
                 fmt::format("'{}' is not a resume token of {}", token.bytes, log));
  }
  return position;
}

}  // namespace causalcheck
