#pragma once

// The parts of `fuzz` that `test` shares.

#include <CLI/App.hpp>
#include <functional>
#include <memory>

#include "harness/campaign/campaign.h"
#include "harness/cli/commands/fuzz/fuzz_arguments.h"
#include "harness/search/search_subject.h"

namespace causalcheck::cli {

/// What a campaign tests, as far as its options do not say.
struct Tested {
  bool small_first = false;
  bool simulated = false;
  std::shared_ptr<SearchSubject> search{};
};

/// Starts a backend with `make`, and fits the faults and workload of `options` to it.
[[nodiscard]] Result<Tested> use_backend(
    const FuzzArguments& a, const std::function<Result<std::unique_ptr<Backend>>()>& make,
    CampaignOptions& options);

/// Adds the flags of `fuzz`. They are parsed into `a`.
void add_fuzz_flags(CLI::App* command, FuzzArguments* a);

}  // namespace causalcheck::cli
