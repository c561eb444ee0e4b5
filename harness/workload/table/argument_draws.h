#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "checker/invocation.h"
#include "checker/model/table_offer.h"
#include "harness/workload/plan/shape_draws.h"
#include "harness/workload/table/pools.h"

namespace causalcheck {

/// Up to so many keys, random calls alone reach every state that matters.
inline constexpr std::size_t kFewKeysMax = 16;

/// Adjacent keys, by their places among the sorted keys of a run.
struct KeyWindow {
  std::size_t first = 0;
  std::size_t count = 0;
};

/// The longest text with which both keys begin.
[[nodiscard]] Datum shared_prefix(const Datum& one, const Datum& other);

/// The keys and values of one run of the whole API, and the arguments made of them.
class ArgumentDraws {
 public:
  /// All three outlive this object.
  ArgumentDraws(ShapeDraws& draws, const TableOffer& offer, const Pools& pools);

  /// `count` keys of one family. More than it has are numbered.
  void choose_keys(const KeyFamily& family, std::size_t count);
  /// Sometimes replaces the keys by a few more than the store's capacity.
  void try_near_capacity();
  /// Some of the unusual values, repeats of a value, and sometimes mostly large ones.
  void vary_values();
  /// The same for a log, which gets no value twice.
  void vary_records();
  /// Most values get up to so many bytes, as far as the store has taken such. Returns that limit.
  std::size_t use_long_values(std::size_t bytes);
  /// Sometimes gives most values a size near one in the contract's dictionary.
  void try_own_sizes();
  /// Values that can be incremented, or appended to.
  void use_counters() { counts_ = true; }
  void use_texts() { appends_ = true; }
  /// Makes some bulk writes long, even on few keys.
  void spill_writes() { spills_ = pools_.has_long_lists; }
  /// While it is set, every call is on this key.
  void focus_on(Datum key) { focus_ = std::move(key); }
  void sort_keys() { std::sort(keys_.begin(), keys_.end()); }
  /// Unless it is empty, keys come from `window`, ranges span it, and prefixes are near its start.
  void look_at(KeyWindow window) { window_ = window; }

  [[nodiscard]] const std::vector<Datum>& keys() const { return keys_; }
  /// Whether the keys and values of this run can be arguments of `verb`.
  [[nodiscard]] bool suit(ApiVerb verb) const;
  /// Often one of the last few.
  [[nodiscard]] const Datum& key();
  /// The one at this place of `keys`. It then counts among the last few.
  [[nodiscard]] const Datum& key_at(std::size_t place);
  /// The places of all keys: by ascending keys, by descending keys, or shuffled.
  [[nodiscard]] std::vector<std::size_t> sweep();
  [[nodiscard]] Datum value();
  /// For a call of `verb`, as its row describes them.
  [[nodiscard]] Datum arguments_of(ApiVerb verb);
  /// For an operation of the user's, by the kinds that it lists.
  [[nodiscard]] Datum arguments_of(const Datum& kinds, const std::string& client);

  /// A list of so many steps. Where a key may not repeat it can be shorter.
  [[nodiscard]] Datum transaction(std::size_t steps);
  /// Later transactions have only gets and puts, as the checks of isolation levels need.
  void use_plain_steps() { has_plain_steps_ = true; }

 private:
  [[nodiscard]] Datum argument(ApiArgument kind, const std::vector<Datum>& before);
  [[nodiscard]] Datum written_value(const Datum& to);
  [[nodiscard]] Datum large_value();
  [[nodiscard]] Datum bound();
  [[nodiscard]] Datum prefix();
  [[nodiscard]] Datum range(bool has_direction, bool has_limit);
  [[nodiscard]] std::vector<Datum> key_list(bool is_written);
  [[nodiscard]] Datum step(const Datum& on, bool is_of_batch);

  ShapeDraws& draws_;
  ShapeDraws sizes_;  // a second stream, so that sizes and shapes do not change the calls
  const ContractTerms& contract_;
  const Pools& pools_;
  const bool has_delete_;
  std::vector<Datum> keys_{};
  std::vector<Datum> unusual_{};
  std::vector<Datum> unique_{};  // unusual values that have not been used
  bool repeats_values_ = false;
  bool counts_ = false;
  bool appends_ = false;
  bool spills_ = false;
  Datum focus_{};
  KeyWindow window_{};
  std::array<std::size_t, 6> last_keys_{};  // their places, the latest first
  std::size_t values_ = 0;
  std::size_t large_bytes_ = 0;  // of each large value, at most
  std::size_t large_values_left_ = 0;
  bool has_own_sizes_ = false;        // `large_bytes_` is from the dictionary
  bool has_random_filler_ = false;    // which a store cannot compress
  std::map<Datum, Datum> written_{};  // the last value of each key, which a putIf may expect
  bool has_plain_steps_ = false;
};

}  // namespace causalcheck
