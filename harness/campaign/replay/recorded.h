#pragma once

#include <optional>
#include <set>
#include <string>

#include "harness/campaign/corpus.h"
#include "harness/formats/history/history_file.h"
#include "harness/run/run.h"
#include "harness/support/refusal.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// A saved run, as read from its files. `replay`, `--corpus` and the confirmation of a new failure
/// all take from here what they run and what they check.
struct Recorded {
  Plan plan{};
  std::optional<std::string> history{};  // the recorded text, when it is whole
  std::optional<HistoryFile> file{};     // the same, parsed
  std::optional<CorpusEntry> entry{};    // of a corpus, which has no bytes of a history
  std::string warning{};                 // why a history that is there is not compared with
  std::string upgrade{};                 // as LoadedPlan::upgrade

  /// There is something to compare another run with.
  [[nodiscard]] bool compares() const { return history || entry; }
  /// The calls to make again in their order; null where they are not all known.
  [[nodiscard]] const History* calls() const {
    return compares() && file ? &file->history : nullptr;
  }
  /// `options`, changed to check what was checked in the recorded run, with `overrides` on top.
  [[nodiscard]] RunnerOptions checked_alike(RunnerOptions options,
                                            const SettingsOverride& overrides = {}) const;
  /// The fingerprints of the violations that the recorded run has under `options`.
  [[nodiscard]] std::set<std::string> classes(const RunnerOptions& options) const;
};

/// Reads a plan file, a history with a plan in its header, an entry of a corpus, or a folder with a
/// plan and a history; "-" is standard input. Errors: what does not fit, with the path.
[[nodiscard]] Attempt<Recorded> recorded_at(const std::string& path);

/// The same from the bytes of one file, which errors call `name`.
[[nodiscard]] Attempt<Recorded> recorded_in(const std::string& name, std::string bytes);

[[nodiscard]] Recorded recorded_in(CorpusEntry entry);

}  // namespace causalcheck
