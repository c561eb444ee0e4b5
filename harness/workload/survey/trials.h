#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "checker/verdict.h"
#include "harness/workload/plan/plan.h"
#include "harness/workload/table/api_menu.h"

namespace causalcheck {

/// Runs a plan, and returns its history until the next run. Null if it has none.
using ApiTrial = std::function<const History*(const Plan&)>;

/// Something that went wrong in a trial.
struct TrialFinding {
  std::string sentence{};
  std::optional<Plan> plan{};  // that shows it; none if the store may not be to blame
};

/// The runs by which the surveys of one store find its limits, and what went wrong in them.
struct Trials {
  ApiTrial run{};
  std::function<bool()> is_time_spent{};  // null if they have no budget
  bool may_stop = false;                  // the current run may end when it is
  bool may_fail = false;                  // nothing in the current run counts against the store
  std::uint64_t steps = 0;                // of the last run, in a simulation
  std::vector<TrialFinding> findings{};

  [[nodiscard]] bool is_late() const { return is_time_spent && is_time_spent(); }
};

/// Writes the script of a trial on the store of `menu`, and runs it.
class TrialScript {
 public:
  enum class Length : std::uint8_t {
    kWhole,
    kInBudget,  // it ends when the time of all trials is spent
    kShort,     // the same, and after a few seconds
  };

  /// `empty` is a plan without a script. `menu` and `trials` outlive this object.
  TrialScript(const ApiMenu& menu, Plan empty, Trials& trials);

  /// Begins an empty script.
  void begin();
  /// Returns its place among the calls.
  std::size_t add(const Invocation& method, std::vector<Datum> arguments);
  std::size_t add(ApiVerb verb, std::vector<Datum> arguments) {
    return add(*way_of(verb), std::move(arguments));
  }
  /// Null if the store was not opened.
  [[nodiscard]] const History* run(Length length = Length::kWhole);
  /// The script that has just run, up to its first wrong call. None if all were right.
  [[nodiscard]] std::optional<TrialFinding> finding_in(const History& history,
                                                       const Report& report) const;

  [[nodiscard]] Plan& plan() { return plan_; }
  [[nodiscard]] const Plan& plan() const { return plan_; }
  /// Null if the store lacks the verb.
  [[nodiscard]] const Invocation* way_of(ApiVerb verb) const;
  [[nodiscard]] Datum next_value() const;
  [[nodiscard]] Datum numbered_key(std::size_t number) const;

 private:
  const ApiMenu& menu_;
  Trials& trials_;
  Plan plan_;
};

/// "put("a", 1) was refused: why"
[[nodiscard]] std::string failed_call_text(const ApiCall& call);

}  // namespace causalcheck
