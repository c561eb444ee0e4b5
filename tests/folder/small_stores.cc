// With the argument `plain` or `table` it is an adapter program, and otherwise a user's test suite.
#include "tests/folder/small_stores.h"

#include "adapters/folder/gtest.h"

namespace stores = causalcheck::small_stores;

CAUSALCHECK_TEST(Small, InMemory, stores::make_in_memory, {});
CAUSALCHECK_TEST(Small, Table, stores::make_table, {.events = 20, .faults = "power-loss"});

TEST(Small, Replay) {
  causalcheck::expect_replay_holds("saved", "Small.InMemory", stores::make_in_memory, {});
}

int main(int argc, char** argv) {
  const std::string_view mode = argc > 1 ? argv[1] : "";
  if (mode == "plain") causalcheck::serve_folder_store(&stores::make_plain);
  if (mode == "table") causalcheck::serve_folder_api(&stores::make_table);
  ::testing::InitGoogleTest(&argc, argv);
  return RUN_ALL_TESTS();
}
