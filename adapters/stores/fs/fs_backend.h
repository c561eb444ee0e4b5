#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "adapters/stores/fs/fs_store.h"
#include "adapters/stores/fs/simulated_files.h"
#include "harness/backend.h"
#include "harness/store/object_log/object_log.h"

namespace causalcheck {

/// The machine below a store on simulated files: it can crash and lose its power.
template <class Store>
class SimulatedMachine : public Crashable, public PowerLosable {
 public:
  [[nodiscard]] Result<void> crash_and_restart(std::string_view node, Runtime&) override {
    if (!node.empty()) return no_such_node(node);
    files_.crash();
    store_.restarted();
    return {};
  }
  [[nodiscard]] Result<void> lose_power(std::string_view node, Runtime& runtime) override {
    if (!node.empty()) return no_such_node(node);
    files_.lose_power(runtime);
    store_.restarted();
    return {};
  }

 protected:
  SimulatedMachine(SimulatedFiles& files, Store& store) : files_(files), store_(store) {}
  /// Gives it an empty disk: what a run before left unsynced would be for the next one's power loss
  /// to decide.
  void begin_anew() {
    files_.wipe();
    store_.restarted();
  }

 private:
  static Error no_such_node(std::string_view node) {
    return Error(ErrorCode::kRejected,
                 "there is one machine, and none called " + std::string(node));
  }

  SimulatedFiles& files_;  // the store has it
  Store& store_;           // the backend has it
};

/// A log of files. With less than both syncs it offers next to nothing, because nothing that it
/// said survives a loss of power, and claims all of it as before.
class FsBackend : public ObjectLog {
 public:
  FsBackend(std::unique_ptr<FsStore> store, FsSyncs syncs, const ObjectLogOptions& options)
      : ObjectLog(std::move(store), options), syncs_(syncs) {}
  [[nodiscard]] BackendDeclaration declare() const override;

 private:
  const FsSyncs syncs_;
};

/// The same on simulated files: each run on an empty disk of a machine that can crash and lose its
/// power. A crash takes whatever was in the middle of it; a loss of power also what was not synced.
class SimulatedFsBackend final : public FsBackend, public SimulatedMachine<FsStore> {
 public:
  [[nodiscard]] static std::unique_ptr<SimulatedFsBackend> make(FsSyncs syncs,
                                                                const ObjectLogOptions& options);

  [[nodiscard]] Result<void> reset(const RunInfo& run) override;

 private:
  SimulatedFsBackend(std::unique_ptr<FsStore> store, SimulatedFiles& files, FsSyncs syncs,
                     const ObjectLogOptions& options);
};

}  // namespace causalcheck
