#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "checker/call_failure.h"
#include "checker/history.h"
#include "checker/verdict.h"

// Checks a run of the whole API against a sequential model: a map, a queue, a log, or the user's
// own.

namespace causalcheck::model {

struct Result {
  std::optional<Failure> failure{};
  std::uint64_t checked = 0;  // results that were compared, even if any would have passed
  std::uint64_t ordered = 0;  // overlapping calls for which one order had to exist
  bool is_undecided = false;  // the search was too large, or steps of the user's model are missing
  /// For each of History::api_calls, whether it was decided. A read is if the model would have
  /// rejected another plausible result, and a write if such a read showed its effect.
  std::vector<bool> decided{};
  /// Of a log: how many results could have broken each guarantee.
  std::map<Guarantee, std::uint64_t> judged{};

  /// Of another check of the same history.
  void add(Result other);
  void decide(std::size_t call) {
    if (call >= decided.size()) decided.resize(call + 1);
    decided[call] = true;
  }
};

/// Asks what the user's model makes of one call in one state. States are numbers, and 0 is the
/// first.
struct OwnQuestion {
  double state = 0;
  std::size_t call = 0;   // an index into History::api_calls
  Datum arguments{};      // null, or those of the call with the model's own ids
  bool may_stop = false;  // the answer has to include the ways to leave the call half done
};
struct OwnStep {
  enum class End : std::uint8_t { kDone, kRefused, kHalfDone };
  double next = 0;
  Datum expected{};
  End end = End::kDone;
};
/// Returns each outcome that the model allows. Empty if they are not known.
using OwnModel = std::function<std::vector<OwnStep>(const OwnQuestion&)>;

/// Whether the run is checked against the user's own model.
[[nodiscard]] bool has_own_model(const History& history);
/// Whether it calls the verbs of a log.
[[nodiscard]] bool is_of_log(const History& history);

/// Uses the steps that the history's ApiVerb::kModel call lists, unless `own` is given.
[[nodiscard]] Result check_calls(const History& history, const OwnModel& own = {});

/// Whether another client's call overlaps it, for each of History::api_calls.
[[nodiscard]] std::vector<bool> overlapped_calls(const History& history);

/// The error of a call that hung.
inline constexpr const char* kNoReturn = "it did not return in time (--call-timeout)";
[[nodiscard]] bool has_hung(const ApiCall& call);
/// Whether it hung, or the program ended during it.
[[nodiscard]] bool is_fatal(const ApiCall& call);

/// The first call whose error neither a fault nor the model accounts for; null if there is none.
[[nodiscard]] const ApiCall* first_unexplained(const History& history);

/// The same as a Failure.
[[nodiscard]] std::optional<Failure> unexplained_error(const History& history);

/// What `report` has of the model or else of the first broken guarantee, or else that error.
[[nodiscard]] std::optional<Failure> failure_or_error(const Report& report, const History& history);

/// The kind of `failure`, for its fingerprint: "get after clear", "error in scan".
[[nodiscard]] std::string kind_of(const Failure& failure, const History& history);

}  // namespace causalcheck::model
