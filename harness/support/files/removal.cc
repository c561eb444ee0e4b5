#include "harness/support/files/removal.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <system_error>
#include <utility>
#include <vector>

namespace causalcheck {
namespace {

Refusal not_removed(const std::string& path, int error) {
  if (error == EBUSY)
    return Refusal::because(path + " is a mount point, whose files CausalCheck never removes");
  return Refusal::because(path + " cannot be removed: " + std::generic_category().message(error));
}

Attempt<void> remove_entry(int directory, const std::string& name, const std::string& path);

/// `name` in `directory` is no mount point. `path` names it in messages.
Attempt<void> remove_entries(int directory, const std::string& name, const std::string& path) {
  struct stat status {};
  if (::fstatat(directory, name.c_str(), &status, AT_SYMLINK_NOFOLLOW) != 0)
    return not_removed(path, errno);
  if (S_ISLNK(status.st_mode))
    return Refusal::because(path + " is a symbolic link, which CausalCheck never follows");
  // A store may have made it read-only. If it is not ours, the next call says so.
  if (S_ISDIR(status.st_mode) && (status.st_mode & S_IRWXU) != S_IRWXU)
    ::fchmodat(directory, name.c_str(), (status.st_mode & ALLPERMS) | S_IRWXU, 0);
  const int opened =
      ::openat(directory, name.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  if (opened < 0) return not_removed(path, errno);
  const std::unique_ptr<DIR, int (*)(DIR*)> listing(::fdopendir(opened), &::closedir);
  if (listing == nullptr) {
    ::close(opened);
    return not_removed(path, ENOMEM);
  }
  std::vector<std::string> names;
  while (const dirent* const entry = ::readdir(listing.get())) names.emplace_back(entry->d_name);
  Attempt<void> all;
  for (const std::string& inner : names) {
    if (inner == "." || inner == "..") continue;
    Attempt<void> one = remove_entry(opened, inner, path + '/' + inner);
    if (all) all = std::move(one);
  }
  return all;
}

// Linux refuses to remove a mount point with EBUSY, before it looks whether that is empty. So a
// directory is entered only after it was refused for not being empty.
Attempt<void> remove_entry(int directory, const std::string& name, const std::string& path) {
  const auto is_gone = [&](int flags) {
    return ::unlinkat(directory, name.c_str(), flags) == 0 || errno == ENOENT;
  };
  if (is_gone(0) || (errno == EISDIR && is_gone(AT_REMOVEDIR))) return {};
  if (errno != ENOTEMPTY && errno != EEXIST) return not_removed(path, errno);
  if (Attempt<void> emptied = remove_entries(directory, name, path); !emptied) return emptied;
  if (is_gone(AT_REMOVEDIR)) return {};
  return not_removed(path, errno);
}

}  // namespace

Attempt<void> remove_tree(const std::string& path) { return remove_entry(AT_FDCWD, path, path); }

Attempt<void> empty_folder(const std::string& folder) {
  struct stat status {};
  const bool is_directory = ::lstat(folder.c_str(), &status) == 0 && S_ISDIR(status.st_mode);
  if (is_directory && is_mount_point(AT_FDCWD, folder)) return not_removed(folder, EBUSY);
  return remove_entries(AT_FDCWD, folder, folder);
}

bool is_mount_point(int directory, const std::string& name) {
  constexpr std::uint64_t kMountRoot = 0x2000;  // STATX_ATTR_MOUNT_ROOT, of Linux 5.8
  struct statx status {};
  if (::statx(directory, name.c_str(), AT_SYMLINK_NOFOLLOW, 0, &status) == 0 &&
      (status.stx_attributes_mask & kMountRoot) != 0)
    return (status.stx_attributes & kMountRoot) != 0;
  // "." can never be renamed, and the error tells whether both lie in one mount.
  return ::renameat(directory, (name + "/.").c_str(), directory, (name + "/../.").c_str()) != 0 &&
         errno == EXDEV;
}

}  // namespace causalcheck
