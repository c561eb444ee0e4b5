#pragma once

#include <CLI/App.hpp>
#include <cstddef>
#include <optional>
#include <string>

#include "harness/formats/foreign/foreign_history.h"
#include "harness/formats/history/history_file.h"
#include "harness/report/keys/keyed_report.h"
#include "harness/support/refusal.h"

namespace causalcheck::cli {

/// What a person may say about a history of another tool, as words from the command line.
struct ForeignWords {
  std::string format{};
  std::string levels{};
  std::string versions{};
  std::string initial{};
  std::size_t search_steps = 0;  // 0: not given
};

/// Adds --format, --levels, --versions, --initial and --search-steps to `command`.
void add_foreign_options(CLI::App& command, ForeignWords& words);

/// What a file turned out to be.
struct AnyHistory {
  std::optional<foreign::ForeignHistory> foreign{};  // else `own` is filled
  HistoryFile own{};
};

/// Reads a history of ours, or of another tool when its content or --format says so. Errors: a word
/// that is not known, or a line that does not fit; both complete.
[[nodiscard]] Attempt<AnyHistory> read_any_history(const std::string& path,
                                                   const ForeignWords& words);

/// Judges what --levels names, or else all that the format lets us judge. `words` were understood
/// by read_any_history().
[[nodiscard]] keys::KeyedReport judge_foreign(const foreign::ForeignHistory& file,
                                              const ForeignWords& words);

}  // namespace causalcheck::cli
