#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace causalcheck {

/// The objects of a history file that have members (docs/spec/history-format.md).
enum class HistoryObject : std::uint8_t { kOperation, kFault, kLeave, kHeader, kBackend };

/// What a member that is not known was probably meant to be.
struct MeantMember {
  std::string_view name{};
  /// The object it belongs to: another one than it stands in when it is only misplaced.
  HistoryObject object = HistoryObject::kOperation;
  /// Unread, it can turn what breaks into what holds.
  bool decides = false;
  /// Another word for it and no misspelling: whether it means the same is for its values to tell.
  bool is_synonym = false;
};

/// What was meant by a member called `name` in an `object` that does not know it: one that differs
/// by case, by blanks and hyphens, by a letter or two, or is another word for the same. None for
/// words that people add of their own, as "comment", "time", "host", "mode".
[[nodiscard]] std::optional<MeantMember> meant_member(HistoryObject object, std::string_view name);

}  // namespace causalcheck
