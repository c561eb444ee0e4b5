#pragma once

#include "adapters/hosts/virtual_time/calls/call_table.h"

// The harness learns what a node has synced through a seccomp listener (adapters/hosts/disk). The
// kernel's listener would outrank our trap, and block in real time. So we play the kernel's part:
// its filter traps to us, its descriptor is an eventfd, and its ioctls are ours.
namespace causalcheck::virtual_time {

/// Whether the thread's watcher has to hear of the call that it has just begun.
[[nodiscard]] bool is_for_watcher(Thread& thread);

/// Parks the thread until its watcher has replied.
Next await_watcher(Thread& thread);

}  // namespace causalcheck::virtual_time
