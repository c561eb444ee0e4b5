#pragma once

#include <cstdint>

#include "adapters/protocols/network/link.h"
#include "checker/declaration.h"
#include "harness/store/adapter_kind.h"
#include "harness/store/backend_url.h"

namespace causalcheck {

/// The sites of a simulated store, and the links between them.
struct SiteSettings {
  std::uint32_t sites = 3;
  LinkSettings links{};
};

/// The settings that such a store lists beside those of its links.
inline constexpr SettingHelp kSitesSetting{"sites", "1..9",
                                           "number of sites; each client stays with one", "3"};
/// By default a few dozen scheduling steps, so that two messages often overtake each other.
inline constexpr SettingHelp kSiteDelaySetting{
    "delay", "LOW..HIGH", "latency between sites in microseconds", "0..60", "0..3600000000"};

/// What `reader` has of them and of the links.
[[nodiscard]] SiteSettings read_site_settings(SettingsReader& reader);

/// What a causal store of keys promises whose clients stay with their site: causal order over all
/// keys, and of two writes of a key the same newer one everywhere. Not when a write shows
/// elsewhere.
[[nodiscard]] Declaration causal_keys();

}  // namespace causalcheck
