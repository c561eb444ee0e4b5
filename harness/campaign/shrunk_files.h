#pragma once

#include <optional>
#include <string_view>

#include "harness/campaign/campaign.h"
#include "harness/shrink/shrink.h"

// The files of a failure that change once it is shrunk.
namespace causalcheck {

/// The report of `history`, the recorded run. A failure from a checkpoint is checked again for it.
[[nodiscard]] Report recorded_report(const CampaignOptions& options, const FoundViolation& found,
                                     const History& history);

/// The recorded run's page once more, with what it was shrunk to: opening with that, if it fails
/// reliably. `kept` is that run, if it is still in memory. Errors: of reading and writing files.
[[nodiscard]] Attempt<void> show_both(const CampaignOptions& options, const FoundViolation& found,
                                      std::optional<HistoryFile> kept, const ShrinkResult& shrunk,
                                      std::string_view commands);

/// Writes the files that tell of the shrunk run in `found.shrunk_folder`, which has its artifact.
[[nodiscard]] Attempt<void> describe_shrunk(const CampaignOptions& options,
                                            const FoundViolation& found);

}  // namespace causalcheck
