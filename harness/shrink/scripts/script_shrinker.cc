#include "harness/shrink/scripts/script_shrinker.h"

#include <algorithm>
#include <set>
#include <utility>

#include "checker/model/table_offer.h"
#include "harness/run/recorded_script.h"
#include "harness/shrink/scripts/burst_scripts.h"
#include "harness/shrink/scripts/delayed_scripts.h"
#include "harness/shrink/scripts/drop_elements.h"
#include "harness/shrink/scripts/fewer_long_faults.h"
#include "harness/shrink/scripts/guesses.h"
#include "harness/shrink/scripts/long_scripts.h"
#include "harness/shrink/scripts/network_scripts.h"
#include "harness/shrink/scripts/periods.h"
#include "harness/shrink/scripts/phases.h"
#include "harness/shrink/scripts/point_scripts.h"
#include "harness/shrink/scripts/script_edits.h"
#include "harness/shrink/scripts/simpler_invocations.h"
#include "harness/shrink/scripts/simpler_names.h"
#include "harness/shrink/scripts/simpler_scripts.h"
#include "harness/shrink/scripts/variations.h"
#include "harness/store/parsed_offers.h"
#include "harness/workload/plan/long_fault.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/plan/shape_draws.h"

namespace causalcheck {
namespace {

// Below this size deleting is cheaper than guessing again, and pairs are worth trying.
constexpr std::size_t kSmallScript = 10;
constexpr std::uint32_t kRoundsOfAGuess = 2;
constexpr std::uint32_t kRoundsWithReplicas = 6;
constexpr std::uint32_t kRoundsOfTheWhole = 10;
// A script with delays replaces one without if it fails so often in a row.
constexpr std::uint32_t kSteadyRuns = 8;
constexpr double kShareForSteadying = 0.2;
constexpr double kShareForOtherFaults = 0.25;
// The calls of a burst while it is shrunk, and the most that a saved one gets to fail every time.
constexpr std::uint64_t kCallsOfATriedBurst = 4000;
constexpr std::uint64_t kCallsOfASavedBurstMax = 32'000;
// A single race replaces a burst only if it fails so often in a row.
constexpr std::uint32_t kRunsToDropABurst = 20;

class ScriptShrinker {
 public:
  ScriptShrinker(ScriptTrials& trials, std::vector<std::string> lagging, bool on_threads,
                 TableOffer offer)
      : trials_(trials),
        lagging_(std::move(lagging)),
        on_threads_(on_threads),
        offer_(std::move(offer)) {}

  /// False if the budget ran out first.
  bool run(const FailedScript& failed, const Symptom& symptom) {
    if (offer_.network) return run_on_network(failed);
    if (calls_in_bursts(script()) > 0) return run_on_burst();
    const bool has_lost_phases = trials_.has_failed();  // in the pass that names the cause
    drop_long_faults();
    const CallScript whole = script();
    guess();
    if (symptom.is_foreign_value()) first_of(only_smaller(overwrite_guesses(script())));
    first_of(only_smaller(interrupted_write_guesses(script(), failed.interrupting_cuts)));
    drop_options();
    if (!trials_.has_failed()) guess_with_delays();
    // A whole sequence of long faults takes minutes to repeat, and the result would be no smaller.
    if (!trials_.has_failed() && trials_.is_spent() &&
        (has_fault_sequence(trials_.base()) || trials_.attempt_anyway(whole)))
      return false;
    if (!trials_.has_failed() && !trials_.attempt(whole, kRoundsOfTheWhole)) {
      if (try_as_burst(racing_guesses(whole))) return run_on_burst();
      if (!failed.may_be_rare) return false;
      if (!trials_.attempt_rare(up_to_failure(whole), 0.5) && !trials_.attempt_rare(whole, 1))
        return false;
    }
    reduce_points(trials_, 0);
    const bool is_table_in_folder = !failed.interrupting_cuts.empty() && is_of_api(script());
    if (is_table_in_folder) {
      drop_kinds_of_fault();
      move_cuts_between_calls();
      trials_.stop_at(failed.is_small_enough);
      if (script().size() > kReadableScript) find_short_in_folder();
    }
    const auto attempt = [this](CallScript one) { return trials_.attempt(std::move(one)); };
    if (keys_written_in(script()) > kKeysOfAShortRun && !has_overlaps(script()) &&
        !has_lost_phases) {
      attempt(up_to_failure(script()));
      shrink_by_phases(script(), attempt);
    }
    shrink_long_script(script(), attempt);
    // A large race resists deletion. Its core may not, once delays have made it certain.
    if (has_overlaps(script()) || !trials_.is_steady()) reduce(0.5);
    if (script().size() > kSmallScript && !trials_.is_steady()) guess_with_delays();
    reduce();
    if (is_table_in_folder && move_cuts_between_calls()) reduce();
    simplify();
    trials_.measure();
    if (!trials_.is_steady()) reduce();
    const bool is_finished = !trials_.is_spent();
    if (!trials_.is_steady()) make_frequent();
    if (!trials_.is_steady() && try_as_burst({script()})) return run_on_burst();
    return is_finished;
  }

