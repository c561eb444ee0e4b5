#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "harness/campaign/saved_run.h"
#include "harness/sync/campaign.h"

/// Runs of sync engines as JSON and as folders.
namespace causalcheck::cli {

[[nodiscard]] nlohmann::ordered_json guarantees_json(const documents::Tallies& tallies);
[[nodiscard]] nlohmann::ordered_json violations_json(const documents::Run& run);
/// What --json prints of one run.
[[nodiscard]] nlohmann::ordered_json document_json(const documents::Run& run);

/// Saves `run`, which `command` made, in a folder of its own below `out`. Errors: as save_run.
[[nodiscard]] Attempt<SavedRun> save_document_run(const std::string& out, const documents::Run& run,
                                                  const std::string& command);

/// Adds `shrunk` to the `folder` of `recorded`, and to the page there.
/// Errors: whatever the system says, with the path.
[[nodiscard]] Attempt<void> save_shrunk_run(const std::string& folder,
                                            const documents::Run& recorded,
                                            const documents::Run& shrunk, const Replays& replays);

}  // namespace causalcheck::cli
