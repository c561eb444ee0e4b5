#pragma once

#include <nlohmann/json_fwd.hpp>

#include "harness/campaign/shards/campaign_record.h"

namespace causalcheck {

/// The field "state" of a record file: an object with one named field for each member.
[[nodiscard]] nlohmann::json record_state(const CampaignRecord& record);

/// Reads that field. A field that is absent keeps its default, and an unknown one is ignored. In
/// version 1 it is a flat list of the members' values. Errors: the first value that does not fit.
[[nodiscard]] Attempt<CampaignRecord> record_of_state(const nlohmann::json& state);

}  // namespace causalcheck
