#include "harness/workload/table/method_draws.h"

#include <algorithm>

namespace causalcheck {

void MethodDraws::choose(const std::function<bool(ApiVerb)>& fits) {
  const std::uint32_t of_four = takes_turns_ ? 4 : draws_.between(1, 4);
  for (const Invocation& method : menu_.methods) {
    const bool is_basic = method.verb == ApiVerb::kPut || method.verb == ApiVerb::kGet ||
                          method.verb == ApiVerb::kEnqueue || method.verb == ApiVerb::kDequeue ||
                          method.verb == ApiVerb::kCommitRecord || method.verb == ApiVerb::kRead;
    const bool is_needed = is_basic && !uses(method.verb);
    if (gets_notifications(method.verb)) continue;
    if (fits(method.verb) && (draws_.between(1, 4) <= of_four || is_needed)) use(method);
  }
}

bool MethodDraws::uses(ApiVerb verb) const {
  return std::ranges::any_of(used_, [verb](const Invocation* one) { return one->verb == verb; });
}

void MethodDraws::weigh(bool has_many_keys) {
  std::uint32_t total = 0;
  for (const Invocation* const method : used_) {
    const bool is_rare = has_many_keys && row_of(method->verb).reach == ApiReach::kStore;
    const std::uint32_t weight = row_of(method->verb).weight * draws_.one_of<4>({1, 2, 2, 6});
    up_to_.push_back(total += is_rare ? 1 + weight / 4 : weight);
  }
}

const Invocation& MethodDraws::draw() {
  if (takes_turns_) {
    if (round_.empty()) round_ = used_;
    const Invocation* const method = draws_.pick(round_);
    std::erase(round_, method);
    return *method;
  }
  const auto place = std::ranges::upper_bound(up_to_, draws_.below(up_to_.back())) - up_to_.begin();
  return *used_[static_cast<std::size_t>(place)];
}

const Invocation* MethodDraws::draw_racing() {
  for (int tries = 0; tries < 8; ++tries) {
    const Invocation& method = draw();
    const ApiVerbRow& row = row_of(method.verb);
    const bool is_alone = row.opens_handle() || method.verb == ApiVerb::kAck ||
                          method.verb == ApiVerb::kNack || method.verb == ApiVerb::kTruncate ||
                          (row.reach == ApiReach::kNothing && method.verb != ApiVerb::kMaintain);
    if (!is_alone) return &method;
  }
  return nullptr;
}

}  // namespace causalcheck
