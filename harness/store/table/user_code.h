#pragma once

#include <functional>
#include <optional>
#include <stdexcept>
#include <string>

#include "checker/invocation.h"

// Calls the code of a C++ store, and turns its exceptions and the failed assertions of its test
// framework into replies. Everything here is thread-safe.

namespace causalcheck {

/// Thrown in place of a store whose making has skipped the test.
class TestSkipped : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

/// Runs `work`, and returns its first failed assertion or else its exception. An assertion on a
/// thread of the store's own counts for the next call that ends.
[[nodiscard]] std::optional<ApiReply> run_user_code(const std::function<void()>& work);

/// The same, but it lets exceptions pass. Throws TestSkipped.
[[nodiscard]] std::optional<ApiReply> run_user_setup(const std::function<void()>& work);

/// The text of the exception that is being handled, with its frames if `run_user_setup` has seen
/// it.
[[nodiscard]] std::string describe_setup_exception();

// The test framework calls these.
void note_failed_assertion(const std::string& file, int line, const std::string& message);
void note_skip(const std::string& reason);

/// Keeps `failure` for AssertionLog::unreported if it is an assertion.
void note_unreported(const ApiReply& failure);

/// Each text is that of the first such event.
struct AssertionLog {
  std::optional<std::string> failed{};
  std::optional<std::string> unreported{};  // no call of a run has it as its reply
  std::optional<std::string> skip{};
};
/// Returns the log, and clears it.
[[nodiscard]] AssertionLog take_assertion_log();

}  // namespace causalcheck
