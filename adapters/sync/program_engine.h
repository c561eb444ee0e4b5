#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "harness/sync/engine.h"

namespace causalcheck::documents {

/// An engine whose replicas and server are processes of `command`, one each, which speak the
/// protocol of docs/reference/sync-engines.md. Where the first word of `command` ends in .mjs, it
/// is a module for Node.js, and a host that is built in speaks for it. Once `stop` is set, calls
/// fail.
///
/// Errors: the program does not start, or does not say what it can do; with its last words.
[[nodiscard]] Attempt<std::unique_ptr<Engine>> program_engine(
    const std::string& command, const std::atomic<bool>* stop = nullptr);

}  // namespace causalcheck::documents
