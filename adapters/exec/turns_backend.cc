#include "adapters/exec/turns_backend.h"

#include <sys/personality.h>

#include <functional>
#include <utility>

#include "adapters/exec/folder_backend.h"

namespace causalcheck {
namespace {

// A store may order or hash by address. Where the system forbids this, runs may not repeat, which
// the campaign notices.
void launch_at_fixed_addresses(const std::function<void()>& start) {
  constexpr unsigned long kQuery = 0xffffffff;
  const int before = ::personality(kQuery);
  if (before == -1) return start();
  ::personality(static_cast<unsigned long>(before) | ADDR_NO_RANDOMIZE);
  start();
  ::personality(static_cast<unsigned long>(before));
}

}  // namespace

TurnsBackend::TurnsBackend(ExecChannel& link, std::unique_ptr<ExecChannel> own_channel,
                           const ExecHello& hello)
    : LockStepBackend(link, std::move(own_channel), hello) {
  link.host_store(&gate_, &launch_at_fixed_addresses);
}

BackendDeclaration TurnsBackend::declare() const {
  BackendDeclaration declared = LockStepBackend::declare();
  declared.limit =
      "one thread ran at a time, and threads switched at locks and waits: atomics were not "
      "interleaved";
  return declared;
}

Result<void> TurnsBackend::reset(const RunInfo& run) {
  kill();
  if (Result<void> emptied = empty_folder_of(channel().setup()); !emptied) return emptied;
  return reset_new_process(run);
}

std::optional<StoreFailure> TurnsBackend::failure() const {
  if (std::optional<StoreFailure> deadlock = LockStepBackend::failure()) return deadlock;
  const std::optional<ChildEnd> end = channel().end();
  // A silent process has lost control, which is not the store's fault.
  return end && !end->hung ? failure_at(*end) : std::nullopt;
}

}  // namespace causalcheck
