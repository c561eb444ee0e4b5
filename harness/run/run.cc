#include "harness/run/run.h"

#include <fmt/format.h>

#include <algorithm>
#include <cassert>
#include <exception>
#include <new>
#include <utility>

#include "checker/model/table_offer.h"
#include "harness/faults/fault_powers.h"
#include "harness/faults/long_fault_driver.h"
#include "harness/run/api_run.h"
#include "harness/run/burst.h"
#include "harness/run/checked_in.h"
#include "harness/run/coverage.h"
#include "harness/run/decided_calls.h"
#include "harness/run/inconclusive.h"
#include "harness/run/interrupted.h"
#include "harness/run/kept_connections.h"
#include "harness/run/page_cache.h"
#include "harness/run/run_gaps.h"
#include "harness/run/run_parts.h"
#include "harness/run/schedule/watchdog.h"
#include "harness/store/parsed_offers.h"
#include "harness/store/point_channel.h"
#include "harness/store/simulated.h"
#include "harness/support/current_exception.h"
#include "harness/support/files/store_lock.h"
#include "harness/workload/plan/guide.h"
#include "harness/workload/plan/long_fault.h"
#include "harness/workload/plan/plan_file.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/plan/split_mix.h"
#include "harness/workload/table/gap_table.h"
#include "harness/workload/table/offer.h"

