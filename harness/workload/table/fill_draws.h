#pragma once

#include "harness/workload/table/life_draws.h"

namespace causalcheck {

/// Appends a put of each key, and often deletes of many. Random calls keep a store at one size,
/// but nodes split and merge, and tables resize, when it changes. It may shorten `layout`.
void fill_and_thin_out(const ScriptDraws& with, RunLayout& layout);

}  // namespace causalcheck
