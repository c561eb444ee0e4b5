#include "adapters/hosts/disk/disk_model.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <string_view>

#include "adapters/hosts/disk/disk_node.h"

namespace causalcheck {

namespace {

bool has_user_attributes(int file) {
  std::array<char, 4096> names{};
  const ssize_t size = ::flistxattr(file, names.data(), names.size());
  return size > 0 &&
         std::string_view(names.data(), static_cast<std::size_t>(size)).contains("user.");
}

/// Whether `file` was created and last written before `time`. A store can set the modification
/// time, but not that of birth, where the file system keeps one.
bool is_older_than(std::time_t time, int file, const struct stat& status) {
  if (status.st_mtim.tv_sec >= time) return false;
  struct statx extended {};
  return ::statx(file, "", AT_EMPTY_PATH, STATX_BTIME, &extended) != 0 ||
         (extended.stx_mask & STATX_BTIME) == 0 || extended.stx_btime.tv_sec < time;
}

bool has_landed(const FileWrite& write, int file) {
  std::string found(write.bytes.size(), '\0');
  const ssize_t got = ::pread(file, found.data(), found.size(), static_cast<off_t>(write.offset));
  return got > 0 && std::cmp_equal(got, found.size()) && found == write.bytes;
}

}  // namespace

void DiskModel::Change::resize(FileImage& content) const {
  if (shifted) content = *shifted;
  content.resize(new_size);
}

/// Makes the image of the folder from the changes that survive.
class DiskModel::Rebuilder {
 public:
  Rebuilder(DiskModel& model, const PowerCut& cut, std::vector<std::string>& losses)
      : model_(model), cut_(cut), losses_(losses), survives_(model.survivors(cut)) {
    for (std::size_t i = 0; i < survives_.size(); ++i) {
      const Change& change = model.changes_[i];
      if (!survives_[i]) {
        losses_.push_back(change.text + " undone");
        if (first_undone_ == nullptr) first_undone_ = &change;
        continue;
      }
      for (const NameEdit& edit : change.edits) names_of(*edit.directory)[edit.name] = edit.node;
    }
  }

  FolderImage image(bool notes_paths) {
    paths_[model_.root_.get()];
    add_below(*model_.root_, "");
    if (notes_paths) {
      model_.last_paths_.clear();
      for (const auto& [node, path] : paths_) model_.last_paths_[node->number] = path;
    }
    return std::move(image_);
  }

 private:
  Names& names_of(const Node& directory) {
    return names_.try_emplace(&directory, directory.durable_names).first->second;
  }

  void add_below(const Node& directory, const std::string& prefix) {
    for (const auto& [name, node] : names_of(directory)) {
      if (node == nullptr) continue;
      const auto [first, is_new] = paths_.try_emplace(node.get(), prefix + name);
      if (is_new || S_ISLNK(node->type) || S_ISFIFO(node->type)) {
        image_.items.push_back(item_of(*node, prefix + name));
        if (S_ISDIR(node->type)) add_below(*node, prefix + name + '/');
      } else if (S_ISREG(node->type)) {
        image_.items.push_back(
            {.path = prefix + name, .kind = FolderImage::Kind::kHardLink, .target = first->second});
      } else {
        model_.note_blind_spot("the directory " + node->name +
                               " was moved and would have two names");
      }
    }
  }

  FolderImage::Item item_of(const Node& node, const std::string& path) {
    FolderImage::Item item = inspect(node);
    item.path = path;
    if (!S_ISREG(node.type)) return item;
    item.content = content_of(node, path, std::move(item.content));
    if (node.unsynced.undo_dropped(item.content)) {
      losses_.push_back("what a failed sync left unwritten of " + node.name + " lost");
    }
    return item;
  }

