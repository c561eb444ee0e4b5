#pragma once

#include <string>

#include "adapters/folder/folder_store.h"
#include "harness/testing/gtest.h"

// Lets CAUSALCHECK_TEST and CAUSALCHECK_CONFORMANCE take a function that makes a store from a
// folder, or an ApiTable from an ApiEnvironment:
//
//     std::unique_ptr<causalcheck::KeyValueStore> make_engine(const std::string& folder);
//     CAUSALCHECK_TEST(Engine, SurvivesPowerLoss, make_engine, {.faults = "power-loss"});
//
// The store's process is the test program, started again for the one test, as in a death test.

namespace causalcheck {

namespace testing_detail {

inline std::string child_command() {
  return current_test().command + " --gtest_also_run_disabled_tests";
}

}  // namespace testing_detail

template <class Make>
struct FolderStoreTest {
  static BackendMaker maker(Make make) {
    const std::string command = testing_detail::child_command();
    if constexpr (std::is_invocable_v<Make&, const std::string&>) {
      return folder_store_maker(make, command);
    } else {
      return folder_api_maker(make, command);
    }
  }
};

}  // namespace causalcheck
