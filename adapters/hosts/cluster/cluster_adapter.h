#pragma once

#include "harness/store/adapter_kind.h"

namespace causalcheck {

/// `cluster:FILE`: the servers and the adapter program that a cluster file describes.
const AdapterKind& cluster_adapter();

}  // namespace causalcheck
