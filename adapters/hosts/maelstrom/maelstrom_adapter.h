#pragma once

#include "harness/store/adapter_kind.h"

namespace causalcheck {

/// `maelstrom:COMMAND?workload=NAME`: node programs that were written for Maelstrom.
const AdapterKind& maelstrom_adapter();

}  // namespace causalcheck
