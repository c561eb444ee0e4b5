#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/hosts/disk/disk_model.h"
#include "adapters/hosts/disk/folder_image.h"
#include "adapters/hosts/disk/io_errors.h"
#include "adapters/hosts/disk/power_cut.h"
#include "checker/datum.h"
#include "harness/support/result.h"
#include "harness/workload/plan/fault_kind.h"

namespace causalcheck {

class OutsideFiles;
class WatchedCalls;

/// At which file call a process is killed.
struct KillPoint {
  std::uint32_t calls = 0;   // so many calls that change or sync the folder still run
  bool from_rename = false;  // they are counted from the next rename or removal
  /// A synchronous write counts as two calls, a write and its sync, and the kill falls inside it.
  bool tears = false;
  bool from_creation = false;  // they are counted from the next creation or truncation
  std::string site{};          // if it has one, only the calls there are counted
};

/// SIGSTOP, SIGCONT, SIGTERM or SIGKILL, which CausalCheck itself sends to a store.
enum class OwnSignal : std::uint8_t { kStop, kContinue, kTerminate, kKill };

/// A folder that can lose its power, without root, whichever program keeps its files in it.
///
///     folder->launch([&] { start_the_server(); });
///     ...
///     kill_the_server();
///     Result<std::string> losses = folder->lose_power(draw_power_cut(choose, total_loss));
///
/// Syncs of the folder's files are noted and never reach the real disk. Outside the folder it
/// changes only the store's BootState. Every process that writes to the folder counts as part of
/// the store, and is killed with it. Thread-safe.
class WatchedFolder {
 public:
  /// Creates the directory `path`, which must not exist; the caller removes it in the end. Paths in
  /// messages leave out `hidden_prefix`. `guard`, unless it is null, sees the calls of all
  /// launches. Errors: kUnavailable.
  [[nodiscard]] static Result<std::unique_ptr<WatchedFolder>> make(
      const std::string& path, std::shared_ptr<OutsideFiles> guard = {},
      std::string hidden_prefix = {});
  ~WatchedFolder();
  WatchedFolder(const WatchedFolder&) = delete;
  WatchedFolder& operator=(const WatchedFolder&) = delete;

  [[nodiscard]] const std::string& path() const;
  /// Why file calls cannot be watched on this machine; empty if they can. Then `lose_power` fails
  /// and `aim` does nothing, and the rest works.
  [[nodiscard]] const std::string& why_unwatched() const;

  /// Runs `start` so that the processes that it starts, and all their descendants, are watched.
  void launch(const std::function<void()>& start);
  /// The same, but they are only kept from the files of the user.
  void launch_guarded(const std::function<void()>& start);
  /// Whether later launches are watched, as they are by default. Otherwise nothing can be aimed at
  /// them, they cannot lose power, and their syncs do nothing.
  void watch_launches(bool watches);
  [[nodiscard]] bool watches_launches() const;
  /// Whether a watched process has a signal handler that could make a file call fail with EINTR.
  [[nodiscard]] bool may_interrupt_calls() const;
  /// Runs `deliver`, which sends `signal` to the processes, and for kStop and kKill awaits its
  /// effect. That ends their waits in file calls too, but is no `interruption`.
  void send(OwnSignal signal, const std::function<void()>& deliver);
  /// Whether the reads of later launches can fail too. That slows them down.
  void watch_reads(bool watches);
  /// Whether io_uring and kernel AIO fail with ENOSYS, as they do by default, so that programs fall
  /// back on calls that can be watched. If they are allowed and used, that is a blind spot.
  void refuse_async_io(bool refuses);
  [[nodiscard]] bool has_refused_async_io() const;

  /// At `point`, holds that call and all later ones, and calls `kill`, if any, from another thread.
  void aim(KillPoint point, std::function<void()> kill);
  /// Waits until the point is reached, no file call has come for `quiet`, or `limit` has passed.
  void await_kill(std::chrono::nanoseconds quiet, std::chrono::nanoseconds limit);
  /// Ends the aim. If the point was reached, waits for `kill` and says where it fell: "before fsync
  /// of 000003.log". `lose_power`, `keep_everything` or `clear` has to follow then.
  [[nodiscard]] std::optional<std::string> disarm();
  /// Holds all later calls, so that no process of the store can save anything when another one
  /// dies.
  void freeze();
  [[nodiscard]] bool is_frozen() const;
  /// If the store makes synchronous writes, waits up to `limit` for the next one, and holds it and
  /// all later calls. If that happened, the caller kills the store, and `lose_power` can tear it.
  [[nodiscard]] bool hold_synchronous_write(std::chrono::nanoseconds limit);

