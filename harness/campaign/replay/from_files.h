#pragma once

#include <string>
#include <string_view>

#include "harness/campaign/replay/afresh.h"

namespace causalcheck {

/// Reads the artifact in `folder` as `causalcheck replay` does, and replays it on a new backend.
/// If `folder` is empty, it reads the bytes that `history`, or without one `plan`, would be saved
/// as. `kind` is the fingerprint of the violation. Errors: the files do not read; no backend
/// starts.
[[nodiscard]] Attempt<FreshReplays> replay_from_files(const CampaignOptions& options,
                                                      const std::string& folder, const Plan& plan,
                                                      const HistoryFile* history,
                                                      std::string_view kind);

}  // namespace causalcheck
