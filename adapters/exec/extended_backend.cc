#include "adapters/exec/extended_backend.h"

#include <utility>

#include "adapters/exec/folder_backend.h"
#include "adapters/exec/lock_step/lock_step_backend.h"
#include "adapters/exec/turns_backend.h"

namespace causalcheck {

Result<std::unique_ptr<ExecBackend>> make_extended_backend(std::unique_ptr<ExecChannel> channel,
                                                           const ExecHello& hello) {
  if (ExecChannel& link = *channel; hello.lock_step != nullptr) {
    if (hello.in_folder) return TurnsBackend::adopt(std::move(channel), hello);
    return std::unique_ptr<ExecBackend>(
        std::make_unique<LockStepBackend>(link, std::move(channel), hello));
  }
  if (hello.in_folder) return FolderBackend::adopt(std::move(channel), hello);
  return std::make_unique<ExecBackend>(std::move(channel), hello);
}

}  // namespace causalcheck
