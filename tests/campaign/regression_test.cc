// The regression tests that are written for a race.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <string>

#include "harness/report/regression/test_source.h"
#include "harness/support/text/shell_word.h"
#include "tests/program.h"
#include "tests/scratch_folder.h"

namespace causalcheck {
namespace {

// With BUG set, a delete leaves in the cache what a get has put there.
constexpr const char* kCacheInPython = R"(
import os, causalcheck
class Store:
    data = cached = None
    {0}def put(self, key, value): self.data = value
    {0}def delete(self, key): self.data = None
    {0}def get(self, key):
        if os.environ["BUG"]: self.cached = self.cached or self.data
        return self.cached or self.data
causalcheck.serve(Store)
)";
constexpr const char* kCacheInNode = R"(
require('causalcheck').serve(class {
  put(key, value) { this.data = value; }
  delete(key) { this.data = undefined; }
  async get(key) {
    await new Promise(setImmediate);
    return process.env.BUG ? this.cached ??= this.data : this.data;
  }
});
)";

class TestOfARace : public ::testing::Test {
 protected:
  /// The get of B has to come between the two calls of A.
  void expect_right_test(const ServedStore& store, const std::string& adapter,
                         std::string (*source_of)(const TestOutline&), const std::string& command) {
    const Datum key = Datum::of_list({marked_key("k")});
    const TestStage race{{{ApiVerb::kPut, {}, Datum::of_list({key.at(0), "v"})}, "A"},
                         {{ApiVerb::kGet, {}, key}, "B"},
                         {{ApiVerb::kDelete, {}, key}, "A"}};
    const TestStage read{{.invocation = {ApiVerb::kGet, {}, key}, .right = model::RightResult{}}};
    const ApiTest calls{.stages = {race, read}, .is_plain = true};
    folder_.write(store.file, adapter);
    const auto run = [&](const std::string& bug, std::uint32_t rounds) {
      folder_.write("test", source_of({.store = store, .api = calls, .rounds = rounds}));
      return run_in_shell("cd " + shell_word(folder_.path()) + " && BUG=" + bug + ' ' + command +
                          " 2>&1");
    };
    const Ran faulty = run("1", 200);
    EXPECT_EQ(faulty.exit_code, 1);
    EXPECT_NE(faulty.output.find("AssertionError"), std::string::npos) << faulty.output;
    const Ran fixed = run("", 40);
    EXPECT_EQ(fixed.exit_code, 0) << fixed.output;
  }

 private:
  ScratchFolder folder_;
};

TEST_F(TestOfARace, LetsACallComeBetweenTwoOfAnotherClientInPython) {
  for (const bool is_async : {false, true}) {
    const std::string adapter = fmt::format(kCacheInPython, is_async ? "async " : "");
    expect_right_test(
        {.language = "python", .file = "store.py", .given = "class", .is_async = is_async}, adapter,
        &python_test,
        R"sh(python3 -c 'import runpy; runpy.run_path("test")["test_regression"]()')sh");
  }
}

TEST_F(TestOfARace, LetsACallComeBetweenTwoOfAnotherClientInNode) {
  expect_right_test({.language = "node", .file = "store.js", .given = "class"}, kCacheInNode,
                    &node_test, "node ./test");
}

TEST(DirectCalls, NeedSlowStepsOnlyForAStoreInTheSameProcess) {
  ShrinkResult shrunk;
  shrunk.history.history.declared.keeps = Keeps::kLatest;
  shrunk.history.history.calls.push_back({.method = "get", .client = "A"});
  shrunk.plan.script = {{.verb = Verb::kGet, .client = "A", .steps = {{.key = "k"}}}};
  shrunk.plan.script[0].delays = {.hold_us = 4000, .slow_us = 16'000};

  const auto served = direct_test_of(shrunk, {.language = "python", .given = "class"});
  ASSERT_TRUE(served) << served.error().text;
  EXPECT_EQ(served->stages.at(0).at(0).delay_us, 4000U);
  const auto linked =
      direct_test_of(shrunk, {.language = "c++", .given = "function", .maker = "make"});
  ASSERT_FALSE(linked);
  EXPECT_EQ(linked.error().text, "a slow network");
}

}  // namespace
}  // namespace causalcheck
