#pragma once

#include "checker/model/table_offer.h"
#include "harness/campaign/campaign.h"

namespace causalcheck {

/// Lists the methods and options of `offer` with a count of 0, so that those which no run decides
/// can be named.
void add_offer(const TableOffer& offer, Coverage& coverage);

/// What `backend` offers, what its host ignores of that, and which gaps the user accepts.
[[nodiscard]] Coverage offered_by(Backend& backend, const CampaignOptions& options);

}  // namespace causalcheck
