#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "harness/support/refusal.h"

namespace causalcheck {

/// Who made a run, when and where: what run.json beside a saved run says. None of it is part of
/// plan and history, whose bytes depend on the plan alone.
struct RunFacts {
  std::string version{};  // of causalcheck: "0.1.0"
  std::string commit{};   // "97628e6c41d0"
  std::string command{};  // makes the run again
  std::string backend{};  // as the user named it
  std::string when{};     // "2026-12-22T01:50:43Z"
  std::string machine{};  // its kind: "Linux x86_64, 2 processors"
  bool operator==(const RunFacts&) const = default;
};

/// Those of a run that is made here and now.
[[nodiscard]] RunFacts run_facts(std::string_view backend, std::string_view command);

/// "causalcheck 0.1.0 (97628e6c41d0), 2026-12-22T01:50:43Z, Linux x86_64, 2 processors"
[[nodiscard]] std::string to_string(const RunFacts& facts);

/// Keeps `facts` in `folder`, as run.json. Errors: whatever the system says, with the path.
[[nodiscard]] Attempt<void> write_run_facts(const std::string& folder, const RunFacts& facts);

/// What is kept there; none where nothing is, or nothing that can be read.
[[nodiscard]] std::optional<RunFacts> read_run_facts(const std::string& folder);

}  // namespace causalcheck