  /// `node` as the store sees it, without a path.
  const FolderImage::Item& inspect(const Node& node) {
    const auto [place, is_new] = model_.inspected_.try_emplace(node.number);
    FolderImage::Item& item = place->second;
    if (!is_new) return item;
    struct stat status {};
    if (::fstat(node.file.get(), &status) != 0 || has_user_attributes(node.file.get())) {
      model_.note_blind_spot(node.name + " has attributes that a rebuilt file would lose");
    }
    item = {.kind = FolderImage::Kind::kDirectory,
            .mode = status.st_mode & ALLPERMS,
            .owner = status.st_uid,
            .group = status.st_gid,
            .modified = status.st_mtim};
    if (S_ISREG(node.type)) {
      item.kind = FolderImage::Kind::kFile;
      item.content = model_.content_now(node);
    } else if (S_ISFIFO(node.type)) {
      item.kind = FolderImage::Kind::kPipe;
    } else if (S_ISLNK(node.type)) {
      item.kind = FolderImage::Kind::kSymbolicLink;
      item.target.resize(PATH_MAX);
      const ssize_t size = ::readlinkat(node.file.get(), "", item.target.data(), PATH_MAX);
      item.target.resize(static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
    }
    return item;
  }

  FileImage content_of(const Node& file, const std::string& path, FileImage written) {
    FileImage synced = file.synced;
    std::optional<std::uint64_t> size_kept;  // if an extension is undone
    for (std::size_t i = 0; i < survives_.size(); ++i) {
      const Change& change = model_.changes_[i];
      if (change.resized.get() != &file || change.synced) continue;
      if (!survives_[i] && !size_kept) size_kept = synced.size();
      if (!size_kept) change.resize(synced);
      // What was written after a truncation or a shift has no place without it.
      if (size_kept && (change.new_size < *size_kept || change.shifted || !cut_.keeps_overwrites)) {
        return synced;
      }
    }
    if (size_kept) written.resize(*size_kept);
    // The size of a file is in the journal too, behind the changes that came before its growth.
    std::uint64_t size_max = FileImage::kToTheEnd;
    if (cut_.model == FileSystem::kJournal && first_undone_ != nullptr) {
      const auto then = first_undone_->sizes.find(file.number);
      size_max = then == first_undone_->sizes.end() ? 0 : then->second;
    }
    const std::size_t hidden =
        path.starts_with(model_.hidden_prefix_) ? model_.hidden_prefix_.size() : 0;
    return surviving_content(cut_, path.substr(hidden), std::move(synced), written, size_max,
                             file.unsynced.starts(), losses_);
  }

  DiskModel& model_;
  const PowerCut& cut_;
  std::vector<std::string>& losses_;
  const std::vector<bool> survives_;  // by change
  const Change* first_undone_ = nullptr;
  std::map<const Node*, Names> names_{};
  std::map<const Node*, std::string> paths_{};
  FolderImage image_{};
};

DiskModel::DiskModel(const std::string& folder, std::string hidden_prefix)
    : folder_(folder), hidden_prefix_(std::move(hidden_prefix)) {
  if (is_own_directory()) root_ = open_node(AT_FDCWD, folder, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
  if (root_ == nullptr) {
    note_blind_spot(folder + " cannot be opened");
    root_ = std::make_shared<Node>();
  }
  root_->name = "the folder";
  root_->was_named = true;
  may_change_anything_ = true;
  scan();
  may_change_anything_ = false;
  sync_everything();
  changed_outside_.reset();  // that was no real sync
  log_.clear();
  logged_ = 0;
  struct stat status {};
  if (::fstat(root_->file.get(), &status) == 0) began_ = status.st_ctim.tv_sec;
}

const std::string& DiskModel::name_of(const Node& node) { return node.name; }
bool DiskModel::was_named(const Node& node) { return node.was_named; }

void DiskModel::note_blind_spot(std::string why) {
  if (blind_spot_.empty()) blind_spot_ = std::move(why);
}

DiskModel::NodePointer DiskModel::find(const struct stat& status) const {
  return find(status.st_dev, status.st_ino);
}

DiskModel::NodePointer DiskModel::find(std::optional<dev_t> device, ino_t inode) const {
  const auto found = device ? nodes_.find({*device, inode})
                            : std::ranges::find_if(nodes_, [inode](const auto& one) {
                                return one.first.second == inode && !one.second.expired();
                              });
  NodePointer node = found == nodes_.end() ? nullptr : found->second.lock();
  return node != nullptr && node->was_named ? node : nullptr;
}

dev_t DiskModel::device() const { return root_->device; }

DiskModel::NodePointer DiskModel::open_node(int directory, const std::string& name, int flags) {
  FileDescriptor file(::openat(directory, name.c_str(), flags | O_CLOEXEC | O_NONBLOCK));
  struct stat status {};
  if (!file.is_open() || ::fstat(file.get(), &status) != 0) {
    // These mean that the name has just changed, which the next listing shows.
    if (errno != ENOENT && errno != ELOOP)
      note_blind_spot(name + " cannot be read: " + last_error_text());
    return nullptr;
  }
  std::weak_ptr<Node>& known = nodes_[{status.st_dev, status.st_ino}];
  if (NodePointer node = known.lock()) return node;
  if (S_ISREG(status.st_mode))
    ::posix_fadvise(file.get(), 0, 0, POSIX_FADV_RANDOM);  // see FileImage::load
  auto node = std::make_shared<Node>();
  node->file = std::move(file);
  node->number = ++nodes_made_;
  node->device = status.st_dev;
  node->inode = status.st_ino;
  node->shaped_in = transaction_;
  node->type = status.st_mode & S_IFMT;
  node->size = node->size_now = static_cast<std::uint64_t>(status.st_size);
  // An older file that was moved or linked into the folder reached the disk long ago.
  if (S_ISREG(node->type) && is_older_than(began_, node->file.get(), status)) {
    read_range(*node, 0, FileImage::kToTheEnd);
  } else if (S_ISREG(node->type) && changed_outside_) {
    const auto changed = changed_outside_->find({status.st_dev, status.st_ino});
    read_range(*node, 0,
               changed == changed_outside_->end() ? FileImage::kToTheEnd : changed->second);
  }
  known = node;
  return node;
}

DiskModel::NodePointer DiskModel::follow_outsider(pid_t thread, const std::string& path,
                                                  const std::string& name) {
  for (const NodePointer& earlier : outsiders_) {
    earlier->stays_outside = earlier->stays_outside || earlier->synced_by == thread;
  }
  NodePointer node = open_node(AT_FDCWD, path, O_RDONLY);
  if (node == nullptr || std::ranges::count(outsiders_, node) > 0) return node;
  node->name = name;
  node->synced_by = thread;
  return outsiders_.emplace_back(std::move(node));
}

void DiskModel::catch_up(pid_t thread) {
  if (const auto ended = growing_.extract(thread)) {
    if (NodePointer file = ended.mapped().lock()) resizing_.insert(std::move(file));
  }
  const std::size_t known = changes_.size();
  if (!changing_.empty()) scan_touched();
  // A call changes names once. Its thread may then be idle for long, and each scan costs.
  if (changes_.size() > known) {
    for (const pid_t maker : makers_of(changes_.back())) changing_.erase(maker);
  }
  changing_.erase(thread);
  touched_.clear();
  may_change_anything_ = false;
  for (const auto& [other, reach] : changing_) {
    touched_.insert(reach.places.begin(), reach.places.end());
    may_change_anything_ = may_change_anything_ || reach.is_unknown;
  }
  settle_other_calls(thread);
  settle_writes(thread);
}

void DiskModel::catch_up_with_all() {
  while (!changing_.empty()) catch_up(changing_.begin()->first);
  while (!other_calls_.empty()) catch_up(other_calls_.front().thread);
  while (!synced_writes_.empty()) catch_up(synced_writes_.front().thread);
}

FileImage DiskModel::content_now(const Node& file) {
  FileImage content = file.synced;
  if (!content.load(file.file.get())) note_blind_spot(file.name + " cannot be read");
  return content;
}

void DiskModel::settle_other_calls(std::optional<pid_t> thread) {
  std::erase_if(other_calls_, [&](const OtherCall& call) {
    Node& file = *call.file;
    file.unsynced.expect_anything();  // another thread may have synced it before the call ran
    if (call.before && blind_spot_.empty() && !(content_now(file) == *call.before)) {
      note_blind_spot("the store changes " + file.name + " by " + call.text +
                      ", which the model of the disk lacks");
    }
    if (call.thread != thread) return false;
    if (call.shifts && std::exchange(file.may_shift, false)) file.expected_size.reset();
    return true;
  });
}

// The writes of `thread` have ended. One whose bytes are not where they were expected was short,
// was moved or has been overwritten. Then its whole possible range is synced as it is now, which is
// a state that writeback could have produced too.
//
// Without a thread an image is taken, and any write may have ended or may still be about to land.
// So each is synced as it is now, and stays pending unless its bytes are there.
void DiskModel::settle_writes(std::optional<pid_t> thread) {
  std::erase_if(synced_writes_, [&](const SyncedWrite& pending) {
    const FileWrite& write = pending.write;
    const bool is_there = has_landed(write, pending.file->file.get());
    if (!is_there && thread && pending.thread != *thread) return false;
    const bool is_exact = is_there || write.place == FileWrite::Place::kGiven;
    Node& file = *pending.file;
    // Linux writes whole pages of its cache, with whatever else has changed in them.
    const bool is_cached =
        !write.is_direct || file.has_cached_writes || mapped_.contains({file.device, file.inode});
    const std::uint64_t unit = is_cached ? FileImage::kBlockBytes : FileImage::kSectorBytes;
    const std::uint64_t head = write.offset % unit;
    const std::uint64_t length = std::min<std::uint64_t>(write.length, INT64_MAX);
    sync_range(file, write.offset - head,
               is_exact ? (head + length + unit - 1) / unit * unit : FileImage::kToTheEnd,
               write.sync);
    return is_there || thread.has_value();
  });
}

// Each looks first, since a truncation shows only against the sizes before it.

void DiskModel::expect_change(pid_t thread) {
  scan();
  may_change_anything_ = changing_[thread].is_unknown = true;
}

void DiskModel::expect_change(pid_t thread, const std::vector<Place>& places) {
  const auto is_direct = [](const Place& place) {
    const auto known = place.first->names.find(place.second);
    return known == place.first->names.end() ? place.second != "." && place.second != ".."
                                             : !S_ISLNK(known->second->type);
  };
  if (!std::ranges::all_of(places, is_direct)) return expect_change(thread);
  const bool is_alone = changing_.empty();
  const std::size_t known = changes_.size();
  touched_.insert(places.begin(), places.end());
  scan_touched();
  if (is_alone && changes_.size() > known && !changes_.back().edits.empty()) {
    note_blind_spot("no watched process made the " + changes_.back().text);
  }
  changing_[thread].places.insert(places.begin(), places.end());
}

void DiskModel::expect_size(pid_t thread, const NodePointer& file, std::uint64_t size) {
  resizing_.insert(file);
  expect_change(thread, {});
  resizing_.insert(file);  // also if it has its synced size
  file->expected_size = size;
}

void DiskModel::expect_allocation(pid_t thread, const NodePointer& file, std::uint64_t size) {
  expect_size(thread, file, size);
  file->shaped_in = transaction_;
}

void DiskModel::expect_rewrite(pid_t thread, const NodePointer& file, std::uint64_t offset,
                               std::uint64_t length) {
  expect_growth(thread, file);
  file->blocks.release(offset, length);
  file->unsynced.forget_dropped(offset, length);
  other_calls_.push_back({thread, file});
}

void DiskModel::expect_shift(pid_t thread, const NodePointer& file, std::uint64_t size) {
  expect_allocation(thread, file, size);
  expect_rewrite(thread, file, 0, FileImage::kToTheEnd);
  other_calls_.back().shifts = file->may_shift = true;
}

// Most such calls are refused, or only ask something.
void DiskModel::expect_unknown(pid_t thread, const NodePointer& file, std::string call) {
  other_calls_.push_back({thread, file, false, content_now(*file), std::move(call)});
}

void DiskModel::expect_outside(const struct stat& status, std::uint64_t offset) {
  if (!changed_outside_) return;
  std::uint64_t& first =
      changed_outside_->try_emplace({status.st_dev, status.st_ino}, offset).first->second;
  first = std::min(first, offset);
}

void DiskModel::expect_write(pid_t thread, const NodePointer& file, FileWrite write) {
  file->blocks.write(write.offset, write.length);
  file->unsynced.expect(thread, write);
  file->has_cached_writes = file->has_cached_writes || !write.is_direct;
  log({write.sync == SyncKind::kNone ? LoggedCall::Kind::kWrite : LoggedCall::Kind::kSyncedWrite,
       file, file->name, write.offset, write.length});
  if (write.sync == SyncKind::kNone) return;
  // Concurrent writes move each other, and one could be mistaken for another with the same bytes.
  for (SyncedWrite& other : synced_writes_) {
    if (other.file != file || other.write.place == FileWrite::Place::kGiven) continue;
    other.write.bytes.clear();
    write.bytes.clear();
  }
  synced_writes_.push_back({thread, file, std::move(write)});
}

bool DiskModel::is_being_written(const Node& file) const {
  return std::ranges::any_of(
      synced_writes_, [&file](const SyncedWrite& pending) { return pending.file.get() == &file; });
}

void DiskModel::read_range(Node& file, std::uint64_t offset, std::uint64_t length) {
  // The file cannot grow over the gap without what was appended there.
  const std::uint64_t gap = offset - std::min(offset, file.synced.size());
  const std::uint64_t whole = length > FileImage::kToTheEnd - gap ? length : length + gap;
  if (!file.synced.load(file.file.get(), offset - gap, whole)) {
    note_blind_spot(file.name + " cannot be read: " + last_error_text());
  }
}

void DiskModel::sync_range(Node& file, std::uint64_t offset, std::uint64_t length, SyncKind kind) {
  for (Change& change : changes_) {
    if (change.resized.get() != &file || std::exchange(change.synced, true)) continue;
    change.resize(file.synced);
  }
  const std::uint64_t before = file.synced.size();
  file.has_synced_ranges = true;
  read_range(file, offset, length);
  const bool allocates = file.blocks.allocate(file.synced, offset, length);
  commit_for(file, kind, allocates || file.synced.size() != before);
}

void DiskModel::sync(Node& node, SyncKind kind) {
  log_sync(node);
  const std::uint64_t before = node.synced.size();
  node.has_cached_writes = false;
  const bool changes_unseen = !node.was_named || mapped_.contains({node.device, node.inode});
  if (S_ISREG(node.type) && !node.unsynced.sync(node.file.get(), changes_unseen, node.synced)) {
    note_blind_spot(node.name + " cannot be read: " + last_error_text());
  }
  const auto is_in_node = [&node](const NameEdit& edit) { return edit.directory.get() == &node; };
  for (Change& change : changes_) {
    if (change.resized.get() == &node || std::ranges::any_of(change.edits, is_in_node)) {
      change.synced = true;
    }
  }
  if (!S_ISREG(node.type)) return commit_journal();
  const bool allocates = node.blocks.allocate(node.synced, 0, FileImage::kToTheEnd);
  commit_for(node, kind, allocates || node.synced.size() != before);
}

void DiskModel::expect_mapping(const struct stat& status, bool may_write) {
  mapped_.emplace(status.st_dev, status.st_ino);
  const NodePointer file = find(status);
  if (file != nullptr && may_write) file->unsynced.forget_dropped(0, FileImage::kToTheEnd);
}

// A mapping may write a dropped block again, and a synchronous write has synced its own.
bool DiskModel::drop_unsynced(Node& node) {
  const auto resizes = [&node](const Change& one) {
    return one.resized.get() == &node && !one.synced;
  };
  if (mapped_.contains({node.device, node.inode}) || node.has_synced_ranges) return false;
  return std::ranges::none_of(changes_, resizes) && node.unsynced.drop(node.synced);
}

bool DiskModel::has_dropped_data() const {
  return std::ranges::any_of(files_, [](const auto& file) { return file->unsynced.has_dropped(); });
}

// A new modification time does not count: a write within the same clock tick leaves it unchanged.
void DiskModel::commit_for(const Node& file, SyncKind kind, bool has_grown) {
  if (!file.was_named && file.device != device()) return;  // it has another journal
  if (has_grown || file.shaped_in == transaction_ ||
      (kind == SyncKind::kAll && file.linked_in == transaction_)) {
    commit_journal();
  }
}

void DiskModel::sync_everything() {
  for (const NodePointer& file : files_) sync(*file, SyncKind::kAll);
  for (const NodePointer& file : outsiders_) sync(*file, SyncKind::kAll);
  for (Change& change : changes_) change.synced = true;
  changed_outside_.emplace();
  commit_journal();
}

void DiskModel::commit_journal() {
  ++transaction_;
  for (Change& change : changes_) change.in_journal = true;
  for (; !changes_.empty() && changes_.front().synced; changes_.pop_front()) {
    for (const NameEdit& edit : changes_.front().edits) {
      if (edit.node == nullptr) {
        edit.directory->durable_names.erase(edit.name);
      } else {
        edit.directory->durable_names[edit.name] = edit.node;
      }
    }
  }
}

std::vector<bool> DiskModel::survivors(const PowerCut& cut) const {
  using Policy = PowerCut::Names;
  const bool in_order = cut.model == FileSystem::kJournal;
  const auto is_durable = [&](const Change& one) { return in_order ? one.in_journal : one.synced; };
  const auto open =
      changes_.size() - static_cast<std::size_t>(std::ranges::count_if(changes_, is_durable));
  const std::uint64_t kept_in_order = cut.pick(open, "names");
  std::vector<bool> survives;
  std::uint64_t index = 0;
  bool has_undone = false;
  for (const Change& change : changes_) {
    bool keeps = is_durable(change);
    if (!keeps && !(in_order && has_undone)) {
      const bool by_chance = in_order ? index < kept_in_order : cut.pick(2, "name", index) == 0;
      keeps = cut.names == Policy::kKept || (cut.names == Policy::kSomeUndone && by_chance) ||
              (cut.names == Policy::kRenamesUndone && !change.is_rename);
      ++index;
    }
    has_undone = has_undone || !keeps;
    survives.push_back(keeps);
  }
  return survives;
}

void DiskModel::check_outsiders() {
  for (const NodePointer& file : outsiders_) {
    struct stat status {};
    if (file->was_named || !file->stays_outside) continue;
    if (::fstat(file->file.get(), &status) != 0 || status.st_nlink == 0) continue;
    note_blind_spot("the store syncs " + file->name + ", which is outside its folder");
  }
}

FolderImage DiskModel::after(const PowerCut& cut, std::vector<std::string>& losses) {
  if (is_own_directory()) scan();
  settle_other_calls(std::nullopt);
  settle_writes(std::nullopt);
  check_outsiders();
  inspected_.clear();
  return Rebuilder(*this, cut, losses).image(true);
}

FolderImage DiskModel::alternative(const PowerCut& cut, std::vector<std::string>& losses) {
  return Rebuilder(*this, cut, losses).image(false);
}

FolderImage DiskModel::during(const Tearable& next, const PowerCut& cut,
                              std::vector<std::string>& losses) {
  const auto& [file, write] = next;
  const auto found = inspected_.find(file.number);
  if (found == inspected_.end()) return alternative(cut, losses);  // no name leads to it
  FileImage& content = found->second.content;
  FileImage before = content;
  content.resize(std::max(content.size(), write.offset + write.bytes.size()));
  content.write(write.offset, write.bytes);
  FolderImage left = alternative(cut, losses);
  content = std::move(before);
  return left;
}

FolderImage DiskModel::current() {
  std::vector<std::string> none;
  return after({.names = PowerCut::Names::kKept, .data = PowerCut::Data::kKept}, none);
}

}  // namespace causalcheck
