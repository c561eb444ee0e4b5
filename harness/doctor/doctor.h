#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "harness/backend.h"
#include "harness/store/settings.h"

namespace causalcheck {

/// Makes one backend; checks make as many as they need.
using MakeBackend = std::function<Result<std::unique_ptr<Backend>>()>;

enum class CheckOutcome : std::uint8_t {
  kPassed,
  kFailed,
  kSkipped,  // it does not apply to this backend
};

/// What one check of the conformance kit came to.
struct CheckResult {
  std::string_view check{};
  CheckOutcome outcome = CheckOutcome::kPassed;
  /// kFailed: what was seen instead of what is expected. kSkipped: why it does not apply.
  /// kPassed: how little could be seen, if so.
  std::string came{};
  /// kFailed, whatever the check is about: the backend went down by itself, what it talks to does
  /// not keep to their protocol, or the plainest calls end in errors. Other checks would only say
  /// the same in other words.
  bool broke_down = false;
  /// What was examined, unless it failed: fit for the next check.
  std::unique_ptr<Backend> backend{};
  /// The check's texts in the words of the interface that this adapter has.
  std::string expected{};
  std::string cause{};
  /// kFailed: a line to add to the adapter that mends it, and where: "\"lag_ms\": 5 to the answer
  /// to hello". Empty where there is no such line.
  std::string add{};
  /// kSkipped: the check applies, but could not be decided on this machine.
  bool is_undecided = false;
};

class ExaminedBackend;
using Patient = ExaminedBackend;  // for programs outside

/// A check's texts for who writes an adapter in another language; empty: the same words.
struct ExecWords {
  std::string_view expected{};
  std::string_view cause{};
};

/// One thing that every adapter has to do, whatever lies behind it.
struct DoctorCheck {
  std::string_view name{};      // "reset-isolates"
  std::string_view expected{};  // one sentence
  std::string_view cause{};     // what is usually wrong when it fails
  void (*examine)(ExaminedBackend& examined) = nullptr;
  /// Of checks of an optional power, such as Crashable: whether `backend` has it.
  bool (*has_power)(const Backend& backend) = nullptr;
  /// Its calls are so plain that the others cannot do without them.
  bool is_plainest = false;
  ExecWords exec{};
  /// It examines what lies below the log, which the other checks can only be as right as.
  bool is_below = false;
  /// Its texts for a key-value store without tombstones, where it expects something else.
  ExecWords plain_keys{};
};

/// The conformance kit, in the order in which a new adapter is best put right. Each check stands
/// for itself: it begins with a reset, on whatever backend `make` gives it. What they ask for is in
/// harness/backend.h, harness/object_store.h and docs/reference/older-adapters.md.
[[nodiscard]] const std::vector<DoctorCheck>& doctor_checks();

/// Examines a backend made by `make`. Never throws what the backend throws: that is a failure. A
/// backend that blocks for real, and never comes back, blocks this call; the caller watches over
/// it.
/// `settings` take the place of what the backend declares.
[[nodiscard]] CheckResult run_check(const DoctorCheck& check, const MakeBackend& make,
                                    const SettingsOverride& settings = {});

/// Of checks that failed, in the order of doctor_checks, the index of the one to mend first: the
/// others may only follow from it. `failed` has at least one.
[[nodiscard]] std::size_t first_to_mend(const std::vector<const DoctorCheck*>& failed);

}  // namespace causalcheck
