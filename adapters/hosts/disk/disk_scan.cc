// How a DiskModel finds the changes of names and sizes in the real folder.
#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "adapters/hosts/disk/disk_node.h"
#include "harness/support/files/removal.h"

namespace causalcheck {
namespace {

constexpr const char* kOnlyOwnFiles =
    "CausalCheck rebuilds only its own files; copy the data into the folder instead";

/// That counts even if `file` has been removed, since a power loss may undo the removal.
bool may_lose_synced_data(const DiskModel::Node& file) {
  return file.expected_size && *file.expected_size < file.synced.size();
}

}  // namespace

void DiskModel::set_name(Node& node, const std::string& path) const {
  node.name = path.starts_with(hidden_prefix_) ? path.substr(hidden_prefix_.size()) : path;
}

// The folder may have been replaced at any time by a link to a user's data, or by a mount of them.
bool DiskModel::is_own_directory() {
  struct stat status {};
  if (::lstat(folder_.c_str(), &status) != 0) return true;  // a listing finds it empty
  const bool is_link = S_ISLNK(status.st_mode);
  if (!is_link && !is_mount_point(AT_FDCWD, folder_)) return true;
  note_blind_spot(fmt::format("the folder has become a {}, and {}",
                              is_link ? "symbolic link" : "mount point", kOnlyOwnFiles));
  return false;
}

// What is mounted in the folder stays out of the model, and so out of every image.
DiskModel::NodePointer DiskModel::open_entry(const Node& directory, const std::string& name,
                                             mode_t type) {
  if (!S_ISLNK(type) && is_mount_point(directory.file.get(), name)) {
    note_blind_spot(
        fmt::format("{}{} is a mount point, and {}", directory.prefix, name, kOnlyOwnFiles));
    return nullptr;
  }
  const bool has_data = S_ISREG(type) || S_ISDIR(type);
  return open_node(directory.file.get(), name, O_NOFOLLOW | (has_data ? O_RDONLY : O_PATH));
}

void DiskModel::list(const NodePointer& directory, const std::string& prefix, Listing& listing) {
  const auto [listed, is_new] = listing.try_emplace(directory);
  if (!is_new) return;
  const int own = ::openat(directory->file.get(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  DIR* const stream = own < 0 ? nullptr : ::fdopendir(own);
  if (stream == nullptr) {
    if (errno != ENOENT)
      note_blind_spot(directory->name + " cannot be listed: " + last_error_text());
    if (own >= 0) ::close(own);
    return;
  }
  Names& names = listed->second;
  directory->prefix = prefix;
  while (const dirent* const entry = ::readdir(stream)) {
    const std::string name = entry->d_name;
    struct stat status {};
    if (name == "." || name == "..") continue;
    if (::fstatat(own, name.c_str(), &status, AT_SYMLINK_NOFOLLOW) != 0) continue;
    if (S_ISSOCK(status.st_mode)) continue;  // it is of no use without its process
    if (S_ISCHR(status.st_mode) || S_ISBLK(status.st_mode)) {
      note_blind_spot(name + " is a device or a whiteout, which a rebuilt folder would lack");
      continue;
    }
    NodePointer node = find(status);
    if (node != nullptr) {
      node->size_now = static_cast<std::uint64_t>(status.st_size);
    } else {
      node = open_entry(*directory, name, status.st_mode);
      if (node == nullptr) continue;
    }
    set_name(*node, prefix + name);
    names[name] = std::move(node);
  }
  ::closedir(stream);
  for (const auto& [name, node] : names) {
    if (S_ISDIR(node->type)) list(node, prefix + name + '/', listing);
  }
}

// A listing is not atomic, and a rename that runs meanwhile may show as a removal. Calls that have
// not begun wait for this thread, so two listings soon agree, and then they show a real state.
DiskModel::Listing DiskModel::stable_listing() {
  constexpr int kTriesMax = 100;
  Listing listing;
  list(root_, "", listing);
  const auto is_known = [](const auto& one) { return one.first->names == one.second; };
  if (std::ranges::all_of(listing, is_known)) return listing;
  for (int tries = 0; tries < kTriesMax; ++tries) {
    Listing again;
    list(root_, "", again);
    if (again == listing) return listing;
    listing = std::move(again);
  }
  note_blind_spot("the folder keeps changing by calls that are not watched");
  return listing;
}

void DiskModel::scan() {
  const Listing listing = stable_listing();
  std::vector<NameEdit> edits;
  bool is_expected = true;
  files_.clear();
  for (const auto& [directory, names] : listing) {
    const std::size_t known = edits.size();
    for (const auto& [name, node] : directory->names) {
      if (!names.contains(name)) edits.push_back({directory, name, nullptr});
    }
    for (const auto& [name, node] : names) {
      if (S_ISREG(node->type)) files_.push_back(node);
      const auto old = directory->names.find(name);
      if (old == directory->names.end() || old->second != node)
        edits.push_back({directory, name, node});
    }
    // A directory that is moved into the folder brings its names along.
    for (std::size_t i = known; i < edits.size() && directory->listed_in == scans_; ++i) {
      is_expected = is_expected && touched_.contains({directory, edits[i].name});
    }
    directory->listed_in = scans_ + 1;
  }
  ++scans_;
  std::vector<NodePointer> sized = files_;
  for (const NodePointer& file : resizing_) {
    struct stat status {};
    if (!may_lose_synced_data(*file) || ::fstat(file->file.get(), &status) != 0) continue;
    file->size_now = static_cast<std::uint64_t>(status.st_size);
    sized.push_back(file);
  }
  record_sizes(std::move(sized));
  record_names(std::move(edits));
  if (!is_expected && !may_change_anything_) {
    note_blind_spot("no watched process made the " + changes_.back().text);
  }
}

/// What has changed at the touched places. None if only a listing can tell: a directory brings
/// other names along, and a symbolic link leads to other places.
std::optional<std::vector<DiskModel::NameEdit>> DiskModel::look_up_touched() {
  std::vector<NameEdit> edits;
  for (const auto& [directory, name] : touched_) {
    const auto known = directory->names.find(name);
    const NodePointer old = known == directory->names.end() ? nullptr : known->second;
    struct stat status {};
    const bool exists =
        ::fstatat(directory->file.get(), name.c_str(), &status, AT_SYMLINK_NOFOLLOW) == 0;
    if (directory->listed_in != scans_) return std::nullopt;
    NodePointer node = exists ? find(status) : nullptr;
    if (node != nullptr && node == old && S_ISDIR(node->type)) continue;
    if ((exists && !S_ISREG(status.st_mode)) || (old != nullptr && !S_ISREG(old->type)))
      return std::nullopt;
    if (exists && node == nullptr) node = open_entry(*directory, name, status.st_mode);
    if (exists && (node == nullptr || !S_ISREG(node->type))) return std::nullopt;
    if (node != nullptr) resizing_.insert(node);
    if (node != old) edits.push_back({directory, name, std::move(node)});
  }
  return edits;
}

void DiskModel::scan_touched() {
  const auto edits = may_change_anything_ ? std::nullopt : look_up_touched();
  // As with a listing, a rename may have run between two lookups.
  if (!edits || (!edits->empty() && look_up_touched() != edits)) return scan();
  for (const NameEdit& edit : *edits) {
    if (const auto old = edit.directory->names.find(edit.name);
        old != edit.directory->names.end()) {
      files_.erase(std::ranges::find(files_, old->second));
    }
    if (edit.node == nullptr) continue;
    set_name(*edit.node, edit.directory->prefix + edit.name);
    files_.push_back(edit.node);
  }
  std::erase_if(growing_, [](const auto& one) { return one.second.expired(); });
  for (const auto& [thread, file] : growing_) resizing_.insert(file.lock());
  std::vector<NodePointer> files;
  std::erase_if(resizing_, [&files](const NodePointer& file) {
    struct stat status {};
    if (::fstat(file->file.get(), &status) != 0) return true;
    if (status.st_nlink == 0 && !may_lose_synced_data(*file)) return true;
    file->size_now = static_cast<std::uint64_t>(status.st_size);
    files.push_back(file);
    return !file->expected_size;
  });
  std::erase_if(files, [&](const NodePointer& file) {
    return !file->was_named && std::ranges::count(*edits, file, &NameEdit::node) == 0;
  });
  record_sizes(std::move(files));
  record_names(*edits);
}

/// The threads that have surely made a part of `change`, since no other could have.
std::vector<pid_t> DiskModel::makers_of(const Change& change) const {
  std::vector<pid_t> makers;
  for (const NameEdit& edit : change.edits) {
    const auto reaches = [place = Place(edit.directory, edit.name)](const auto& one) {
      return one.second.is_unknown || one.second.places.contains(place);
    };
    if (std::ranges::count_if(changing_, reaches) == 1)
      makers.push_back(std::ranges::find_if(changing_, reaches)->first);
  }
  return makers;
}

void DiskModel::record_sizes(std::vector<NodePointer> files) {
  std::ranges::sort(files, {}, [](const NodePointer& file) { return file->number; });
  for (const NodePointer& file : files) {
    const std::uint64_t before = std::exchange(file->size, file->size_now);
    const bool has_shrunk = file->size < before;
    const bool is_expected = file->expected_size == file->size;
    if (file->size == before || !(has_shrunk || is_expected || file->may_shift)) continue;
    if (file->may_shift) {
      record({.resized = file,
              .new_size = file->size,
              .shifted = content_now(*file),
              .text = (has_shrunk ? "collapse of a range of " : "insertion of a range into ") +
                      file->name});
    } else {
      record({.resized = file,
              .new_size = file->size,
              .text = (has_shrunk ? "truncation of " : "extension of ") + file->name});
    }
    // Another thread may have appended, before the shift.
    file->may_shift = file->may_shift && !is_expected;
    if (!file->may_shift) file->expected_size.reset();
    file->shaped_in = transaction_;
    file->blocks.release(file->size, FileImage::kToTheEnd);
    if (has_shrunk) file->unsynced.expect_anything();
    if (has_shrunk) file->unsynced.truncate(file->size);
  }
}

void DiskModel::record_names(std::vector<NameEdit> edits) {
  if (edits.empty()) return;
  std::vector<NodePointer> gone;
  std::vector<NodePointer> added;
  for (const NameEdit& edit : edits) {
    Names& names = edit.directory->names;
    if (edit.node == nullptr) {
      gone.push_back(names.extract(edit.name).mapped());
    } else {
      added.push_back(names[edit.name] = edit.node);
    }
  }
  Change change{.edits = std::move(edits)};
  std::set<std::string> words;
  for (const NodePointer& node : added) {
    const bool is_moved = std::erase(gone, node) > 0;
    change.is_rename = change.is_rename || is_moved;
    words.insert((is_moved ? "rename to " : "creation of ") + node->name);
    if (!std::exchange(node->was_named, true)) node->unsynced.expect_anything();
    node->linked_in = transaction_;
  }
  for (const NodePointer& node : gone) {
    words.insert("removal of " + node->name);
    node->linked_in = transaction_;
  }
  change.text = fmt::format("{}", fmt::join(words, " and "));

  record(std::move(change));
}

void DiskModel::record(Change change) {
  for (const NodePointer& file : files_) {
    if (file->size != file->synced.size()) change.sizes[file->number] = file->size;
  }
  log({.kind = LoggedCall::Kind::kChange, .name = change.text});
  changes_.push_back(std::move(change));
}

}  // namespace causalcheck
