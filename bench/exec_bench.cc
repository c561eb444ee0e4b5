// Calls a second through a child behind `exec:`.
//   operations  one session, one call after another, on the example stores
//   runs        whole runs of one key on them
//   campaign    runs with the default workload on the key-value skeletons of new-adapter, in turns
//               with a bare request/response loop on the same program; `share` is their ratio
#include <benchmark/benchmark.h>

#include <array>
#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "adapters/adapters.h"
#include "adapters/hosts/exec/child.h"
#include "adapters/hosts/exec/exec_protocol.h"
#include "harness/run/run.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {
namespace {

const std::string kCpp = CAUSALCHECK_EXAMPLE;
const std::string kExamples = std::string(CAUSALCHECK_SOURCE_DIR) + "/examples/exec/";
const std::string kLibraries = std::string(CAUSALCHECK_SOURCE_DIR) + "/libraries/";
// The skeleton expects the library in its own folder.
const std::string kNodeSkeleton =
    "cd " + kLibraries + R"sh(node && exec node -e "$(tail -n +2 ../skeletons/keys.js)")sh";

/// The real clock.
class BenchRuntime final : public Runtime {
 public:
  Time now() override { return std::chrono::steady_clock::now() - began_; }
  Time wall_now() override { return now(); }
  void sleep_until(Time) override {}
  void yield() override {}
  std::uint32_t choose(std::uint32_t) override { return 0; }

 private:
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
};

// A commit and a poll of it, by one session: two operations.
void operations(benchmark::State& state, const std::string& command) {
  auto backend = make_backend("exec:" + command);
  if (backend.has_error()) return state.SkipWithError(backend.error().text.c_str());
  BenchRuntime runtime;
  if ((*backend)->reset({"bench", {"t0"}}).has_error()) return state.SkipWithError("no reset");
  auto session = (*backend)->open({0, "A", 1}, runtime, nullptr);
  if (session.has_error()) return state.SkipWithError(session.error().text.c_str());
  const std::string payload = "causalcheck 0123456789abcdef 0000002a w C 2 89abcdef01234567";
  const Time far = std::chrono::hours(1);
  std::uint64_t done = 0;
  for ([[maybe_unused]] auto _ : state) {
    const auto ack = (*session)->commit({"t0", payload, false}, far);
    const auto entry = (*session)->poll("t0", far);
    if (ack.has_error() || entry.has_error()) return state.SkipWithError("an operation failed");
    done += 2;
  }
  state.counters["operations/s"] =
      benchmark::Counter(static_cast<double>(done), benchmark::Counter::kIsRate);
}

// Whole runs of the default plan: the cascade, the recorder and the checker are in it.
void runs(benchmark::State& state, const std::string& command) {
  auto backend = make_backend("exec:" + command);
  if (backend.has_error()) return state.SkipWithError(backend.error().text.c_str());
  Runner runner(**backend);
  PlanOptions options;
  options.backend = "exec:" + command;
  std::uint64_t seed = 0;
  std::uint64_t done = 0;
  for ([[maybe_unused]] auto _ : state) {
    const RunResult result = runner.run(draw_plan(options, ++seed));
    if (result.failure) return state.SkipWithError(result.failure->text.c_str());
    if (result.report.verdict != Verdict::kHolds) return state.SkipWithError("a run did not hold");
    done += result.report.counts.operations;
  }
  state.counters["operations/s"] =
      benchmark::Counter(static_cast<double>(done), benchmark::Counter::kIsRate);
}

using Clock = std::chrono::steady_clock;

// Puts and gets that nobody parses, records or checks. False when the child does not answer.
bool bare_calls(Child& child, std::uint64_t calls) {
  static const std::array<std::string, 2> kRequests{
      R"({"id":3,"session":1,"deadline_ms":10000,"op":"commit","topic":"t0","payload":)"
      R"("causalcheck 0123456789abcdef 0000002a w C 2 89abcdef01234567","delete":false})"
      "\n",
      R"({"id":4,"session":1,"deadline_ms":10000,"op":"poll","topic":"t0"})"
      "\n"};
  const Clock::time_point deadline = Clock::now() + std::chrono::minutes(1);
  std::string line;
  for (std::uint64_t i = 0; i < calls; ++i) {
    if (!child.write(kRequests[i % 2], deadline)) return false;
    if (child.read_line(line, deadline) != Child::Got::kLine) return false;
  }
  return line.find(R"("ok")") != std::string::npos;
}

void campaign(benchmark::State& state, const std::string& command) {
  constexpr int kRunsInATurn = 32;
  const auto child = Child::start(command);
  if (child.has_error()) return state.SkipWithError(child.error().text.c_str());
  const Clock::time_point started_by = Clock::now() + std::chrono::minutes(1);
  std::string line;
  for (const std::string& request : {reset_line({1, 0, 10'000}, {"bench", {"t0"}}),
                                     open_line({2, 1, 10'000}, {0, "A", 1}, nullptr)}) {
    if (!(*child)->write(request, started_by) ||
        (*child)->read_line(line, started_by) != Child::Got::kLine) {
      return state.SkipWithError("the child does not start");
    }
  }
  auto backend = make_backend("exec:" + command);
  if (backend.has_error()) return state.SkipWithError(backend.error().text.c_str());
  Runner runner(**backend);
  PlanOptions options;
  options.backend = "exec:" + command;
  options.variety = Variety{true, true, true, true, true, true, true};
  std::uint64_t seed = 0;
  std::uint64_t calls = 0;
  std::chrono::duration<double> in_campaign{};
  std::chrono::duration<double> in_bare_loop{};
  for ([[maybe_unused]] auto _ : state) {
    const Clock::time_point began = Clock::now();
    const std::uint64_t before = calls;
    for (int i = 0; i < kRunsInATurn; ++i) {
      const RunResult result = runner.run(draw_plan(options, ++seed));
      if (result.failure) return state.SkipWithError(result.failure->text.c_str());
      if (result.report.verdict == Verdict::kBreaks) return state.SkipWithError("a run broke");
      for (const CallOutcomes& outcomes : result.calls) calls += outcomes.calls;
    }
    const Clock::time_point between = Clock::now();
    if (!bare_calls(**child, calls - before)) return state.SkipWithError("a bare call failed");
    in_campaign += between - began;
    in_bare_loop += Clock::now() - between;
  }
  state.counters["campaign/s"] = static_cast<double>(calls) / in_campaign.count();
  state.counters["bare/s"] = static_cast<double>(calls) / in_bare_loop.count();
  state.counters["share"] = in_bare_loop / in_campaign;
}

BENCHMARK_CAPTURE(campaign, Node, kNodeSkeleton)->UseRealTime()->MinTime(5);
BENCHMARK_CAPTURE(campaign, Python,
                  "PYTHONPATH=" + kLibraries + "python python3 -B " + kLibraries +
                      "skeletons/keys.py")
    ->UseRealTime()
    ->MinTime(5);
BENCHMARK_CAPTURE(operations, Cpp, kCpp)->UseRealTime();
BENCHMARK_CAPTURE(operations, Python, "python3 " + kExamples + "store.py")->UseRealTime();
BENCHMARK_CAPTURE(operations, Node, "node " + kExamples + "store.js")->UseRealTime();
BENCHMARK_CAPTURE(runs, Cpp, kCpp)->UseRealTime();
BENCHMARK_CAPTURE(runs, Python, "python3 " + kExamples + "store.py")->UseRealTime();
BENCHMARK_CAPTURE(runs, Node, "node " + kExamples + "store.js")->UseRealTime();

}  // namespace
}  // namespace causalcheck
