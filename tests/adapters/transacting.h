#pragma once

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "harness/backend.h"
#include "harness/run/record/session_powers.h"
#include "harness/run/schedule/steady_runtime.h"

namespace causalcheck {

/// What one client reads of x and y in transactions, while another one keeps writing both in one.
struct TogetherReads {
  int equal = 0;
  int torn = 0;  // one of them from before a write of both, the other one from after it
};

/// `reads` of them, or up to the first torn one if `until_torn`.
inline TogetherReads read_while_both_are_written(Backend& backend, int reads,
                                                 bool until_torn = false) {
  constexpr Time kPatience = std::chrono::seconds(30);
  EXPECT_TRUE(backend.reset({"together", {"x", "y"}}).has_value());
  SteadyRuntime clock;
  const auto writer = backend.open({0, "A", 1}, clock, nullptr).value();
  const auto reader = backend.open({1, "B", 1}, clock, nullptr).value();
  const auto write = [&](int number) {
    const std::string value = std::to_string(number);
    const Message x{"x", value, false};
    const Message y{"y", value, false};
    const auto done =
        powers_of(*writer).transactions->transact({{"x", x}, {"y", y}}, clock.now() + kPatience);
    EXPECT_TRUE(done.has_value()) << done.error().text;
    return done.has_value();
  };
  TogetherReads found;
  if (!write(0)) return found;
  std::atomic<bool> done = false;
  std::jthread others([&] {
    for (int number = 1; !done && write(number);) ++number;
  });
  while (found.equal + found.torn < reads && !(until_torn && found.torn > 0)) {
    const auto both =
        powers_of(*reader).transactions->transact({{"x"}, {"y"}}, clock.now() + kPatience);
    EXPECT_TRUE(both.has_value()) << both.error().text;
    if (both.has_error()) break;
    const auto value = [&](std::size_t i) {
      const std::optional<Entry>& entry = both->at(i).entry;
      return entry ? entry->payload : "nothing";
    };
    ++(value(0) == value(1) ? found.equal : found.torn);
  }
  done = true;
  return found;
}

}  // namespace causalcheck
