#pragma once

#include <cstdint>

#include "harness/workload/plan/call_script.h"
#include "harness/workload/table/api_menu.h"

// Converts between the calls of an older key-value adapter and those of a table, so that both have
// one generator of scripts, one judge of crash images and one writer of tests.

namespace causalcheck {

/// A store in a folder with put and get, as a table.
[[nodiscard]] ApiMenu plain_menu(bool deletes, bool maintains);

enum class LoweredValues : std::uint8_t {
  kSpelledOut,
  kBySize,  // the run makes them, which keeps a long plan small
};

/// Calls of `plain_menu` as plain calls. The reads after ApiVerb::kSettle become final reads.
[[nodiscard]] CallScript lowered(const CallScript& script, LoweredValues values);

/// A put, delete, get, final read, getMany, reopen or maintain as the call of a table. The value of
/// a put is empty unless the script spells it out.
[[nodiscard]] Invocation raised(const ScriptEntry& entry);

}  // namespace causalcheck
