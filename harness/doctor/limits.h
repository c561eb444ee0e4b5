#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "harness/doctor/examined_backend.h"

namespace causalcheck {

enum class CheckInput : std::uint8_t { kValue, kTopic };

/// Runs `check` on `inputs`. If one of its calls ends in an error, it is run again without the
/// inputs that the store refuses cleanly, and the check's remark names those. A clean refusal is
/// repeatable, changes no data, and does not meet plain input in the same place.
void check_within_limits(ExaminedBackend& examined, CheckInput kind,
                         const std::vector<std::string>& inputs,
                         const std::function<void(const std::vector<std::string>&)>& check);

/// The name of a topic in quotes; of a long one, both ends and the length.
[[nodiscard]] std::string shown_topic(const std::string& topic);

}  // namespace causalcheck
