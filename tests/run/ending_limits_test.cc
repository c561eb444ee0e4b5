// The limits of each ending. Saved plans and histories depend on these values.
#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <cstdint>
#include <string_view>

#include "harness/run/ending.h"

namespace causalcheck {
namespace {

using namespace std::chrono_literals;

TEST(EndingLimits, OfCallsAndOfService) {
  struct Row {
    std::string_view name;
    bool is_virtual, is_cluster;
    Time node_recovery, catch_up;
    Time after_client_faults, after_node_faults, service;
    std::int64_t tries_of_a_loop;
  };
  for (const Row& row : {
           Row{"real time", false, false, 30s, 0s, 10s, 30s, 30s, 3},
           Row{"a short catch-up", false, false, 30s, 20s, 10s, 30s, 30s, 3},
           Row{"a long catch-up", false, false, 30s, 45s, 10s, 45s, 45s, 4},
           Row{"a cluster", false, true, 30s, 45s, 10s, 45s, 30s, 4},
           Row{"virtual time", true, false, 30s, 0s, 10min, 10min, 30s, 3},
           Row{"a slow node in virtual time", true, false, 1h, 0s, 1h, 1h, 1h, 360},
       }) {
    SCOPED_TRACE(row.name);
    const EndingLimits limits = ending_limits({.is_virtual = row.is_virtual,
                                               .is_cluster = row.is_cluster,
                                               .call_timeout = 10s,
                                               .node_recovery = row.node_recovery,
                                               .catch_up = row.catch_up});
    EXPECT_EQ(limits.after_client_faults, row.after_client_faults);
    EXPECT_EQ(limits.after_node_faults, row.after_node_faults);
    EXPECT_EQ(limits.service, row.service);
    EXPECT_EQ(limits.tries_of_a_loop, row.tries_of_a_loop);
  }
}

TEST(EndingLimits, OfAgreement) {
  struct Row {
    std::string_view name;
    EndingClock clock;
    Time agreement;
  };
  for (const Row& row : {
           Row{"nothing declared", {}, 5s},
           Row{"a declared lag", {.lag_max = 2s}, 2s},
           Row{"patience", {.patience = kVirtualPatience}, 10min},
           Row{"a declared lag and patience", {.lag_max = 2s, .patience = kVirtualPatience}, 2s},
           Row{"a long fault", {.catch_up = 20s, .lag_max = 2s}, 20s},
           Row{"accused", {.lag_of_accused = 50ms}, 300ms},
           Row{"accused and slow", {.lag_of_accused = 3s}, 5s},
           Row{"accused, with a declared lag", {.lag_max = 2s, .lag_of_accused = 0s}, 2s},
           Row{"accused, with patience",
               {.patience = kVirtualPatience, .lag_of_accused = 0s},
               10min},
           Row{"accused after a long fault", {.catch_up = 20s, .lag_of_accused = 0s}, 20s},
       }) {
    EXPECT_EQ(ending_limits(row.clock).agreement, row.agreement) << row.name;
  }
}

TEST(EndingLimits, OfNodes) {
  struct Row {
    std::string_view name;
    bool is_virtual;
    Time patience;
    NetworkTimes times;                  // nodes, shortest and longest timer, failover, lag, outage
    std::array<std::int64_t, 4> limits;  // first pause, expected, catch-up, whole
  };
  constexpr std::int64_t kHuge = 2'000'000'000;
  for (const Row& row : {
           Row{"no timers", true, 0s, {3}, {10, 10'000, 70'000, 10'000}},
           Row{"patience", true, kVirtualPatience, {3}, {10, 10'000, 70'000, 600'000}},
           Row{"ticks", true, 0s, {3, 50, 50}, {50, 50'000, 70'000, 50'000}},
           Row{"rounds of gossip", true, 0s, {3, 5, 1000}, {10, 60'000, 70'000, 60'000}},
           Row{"many ticks", true, 0s, {3, 5, 5000}, {10, 100'000, 100'000, 100'000}},
           Row{"one long timer", true, 0s, {3, 5, 20'000}, {10, 200'000, 200'000, 200'000}},
           Row{"huge timers",
               true,
               0s,
               {3, kHuge, kHuge},
               {kHuge, 1000 * kHuge, 1000 * kHuge, 1000 * kHuge}},
           Row{"a failover", true, 0s, {5, 0, 0, 300}, {150, 30'000, 70'000, 30'000}},
           Row{"a lag", true, 0s, {3, 0, 0, 0, 15'000}, {10, 15'000, 70'000, 15'000}},
           Row{"an outage",
               true,
               kVirtualPatience,
               {3, 0, 0, 0, 0, 400'000},
               {10, 800'000, 800'000, 800'000}},
           Row{"real time",
               false,
               kVirtualPatience,
               {3, 0, 0, 400, 0, 9000},
               {200, 2000, 70'000, 2000}},
           Row{"a lag in real time", false, 0s, {3, 0, 0, 400, 3000}, {200, 3000, 70'000, 3000}},
       }) {
    const EndingClock clock{
        .is_virtual = row.is_virtual, .patience = row.patience, .network = row.times};
    const auto [first_pause, expected, catch_up, whole] = ending_limits(clock).network;
    EXPECT_EQ((std::array{first_pause, expected, catch_up, whole}), row.limits) << row.name;
  }
}

}  // namespace
}  // namespace causalcheck
