#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "harness/campaign/named_test.h"

namespace causalcheck {

inline constexpr const char* kKeptFailures = "causalcheck-corpus";
inline constexpr const char* kDefaultTestOut = "causalcheck-out";
/// In the environment of a test's plans: the words of NamedTest::build.
inline constexpr const char* kBuildVariable = "CAUSALCHECK_BUILD";

/// The name of the folder with the failures of a test. One that had to be changed ends with a hash.
[[nodiscard]] std::string test_folder_name(const std::string& test_name);

/// Where the files of a test lie, wherever its runner was started. Kept failures lie in the test's
/// package. Output lies at the top of its module or workspace, where CI looks for it. Paths are
/// relative to the current directory, unless a method says otherwise.
class TestPlaces {
 public:
  explicit TestPlaces(const NamedTest& test);

  [[nodiscard]] std::string package() const;
  [[nodiscard]] std::string corpus() const;
  /// The folder with the test's kept failures.
  [[nodiscard]] std::string kept_folder() const;
  /// The default output folder, and the package's part of it.
  [[nodiscard]] std::string top_out() const;
  [[nodiscard]] std::string out() const;

  /// `path` for CAUSALCHECK_REPLAY, and the reverse. That form works in any directory and checkout.
  [[nodiscard]] std::string portable(const std::string& path) const;
  [[nodiscard]] std::string resolved(const std::string& path) const;
  /// `path` as seen from the user's shell. `go test` and `cargo test` run in another directory.
  [[nodiscard]] std::string for_shell(const std::string& path, const std::string& language) const;

 private:
  std::string name_;
  std::filesystem::path current_{};
  std::filesystem::path package_{};
  std::filesystem::path top_{};
};

/// Records that the test runs its kept failures, and tells `outcome` of those that no test has run.
void record_kept_run(const NamedTest& test, const std::string& language, TestOutcome& outcome);

}  // namespace causalcheck
