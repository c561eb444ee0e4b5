#include "harness/run/late_listing.h"

#include <algorithm>
#include <unordered_set>

#include "checker/timeline.h"
#include "harness/run/record/payload.h"

namespace causalcheck {

bool AwaitedWrites::are_in(const std::vector<Entry>& listed) const {
  if (writes_.empty()) return true;
  std::unordered_set<std::string_view> there;
  for (const Entry& entry : listed) {
    if (entry.unreadable) return true;  // any of them may be behind it
    there.insert(entry.payload);
  }
  if (lists_all_) {
    return std::all_of(writes_.begin(), writes_.end(),
                       [&](const Write& write) { return there.contains(write.payload); });
  }
  std::uint64_t last_called = 0;
  for (const Write& write : writes_) last_called = std::max(last_called, write.called);
  bool may_be_empty = false;
  for (const Write& write : writes_) {
    const bool replaced = write.answered < last_called;
    may_be_empty = may_be_empty || (write.vanishes && !replaced);
    if (replaced) there.erase(write.payload);
  }
  return !there.empty() || (may_be_empty && listed.empty());
}

bool has_what_was_read(const std::vector<Entry>& listed, const History& history, TopicId topic) {
  std::unordered_set<MessageId> unknown;
  std::unordered_set<MessageId> awaited;
  const bool overwrites = keeps_only_latest(history.declared);
  for (const Operation& o : history.operations) {  // in the order of their calls
    if (o.topic != topic || o.is_drain()) continue;
    const Outcome outcome = final_outcome(o);
    if (!o.is_write()) {
      if (outcome == Outcome::kOk && unknown.contains(o.message)) awaited.insert(o.message);
    } else if (outcome == Outcome::kInfo) {
      unknown.insert(o.message);
    } else if (outcome == Outcome::kOk && overwrites) {
      awaited.clear();  // AwaitedWrites waits for this one
    }
  }
  for (const Entry& entry : listed) {
    const std::optional<std::uint32_t> message = claimed_number(entry.payload);
    if (entry.unreadable || (overwrites && message && awaited.contains(*message))) return true;
    if (message) awaited.erase(*message);
  }
  return awaited.empty();
}

}  // namespace causalcheck
