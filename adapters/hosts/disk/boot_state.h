#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "adapters/hosts/disk/file_call_listener.h"

namespace causalcheck {

/// The machine's shared memory, semaphores and message queues: the files in /dev/shm by their
/// paths, and System V objects by their kinds and keys, as in "sem 1234".
[[nodiscard]] std::set<std::string> ipc_objects();

/// What a reboot changes outside a store's folder: the boot id and IPC objects.
///
/// A correct store may trust unsynced data as long as the boot id is the same, or its shared memory
/// is still there. So after a power loss, an open of the boot id gets a file with another one, and
/// the objects that the store created are gone. Those of others are never removed. Not thread-safe.
class BootState {
 public:
  BootState() = default;
  ~BootState() { remove_objects(); }
  BootState(const BootState&) = delete;
  BootState& operator=(const BootState&) = delete;

  /// Notes what `call` uses. Returns its reply if it must not reach the kernel.
  [[nodiscard]] std::optional<FileCallListener::Reply> on_call(const FileCall& call);
  /// These objects appeared while the store ran unwatched. Each is the store's once it opens it.
  void expect_objects(std::set<std::string> objects) { expected_ = std::move(objects); }

  // For these two, no process of the store runs.
  void reboot();
  /// Returns to the machine's own boot id, without any object of the store.
  void reset();

  /// Whether the store has ever read the boot id or created an object.
  [[nodiscard]] bool is_used() const { return is_used_; }

 private:
  [[nodiscard]] std::optional<FileCallListener::Reply> open_boot_id();
  [[nodiscard]] std::optional<FileCallListener::Reply> describe_file_system(
      const FileCall& call) const;
  void note_object(const std::string& object, bool creates);
  void remove_objects();

  std::uint64_t reboots_ = 0;
  FileDescriptor boot_id_{};  // the last one that was handed out
  std::set<std::string> expected_{};
  std::set<std::string> created_{};
  bool is_used_ = false;
};

}  // namespace causalcheck
