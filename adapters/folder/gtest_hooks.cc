#include "adapters/folder/gtest_hooks.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string>

#include "adapters/folder/diagnostics.h"
#include "adapters/support/servers/child_process.h"
#include "harness/store/table/user_code.h"
#include "harness/store/takes_turns.h"
#include "harness/testing/backend_test.h"
#include "harness/testing/test_program.h"

namespace causalcheck {
namespace {

const char* file_of_part(const ::testing::TestPartResult& part) {
  return part.file_name() == nullptr ? "an unknown file" : part.file_name();
}

struct StoreTestListener final : ::testing::EmptyTestEventListener {
  void OnTestStart(const ::testing::TestInfo&) override { stores = 0; }

  // The parent shows the end of a child's standard error, and drops its standard output.
  void OnTestPartResult(const ::testing::TestPartResult& part) override {
    if (store_of_child() == 0) return;
    if (part.failed())
      fmt::print(stderr, "{}:{}: {}\n", file_of_part(part), part.line_number(), part.summary());
    if (part.skipped()) skip = part.summary();
  }

  void OnTestProgramEnd(const ::testing::UnitTest& all) override {
    if (skip && !has_served && all.Passed()) skip_as_child(*skip);
    if (!has_taken_turns) return;
    // The store's threads get no more turns, so a static destructor could wait for them for ever.
    write_last_coverage();
    std::fflush(nullptr);
    ::_exit(all.Passed() ? EXIT_SUCCESS : EXIT_FAILURE);
  }

  int stores = 0;
  bool has_served = false;
  bool has_taken_turns = false;
  std::optional<std::string> skip{};
  /// Assertions about a store that the child has passed over say nothing.
  std::optional<AssertionRelay> after_earlier_store{};
};

// It has to be there before SetUp. GoogleTest owns it.
StoreTestListener* const store_test_listener = []() noexcept {
  auto listener = std::make_unique<StoreTestListener>();
  ::testing::UnitTest::GetInstance()->listeners().Append(listener.get());
  return listener.release();
}();

}  // namespace

void AssertionRelay::ReportTestPartResult(const ::testing::TestPartResult& result) {
  if (result.skipped()) note_skip(result.summary());
  if (result.failed())
    note_failed_assertion(file_of_part(result), result.line_number(), result.summary());
}

int next_store_number() { return ++store_test_listener->stores; }

bool has_served_store() { return store_test_listener->has_served; }

void reach_store_in_child(const MakeApiTable& make, const TableProcess& process) {
  StoreTestListener& state = *store_test_listener;
  if (state.has_served) leave_test_body();
  const ::testing::TestInfo& test = *::testing::UnitTest::GetInstance()->current_test_info();
  refuse_other_test(fmt::format("{}.{}", test.test_suite_name(), test.name()));
  state.after_earlier_store.reset();
  if (process.number < store_of_child()) {
    state.after_earlier_store.emplace();
    return;
  }
  static_cast<void>(take_assertion_log());
  state.has_served = true;
  state.has_taken_turns = process.threads != kPlainThreads;
  {
    const AssertionRelay relay;
    serve_as_child(make, process);
  }
  if (const AssertionLog log = take_assertion_log(); log.unreported) {
    ADD_FAILURE_AT(test.file(), test.line()) << *log.unreported;
  }
}

// GoogleTest takes this exception for a result that has been reported already.
void leave_test_body() {
  throw ::testing::AssertionException({::testing::TestPartResult::kSuccess, nullptr, 0, ""});
}

void continue_in_new_process() {
  const ::testing::UnitTest& all = *::testing::UnitTest::GetInstance();
  std::string later;
  bool is_later = false;
  for (int i = 0; i < all.total_test_suite_count(); ++i) {
    const ::testing::TestSuite& suite = *all.GetTestSuite(i);
    for (int k = 0; k < suite.total_test_count(); ++k) {
      const ::testing::TestInfo* const test = suite.GetTestInfo(k);
      if (is_later && test->should_run())
        later += filter_for_test(fmt::format("{}.{}", suite.name(), test->name())) + ':';
      is_later = is_later || test == all.current_test_info();
    }
  }
  const std::string rest =
      later.empty() ? ""
                    : fmt::format("{}{}; ", kUnsetGoogleTestVariables,
                                  filtered_tests_command(later, all.original_working_dir()));
  const std::string script = fmt::format(
      "{}echo '[  FAILED  ] {}.{}, whose crash ended the other threads of its process'; exit 1",
      rest, all.current_test_suite()->name(), all.current_test_info()->name());
  std::fflush(nullptr);
  // Not exec, because the crashed process waits for a descriptor that exec would close.
  const Result<std::unique_ptr<ChildProcess>> shell = ChildProcess::start(
      {"/bin/sh", "-c", script}, {.output = kSameAsOurs, .errors = kSameAsOurs});
  if (shell) (*shell)->wait();
  if (!shell)
    fmt::print(stderr, "causalcheck: the later tests did not run: {}\n", shell.error().text);
  ::_exit(EXIT_FAILURE);
}

}  // namespace causalcheck
