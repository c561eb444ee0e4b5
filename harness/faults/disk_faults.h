#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "checker/invocation.h"
#include "harness/faults/file_sites.h"
#include "harness/store/runtime.h"
#include "harness/support/result.h"
#include "harness/workload/plan/fault_kind.h"

namespace causalcheck {

/// The environment variable with the command of the version that `upgrade` starts from.
inline constexpr const char* kOldVersionVariable = "CAUSALCHECK_UPGRADE_FROM";

/// A fault at one point of a recorded run, and the folder that it leaves.
struct ImageCase {
  std::size_t calls = 0;    // how many calls had begun; 0 during the first open
  bool is_in_call = false;  // the last of them had not returned
  FaultKind kind = FaultKind::kCrash;
  std::vector<std::uint32_t> draws{};  // that aim a fault of a script at this point
  std::size_t image = 0;               // cases with equal folders have the same number
  bool may_be_torn = false;            // a power loss that may have kept a part of a write
  std::string unsynced{};              // of a crash: what a power loss could take, in words
};

/// What a store made of a folder.
struct ImageReading {
  std::string refusal{};            // why the store did not open
  bool has_crashed = false;         // or it hung
  bool has_error = false;           // it did not open, or a read failed
  std::vector<ApiReply> replies{};  // of the reads that were made

  [[nodiscard]] Datum results() const {
    std::vector<Datum> all;
    all.reserve(replies.size());
    for (const ApiReply& reply : replies) all.push_back(reply.result);
    return Datum::of_list(std::move(all));
  }
};

/// What can be done to a store in a folder beyond cuts: I/O errors, corruption, upgrades, and
/// opening many images of one run. docs/reference/disks.md describes them. OwnsFolder::last_cut
/// tells what the last restart did.
class DiskFaults {
 public:
  struct Traits {
    bool maintains = false;           // it has Verb::kMaintain
    bool detects_corruption = false;  // it never loses a write silently
    bool has_old_version = false;
    bool is_self_contained = false;    // it uses no socket, and writes no file outside its folder
    bool names_checked_files = false;  // it detects corruption in those, and no other is damaged
  };

  virtual ~DiskFaults() = default;
  [[nodiscard]] virtual Traits disk_traits() const = 0;

  /// The run of the next reset has `faults`, and may take over the process of the last one.
  virtual void prepare(FaultSet faults, bool may_reuse_process) = 0;
  /// If the last run took over a process, no later one will, and the answer is true.
  [[nodiscard]] virtual bool give_up_reuse() = 0;

  /// Before each call of a client. True if the store has to be reopened first.
  [[nodiscard]] virtual bool begin_call() = 0;
  /// After it. True if the store has to be reopened now.
  [[nodiscard]] virtual bool end_call(bool has_failed) = 0;
  /// Holds each of the next `calls` writes and syncs of this process for `delay`.
  virtual void slow_down(std::chrono::milliseconds delay, std::uint32_t calls) = 0;
  /// Makes a later file call fail, in a way that `runtime` chooses. It replaces the last such aim.
  /// Unless `aim` is none or at FilePhase::kCall, `reopen` has to follow.
  virtual void aim_error(Runtime& runtime, const std::optional<ErrorAim>& aim) = 0;
  /// Whether the file calls of later runs get their SeenFileCall::stack, which takes time.
  virtual void trace_stacks(bool traces) = 0;
  /// The first file calls of the last run, if it had I/O errors.
  [[nodiscard]] virtual std::vector<SeenFileCall> take_file_calls() = 0;
  /// The file calls that failed since this was last asked, in words. Empty if none did.
  [[nodiscard]] virtual std::string take_failed_calls() = 0;
  /// No more file calls fail, and the next call of a client that fails has the store reopened.
  virtual void end_errors() = 0;
  /// Whether the store's process has met an I/O error, so that it may refuse work or exit.
  [[nodiscard]] virtual bool is_suspect() const = 0;
  /// Restarts the store on its undamaged files. Errors: it does not open.
  [[nodiscard]] virtual Result<void> reopen() = 0;

  /// Stops the store and damages a file. Only final reads meet the damage, and once the store has
  /// reported it, the file is restored. Errors: the store crashes or hangs.
  [[nodiscard]] virtual Result<void> corrupt(Runtime& runtime) = 0;
  [[nodiscard]] virtual bool runs_old_version() const = 0;
  /// Stops the old version and starts the new one. Errors: it does not open.
  [[nodiscard]] virtual Result<void> upgrade(Runtime& runtime) = 0;

  /// The next run records the folders that faults of these `kinds` could leave. Its calls must not
  /// overlap. If `after_calls` is not 0, it begins once so many have returned.
  virtual void record_images(FaultSet kinds, std::uint64_t seed, std::size_t after_calls) = 0;
  /// After that run. They are valid until the next recording.
  [[nodiscard]] virtual std::vector<ImageCase> finish_recording() = 0;
  /// After a run of plain calls, `reads` are gets. Errors: the harness failed, and not the store.
  [[nodiscard]] virtual Result<ImageReading> read_image(std::size_t image,
                                                        std::span<const ApiCall> reads,
                                                        bool in_new_process) = 0;
  /// In the next run, the first cut or corruption leaves the folder of this case, by its index.
  virtual void force_image(std::size_t image_case) = 0;
};

}  // namespace causalcheck
