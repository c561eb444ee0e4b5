#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "harness/campaign/campaign.h"

namespace causalcheck::cli {

/// What a campaign came to as the members of one JSON object (docs/spec/json.md): the shape of
/// `check --json`, summed over runs, with seeds, artifacts and the commands that run them again.
nlohmann::ordered_json campaign_members(const CampaignOptions& options,
                                        const CampaignResult& result, const std::string& command);

/// That object, as `fuzz --json` prints it. Ends with a newline.
std::string campaign_to_json(const CampaignOptions& options, const CampaignResult& result,
                             const std::string& command);

/// What there is to print as JSON when no campaign could be made on `backend`: the same shape with
/// verdict "unknown" and the error. Ends with a newline.
std::string failure_to_json(const std::string& backend, const std::string& text);

}  // namespace causalcheck::cli
