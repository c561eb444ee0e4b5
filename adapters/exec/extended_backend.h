#pragma once

#include <memory>

#include "adapters/exec/exec_backend.h"

namespace causalcheck {

/// Whether the adapter is more than a plain one: it has a whole API or a folder, or is simulated.
[[nodiscard]] inline bool is_extended(const ExecHello& hello) {
  return !hello.api.is_null() || hello.in_folder || hello.lock_step != nullptr;
}

/// The backend for such an adapter, which has said `hello` on `channel`. The core program
/// (harness/cli/core) lacks the code for them, and so hands over here, before any run.
[[nodiscard]] Result<std::unique_ptr<ExecBackend>> make_extended_backend(
    std::unique_ptr<ExecChannel> channel, const ExecHello& hello);

}  // namespace causalcheck
