#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "checker/recorded_call.h"

namespace causalcheck {

/// A longer value is recorded by its start, its length and its digest.
inline constexpr std::size_t kWholeValueBytesMax = 256;
/// RecordedValue::shape of an ordinary payload with Workload::filler_bytes.
inline constexpr std::string_view kFillerShape = "filler";

[[nodiscard]] RecordedValue recorded_value(std::string_view bytes, std::string_view shape = {});

/// All bytes of `value`. None if it is long and the harness did not make it.
[[nodiscard]] std::optional<std::string> whole_value(const RecordedValue& value);

}  // namespace causalcheck
