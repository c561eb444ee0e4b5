#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "checker/invocation.h"
#include "checker/model/table_offer.h"

namespace causalcheck {

/// Set to 1, it declares every store disposable. `--disposable` sets it, so that the processes
/// which confirm a failure have it too. Plans never record it.
inline constexpr const char* kDisposableVariable = "CAUSALCHECK_DISPOSABLE";
[[nodiscard]] bool is_disposable_by_flag();

/// What a run may write to a store that is not disposable. It may be a cache with the user's
/// entries, or share its memory or its quota with one, whatever the probe has found.
inline constexpr std::size_t kSharedKeysMax = 128;  // in all its namespaces
inline constexpr std::size_t kSharedValueBytesMax = 5000;

/// What one run may do to its store (docs/reference/your-data.md). The generator and StoreGuard
/// both follow it, and the run's offer records it.
struct StoreAccess {
  /// The store is disposable. Otherwise keys get a prefix, and the other members apply.
  bool is_owned = false;
  /// It has shown no foreign data. This permits further reads, and never a write.
  bool is_alone = false;
  bool is_crowded = false;  // it has too many foreign keys to list
  std::string veto{};       // why it is not owned, although it was declared disposable
  TableOffer offer{};

  [[nodiscard]] static StoreAccess recorded_in(const TableOffer& offer);
  /// `offer`, with the other members recorded in it.
  [[nodiscard]] Datum recorded() const;

  /// Why `call` is not made, or null if it is. It may lack its arguments.
  [[nodiscard]] const char* obstacle_to(const Invocation& call) const;
  /// Why no method that writes is called, or null if one is.
  [[nodiscard]] const char* obstacle_to_all() const;
  /// What the user can do to have everything tested.
  [[nodiscard]] std::string remedy() const;
  /// What is not tested beside whole methods, and why.
  [[nodiscard]] std::map<std::string, std::string> other_gaps() const;

  /// The store's first way of `verb`, if it has one.
  [[nodiscard]] std::optional<Invocation> call_of(ApiVerb verb,
                                                  std::vector<Datum> arguments = {}) const;
  /// A call that lists all keys.
  [[nodiscard]] std::optional<Invocation> listing() const;
  /// A call that removes `key`.
  [[nodiscard]] std::optional<Invocation> removal_of(const Datum& key) const;
};

}  // namespace causalcheck
