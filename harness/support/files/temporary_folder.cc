#include "harness/support/files/temporary_folder.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

#include "harness/support/files/removal.h"

namespace causalcheck {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kNameBegins = "causalcheck-";
constexpr std::string_view kLockEnds = ".in-use";

std::string temporary_place() {
  const char* place = std::getenv("TMPDIR");
  return place == nullptr || *place == '\0' ? "/tmp" : place;
}

std::string pattern_in(std::string_view place, std::string_view purpose) {
  return fmt::format("{}/{}{}-XXXXXX", place, kNameBegins, purpose);
}

std::string lock_of(const std::string& folder) { return fmt::format("{}{}", folder, kLockEnds); }

// What a call to take the lock on an open file of that name came to.
enum class Lock { kTaken, kOthers, kUnknownHere };

Lock take(const FileDescriptor& file) {
  if (::flock(file.get(), LOCK_EX | LOCK_NB) != 0) {
    return errno == EWOULDBLOCK ? Lock::kOthers : Lock::kUnknownHere;
  }
  // Whoever had it before may have removed the folder, and the file with it.
  struct stat status {};
  const bool is_there = ::fstat(file.get(), &status) == 0 && status.st_nlink > 0;
  return is_there ? Lock::kTaken : Lock::kOthers;
}

// Whose files are ours in this place: over a network that need not be who we are here.
uid_t owner_of(const FileDescriptor& file) {
  struct stat status {};
  return ::fstat(file.get(), &status) == 0 ? status.st_uid : ::geteuid();
}

bool is_folder_of(uid_t owner, const std::string& path) {
  struct stat status {};
  return ::lstat(path.c_str(), &status) == 0 && S_ISDIR(status.st_mode) && status.st_uid == owner;
}

// The lock goes last: what is left when this is killed, too, can be told to have no owner.
void remove_folder(const std::string& folder) {
  if (remove_tree(folder)) ::unlink(lock_of(folder).c_str());  // nobody is left to hear of an error
}

// The lock of a folder is an empty file, whose name `pattern_in` has made.
bool is_lock(const fs::directory_entry& entry) {
  const std::string pattern = fmt::format("{}*-??????{}", kNameBegins, kLockEnds);
  std::error_code gone;
  return ::fnmatch(pattern.c_str(), entry.path().filename().c_str(), 0) == 0 &&
         entry.file_size(gone) == 0;
}

void remove_abandoned(const fs::path& place, uid_t owner) {
  std::error_code error;
  for (fs::directory_iterator at(place, error), end; !error && at != end; at.increment(error)) {
    if (!is_lock(*at)) continue;
    const std::string path = at->path().string();
    const FileDescriptor lock(::open(path.c_str(), O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    if (!lock.is_open() || owner_of(lock) != owner || take(lock) != Lock::kTaken) continue;
    const std::string folder = path.substr(0, path.size() - kLockEnds.size());
    struct stat status {};
    const bool is_gone = ::lstat(folder.c_str(), &status) != 0 && errno == ENOENT;
    if (is_gone || is_folder_of(owner, folder)) remove_folder(folder);
  }
}

// mkdir(2). Nobody else makes a folder of that name while its lock is held; but over NFS the answer
// to a folder that was made can get lost, and the second request is told that it is there.
bool make_folder(const std::string& path, uid_t owner) {
  if (::mkdir(path.c_str(), 0700) == 0) return true;
  const int error = errno;
  std::error_code ignored;
  if (error == EEXIST && is_folder_of(owner, path) && fs::is_empty(path, ignored)) return true;
  errno = error;
  return false;
}

}  // namespace

std::string temporary_folder_pattern(std::string_view purpose) {
  return pattern_in(temporary_place(), purpose);
}

TemporaryFolder::TemporaryFolder(std::string path, FileDescriptor lock)
    : path_(std::move(path)), lock_(std::move(lock)) {}

TemporaryFolder::TemporaryFolder(TemporaryFolder&& other) noexcept
    : path_(std::exchange(other.path_, std::string())), lock_(std::move(other.lock_)) {}

TemporaryFolder& TemporaryFolder::operator=(TemporaryFolder&& other) noexcept {
  std::swap(path_, other.path_);
  std::swap(lock_, other.lock_);
  return *this;
}

TemporaryFolder::~TemporaryFolder() {
  if (!path_.empty()) remove_folder(path_);
}

Result<TemporaryFolder> TemporaryFolder::make(std::string_view purpose) {
  return make_in(temporary_place(), purpose);
}

Result<TemporaryFolder> TemporaryFolder::make_in(const std::string& place,
                                                 std::string_view purpose) {
  const auto failed = [](const std::string& path, int error) {
    return Error(ErrorCode::kUnavailable,
                 fmt::format("cannot make the temporary folder {}: {}", path,
                             std::generic_category().message(error)));
  };
  while (true) {
    std::string lock_path = lock_of(pattern_in(place, purpose));
    FileDescriptor lock(
        ::mkostemps(lock_path.data(), static_cast<int>(kLockEnds.size()), O_CLOEXEC));
    std::string path = lock_path.substr(0, lock_path.size() - kLockEnds.size());
    if (!lock.is_open()) return failed(path, errno);
    const Lock taken = take(lock);
    // Somebody came before the lock did, and took it for abandoned.
    if (taken == Lock::kOthers) continue;
    // First, for they may have filled the disk. The process of a store leaves that to its parent,
    // since it may not change older files.
    if (std::getenv("CAUSALCHECK_FOLDER") == nullptr) remove_abandoned(place, owner_of(lock));
    const bool made = make_folder(path, owner_of(lock));
    const int error = errno;
    // Where files cannot be locked nobody could tell that it has an owner: it is left alone.
    if (!made || taken == Lock::kUnknownHere) ::unlink(lock_path.c_str());
    if (made) return TemporaryFolder(std::move(path), std::move(lock));
    if (error != EEXIST) return failed(path, error);
  }
}

}  // namespace causalcheck
