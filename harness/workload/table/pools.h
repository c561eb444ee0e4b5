#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "checker/model/table_offer.h"

namespace causalcheck {

/// Keys that are unusual in the same way.
struct KeyFamily {
  std::string name{};
  std::vector<Datum> keys{};
  /// A store that rewrites its keys may take some of them for one, or sort them otherwise.
  bool may_differ = false;
};

/// The first one has the plain keys.
[[nodiscard]] const std::vector<KeyFamily>& key_families();

inline constexpr std::size_t kManyKeysMax = 3000;
inline constexpr std::uint32_t kLongTtlMs = 2'246'400'000;  // 26 days

/// What runs of one store draw their arguments from. A survey takes out what the store refuses.
struct Pools {
  std::vector<KeyFamily> families{};
  std::vector<Datum> unusual_values{};
  std::vector<Datum> own_values{};  // those of them that come from the contract's dictionary
  bool has_empty_lists = true;
  bool has_long_lists = true;
  bool has_repeats = true;          // of a key in one call
  bool has_inverted_ranges = true;  // whose lower bound is above the upper one
  bool puts_counters = true;        // a number that was put can be incremented
  bool moves_clock = false;
  bool has_long_ttls = true;    // of more than 2^31 milliseconds
  bool has_huge_values = true;  // longer than `unusual_values`, up to more than 1 MiB
  std::size_t keys_max = kManyKeysMax;
  std::size_t key_bytes_max = SIZE_MAX;  // the longest that a store took which refuses longer ones
  /// The arguments of puts that the store rejects. They make a step of a transaction fail.
  std::vector<Datum> rejected_puts{};
  /// What was taken out, and why.
  std::map<std::string, std::string> left_out{};
};

/// All that the contract of `offer` allows.
[[nodiscard]] Pools pools_for(const TableOffer& offer);

/// The bytes of the longest value that the store has taken.
[[nodiscard]] std::size_t longest_value(const Pools& pools);

/// Never ValueType::kJson.
[[nodiscard]] ValueType type_of(const Datum& value);
/// The plain value number `n`.
[[nodiscard]] Datum plain_value(ValueType type, std::size_t n);
/// Whether `datum` is a key of the first family or of a long run, or a plain value.
[[nodiscard]] bool is_plain(const Datum& datum);

}  // namespace causalcheck
