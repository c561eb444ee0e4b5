#pragma once

#include "checker/declaration.h"
#include "harness/store/offers_api.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// Whether unsynced data outlive the store's process in a run of `plan`, as they do on Linux.
///
/// A recovery may then show a write that had no response, and a power loss take it back. Only
/// `linearizable` forbids that, but only the model of a map can allow it. For any other check, a
/// kill has to make the data durable, unless nothing is read before the power loss.
///
/// `api` is null unless the store is a table. It has been reset for the run.
[[nodiscard]] bool can_keep_page_cache(const Plan& plan, const OffersApi* api,
                                       const Declaration& declared);

}  // namespace causalcheck
