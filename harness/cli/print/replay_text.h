#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "harness/cli/commands/replay/other_answer.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck::cli {

/// What came of running something recorded again.
struct ReplayTally {
  /// What there was to compare with.
  enum class Against : std::uint8_t {
    kNothing,
    kHistory,    // the recorded bytes, and the classes of what broke in them
    kViolation,  // of an entry of a corpus: its fingerprint alone
  };
  Against against = Against::kNothing;
  std::uint32_t tries = 0;
  std::string cut_short{};            // "interrupted by SIGINT" before all tries were made
  std::uint32_t identical = 0;        // the same bytes again
  std::uint32_t same_violation = 0;   // a violation of the same class, the bytes aside
  std::uint32_t other_violation = 0;  // only others
  bool broke_then = true;             // something did in what was recorded
  bool is_of_error = false;           // what came back is an unexplained error, and no violation
  // On threads: calls and returns made again, and those that did not keep the recorded order.
  std::uint64_t turns = 0;
  std::uint64_t turns_early = 0;
  Environment environment{};          // that was set for it
  std::vector<std::string> delays{};  // what the plan holds back, in words
  /// Of the run that is shown, where what was recorded did not break in it.
  std::optional<OtherAnswer> other_answer{};
  std::string problem{};  // as ReplayPass::problem
  /// Of seeded threads whose history differs: as RunsRemotely::changes_since.
  std::optional<std::vector<std::string>> changes{};
  std::uint32_t other_schedules = 0;  // under which they have passed too
  std::string folder{};  // with the evidence of the run that is shown; empty: none was saved

  /// Something broke in what was recorded, and nothing does any more: that is no proof of anything.
  [[nodiscard]] bool is_missed() const {
    return against != Against::kNothing && broke_then && same_violation + other_violation == 0;
  }
};

/// How much came back, in a few words. Tools read it: these words stay.
[[nodiscard]] std::string_view grade(const ReplayTally& tally);

/// Why there is no verdict where the recorded violation is missed in `tries` runs of `backend`, and
/// what to do next. `chance`: it does not come out the same each time.
[[nodiscard]] std::string why_missed(std::uint32_t tries, std::string_view backend, bool chance);

/// A line with the grade, in how many of the tries, and whether the recorded order was kept; and
/// one that says which answer was another one.
[[nodiscard]] std::string replay_to_text(const ReplayTally& tally);

/// What is printed with --json: `report`, the members of the run that is shown, with the grade and
/// the counts as "replay".
[[nodiscard]] std::string replay_to_json(nlohmann::ordered_json report, const ReplayTally& tally);

}  // namespace causalcheck::cli
