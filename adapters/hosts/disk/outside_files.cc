#include "adapters/hosts/disk/outside_files.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <cerrno>
#include <filesystem>
#include <map>
#include <system_error>
#include <utility>

#include "adapters/hosts/disk/traced_thread.h"
#include "adapters/hosts/disk/writable_files.h"
#include "checker/visible.h"
#include "harness/support/files/file_descriptor.h"
#include "harness/support/scope_end.h"

namespace causalcheck {
namespace {

struct BeginningsOfTests {
  std::mutex mutex{};
  std::map<std::string, std::int64_t> by_store{};
};

BeginningsOfTests& beginnings_of_tests() {
  static BeginningsOfTests all;
  return all;
}

std::optional<struct statx> status_with_birth(const std::string& path, int flags) {
  struct statx status {};
  if (::statx(AT_FDCWD, path.c_str(), flags, STATX_TYPE | STATX_BTIME | STATX_CTIME, &status) != 0)
    return std::nullopt;
  return status;
}

// Some file systems keep no time of birth.
std::int64_t birth_ns(const struct statx& status) {
  const statx_timestamp& time =
      (status.stx_mask & STATX_BTIME) != 0 ? status.stx_btime : status.stx_ctime;
  return time.tv_sec * 1'000'000'000 + time.tv_nsec;
}

// The path of a descriptor is the one that its process sees, also in another mount namespace.
std::string real_path_of(const std::string& reached, bool follows_link) {
  const FileDescriptor file(
      ::open(reached.c_str(), O_PATH | O_CLOEXEC | (follows_link ? 0 : O_NOFOLLOW)));
  std::error_code gone;
  return std::filesystem::read_symlink(fmt::format("/proc/self/fd/{}", file.get()), gone);
}

bool can_change_existing_file(const FileCall& call) {
  using enum FileCall::Kind;
  if (call.kind != kOpen)
    return call.kind == kRename || call.kind == kRemove || call.kind == kTruncatePath;
  const bool is_only_for_new = (call.flags & O_CREAT) != 0 && (call.flags & O_EXCL) != 0;
  return !is_only_for_new && ((call.flags & O_ACCMODE) != O_RDONLY || (call.flags & O_TRUNC) != 0);
}

}  // namespace

OutsideFiles::OutsideFiles(const std::string& store, const std::string& folder)
    : folder_(real_path_of(folder, true) + '/') {
  const std::optional<struct statx> status = status_with_birth(folder, 0);
  BeginningsOfTests& tests = beginnings_of_tests();
  const std::lock_guard lock(tests.mutex);
  began_ns_ =
      tests.by_store.try_emplace(store, status ? birth_ns(*status) : INT64_MAX).first->second;
}

bool OutsideFiles::has_guarded(const std::string& store) {
  const std::lock_guard lock(beginnings_of_tests().mutex);
  return beginnings_of_tests().by_store.contains(store);
}

void OutsideFiles::launch(const std::function<void()>& start) {
  std::call_once(listens_, [this] {
    auto started = FileCallListener::start(
        [this](const FileCall& call) {
          return refusal_of(call).value_or(FileCallListener::Reply::run());
        },
        ReportedCalls::kOfPaths);
    if (started.has_value()) listener_ = *std::move(started);  // the summary names that limit
  });
  listener_ == nullptr ? start() : listener_->launch(start);
}

// Only a rename can harm a directory, since only an empty one can be removed.
std::optional<std::string> OutsideFiles::older_file(const std::string& reached,
                                                    FileCall::Kind kind) const {
  const bool follows_link = kind == FileCall::Kind::kOpen || kind == FileCall::Kind::kTruncatePath;
  const auto status = status_with_birth(reached, follows_link ? 0 : AT_SYMLINK_NOFOLLOW);
  if (!status || birth_ns(*status) > began_ns_) return std::nullopt;
  const bool holds_data = S_ISREG(status->stx_mode) || S_ISLNK(status->stx_mode) ||
                          (S_ISDIR(status->stx_mode) && kind == FileCall::Kind::kRename);
  if (!holds_data) return std::nullopt;
  std::string real = real_path_of(reached, follows_link);
  if (real.empty() || real.starts_with(folder_) || real.ends_with(" (deleted)"))
    return std::nullopt;
  return real;
}

std::optional<FileCallListener::Reply> OutsideFiles::refusal_of(const FileCall& call) {
  const bool changes = can_change_existing_file(call);
  if (!changes && call.kind != FileCall::Kind::kOpen) return std::nullopt;
  const TracedThread thread(call.thread);
  for (const FileCall::Path& given : call.paths) {
    const std::optional<std::string> reached = thread.path_of(given);
    if (!reached || (!changes && !is_named_as_log(*reached))) continue;
    const std::optional<std::string> file = older_file(*reached, call.kind);
    if (!file) continue;
    const std::lock_guard lock(mutex_);
    if (!changes) {
      read_logs_.insert(*file);
    } else if (!is_writable(*file, *reached, read_logs_.contains(*file))) {
      std::optional<std::string>& first = lets_save_ ? saved_ : refused_;
      if (!first) first = file;
      if (!lets_save_) return FileCallListener::Reply::returning(-EACCES);
    }
  }
  return std::nullopt;
}

void OutsideFiles::let_save_during(const std::function<void()>& stop) {
  const auto let_save = [this](bool lets) {
    const std::lock_guard lock(mutex_);
    lets_save_ = lets && !refused_;
  };
  let_save(true);
  const AtScopeEnd refuse_again([&] { let_save(false); });
  stop();
}

std::optional<std::string> OutsideFiles::saved_file() const {
  const std::lock_guard lock(mutex_);
  return saved_;
}

std::optional<std::string> OutsideFiles::objection() const {
  const std::lock_guard lock(mutex_);
  if (!refused_) return std::nullopt;
  return outside_file_text("tried to change", *refused_);
}

std::string outside_file_text(const std::string& verb, const std::string& file) {
  return fmt::format(
      "the store has {} {}, which lies outside its folder and is older than the test, so the test "
      "stops. Keep all data in the folder that the test gives the store (in a cluster, {{data}}). "
      "If the test may change that file, list it or its directory in the variable {}",
      verb, visible(file), kWritableVariable);
}

}  // namespace causalcheck
