#include "harness/workload/plan/choices.h"

#include "harness/workload/plan/guide.h"

namespace causalcheck {

std::uint32_t Choices::guided(std::uint32_t n) { return guide_->draw(n); }

}  // namespace causalcheck
