#pragma once

#include <string>
#include <vector>

#include "harness/formats/history/history_file.h"
#include "harness/support/refusal.h"

namespace causalcheck::cli {

/// A recorded run on the disk.
struct RunFile {
  std::string path{};  // of its history
  std::string name{};  // "as recorded"
};

/// The runs behind `path`, the one to look at first in front. A history file, or "-", is one run;
/// an artifact folder has the one that was recorded and, where it was shrunk, that one too: in
/// front if it fails reliably. Whether the files are there is for their reader to find out.
[[nodiscard]] std::vector<RunFile> run_files(const std::string& path);

/// The history of `path`: itself, or of an artifact folder the one that was recorded.
[[nodiscard]] std::string recorded_history(const std::string& path);

/// Says on standard error what was not understood in the history at `path`.
void tell_doubts(const History& history, const std::string& path);

/// causalcheck::read_history, and `tell_doubts`: how commands read a history.
[[nodiscard]] Attempt<HistoryFile> read_history(const std::string& path);

}  // namespace causalcheck::cli
