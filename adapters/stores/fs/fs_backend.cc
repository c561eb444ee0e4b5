#include "adapters/stores/fs/fs_backend.h"

#include <utility>

namespace causalcheck {

BackendDeclaration FsBackend::declare() const {
  BackendDeclaration declared = ObjectLog::declare();
  // A slot whose message is gone is taken again: every order and every promise rests on it.
  if (!syncs_.files || !syncs_.folders) declared.promises.offers = {Guarantee::kOutcome};
  return declared;
}

std::unique_ptr<SimulatedFsBackend> SimulatedFsBackend::make(FsSyncs syncs,
                                                             const ObjectLogOptions& options) {
  auto files = std::make_unique<SimulatedFiles>();
  SimulatedFiles& simulated = *files;
  auto store = std::make_unique<FsStore>(std::move(files), syncs);
  return std::unique_ptr<SimulatedFsBackend>(
      new SimulatedFsBackend(std::move(store), simulated, syncs, options));
}

SimulatedFsBackend::SimulatedFsBackend(std::unique_ptr<FsStore> store, SimulatedFiles& files,
                                       FsSyncs syncs, const ObjectLogOptions& options)
    : FsBackend(std::move(store), syncs, options),
      SimulatedMachine(files, static_cast<FsStore&>(ObjectLog::store())) {}

Result<void> SimulatedFsBackend::reset(const RunInfo& run) {
  if (Result<void> ready = FsBackend::reset(run); ready.has_error()) return ready;
  begin_anew();
  return {};
}

}  // namespace causalcheck
