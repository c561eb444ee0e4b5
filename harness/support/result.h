#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "checker/history.h"
#include "harness/support/text/expected.h"

namespace causalcheck {

/// What went wrong with an operation, as far as the caller can act on it. `outcome_of` is the one
/// table that says whether the operation may have happened.
enum class ErrorCode {
  kRejected,        // the backend refused it
  kUnavailable,     // never reached the backend
  kDeadline,        // no answer in time
  kConnectionLost,  // the connection died after the request may have left
  kUndecodable,     // an answer came and could not be understood
};

/// An expected failure: the code to act on and the text for people.
struct Error {
  /// What Result::error() answers where there is none.
  explicit Error() = default;
  explicit Error(ErrorCode c, std::string t, FatalEnd f = FatalEnd::kNone)
      : code(c), fatal(f), text(std::move(t)) {}
  ErrorCode code = ErrorCode::kConnectionLost;
  FatalEnd fatal = FatalEnd::kNone;
  std::string text{};
  std::shared_ptr<const ErrorFacts> facts{};  // if the user's code has raised it
};

/// kFail when the operation certainly left no trace in the backend, kInfo when it may have.
constexpr Outcome outcome_of(ErrorCode code) {
  switch (code) {
    case ErrorCode::kRejected:
    case ErrorCode::kUnavailable:
      return Outcome::kFail;
    case ErrorCode::kDeadline:
    case ErrorCode::kConnectionLost:
    case ErrorCode::kUndecodable:
      return Outcome::kInfo;
  }
  return Outcome::kInfo;  // anything unknown is info
}

std::string_view to_string(ErrorCode code);

/// A value or an Error. The alias cannot carry [[nodiscard]]: every function returning one does.
template <class T>
using Result = Expected<T, Error>;

}  // namespace causalcheck
