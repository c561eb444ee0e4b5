#pragma once

#include <sys/stat.h>
#include <sys/types.h>

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "adapters/hosts/disk/file_image.h"
#include "adapters/hosts/disk/file_write.h"
#include "adapters/hosts/disk/folder_image.h"
#include "adapters/hosts/disk/power_cut.h"
#include "checker/datum.h"
#include "harness/support/files/file_descriptor.h"

namespace causalcheck {

/// What is durable below one folder, under both models of FileSystem.
///
/// It remembers states and not writes: a sync copies the real file, and changes of names are found
/// by looking up the names that a call has used, or else by listing the real folder. So it also
/// covers writes through a mapping. It is told of each call before the call runs. Where the order
/// of concurrent calls is unknown, it takes more to be durable, and never less. Not thread-safe.
///
/// The journal is that of ext4: all changes of metadata join one running transaction. A sync of a
/// directory commits it, and so does a sync of a file whose own metadata are in it.
class DiskModel {
 public:
  struct Node;
  using NodePointer = std::shared_ptr<Node>;
  /// A synchronous write whose bytes and place are known.
  struct Tearable {
    const Node& file;
    const FileWrite& write;
  };

  /// Everything that is in `folder` now is durable. Paths in messages leave out `hidden_prefix`.
  explicit DiskModel(const std::string& folder, std::string hidden_prefix = {});

  /// `thread` makes another call, so its earlier ones have ended.
  void catch_up(pid_t thread);
  /// All calls have ended.
  void catch_up_with_all();
  /// The file or directory with this status, if it is or was in the folder.
  [[nodiscard]] NodePointer find(const struct stat& status) const;
  /// The same by number. Without a device, that of any file in the folder will do.
  [[nodiscard]] NodePointer find(std::optional<dev_t> device, ino_t inode) const;
  /// The device of the folder.
  [[nodiscard]] dev_t device() const;
  [[nodiscard]] static const std::string& name_of(const Node& node);
  /// Whether `node` is or was in the folder.
  [[nodiscard]] static bool was_named(const Node& node);
  /// `thread` syncs a file that has no name in the folder, and may be about to give it one. `path`
  /// opens it.
  [[nodiscard]] NodePointer follow_outsider(pid_t thread, const std::string& path,
                                            const std::string& name);

  /// A name in a directory of the folder.
  using Place = std::pair<NodePointer, std::string>;

  /// `thread` is about to create, rename, remove or truncate something at unknown places.
  void expect_change(pid_t thread);
  /// The same at these `places` alone. That costs nothing for the other files of the folder.
  void expect_change(pid_t thread, const std::vector<Place>& places);
  /// `thread` is about to set the size of `file`.
  void expect_size(pid_t thread, const NodePointer& file, std::uint64_t size);
  /// The same by fallocate, which changes the blocks of `file` even if it has that size.
  void expect_allocation(pid_t thread, const NodePointer& file, std::uint64_t size);
  /// `thread` is about to give this range other content, without a write call.
  void expect_rewrite(pid_t thread, const NodePointer& file, std::uint64_t offset,
                      std::uint64_t length);
  /// `thread` is about to remove or insert a range. That is one change of metadata.
  void expect_shift(pid_t thread, const NodePointer& file, std::uint64_t size);
  /// `thread` is about to make `call`, which the model lacks. It is a blind spot if `file` changes.
  void expect_unknown(pid_t thread, const NodePointer& file, std::string call);
  /// The file with this status, which is outside the folder, is about to change from `offset` on.
  void expect_outside(const struct stat& status, std::uint64_t offset);
  /// `thread` is about to make `write`. A synchronous one becomes durable as soon as any later call
  /// finds its bytes in the file, or else when `thread` makes its next call.
  void expect_write(pid_t thread, const NodePointer& file, FileWrite write);
  /// `thread` is about to make a call that may make `file` grow.
  void expect_growth(pid_t thread, const NodePointer& file) { growing_[thread] = file; }
  /// Whether a synchronous write to `file` may still be running.
  [[nodiscard]] bool is_being_written(const Node& file) const;
  /// The file with this status gets a shared mapping, through which it can change unseen.
  void expect_mapping(const struct stat& status, bool may_write);
  void sync(Node& node, SyncKind kind);
  /// A sync of `node` fails, and what calls have written to it since the last one never reaches the
  /// disk. False if there is no such thing, or if it is not certain what that is.
  [[nodiscard]] bool drop_unsynced(Node& node);
  [[nodiscard]] bool has_dropped_data() const;
  void sync_range(Node& file, std::uint64_t offset, std::uint64_t length, SyncKind kind);
  void sync_everything();

  /// The folder as `cut` leaves it. Nothing may use the folder any more. Adds what was lost to
  /// `losses`, in words. Of no use if there is a blind spot afterwards.
  [[nodiscard]] FolderImage after(const PowerCut& cut, std::vector<std::string>& losses);
  /// Right after `after` or `current`: what another cut leaves at the same moment. It is quicker.
  [[nodiscard]] FolderImage alternative(const PowerCut& cut, std::vector<std::string>& losses);
  /// The same for a cut during the `next` write.
  [[nodiscard]] FolderImage during(const Tearable& next, const PowerCut& cut,
                                   std::vector<std::string>& losses);
  /// The folder with everything that was written, and was not dropped.
  [[nodiscard]] FolderImage current();

