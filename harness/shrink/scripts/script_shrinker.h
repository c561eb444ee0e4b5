#pragma once

#include <optional>

#include "harness/shrink/scripts/script_trials.h"

namespace causalcheck {

/// A run that shows a failure, with the script that repeats it.
struct FailedScript {
  Plan plan{};
  History history{};
  Report report{};
  std::vector<std::vector<std::uint32_t>> interrupting_cuts{};  // see OwnsFolder
  bool may_be_rare = true;  // so that hundreds of runs are worth their time
  /// If set, shrinking ends at a run that it accepts, once the needless kinds of fault have gone.
  std::function<bool(const History&)> is_small_enough{};
};

/// The failed run of `plan`. If the plan is too old to have a script, the history gives it one.
[[nodiscard]] FailedScript failed_script(Plan plan, History history, Report report, bool in_folder);

/// The smallest sublist of `failed` that still shows `symptom`, with the plainest values, keys and
/// clients. None if not even all of it does.
///
/// It tries short guesses, first without overlaps and then with them, and deletes from the first
/// that fails. Delays come only then: where nothing fails without them, and at the end to make a
/// race more frequent. Calls are never repeated, so the result is never larger than `failed`.
///
/// If `cause` is given and `failed` has a wrong result, the first pass stores its cause there.
/// `reached` gets the limit at which shrinking ended.
[[nodiscard]] std::optional<ShrinkResult> shrink_script(const RunnerSource& runners,
                                                        const FailedScript& failed,
                                                        const Symptom& symptom,
                                                        const ShrinkOptions& options,
                                                        std::optional<Cause>* cause = nullptr,
                                                        ShrinkLimit* reached = nullptr);

}  // namespace causalcheck
