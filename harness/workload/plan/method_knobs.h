#pragma once

#include <array>

#include "harness/store/optional_methods.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// How much a plan uses one of the OptionalMethods.
struct MethodKnob {
  Method method;
  const char* name;  // in plan files
  std::optional<std::uint32_t> Workload::*told;
  std::uint32_t PowerUse::*used;
};

inline constexpr std::array<MethodKnob, kMethodNames.size()> kMethodKnobs{{
    {Method::kList, "list_permille", &Workload::list_permille, &PowerUse::list_permille},
    {Method::kSubscribe, "subscribes", &Workload::subscribes, &PowerUse::subscribes},
    {Method::kExpiry, "expiry_permille", &Workload::expiry_permille, &PowerUse::expiry_permille},
    {Method::kMaintain, "maintain_permille", &Workload::maintain_permille,
     &PowerUse::maintain_permille},
    {Method::kReopen, "reopen_permille", &Workload::reopen_permille, &PowerUse::reopen_permille},
}};

}  // namespace causalcheck
