#include "harness/run/backend_resets.h"

#include "harness/run/fresh_name.h"
#include "harness/run/run_setup.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/support/text/hex_hash.h"

namespace causalcheck {

BackendResets::BackendResets(Backend& backend, const std::string& instance,
                             const ReportsCrashes* reporter, std::atomic<std::uint64_t>& progress)
    : backend_(backend),
      namespace_(instance + '-' + hex_hash(fresh_name(instance))),
      reporter_(reporter),
      progress_(progress) {}

// Each try has an id of its own: the one before may have left half a namespace.
Result<void> BackendResets::reset(RunInfo& run, bool on_threads) {
  const auto once = [&] {
    run.id = run.unique_id = padded_run_id(namespace_, ++tries_);
    Result<void> ready = backend_.reset(run);
    ++progress_;
    return ready;
  };
  Result<void> ready = once();
  // A store that never worked has had its time when a whole deadline passed.
  if (ready.has_error() && (budget_.has_worked() || ready.error().code != ErrorCode::kDeadline)) {
    SteadyRuntime clock;
    RetryPauses retries(clock, budget_.of(run.call_timeout));
    while (ready.has_error() && !is_down() && retries.pause()) ready = once();
  }
  // A store in this process does not restart, so it never gets more than a short while.
  budget_.note(on_threads && ready.has_value());
  return ready;
}

bool BackendResets::died_at_start() {
  constexpr std::uint32_t kDeathsMax = 3;  // so many in a row are no bad luck
  return is_down() && ++deaths_at_start_ < kDeathsMax;
}

}  // namespace causalcheck
