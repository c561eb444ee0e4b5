#include "checker/judge/observed_order.h"

#include <algorithm>
#include <unordered_set>

namespace causalcheck {
namespace {

/// So many operations of the client, and of each topic so many messages, are looked back at.
constexpr std::ptrdiff_t kLookedBack = 32;
/// So many clauses are listed where there are more than were looked at.
constexpr std::size_t kNewestListed = 3;
/// Entries of all clocks together: a quarter of a gigabyte.
constexpr std::uint64_t kClockEntriesMax = std::uint64_t{1} << 26U;

/// Whether every event can have a clock. Publishes off the chains are kept one by one.
bool clocks_fit(const History& history, const Timeline& line) {
  std::uint64_t width = history.clients.size();
  for (std::uint32_t e = 0; e < line.events.size(); ++e) {
    if (!line.leads_on(e)) ++width;
  }
  return width * line.events.size() <= kClockEntriesMax;
}

}  // namespace

ObservedOrder::ObservedOrder(const History& history, const Timeline& line, Grounding grounding)
    : history_(history), line_(line), grounding_(grounding) {
  if (!clocks_fit(history, line)) return;
  clocks_.emplace(history, line);
  const bool feed = history.declared.reads == Reads::kFeed;
  for (OperationIndex i = 0; i < history.operations.size(); ++i) {
    const Operation& o = history.operations[i];
    if (o.is_drain() || o.end == kNever) continue;
    const bool own_ack = !feed && o.is_write() && line.messages[o.message].send == i &&
                         line.messages[o.message].ok && !line.messages[o.message].conflicted;
    if (own_ack || is_observation(history, line.messages, o)) own_[lane_of(o)].push_back(i);
  }
  for (auto& [lane, operations] : own_) {
    std::stable_sort(operations.begin(), operations.end(), [&](OperationIndex a, OperationIndex b) {
      return history.operations[a].end < history.operations[b].end;
    });
  }
  publishes_.resize(history.topics.size());
  is_copy_.resize(line.events.size());
  std::vector<std::unordered_set<MessageId>> seen(feed ? history.clients.size() : 0);
  for (std::uint32_t e = 0; e < line.events.size(); ++e) {
    const Event& event = line.events[e];
    if (event.is_publish) {
      if (event.message != kNothing && line.publish_of(event.message) == e) {
        publishes_[history.operations[event.operation].topic].push_back(e);
      }
    } else if (feed) {
      is_copy_[e] = !seen[event.at.client].insert(event.message).second;
    }
  }
}

std::uint64_t ObservedOrder::lane_of(const Operation& operation) const {
  const TopicId topic = history_.declared.scope == Scope::kAll ? 0 : operation.topic;
  return std::uint64_t{operation.client} << 32U | topic;
}

bool ObservedOrder::is_before(MessageId a, MessageId b) const {
  return clocks_->order(line_.publish_of(a), line_.publish_of(b)) == ClockOrder::kBefore;
}

bool ObservedOrder::speaks_of(MessageId w, MessageId m) const {
  const Operation& send_w = history_.operations[line_.messages[w].send];
  const Operation& send_m = history_.operations[line_.messages[m].send];
  switch (history_.declared.level) {
    case Level::kTotal:
      return grounding_ == Grounding::kInstrumentation || send_w.topic == send_m.topic ||
             history_.declared.scope == Scope::kAll;
    case Level::kFifo:
      if (send_w.client != send_m.client) return false;
      break;
    case Level::kCausal:
      break;
  }
  return is_before(w, m) || is_before(m, w);
}

/// The messages of `topic` that precede `m`, by their ids.
std::vector<MessageId> ObservedOrder::before_on(TopicId topic, MessageId m) const {
  const std::vector<std::uint32_t>& events = publishes_[topic];
  const auto end = std::lower_bound(events.begin(), events.end(), line_.publish_of(m));
  const auto begin = end - std::min(end - events.begin(), kLookedBack);
  std::vector<MessageId> found;
  for (auto event = begin; event != end; ++event) {
    const MessageId k = line_.events[*event].message;
    if (!line_.messages[k].conflicted && is_before(k, m)) found.push_back(k);
  }
  std::sort(found.begin(), found.end());
  return found;
}

/// What counts as w for this read: each message once, in the order in which it came to count. On
/// another topic of a latest reader, the messages of this topic that precede it stand for it.
ObservedOrder::Counted ObservedOrder::counted_for(OperationIndex read) const {
  const Operation& r = history_.operations[read];
  const bool feed = history_.declared.reads == Reads::kFeed;
  const Position limit = feed ? r.end : r.start;
  Counted counted;
  const auto lane = own_.find(lane_of(r));
  if (lane == own_.end()) return counted;
  const std::vector<OperationIndex>& own = lane->second;
  const auto end = std::partition_point(
      own.begin(), own.end(), [&](OperationIndex i) { return history_.operations[i].end < limit; });
  const auto begin = end - std::min(end - own.begin(), kLookedBack);
  counted.left_out = static_cast<std::size_t>(begin - own.begin());
  std::vector<MessageId>& messages = counted.messages;
  const auto take = [&messages](MessageId m) {
    if (!std::ranges::contains(messages, m)) messages.push_back(m);
  };
  for (auto i = begin; i != end; ++i) {
    const Operation& o = history_.operations[*i];
    if (feed || o.topic == r.topic) {
      take(o.message);
    } else {
      for (const MessageId m : before_on(r.topic, o.message)) take(m);
    }
  }
  return counted;
}

std::string_view ObservedOrder::verdict_on(MessageId w, MessageId m, std::uint32_t event) const {
  if (symbol(w).number < symbol(m).number) return "";
  if (is_copy_[event]) return ", a duplicate";  // P3 is judged on first copies only
  if (grounding_ == Grounding::kInstrumentation || is_before(m, w)) return " is FALSE";
  return ", called the other way round";
}

ObservedOrder::Added ObservedOrder::added_by(OperationIndex read) const {
  Added added;
  if (!clocks_) return added;
  const MessageId m = history_.operations[read].message;
  const Counted counted = counted_for(read);
  for (const MessageId w : counted.messages) {
    if (w == m || !speaks_of(w, m)) continue;
    added.clauses.push_back({{Principle::kObservedOrder, symbol(w), symbol(m), read},
                             verdict_on(w, m, line_.event_of[read])});
  }
  added.left_out = counted.left_out;
  if (added.left_out == 0 && added.clauses.size() <= static_cast<std::size_t>(kLookedBack)) {
    return added;
  }
  // Those further back follow from the newest and from what was said of these before.
  const std::size_t all = added.clauses.size();
  std::size_t place = 0;
  std::erase_if(added.clauses, [&](const ToldClause& told) {
    return ++place + kNewestListed <= all && told.verdict.empty();
  });
  added.left_out += all - added.clauses.size();
  return added;
}

}  // namespace causalcheck
