#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdio>
#include <string>
#include <vector>

#include "harness/doctor/doctor.h"
#include "harness/report/annotation.h"
#include "harness/testing/backend_test.h"

// Backends as tests of a GoogleTest program. Link causalcheck::gtest, of the package's component
// `gtest`.

namespace causalcheck::testing_detail {

/// The test that is running.
inline BackendTestName current_test() {
  const ::testing::TestInfo* info = ::testing::UnitTest::GetInstance()->current_test_info();
  BackendTestName name;
  name.name = std::string(info->test_suite_name()) + "." + info->name();
  name.command = test_command(name.name);
  return name;
}

/// The working directory at the start of the program.
inline std::string start_directory() {
  return ::testing::UnitTest::GetInstance()->original_working_dir();
}

inline void say(const std::string& text) {
  std::printf("%s\n", without_ci_commands(text).c_str());
  std::fflush(stdout);
}

/// The text goes into the failure itself, so that it is in GoogleTest's XML as well.
inline void report(const BackendTestResult& result, const BackendTestName& name, const char* file,
                   int line) {
  ::testing::Test::RecordProperty("causalcheck_runs", std::to_string(result.runs));
  ::testing::Test::RecordProperty("causalcheck_again", result.command);
  for (const std::string& failure : result.failures) {
    ADD_FAILURE_AT(file, line) << without_ci_commands(failure);
    if (!in_github_actions()) continue;
    std::fputs(annotation(AnnotationLevel::kError, name.name, failure, {file, line}).c_str(),
               stdout);
  }
}

inline void expect_holds(const BackendMaker& make, const BackendTestOptions& options,
                         const char* file, int line, const ServedStore& served = {}) {
  BackendTestName name = current_test();
  name.served = served;
  name.served.test = name.name;
  report(test_backend(make, options, name, &say), name, file, line);
}

template <class Make>
void expect_holds_of(Make make, const BackendTestOptions& options, const char* file, int line,
                     ServedStore served = {}) {
  if constexpr (!std::is_invocable_v<Make&>) {
    served.given = std::is_invocable_v<Make&, const std::string&> ? "folder" : "api";
  } else if constexpr (std::is_invocable_r_v<std::unique_ptr<KeyValueStore>, Make&>) {
    served.given = "function";
  }
  expect_holds(backend_maker(make, options.execution.value_or(Execution::kDeterministic)), options,
               file, line, served);
}

/// The conformance kit; each check that fails is a failure, and the one to mend first is the first.
inline void expect_conforms(const BackendMaker& make, const char* file, int line) {
  std::vector<const DoctorCheck*> failed;
  std::vector<std::string> texts;
  for (const DoctorCheck& check : doctor_checks()) {
    const CheckResult result = run_check(check, make);
    if (result.outcome != CheckOutcome::kFailed) continue;
    failed.push_back(&check);
    texts.push_back(std::string(check.name) + "\nexpected: " + result.expected +
                    "\ncame:     " + result.came + "\nusually:  " + result.cause +
                    (result.add.empty() ? "" : "\nadd:      " + result.add));
    if (result.broke_down) break;  // the others would only say the same
  }
  if (failed.empty()) return;
  const std::size_t first = first_to_mend(failed);
  const auto root = texts.begin() + static_cast<std::ptrdiff_t>(first);
  std::rotate(texts.begin(), root, root + 1);
  if (texts.size() > 1) texts[0] += "\nFix this one first: it may be the cause of the others.";
  for (const std::string& text : texts) ADD_FAILURE_AT(file, line) << without_ci_commands(text);
}

}  // namespace causalcheck::testing_detail

namespace causalcheck {

/// Fails the running test if the run in the artifact `folder` breaks again. `test`, `make` and
/// `options` are those of the CAUSALCHECK_TEST that saved it.
template <class Make>
void expect_replay_holds(const std::string& folder, const std::string& test, Make make,
                         const BackendTestOptions& options) {
  const BackendMaker maker =
      backend_maker(make, options.execution.value_or(Execution::kDeterministic));
  const BackendTestResult result = replay_saved_run(folder, maker, options, {test});
  for (const std::string& failure : result.failures) ADD_FAILURE() << without_ci_commands(failure);
}

}  // namespace causalcheck

/// A test that fuzzes a backend and fails when a guarantee it claims breaks, or when the runs say
/// nothing.
///
///     CAUSALCHECK_TEST(MyBackend, Holds, make_my_backend, {});
///
/// `make_backend` is anything that causalcheck::backend_maker takes; what follows it initialises
/// BackendTestOptions, which says how the environment sets seed, runs and time. Works with filters,
/// sharding and `ctest -j`: each test has its own artifacts, named after it.
#define CAUSALCHECK_TEST(suite, name, make_backend, ...)                            \
  TEST(suite, name) {                                                               \
    ::causalcheck::testing_detail::expect_holds_of(                                 \
        make_backend, __VA_ARGS__, __FILE__, __LINE__,                              \
        {.language = "c++", .maker = #make_backend, .test_options = #__VA_ARGS__}); \
  }                                                                                 \
  static_assert(true, "a semicolon follows")

/// A test that examines a backend check by check, as `causalcheck doctor` does. To be made to pass
/// before the first CAUSALCHECK_TEST.
///
///     CAUSALCHECK_CONFORMANCE(MyBackend, Conforms, make_my_backend);
#define CAUSALCHECK_CONFORMANCE(suite, name, make_backend)                                     \
  TEST(suite, name) {                                                                          \
    ::causalcheck::testing_detail::expect_conforms(::causalcheck::backend_maker(make_backend), \
                                                   __FILE__, __LINE__);                        \
  }                                                                                            \
  static_assert(true, "a semicolon follows")
