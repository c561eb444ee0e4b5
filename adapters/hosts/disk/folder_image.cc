#include "adapters/hosts/disk/folder_image.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>

#include "harness/support/files/file_descriptor.h"
#include "harness/support/files/removal.h"

namespace causalcheck {
namespace {

Error cannot_write(const std::string& path, const std::error_code& error) {
  return Error(ErrorCode::kUnavailable, fmt::format("cannot write {}: {}", path, error.message()));
}

bool create_item(const FolderImage::Item& item, const std::string& folder) {
  const std::string path = folder + '/' + item.path;
  switch (item.kind) {
    case FolderImage::Kind::kDirectory:
      return ::mkdir(path.c_str(), S_IRWXU) == 0;
    case FolderImage::Kind::kSymbolicLink:
      return ::symlink(item.target.c_str(), path.c_str()) == 0;
    case FolderImage::Kind::kHardLink:
      return ::link((folder + '/' + item.target).c_str(), path.c_str()) == 0;
    case FolderImage::Kind::kPipe:
      return ::mkfifo(path.c_str(), S_IRUSR | S_IWUSR) == 0;
    case FolderImage::Kind::kFile:
      break;
  }
  const FileDescriptor file(
      ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR));
  return file.is_open() && item.content.store(file.get());
}

bool restore_attributes(const FolderImage::Item& item, const std::string& path) {
  if (item.kind == FolderImage::Kind::kHardLink) return true;
  const bool is_of_another = (item.owner != 0 || item.group != 0) && ::geteuid() == 0;
  if (is_of_another && ::lchown(path.c_str(), item.owner, item.group) != 0) return false;
  if (item.kind == FolderImage::Kind::kSymbolicLink) return true;
  const std::array<timespec, 2> times{item.modified, item.modified};
  return ::chmod(path.c_str(), item.mode) == 0 &&
         ::utimensat(AT_FDCWD, path.c_str(), times.data(), 0) == 0;
}

}  // namespace

std::uint64_t FolderImage::bytes_stored() const {
  std::uint64_t bytes = 0;
  for (const Item& item : items) bytes += item.content.bytes_stored();
  return bytes;
}

bool FolderImage::has_data_of(const FolderImage& other) const {
  return std::ranges::equal(items, other.items, [](const Item& a, const Item& b) {
    return a.path == b.path && a.target == b.target && a.content == b.content;
  });
}

std::size_t FolderImage::digest() const {
  std::size_t all = 0;
  for (const Item& item : items) {
    all =
        all * 31 + std::hash<std::string>()(item.path + '\0' + item.target) + item.content.digest();
  }
  return all;
}

Result<void> FolderImage::export_to(const std::string& folder) const {
  for (const Item& item : items) {
    if (create_item(item, folder)) continue;
    const std::error_code error(errno, std::generic_category());
    return cannot_write(folder + '/' + item.path, error);
  }
  return {};
}

Result<void> FolderImage::write_to(const std::string& folder) const {
  if (const Result<void> created = export_to(folder); created.has_error()) return created;
  for (auto item = items.rbegin(); item != items.rend(); ++item) {
    const std::string path = folder + '/' + item->path;
    if (!restore_attributes(*item, path))
      return cannot_write(path, {errno, std::generic_category()});
  }
  return {};
}

Result<void> fill_folder(const std::string& folder, const FolderImage& image) {
  const Attempt<void> emptied = empty_folder(folder);
  if (!emptied) return Error(ErrorCode::kUnavailable, emptied.error().text);
  return image.write_to(folder);
}

}  // namespace causalcheck
