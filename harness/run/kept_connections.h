#pragma once

#include "checker/history.h"
#include "harness/run/run.h"
#include "harness/store/call.h"

// An application goes on with its client after a network error, so some runs do too
// (Plan::keeps_connections). A client may need a new connection instead. So only a wrong result
// counts against a kept one: after an error on it the client connects again, and after a crash or a
// hang the run is made again with new connections.
namespace causalcheck {

/// Whether the store's own code has raised `error`, and no response to its call can still arrive.
/// On a real socket, one that comes after a timeout would be taken for that of the next call.
[[nodiscard]] bool may_keep_connection(const Error& error, bool is_simulated);

/// Whether the call has raised an error or was rejected.
[[nodiscard]] bool has_failed(const Result<Reply>& reply);

/// Whether a kept connection may be why the run of `history` does not hold.
[[nodiscard]] bool may_need_new_connections(const History& history, const RunResult& result);

}  // namespace causalcheck
