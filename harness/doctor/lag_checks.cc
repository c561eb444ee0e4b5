// How long what was acknowledged takes to show, against how long the adapter says that it may.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "harness/doctor/checks.h"
#include "harness/doctor/examined_backend.h"
#include "harness/run/late_listing.h"
#include "harness/workload/cascade/cascade.h"

namespace causalcheck {
namespace {

using Client = ExaminedBackend::Client;

constexpr std::size_t kRounds = 5;

std::string milliseconds(Time time) {
  return fmt::format("{:.3g} ms", std::chrono::duration<double, std::milli>(time).count());
}

[[noreturn]] void late(const ExaminedBackend& examined, const std::string& what, Time took) {
  const Time declared = examined.declared().lag_max;
  throw CheckFailed{
      fmt::format("{} {} after it was acknowledged{}: it is late, and would count as lost", what,
                  milliseconds(took),
                  declared > Time::zero()
                      ? ", and no later than " + milliseconds(declared) + " is declared"
                      : ""),
      false, examined.advice().declare_lag(took)};
}

/// Each commit has to be in the log at the latest when it is declared to be. What is never there is
/// for other checks.
void drains_in_time(ExaminedBackend& examined, Runtime& runtime) {
  AwaitedWrites writes(examined.declared());
  std::vector<std::string> payloads;
  for (std::size_t i = 1; i <= kRounds; ++i) payloads.push_back("A" + std::to_string(i));
  for (std::size_t i = 0; i < kRounds; ++i) {
    {
      Client writer = examined.open(0, runtime);
      writer.commit(payloads[i]);
    }
    const Time acknowledged = runtime.now();
    writes.add(payloads[i], 2 * i, 2 * i + 1);
    // One node has to have it in time. The others are waited for at the end of a run.
    const auto is_there = [&](Time until) {
      const auto listed = list_until(
          runtime, until, [&] { return examined.best_listing(runtime, "x", writes); },
          [&](const std::vector<Entry>& entries) { return writes.are_in(entries); });
      return listed.has_value() && writes.are_in(*listed);
    };
    if (is_there(acknowledged + examined.declared().lag_max)) continue;
    if (!is_there(acknowledged + examined.declared().lag_max + ExaminedBackend::kLate)) return;
    late(examined, fmt::format("{} was in the log only", payloads[i]),
         runtime.now() - acknowledged);
  }
}

/// The same for a feed's readers, who wait a little in any case. On a busy machine everything takes
/// long: most have to be late, and by far more than a commit takes.
void feeds_in_time(ExaminedBackend& examined, Runtime& runtime) {
  constexpr int kCommitsLong = 10;
  std::array<Time, kRounds> took{};
  std::array<Time, kRounds> commits{};
  Client writer = examined.open(0, runtime);
  Client reader = examined.open(1, runtime);
  for (std::size_t i = 0; i < kRounds; ++i) {
    const std::string payload = "F" + std::to_string(i + 1);
    const Time called = runtime.now();
    writer.commit(payload);
    const Time acknowledged = runtime.now();
    commits[i] = acknowledged - called;
    const std::optional<Entry> entry = reader.read_until(payload);
    if (!entry || entry->payload != payload) return;
    took[i] = runtime.now() - acknowledged;
  }
  std::sort(took.begin(), took.end());
  std::sort(commits.begin(), commits.end());
  const Time waited = std::max({CascadeTimes{}.final_receive_wait, examined.declared().lag_max,
                                kCommitsLong * commits[kRounds / 2]});
  if (took[kRounds / 2] <= waited) return;
  late(examined, "most messages reached a reader only", took.back());
}

void shows_in_time(ExaminedBackend& examined) {
  examined.reset("in-time");
  examined.alone([&](Runtime& runtime) { drains_in_time(examined, runtime); });
  if (!examined.is_feed()) return;
  examined.reset("in-time-feed");
  examined.alone([&](Runtime& runtime) { feeds_in_time(examined, runtime); });
}

}  // namespace

std::vector<DoctorCheck> lag_checks() {
  return {
      {"writes-show-in-time",
       "what was acknowledged is in the log, and reaches a feed's readers, within the time that "
       "the "
       "adapter declares; at once when it declares none",
       "reads or listings are served by a replica, a cache or an index that lags", &shows_in_time},
  };
}

}  // namespace causalcheck