  /// Holds each of the next `calls` writes and syncs for `delay`, while the processes live. A
  /// thread cannot be stopped meanwhile, only killed.
  void slow_down(std::chrono::milliseconds delay, std::uint32_t calls);
  [[nodiscard]] bool is_slow() const;

  /// Makes later file calls fail, until `end_errors` or the end of the processes.
  void fail_calls(const IoError& error);
  void end_errors();
  /// The calls that have failed since this was last asked, in words.
  [[nodiscard]] std::string take_failed_calls();
  /// Whether a call of the processes that there are now has failed.
  [[nodiscard]] bool has_failed_call() const;
  /// As in IoErrors.
  void begin_phase(std::optional<FilePhase> phase);
  void trace_stacks(bool traces);
  [[nodiscard]] std::vector<SeenFileCall> take_seen_calls();

  /// As in SiteLog, for a node of a cluster.
  void enter_phase(std::string_view phase);
  /// The sites at which a fault of this kind can strike, since the last `forget_sites`.
  [[nodiscard]] SiteLog::Counts sites_of(FaultKind kind) const;
  [[nodiscard]] std::uint64_t calls_at_sites() const;
  void forget_sites();

  /// It gets the model, and the call that is about to run: "fsync of 3.log". The write may be null.
  using Observer = std::function<void(DiskModel&, const std::string&, const DiskModel::Tearable*)>;
  /// Calls `observer`, which may be null, before each call that a KillPoint counts.
  void observe(Observer observer);
  /// Calls `action` while no watched call is let through.
  void with_model(const std::function<void(DiskModel&)>& action);

  /// Makes the folder hold `image`. The processes go on, and have none of its files open. Unless
  /// `meets_faults`, their calls just run, and syncs do nothing, until the folder is next filled.
  /// Errors: kUnavailable.
  [[nodiscard]] Result<void> replace(const FolderImage& image, bool meets_faults);

  /// As in BootState. `lose_power` reboots by itself, and `clear` resets.
  void expect_ipc_objects(std::set<std::string> objects);
  void reset_boot();
  void reboot();
  [[nodiscard]] bool uses_boot_state() const;

  /// What others have written to the folder, while no watched process used it, counts as durable.
  void accept_changes();
  /// Makes all that has been written durable, while the store goes on.
  void sync();

  /// Whether `keep_everything` leaves unsynced data to a later power loss. By default it does not.
  void keep_page_cache(bool keeps);

  // Each of these kills the processes that still use the folder, and otherwise leaves all of it
  // durable. Errors: kUnavailable.

  /// Rebuilds the folder as `cut` leaves it, and says what was lost: "rename to CURRENT undone,
  /// last 212 bytes of 000003.log dropped". With a blind spot nothing is lost.
  /// `account`, if given, gets DiskModel::account_of.
  [[nodiscard]] Result<std::string> lose_power(const PowerCut& cut, Datum* account = nullptr);
  /// Keeps everything that was written, as after a kill -9 or a clean shutdown. Only what a failed
  /// sync has dropped is lost, as if the page cache had been emptied.
  [[nodiscard]] Result<void> keep_everything();
  /// Empties the folder but for a new directory of this name, if any, and forgets blind spots.
  [[nodiscard]] Result<void> clear(const std::string& directory = {});

  /// How many calls have written to its files.
  [[nodiscard]] std::uint64_t writes() const;
  /// What is in the folder now.
  [[nodiscard]] FolderImage image() const;
  /// Why a power loss since the last `clear` was not simulated, if one was not.
  [[nodiscard]] std::optional<std::string> blind_spot() const;
  /// A sentence for the user, if watching may have made a file call fail with EINTR since the last
  /// `clear` or `forget_interruption`.
  [[nodiscard]] std::optional<std::string> interruption() const;
  void forget_interruption();

 private:
  explicit WatchedFolder(std::unique_ptr<WatchedCalls> impl);
  std::unique_ptr<WatchedCalls> impl_;
};

}  // namespace causalcheck
