#pragma once

#include <optional>
#include <string>

#include "checker/verdict.h"
#include "harness/cli/options/foreign_input.h"
#include "harness/cli/options/judging_options.h"

namespace causalcheck::cli {

/// A history file, checked as the command line asks.
struct CheckedFile {
  /// Of a history of ours.
  HistoryFile own{};
  Report report{};
  /// Of a history of another tool.
  std::optional<foreign::ForeignHistory> foreign{};
  keys::KeyedReport keyed{};

  [[nodiscard]] Verdict verdict() const { return foreign ? keyed.verdict : report.verdict; }
};

/// Reads and checks the history at `path`, for `check`, `explain` and `report`. A guarantee that
/// was named and could not be checked makes the verdict unknown, unless another one breaks.
/// Errors: the file cannot be read, a word is not known, or a flag cannot apply to the file.
[[nodiscard]] Attempt<CheckedFile> check_file(const std::string& path, const JudgingWords& words,
                                              const ForeignWords& foreign_words);

/// The refusal of `flag` for the history of another tool at `path`.
[[nodiscard]] Refusal only_for_our_histories(std::string_view flag, const std::string& path);

}  // namespace causalcheck::cli
