#pragma once

#include <string>
#include <vector>

// How the running test program was built and started.

namespace causalcheck {

/// As -fsanitize names them.
[[nodiscard]] std::vector<std::string> linked_sanitizers();

/// For NamedTest::build: the sanitizers, and the user's arguments with paths relative to `start`.
[[nodiscard]] std::vector<std::string> build_of_program(const std::string& start);

/// The command for one test, from the directory `start`. It still works after the project has
/// moved.
[[nodiscard]] std::string movable_test_command(const std::string& test, const std::string& start);

/// The name of a typed test may have characters that mean something else in a filter.
[[nodiscard]] std::string filter_for_test(std::string test);
/// As child_test_command, for all tests that match `filter`.
[[nodiscard]] std::string filtered_tests_command(const std::string& filter,
                                                 const std::string& start);

/// For NamedTest::root: the nearest directory with kept failures, from `start` or else from the
/// test's source `file` up to the top of the repository. Otherwise `start`.
[[nodiscard]] std::string root_of_test_program(const std::string& start, const std::string& file);

}  // namespace causalcheck
