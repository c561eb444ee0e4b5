#include "harness/doctor/doctor.h"

#include <algorithm>
#include <exception>
#include <iterator>
#include <optional>
#include <utility>

#include "harness/doctor/checks.h"
#include "harness/doctor/examined_backend.h"
#include "harness/run/schedule/suspension_detector.h"
#include "harness/support/current_exception.h"

namespace causalcheck {

const std::vector<DoctorCheck>& doctor_checks() {
  static const std::vector<DoctorCheck> kChecks = [] {
    std::vector<DoctorCheck> all;
    for (const auto part :
         {single_client_checks, lag_checks, session_checks, race_checks, condition_checks,
          store_checks, error_checks, network_checks, power_checks}) {
      std::vector<DoctorCheck> checks = part();
      std::move(checks.begin(), checks.end(), std::back_inserter(all));
    }
    return all;
  }();
  return kChecks;
}

namespace {

CheckResult run_once(const DoctorCheck& check, const MakeBackend& make,
                     const SettingsOverride& settings) {
  CheckResult result;
  result.check = check.name;
  result.expected = check.expected;
  result.cause = check.cause;
  const auto failed = [&result](std::string came) {
    result.outcome = CheckOutcome::kFailed;
    result.came = std::move(came);
  };
  bool refused = false;
  std::optional<ExaminedBackend> examined;
  try {
    examined.emplace(make, settings);
    if (examined->advice().speaks_exec()) {
      if (!check.exec.expected.empty()) result.expected = check.exec.expected;
      if (!check.exec.cause.empty()) result.cause = check.exec.cause;
    }
    if (examined->keeps_latest() && deletes_of(examined->declared()) != Deletes::kMarked &&
        !check.plain_keys.expected.empty()) {
      result.expected = check.plain_keys.expected;
      result.cause = check.plain_keys.cause;
    }
    result.expected = examined->worded(result.expected);
    result.cause = examined->worded(result.cause);
    check.examine(*examined);
    examined->expect_no_misuse();
    result.came = examined->worded(examined->remark());
  } catch (const CheckFailed& problem) {
    failed(examined ? examined->worded(problem.came) : problem.came);
    result.add = problem.add;
    refused = problem.refused && check.is_plainest;
  } catch (const CheckSkipped& skipped) {
    result.outcome = CheckOutcome::kSkipped;
    result.came = examined ? examined->worded(skipped.why) : skipped.why;
  } catch (const SchedulerError& stuck) {
    failed(std::string("it hangs: ") + stuck.what());
  } catch (const AdapterMisuse& misuse) {
    failed(misuse.what());
    result.broke_down = true;
  } catch (...) {
    failed("it threw: " + text_of_current_exception());
  }
  if (!examined) return result;
  // Checks of powers take it down themselves.
  if (!result.broke_down && check.has_power == nullptr) {
    if (const std::optional<std::string> why = examined->went_down()) {
      failed("the backend went down without an injected fault: " + *why);
      result.broke_down = true;
    }
  }
  result.broke_down = result.broke_down || refused;
  if (result.outcome != CheckOutcome::kFailed) result.backend = examined->release();
  return result;
}

}  // namespace

// A call misses its deadline if this process stands still, which is no fault of the store.
CheckResult run_check(const DoctorCheck& check, const MakeBackend& make,
                      const SettingsOverride& settings) {
  CheckResult result;
  std::optional<std::string> why = SuspensionDetector().repeat_if_suspended(
      [&] { result = run_once(check, make, settings); },
      [&] { return result.outcome == CheckOutcome::kFailed; });
  if (!why) return result;
  return {.check = check.name,
          .outcome = CheckOutcome::kSkipped,
          .came = *std::move(why),
          .is_undecided = true};
}

std::size_t first_to_mend(const std::vector<const DoctorCheck*>& failed) {
  const auto below = std::find_if(failed.begin(), failed.end(),
                                  [](const DoctorCheck* check) { return check->is_below; });
  return below == failed.end() ? 0 : static_cast<std::size_t>(below - failed.begin());
}

}  // namespace causalcheck
