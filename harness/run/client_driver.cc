#include "harness/run/client_driver.h"

#include <cassert>
#include <utility>

#include "harness/run/coverage.h"
#include "harness/run/inconclusive.h"
#include "harness/store/reports_crashes.h"
#include "harness/store/simulated.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {

ClientDriver::ClientDriver(CheckedBackend& backend, Backend& user_backend, RunScheduler& scheduler,
                           Recorder& recorder, RunPoints& points, const CascadeTimes& times,
                           const RunnerOptions& options)
    : backend_(backend),
      user_backend_(user_backend),
      coverage_(coverage_of(user_backend)),
      scheduler_(scheduler),
      recorder_(recorder),
      options_(options),
      cascade_(backend, scheduler.current(), recorder, times),
      replayer_(backend, scheduler.current(), recorder, times) {
  cascade_.ask_before_retries(powers_.reports_crashes);
  cascade_.pace_by(powers_.simulation);
  if (scheduler.threads() != nullptr) cascade_.measure_into(&latencies_);
  replayer_.ask_before_retries(powers_.reports_crashes);
  replayer_.pace_by(powers_.simulation);
  replayer_.arm_by(&points);
  replayer_.skip_calls([this](std::size_t place) {
    return (options_.is_late && options_.is_late()) ||
           (options_.skips_call && options_.skips_call(place));
  });
}

void ClientDriver::prepare(Driver driver) {
  is_cascade_ = driver == Driver::kCascade;
  had_faults_ = was_on_wire_ = false;
  latencies_ = {};
}

void ClientDriver::begin(const Plan& plan) {
  if (scheduler_.threads() == nullptr) return;
  const bool is_replay = !is_cascade_ && plan.script.empty();
  const bool shares =
      !is_replay && plan.faults.empty() && sharing_ != nullptr && sharing_->shares_one_thread();
  if (shares) scheduler_.threads()->share_one_thread();
  cascade_.hurry(shares);
}

std::optional<std::string> ClientDriver::run(const Plan& plan, const History* recorded) {
  assert(!had_faults_);  // the clients of a run are started once
  if (plan.faults.empty() && !has_points(plan.script)) return run_clients(plan, recorded);
  if (faults_ == nullptr) {
    faults_ = std::make_unique<FaultInjector>(backend_, user_backend_, scheduler_.current(),
                                              recorder_, options_.stop);
  }
  const auto begun = faults_->begin(plan, [this] {
    if (is_cascade_) cascade_.faults_settled();
  });
  if (!begun) return begun.error().text;
  had_faults_ = true;
  was_on_wire_ = faults_->on_wire();
  std::optional<std::string> failed;
  run_to_end([&] { failed = run_clients(plan, recorded); }, [&] { faults_->end(); });
  return failed ? failed : faults_->problem();
}

std::optional<std::string> ClientDriver::run_clients(const Plan& plan, const History* recorded) {
  std::optional<std::string> failed;
  const auto make_calls = [&](Steering* steering) {
    failed = is_cascade_           ? cascade_.run(plan, faults())
             : recorded == nullptr ? replayer_.run(plan, faults(), steering)
                                   : replayer_.run(plan, *recorded, faults(), steering);
  };
  if (Simulated* const simulation = powers_.simulation) {
    simulation->attach(scheduler_.fibers(), faults());
    run_to_end([&] { make_calls(nullptr); }, [&] { simulation->detach(); });
    // Some clients make calls before others have opened their sessions.
    const bool died_later =
        failed && !recorder_.history().operations.empty() && powers_.reports_crashes->went_down();
    return died_later ? std::nullopt : failed;
  }
  if (is_cascade_) return cascade_.run(plan, faults());
  if (!steering_) steering_.emplace(user_backend_, scheduler_.current());
  steering_->begin(plan, was_on_wire_);
  run_to_end([&] { make_calls(&*steering_); }, [&] { steering_->end(); });
  return failed ? failed : steering_->problem();
}

void ClientDriver::describe_cascade(const Plan& plan, RunResult& result) {
  assert(is_cascade_);
  result.calls = cascade_.take_outcomes();
  result.values = cascade_.take_values();
  result.coverage = coverage_;
  add_coverage(cascade_, recorder_.history(), result.coverage);
  if (std::string why = cascade_.unacknowledged(); !why.empty())
    cut_off_by(std::move(why), result.report);
  // Said once: in text and pages the other two lines go without saying.
  Judgement& atomic = result.report[Guarantee::kReadAtomic];
  if (atomic.why == kNoTransactions && cascade_.could().transact && plan.topics == 1)
    atomic.why = "a transaction needs several topics: --topics 2 or more";
}

}  // namespace causalcheck
