#pragma once

#include <string_view>

// What `causalcheck new-adapter --kind keys` writes in C++: @name@ and @Name@ are filled in.
namespace causalcheck::cli {

inline constexpr std::string_view kCppKeysCmake = R"(cmake_minimum_required(VERSION 4.4)
project(@name@ LANGUAGES CXX)

# -DCMAKE_PREFIX_PATH=... says where CausalCheck was installed.
find_package(CausalCheck REQUIRED COMPONENTS harness gtest folder)

# The store, for both programs below. Add your own sources and libraries here.
add_library(@name@_store STATIC @name@.cc @name@.h)
target_link_libraries(@name@_store PUBLIC causalcheck::folder)
# This library lets most runs have one thread at a time, so that races replay exactly. It replaces
# the pthread functions in both programs: remove these lines to keep plain threads.
if(TARGET causalcheck::threads)
  target_link_libraries(@name@_store PUBLIC causalcheck::threads)
endif()

# The program for `causalcheck fuzz exec:build/@name@_adapter`.
add_executable(@name@_adapter @name@_main.cc)
target_link_libraries(@name@_adapter PRIVATE @name@_store)

enable_testing()
include(GoogleTest)
add_executable(@name@_test @name@_test.cc)
target_link_libraries(@name@_test PRIVATE @name@_store causalcheck::gtest GTest::gtest_main)
gtest_discover_tests(@name@_test)
)";

inline constexpr std::string_view kCppKeysMain =
    R"(// The adapter program. CausalCheck starts it, kills it and starts it again:
//
//   causalcheck fuzz exec:build/@name@_adapter --faults power-loss
#include "adapters/folder/folder_store.h"
#include "@name@.h"

int main() { causalcheck::serve_folder_store(&make_@name@); }
)";

inline constexpr std::string_view kCppKeysHeader = R"(#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "harness/key_value_store.h"

/// The store under test, as the harness sees it: put, get and remove, from many threads at once.
/// Override `revisions` if it numbers its versions. To have more of it tested, also derive from:
///
///   causalcheck::ComparesAndSets  compare-and-set         harness/key_value_store.h
///   causalcheck::GetsMany         reads of several keys   harness/key_value_store.h
///   causalcheck::ListsKeys        a listing or iterator   harness/key_value_methods.h
///   causalcheck::Maintains        compaction              harness/store_upkeep.h
///   causalcheck::TransactsKeys    transactions            harness/key_value_transactions.h
class @Name@ final : public causalcheck::KeyValueStore {
 public:
  explicit @Name@(std::string folder) : folder_(std::move(folder)) {}

  causalcheck::Result<causalcheck::Ack> put(std::string_view key, std::string_view value,
                                            causalcheck::Runtime& runtime,
                                            causalcheck::Time deadline) override;
  causalcheck::Result<std::optional<causalcheck::Entry>> get(std::string_view key,
                                                             causalcheck::Runtime& runtime,
                                                             causalcheck::Time deadline) override;
  causalcheck::Result<causalcheck::Ack> remove(std::string_view key, causalcheck::Runtime& runtime,
                                               causalcheck::Time deadline) override;
  causalcheck::Result<void> forget(std::string_view prefix) override;

 private:
  // Stands for your store, with one file for each key. Add no lock around a store that has its own:
  // that would hide its races.
  std::string path_of(std::string_view key) const;
  const std::string folder_;
  std::mutex mutex_;
};

/// Opens the store in `folder`, or recovers what is there. It runs in a process of its own, which the
/// harness kills and starts again. If your store has no folder, remove the parameter.
std::unique_ptr<causalcheck::KeyValueStore> make_@name@(const std::string& folder);
)";

inline constexpr std::string_view kCppKeysSource = R"(#include "@name@.h"

#include <fcntl.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <stdexcept>

// Every call returns by `deadline` and never retries. What it answers when something goes wrong
// decides what the harness may conclude:
//
//   causalcheck::Error(causalcheck::ErrorCode::kRejected, "...")        it did not happen
//   causalcheck::Error(causalcheck::ErrorCode::kUnavailable, "...")     it did not happen
//   causalcheck::Error(causalcheck::ErrorCode::kDeadline, "...")        nobody knows
//   causalcheck::Error(causalcheck::ErrorCode::kConnectionLost, "...")  nobody knows
//   causalcheck::Error(causalcheck::ErrorCode::kUndecodable, "...")     the data are damaged