namespace causalcheck {
namespace {

// So many cases of misuse are told one by one: they mostly repeat each other.
constexpr std::size_t kMisuseListedMax = 3;

/// The kinds that a run on threads may meet.
FaultSet faults_of_run(const Plan& plan) {
  return plan.script.empty() ? faults_of(plan.faults) : faults_in(plan.script);
}

/// A table reopens its store inside its process, unless the script says otherwise.
bool reopens_in_new_process(const Plan& plan) {
  if (plan.script.empty()) return power_use(plan).reopen_permille > 0;
  return std::ranges::any_of(plan.script, [](const ScriptEntry& entry) {
    return entry.is(Verb::kReopen) || entry.invocation.reopens_in_new_process();
  });
}

bool has_crashed(const ReportsCrashes& store) {
  const std::optional<StoreFailure> failure = store.failure();
  return failure && failure->kind == StoreFailure::Kind::kCrash;
}

void note_went_down(const std::string& how, RunResult& result) {
  result.went_down = true;
  cut_off_by("the backend went down without an injected fault: " + how, result.report);
}

void waive_all_but_integrity(Declaration& declared) {
  for (const Guarantee id : all_guarantees()) {
    const bool stays = id == Guarantee::kIntegrity || id == Guarantee::kAvailability;
    if (!stays && is_claimed(declared, id)) declared.waived.insert(id);
  }
}

}  // namespace

// `recorded` is the run to make again, or null.
RunResult Runner::Parts::run(const Plan& plan, const History* recorded, Guide* guide) {
  if (powers_.remote != nullptr) {
    remote_run_ = powers_.remote->run(plan, options_, [this] { ++progress_; });
    remote_run_.result.reach = reach_;  // even if it was interrupted
    return remote_run_.result;
  }
  if (!suspensions_) return run_in_turn(plan, recorded, guide);
  const std::size_t misuse = misuse_seen_;
  RunResult result;
  const auto discard = [&] {
    if (abandoned_ || !may_be_spoilt(result)) return false;
    backend_.keep_misuse(misuse_seen_ = misuse);
    return true;
  };
  if (auto why = suspensions_->repeat_if_suspended(
          [&] { result = run_in_turn(plan, recorded, guide); }, discard)) {
    return {.failure = RunFailure{RunFailure::Kind::kOverdue, *std::move(why)}};
  }
  return result;
}

RunResult Runner::Parts::run_in_turn(const Plan& plan, const History* recorded, Guide* guide) {
  if (offer_.network) {
    RunResult result =
        network_.run([&] { return run_undisturbed(plan, nullptr, nullptr); }, recorded);
    is_described_ = false;  // the recorder may have the history of an earlier try
    return result;
  }
  if (!plan.script.empty()) recorded = nullptr;
  if (api_ == nullptr || !api_->needs_exclusive_runs())
    return run_undisturbed(plan, recorded, guide);
  const StoreLock turn(StoreLock::Mode::kRun, std::chrono::minutes(2), [this] {
    ++progress_;  // for the watchdog
    return !process_is_interrupted;
  });
  RunResult result = run_undisturbed(plan, recorded, guide);
  if (abandoned_ || result.failure) return result;
  static_cast<void>(history());  // it needs the keys of the open store
  try {
    api_->finish_run();
  } catch (...) {
    result.failure = RunFailure{RunFailure::Kind::kMisuse, text_of_current_exception()};
  }
  return result;
}

// A store in a folder is watched only for the faults of its disk.
RunResult Runner::Parts::run_undisturbed(const Plan& plan, const History* recorded, Guide* guide) {
  if (folder_ != nullptr) folder_->watch_file_calls(meets_disk_faults(plan));
  has_lost_stretch_ = false;
  RunResult result = run_once(plan, recorded, guide);
  // The contract may depend on the run's options, or have changed since the plan was saved.
  if (const FaultSet fatal =
          info_.api_options && api_ != nullptr && !plan.faults.empty() && !abandoned_
              ? faults_not_survived(offer_of_last_run(*api_).contract) & faults_of(plan.faults)
              : FaultSet();
      !fatal.empty()) {
    spared_plan_ = without_faults(plan, fatal);
    return run_undisturbed(spared_plan_, recorded, guide);
  }
  if (has_lost_stretch_) {
    const std::optional<std::string> down =
        reporter_ == nullptr ? std::nullopt : reporter_->went_down();
    const bool has_exited = down && (reporter_->adapter_has_exited() || has_crashed(*reporter_));
    // In a folder, what an earlier store left running may have ended the process.
    const std::optional<StoreFailure> crash =
        has_exited && folder_ == nullptr && plan.faults.empty() ? reporter_->failure()
                                                                : std::nullopt;
    result = run_once(plan, recorded, guide);
    // A stretch may only have been slow. An exit counts even if it does not recur.
    if (has_exited && !result.failure && !result.report.cut_off) {
      if (crash) {
        recorder_.record_failure(std::string(to_string(crash->kind)), crash->text);
        result.report = checker_.check_whole(recorder_.history());
      }
      note_went_down(*down, result);
    }
  }
  if (!abandoned_ && may_need_new_connections(recorder_.history(), result)) {
    renewing_plan_ = plan;
    renewing_plan_.keeps_connections = false;
    result = run_once(renewing_plan_, recorded, guide);
  }
  // What an earlier store left running in the process can make it fail, but cannot reach the files.
  // An error may be the very failure that is being shrunk.
  const bool has_failed = result.failure || result.report.cut_off ||
                          (!result.errors.empty() && !options_.shares_process);
  if (has_failed && !abandoned_ && disk() != nullptr && disk()->give_up_reuse()) {
    const std::string problem = result.failure ? result.failure->text
                                : result.errors.empty()
                                    ? result.report.why
                                    : "an error of " + result.errors.front().method;
    result = run_once(plan, recorded, guide);
    if (!result.failure && !result.report.cut_off && result.errors.empty()) {
      note_gap(result.coverage.left_out, Gap::kSecondStore, {},
               problem.substr(0, problem.find('\n')));
    }
  }
  if (abandoned_ || reporter_ == nullptr) return result;
  std::optional<std::string> why = reporter_->interference();
  if (!why && result.report.verdict == Verdict::kBreaks && reporter_->has_ended_from_outside()) {
    why = "a process of the store was ended from outside";
  }
  if (!why && cluster_ != nullptr) why = give_up_failed_cluster(*cluster_, recorder_.history());
  if (!why) return result;
  excuse_store(*why, recorder_.history(), result);
  return result;  // one name on all paths, so that its kilobytes are not moved
}

// Whether deadlines that passed while the process stood still could account for `result`.
bool Runner::Parts::may_be_spoilt(const RunResult& result) const {
  if (result.failure) return true;
  if (result.report.verdict == Verdict::kBreaks) {
    // Only where the harness waits for what lags does a violation depend on the time.
    return declared_.lag_max > Time::zero() || declared_.promises.reads == Reads::kFeed ||
           result.report[Guarantee::kConvergence].answer == Answer::kBreaks ||
           result.report[Guarantee::kAvailability].answer == Answer::kBreaks;
  }
  return result.report.cut_off || has_unexplained_errors(result);
}

RunResult Runner::Parts::run_once(const Plan& plan, const History* recorded, Guide* guide) {
  assert(!abandoned_);
  RunResult result;
  result.named = options_.settings.named;
  result.clients = plan.clients;
  result.reach = reach_;
  result.max_error_ppm = options_.asked.max_error_ppm;
  // A search tries all switches, even where no call has room for one.
  result.interleaves = !on_threads_ && declared_.interleaves && guide == nullptr;
  const OverlapCounter* const overlaps = powers_.overlaps;
  const std::uint64_t overlaps_before = overlaps == nullptr ? 0 : overlaps->overlaps();
  result.strategy = plan.strategy.kind;
  driver_ = driver_for(plan, driver_facts(recorded));
  clients_.prepare(driver_);
  keeps_calls_ = on_threads_ && (recorded == nullptr || !plan.calls.empty());
  is_described_ = false;
  recovery_ = {};
  excuses_.clear();
  if (on_threads_) allowance_ = watchdog_allowance(plan, user_backend_, recovery_limit());
  const PointChannel::Run under_way;
  result.failure = drive(plan, recorded, guide);
  if (abandoned_) return result;
  scheduler_.end();
  if (!result.failure) result.failure = new_misuse();
  if (result.failure) return result;
  std::optional<Report> judged = network_.take_report();
  result.report = judged                         ? *std::move(judged)
                  : recorder_.touched_the_past() ? checker_.check_whole(recorder_.history())
                                                 : checker_.finish();
  if (driver_ == Driver::kCascade) clients_.describe_cascade(plan, result);
  if (info_.api_options) {
    result.has_hung = note_api_error(result.report, recorder_) == FatalEnd::kHang;
    note_withheld_calls(plan, bare_history(), result.report);
    if (std::string why = missing_call(plan, bare_history());
        !why.empty() && !result.report.cut_off) {
      cut_off_by(std::move(why), result.report);
    }
  } else if (!clients_.drain_problem().empty()) {
    cut_off_by(final_read_failure(bare_history(), clients_.drain_problem()), result.report);
  }
  const auto down = reporter_ == nullptr ? std::nullopt : reporter_->went_down();
  const bool can_shrink =
      !down || info_.api_options || (reporter_->adapter_has_exited() && on_threads_);
  if (can_shrink && recorder_.has_unexplained_errors()) {
    add_unexplained_errors(history(), result);
  }
  if (down) note_went_down(*down + advice_on_values(recorder_), result);
  if (const FaultWindow* failure = failure_in(recorder_.history())) {
    cut_off_by(failure->detail, result.report);  // matters where availability is waived
  }
  if (!recovery_.adapter_problem.empty()) cut_off_by(recovery_.adapter_problem, result.report);
  if (auto why = blind_ == nullptr ? std::nullopt : blind_->blind_spot()) {
    cut_off_by(*std::move(why), result.report);
  }
  if (folder_ != nullptr && folder_->has_cut_unused_folder()) {
    doubt_unused_folder(recorder_.history(), result.report);
  }
  if (calls_in_bursts(plan.script) > 0) count_burst_overlaps(bare_history(), result.coverage);
  result.events = recorder_.events();
  result.switches_inside = scheduler_.current().switches_inside();
  result.overlaps_inside = overlaps != nullptr ? overlaps->overlaps() - overlaps_before
                           : on_threads_       ? result.report.counts.overlaps
                                               : result.switches_inside;
  if (simulation_ != nullptr && api_ != nullptr) {
    // The scheduler does not count inside the calls of a table, and not every table lets them
    // overlap. For a table of text that never waits, races are only a gap.
    if (is_of_api(plan.script)) result.switches_inside = result.overlaps_inside;
    result.interleaves = result.interleaves && offer_.overlaps && !offer_.takes_cascade;
  }
  result.steps = scheduler_.current().steps();
  result.virtual_time = scheduler_.current().now();
  result.latencies = clients_.latencies();
  if (recorded != nullptr ||
      (driver_ == Driver::kCallByCall && on_threads_ && !info_.api_options)) {
    result.turns = clients_.replayer().turns();
    result.turns_early = clients_.replayer().turns_taken_early();
  }
  if (holds_ != nullptr) result.holds = hold_summary(*holds_);
  if (!plan.faults.empty()) {
    result.faults = count_faults(recorder_.history(), faults_of(plan.faults));
  }
  count_decided(bare_history(), offer_, result);
  result.coverage.left_out.merge(excuses_);
  points_.count(result);
  if (simulation_ != nullptr && (simulation_->storage_faults() & faults_of(plan.faults))
                                    .contains(FaultKind::kRestartClient)) {
    const std::string_view lacks =
        lacks_for_death_in_call(powers_of(user_backend_), recorded_.declared);
    if (!lacks.empty()) note_gap(result.coverage.left_out, Gap::kDyingClients, {}, lacks);
  }
  if (simulation_ != nullptr) add_simulated_work(plan, simulation_->work(), result.coverage);
  if (const LongFaultDriver* const outages = long_fault()) {
    result.long_faults = outages->tally();
    result.sites_of_nodes = outages->sites();
    if (info_.api_options)
      note_late_bulk_writes(plan, clients_.replayer().late_bulk_writes(), result.coverage);
    result.faults[static_cast<std::size_t>(FaultKind::kIoError)].hit -= outages->idle_io_errors();
    if (process_is_interrupted) {
      result.report = {};
      cut_off_by("interrupted before the nodes had had time to recover", result.report);
    }
  }
  return result;
}

void Runner::Parts::prepare_faults(const Plan& plan, const History* recorded) {
  const bool is_drawn = recorded == nullptr && !plan.choices;
  if (cluster_ != nullptr) {
    cluster_->expect_faults(kinds_of_long_faults(plan), !is_drawn);
    if (plan.long_fault && plan.long_fault->needs_new_cluster) cluster_->replace_at_reset();
    bool may_fail_reads = false;
    for (const LongFault& fault : long_faults_of(plan)) {
      if (!fault.aim) continue;
      cluster_->watch_from_reset();
      may_fail_reads = may_fail_reads || fault.kind == to_string(FaultKind::kIoError);
    }
    cluster_->watch_reads(may_fail_reads);
  }
  if (disk() == nullptr) return;
  // A replay gets a new process, as it does in a new campaign.
  const bool is_candidate =
      options_.shares_process && !plan.script.empty() && faults_of_run(plan).empty();
  disk()->prepare(faults_of_run(plan), (is_drawn || is_candidate) && !meets_disk_faults(plan) &&
                                           !reopens_in_new_process(plan));
}

// What the run of `plan` is checked against, once the backend has been reset for it.
Declaration Runner::Parts::declaration_of(const Plan& plan) const {
  const Datum offer = api_ == nullptr     ? Datum()
                      : info_.api_options ? api_->api_offer_of_run()
                                          : api_->api_offer();
  Declaration checked = checked_in(plan, options_.settings, declared_, offer);
  if (options_.settings.may_lack_contract && simulation_ != nullptr)
    checked = with_contract(checked, offer["contract"]);
  if (folder_ != nullptr && !(faults_of(plan.faults) & kFaultsOfFolder).empty())
    checked.claims.insert(Guarantee::kAvailability);
  if (disk() == nullptr || !faults_of(plan.faults).contains(FaultKind::kCorruption) ||
      disk()->disk_traits().detects_corruption) {
    return checked;
  }
  // The model holds a table to its claims until the damage.
  if (info_.api_options && !offer_of_last_run(*api_).connects) {
    checked.waived.insert(Guarantee::kNoLostWrites);
  } else {
    waive_all_but_integrity(checked);
  }
  return checked;
}

std::optional<RunFailure> Runner::Parts::drive(const Plan& plan, const History* recorded,
                                               Guide* guide) {
  using Kind = RunFailure::Kind;
  scheduler_.choose_by(plan, guide);
  if (info_.topics.size() != plan.topics || recorded_.is_scripted || !plan.script.empty()) {
    info_.topics = name_topics(plan);
  }
  recorded_.is_scripted = !plan.script.empty();
  info_.power_loss.reset();
  if (faults_of(plan.faults).contains(FaultKind::kPowerLoss)) info_.power_loss = plan.file_system;
  info_.pairs_clients = plan.seed % 2 == 1;
  info_.api_options = is_of_api(plan.script) ? std::optional(plan.options) : std::nullopt;
  if (info_.api_options && api_ == nullptr) {
    return RunFailure{Kind::kBackend,
                      "the script needs an adapter that is a table (docs/reference/tables.md)"};
  }
  if (const std::string_view misfit = misfit_of_network(plan, offer_.network.has_value());
      !misfit.empty()) {
    return RunFailure{Kind::kBackend, std::string(misfit)};
  }
  if (calls_in_bursts(plan.script) > 0 && (simulation_ != nullptr || !offer_.can_burst())) {
    return RunFailure{Kind::kBackend,
                      "the script has a burst, which needs a table whose calls overlap on real "
                      "threads (docs/reference/tables.md#contention)"};
  }
  if (simulation_ == nullptr && has_hold(plan.script)) {
    return RunFailure{Kind::kBackend,
                      "the script has a hold, which needs a simulation "
                      "(docs/reference/simulation.md#small-programs)"};
  }
  if (!offer_.library.takes_points && has_points(plan.script)) {
    return RunFailure{Kind::kBackend,
                      "the script has buggify, which needs a table whose offer has points"};
  }
  if (driver_ == Driver::kNetwork) network_.before_reset(has_lost_stretch_);
  info_.network_seed = static_cast<std::uint32_t>(split_mix(plan.seed));
  prepare_faults(plan, recorded);
  if (simulation_ != nullptr) simulation_->prepare(plan.seed);
  try {
    const Result<void> ready = resets_.reset(info_, on_threads_);
    if (guide != nullptr) guide->run_begins(info_.id);
    points_.begin();
    recorded_.id = run_id(plan);
    if (recorded_.clients.size() != plan.clients) recorded_.clients = label_clients(plan);
    recorded_.topics = info_.topics;
    recorded_.nodes = backend_.nodes();
    recorded_.declared = declaration_of(plan);
    if (folder_ != nullptr)
      folder_->keep_page_cache(can_keep_page_cache(plan, api_, recorded_.declared));
    recorded_.faults_asked = !plan.faults.empty();
    recorded_.filler_bytes = plan.workload.filler_bytes;
    recorder_.begin(recorded_, &checker_, holds_, views_);
    scheduler_.begin(plan);
    clients_.begin(plan);
    // The start of a node is code of the store, just as its restart is.
    const bool have_nodes_exited =
        ready.has_error() && reporter_ != nullptr &&
        (cluster_ != nullptr ? cluster_->has_lost_node() && reporter_->failure()
                             : offer_.network && reporter_->adapter_has_exited());
    if (have_nodes_exited && record_store_failure(plan)) return std::nullopt;
    if (ready.has_error() && !resets_.died_at_start()) {
      const char* const what =
          api_ == nullptr ? "the backend could not be reset: " : "the store could not be made: ";
      return RunFailure{Kind::kBackend, what + ready.error().text};
    }
    if (ready.has_error()) return std::nullopt;  // a run in which nothing happened
    std::optional<std::string> failed;
    try {
      failed = info_.api_options ? drive_api(plan) : clients_.run(plan, recorded);
    } catch (const ClientStuck&) {
      throw;
    } catch (const RunOverdue&) {  // a store that has died stalls its run
      const bool has_failed = record_store_failure(plan) || failure_in(bare_history()) != nullptr;
      if (!has_failed && !record_failed_recovery(plan, false)) throw;
      return std::nullopt;
    }
    const bool has_failed = record_store_failure(plan);
    if (powers_.whole_logs != nullptr) recorder_.record_listed(powers_.whole_logs->take_listed());
    const bool ended_well = !failed && clients_.drain_problem().empty();
    // A node may also exit while its cluster is probed.
    if (has_failed || record_failed_recovery(plan, ended_well) ||
        (cluster_ != nullptr && record_store_failure(plan)))
      failed.reset();
    if (failed && !resets_.died_at_start()) return RunFailure{Kind::kBackend, std::move(*failed)};
    if (!failed) resets_.note_started();
  } catch (const ClientStuck& error) {
    abandoned_ = true;
    return RunFailure{Kind::kOverdue, error.what()};
  } catch (const RunOverdue& error) {
    const std::string why =
        driver_ == Driver::kCascade ? clients_.cascade().unanswered() : std::string();
    // Then it says nothing more who else was in a call.
    return RunFailure{
        Kind::kOverdue,
        why.empty() ? error.what()
                    : "the run did not end in time (--call-timeout, --stall-timeout): " + why};
  } catch (const SchedulerLivelock& error) {
    return RunFailure{.kind = Kind::kInternal, .text = error.what(), .is_livelock = true};
  } catch (const SchedulerError& error) {
    return RunFailure{Kind::kInternal, error.what()};
  } catch (const AdapterMisuse& misuse) {
    return RunFailure{Kind::kMisuse, misuse.what()};
  } catch (const std::bad_alloc&) {
    return RunFailure{Kind::kMisuse,
                      "the run or its store is out of memory (std::bad_alloc): use fewer --jobs, "
                      "clients or events"};
  } catch (...) {
    return RunFailure{Kind::kMisuse,
                      "the adapter threw an exception: " + text_of_current_exception()};
  }
  return std::nullopt;
}

std::optional<RunFailure> Runner::Parts::new_misuse() {
  const std::vector<Misuse>& misuse = backend_.misuse();
  if (misuse.size() == misuse_seen_) return std::nullopt;
  std::string text = "the adapter misuses the interface:";
  const std::size_t count = misuse.size() - misuse_seen_;
  const std::size_t listed = std::min(count, kMisuseListedMax);
  for (std::size_t i = 0; i < listed; ++i) text += "\n  " + misuse[misuse_seen_ + i].text;
  if (count > listed) text += fmt::format("\n  and {} more times in this run", count - listed);
  misuse_seen_ = misuse.size();
  return RunFailure{RunFailure::Kind::kMisuse, std::move(text)};
}

const History& Runner::Parts::history() {
  if (powers_.remote != nullptr) return remote_run_.history;
  if (abandoned_ || std::exchange(is_described_, true)) return recorder_.history();
  // The history of a deterministic run cannot hold what is new in each run.
  const auto edit = [this](std::string& text) {
    if (!on_threads_) hide_names_of_run(info_.id, text);
  };
  std::string prefix = powers_.keys == nullptr ? std::string() : powers_.keys->key_prefix();
  edit(prefix);
  recorder_.describe_calls(prefix, edit);
  return recorder_.history();
}

LastRun Runner::Parts::last_run() {
  return {history(),
          abandoned_ ? nullptr : &recorder_,
          keeps_calls_ && !abandoned_ ? scheduler_.threads() : nullptr,
          abandoned_ ? nullptr : clients_.faults(),
          consumed(),
          clients_.cascade().could(),
          on_threads_,
          folder_ != nullptr,
          powers_.remote == nullptr ? nullptr : &remote_run_};
}

const FaultTimeline* Runner::Parts::fault_timeline() const {
  if (remote_run_.timeline) return &*remote_run_.timeline;
  return long_fault() == nullptr ? nullptr : &long_fault()->timeline();
}

Runner::Runner(Backend& backend, RunnerOptions options)
    : parts_(std::make_unique<Parts>(backend, nullptr, std::move(options))) {}

Runner::Runner(std::unique_ptr<Backend> backend, RunnerOptions options) {
  Backend& user = *backend;
  parts_ = std::make_unique<Parts>(user, std::move(backend), std::move(options));
}

Runner::~Runner() {
  if (parts_->abandoned()) static_cast<void>(parts_.release());
}

RunResult Runner::run(const Plan& plan) { return parts_->run(plan, nullptr); }
RunResult Runner::run(const Plan& plan, Guide& guide) { return parts_->run(plan, nullptr, &guide); }
RunResult Runner::replay(const Plan& plan, const History& recorded) {
  return parts_->run(plan, &recorded);
}
const History& Runner::history() const { return parts_->history(); }
const std::vector<std::uint32_t>& Runner::consumed() const { return parts_->consumed(); }
const History& Runner::bare_history() const { return parts_->bare_history(); }
Plan Runner::explicit_plan(const Plan& plan) const {
  return parts_->last_run().explicit_plan(plan);
}
Plan Runner::script_plan(const Plan& plan) const { return parts_->last_run().script_plan(plan); }
HistoryFile Runner::history_file(const Plan& plan) const {
  return parts_->last_run().history_file(plan);
}
std::string Runner::network_log() const { return parts_->network_log(); }
const FaultTimeline* Runner::fault_timeline() const { return parts_->fault_timeline(); }
const BackendDeclaration& Runner::declared() const { return parts_->declared(); }
Simulated* Runner::simulation() const { return parts_->simulation(); }
bool Runner::has_seeded_threads() const { return parts_->reach().has_seeded_threads; }
std::vector<std::string> Runner::nodes_that_can_lag() const { return parts_->nodes_that_can_lag(); }
Watch Runner::watched_by(WatchList& watches) const {
  return Watch(
      watches, [this] { return parts_->status(); }, [this] { return parts_->excused(); },
      [this] { return parts_->progress(); });
}
bool Runner::abandoned() const { return parts_->abandoned(); }

}  // namespace causalcheck
