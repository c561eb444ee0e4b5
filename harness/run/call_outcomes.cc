#include "harness/run/call_outcomes.h"

namespace causalcheck {

std::string_view to_string(CallType type) {
  constexpr std::array<std::string_view, kCallTypeCount> kNames{
      "write",          "delete",      "compare-and-set",       "read",
      "multi-key-read", "transaction", "read-only-transaction", "receive"};
  return kNames[static_cast<std::size_t>(type)];
}

void CallOutcomes::merge(const CallOutcomes& other) {
  if (other.calls == 0) return;
  calls += other.calls;
  succeeded += other.succeeded;
  refused.merge(other.refused);
  unexplained.merge(other.unexplained);
  recovering.merge(other.recovering);
  overdue.merge(other.overdue);
  if (other.final_series.calls > final_series.calls) final_series = other.final_series;
  outages_ended += other.outages_ended;
  outages_open.merge(other.outages_open);
}

}  // namespace causalcheck
