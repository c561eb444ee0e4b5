#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/shrink/shrink.h"
#include "harness/store/served_store.h"
#include "harness/support/refusal.h"

namespace causalcheck {

/// A call that a test makes on the store itself.
struct DirectCall {
  Verb verb = Verb::kGet;
  std::string client{};  // empty for a final read
  std::vector<std::string> keys{};
  std::string value{};         // of a put
  std::uint32_t delay_us = 0;  // before it
  /// Of the read that is checked: the place of its key, and what it may return.
  std::size_t checked = 0;
  std::vector<std::optional<std::string>> allowed{};
};

/// One call, or the calls of several clients that run side by side. Each client keeps its order.
using CallStage = std::vector<DirectCall>;

/// What keeps any direct test from showing the failure, as the end of "it needs ...". Empty if
/// nothing does.
[[nodiscard]] std::string_view obstacle_to_direct_test(const ShrinkResult& shrunk,
                                                       const ServedStore& store);

/// The calls that show the failure of `shrunk` without a harness. Errors: what else it takes, as
/// the end of "it needs ...".
[[nodiscard]] Attempt<std::vector<CallStage>> direct_calls(const ShrinkResult& shrunk,
                                                           const ServedStore& store);

/// Whether the store crashed in a way that ends and fails a test which makes the same calls.
[[nodiscard]] bool is_fatal_crash(const History& history);

}  // namespace causalcheck
