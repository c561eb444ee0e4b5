#pragma once

#include "checker/history.h"

namespace causalcheck::reference {

/// Whether each topic, as a register, has an order of its operations that respects real time and
/// explains every read. Tries all orders. A write of unknown outcome may land any number of times
/// after its call, and so may every write under `retries: at-least-once`.
bool is_linearizable(const History& history);

/// Whether real-time is answered for a history without slots: it is not linearizable, or a stale
/// read could have shown.
bool can_tell_linearizability(const History& history);

}  // namespace causalcheck::reference
