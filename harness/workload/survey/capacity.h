#pragma once

#include <cstddef>
#include <optional>

#include "harness/workload/survey/trials.h"

namespace causalcheck {

/// Fills a store that declares no capacity, which may refuse further keys but not lose any. That
/// takes thousands of calls, so it goes only as far as the runs so far need.
class CapacitySurvey {
 public:
  /// `empty` is a plan without a script. `menu` and `trials` outlive this object.
  CapacitySurvey(const ApiMenu& menu, const Variety& variety, Plan empty, Trials& trials);

  /// Whether a run may use so many keys. If not, `bounded_menu` is for that run.
  [[nodiscard]] bool has_room_for(std::size_t keys);
  /// Fills the store as far as any run can.
  void finish();
  /// Null unless the store has turned out to be full.
  [[nodiscard]] const ApiMenu* bounded_menu() const { return bounded_ ? &*bounded_ : nullptr; }

 private:
  struct Filled {
    std::size_t kept = 0;
    bool is_like_full = false;  // it has kept or cleanly refused each key
    std::optional<TrialFinding> finding{};
  };

  /// Puts `count` keys, and reads them back.
  Filled fill(std::size_t count, TrialScript::Length length);
  void report_with_fewer_keys(std::optional<TrialFinding> finding);

  const ApiMenu& menu_;
  Trials& trials_;
  TrialScript script_;
  bool is_finished_;
  std::size_t kept_ = 0;  // the most keys that it has held
  std::optional<ApiMenu> bounded_{};
};

}  // namespace causalcheck
