#include "harness/run/run_scheduler.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "harness/workload/plan/guide.h"

namespace causalcheck {
namespace {

// Scheduling steps that an event may cost before the run counts as one that hangs.
constexpr std::uint64_t kStepsPerEventMax = 100'000;
// And a whole program, of whose steps a search keeps each.
constexpr std::uint64_t kStepsOfAProgramMax = 50'000;

}  // namespace

void RunScheduler::choose_by(const Plan& plan, Guide* guide) {
  assert(guide == nullptr || (!threads_ && (!plan.program.empty() || !plan.script.empty())));
  if (threads_) return;
  std::vector<std::uint32_t> room = choices_.take_consumed();
  choices_ = guide != nullptr ? Choices(*guide, std::move(room))
             : plan.choices   ? Choices(*plan.choices, std::move(room))
                              : Choices(plan.seed, std::move(room));
}

void RunScheduler::begin(const Plan& plan) {
  if (threads_) return threads_->begin(plan);
  if (!plan.program.empty()) {
    fibers_.begin_program(choices_);
    return fibers_.limit_steps(kStepsOfAProgramMax);
  }
  plan.script.empty() ? fibers_.begin(choices_, plan.strategy) : fibers_.begin_program(choices_);
  const std::uint64_t events = std::max<std::uint64_t>(plan.events, plan.script.size());
  fibers_.limit_steps(
      std::max(DeterministicScheduler::kDefaultStepsMax, events * kStepsPerEventMax));
}

}  // namespace causalcheck
