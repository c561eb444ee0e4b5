#include "harness/campaign/again/steady.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "harness/campaign/again/classes.h"
#include "harness/campaign/again/delays.h"
#include "harness/campaign/again/script.h"

namespace causalcheck {
namespace {

using Clock = std::chrono::steady_clock;

// So often in a row a run has to break to be worth making smaller; a smaller one to be taken for it
// on the way; and the smallest to be kept. What breaks 8 times in 10 passes the last once in 7,000.
constexpr std::uint32_t kInARow = 6;
constexpr std::uint32_t kInARowOfSmaller = 4;
constexpr std::uint32_t kInARowAtLast = 40;
// Of a run whose calls are made several times over.
constexpr std::size_t kRepeatedCallsMax = 400;
// So often all forms are tried.
constexpr std::uint32_t kSearchRounds = 6;

/// A way to make a run again, and how it has fared.
struct Candidate {
  const SteadyRun* origin = nullptr;
  Script script{};
  Replays replays{};
  std::optional<SteadyRun> shown{};  // the last run of it that broke, as it was recorded

  /// How often it breaks, with doubt where there were few tries.
  [[nodiscard]] double share() const { return replays.fails / (replays.tries + 1.0); }
};

class DelaySearch {
 public:
  DelaySearch(WatchedRunner& runner, const std::string& kind, const SteadyLimits& limits)
      : runner_(runner), kind_(kind), limits_(limits) {}

  SteadyRun best_of(const std::vector<SteadyRun>& runs) {
    std::vector<Candidate> candidates = forms_of(runs);
    for (std::uint32_t round = 0; round < kSearchRounds && !is_over(); ++round) {
      const Clock::time_point until = Clock::now() + limits_.time / 2;
      for (Candidate& candidate : candidates) {
        if (Clock::now() > until && runs_ >= kInARowAtLast) break;
        if (std::optional<SteadyRun> steady = pursue(candidate)) return *std::move(steady);
      }
      // What no delay steers may come when it has more chances.
      for (Candidate& candidate : repeated(candidates, runs)) {
        if (std::optional<SteadyRun> steady = pursue(candidate)) return *std::move(steady);
        candidates.push_back(std::move(candidate));
      }
      // Those that had no turn come first next time.
      std::stable_partition(candidates.begin(), candidates.end(),
                            [](const Candidate& one) { return one.replays.tries == 0; });
    }
    const Candidate& best = likeliest(candidates);
    return best.shown ? with_replays(best) : runs.front();
  }

 private:
  static const Candidate& likeliest(const std::vector<Candidate>& candidates) {
    return *std::max_element(
        candidates.begin(), candidates.end(),
        [](const Candidate& a, const Candidate& b) { return a.share() < b.share(); });
  }

  static SteadyRun with_replays(const Candidate& candidate) {
    SteadyRun run = *candidate.shown;
    run.replays = candidate.replays;
    return run;
  }

  [[nodiscard]] Script script_in(const SteadyRun& run) const {
    const Violation* violation = broken_as(kind_, run.report, first_broken(run.report));
    return script_of(run.plan, run.history.history, *violation);
  }

  /// What is worth a try, the simplest first: the conflict alone, then with delays, then the same
  /// with all that came before it.
  [[nodiscard]] std::vector<Candidate> forms_of(const std::vector<SteadyRun>& runs) const {
    std::vector<std::pair<std::size_t, Candidate>> ranked;
    for (const SteadyRun& run : runs) {
      const auto add = [&](Script script, std::size_t rank) {
        const auto is_same = [&](const auto& other) { return other.second.script == script; };
        if (std::any_of(ranked.begin(), ranked.end(), is_same)) return;
        ranked.push_back({rank, {&run, std::move(script)}});
      };
      const Script whole = script_in(run);
      // A run with faults may take seconds, so that there are few tries to tell luck apart.
      const std::size_t undelayed = run.plan.faults.empty() || lagging_.empty() ? 0 : 2;
      for (const Script& core : cores_of(whole)) {
        add(one_by_one(core), undelayed);
        add(core, undelayed);
        std::size_t rank = 0;
        for (Script& form : delayed_forms(core, lagging_)) add(std::move(form), ++rank);
      }
      std::size_t rank = 6;
      add(whole, rank);
      if (whole.size() > 4 * kRepeatedCallsMax) continue;
      for (Script& form : delayed_forms(up_to_conflict(whole), lagging_))
        add(std::move(form), rank += 4);
    }
    std::stable_sort(ranked.begin(), ranked.end(),
                     [](const auto& a, const auto& b) { return a.first < b.first; });
    std::vector<Candidate> candidates;
    for (auto& [rank, candidate] : ranked) candidates.push_back(std::move(candidate));
    return candidates;
  }

  /// The likeliest of `candidates`, and the bare conflicts, each several times over.
  [[nodiscard]] std::vector<Candidate> repeated(const std::vector<Candidate>& candidates,
                                                const std::vector<SteadyRun>& runs) const {
    std::vector<Candidate> longer;
    const auto add = [&](const SteadyRun* origin, const Script& script, std::size_t times) {
      if (script.empty()) return;
      times = std::min(times, kRepeatedCallsMax / script.size());
      if (times > 1) longer.push_back({origin, several_times(script, times)});
    };
    const Candidate& best = likeliest(candidates);
    add(best.origin, best.script, 8);
    for (const SteadyRun& run : runs) {
      if (run.plan.faults.empty()) add(&run, conflict_of(script_in(run)), kRepeatedCallsMax);
    }
    return longer;
  }