namespace {

// Remove one of its calls below, and see which test fails.
void sync_path(const std::string& path) {
  const int file = ::open(path.c_str(), O_RDONLY);
  const bool synced = file >= 0 && ::fsync(file) == 0;
  if (file >= 0) ::close(file);
  if (!synced) throw std::runtime_error("cannot sync " + path);
}

}  // namespace

std::string @Name@::path_of(std::string_view key) const {
  std::string path = folder_ + "/key-";
  for (const char c : key) path += c == '/' ? '+' : c;
  return path;
}

causalcheck::Result<causalcheck::Ack> @Name@::put(std::string_view key, std::string_view value,
                                                  causalcheck::Runtime&, causalcheck::Time) {
  const std::lock_guard lock(mutex_);
  const std::string temporary = folder_ + "/new";
  if (!(std::ofstream(temporary, std::ios::binary) << value << std::flush)) {
    return causalcheck::Error(causalcheck::ErrorCode::kRejected, "cannot write " + temporary);
  }
  sync_path(temporary);
  std::filesystem::rename(temporary, path_of(key));
  sync_path(folder_);
  return causalcheck::Ack{};
}

causalcheck::Result<std::optional<causalcheck::Entry>> @Name@::get(
    std::string_view key, causalcheck::Runtime&, causalcheck::Time) {
  const std::lock_guard lock(mutex_);
  std::ifstream file(path_of(key), std::ios::binary);
  if (!file) return std::optional<causalcheck::Entry>();
  causalcheck::Entry entry;
  entry.payload.assign(std::istreambuf_iterator<char>(file), {});
  return std::optional<causalcheck::Entry>(entry);
}

causalcheck::Result<causalcheck::Ack> @Name@::remove(std::string_view key, causalcheck::Runtime&,
                                                     causalcheck::Time) {
  const std::lock_guard lock(mutex_);
  std::filesystem::remove(path_of(key));
  sync_path(folder_);
  return causalcheck::Ack{};
}

// Each run has a new folder. A store without one removes the keys that begin with `prefix` here.
causalcheck::Result<void> @Name@::forget(std::string_view) { return {}; }

// Make your store's buffers, segments and compaction thresholds tiny here: a run writes a few KiB.
std::unique_ptr<causalcheck::KeyValueStore> make_@name@(const std::string& folder) {
  return std::make_unique<@Name@>(folder);
}
)";

inline constexpr std::string_view kCppKeysTest = R"(#include <chrono>

#include "adapters/folder/gtest.h"
#include "@name@.h"

// Check by check, what every adapter has to do. Make this one pass first.
CAUSALCHECK_CONFORMANCE(@Name@, Conforms, make_@name@);

// Three clients whose calls overlap, and clean restarts. A failure says what broke and why, and
// prints the command that runs it again; CAUSALCHECK_TIME=60s fuzzes for a minute instead.
CAUSALCHECK_TEST(@Name@, Holds, make_@name@,
                 {.runs = 500, .time = std::chrono::seconds(30), .limits = {.strict = true},
                  .execution = causalcheck::Execution::kThreads});

// The rest need a store made from a folder. This one is killed with SIGKILL: inside calls, during
// recovery, and before the final read.
CAUSALCHECK_TEST(@Name@, SurvivesCrashes, make_@name@,
                 {.runs = 400, .time = std::chrono::seconds(30), .faults = "crash"});

// The same, and what was not synced is lost or torn, as on ext4 or XFS.
CAUSALCHECK_TEST(@Name@, SurvivesPowerLoss, make_@name@,
                 {.runs = 400, .time = std::chrono::seconds(30), .faults = "power-loss"});

// Also, a new or renamed file may vanish until its directory is synced. Remove this test if your
// store is meant for journalling file systems only, as LevelDB is.
CAUSALCHECK_TEST(@Name@, SurvivesPowerLossUnderStrictPosix, make_@name@,
                 {.runs = 400, .time = std::chrono::seconds(30), .faults = "power-loss",
                  .file_system = causalcheck::FileSystem::kPosix});
)";

}  // namespace causalcheck::cli
