#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "adapters/stores/fs/file_layer.h"
#include "adapters/stores/fs/fs_store.h"
#include "harness/key_value_store.h"

namespace causalcheck {

/// Plain keys in a local folder: one file for each, which a put replaces as a whole.
///
/// A put writes and syncs a temporary file, renames it over the old one, and syncs the folder. So a
/// reader finds the old value or the new one, and never a part. A remove unlinks the file and syncs
/// the folder.
///
/// What changed can be seen before it is durable. So whoever reads a key in between has the folder
/// synced first, and so does whoever reads the first time in this process, for an earlier one may
/// have been killed in between: nobody builds on what may be gone again.
///
/// Errors of put and remove: kRejected up to the rename or unlink, kConnectionLost after it, and
/// when the machine went down.
class FsValues final : public KeyValueStore {
 public:
  explicit FsValues(std::unique_ptr<FileLayer> files, FsSyncs syncs = {});
  /// On the operating system's files in the folder `root`, which is made if it is not there.
  /// Errors: kUnavailable, with the path and the system's reason.
  [[nodiscard]] static Result<std::unique_ptr<FsValues>> open(const std::string& root,
                                                              FsSyncs syncs);

  [[nodiscard]] Result<Ack> put(std::string_view key, std::string_view value, Runtime& runtime,
                                Time deadline) override;
  [[nodiscard]] Result<std::optional<Entry>> get(std::string_view key, Runtime& runtime,
                                                 Time deadline) override;
  [[nodiscard]] Result<Ack> remove(std::string_view key, Runtime& runtime, Time deadline) override;
  [[nodiscard]] Result<void> forget(std::string_view prefix) override;

  /// The machine went down and is up again: what was known of the files is not known any more.
  void restarted();

 private:
  [[nodiscard]] int sync_folder() { return syncs_.folders ? files_->sync_folder("") : 0; }
  /// Makes a change of the file `name` durable that can be seen already.
  [[nodiscard]] Result<Ack> settle_change(const std::string& name, Runtime& runtime);
  /// Has what a reader found of the file `name` made durable if it may not be.
  [[nodiscard]] Result<void> settle_read(const std::string& name);
  void mark(const std::string& name);
  void unmark(const std::string& name);

  const std::unique_ptr<FileLayer> files_;
  const FsSyncs syncs_;
  std::atomic<std::uint64_t> temporaries_{0};
  std::mutex mutex_{};                     // guards what follows
  bool settled_ = false;                   // whatever was there when this process came is durable
  std::multiset<std::string> unsynced_{};  // files with a change that may not be
};

}  // namespace causalcheck
