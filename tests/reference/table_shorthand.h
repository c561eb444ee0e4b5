#pragma once

#include <string_view>

#include "tests/reference/table_case.h"

namespace causalcheck::reference {

/// Reads a history from one line, such as "{evicts:true} put[a,v1] B:get[a]=v1 &C:delete[a]?".
/// Values are JSON without quotes or spaces. The words are:
///
///     {...}            the contract
///     connects, acks   what the table offers
///     +serializable    a claim
///     B:get[a]=v1      a call with its client, by default A, and its result
///     &get[a]          it overlaps the call before it, and all that this one overlaps
///     put[a,v1]?       it has no answer; with ! the store threw, and with ~ it rejected the call
///     get[a]=v1*       it has waited until all earlier writes had time to spread
///     snapshot[]#1     it makes a handle; 1.get[a] calls that, and n.get[a] the namespace "n"
///
/// `wait` moves the clock. Throws std::invalid_argument for an unknown verb or claim.
[[nodiscard]] TableCase table_of(std::string_view text);

}  // namespace causalcheck::reference