  [[nodiscard]] bool is_over() const {
    if (limits_.stop != nullptr && limits_.stop->load()) return true;
    if (runs_ >= limits_.runs || runner_.runner().abandoned()) return true;
    return Clock::now() - began_ >= limits_.time;
  }

  /// Replays `candidate` until it has broken `times` times, or once not, or the search is over.
  /// False when it did not break.
  bool keeps_breaking(Candidate& candidate, std::uint32_t times) {
    if (is_over() || candidate.script.empty()) return false;
    const SteadyRun& origin = *candidate.origin;
    const Recording calls = recording_of(candidate.script, origin.plan, origin.history.history);
    for (std::uint32_t i = 0; i < times && (i == 0 || !is_over()); ++i) {
      const RunResult made = runner_.again(calls.plan, &calls.history);
      ++runs_;
      if (limits_.progress) limits_.progress(runs_);
      ++candidate.replays.tries;
      if (made.failure || !is_of_class(kind_, made.report, limits_.match)) return false;
      ++candidate.replays.fails;
      if (candidate.shown && made.turns_early > 0) continue;
      const Runner& runner = runner_.runner();
      candidate.shown = {
          runner.explicit_plan(calls.plan), runner.history_file(calls.plan), made.report, {}};
    }
    return true;
  }

  /// The smallest form of `candidate` that comes back each time; none where it does not itself.
  std::optional<SteadyRun> pursue(Candidate& candidate) {
    if (!keeps_breaking(candidate, kInARow)) return std::nullopt;
    // Luck is not worth making smaller: a part of the time goes into telling it apart.
    const Clock::time_point until = Clock::now() + time_left() / 4;
    while (candidate.replays.fails < kInARowAtLast && Clock::now() < until) {
      if (!keeps_breaking(candidate, 1)) return std::nullopt;
    }
    if (is_over() || !with_replays(candidate).is_steady()) return std::nullopt;
    std::vector<Candidate> smaller = smaller_forms(candidate);
    for (std::size_t left = smaller.size(); left > 0; left /= 2) {
      // As it will be saved.
      const SteadyRun& run = *smaller[left - 1].shown;
      Candidate saved{&run, script_in(run)};
      if (keeps_breaking(saved, kInARowAtLast) &&
          saved.replays.fails * 2 >= candidate.replays.fails) {
        return with_replays(saved);
      }
    }
    return with_replays(candidate);
  }

  /// Forms of `candidate` that kept breaking, each with fewer or plainer calls than the one before.
  std::vector<Candidate> smaller_forms(const Candidate& candidate) {
    const Clock::time_point until = Clock::now() + time_left() / 2;
    Script calls = candidate.script;
    std::vector<Candidate> found;
    const auto goes_on = [&] { return !is_over() && Clock::now() < until; };
    const auto attempt = [&](Script fewer) {
      if (fewer == calls || !goes_on()) return;
      Candidate tried{candidate.origin, std::move(fewer)};
      if (!keeps_breaking(tried, kInARowOfSmaller)) return;
      calls = tried.script;
      found.push_back(std::move(tried));
    };
    for (ClientId client = 0; client < candidate.origin->history.history.clients.size(); ++client) {
      Script others = calls;
      std::erase_if(others, [&](const ScriptedCall& call) { return call.client() == client; });
      attempt(std::move(others));
    }
    for (std::size_t size = (calls.size() + 1) / 2; size > 0; size /= 2) {
      for (std::size_t end = calls.size(); end > 0 && goes_on();) {
        const std::size_t first = end - std::min(end, size);
        Script others = calls;
        others.erase(others.begin() + static_cast<std::ptrdiff_t>(first),
                     others.begin() + static_cast<std::ptrdiff_t>(end));
        attempt(std::move(others));
        end = first;
      }
    }
    for (std::size_t i = 0; i < calls.size() && goes_on(); ++i) {
      const auto with = [&](ValueShape value) {
        Script plainer = calls;
        plainer[i].planned.value = value;
        attempt(std::move(plainer));
      };
      const auto as = [&](CallVariant variant) {
        Script plainer = calls;
        plainer[i].planned.variant = variant;
        attempt(std::move(plainer));
      };
      as({calls[i].planned.variant.via, Upkeep::kNone});
      // A listing of several keys may be the only way to read them at once.
      if (calls[i].planned.variant.via != Via::kListing)
        as({Via::kPlain, calls[i].planned.variant.before});
      if (calls[i].planned.value.is_ordinary()) continue;
      with({});
      with({calls[i].planned.value.kind, 0});
      if (calls[i].planned.value.bytes > 0) with({ValueKind::kPlain, calls[i].planned.value.bytes});
    }
    return found;
  }

  [[nodiscard]] std::chrono::nanoseconds time_left() const {
    return limits_.time - (Clock::now() - began_);
  }

  WatchedRunner& runner_;
  const std::string& kind_;
  const SteadyLimits& limits_;
  const std::vector<std::string> lagging_ = runner_.runner().nodes_that_can_lag();
  const Clock::time_point began_ = Clock::now();
  std::uint64_t runs_ = 0;
};

}  // namespace

SteadyRun make_steady(WatchedRunner& runner, const std::vector<SteadyRun>& runs,
                      const std::string& kind, const SteadyLimits& limits) {
  return DelaySearch(runner, kind, limits).best_of(runs);
}

}  // namespace causalcheck
