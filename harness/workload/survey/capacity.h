#pragma once

#include <cstddef>
#include <optional>

#include "harness/workload/survey/trials.h"

namespace causalcheck {

/// Whether the store may be a cache although it does not say so.
[[nodiscard]] bool may_hide_capacity(const ApiMenu& menu);

/// Finds out whether a store that declares no capacity is a cache. That takes thousands of calls,
/// so it goes only as far as the runs so far need.
class CapacitySurvey {
 public:
  /// `empty` is a plan without a script. `menu` and `trials` outlive this object.
  CapacitySurvey(const ApiMenu& menu, const Variety& variety, Plan empty, Trials& trials);

  /// Whether a run may use so many keys. If not, `bounded_menu` is for that run.
  [[nodiscard]] bool has_room_for(std::size_t keys);
  /// Fills the store as far as any run can.
  void finish();
  /// Null unless the store has turned out to be a cache.
  [[nodiscard]] const ApiMenu* bounded_menu() const { return bounded_ ? &*bounded_ : nullptr; }

 private:
  struct Filled {
    std::size_t kept = 0;
    bool is_like_full = false;  // it kept the last key or refused it, and no result is wrong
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
