#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "harness/run/cascade/latency.h"
#include "harness/value_shape.h"

namespace causalcheck {

/// The kinds of call whose outcomes are counted separately.
enum class CallType : std::uint8_t {
  kWrite,
  kDelete,
  kCompareAndSet,
  kRead,
  kMultiRead,
  kTransaction,
  kReadTransaction,
  kReceive,
  kList,
  kSubscribe,
  kNotification,
  kMaintain,
  kReopen,
};
inline constexpr std::size_t kCallTypeCount = 13;

/// Whether it is a call of OptionalMethods. A library finds those by their names, so one that never
/// works may be a method with another meaning.
constexpr bool is_optional_method(CallType type) { return type >= CallType::kList; }

/// "write", "compare-and-set", ...
[[nodiscard]] std::string_view to_string(CallType type);

/// What became of the calls of one type, in a run or a campaign. A call that is in none of the
/// groups failed while an injected fault was in force.
struct CallOutcomes {
  std::uint64_t calls = 0;
  std::uint64_t succeeded = 0;
  CallErrors refused{};      // a condition that did not hold, or a transaction conflict: no error
  CallErrors unexplained{};  // no injected fault accounts for them
  CallErrors recovering{};   // after a fault, while the store had time to recover
  /// Those that still failed when the time to recover was over.
  CallErrors overdue{};
  /// The longest series of unexplained errors on one key that lasted to the end of a run.
  CallErrors final_series{};
  /// Series of `recovering` errors on one key that a success ended, and that the run's end did.
  std::uint64_t outages_ended = 0;
  CallErrors outages_open{};

  void merge(const CallOutcomes& other);
  bool operator==(const CallOutcomes&) const = default;
};

/// By CallType.
using AllCallOutcomes = std::array<CallOutcomes, kCallTypeCount>;

/// What became of the writes of one kind of value, other than ordinary ones. An error that no fault
/// explains shows a limit of the store, and is not counted in CallOutcomes. Lengths are in bytes.
struct ValueOutcomes {
  std::uint64_t accepted = 0;
  std::uint64_t longest_accepted = 0;
  CallErrors refused{};
  std::uint64_t shortest_refused = 0;

  void merge(const ValueOutcomes& other);
  bool operator==(const ValueOutcomes&) const = default;
};

/// By ValueKind.
using AllValueOutcomes = std::array<ValueOutcomes, kValueKindNames.size()>;

}  // namespace causalcheck
