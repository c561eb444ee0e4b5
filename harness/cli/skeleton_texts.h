#pragma once

#include <string_view>

// What `causalcheck new-adapter --kind log` writes in C++: @name@ and @Name@ are filled in.
namespace causalcheck::cli {

inline constexpr std::string_view kCppLogCmake = R"(cmake_minimum_required(VERSION 4.4)
project(@name@ LANGUAGES CXX)

# -DCMAKE_PREFIX_PATH=... says where CausalCheck was installed.
find_package(CausalCheck REQUIRED COMPONENTS harness gtest)

enable_testing()
include(GoogleTest)
add_executable(@name@_test @name@.cc @name@.h @name@_test.cc)
target_link_libraries(@name@_test PRIVATE causalcheck::gtest GTest::gtest_main)
gtest_discover_tests(@name@_test)
)";

inline constexpr std::string_view kCppLogHeader = R"(#pragma once

#include <map>
#include <memory>
#include <string>

#include "harness/object_store.h"

/// The store under test, as the harness sees it: four calls. CausalCheck makes a log of it, with one
/// object for each message.
class @Name@ final : public causalcheck::ObjectStore {
 public:
  causalcheck::Result<causalcheck::Created> create_if_absent(std::string_view key,
                                                             std::string_view content,
                                                             causalcheck::Runtime& runtime,
                                                             causalcheck::Time deadline) override;
  causalcheck::Result<std::optional<std::string>> get(std::string_view key,
                                                      causalcheck::Runtime& runtime,
                                                      causalcheck::Time deadline) override;
  causalcheck::Result<std::vector<std::string>> list(std::string_view prefix,
                                                     causalcheck::Runtime& runtime,
                                                     causalcheck::Time deadline) override;
  causalcheck::Result<void> forget(std::string_view prefix) override;
  // Where an object may show only some time after its creation, override lag_max() as well.

 private:
  // Stands for your store: put a connection to it here.
  std::map<std::string, std::string, std::less<>> objects_;
};

std::unique_ptr<causalcheck::ObjectStore> make_@name@();
)";

inline constexpr std::string_view kCppLogSource = R"(#include "@name@.h"

// Every call returns by `deadline` and never retries. What it answers when something goes wrong
// decides what the harness may conclude:
//
//   causalcheck::Error(causalcheck::ErrorCode::kRejected, "...")        it did not happen
//   causalcheck::Error(causalcheck::ErrorCode::kUnavailable, "...")     it did not happen
//   causalcheck::Error(causalcheck::ErrorCode::kDeadline, "...")        nobody knows
//   causalcheck::Error(causalcheck::ErrorCode::kConnectionLost, "...")  nobody knows
//
// Call runtime.yield() between two steps of yours: other clients may go on there, as they could in
// the real world.

// One step: of two creates of one key exactly one is told kCreated.
causalcheck::Result<causalcheck::Created> @Name@::create_if_absent(
    std::string_view key, std::string_view content, causalcheck::Runtime&, causalcheck::Time) {
  const bool created = objects_.emplace(key, content).second;
  return created ? causalcheck::Created::kCreated : causalcheck::Created::kTaken;
}

causalcheck::Result<std::optional<std::string>> @Name@::get(
    std::string_view key, causalcheck::Runtime&, causalcheck::Time) {
  const auto found = objects_.find(key);
  if (found == objects_.end()) return std::optional<std::string>();
  return std::optional<std::string>(found->second);
}

// In byte order.
causalcheck::Result<std::vector<std::string>> @Name@::list(
    std::string_view prefix, causalcheck::Runtime&, causalcheck::Time) {
  std::vector<std::string> keys;
  for (auto at = objects_.lower_bound(prefix); at != objects_.end(); ++at) {
    if (at->first.compare(0, prefix.size(), prefix) != 0) break;
    keys.push_back(at->first);
  }
  return keys;
}

causalcheck::Result<void> @Name@::forget(std::string_view prefix) {
  std::erase_if(objects_, [&](const auto& object) {
    return object.first.compare(0, prefix.size(), prefix) == 0;
  });
  return {};
}

std::unique_ptr<causalcheck::ObjectStore> make_@name@() {
  return std::make_unique<@Name@>();
}
)";

inline constexpr std::string_view kCppLogTest = R"(#include "harness/testing/gtest.h"
#include "@name@.h"

// Check by check, what every adapter has to do. Make this one pass first.
CAUSALCHECK_CONFORMANCE(@Name@, Conforms, make_@name@);

// A hundred seeds of three clients that write and poll. A failure says what broke and why, and
// prints the command that runs it again; CAUSALCHECK_TIME=60s fuzzes for a minute instead.
CAUSALCHECK_TEST(@Name@, Holds, make_@name@, {.limits = {.strict = true}});

// Two topics, and more to do.
CAUSALCHECK_TEST(@Name@, HoldsOverTwoTopics, make_@name@, {.topics = 2, .events = 200});
)";

}  // namespace causalcheck::cli
