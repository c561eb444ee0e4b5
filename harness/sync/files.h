#pragma once

#include <string>
#include <string_view>

#include "checker/documents/history.h"
#include "harness/support/refusal.h"
#include "harness/sync/plan.h"

/// Histories and plans of documents as files (docs/reference/sync-engines.md, "Files").
namespace causalcheck::documents {

[[nodiscard]] std::string history_text(const History& history);
[[nodiscard]] std::string plan_text(const Plan& plan);

/// Whether `path` is a regular file that says it is such a history, or such a plan. False of what
/// cannot be read: whoever reads it next says why.
[[nodiscard]] bool is_history_file(const std::string& path);
[[nodiscard]] bool is_plan_file(const std::string& path);

/// A history that can be judged. Errors: the first thing that does not fit, with path and line.
[[nodiscard]] Attempt<History> load_history(const std::string& path);
/// Errors: the first thing that does not fit, with path and member.
[[nodiscard]] Attempt<Plan> load_plan(const std::string& path);
[[nodiscard]] Attempt<Plan> parse_plan(std::string_view text);

}  // namespace causalcheck::documents
