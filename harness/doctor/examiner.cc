#include "harness/doctor/examiner.h"

#include <string_view>
#include <utility>

#include "harness/doctor/missing_methods.h"
#include "harness/store/backend_powers.h"
#include "harness/store/reports_crashes.h"
#include "harness/store/server_logs.h"
#include "harness/store/speaks_exec.h"

namespace causalcheck {
namespace {

constexpr std::string_view kResetCheck = "reset-isolates";

}  // namespace

Result<void> Examiner::begin() {
  Result<std::unique_ptr<Backend>> made = make_(name_);
  if (made.has_error()) return made.error();
  const auto* owner = powers_of(**made).servers;
  if (owner != nullptr) shared_ = owner->url();
  is_program_ = dynamic_cast<const SpeaksExec*>(made->get()) != nullptr;
  has_api_ = powers_of(**made).api != nullptr;
  keeps_ = (owner == nullptr || is_program_) && powers_of(**made).reports_crashes != nullptr;
  if (!shared_.empty()) {
    started_ = *std::move(made);
  } else if (keeps_) {
    kept_ = *std::move(made);
  }
  return {};
}

Backend* Examiner::kept() {
  if (kept_ == nullptr) {
    Result<std::unique_ptr<Backend>> made = make_(name_);
    if (made.has_value()) kept_ = *std::move(made);
  }
  return kept_.get();
}

std::vector<MissingMethod> Examiner::missing() {
  if (!is_program_ || has_api_ || kept() == nullptr) return {};
  return missing_methods(*kept_);
}

Backend* Examiner::with_api() { return has_api_ ? kept() : nullptr; }

CheckResult Examiner::run(const DoctorCheck& check) {
  const bool shares =
      started_ != nullptr && (check.has_power == nullptr || !check.has_power(*started_));
  const auto make = [&]() -> Result<std::unique_ptr<Backend>> {
    if (kept_ != nullptr) return std::move(kept_);
    return make_(shares ? shared_ : name_);
  };
  CheckResult result = run_check(check, make, settings_);
  if (result.outcome == CheckOutcome::kFailed && check.name == kResetCheck) resets_ = false;
  if (keeps_ && (resets_ || result.outcome == CheckOutcome::kSkipped)) {
    kept_ = std::move(result.backend);
  }
  return result;
}

}  // namespace causalcheck
