#pragma once

#include <memory>

#include "harness/campaign/subject.h"

namespace causalcheck {

/// The seeded runs on CampaignOptions::make_backend. If that backend TakesTurns, they are shared
/// between it and the same store in turns (docs/threads.md).
[[nodiscard]] std::shared_ptr<Subject> make_seeded_subject();

/// A worker of BackendSubject without a guide. `options` outlives it. Defined beside that class.
[[nodiscard]] std::unique_ptr<Worker> make_seeded_worker(const CampaignOptions& options,
                                                         std::unique_ptr<Backend> backend);

}  // namespace causalcheck
