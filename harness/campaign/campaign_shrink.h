#pragma once

#include <string>

#include "harness/backend.h"
#include "harness/campaign/campaign.h"

namespace causalcheck {

/// Where the shrunk run of the artifact at `folder` has its own: a folder in it.
[[nodiscard]] std::string shrunk_folder_of(const std::string& folder);

/// Shrinks the run behind each violation in `result.found`, on `backend`, one after another and
/// each with the whole budget of `options.shrink`, which must be there. Where `backend` is null,
/// each is searched for on one made anew, and what was found is tried on another. One that needs
/// other runs before it is left as it is. Those that have a folder get a folder "shrunk" in it: the
/// plan from time to time while the search goes on, and everything at the end, with how often it
/// failed when it was made again; nothing when it did not fail in the same way again. What cannot
/// be written, or does not fail again, is added to `result.problems`.
void shrink_found(const CampaignOptions& options, Backend* backend, CampaignResult& result);
inline void shrink_found(const CampaignOptions& options, Backend& backend, CampaignResult& result) {
  shrink_found(options, &backend, result);
}

}  // namespace causalcheck
