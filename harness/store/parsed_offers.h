#pragma once

#include "checker/model/table_offer.h"
#include "harness/store/offers_api.h"

// The offers of a backend, which keeps them parsed. Thread-safe.

namespace causalcheck {

/// With default options. It has no verbs if `api` is null.
[[nodiscard]] TableOffer offer_of(const OffersApi* api);
[[nodiscard]] TableOffer offer_of_last_run(const OffersApi& api);

}  // namespace causalcheck
