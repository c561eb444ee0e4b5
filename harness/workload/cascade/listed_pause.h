#pragma once

#include <array>
#include <chrono>

#include "harness/store/runtime.h"
#include "harness/workload/plan/choices.h"
#include "harness/workload/plan/guide.h"

namespace causalcheck {

/// After a call of a program or a script, in virtual time: no pause; one in which some messages of
/// a simulated network arrive; one in which all do.
inline constexpr std::array<Time, 3> kListedPauses{Time::zero(), std::chrono::microseconds(100),
                                                   std::chrono::milliseconds(20)};

[[nodiscard]] inline Time draw_listed_pause(Choices& choices) {
  constexpr std::uint32_t kPauseOneIn = 16;  // where a seed makes the choices
  if (choices.guide() != nullptr) choices.guide()->pause_may_follow();
  return kListedPauses[choices.next_by(kListedPauses.size(), [&] {
    const std::uint32_t drawn = Choices::bounded(choices.unrecorded_bits(), kPauseOneIn);
    return drawn < kListedPauses.size() ? drawn : 0;
  })];
}

}  // namespace causalcheck
