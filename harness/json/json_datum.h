#pragma once

#include <nlohmann/json_fwd.hpp>

#include "checker/datum.h"

namespace causalcheck {

/// What is nested more than 64 levels deep becomes a note that says so.
[[nodiscard]] Datum datum_of(const nlohmann::json& json);
[[nodiscard]] nlohmann::json json_of_datum(const Datum& datum);

}  // namespace causalcheck
