#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "checker/verdict.h"

namespace causalcheck {

/// How one guarantee came out in one history.
struct CheckRow {
  std::string id{};
  Answer answer = Answer::kNotApplicable;
  bool decides = true;       // a violation of it decides the verdict
  std::string why{};         // of kNotApplicable
  std::uint64_t judged = 0;  // checks that could have failed
};

/// One violation in a history.
struct CheckFinding {
  std::string guarantee{};
  std::string fingerprint{};  // equal for violations of the same kind
  std::string sentence{};
};

/// The result of checking one history, whichever checker did it: logs, keys or documents.
struct CheckResult {
  Verdict verdict = Verdict::kUnknown;
  std::string why{};  // of kUnknown
  std::vector<CheckRow> rows{};
  std::vector<CheckFinding> findings{};  // the cause first
};

}  // namespace causalcheck
