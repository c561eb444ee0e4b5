#pragma once

#include <gtest/gtest-spi.h>

#include "adapters/folder/table_process.h"

// What the test of a store does inside GoogleTest, in its first process and in a child.

namespace causalcheck {

/// While it lives, assertions and skips of all threads go to harness/store/table/user_code.h, and
/// not into the result of the test.
class AssertionRelay final : public ::testing::ScopedFakeTestPartResultReporter {
 public:
  AssertionRelay() : ScopedFakeTestPartResultReporter(INTERCEPT_ALL_THREADS, nullptr) {}
  void ReportTestPartResult(const ::testing::TestPartResult& result) override;
};

/// Counts the stores of the running test, from 1.
[[nodiscard]] int next_store_number();

/// In a child: serves the store until the parent ends it, or passes over one that comes earlier in
/// the test. At a later one it leaves the test's body.
void reach_store_in_child(const MakeApiTable& make, const TableProcess& process);
[[nodiscard]] bool has_served_store();

/// Unwinds the body of the running test without failing it. TearDown then runs.
[[noreturn]] void leave_test_body();

/// Runs the tests that have not begun in a new process, and then exits with 1.
[[noreturn]] void continue_in_new_process();

}  // namespace causalcheck
