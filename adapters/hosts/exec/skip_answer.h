#pragma once

#include <cstdint>
#include <string>

#include "checker/datum.h"

namespace causalcheck {

/// The response to hello of a test that has skipped itself.
[[nodiscard]] inline std::string skip_answer(std::uint64_t id, const std::string& reason) {
  return R"({"id":)" + std::to_string(id) + R"(,"outcome":"ok","skip":)" + Datum(reason).json() +
         "}\n";
}

}  // namespace causalcheck
