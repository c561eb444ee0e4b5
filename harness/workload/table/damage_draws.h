#pragma once

#include "harness/workload/table/life_draws.h"

namespace causalcheck {

/// Follows the final reads of a damaged store with writes and maintenance, and reads it again. A
/// write that skips a checksum copies the damage under a new one, where no read can detect it.
void add_writes_after_damage(const ScriptDraws& with);

}  // namespace causalcheck
