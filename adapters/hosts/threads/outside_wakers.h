#pragma once

#include <cstdint>
#include <string>

#include "adapters/hosts/threads/turns.h"

// Other processes and signal handlers run in real time and take no turns. A wait that one of them
// may end is neither a deadlock nor a reason to skip to its timeout.
namespace causalcheck::turns {

/// What the store's calls are doing while no thread is ready.
enum class Idleness : std::uint8_t {
  kNoCall,
  kShortWait,
  kLongWait,  // at the next timeout, a call will have waited longer than a process needs to respond
  kStall,     // a call would be reported as a deadlock
};

/// What may end the wait of the blocked `thread`, as a clause for a message. Empty if only
/// the store's threads and the virtual clock can. `folder` is the store's. For the controller.
[[nodiscard]] std::string outside_waker(const Thread& thread, Idleness idleness,
                                        const std::string& folder);

/// Notes that this process has sent a signal or set a timer for one. From any thread.
void expect_signal();

}  // namespace causalcheck::turns
