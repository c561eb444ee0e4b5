#pragma once

#include <functional>
#include <memory>
#include <string>

#include "harness/api_store.h"
#include "harness/backend.h"
#include "harness/key_value_store.h"

// A KeyValueStore that keeps all its data in one folder. It runs in a process of its own, on real
// threads, where the harness can kill it and cut its power (docs/reference/disks.md). Link
// causalcheck::folder, of the package's component `folder`.

namespace causalcheck {

/// Opens the store in `folder`, which exists. It is empty at the start of a run, and later holds
/// what the last process left. Reports a failure by an Error or an exception. The store's
/// destructor is its clean shutdown, and KeyValueStore::forget is never called. A process may open
/// several stores, one after another.
using OpenStore = std::function<Result<std::unique_ptr<KeyValueStore>>(const std::string& folder)>;

/// The whole `main` of a program for `causalcheck fuzz exec:PROGRAM`. What the store prints goes to
/// standard error.
[[noreturn]] void serve_folder_store(const OpenStore& open);

struct FolderStoreOptions {
  /// Under `--faults corruption` the store reports damage, and never loses a write silently.
  bool detects_corruption = false;
};
[[noreturn]] void serve_folder_store(const OpenStore& open, FolderStoreOptions options);

/// The same for a store with its whole API (docs/reference/tables.md), whose data are all in
/// ApiEnvironment::folder.
[[noreturn]] void serve_folder_api(const MakeApiTable& make);
[[noreturn]] void serve_folder_api(const MakeApiTable& make, FolderStoreOptions options);

/// For a program that is its own child, such as a test. `command` is a shell command that makes
/// this program call this function again. In that child it serves the store and never returns.
[[nodiscard]] std::function<Result<std::unique_ptr<Backend>>()> folder_store_maker(
    const OpenStore& open, const std::string& command);
[[nodiscard]] std::function<Result<std::unique_ptr<Backend>>()> folder_api_maker(
    const MakeApiTable& make, const std::string& command);
/// Whether this process is such a child.
[[nodiscard]] bool is_store_child();

}  // namespace causalcheck