  /// Right after `after` or `current`: the last writes, syncs and changes of names, and what `left`
  /// has of each, as docs/reference/disks.md#the-page-of-a-power-loss describes them. `losses` are
  /// those of `left`, in words. It `is_own` if `after` has made it.
  [[nodiscard]] Datum account_of(const FolderImage& left, std::string_view losses,
                                 bool is_own) const;

  /// Why this model may be wrong; empty if nothing is known against it.
  [[nodiscard]] const std::string& blind_spot() const { return blind_spot_; }
  void note_blind_spot(std::string why);

 private:
  using Names = std::map<std::string, NodePointer>;
  using Listing = std::map<NodePointer, Names>;  // by directory

  struct NameEdit {
    NodePointer directory{};
    std::string name{};
    NodePointer node{};  // null: the name is removed
    bool operator==(const NameEdit&) const = default;
  };
  /// A change of metadata that reaches the disk as a whole or not at all.
  struct Change {
    std::vector<NameEdit> edits{};
    NodePointer resized{};
    std::uint64_t new_size = 0;
    std::optional<FileImage> shifted{};  // the content of `resized`, if its data have moved
    std::string text{};                  // "rename to CURRENT"
    bool is_rename = false;
    bool in_journal = false;  // its transaction has been committed
    bool synced = false;      // a sync of its directory, or of the resized file, came after it
    /// The sizes of the files that had grown since their last sync, by Node::number.
    std::map<std::uint64_t, std::uint64_t> sizes{};

    void resize(FileImage& content) const;
  };
  /// The names that a call may change.
  struct Reach {
    std::set<Place> places{};
    bool is_unknown = false;
  };
  /// A call other than a write that may change the data of `file` until `thread` makes another.
  struct OtherCall {
    pid_t thread = 0;
    NodePointer file{};
    bool shifts = false;
    std::optional<FileImage> before{};  // the file, if the model lacks this call
    std::string text{};
  };
  struct SyncedWrite {
    pid_t thread = 0;
    NodePointer file{};
    FileWrite write{};
  };
  struct LoggedCall {
    enum class Kind : std::uint8_t { kWrite, kSyncedWrite, kSync, kFolderSync, kChange };
    Kind kind = Kind::kWrite;
    std::weak_ptr<Node> node{};  // a strong one would keep a removed file
    std::string name{};          // of the node at that time; of a kChange its text
    std::uint64_t offset = 0;
    std::uint64_t length = 0;
  };
  class Rebuilder;

  void log(LoggedCall call);
  [[nodiscard]] const char* fate_of(const LoggedCall& write, bool is_synced,
                                    const FolderImage& left) const;

  [[nodiscard]] NodePointer open_node(int directory, const std::string& name, int flags);
  [[nodiscard]] NodePointer open_entry(const Node& directory, const std::string& name, mode_t type);
  [[nodiscard]] bool is_own_directory();
  void list(const NodePointer& directory, const std::string& prefix, Listing& listing);
  [[nodiscard]] Listing stable_listing();
  void scan();
  [[nodiscard]] std::optional<std::vector<NameEdit>> look_up_touched();
  void scan_touched();
  [[nodiscard]] std::vector<pid_t> makers_of(const Change& change) const;
  void record_sizes(std::vector<NodePointer> files);
  void record_names(std::vector<NameEdit> edits);
  void log_sync(const Node& node);
  void set_name(Node& node, const std::string& path) const;
  void record(Change change);
  void settle_writes(std::optional<pid_t> thread);
  void settle_other_calls(std::optional<pid_t> thread);
  [[nodiscard]] FileImage content_now(const Node& file);
  void commit_for(const Node& file, SyncKind kind, bool has_grown);
  void commit_journal();
  void read_range(Node& file, std::uint64_t offset, std::uint64_t length);
  [[nodiscard]] std::vector<bool> survivors(const PowerCut& cut) const;
  void check_outsiders();

  const std::string folder_;
  const std::string hidden_prefix_;
  std::map<std::pair<dev_t, ino_t>, std::weak_ptr<Node>> nodes_{};
  std::uint64_t nodes_made_ = 0;
  std::uint64_t transaction_ = 1;  // the number of the running one
  NodePointer root_{};
  std::time_t began_ = 0;             // by the clock of the file system
  std::vector<NodePointer> files_{};  // that have a name now
  std::vector<NodePointer> outsiders_{};
  std::deque<Change> changes_{};       // in order; all before them are durable under both models
  std::map<pid_t, Reach> changing_{};  // threads whose last call may change metadata
  std::set<Place> touched_{};          // by those calls
  bool may_change_anything_ = false;   // one of them has unknown places
  std::set<NodePointer> resizing_{};   // files whose size may have changed since the last look
  std::map<pid_t, std::weak_ptr<Node>> growing_{};  // by a thread's last call, which may still run
  std::uint64_t scans_ = 0;
  std::vector<SyncedWrite> synced_writes_{};
  std::vector<OtherCall> other_calls_{};
  std::set<std::pair<dev_t, ino_t>> mapped_{};
  /// After a sync of everything: where the files outside the folder have changed since, at the
  /// earliest. All before that is durable if one is moved in.
  std::optional<std::map<std::pair<dev_t, ino_t>, std::uint64_t>> changed_outside_{};
  std::map<std::uint64_t, FolderImage::Item> inspected_{};  // by node, for `alternative`
  std::string blind_spot_{};
  std::deque<LoggedCall> log_{};
  std::uint64_t logged_ = 0;                           // also those that the log has dropped
  std::map<std::uint64_t, std::string> last_paths_{};  // by node, in the last image
};

}  // namespace causalcheck
