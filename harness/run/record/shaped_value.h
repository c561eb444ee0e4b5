#pragma once

#include <string>

#include "harness/run/record/payload.h"
#include "harness/store/value_shape.h"

namespace causalcheck {

/// The value that a write with these `fields` stores.
[[nodiscard]] std::string shaped_value(const RunTag& run, const PayloadFields& fields,
                                       ValueShape shape);

/// The shortest value of `kind`, which is no literal, that holds `name`.
[[nodiscard]] std::string short_shaped_value(std::string_view name, ValueKind kind);

/// Whether such a value begins as append_payload has it, so that claimed_number can read it.
constexpr bool tells_its_number(ValueKind kind) { return kind < ValueKind::kBlanks; }

/// "empty values", "values with line breaks", ...
[[nodiscard]] std::string_view values_text(ValueKind kind);

/// "the empty string", "text with line breaks of 8,200 bytes", ...
[[nodiscard]] std::string value_text(ValueShape shape);

}  // namespace causalcheck