 private:
  [[nodiscard]] const CallScript& script() const { return trials_.script(); }

  /// Returns what tells whether less than that share of the budget has been used since this call.
  [[nodiscard]] std::function<bool()> share_for_other_faults() const {
    return [&budget = trials_.budget(), mark = trials_.budget().now()] {
      return budget.used_since(mark) < kShareForOtherFaults;
    };
  }

  bool try_as_burst(const std::vector<CallScript>& races) {
    if (!on_threads_ || !offer_.can_burst()) return false;
    return std::ranges::any_of(races, [this](const CallScript& race) {
      return std::ranges::any_of(as_bursts(race), [this](const CallScript& form) {
        return trials_.attempt_steady(with_longer_bursts(form, kCallsOfATriedBurst), 2);
      });
    });
  }

  // Each entry that goes takes its calls along, so those that stay get more rounds.
  bool run_on_burst() {
    const auto lengthen = [this](std::uint64_t calls, std::uint32_t rounds) {
      return trials_.attempt(with_longer_bursts(script(), calls), rounds);
    };
    lengthen(kCallsOfATriedBurst, kRoundsOfTheWhole);
    if (!trials_.has_failed() && !trials_.attempt(script(), kRoundsOfTheWhole) &&
        !lengthen(kCallsOfASavedBurstMax, kRoundsOfTheWhole)) {
      return false;
    }
    trials_.attempt(in_sequence(script()));
    drop_options();
    drop_clients();
    lengthen(kCallsOfATriedBurst, 1);
    reduce(0.6);
    if (script().size() <= kReadableScript) simplify();
    const bool is_finished = !trials_.is_spent();
    const CallScript race = as_one_race(script());
    if (!race.empty() && trials_.attempt_steady(race, kRunsToDropABurst)) return is_finished;
    trials_.measure();
    // A machine with other work lets fewer calls meet, so even a steady burst gets longer.
    for (std::uint64_t calls = 2 * kCallsOfATriedBurst; calls <= kCallsOfASavedBurstMax;
         calls *= 2) {
      const CallScript longer = with_longer_bursts(script(), calls);
      if (longer != script() && trials_.attempt_anyway(longer)) trials_.measure();
      if (trials_.is_steady()) break;
    }
    return is_finished;
  }

  bool run_on_network(const FailedScript& failed) {
    if (!trials_.attempt(script(), kRoundsOfTheWhole)) return false;
    trials_.attempt(up_to_failure(script()));
    trials_.attempt(on_keys_of_failure(script()));
    Plan unlimited = trials_.base();
    if (std::exchange(unlimited.network_events_max, 0) != 0) trials_.attempt(unlimited, script());
    drop_kinds_of_fault();
    reduce_points(trials_, offer_.network->nodes);
    trials_.stop_at(failed.is_small_enough);
    drop_options();
    for (CallScript before; is_worth_another_pass(before, script()) && !trials_.is_spent();) {
      before = script();
      reduce_network_script(trials_, offer_.network->nodes);
      reduce_points(trials_, offer_.network->nodes);
      if (script().size() > 2 * kSmallScript) find_short_on_network();
      if (script().size() > kReadableScript) continue;
      for (std::size_t place = script().size(); place-- > 0;) {
        while (first_of(smaller_at(script(), place)) || first_of(plainer_at(script(), place))) {
        }
      }
      while (first_of(with_merged_keys(script()))) {
      }
    }
    simplify_plan();
    shorten_values();
    first_of(with_plain_keys(script()));
    trials_.attempt(with_first_handles(script()));
    trials_.measure();
    return !trials_.is_spent();
  }

