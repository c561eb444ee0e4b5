#pragma once

#include <optional>
#include <vector>

#include "checker/history.h"
#include "checker/keys/keyed_history.h"

namespace causalcheck {

/// What a KeyedView takes over beside reads, writes, transactions and times.
struct KeyedViewOptions {
  /// Slots as revisions where they order versions, the conditions of writes, and final reads.
  bool versions = false;
  /// The names of clients, topics and messages, for the key checker's own reports.
  bool names = false;
  /// As reads of lists: the final read of a log at each node, and the versions that each client
  /// read one after another. The `read` of a list leads back to the last of its lines.
  bool lists = false;
};

/// A History as the key checker takes it: a topic is a key, and a message is a value.
struct KeyedView {
  keys::KeyedHistory keyed{};
  /// The drain line behind each of `keyed.final_reads`.
  std::vector<OperationIndex> final_lines{};
  /// The key of each list with several elements; `keyed.lists` has those that agree only once.
  std::vector<keys::KeyIndex> ordered_keys{};
  /// The key of each topic.
  std::vector<keys::KeyIndex> key_of{};

  /// The index in the History of an operation of `keyed`.
  [[nodiscard]] OperationIndex original(OperationIndex operation) const {
    return keyed.lines[operation] - 1;
  }
};

inline constexpr std::string_view kFeedHasNoKeys =
    "a feed delivers old messages, so its reads are not reads of keys";

/// The one conversion from History to KeyedHistory. Nothing for a feed: kFeedHasNoKeys.
[[nodiscard]] std::optional<KeyedView> keyed_view(const History& history, KeyedViewOptions options);

/// Whether `line` is a drain line that stands for a whole final read that failed, and not for one
/// unreadable entry.
[[nodiscard]] inline bool is_failed_listing(const Operation& line) {
  return line.is_drain() && line.outcome != Outcome::kOk && !line.undecodable &&
         line.slot == kNoSlot;
}

/// Whether `line` is a read that found nothing in a store that may forget.
[[nodiscard]] inline bool is_cache_miss(const Operation& line, const Declaration& declared) {
  return !line.is_write() && line.message == kNothing && may_forget(declared);
}

/// The value of `operation` in a view without names.
[[nodiscard]] inline keys::Value keyed_value(const Operation& operation) {
  // Whether a delete leaves a mark or nothing makes no difference: the key has no value.
  return operation.message == kNothing || operation.is_delete ? keys::kNoValue : operation.message;
}

}  // namespace causalcheck
