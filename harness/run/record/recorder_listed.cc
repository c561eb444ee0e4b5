// Compares what reads of whole logs returned with the rest of the history.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "harness/run/record/listed_entries.h"
#include "harness/run/record/recorder.h"

namespace causalcheck {

void Recorder::record_listed(const std::vector<ListedEntry>& listed) {
  const auto lock = guard();
  if (listed.empty() || !slots_) return;
  using Place = std::pair<TopicId, Slot>;
  using Content = std::pair<MessageId, std::uint32_t>;  // with the digest of a changed payload
  std::map<Place, std::set<Content>> recorded;
  std::set<TopicId> drained;
  for (const Operation& o : history_.operations) {
    if (o.is_drain()) drained.insert(o.topic);
    if (o.outcome != Outcome::kOk || o.slot == kNoSlot || o.message == kNothing) continue;
    recorded[{o.topic, o.slot}].emplace(o.message, o.is_write() && !o.is_drain() ? 0 : o.payload);
  }
  for (const ListedEntry& one : listed) {
    const auto topic = std::find(history_.topics.begin(), history_.topics.end(), one.topic);
    Operation line;
    line.topic = static_cast<TopicId>(topic - history_.topics.begin());
    // A drain line would make a topic count as drained, and all that it lacks as lost.
    if (!drained.contains(line.topic)) continue;
    fill(line, one.entry);
    std::set<Content>& there = recorded[{line.topic, line.slot}];
    const bool is_new = there.emplace(line.message, line.payload).second;
    // The only message that anybody saw in its slot contradicts nothing.
    if (!is_new || (there.size() == 1 && line.outcome == Outcome::kOk)) continue;
    const std::string name = "a read by " + one.reader;
    const auto node = std::find(history_.nodes.begin(), history_.nodes.end(), name);
    line.node = static_cast<std::uint32_t>(node - history_.nodes.begin()) + 1;
    if (node == history_.nodes.end()) history_.nodes.push_back(name);
    line.start = next_++;
    append_returned(line);
  }
}

}  // namespace causalcheck
