#pragma once

#include <CLI/App.hpp>
#include <string>

#include "checker/verdict.h"
#include "harness/store/settings.h"
#include "harness/support/refusal.h"

namespace causalcheck::cli {

/// The settings that say how a history is judged, as words from the command line.
struct JudgingWords {
  std::string reads{};
  std::string slots{};
  std::string level{};
  std::string scope{};
  std::string retries{};
  std::string keeps{};
  std::string deletes{};
  std::string revisions{};
  std::string claim{};
  std::string grounding{};
};

/// What they come to.
struct Judging {
  SettingsOverride settings{};
  Grounding grounding = Grounding::kHappenedBefore;
};

/// Adds --level, --claim and --grounding to `command`.
void add_claim_options(CLI::App& command, JudgingWords& words);

/// Adds --keeps, --deletes and --revisions: what a key-value store leaves of a key.
void add_key_options(CLI::App& command, JudgingWords& words);

/// Adds --disposable, which takes effect as it is parsed.
void add_disposable_flag(CLI::App& command);

/// Adds --reads, --slots, --scope, --retries and those of keys: what a recorded run was promised.
void add_file_options(CLI::App& command, JudgingWords& words);

/// Understands the words. Errors: the first that is not known, with the known ones.
[[nodiscard]] Attempt<Judging> understand(const JudgingWords& words);

}  // namespace causalcheck::cli
