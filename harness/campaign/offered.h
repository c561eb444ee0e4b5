#pragma once

#include "checker/model/table_offer.h"
#include "harness/campaign/campaign.h"

namespace causalcheck {

/// What `backend` offers, what its host ignores of that, and which gaps the user accepts.
[[nodiscard]] Coverage offered_by(Backend& backend, const CampaignOptions& options);

}  // namespace causalcheck
