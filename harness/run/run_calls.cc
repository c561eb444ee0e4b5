// The part of a Runner that makes the calls of a table, and then sees whether the store has failed.

#include <algorithm>
#include <cassert>

#include "checker/error_facts.h"
#include "checker/judge/failure_cause.h"
#include "checker/judge/maelstrom/workload.h"
#include "checker/model/call_errors.h"
#include "checker/model/model.h"
#include "harness/run/api_run.h"
#include "harness/run/interrupted.h"
#include "harness/run/model_steps.h"
#include "harness/run/run_parts.h"
#include "harness/run/settled_reads.h"
#include "harness/run/store_closing.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

/// Whether the calls up to a hang have made so much work that a correct store may still be at it.
bool is_heavy(const Plan& plan, const History& history) {
  constexpr std::size_t kLightSizeMax = 500;  // in calls, and in items of their lists
  std::size_t size = calls_in_bursts(plan.script);
  for (const ApiCall& call : history.api_calls) {
    size += 1 + items_in(call);
    if (model::has_hung(call)) break;
  }
  return size > kLightSizeMax;
}

/// A hang that the adapter itself has reported, as it does for a promise that never settles.
std::optional<StoreFailure> reported_hang(const History& history) {
  const ApiCall* const call = model::first_unexplained(history);
  if (call == nullptr || !model::has_hung(*call)) return std::nullopt;
  return StoreFailure{.kind = StoreFailure::Kind::kHang,
                      .text = "the store hung in " + call->invocation.method(),
                      .may_be_slow = true};
}

/// The failure of a table whose code has raised `bug` in a cascade.
StoreFailure failure_by(const Error& bug) {
  return {StoreFailure::Kind::kCrash,
          "the store failed: " + bug.text.substr(0, bug.text.find('\n')) +
              frames_text(kStackMark, bug.facts->stack),
          true};
}

}  // namespace

std::optional<std::string> Runner::Parts::drive_script(const Plan& plan) {
  if (driver_ == Driver::kCallByCall) {
    std::optional<std::string> failed = clients_.run(plan, nullptr);
    points_.heal();
    if (const std::optional<std::string>& stall = clients_.replayer().stall()) {
      if (!failed) require_recovery();  // or its faults were not healed
      throw RunOverdue(*stall);
    }
    return failed;
  }
  assert(driver_ == Driver::kStretches && plan.faults.empty());
  has_lost_stretch_ =
      run_in_stretches(plan, *api_, recorder_, {convergence_, declared_.lag_max}, options_)
          .has_error();
  ++progress_;
  return std::nullopt;
}

std::optional<std::string> Runner::Parts::drive_until_settled(const Plan& plan) {
  const std::size_t settle = settle_in(plan.script);
  Plan calls = plan;
  if (!settles_apart(plan, driver_facts(nullptr))) {
    calls.script.erase(calls.script.begin() + static_cast<std::ptrdiff_t>(settle));
    return calls.script.empty() ? std::nullopt : drive_script(calls);
  }
  calls.script.resize(settle);
  if (auto failed = settle == 0 ? std::nullopt : drive_script(calls)) return failed;
  if (has_lost_stretch_ || (reporter_ != nullptr && reporter_->went_down()) ||
      model::first_unexplained(bare_history()) != nullptr) {
    return std::nullopt;
  }
  const FaultInjector* const faults = clients_.faults();
  const Time catch_up = faults != nullptr ? faults->catch_up() : Time::zero();
  const Time patience = simulation_ == nullptr ? Time::zero() : patience_in_simulation(plan);
  if (simulation_ != nullptr) convergence_ = {};  // earlier runs must not change this one
  const Result<void> read =
      make_settled_reads(std::span(plan.script).subspan(settle), *api_, recorder_,
                         {convergence_, declared_.lag_max, catch_up, patience}, simulation_);
  // With faults, the store's exit or hang is its failure to recover, and ends the run.
  has_lost_stretch_ = read.has_error() && faults == nullptr;
  ++progress_;
  return std::nullopt;
}

EndingClock Runner::Parts::ending_clock(const FaultInjector& faults) const {
  return {.is_virtual = simulation_ != nullptr,
          .is_cluster = cluster_ != nullptr,
          .call_timeout = info_.call_timeout,
          .node_recovery = recovery_limit(),
          .catch_up = faults.catch_up()};
}

// A network's driver does this itself.
void Runner::Parts::require_recovery() {
  const History& history = bare_history();
  const FaultInjector* const faults = clients_.faults();
  if (faults == nullptr || history.faults.empty()) return;
  const EndingRule ending = ending_of(history, ending_clock(*faults));
  if (ending.excuse) note_gap(excuses_, *ending.excuse);
  if (ending.calls.empty()) return;
  if (!offer_.library.settles) return note_gap(excuses_, Gap::kProgressAfterFaults);
  // An error that no fault excuses is a failure already.
  if (model::first_unexplained(history) != nullptr ||
      model::first_broken_call(history, model::contract_of(offer_in(history), history.declared)))
    return;
  std::optional<std::string> failure = call_that_keeps_failing(ending, *api_, simulation_, [this] {
    ++progress_;
    return !process_is_interrupted;
  });
  if (!failure || (reporter_ != nullptr && reporter_->went_down())) return;
  // A store that takes no write either is left to await_recovery.
  if (on_threads_ && ending.follows_node_fault &&
      probe_table(*api_, history.clients.size()).has_error())
    return;
  recorder_.record_failure(std::string(to_string(StoreFailure::Kind::kRecovery)),
                           *std::move(failure));
}

