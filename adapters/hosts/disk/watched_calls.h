#pragma once

#include <sys/stat.h>

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "adapters/hosts/disk/boot_state.h"
#include "adapters/hosts/disk/disk_model.h"
#include "adapters/hosts/disk/file_call_listener.h"
#include "adapters/hosts/disk/io_errors.h"
#include "adapters/hosts/disk/outside_files.h"
#include "adapters/hosts/disk/store_processes.h"
#include "adapters/hosts/disk/traced_thread.h"
#include "adapters/hosts/disk/watched_folder.h"
#include "adapters/hosts/disk/write_back_errors.h"
#include "harness/support/files/file_descriptor.h"

namespace causalcheck {

/// The state of a WatchedFolder, and what becomes of each file call of its processes.
class WatchedCalls {
 public:
  WatchedCalls(std::string folder, std::string hidden, std::shared_ptr<OutsideFiles> guard);

  /// Makes `listener` one that hears of these calls, or null if this machine gives none.
  void listen_to(ReportedCalls reported);
  /// Kills what still uses the folder, and waits until its locks are free.
  [[nodiscard]] Result<void> end_processes();
  /// Everything in the folder is durable from here on.
  void start_over();
  /// Learns of the calls that signals have withdrawn so far. It releases `lock` of `mutex`
  /// meanwhile.
  void find_withdrawn_calls(std::unique_lock<std::mutex>& lock) const;
  void note_interruption();

  /// A synchronous write that was held. Its bytes have reached the page cache, and not the disk.
  struct HeldWrite {
    FileDescriptor file{};
    FileWrite write{};
  };

  const std::string path;
  const std::string hidden_prefix;
  std::string real_path{};  // without symbolic links
  std::string why_unwatched{};
  mutable std::mutex mutex{};  // guards the rest, but for the listeners
  std::condition_variable killed{};
  std::unique_ptr<DiskModel> disk{};  // null while no fault can follow
  std::string unseen{};               // the first blind spot of earlier models
  std::optional<std::string> blind_spot{};
  bool refuses_async_io = true;
  bool has_refused_async_io = false;
  bool watches_launches = true;
  bool watches_reads = false;
  bool keeps_page_cache = false;
  bool has_unwatched = false;  // processes
  bool was_interrupted = false;
  int own_signals = 0;             // that are being delivered now
  bool has_stopped_calls = false;  // our stop has withdrawn them
  bool was_asked_to_exit = false;
  bool writes_synchronously = false;
  bool awaits_synchronous_write = false;
  StoreProcesses processes{};
  BootState boot{};
  std::uint64_t calls = 0;
  std::uint64_t writes = 0;
  SiteLog sites_of_kills{};
  std::optional<KillPoint> point{};
  std::function<void()> kill{};
  std::optional<std::string> held_call{};
  std::optional<HeldWrite> held_write{};
  std::future<void> killing{};
  bool is_frozen = false;
  std::chrono::milliseconds delay{};  // of each of the next writes and syncs
  std::uint32_t slow_calls = 0;       // how many those are
  IoErrors errors{};
  bool has_failed_call = false;  // of the processes that there are now
  WatchedFolder::Observer observer{};
  FileCallListener* listener = nullptr;  // of the last launch

 private:
  using Reply = FileCallListener::Reply;
  using Kind = FileCall::Kind;

  void note_withdrawn_call();
  [[nodiscard]] Reply on_call(const FileCall& call, ReportedCalls reported);
  void note_unwatched_call(const FileCall& call);
  [[nodiscard]] Reply on_path(const FileCall& call);
  [[nodiscard]] Reply on_descriptor(const FileCall& call);
  [[nodiscard]] Reply on_resize(const FileCall& call, const DiskModel::NodePointer& file,
                                std::uint64_t size);
  void on_control(const FileCall& call, const DiskModel::NodePointer& node, bool is_regular);
  [[nodiscard]] Reply on_write(const FileCall& call, DiskModel::NodePointer node,
                               const struct stat& status);
  [[nodiscard]] Reply on_sync(const FileCall& call, const DiskModel::NodePointer& node,
                              const struct stat& status);
  /// None unless `call` has to report a write-back that failed in another sync.
  [[nodiscard]] std::optional<Reply> report_write_back(const FileCall& call,
                                                       const std::string& name);
  [[nodiscard]] Reply sync_everything(const FileCall& call);
  [[nodiscard]] Reply on_mapping(const FileCall& call);
  [[nodiscard]] Reply fail(const FileCall& call, const std::string& name, const IoErrors::Hit& hit,
                           bool has_dropped = false);
  [[nodiscard]] Reply fail_write(const FileCall& call, const DiskModel::NodePointer& node,
                                 std::uint64_t size, FileWrite write, const IoErrors::Hit& hit);
  [[nodiscard]] Reply fail_read(const FileCall& call, const std::string& name, std::uint64_t size,
                                const IoErrors::Hit& hit);
  [[nodiscard]] DiskModel::NodePointer follow_outsider(const FileCall& call);
  [[nodiscard]] DiskModel::NodePointer open_mapped(pid_t thread,
                                                   const TracedThread::MappedRange& range,
                                                   bool began_inside);
  void cannot_inspect();
  /// Counts `call`, which writes or syncs, if it has to wait for a slow disk.
  [[nodiscard]] bool delays(const FileCall& call);
  [[nodiscard]] bool admit(const FileCall& call, const std::string& target,
                           const DiskModel::Tearable* tearable = nullptr);
  [[nodiscard]] bool reaches_point(const FileCall& call, std::string_view site,
                                   std::uint32_t counts_as);

  WriteBackErrors write_backs_{};
  const std::shared_ptr<OutsideFiles> outside_;                             // or null
  std::map<ReportedCalls, std::unique_ptr<FileCallListener>> listeners_{};  // they end first
};

}  // namespace causalcheck
