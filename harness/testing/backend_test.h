#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "harness/backend.h"
#include "harness/search/search.h"
#include "harness/shrink/shrink.h"
#include "harness/store/key_value/key_value_backend.h"
#include "harness/store/object_log/object_log.h"
#include "harness/store/served_store.h"
#include "harness/store/settings.h"

namespace causalcheck {

/// What a test of a backend runs. The environment may say otherwise, without a build:
///
///     CAUSALCHECK_SEED=N      the first seed; alone it means one run
///     CAUSALCHECK_RUNS=N      how many seeds from there on
///     CAUSALCHECK_TIME=60s    for how long; without RUNS it takes the place of `runs`
///     CAUSALCHECK_FAULTS=X    which faults
///     CAUSALCHECK_OUT=DIR     where artifacts go
///     CAUSALCHECK_REPLAY=DIR  runs what lies in this artifact once more, and nothing else
struct BackendTestOptions {
  std::uint32_t clients = 3;
  std::uint32_t topics = 0;                        // 0: one, or from 1 to 64 where keys vary
  std::uint32_t events = 100;                      // publishes and observations in a run
  std::uint32_t pipeline = 1;                      // commits in flight per client, at most
  std::uint64_t seed = 1;                          // the first one
  std::uint64_t runs = 100;                        // one seed each
  std::optional<std::chrono::nanoseconds> time{};  // no run begins after that
  /// As `causalcheck fuzz --faults` takes it: "none", "light", "heavy", or kinds with commas. By
  /// default a table in a folder and a set of nodes get those that their contract survives.
  std::string faults = "default";
  /// How the runs are judged, where not as the backend declares.
  SettingsOverride settings{};
  /// Where failing runs leave their artifacts, in folders named after the test.
  std::string out = "causalcheck-out";
  /// How long each kind of violation is shrunk at most; zero: not at all.
  std::chrono::nanoseconds shrink_time = kDefaultShrinkTime;
  /// Where set, the test goes through all of this in the place of seeds, each time from the start.
  std::optional<SearchScope> every_interleaving{};
  /// As --max-error-rate, --call-timeout and --stall-timeout of `causalcheck fuzz`.
  RunLimits limits{};
  /// As `causalcheck fuzz --vary` takes it. Empty: "keys,sizes,values,bursts" for a KeyValueStore
  /// or a store with its whole API, else "none". Keys vary only while `topics` is 0.
  std::string vary{};
  /// As `causalcheck fuzz --file-system`: what "power-loss" does to a store made from a folder.
  FileSystem file_system = FileSystem::kJournal;
  /// Execution::kThreads calls a KeyValueStore from real threads, so that its calls overlap even
  /// if it never yields. Not set: fibers, unless the backend needs threads.
  std::optional<Execution> execution{};
};

/// A backend's test as the test framework knows it.
struct BackendTestName {
  std::string name{};     // "MyBackend.HoldsUnderLightFaults"
  std::string command{};  // runs this test and no other
  ServedStore served{};   // for the regression test of a failure
};

/// What came of it.
struct BackendTestResult {
  /// Empty when everything holds. Else a text for each violation, with its sentence, chain, class,
  /// the commands that run it again, the artifacts and what else it breaks; or one text that says
  /// why there is no verdict.
  std::vector<std::string> failures{};
  std::uint64_t runs = 0;
  std::string command{};  // runs the same seeds again
};

using BackendMaker = std::function<Result<std::unique_ptr<Backend>>()>;

/// Defined in adapters/folder/gtest.h.
template <class Make>
struct FolderStoreTest;

/// `make` as what makes a Backend: it may return a Result<std::unique_ptr<Backend>>, a
/// std::unique_ptr to a Backend, one to an ObjectStore, which becomes an ObjectLog, or one to a
/// KeyValueStore, which becomes a KeyValueBackend with `execution`. It may also make a
/// KeyValueStore from a folder.
template <class Make>
[[nodiscard]] BackendMaker backend_maker(
    Make make, [[maybe_unused]] Execution execution = Execution::kDeterministic) {
  using Made = std::decay_t<typename std::conditional_t<
      std::is_invocable_v<Make&>, std::invoke_result<Make&>, std::type_identity<void>>::type>;
  if constexpr (!std::is_invocable_v<Make&>) {
    return FolderStoreTest<Make>::maker(make);  // needs #include "adapters/folder/gtest.h"
  } else if constexpr (std::is_convertible_v<Made, std::unique_ptr<ObjectStore>>) {
    return [make]() mutable -> Result<std::unique_ptr<Backend>> {
      return std::unique_ptr<Backend>(
          std::make_unique<ObjectLog>(std::unique_ptr<ObjectStore>(make()), ObjectLogOptions{}));
    };
  } else if constexpr (std::is_convertible_v<Made, std::unique_ptr<KeyValueStore>>) {
    return [make, execution]() mutable -> Result<std::unique_ptr<Backend>> {
      return std::unique_ptr<Backend>(std::make_unique<KeyValueBackend>(
          std::unique_ptr<KeyValueStore>(make()), KeyValueOptions{.execution = execution}));
    };
  } else if constexpr (std::is_convertible_v<Made, std::unique_ptr<Backend>>) {
    return [make]() mutable -> Result<std::unique_ptr<Backend>> {
      return std::unique_ptr<Backend>(make());
    };
  } else {
    return make;
  }
}

/// Fuzzes a backend for a test.
///
/// Before each run the command that makes it again is written to `<out>/<name>.running`, which goes
/// when the last run is over: whoever finds it knows with which seed the process died. A run that
/// hangs ends the process (see Watchdog). `say` is handed what a person should see meanwhile, in
/// lines.
[[nodiscard]] BackendTestResult test_backend(const BackendMaker& make,
                                             const BackendTestOptions& options,
                                             const BackendTestName& name,
                                             const std::function<void(const std::string&)>& say);

/// Runs what lies in the artifact `folder`, which the test `name` has saved. A run that does not
/// break again is no failure here.
[[nodiscard]] BackendTestResult replay_saved_run(const std::string& folder,
                                                 const BackendMaker& make,
                                                 const BackendTestOptions& options,
                                                 const BackendTestName& name);

/// The path of the running program, as a word of a POSIX shell.
[[nodiscard]] std::string program_word();
/// The shell command that runs one test of this program, with the user's own arguments.
[[nodiscard]] std::string test_command(const std::string& test);
/// The same for a second process, which begins in the directory `start`.
[[nodiscard]] std::string child_test_command(const std::string& test, const std::string& start);
/// Ends a process that was started by that command for another test than `test`.
void refuse_other_test(const std::string& test);

}  // namespace causalcheck
