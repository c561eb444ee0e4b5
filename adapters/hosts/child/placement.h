#pragma once

#include "harness/store/backend_url.h"

namespace causalcheck {

/// Where a store that keeps its data in a folder is put: in this process, or in a child that can be
/// killed, and on a real disk or on one that can lose its power.
struct Placement {
  bool child = false;
  bool loop_disk = false;
};

/// Takes kProcessSetting and kDiskSetting from `settings`, which reads `url`; `disk=loop` implies a
/// child. Errors: kRejected for settings that contradict each other, and for an address with
/// `disk=loop`, which is a place of its own.
[[nodiscard]] Result<Placement> read_placement(const BackendUrl& url, SettingsReader& settings);

// For programs outside: what this is called there.
using Housing = Placement;
[[nodiscard]] inline Result<Housing> read_housing(const BackendUrl& url, SettingsReader& settings) {
  return read_placement(url, settings);
}

}  // namespace causalcheck
