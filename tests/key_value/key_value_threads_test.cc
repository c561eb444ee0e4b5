// Plain keys that several threads write and read at once. The thread sanitizer looks on.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "adapters/stores/fs/fs_values.h"
#include "adapters/stores/memory/memory_values.h"
#include "harness/run/record/checked_backend.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/store/key_value/key_value_backend.h"
#include "tests/scratch_folder.h"

namespace causalcheck {
namespace {

constexpr Time kAnHour = std::chrono::hours(1);
constexpr int kRounds = 50;

/// Each client counts up its own key, deletes it now and then, and looks at all keys.
void work_on(std::unique_ptr<KeyValueStore> store) {
  KeyValueBackend backend(std::move(store), {Execution::kThreads, {}});
  CheckedBackend checked(backend);
  const std::vector<std::string> topics = {"x", "y", "z"};
  ASSERT_TRUE(checked.reset({"run", topics}).has_value());
  SteadyRuntime runtime;
  std::vector<std::thread> threads;
  for (ClientId client = 0; client < topics.size(); ++client) {
    threads.emplace_back([&, client] {
      const auto session = checked.open({client, client_label(client), 1}, runtime, nullptr);
      const std::string& own = topics[client];
      for (int i = 0; i < kRounds; ++i) {
        const std::string value = own + std::to_string(i);
        const bool is_delete = i % 7 == 3;
        EXPECT_TRUE((*session)->commit({own, value, is_delete}, kAnHour).has_value());
        for (const std::string& topic : topics) {
          const auto found = (*session)->poll(topic, kAnHour);
          ASSERT_TRUE(found.has_value()) << found.error().text;
          if (topic == own) {
            EXPECT_EQ(found->has_value(), !is_delete);
          }
          if (found->has_value()) {
            EXPECT_EQ((*found)->payload.substr(0, 1), topic);
          }
        }
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  for (const std::string& topic : topics) {
    const std::vector<Entry> left = checked.drain(topic, "", runtime).value();
    ASSERT_EQ(left.size(), 1U);
    EXPECT_EQ(left[0].payload, topic + std::to_string(kRounds - 1));
  }
  EXPECT_TRUE(checked.misuse().empty());
}

TEST(KeyValuesOnThreads, AreThoseOfTheLastPutInMemory) {
  work_on(std::make_unique<MemoryValues>(Execution::kThreads));
}

TEST(KeyValuesOnThreads, AreThoseOfTheLastPutInFiles) {
  const ScratchFolder scratch;
  work_on(*FsValues::open(scratch / "store", {false, false}));
}

}  // namespace
}  // namespace causalcheck
