#pragma once

#include <algorithm>
#include <cstdio>
#include <cstdlib>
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
  return child_test_command(current_test().name, start_directory());
}

/// Makes a failed assertion a crash of the store, which is shrunk like any other.
class AbortAtFailure final : public ::testing::EmptyTestEventListener {
  void OnTestPartResult(const ::testing::TestPartResult& part) override {
    if (!part.failed()) return;
    std::string text = part.summary();
    std::replace(text.begin(), text.end(), '\n', ' ');
    std::fprintf(stderr, "%s:%d: Assertion failed: %s\n",
                 part.file_name() == nullptr ? "" : part.file_name(), part.line_number(),
                 text.c_str());
    std::abort();
  }
};

}  // namespace testing_detail

template <class Make>
struct FolderStoreTest {
  static BackendMaker maker(Make make) {
    const std::string command = testing_detail::child_command();
    if (is_store_child()) {
      refuse_other_test(testing_detail::current_test().name);
      ::testing::UnitTest::GetInstance()->listeners().Append(new testing_detail::AbortAtFailure());
    }
    if constexpr (std::is_invocable_v<Make&, const std::string&>) {
      return folder_store_maker(make, command);
    } else {
      return folder_api_maker(make, command);
    }
  }
};

}  // namespace causalcheck
