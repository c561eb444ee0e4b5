#include "adapters/hosts/disk/io_errors.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <array>
#include <cerrno>
#include <utility>

#include "adapters/hosts/disk/traced_thread.h"

namespace causalcheck {
namespace {

constexpr std::uint32_t kNotesListedMax = 2;
constexpr std::size_t kSeenCallsMax = 20'000;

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

IoError draw_error_at(FileCallClass first, std::uint32_t skipped, const Choose& choose) {
  using enum FileCallClass;
  constexpr std::array kFailures{1U, 2U, 2U, IoError::kUntilHealed};
  constexpr std::array kSyncFailures{1U, 1U, 2U, IoError::kUntilHealed};
  constexpr std::uint32_t kLengths = 1U << 16U;
  IoError error{first, skipped};
  error.is_disk_full = choose(2) == 0 && first != kReads;
  error.failures = (first == kSyncs ? kSyncFailures : kFailures).at(choose(kFailures.size()));
  const std::uint32_t length = choose(2 * kLengths);
  error.short_by = length % 2 == 0 ? 0 : 1 + length / 2;
  error.drops_unsynced = choose(2) == 1;
  // A store that overlooks a short read would be saved by the error of the next one.
  if (first == kReads && error.short_by != 0) error.failures = 1;
  return error;
}

}  // namespace

IoError draw_io_error(const Choose& choose, bool in_open) {
  using enum FileCallClass;
  constexpr std::array kFirst{kWrites, kWrites, kWrites, kSyncs, kSyncs, kSyncs, kNames, kReads};
  constexpr std::array kInOpen{kWrites, kWrites, kReads, kSyncs, kReads, kReads, kNames, kReads};
  constexpr std::array kSkipped{0U, 0U, 0U, 1U, 1U, 2U, 2U, 3U, 5U};
  const FileCallClass first = (in_open ? kInOpen : kFirst).at(choose(kFirst.size()));
  return draw_error_at(first, kSkipped.at(choose(kSkipped.size())), choose);
}

IoError draw_io_error(const Choose& choose, const ErrorAim& aim) {
  IoError error = draw_error_at(aim.calls, aim.skipped, choose);
  error.is_aimed = true;
  return error;
}

void IoErrors::aim(const IoError& error) {
  error_ = error;
  began_.reset();
}

std::optional<IoErrors::Hit> IoErrors::hit_of(const FileCall& call, std::string_view name) {
  const std::optional<FileCallClass> calls = class_of(call);
  if (!calls) return std::nullopt;
  const std::optional<Hit> hit = decide(call, *calls, sites.note(call, name));
  if (phase_ && seen_.size() < kSeenCallsMax) {
    seen_.push_back({{*phase_, *calls, calls_in_phase_.at(static_cast<std::size_t>(*calls))++},
                     client_calls_,
                     call_name(call),
                     std::string(name),
                     hit.has_value(),
                     traces_stacks ? TracedThread(call.thread).stack_depth() : 0});
  }
  return hit;
}

std::optional<IoErrors::Hit> IoErrors::decide(const FileCall& call, FileCallClass calls,
                                              std::string_view site) {
  if (!error_) return std::nullopt;
  IoError& error = *error_;
  const auto now = std::chrono::steady_clock::now();
  const bool is_first = !began_;
  if (is_first && !error.site.empty()) {
    if (site != error.site) return std::nullopt;
    error.first = calls;
  }
  const bool is_spared = error.is_disk_full && !needs_room(call) && !(is_first && error.is_aimed);
  if (error.failures == 0 || is_spared || (began_ && now - *began_ > error.limit))
    return std::nullopt;
  // A disk that fails to write may still be read, and the other way round.
  const bool is_read = calls == FileCallClass::kReads;
  if (is_first ? calls != error.first : is_read != (error.first == FileCallClass::kReads)) {
    return std::nullopt;
  }
  if (is_first && error.skipped > 0) {
    --error.skipped;
    return std::nullopt;
  }
  if (is_first) began_ = now;
  --error.failures;
  error.is_disk_full = error.is_disk_full && needs_room(call);
  return Hit{error.is_disk_full ? ENOSPC : EIO, is_first ? error.short_by : 0,
             error.drops_unsynced};
}

void IoErrors::begin_phase(std::optional<FilePhase> phase) {
  phase_ = phase;
  calls_in_phase_ = {};
  if (phase == FilePhase::kCall) ++client_calls_;
}

std::vector<SeenFileCall> IoErrors::take_seen() {
  phase_.reset();
  client_calls_ = 0;
  return std::exchange(seen_, {});
}

void IoErrors::note_failed(const FileCall& call, std::string_view name, int number,
                           bool has_dropped) {
  note(fmt::format("{} {} failed with {}{}", call_name(call), name,
                   number == ENOSPC ? "ENOSPC" : "EIO",
                   has_dropped ? " and its unsynced data were dropped" : ""));
}

void IoErrors::note_short(const FileCall& call, std::string_view name, std::uint64_t bytes,
                          std::uint64_t wanted) {
  note(fmt::format("{} {} {} only {} of {} bytes", call_name(call), name,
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