  /// Kinds that destroy something go first, so that a failure keeps the mildest that it can.
  void drop_kinds_of_fault() {
    using enum FaultKind;
    for (const FaultKind kind : {kCorruption, kIoError, kPowerLoss, kCrash, kSkew, kDuplicate,
                                 kReset, kPause, kReorder, kPartition, kLoss, kDelay}) {
      if (faults_in(script()).contains(kind)) trials_.attempt(without_faults(script(), kind));
    }
  }

  /// Tries each crash and power loss in place of the call that it interrupts, and then after it.
  bool move_cuts_between_calls() {
    const auto is_cut = [](const ScriptEntry& entry) {
      return entry.is_call() && entry.faults.size() == 1 && !entry.draws.empty() &&
             FaultSet{FaultKind::kCrash, FaultKind::kPowerLoss}.contains(entry.faults[0].kind);
    };
    if (std::ranges::none_of(script(), is_cut)) return false;
    std::vector<CallScript> moved(2, script());
    for (std::size_t i = 0; i < script().size(); ++i) {
      if (!is_cut(script()[i])) continue;
      moved[1][i].draws.clear();
      moved[0][i] = fault_alone(moved[1][i]).front();
    }
    return first_of({as_they_stand(moved[0]), moved[1]});
  }

  // Deleting calls moves the faults after them, so a long failure may resist although a short one
  // exists. The next two keep a few calls, and place the faults anew.

  void find_short_in_folder() {
    constexpr std::uint32_t kRounds = 12;
    const CallScript whole = up_to_failure(script());
    const auto fault = std::find_if(whole.rbegin(), whole.rend(),
                                    [](const ScriptEntry& entry) { return !entry.faults.empty(); });
    if (fault == whole.rend()) return;
    const auto has_time = share_for_other_faults();
    for (const std::ptrdiff_t calls : {2, 16}) {
      const CallScript near = sublist(whole, [&](const ScriptEntry& entry) {
        return entry.is_involved || (&entry <= &*fault && &*fault - &entry <= calls);
      });
      if (trials_.attempt(near)) return;
      for (std::uint32_t round = 0; round < kRounds && has_time(); ++round) {
        if (trials_.attempt(varied_in_folder(near, round))) return;
      }
    }
  }

  void find_short_on_network() {
    constexpr std::uint32_t kRounds = 100;
    const auto has_time = share_for_other_faults();
    ShapeDraws draws(0);
    for (std::uint32_t round = 0; round < kRounds && has_time(); ++round) {
      Plan plan = trials_.base();
      std::set<const ScriptEntry*> dropped;
      for (std::size_t i = 0; i < settle_in(script()); ++i) {
        const ScriptEntry& entry = script()[i];
        if (entry.is_call() && !entry.is_involved && !draws.one_in(3)) dropped.insert(&entry);
      }
      if (dropped.empty()) continue;
      plan.script =
          sublist(script(), [&](const ScriptEntry& one) { return !dropped.contains(&one); });
      if (trials_.attempt(varied_on_network(plan, offer_.network->nodes, round).script)) return;
    }
  }

  /// Accepts the first of `candidates` that fails.
  bool first_of(const std::vector<CallScript>& candidates, std::uint32_t least_rounds = 1) {
    return std::ranges::any_of(
        candidates, [&](const CallScript& one) { return trials_.attempt(one, least_rounds); });
  }

  [[nodiscard]] std::vector<CallScript> only_smaller(std::vector<CallScript> candidates) const {
    const std::size_t limit = script().size() + (trials_.has_failed() ? 0 : 1);
    std::erase_if(candidates, [&](const CallScript& one) { return one.size() >= limit; });
    return candidates;
  }

