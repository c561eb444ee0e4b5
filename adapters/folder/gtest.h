#pragma once

#include <string>

#include "adapters/folder/folder_store.h"
#include "harness/testing/gtest.h"

// Lets CAUSALCHECK_TEST and CAUSALCHECK_CONFORMANCE take a function that makes a store from a
// folder:
//
//     std::unique_ptr<causalcheck::KeyValueStore> make_engine(const std::string& folder);
//     CAUSALCHECK_TEST(Engine, SurvivesPowerLoss, make_engine, {.faults = "power-loss"});
//
// The store's process is the test program, started again for the one test, as in a death test.

namespace causalcheck {

template <class Make>
struct FolderStoreTest {
  static BackendMaker maker(Make make) {
    // In a sharded run the child would leave its one test to another shard.
    const std::string unsharded =
        "env -u GTEST_TOTAL_SHARDS -u GTEST_SHARD_INDEX -u GTEST_SHARD_STATUS_FILE "
        "-u TEST_PREMATURE_EXIT_FILE ";
    return folder_store_maker(make, unsharded + testing_detail::current_test().command +
                                        " --gtest_also_run_disabled_tests");
  }
};

}  // namespace causalcheck
