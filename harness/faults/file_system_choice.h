#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "harness/backend.h"
#include "harness/store/file_system.h"
#include "harness/support/refusal.h"

namespace causalcheck {

/// The model that `word` names, for a campaign with these faults.
/// Errors: it names none, or it would have no effect on this campaign.
[[nodiscard]] Attempt<FileSystem> choose_file_system(std::string_view word,
                                                     const std::vector<std::string>& faults,
                                                     Backend& backend);

}  // namespace causalcheck