  // Each hit marks other calls, which may lead to a better guess.
  void guess() {
    const std::uint32_t rounds = lagging_.empty() ? kRoundsOfAGuess : kRoundsWithReplicas;
    while (first_of(only_smaller(sequential_guesses(script())), rounds) ||
           first_of(only_smaller(racing_guesses(script())))) {
      if (script().size() <= kSmallScript) return;
    }
  }

  void guess_with_delays() {
    if (!on_threads_) return;
    std::vector<CallScript> cores = cores_of(script());
    if (!trials_.has_failed()) cores.push_back(up_to_failure(script()));
    // The likeliest delays of each core come before the other ones of any.
    std::vector<std::pair<std::size_t, CallScript>> ranked;
    for (const CallScript& core : only_smaller(std::move(cores))) {
      std::size_t rank = core.size() > kReadableScript ? kSmallScript : 0;
      for (CallScript& form : delayed_scripts(core, lagging_))
        ranked.emplace_back(rank++, std::move(form));
    }
    std::ranges::stable_sort(ranked, {}, &std::pair<std::size_t, CallScript>::first);
    for (const auto& [rank, form] : ranked) {
      if (!trials_.is_before(0.75) || trials_.attempt_steady(form, 2)) return;
    }
  }

  /// Deletes until nothing more can go, or until `share` of the time is used.
  void reduce(std::optional<double> share = std::nullopt) {
    const auto size = [&] {
      const bool is_late = share && !trials_.is_before(*share) && script().size() > kSmallScript;
      return is_late || trials_.is_spent() ? 0 : script().size();
    };
    const auto attempt = [&](CallScript one) {
      return size() > 0 && trials_.attempt(std::move(one));
    };
    bool is_first = true;
    for (CallScript before; size() > 0 && is_worth_another_pass(before, script());) {
      before = script();
      if (has_overlaps(script())) trials_.attempt(in_sequence(script()));
      trials_.attempt(up_to_failure(script()));
      if (size() > kSmallScript) drop_clients();
      if (!std::exchange(is_first, false) && size() > kLongList)
        shrink_long_script(script(), attempt);
      if (size() > kLongList) drop_rare_calls(script(), attempt);
      drop_stretches_that_may_gain(size);
      for (std::size_t place = size(); place-- > 0;) {
        if (size() > kLongList && place < size() && !script()[place].is_involved &&
            script()[place].faults.empty())
          continue;
        while (place < size() && first_of(smaller_at(script(), place))) {
        }
      }
      if (size() > 0) first_of(without_transactions(script()));
      drop_long_fault();
      if (!is_worth_another_pass(before, script()) && !has_overlaps(script()))
        drop_periods(script(), attempt);
      if (before != script() || size() > kReadableScript) continue;
      // Local minima: calls on two keys may do on one, and a get may do for a put.
      while (first_of(with_merged_names(script()))) {
      }
      if (before != script() || size() > kSmallScript) continue;
      drop_a_pair(size, [&](std::size_t first, std::size_t second) {
        return trials_.attempt(without(without(script(), second, 1), first, 1));
      });
      if (before == script()) replace_a_put();
    }
  }

  /// A long script that has lost no stretch is not sampled again until it is a tenth shorter.
  void drop_stretches_that_may_gain(const std::function<std::size_t()>& size) {
    const std::size_t before = size();
    if (before > kLongList && size_without_gain_ >= before && 10 * before > 9 * size_without_gain_)
      return;
    drop_stretches(
        size,
        [&](std::size_t first, std::size_t count) {
          if (script().size() > kLongList && is_sliver_of_fill(script(), first, count)) return;
          trials_.attempt(without(script(), first, count));
        },
        true);
    if (size() == before && trials_.is_steady()) size_without_gain_ = before;
  }

  void drop_clients() {
    std::set<std::string> clients;
    for (const ScriptEntry& entry : script()) clients.insert(entry.client);
    for (const std::string& client : clients) {
      trials_.attempt(sublist(script(), [&](const ScriptEntry& entry) {
        return entry.client != client || entry.kind != ScriptEntry::Kind::kCall;
      }));
    }
  }

