#pragma once

#include <memory>

#include "adapters/stores/fs/fs_backend.h"
#include "adapters/stores/fs/fs_values.h"
#include "adapters/stores/fs/simulated_files.h"
#include "harness/backend.h"
#include "harness/store/key_value/key_value_backend.h"

namespace causalcheck {

/// What plain keys in files can be relied on for: with less than both syncs next to nothing, for
/// nothing that they said survives a loss of power.
[[nodiscard]] KeyValueOptions fs_values_options(FsSyncs syncs, Execution execution);

/// Plain keys on simulated files: each run on an empty disk of a machine that can crash and lose
/// its power, as SimulatedFsBackend has it for a log.
class SimulatedFsValues final : public KeyValueBackend, public SimulatedMachine<FsValues> {
 public:
  [[nodiscard]] static std::unique_ptr<SimulatedFsValues> make(FsSyncs syncs);

  [[nodiscard]] Result<void> reset(const RunInfo& run) override;

 private:
  SimulatedFsValues(std::unique_ptr<FsValues> values, SimulatedFiles& files, FsSyncs syncs);
};

}  // namespace causalcheck
