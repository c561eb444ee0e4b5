#pragma once

#include <cstdint>

#include "adapters/protocols/sites/site_settings.h"
#include "harness/store/backend_url.h"
#include "harness/support/result.h"

namespace causalcheck {

/// How a COPS store behaves.
struct CopsSettings {
  SiteSettings sites{};
  std::uint32_t nodes = 2;  // of each datacentre; each holds the keys of its number
  Time local_low{};         // that a request or an answer takes inside a datacentre
  Time local_high{};        // at most
  Time stagger{};           // by which the last request of a read of several keys is late
};

/// The settings in `url`, which takes no address. Errors: kRejected, with all that is wrong.
[[nodiscard]] Result<CopsSettings> read_cops_settings(const BackendUrl& url);

}  // namespace causalcheck
