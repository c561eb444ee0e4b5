#pragma once

#include <cstddef>

#include "checker/keys/judgement.h"

namespace causalcheck::keys {

struct Appends;

/// Judges whether each key alone is linearizable.
///
/// Where every value was written once and read for itself, two values whose uses force both orders
/// are a violation, and nothing else is (Gibbons and Korach 1997): n log n. Where values repeat, or
/// were written on a condition, all orders are searched, in at most `steps_max` steps for all keys,
/// a few seconds and 300 MB, and some more for each operation. A list is exactly the appends since
/// the last write that replaced it.
Judgement judge_real_time(const KeyedHistory& history, std::size_t steps_max = 15'000'000);

/// The same where the appends of the history are known already.
Judgement judge_real_time(const KeyedHistory& history, const Appends& appends,
                          std::size_t steps_max);

}  // namespace causalcheck::keys
