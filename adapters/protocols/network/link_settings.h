#pragma once

#include "adapters/protocols/network/link.h"
#include "harness/store/adapter_kind.h"
#include "harness/store/backend_url.h"

namespace causalcheck {

/// The settings of simulated links, as adapters list them. Up to 300 in 1000 each: together the
/// chances leave a link that lets something through.
inline constexpr SettingHelp kLossSetting{"loss", "0..300", "lost packets per 1000", "20"};
inline constexpr SettingHelp kDuplicateSetting{"duplicate", "0..300", "duplicated packets per 1000",
                                               "20"};
inline constexpr SettingHelp kPartitionSetting{"partition", "0..300",
                                               "link failures per 1000 packets", "2"};
inline constexpr SettingHelp kCutSetting{"cut", "MICROSECONDS", "how long a link then stays down",
                                         "1000", "1..3600000000"};
inline constexpr SettingHelp kLinksSetting{"links", "reordering|fifo",
                                           "whether a link may reorder packets"};

/// What `reader` has of them, and of `delay`, for which each adapter has its own default. The
/// adapter lists all six.
[[nodiscard]] LinkSettings read_link_settings(SettingsReader& reader);

}  // namespace causalcheck
