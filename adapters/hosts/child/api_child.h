#pragma once

#include <memory>

#include "harness/api_store.h"
#include "harness/store/adapter_kind.h"
#include "harness/store/backend_url.h"

namespace causalcheck {

inline constexpr SettingHelp kApiSetting{
    "api", "off|on", "test all its verbs, with synced writes, in a folder that meets disk faults"};

/// The backend of `url`, which has api=on: the stores of `make` in a child of this program. In that
/// child it serves them and never returns. Errors: kRejected for an address or another setting.
[[nodiscard]] Result<std::unique_ptr<Backend>> start_api_child(const BackendUrl& url,
                                                               const MakeApiTable& make);

}  // namespace causalcheck
