#pragma once

#include <memory>

#include "harness/campaign/subject.h"

namespace causalcheck {

/// The seeded runs on CampaignOptions::make_backend. If that backend TakesTurns, they are shared
/// between it and the same store in turns (docs/reference/simulation.md).
[[nodiscard]] std::shared_ptr<Subject> make_seeded_subject();

}  // namespace causalcheck
