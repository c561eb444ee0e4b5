#pragma once

#include <optional>
#include <span>
#include <vector>

#include "checker/keys/judgement.h"
#include "checker/keys/reads/sources.h"
#include "checker/keys/reads/writes_by_value.h"

namespace causalcheck::keys {

/// What the lists of a history say about its appends, without any order of transactions.
///
/// An append that a list shows acts like a conditional write: it was applied to the version that
/// ends with the element before it. Everything is empty for a history without appends.
struct Appends {
  Appends() = default;
  Appends(const KeyedHistory& history, const Sources& sources, const WritesByValue& writes);

  /// The element that `write` was appended to, kNoValue at the head of a list, and kUnconditional
  /// if it is no append or no list shows it.
  [[nodiscard]] Value appended_to(OperationIndex write) const {
    return before.empty() ? kUnconditional : before[write];
  }
  /// The writes of the elements that `read` showed; kNoOperation where there is not exactly one.
  [[nodiscard]] std::span<const OperationIndex> shown_by(const KeyedHistory& history,
                                                         OperationIndex read) const {
    const std::size_t length = history.list_of(read).size();
    if (length == 0) return {};
    return {writers[history.prefixes[read].list].data(), length};
  }

  std::vector<Value> before{};                         // by operation
  std::vector<std::vector<OperationIndex>> writers{};  // by list and element
  /// A list has an element more often than it was appended.
  std::optional<Finding> doubled{};
  /// A list does not end with its transaction's earlier appends, or has a later one.
  std::optional<Finding> internal{};
  /// No single sequence of writes to a key gives all its lists.
  std::optional<Finding> diverged{};
  /// Some element was appended to one key more than once, so its writer is not known.
  bool repeats = false;
  std::vector<char> repeats_in{};  // by key
};

inline constexpr const char* kRepeatedElements =
    "an element was appended to one key more than once; append unique elements";

}  // namespace causalcheck::keys