std::optional<std::string> Runner::Parts::drive_api(const Plan& plan) {
  record_opening(plan, *api_, recorder_);
  const bool settles = settle_in(plan.script) < plan.script.size();
  if (driver_ == Driver::kNetwork) {
    has_lost_stretch_ =
        network_.drive(plan, *api_, declared_.lag_max, has_lost_stretch_, [this] { ++progress_; });
  } else if (auto failed = settles ? drive_until_settled(plan) : drive_script(plan)) {
    return failed;
  }
  if (reporter_ != nullptr && reporter_->went_down()) return std::nullopt;
  if (model::has_own_model(bare_history()) && !has_maelstrom_requests(bare_history())) {
    Result<ApiCall> steps = model_steps(*api_, bare_history());
    if (steps.has_error()) throw AdapterMisuse("the model failed: " + steps.error().text);
    recorder_.add_api_calls({&*steps, 1});
  }
  if (has_lost_stretch_) return std::nullopt;
  require_recovery();
  // A call that the run has given up may still be in the store.
  const auto may_be_open = [](const ApiCall& call) { return call.reply.fatal != FatalEnd::kNone; };
  // So may a late request, and a simulation closes its store in steps of its own.
  const bool takes_close =
      offer_.is_in_memory ||
      (offer_.json["closes_store"].is_true() && folder_ == nullptr && simulation_ == nullptr &&
       cluster_ == nullptr && !offer_.network && bare_history().faults.empty());
  if (!takes_close || std::ranges::any_of(bare_history().api_calls, may_be_open))
    return std::nullopt;
  if (std::optional<std::string> failure = close_store_of_run(*api_)) {
    recorder_.record_failure(std::string(to_string(StoreFailure::Kind::kCrash)),
                             *std::move(failure));
  }
  return std::nullopt;
}

bool Runner::Parts::record_store_failure(const Plan& plan) {
  std::optional<StoreFailure> failure = reporter_ == nullptr ? std::nullopt : reporter_->failure();
  if (const Error* const bug = failure || api_ == nullptr ? nullptr : recorder_.first_bug())
    failure = failure_by(*bug);
  if (!failure && folder_ != nullptr && bare_history().faults.empty() && !process_is_interrupted)
    failure = reported_hang(bare_history());
  if (failure && failure->may_follow_fault &&
      (process_is_interrupted ||
       model::may_fault_explain_end(bare_history(), folder_ != nullptr))) {
    failure.reset();
  }
  if (failure && failure->may_be_slow && bare_history().faults.empty() &&
      is_heavy(plan, bare_history())) {
    failure.reset();
  }
  if (!failure && !plan.faults.empty() && clients_.faults() != nullptr)
    failure = clients_.faults()->failure();
  // An interrupt ends the wait for a node that may only be slow.
  if (cluster_ != nullptr && process_is_interrupted) return false;
  if (failure) {
    static_cast<void>(network_.take_report());  // it lacks this failure
    recorder_.record_failure(std::string(to_string(failure->kind)), failure->text);
  }
  return failure.has_value();
}

// True if the run's verdict follows from what became of the store after its nodes were healed.
bool Runner::Parts::record_failed_recovery(const Plan& plan, bool ended_well) {
  const FaultInjector* const faults = clients_.faults();
  if (!on_threads_ || plan.faults.empty() || faults == nullptr) return false;
  // A fault that found the adapter gone must not hide that it ended after an earlier restart.
  const bool found_it_gone = !faults->not_injected().empty() && cluster_ == nullptr &&
                             reporter_ != nullptr && reporter_->went_down();
  if (faults->problem() && !found_it_gone) return false;
  const std::optional<Time> healed = faults->healed_at();
  if (!healed) return false;
  const Time limit = ending_limits(ending_clock(*faults)).service;
  recovery_ =
      await_recovery(user_backend_, {info_, bare_history(), ended_well, limit,
                                     scheduler_.current().now() - *healed, faults->not_injected()});
  if (process_is_interrupted && recovery_.failure) {
    recovery_ = {.adapter_problem = "interrupted while waiting for the store to recover"};
  }
  if (const std::optional<StoreFailure>& failure = recovery_.failure) {
    recorder_.record_failure(std::string(to_string(failure->kind)), failure->text);
  }
  return recovery_.failure || !recovery_.adapter_problem.empty();
}

}  // namespace causalcheck
