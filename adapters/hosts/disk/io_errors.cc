#include "adapters/hosts/disk/io_errors.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <array>
#include <cerrno>
#include <utility>

namespace causalcheck {
namespace {

constexpr std::uint32_t kNotesListedMax = 2;

std::optional<IoError::Calls> class_of(const FileCall& call) {
  using Kind = FileCall::Kind;
  switch (call.kind) {
    case Kind::kWrite:
    case Kind::kResize:
    case Kind::kAllocate:
      return IoError::Calls::kWrites;
    case Kind::kSync:
    case Kind::kSyncData:
    case Kind::kSyncMapping:
      return IoError::Calls::kSyncs;
    case Kind::kOpen:
    case Kind::kCreate:
    case Kind::kRename:
      return IoError::Calls::kNames;
    case Kind::kRead:
      return IoError::Calls::kReads;
    default:
      return std::nullopt;
  }
}

bool needs_room(const FileCall& call) {
  if (call.kind == FileCall::Kind::kOpen) return (call.flags & O_CREAT) != 0;
  return call.kind != FileCall::Kind::kRead && call.kind != FileCall::Kind::kResize;
}

std::string call_text(const FileCall& call, std::string_view name) {
  return fmt::format("{} {} {}", call.name, call.kind == FileCall::Kind::kRename ? "to" : "of",
                     name);
}

}  // namespace

IoError draw_io_error(const Choose& choose, bool in_open) {
  using enum IoError::Calls;
  constexpr std::array kFirst{kWrites, kWrites, kWrites, kSyncs, kSyncs, kSyncs, kNames, kReads};
  constexpr std::array kInOpen{kWrites, kWrites, kReads, kSyncs, kReads, kReads, kNames, kReads};
  constexpr std::array kSkipped{0U, 0U, 0U, 1U, 1U, 2U, 2U, 3U, 5U};
  constexpr std::array kFailures{1U, 2U, 2U, IoError::kUntilHealed};
  constexpr std::array kSyncFailures{1U, 1U, 2U, IoError::kUntilHealed};
  constexpr std::uint32_t kLengths = 1U << 16U;
  IoError error;
  error.first = (in_open ? kInOpen : kFirst).at(choose(kFirst.size()));
  error.skipped = kSkipped.at(choose(kSkipped.size()));
  error.is_disk_full = choose(2) == 0 && error.first != kReads;
  error.failures = (error.first == kSyncs ? kSyncFailures : kFailures).at(choose(kFailures.size()));
  const std::uint32_t length = choose(2 * kLengths);
  error.short_by = length % 2 == 0 ? 0 : 1 + length / 2;
  error.drops_unsynced = choose(2) == 1;
  // A store that overlooks a short read would be saved by the error of the next one.
  if (error.first == kReads && error.short_by != 0) error.failures = 1;
  return error;
}

void IoErrors::aim(const IoError& error) {
  error_ = error;
  began_.reset();
}

std::optional<IoErrors::Hit> IoErrors::hit_of(const FileCall& call) {
  if (!error_) return std::nullopt;
  IoError& error = *error_;
  const std::optional<IoError::Calls> calls = class_of(call);
  const auto now = std::chrono::steady_clock::now();
  if (!calls || error.failures == 0 || (error.is_disk_full && !needs_room(call)))
    return std::nullopt;
  if (began_ && now - *began_ > error.limit) return std::nullopt;
  const bool is_first = !began_;
  // A disk that fails to write may still be read, and the other way round.
  const bool is_read = calls == IoError::Calls::kReads;
  if (is_first ? calls != error.first : is_read != (error.first == IoError::Calls::kReads)) {
    return std::nullopt;
  }
  if (is_first && error.skipped > 0) {
    --error.skipped;
    return std::nullopt;
  }
  if (is_first) began_ = now;
  --error.failures;
  return Hit{error.is_disk_full ? ENOSPC : EIO, is_first ? error.short_by : 0,
             error.drops_unsynced};
}

void IoErrors::note_failed(const FileCall& call, std::string_view name, int number,
                           bool has_dropped) {
  note(fmt::format("{} failed with {}{}", call_text(call, name),
                   number == ENOSPC ? "ENOSPC" : "EIO",
                   has_dropped ? " and its unsynced data were dropped" : ""));
}

void IoErrors::note_short(const FileCall& call, std::string_view name, std::uint64_t bytes,
                          std::uint64_t wanted) {
  note(fmt::format("{} {} only {} of {} bytes", call_text(call, name),
                   call.kind == FileCall::Kind::kRead ? "read" : "wrote", bytes, wanted));
}

void IoErrors::note(std::string text) {
  if (++noted_ <= kNotesListedMax) notes_ += (notes_.empty() ? "" : ", then ") + std::move(text);
}

std::string IoErrors::take_notes() {
  const std::uint32_t noted = std::exchange(noted_, 0);
  if (noted > kNotesListedMax) notes_ += fmt::format(", and {} more", noted - kNotesListedMax);
  return std::exchange(notes_, {});
}

}  // namespace causalcheck
