#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "harness/run/run_limits.h"
#include "harness/search/search_scope.h"
#include "harness/shrink/default_time.h"
#include "harness/testing/nodes.h"
#include "harness/testing/verbs.h"
#include "harness/workload/plan/fault_kind.h"

// One GoogleTest that holds a store's table and runs it (docs/reference/cpp.md). Users include this
// as <causalcheck/gtest.h>, and link causalcheck::store_test.

namespace causalcheck {

/// `{FaultKind::kCrash, FaultKind::kPowerLoss}`, or a value of `fuzz --faults` such as "heavy".
/// By default a folder, a bucket and nodes get the faults that their contract survives.
struct FaultList {
  FaultList(const char* given = "default") : words(given) {}
  FaultList(std::initializer_list<FaultKind> kinds);
  std::string words;
};

/// As StoreOptions::jobs: one for each idle processor.
inline constexpr std::uint32_t kAutoJobs = UINT32_MAX;

struct StoreOptions {
  /// The store keeps all its data in `env.folder()`. It runs in a child process, and can meet
  /// crashes and disk faults. Implies `disposable`.
  bool folder = false;
  /// Each store is new and empty, and the test may destroy all data that it can reach.
  bool disposable = false;
  /// Threads take turns, so that every run replays exactly. Link causalcheck::threads.
  bool simulate = false;
  FaultList faults{};
  /// Checked in addition to what the contract promises.
  GuaranteeSet claims{};
  /// With neither of these two, the test takes ten seconds.
  std::optional<std::chrono::nanoseconds> time{};
  std::optional<std::uint64_t> runs{};
  std::optional<std::uint64_t> seed{};  // the first one; otherwise a new one each time
  // The rest are as the flags of `causalcheck fuzz`.
  std::uint32_t clients = 3;
  std::uint32_t events = 100;
  FileSystem file_system = FileSystem::kJournal;
  bool detects_corruption = false;
  std::optional<SearchScope> every_interleaving{};  // needs `simulate`
  std::chrono::nanoseconds shrink_time = kDefaultShrinkTime;
  RunLimits limits{};
  std::uint32_t jobs = 1;
  std::string known{};   // the file of known failures
  std::string corpus{};  // where failures are saved, in place of the output folder
  std::string out = "causalcheck-out";
  /// Whether the store reads `env.now_ms()`, which the test then moves. Not set: as it is seen to.
  std::optional<bool> clock{};
  /// How long replicas may take to converge. The lag of a queue or a watch is in the contract.
  std::uint32_t lag_ms = 0;
  /// The test fails if it has left anything out, other than the gaps in `untested`.
  bool strict = false;
  std::vector<std::string> untested{};
  /// The store keeps all its data in the bucket of `env.s3()`, which the test serves. Each client
  /// is a process, and the test schedules its requests. Implies `disposable`.
  bool s3 = false;
};

/// Fails the running test unless the stores of `make` hold. For fixtures and parameterised tests.
/// With `folder`, `simulate` or `s3`, and after a crash, the whole test runs again in child
/// processes.
void expect_store_holds(const MakeApiTable& make, const StoreOptions& options = {},
                        const char* file = __builtin_FILE(), int line = __builtin_LINE());

}  // namespace causalcheck

/// A test whose body makes the store of one run from `env`, an ApiEnvironment. The last argument
/// initialises StoreOptions.
///
///     CAUSALCHECK_STORE(Kv, Holds, {.folder = true, .faults = "power-loss"}) {
///       return causalcheck::verbs(std::make_shared<Kv>(env.folder())).put(&Kv::put).get(&Kv::get);
///     }
#define CAUSALCHECK_STORE(suite, name, ...)                                              \
  static ::causalcheck::ApiTable causalcheck_store_##suite##_##name(                     \
      ::causalcheck::ApiEnvironment&);                                                   \
  TEST(suite, name) {                                                                    \
    ::causalcheck::expect_store_holds(&causalcheck_store_##suite##_##name, __VA_ARGS__); \
  }                                                                                      \
  static ::causalcheck::ApiTable causalcheck_store_##suite##_##name(                     \
      [[maybe_unused]] ::causalcheck::ApiEnvironment& env)
