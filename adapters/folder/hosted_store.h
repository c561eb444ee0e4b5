#pragma once

#include <optional>

#include "adapters/folder/spare_process.h"
#include "adapters/folder/store_test.h"
#include "harness/testing/gtest.h"
#include "harness/testing/named_backend_test.h"

namespace causalcheck {

/// The store of the running test. It runs in a child if its options ask for that, or if it has
/// crashed in this process.
class HostedStore {
 public:
  /// In a child it serves the store, and `test` is then of no use. `file` and `line` are the
  /// test's.
  HostedStore(const MakeApiTable& make, const StoreOptions& options, const char* file, int line);

  /// Errors: options that do not go together.
  [[nodiscard]] const Attempt<NamedBackendTest>& test() const { return test_; }

  /// Runs the saved failures, and then `explore` or else new seeds. Reports to GoogleTest.
  void expect_holds(const Explore& explore = {});

  /// Reports what has gone wrong without `expect_holds`, or after it. The backends have ended.
  void report_rest();

 private:
  /// A failure that is not that of a run. Empty if there is none.
  [[nodiscard]] std::string take_other_failure();
  void fail_with(const std::string& text);

  const char* file_;
  int line_;
  std::optional<SpareProcess> spare_{};
  Attempt<NamedBackendTest> test_{};
  bool has_failed_ = false;
  bool is_crash_known_ = false;
};

}  // namespace causalcheck
