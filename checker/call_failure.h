#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "checker/datum.h"
#include "checker/declaration.h"

namespace causalcheck::model {

/// The only result that a call may have.
struct RightResult {
  Datum value{};
  std::optional<std::size_t> item{};  // it is this element of the call's result
  bool has_only_keys = false;         // of a listing, whose rows may also be pairs
  bool is_unordered = false;
  bool operator==(const RightResult&) const = default;
};

/// Why the result of one call is impossible.
struct Mismatch {
  std::string expected{};  // for people; empty if no short text says it
  std::string detail{};    // a clause, such as `"a" is missing`; may be empty
  /// The call whose effect the result contradicts, as an index into History::api_calls.
  std::optional<std::size_t> cause{};
  std::optional<RightResult> right{};  // none if several are possible
  bool operator==(const Mismatch&) const = default;
};

/// The call of a table that a check has rejected, and the calls that prove it wrong.
struct Failure {
  std::size_t call = 0;  // an index into History::api_calls
  Mismatch mismatch{};
  /// If not empty: these calls overlap, and no order of them explains their results.
  std::vector<std::size_t> race{};
  /// Of a watch: the guarantee that it breaks. `mismatch.detail` is then a whole sentence.
  std::string of_watch{};
  /// Of a stale read: calls from the write that it misses to `call`. Each happened before the next.
  std::vector<std::size_t> chain{};
  std::vector<std::size_t> related{};  // further calls that the proof needs
  Guarantee guarantee = Guarantee::kModel;

  [[nodiscard]] bool involves(std::size_t other) const {
    return other == call || other == mismatch.cause || std::ranges::count(chain, other) > 0 ||
           std::ranges::count(related, other) > 0;
  }
  bool operator==(const Failure&) const = default;
};

}  // namespace causalcheck::model
