#include "harness/campaign/real_time_shrink.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "harness/campaign/replay/watched_runner.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

/// The entries whose places `keeps` accepts, and ApiVerb::kSettle. Each stays at its time.
template <class Keeps>
CallScript entries_in_time(const CallScript& script, const Keeps& keeps) {
  CallScript kept;
  const std::size_t settle = settle_in(script);
  std::uint32_t gap_ms = 0;
  for (std::size_t i = 0; i < script.size(); ++i) {
    gap_ms = std::min(gap_ms + script[i].timing.after_ms, kNetworkWaitMsMax);
    if (i == settle || keeps(i))
      kept.emplace_back(script[i]).timing.after_ms = std::exchange(gap_ms, 0);
  }
  return kept;
}

/// Smaller forms of a marked script, the likeliest first.
std::vector<CallScript> real_time_guesses(const CallScript& script) {
  constexpr std::size_t kSingleFaults = 3;
  const std::size_t settle = settle_in(script);
  const auto is_involved = [&](std::size_t i) { return script[i].is_involved; };
  const auto is_change = [&](std::size_t i) {
    return script[i].kind == ScriptEntry::Kind::kNetwork;
  };
  CallScript core = entries_in_time(script, is_involved);
  if (!core.empty()) core.front().timing.after_ms = 0;
  std::vector<CallScript> guesses{
      entries_in_time(script, [&](std::size_t i) { return is_involved(i) || is_change(i); })};
  // One of the faults before the first call that matters, which then lasts to the end.
  const auto first = std::ranges::find_if(script, &ScriptEntry::is_involved);
  for (auto entry = first; entry != script.begin() && guesses.size() <= kSingleFaults;) {
    if (!(--entry)->change.fault) continue;
    CallScript& guess = guesses.emplace_back(core);
    guess.insert(guess.begin(), {.kind = entry->kind, .change = entry->change})->change.count = 0;
  }
  guesses.push_back(core);
  guesses.push_back(entries_in_time(script, [&](std::size_t i) { return !is_change(i); }));
  // Only a quarter of the calls, and then all but a half, a quarter and so on.
  for (std::size_t part = 0; part < 4; ++part) {
    guesses.push_back(entries_in_time(script, [&](std::size_t i) {
      return i >= settle || is_change(i) || 4 * i / settle == part;
    }));
  }
  for (std::size_t count = (settle + 1) / 2; count > 0 && count >= settle / 32; count /= 2) {
    for (std::size_t part = 0; part * count < settle; ++part) {
      guesses.push_back(
          entries_in_time(script, [&](std::size_t i) { return i >= settle || i / count != part; }));
    }
  }
  std::erase_if(guesses,
                [&](const CallScript& one) { return one.empty() || one.size() >= script.size(); });
  return guesses;
}

class ConcurrentTrials {
 public:
  ConcurrentTrials(const CampaignOptions& options, const Plan& plan, const Symptom& symptom,
                   const ShrinkOptions& how)
      : options_(options), plan_(plan), symptom_(symptom), how_{.stop = how.stop} {}

  /// Runs each of `scripts` twice, and returns the smallest that fails both times.
  std::optional<ShrinkResult> smallest_of(const std::vector<CallScript>& scripts) {
    const auto launch = options_.jobs > 1 ? std::launch::async : std::launch::deferred;
    std::vector<std::future<std::optional<ShrinkResult>>> runs;
    for (std::size_t i = 0; i < 2 * scripts.size(); ++i) {
      runs.push_back(std::async(launch, [this, &scripts, i] { return run(scripts[i / 2]); }));
    }
    std::optional<ShrinkResult> best;
    for (std::size_t i = 0; i < runs.size(); i += 2) {
      std::optional<ShrinkResult> one = runs[i].get();
      if (one && runs[i + 1].get() && (!best || one->plan.script.size() < best->plan.script.size()))
        best = std::move(one);
    }
    return best;
  }

  [[nodiscard]] std::uint64_t runs() const { return runs_; }

 private:
  std::optional<ShrinkResult> run(const CallScript& script) {
    std::unique_lock lock(mutex_);
    Result<std::unique_ptr<Backend>> backend = options_.make_backend();
    if (!backend) return std::nullopt;  // the confirmation reports a backend that does not start
    WatchedRunner runner(*std::move(backend), options_, "shrink" + std::to_string(++runs_));
    lock.unlock();
    ScriptTrials trials(
        [&runner] {
          return std::optional(TrialRunner{runner.runner(), runner.watch()});
        },
        plan_, true, Recurrence::kAlways, symptom_, how_);
    trials.attempt(script);
    return trials.result();
  }

  const CampaignOptions& options_;
  const Plan& plan_;
  const Symptom& symptom_;
  const ShrinkOptions how_;
  std::mutex mutex_{};
  std::uint64_t runs_ = 0;
};

}  // namespace

std::optional<ShrinkResult> shrink_in_real_time(const CampaignOptions& options,
                                                const RunnerSource& runners,
                                                const FailedScript& failed, const Symptom& symptom,
                                                ShrinkOptions how) {
  constexpr int kRoundsToGoOn = 8;
  ConcurrentTrials trials(options, failed.plan, symptom, how);
  FailedScript current = failed;
  std::optional<ShrinkResult> best;
  std::vector<CallScript> tried;
  std::chrono::nanoseconds round{};
  while (how.time > round && trials.runs() < how.runs_max && !options.stopped()) {
    const auto began = std::chrono::steady_clock::now();
    CallScript script = current.plan.script;
    symptom.mark(current.history, current.report, script);
    std::vector<CallScript> guesses;
    for (CallScript& guess : real_time_guesses(script)) {
      if (guesses.size() == options.jobs || std::ranges::count(tried, guess) > 0) continue;
      guesses.push_back(tried.emplace_back(std::move(guess)));
    }
    if (guesses.empty()) break;
    if (std::optional<ShrinkResult> smaller = trials.smallest_of(guesses)) {
      current = {smaller->plan, smaller->history.history, smaller->report};
      best = std::move(smaller);
      best->runs = 0;
    }
    round = std::chrono::steady_clock::now() - began;
    how.time -= round;
  }
  if (how.time > kRoundsToGoOn * round) {
    if (auto rest = shrink_script(runners, current, symptom, how)) best = std::move(rest);
  }
  if (!best) return best;
  best->runs += trials.runs();
  best->events_before = failed.report.counts.publishes + failed.report.counts.observes;
  return best;
}

}  // namespace causalcheck
