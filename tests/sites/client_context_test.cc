// What a client depends on: all of it by key, and the writes that nothing else covers.
#include "adapters/protocols/sites/client_context.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>

namespace causalcheck {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr KeyId kX = 0;
constexpr KeyId kY = 1;

// A write of `key` by a client that knows `context`.
WriteId write(SiteWrites& writes, KeyId key, const ClientContext& context, SiteId site = 0) {
  return writes.add({key, {context.clock() + 1, site}, false, {}, context.past(), context.near()});
}

TEST(ClientContextTest, AnOwnWriteCoversWhatItWasSentWith) {
  SiteWrites writes;
  const WriteId x = write(writes, kX, {});
  const WriteId late = write(writes, kX, {}, 1);
  ClientContext client;
  client.add_read(writes, x);
  const WriteId y = write(writes, kY, client);
  client.add_read(writes, late);  // came in before the answer did
  client.add_own(writes, y);
  EXPECT_THAT(client.near(), ElementsAre(late, y));
  EXPECT_THAT(client.past(), ElementsAre(Dependency{kX, late}, Dependency{kY, y}));
  EXPECT_EQ(client.clock(), 2U);
}

TEST(ClientContextTest, KeepsBothOfTwoConcurrentWritesOfAKey) {
  SiteWrites writes;
  const WriteId newer = write(writes, kX, {}, 1);
  const WriteId older = write(writes, kX, {}, 0);
  ClientContext client;
  client.add_read(writes, older);
  client.add_read(writes, newer);
  EXPECT_THAT(client.near(), ElementsAre(older, newer));
  EXPECT_THAT(client.past(), ElementsAre(Dependency{kX, newer}));
}

TEST(ClientContextTest, AReadCoversTheWritesItDependsOn) {
  SiteWrites writes;
  const WriteId x = write(writes, kX, {});
  ClientContext author;
  author.add_read(writes, x);
  const WriteId y = write(writes, kY, author);
  ClientContext reader;
  reader.add_read(writes, x);
  reader.add_read(writes, y);
  EXPECT_THAT(reader.near(), ElementsAre(y));
  EXPECT_THAT(reader.past(), ElementsAre(Dependency{kX, x}, Dependency{kY, y}));
  reader.add_read(writes, x);  // once more
  EXPECT_THAT(reader.near(), ElementsAre(y));
}

TEST(ClientContextTest, ForgetsWhatIsSettled) {
  SiteWrites writes;
  ClientContext client;
  client.add_own(writes, write(writes, kX, client));
  const WriteId y = write(writes, kY, client);
  client.add_own(writes, y);
  client.forget([&](WriteId one) { return one != y; });
  EXPECT_THAT(client.past(), ElementsAre(Dependency{kY, y}));
  client.forget([](WriteId) { return true; });
  EXPECT_THAT(client.past(), IsEmpty());
  EXPECT_THAT(client.near(), IsEmpty());
  EXPECT_EQ(client.clock(), 2U);
}

}  // namespace
}  // namespace causalcheck
