#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "harness/backend.h"

namespace causalcheck {

// What lines of docs/spec/exec-protocol.md hold in both directions.

/// Appends `,"key":"value"`.
void append_member(std::string& line, std::string_view key, std::string_view value);

/// Appends `,"slot":...` when there is one.
void append_slot(std::string& line, const std::optional<Slot>& slot);

/// Appends the members of `entry`, each with a comma before it.
void append_entry(std::string& line, const Entry& entry);

/// `members`, which begin with a comma, as an object.
[[nodiscard]] std::string object_of(std::string members);

/// `entry` as an object; "null" when there is none.
[[nodiscard]] std::string entry_text(const Entry* entry);

/// Appends `,"payload":...`: a string, or an object with base64 where the bytes are no text.
void append_payload(std::string& line, std::string_view payload);

}  // namespace causalcheck
