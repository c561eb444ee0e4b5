#pragma once

#include <optional>
#include <vector>

#include "checker/model/model.h"
#include "checker/model/table_offer.h"
#include "harness/shrink/shrink.h"
#include "harness/store/served_store.h"
#include "harness/support/refusal.h"

namespace causalcheck {

/// The calls that a test makes on a store's table of verbs.
struct ApiTest {
  /// One call, or several that all overlap. Each names its way.
  std::vector<std::vector<ApiCall>> stages{};
  ContractTerms contract{};
  /// The only result that the last call may have. Without it, the failure is an exception.
  std::optional<model::RightResult> right{};
  /// The test refuses a store that is not declared disposable.
  bool needs_declaration = false;
  /// Reads that have to find nothing in a new store, before the test touches one.
  std::vector<ApiCall> probes{};
  /// They remove the test's keys from a store that is the user's. Each key of such a test is
  /// {"$key": KEY}, and gets a prefix.
  std::vector<ApiCall> removals{};

  [[nodiscard]] bool checks_store() const { return needs_declaration || !probes.empty(); }
};

/// Whether a test can compare what the call returns.
[[nodiscard]] bool has_result(const ApiCall& call);

/// As `direct_calls`, for a failure against the model.
[[nodiscard]] Attempt<ApiTest> direct_api_calls(const ShrinkResult& shrunk,
                                                const ServedStore& store);

}  // namespace causalcheck
