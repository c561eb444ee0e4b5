#pragma once

#include <functional>
#include <string>
#include <vector>

#include "harness/campaign/artifacts.h"
#include "harness/support/files/file_descriptor.h"
#include "harness/support/refusal.h"

namespace causalcheck {

/// A run that was saved in a folder of its own.
struct SavedRun {
  std::string folder{};
  /// What could not be written beside plan and history, and why.
  std::vector<std::string> problems{};
  /// As long as it is open nobody else saves a run there.
  FileDescriptor lock{};
};

/// Saves a run as `<out>/<name>`. The folder appears whole: it is written beside that place under
/// another name, and renamed.
///
/// Where another run has the name, or somebody is at work on it, the first that is free of
/// `<name>-2`, `<name>-3`, ... is taken. Where the same run is already, with the same bytes of plan
/// and history, what tells of it is written anew, and files of others stay. `make` gives the files,
/// which name the folder; `add` writes more into the folder that it is told, and says what it could
/// not.
///
/// Errors: plan or history cannot be written; nothing is left then.
[[nodiscard]] Attempt<SavedRun> save_run(
    const std::string& out, const std::string& name,
    const std::function<Artifact(const std::string& folder)>& make,
    const std::function<std::vector<std::string>(const std::string& folder)>& add);

}  // namespace causalcheck