  /// Faults go first, since they take most of the time of each run.
  void drop_long_faults() {
    const auto is_accepted = [this](const PlanAndScript& one) {
      return trials_.attempt(one.plan, one.script);
    };
    const auto try_part = [&](const std::optional<PlanAndScript>& part) {
      if (part) is_accepted(*part);
    };
    // With its seed the start of a run fails again. In real time it takes minutes, and may pass.
    if (trials_.is_seeded()) try_part(without_tail(trials_.base(), script()));
    if (std::ranges::none_of(calm_slices(trials_.base(), script()), is_accepted))
      try_part(only_slice(trials_.base(), script()));
    while (std::ranges::any_of(with_fewer_long_faults(trials_.base(), script()), is_accepted)) {
    }
  }

  void drop_long_fault() {
    CallScript calm = script();
    for (ScriptEntry& entry : calm) entry.due_ms = entry.due_fault = 0;
    trials_.attempt(calm);
  }

  void replace_a_put() {
    if (std::ranges::count_if(script(), &ScriptEntry::writes) < 3) return;
    for (std::size_t place = script().size(); place-- > 0;) {
      if (!script()[place].is(Verb::kPut)) continue;
      CallScript reading = script();
      reading[place].verb = Verb::kGet;
      reading[place].steps = {{.key = reading[place].steps[0].key}};
      if (trials_.attempt(reading)) return;
    }
  }

  void simplify() {
    const std::size_t size_before = script().size();
    const std::size_t places = size_before > kLongList ? 0 : std::min(size_before, kReadableScript);
    for (std::size_t place = places; place-- > 0;) {
      while (first_of(plainer_at(script(), place))) {
      }
    }
    while (script().size() <= kSmallScript && first_of(with_smaller_numbers(script(), offer_))) {
    }
    if (script().size() > kReadableScript && !has_overlaps(script())) use_one_client();
    simplify_plan();
    shorten_values();
    if (script().size() != size_before) reduce();
    first_of(with_plain_keys(script()));
    if (is_of_api(script())) trials_.attempt(with_first_handles(script()));
    if (!trials_.attempt(with_first_clients(script(), false))) {
      trials_.attempt(with_first_clients(script(), true));
    }
  }

  /// Only the calls of one client are folded when they are printed.
  void use_one_client() {
    CallScript alone = script();
    for (ScriptEntry& entry : alone) entry.client = "A";
    trials_.attempt(alone);
  }

  void shorten_values() {
    const auto fails = [this](const CallScript& one) {
      return one == script() || trials_.attempt(one);
    };
    if (offer_.contract.values == ValueType::kJson) first_of(with_text_values(script()));
    const std::vector<CallScript> shorter = with_plain_values(script());
    if (shorter.empty() || fails(shorter.front())) return;
    if (script().size() <= kReadableScript && first_of(with_graded_values(script()))) {
      // A generated value names its client and call, so some of those stayed only for its length.
      reduce();
      static_cast<void>(std::ranges::any_of(with_graded_values(script()), fails));
      return;
    }
    static_cast<void>(std::any_of(shorter.begin() + 1, shorter.end(), fails));
  }

  void drop_options() {
    const auto options = trials_.base().options;
    for (const auto& [name, choice] : options) {
      Plan base = trials_.base();
      base.options.erase(name);
      trials_.attempt(base, script());
    }
  }

  void simplify_plan() {
    drop_options();
    const auto attempt = [this](const auto& edit) {
      Plan base = trials_.base();
      edit(base);
      if (base != trials_.base()) trials_.attempt(base, script());
    };
    attempt([](Plan& base) { base.keeps_connections = false; });
    attempt([](Plan& base) {
      base.choices.emplace();
      base.clock_offsets_ms.clear();
      base.workload = {};
      base.pipeline = 1;
    });
    attempt([this](Plan& base) {
      base.faults = names_of(faults_in(script()) | kinds_of_long_faults(base));
    });
  }

