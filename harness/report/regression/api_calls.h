#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "checker/model/model.h"
#include "checker/model/table_offer.h"
#include "harness/shrink/shrink.h"
#include "harness/store/served_store.h"
#include "harness/support/refusal.h"

namespace causalcheck {

/// A call that a test makes on the store itself.
struct TestCall {
  Invocation invocation{};
  std::string client = "A";    // empty for a final read
  std::uint32_t delay_us = 0;  // before it
  /// What it has to return, if that is checked. In a race there may be further right results.
  std::optional<model::RightResult> right{};
  std::vector<Datum> also_right{};
};

/// One call, or the calls of several clients that run side by side. Each client keeps its order.
using TestStage = std::vector<TestCall>;

/// The calls that show a failure without a harness.
struct ApiTest {
  std::vector<TestStage> stages{};
  /// They were raised from a cascade or a plain script, and go to the methods of an object. A
  /// listing then has a second argument: the key that is looked up in it.
  bool is_plain = false;
  ContractTerms contract{};
  /// The test refuses a store that is not declared disposable.
  bool needs_declaration = false;
  /// Reads that have to find nothing in a new store, before the test touches one.
  std::vector<TestCall> probes{};
  /// They remove the test's keys from a store that is the user's. Each key of such a test is
  /// {"$key": KEY}, and gets a prefix.
  std::vector<TestCall> removals{};

  [[nodiscard]] bool checks_store() const { return needs_declaration || !probes.empty(); }
};

/// Whether a test can compare what the call returns.
[[nodiscard]] bool has_result(const Invocation& call);
[[nodiscard]] Datum marked_key(const Datum& key);
/// Whether the store crashed in a way that ends and fails a test which makes the same calls.
[[nodiscard]] bool is_fatal_crash(const History& history);

/// Errors: what else it takes to show the failure, as the end of "it needs ...".
[[nodiscard]] Attempt<ApiTest> direct_test_of(const ShrinkResult& shrunk, const ServedStore& store);
/// The part of that for a run of plain calls.
[[nodiscard]] Attempt<ApiTest> plain_test_of(const ShrinkResult& shrunk, const ServedStore& store);

}  // namespace causalcheck
