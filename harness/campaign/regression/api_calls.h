#pragma once

#include <optional>
#include <vector>

#include "checker/model/model.h"
#include "harness/campaign/shrink.h"
#include "harness/refusal.h"
#include "harness/served_store.h"

namespace causalcheck {

/// The calls that a test makes on a store's table of verbs.
struct ApiTest {
  /// One call, or several that all overlap. Each names its way.
  std::vector<std::vector<ApiCall>> stages{};
  Datum contract{};
  /// The only result that the last call may have.
  std::optional<model::RightResult> right{};
  /// Without `right`: the test fails if all results are the recorded ones. With neither, the
  /// failure is an exception.
  bool forbids_results = false;
};

/// Whether a test can compare what the call returns.
[[nodiscard]] bool has_result(const ApiCall& call);

/// As `direct_calls`, for a failure against the model.
[[nodiscard]] Attempt<ApiTest> direct_api_calls(const ShrinkResult& shrunk,
                                                const ServedStore& store);

}  // namespace causalcheck
