#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "harness/campaign/named_test.h"
#include "harness/testing/backend_test.h"

namespace causalcheck {

struct NamedBackendTest {
  NamedTest named{};
  BackendMaker make{};
  BackendTestOptions options{};
  Environment environment{};  // which `make` has applied, and plans record
  std::string known_file{};
  std::uint32_t jobs = 1;
  std::optional<std::uint64_t> first_seed{};  // overrides the options and the variables
  std::function<void(std::uint64_t seed)> before_run{};
};

struct NamedBackendResult {
  TestOutcome outcome{};
  std::string command{};  // runs the same seeds again
  bool has_met_known = false;
};

using Explore = std::function<CampaignResult(const CampaignOptions&)>;

/// As `test_backend`, with the saved failures and the messages that tests have in all languages.
/// If `explore` is set, it runs in place of the seeds. The caller holds StopSignals.
[[nodiscard]] NamedBackendResult test_named_backend(
    const NamedBackendTest& test, const Explore& explore,
    const std::function<void(const std::string&)>& say);

}  // namespace causalcheck
