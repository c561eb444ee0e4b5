#include "adapters/folder/store_test.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include "adapters/folder/gtest.h"
#include "adapters/folder/hosted_store.h"
#include "adapters/folder/table_process.h"
#include "adapters/folder/thread_library.h"
#include "harness/run/fresh_name.h"
#include "harness/store/takes_turns.h"
#include "harness/support/text/shell_word.h"
#include "harness/testing/named_backend_test.h"
#include "harness/workload/table/store_access.h"

namespace causalcheck {
namespace {

constexpr std::chrono::seconds kStoreTestTime{10};

Attempt<void> validate_store_options(const StoreOptions& options) {
  if (options.runs == 0U) return Refusal::because(".runs has to be 1 or more");
  for (const std::string& fault : names_of(kFaultsOfFolder)) {
    if (options.folder || options.faults.words.find(fault) == std::string::npos) continue;
    return Refusal::because(
        "the fault " + fault +
        " needs .folder = true, and a store that keeps its data in env.folder()");
  }
  if (options.every_interleaving && !options.simulate) {
    return Refusal::because(".every_interleaving needs .simulate = true");
  }
  if (!options.simulate) return {};
  if (!options.folder && !options.disposable && !is_disposable_by_flag()) {
    return Refusal::because(
        ".simulate needs .folder or .disposable, since each run ends by killing the store");
  }
  return {};
}

/// The value of kThreadsVariable. The user's own takes precedence over the options.
std::string threads_for(const StoreOptions& options) {
  const char* const given = std::getenv(kThreadsVariable);
  if (given != nullptr && *given != '\0' && (options.folder || options.simulate)) return given;
  if (options.every_interleaving) return kThreadsInSearch;
  return options.simulate ? kThreadsInTurns : kPlainThreads;
}

BackendTestOptions backend_options_of(const StoreOptions& options) {
  BackendTestOptions made{
      .clients = options.clients,
      .events = options.events,
      .seed = options.every_interleaving ? 1 : options.seed.value_or(fresh_seed()),
      .runs = options.runs.value_or(0),
      .time = options.time,
      .faults = options.faults.words,
      .shrink_time = options.shrink_time,
      .every_interleaving = options.every_interleaving,
      .limits = options.limits,
      .file_system = options.file_system};
  if (!options.time && !options.runs) made.time = kStoreTestTime;
  made.settings.named = options.claims;
  for (const Guarantee id : all_guarantees()) {
    if (!options.claims.contains(id)) continue;
    made.settings.level_at_least = std::max(made.settings.level_at_least, level_of(id));
  }
  return made;
}

/// The running test, with a command that still works after the project has moved.
BackendTestName movable_test() {
  BackendTestName name = testing_detail::current_test();
  std::error_code error;
  const std::string program = std::filesystem::relative("/proc/self/exe", error).string();
  if (!error && !program.empty()) {
    name.command = shell_word(program.starts_with("../") ? program : "./" + program) +
                   " --gtest_filter=" + name.name;
  }
  return name;
}

/// A child would serve the first store of its test, whichever one the parent means.
bool is_second_child_of_test() {
  constexpr std::string_view kProperty = "causalcheck_process";
  const auto& result = *::testing::UnitTest::GetInstance()->current_test_info()->result();
  for (int i = 0; i < result.test_property_count(); ++i) {
    if (result.GetTestProperty(i).key() == kProperty) return true;
  }
  ::testing::Test::RecordProperty(std::string(kProperty), "child");
  return false;
}

}  // namespace

FaultList::FaultList(std::initializer_list<FaultKind> kinds)
    : words(kinds.size() == 0 ? "none"
                              : fmt::format("{}", fmt::join(names_of(FaultSet(kinds)), ","))) {}

Attempt<HostedStore> host_store(const MakeApiTable& make, const StoreOptions& options) {
  if (const Attempt<void> valid = validate_store_options(options); !valid) return valid.error();
  const MakeApiTable declared = [make, is_disposable = options.disposable](ApiEnvironment& env) {
    ApiTable table = make(env);
    table.disposable = table.disposable || is_disposable;
    return table;
  };
  HostedStore store{.options = backend_options_of(options)};
  const TableProcess process{options.folder, options.detects_corruption, options.claims,
                             threads_for(options)};
  const bool takes_turns = process.threads != kPlainThreads;
  if (!options.folder && !takes_turns) {
    store.make = [declared, claims = options.claims] { return make_api_backend(declared, claims); };
    return store;
  }
  if (takes_turns && thread_library() == nullptr) {
    return Refusal::because(
        ".simulate needs a program that links causalcheck::threads. Under a thread or memory "
        "sanitizer, set CAUSALCHECK_THREADS=plain");
  }
  if (is_second_child_of_test()) {
    return Refusal::because("a test can have only one store with .folder or .simulate; split it");
  }
  if (takes_turns) store.environment[kThreadsVariable] = process.threads;
  store.make = table_process_maker(declared, process, testing_detail::child_command());
  return store;
}

void expect_store_holds(const MakeApiTable& make, const StoreOptions& options, const char* file,
                        int line) {
  const BackendTestName name = movable_test();
  const Attempt<HostedStore> store = host_store(make, options);
  testing_detail::report(store ? test_named_backend(store->make, store->options, store->environment,
                                                    name, &testing_detail::say)
                               : BackendTestResult{{store.error().text}},
                         name, file, line);
}

}  // namespace causalcheck
