#include "adapters/stores/fs/fs_values_backend.h"

#include <utility>

namespace causalcheck {

KeyValueOptions fs_values_options(FsSyncs syncs, Execution execution) {
  KeyValueOptions options{execution, {}};
  if (!syncs.files || !syncs.folders) options.offers = GuaranteeSet{Guarantee::kOutcome};
  return options;
}

std::unique_ptr<SimulatedFsValues> SimulatedFsValues::make(FsSyncs syncs) {
  auto files = std::make_unique<SimulatedFiles>();
  SimulatedFiles& simulated = *files;
  auto values = std::make_unique<FsValues>(std::move(files), syncs);
  return std::unique_ptr<SimulatedFsValues>(
      new SimulatedFsValues(std::move(values), simulated, syncs));
}

SimulatedFsValues::SimulatedFsValues(std::unique_ptr<FsValues> values, SimulatedFiles& files,
                                     FsSyncs syncs)
    : KeyValueBackend(std::move(values), fs_values_options(syncs, Execution::kDeterministic)),
      SimulatedMachine(files, static_cast<FsValues&>(store())) {}

Result<void> SimulatedFsValues::reset(const RunInfo& run) {
  if (Result<void> ready = KeyValueBackend::reset(run); ready.has_error()) return ready;
  begin_anew();
  return {};
}

}  // namespace causalcheck
