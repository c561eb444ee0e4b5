#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "harness/workload/plan/plan.h"
#include "harness/workload/plan/shape_draws.h"
#include "harness/workload/table/api_menu.h"

namespace causalcheck {

inline constexpr FaultSet kCuts{FaultKind::kCrash, FaultKind::kPowerLoss};

/// Adds faults of the kinds that a plan has armed to a script whose calls somebody else adds.
class FaultDraws {
 public:
  /// All three outlive this object.
  FaultDraws(ShapeDraws& draws, const ApiMenu& menu, Plan& plan);

  [[nodiscard]] bool is_calm() const { return short_.empty() && !corrupts_ && !has_long_faults(); }
  [[nodiscard]] bool has_long_faults() const { return plan_.long_fault.has_value(); }
  /// Whether the store's process may be replaced, and with it a clock that the test has moved.
  [[nodiscard]] bool restarts_process() const;
  /// Whether an I/O error of the script so far may have the store reopened after its last call.
  [[nodiscard]] bool may_reopen_at_end() const;

  /// Every third write gets one, beside the other faults.
  void inject_io_errors_often() { has_frequent_io_errors_ = true; }
  [[nodiscard]] bool has_frequent_io_errors() const { return has_frequent_io_errors_; }

  /// Replaces the random faults: each armed kind goes to up to `times` of the next writes. Returns
  /// the number of faults to come.
  std::size_t inject_each_kind(std::size_t times);

  /// `add_reads` replaces the gets after a recovery, and also follows any other fault of a write.
  void read_back_by(std::function<void()> add_reads) { add_reads_ = std::move(add_reads); }

  /// The next `calls` get a few faults.
  void spread_over(std::size_t calls);
  /// Sometimes gives the last call a fault, and reads the store back after a recovery.
  void after_call();
  /// False where a request may arrive late, and so in the middle of a transaction.
  [[nodiscard]] bool allows_transaction() const { return !has_long_faults() && !has_late_request_; }
  /// Sometimes gives a call of the transaction that begins at the entry `first` a disk fault.
  void after_transaction(std::size_t first);
  /// A crash or power loss between two calls. False if the plan has armed neither.
  [[nodiscard]] bool add_cut();
  /// The same before the last reads, of which it adds some.
  void add_last_cut();
  /// Damages a file, if the plan has armed that. Only the calls after ApiVerb::kSettle meet it.
  [[nodiscard]] bool add_corruption();
  /// Spreads the calls over the long faults, and disarms the kinds that the script lacks.
  void finish();

 private:
  void add(FaultKind kind, bool is_alone);
  void add_to(ScriptEntry& entry, FaultKind kind);
  void add_owed();
  void add_sync();
  void read_back();
  void pace();

  ShapeDraws& draws_;
  const ApiMenu& menu_;
  Plan& plan_;
  FaultSet short_{};  // those of single calls
  bool corrupts_ = false;
  bool has_frequent_io_errors_ = false;
  bool has_late_request_ = false;
  bool cuts_after_write_ = false;  // the disk has just become slow
  std::uint32_t calls_per_fault_ = UINT32_MAX;
  std::size_t read_back_ = 0;  // the entries whose keys have been read after a recovery
  std::function<void()> add_reads_{};
  bool injects_each_kind_ = false;
  std::vector<FaultKind> owed_{};
};

}  // namespace causalcheck