  void make_frequent() {
    const ShrinkBudget::Mark began = trials_.budget().now();
    CallScript racing = script();
    for (ScriptEntry& entry : racing) {
      entry.is_involved = entry.is_involved || std::ranges::any_of(racing, [&](const auto& other) {
                            return overlap(entry, other);
                          });
    }
    for (const CallScript& form : delayed_scripts(racing, lagging_)) {
      if (trials_.budget().time_used_since(began) > kShareForSteadying) return;
      if (!trials_.attempt_steady(form, kSteadyRuns)) continue;
      // On a busy machine a short delay can fail that often by luck.
      trials_.measure();
      if (trials_.is_steady()) return;
    }
  }

  ScriptTrials& trials_;
  const std::vector<std::string> lagging_;
  const bool on_threads_;
  const TableOffer offer_;  // of a store with its whole API
  std::size_t size_without_gain_ = 0;
};

Recurrence recurrence_of(const Runner& runner, const TableOffer& offer) {
  if (runner.has_seeded_threads()) return Recurrence::kBySeed;
  if (!offer.network) return offer.connects ? Recurrence::kByLag : Recurrence::kByRaces;
  const bool repeats = !offer.network->is_real_time && offer.network->unrepeatable.empty();
  return repeats ? Recurrence::kAlways : Recurrence::kByRaces;
}

}  // namespace

FailedScript failed_script(Plan plan, History history, Report report, bool in_folder) {
  if (plan.script.empty()) {
    std::vector<std::string> topics = name_topics(plan);
    CallScript script = script_of_run(plan, history, topics);
    if (in_folder) add_final_cut(plan, {}, script);
    plan.script = std::move(script);
    plan.calls.clear();
    fit_to_script(plan);
  }
  return {std::move(plan), std::move(history), std::move(report)};
}

std::optional<ShrinkResult> shrink_script(const RunnerSource& runners, const FailedScript& failed,
                                          const Symptom& symptom, const ShrinkOptions& options,
                                          std::optional<Cause>* cause, ShrinkLimit* reached) {
  const std::optional<TrialRunner> first = runners();
  if (!first) return std::nullopt;
  const bool on_threads = first->runner.declared().execution == Execution::kThreads;
  const bool is_simulated = !on_threads && first->runner.simulation() != nullptr;
  const std::uint32_t tries_of_replay = times_again(first->runner);
  std::vector<std::string> lagging = first->runner.nodes_that_can_lag();
  Plan plan = failed.plan;
  if (!on_threads) {
    // A random schedule injects only the kinds that had an effect.
    FaultSet fired = faults_in(plan.script);
    for (const FaultWindow& window : failed.history.faults)
      fired = fired | faults_of({window.kind});
    plan.faults = names_of(fired & faults_of(plan.faults));
  }
  TableOffer offer = offer_in(failed.history);
  offer.library.takes_bursts = offer_of(first->api).can_burst();
  ScriptTrials trials(runners, plan, on_threads, recurrence_of(first->runner, offer), symptom,
                      options);
  CallScript script = with_all_spans(plan.script);
  symptom.mark(failed.history, failed.report, script);
  trials.begin_with(std::move(script));
  const std::optional<Violation>& wrong = failed.report[Guarantee::kModel].violation;
  if (cause != nullptr && wrong) *cause = trials.name_cause(failed.plan, failed.history, *wrong);
  const auto shrink = [&] {
    return ScriptShrinker(trials, lagging, on_threads, offer).run(failed, symptom);
  };
  bool is_finished = shrink_with_short_endings(trials, shrink);
  // Even the whole script differs from the recorded plan, which replays. So begin again with that.
  if (!trials.has_failed() && is_simulated && trials.confirm(failed.plan, tries_of_replay))
    is_finished = shrink();
  if (reached != nullptr) *reached = trials.limit_reached();
  std::optional<ShrinkResult> result = trials.result();
  if (!result) return result;
  result->events_before = failed.report.counts.publishes + failed.report.counts.observes;
  result->fixed_point = is_finished && result->plan.script.size() <= kLongList;
  return result;
}

}  // namespace causalcheck
