// The main of every test program. With the name of a source file it runs the tests that stand
// there, as ctest does: `run_tests cascade_test.cc`. Everything else GoogleTest understands.
#include <fnmatch.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <iostream>
#include <sstream>
#include <string>
#include <string_view>

namespace {

/// scripts/test sets CAUSALCHECK_CASES to globs with colons between them. One with `!` is an
/// exception to those before it. A leading minus chooses all other cases.
bool is_chosen(const std::string& name) {
  const char* const given = std::getenv("CAUSALCHECK_CASES");
  if (given == nullptr || *given == '\0') return true;
  const bool excludes = *given == '-';
  std::istringstream patterns(excludes ? given + 1 : given);
  bool matches = false;
  for (std::string pattern; std::getline(patterns, pattern, ':');) {
    const bool is_exception = pattern.starts_with('!');
    if (::fnmatch(&pattern[is_exception ? 1 : 0], name.c_str(), 0) == 0) matches = !is_exception;
  }
  return matches != excludes;
}

/// The chosen tests whose source file is called `file`, as GoogleTest's filter names them.
std::string tests_of(std::string_view file) {
  const std::string entry(file.substr(0, file.rfind('.') + 1));
  std::string filter;
  const testing::UnitTest& all = *testing::UnitTest::GetInstance();
  for (int s = 0; s < all.total_test_suite_count(); ++s) {
    const testing::TestSuite& suite = *all.GetTestSuite(s);
    for (int t = 0; t < suite.total_test_count(); ++t) {
      const testing::TestInfo& test = *suite.GetTestInfo(t);
      const std::string_view path = test.file();
      if (!path.ends_with(file) || !path.substr(0, path.size() - file.size()).ends_with('/')) {
        continue;
      }
      const std::string name = std::string(suite.name()) + "." + test.name();
      if (is_chosen(entry + name)) filter += (filter.empty() ? "" : ":") + name;
    }
  }
  return filter;
}

/// Prints why a test was skipped, on a line that scripts/test collects.
class SkipPrinter final : public testing::EmptyTestEventListener {
  void OnTestPartResult(const testing::TestPartResult& result) override {
    if (result.skipped()) std::cout << "NOT RUN: " << result.message() << '\n';
  }
};

}  // namespace

int main(int argc, char** argv) {
  testing::InitGoogleMock(&argc, argv);
  testing::UnitTest::GetInstance()->listeners().Append(new SkipPrinter);  // GoogleTest owns it
  if (argc > 1) {
    const std::string filter = tests_of(argv[1]);
    if (filter.empty()) {
      std::cerr << argv[1] << ": no test of this program stands in a file of that name\n";
      return 2;
    }
    testing::GTEST_FLAG(filter) = filter;
  }
  return RUN_ALL_TESTS();
}
