#pragma once

#include <memory>
#include <optional>
#include <string>

#include "adapters/exec/lock_step/lock_step_backend.h"
#include "adapters/exec/session_gate.h"

namespace causalcheck {

/// A store in a folder whose threads take turns (docs/threads.md): its hello declares `folder` and
/// `lock_step`. Each run has an empty folder and a new process, since threads outlive a run.
class TurnsBackend final : public LockStepBackend {
 public:
  /// `link` is what `own_channel` points to. REQUIRES: its setup has a folder.
  TurnsBackend(ExecChannel& link, std::unique_ptr<ExecChannel> own_channel, const ExecHello& hello);
  ~TurnsBackend() override { kill(); }

  [[nodiscard]] BackendDeclaration declare() const override;
  [[nodiscard]] Result<void> reset(const RunInfo& run) override;
  [[nodiscard]] std::optional<StoreFailure> failure() const override;

 private:
  SessionGate gate_{};  // stays open
};

}  // namespace causalcheck
