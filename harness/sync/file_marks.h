#pragma once

#include <cstddef>

namespace causalcheck::documents {

/// The members by which a file says that it is a sync engine's history, or its plan.
inline constexpr const char* kHistoryMark = "sync_history";
inline constexpr const char* kPlanMark = "sync_plan";

inline constexpr std::size_t kPlanBytesMax = std::size_t{1} << 20U;

}  // namespace causalcheck::documents
