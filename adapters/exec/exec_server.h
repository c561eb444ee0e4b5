#pragma once

#include <istream>
#include <ostream>

#include "harness/backend.h"
#include "harness/refusal.h"

namespace causalcheck {

/// Serves `backend` by the protocol of docs/exec-protocol.md: reads requests from `in` and writes
/// answers to `out`, until it is asked to shut down or `in` ends. The other end is an ExecBackend.
///
/// A backend that declares threads is called from two for each session, one of which commits; its
/// answers come in any order. One that does not is called from this thread, in turn, and says so.
/// The powers of `backend` are not passed on: what kills this process is a better crash.
/// With `in_folder` its hello declares that all its data are in $CAUSALCHECK_FOLDER.
///
/// Errors: a line that does not fit, with its number and the reason.
[[nodiscard]] Attempt<void> serve_exec(Backend& backend, std::istream& in, std::ostream& out,
                                       bool in_folder = false);

}  // namespace causalcheck
