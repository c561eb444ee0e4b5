#pragma once

#include <functional>
#include <istream>
#include <ostream>

#include "harness/backend.h"
#include "harness/store/served_store.h"
#include "harness/support/refusal.h"

namespace causalcheck {

/// Serves `backend` by the protocol of docs/spec/exec-protocol.md: reads requests from `in` and
/// writes answers to `out`, until it is asked to shut down or `in` ends. The other end is an
/// ExecBackend.
///
/// A backend that declares threads is called from two for each session, one of which commits; its
/// answers come in any order. One that does not is called from this thread, in turn, and says so.
/// The powers of `backend` are not passed on: what kills this process is a better crash.
/// With `in_folder` its hello declares that all its data are in $CAUSALCHECK_FOLDER, and with
/// `can_take_turns` that the program can also run one thread at a time.
///
/// Errors: a line that does not fit, with its number and the reason.
[[nodiscard]] Attempt<void> serve_exec(Backend& backend, std::istream& in, std::ostream& out,
                                       bool in_folder = false, bool can_take_turns = false);

/// A store in a folder that can be closed, and opened in another.
struct MountedStore {
  std::function<Result<Backend*>(const std::string& folder)> open{};
  std::function<void()> close{};  // it may be closed already
  bool can_take_turns = false;
  bool detects_corruption = false;
  ServedStore served_by{};
};

/// As `serve_exec` with `in_folder`, and it answers `unmount` and `mount` too. `first` is open.
[[nodiscard]] Attempt<void> serve_mounted(Backend& first, const MountedStore& store,
                                          std::istream& in, std::ostream& out);

struct ExecRequest;

/// Serves each request on the thread that passes it, with no thread or lock of its own. Calls may
/// overlap only inside `backend` and `runtime`. The arguments outlive the function.
[[nodiscard]] std::function<void(const ExecRequest&)> request_server(Backend& backend,
                                                                     Runtime& runtime,
                                                                     std::ostream& out);

}  // namespace causalcheck
