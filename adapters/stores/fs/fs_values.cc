#include "adapters/stores/fs/fs_values.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>
#include <utility>
#include <vector>

#include "adapters/stores/fs/real_files.h"
#include "harness/support/text/path_escape.h"

namespace causalcheck {
namespace {

// No escaped name begins with a dot, so no key ever has such a file.
constexpr std::string_view kUnfinished = ".new-";

Error refused(ErrorCode code, std::string_view what, std::string_view name, int error) {
  return Error(code, fmt::format("{} {}: {}", what, name, std::generic_category().message(error)));
}

Error machine_down(std::string_view name) {
  return Error(ErrorCode::kConnectionLost,
               fmt::format("the machine went down while {} was being changed", name));
}

}  // namespace

FsValues::FsValues(std::unique_ptr<FileLayer> files, FsSyncs syncs)
    : files_(std::move(files)), syncs_(syncs) {}

Result<std::unique_ptr<FsValues>> FsValues::open(const std::string& root, FsSyncs syncs) {
  Result<std::unique_ptr<RealFiles>> files = RealFiles::open(root);
  if (files.has_error()) return std::move(files).error();
  return std::make_unique<FsValues>(*std::move(files), syncs);
}

void FsValues::restarted() {
  const std::lock_guard lock(mutex_);
  settled_ = false;
  unsynced_.clear();
}

void FsValues::mark(const std::string& name) {
  const std::lock_guard lock(mutex_);
  unsynced_.insert(name);
}

void FsValues::unmark(const std::string& name) {
  const std::lock_guard lock(mutex_);
  if (const auto mark = unsynced_.find(name); mark != unsynced_.end()) unsynced_.erase(mark);
}

Result<Ack> FsValues::settle_change(const std::string& name, Runtime& runtime) {
  if (!files_->between_steps(runtime)) return machine_down(name);
  if (const int error = sync_folder(); error != 0) {
    return refused(ErrorCode::kConnectionLost, "changed, but cannot be made durable:", name, error);
  }
  unmark(name);
  return Ack{};
}

Result<void> FsValues::settle_read(const std::string& name) {
  {
    const std::lock_guard lock(mutex_);
    if (settled_ && !unsynced_.contains(name)) return {};
  }
  if (const int error = sync_folder(); error != 0) {
    return refused(ErrorCode::kUnavailable, "read, but cannot be made durable:", name, error);
  }
  const std::lock_guard lock(mutex_);
  settled_ = true;
  return {};
}

Result<Ack> FsValues::put(std::string_view key, std::string_view value, Runtime& runtime, Time) {
  const std::string name = escape_component(key);
  const std::string unfinished = fmt::format("{}{}-{}", kUnfinished, ::getpid(), temporaries_++);
  const Synced synced = syncs_.files ? Synced::kYes : Synced::kNo;
  if (const int error = files_->write_new(unfinished, value, synced); error != 0) {
    static_cast<void>(files_->remove_file(unfinished));
    return refused(ErrorCode::kRejected, "cannot write", name, error);
  }
  if (!files_->between_steps(runtime)) return machine_down(name);
  // Before it can be seen. The mark stays where nobody knows whether the change is durable.
  mark(name);
  if (const int error = files_->rename(unfinished, name); error != 0) {
    // A disk that fails in the middle of it may have done it.
    if (error == EIO) return refused(ErrorCode::kConnectionLost, "cannot rename", name, error);
    unmark(name);
    static_cast<void>(files_->remove_file(unfinished));
    return refused(ErrorCode::kRejected, "cannot rename", name, error);
  }
  return settle_change(name, runtime);
}

Result<std::optional<Entry>> FsValues::get(std::string_view key, Runtime&, Time) {
  const std::string name = escape_component(key);
  Entry entry;
  const int error = files_->read(name, entry.payload);
  if (error == EIO) return refused(ErrorCode::kUndecodable, "cannot read", name, error);
  if (error != 0 && error != ENOENT) {
    return refused(ErrorCode::kUnavailable, "cannot open", name, error);
  }
  // That there is nothing may be as little durable as what is there.
  if (Result<void> settled = settle_read(name); settled.has_error()) return settled.error();
  return error == ENOENT ? std::nullopt : std::optional<Entry>(std::move(entry));
}

Result<Ack> FsValues::remove(std::string_view key, Runtime& runtime, Time) {
  const std::string name = escape_component(key);
  mark(name);
  if (const int error = files_->remove_file(name); error != 0 && error != ENOENT) {
    if (error == EIO) return refused(ErrorCode::kConnectionLost, "cannot remove", name, error);
    unmark(name);
    return refused(ErrorCode::kRejected, "cannot remove", name, error);
  }
  return settle_change(name, runtime);
}

Result<void> FsValues::forget(std::string_view prefix) {
  const std::string under = escape_component(prefix);
  std::vector<FileName> names;
  if (const int error = files_->names_in("", names); error != 0) {
    return refused(ErrorCode::kUnavailable, "cannot list", prefix, error);
  }
  Result<void> answer;
  for (const FileName& file : names) {
    if (!file.name.starts_with(under) && !file.name.starts_with(kUnfinished)) continue;
    const int error = files_->remove_file(file.name);
    if (error == 0 || error == ENOENT || answer.has_error()) continue;
    answer = refused(ErrorCode::kUnavailable, "cannot remove", file.name, error);
  }
  return answer;
}

}  // namespace causalcheck
