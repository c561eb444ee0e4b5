// A final read of a store that lags waits for what clients have read.
#include "harness/run/late_listing.h"

#include <gtest/gtest.h>

#include "harness/run/record/payload.h"
#include "tests/history_of.h"

namespace causalcheck {
namespace {

bool listing_suffices(std::string_view text, Keeps keeps, std::initializer_list<MessageId> ids) {
  Declaration declared;
  declared.keeps = keeps;
  std::vector<Entry> listed;
  for (const MessageId id : ids) {
    append_payload(listed.emplace_back().payload, RunTag(1), {id, "A", 1, false}, 0);
  }
  return has_what_was_read(listed, history_of(text, declared), 0);
}

TEST(LateListing, WaitsForAWriteOfUnknownOutcomeOnceItWasRead) {
  EXPECT_FALSE(listing_suffices("A!? B<A1 B!", Keeps::kLog, {1}));
  EXPECT_TRUE(listing_suffices("A!? B<A1 B!", Keeps::kLog, {0, 1}));
  EXPECT_TRUE(listing_suffices("A!? B!", Keeps::kLog, {1}));
  EXPECT_FALSE(listing_suffices("A!? B<A1", Keeps::kLatest, {}));
  EXPECT_TRUE(listing_suffices("A!? B<A1 B!", Keeps::kLatest, {1}));
}

}  // namespace
}  // namespace causalcheck
