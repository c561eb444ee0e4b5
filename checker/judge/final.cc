// What can only be judged at the end: the durable log, what readers were owed, identity.
#include <algorithm>
#include <map>
#include <set>
#include <unordered_map>

#include "checker/judge/checker_impl.h"
#include "checker/judge/fault_overlap.h"

namespace causalcheck {
namespace {

/// What the drain of one topic could not tell.
struct Unreadable {
  bool anywhere = false;      // a line that may hide any message
  std::vector<Slot> slots{};  // slots that may hold any message; sorted

  [[nodiscard]] bool none() const { return !anywhere && slots.empty(); }
  [[nodiscard]] bool may_hide(Slot slot) const {
    return anywhere || std::binary_search(slots.begin(), slots.end(), slot);
  }
};

/// A read or drain line that does not tell its content: it ended info, or its slot could not be
/// read.
bool is_unreadable(const Operation& line, bool slots) {
  return final_outcome(line) != Outcome::kOk ||
         (slots && line.message != kNothing && line.slot == kNoSlot);
}

Unreadable unreadable_of(const History& history, const std::vector<OperationIndex>& lines,
                         bool slots) {
  Unreadable hidden;
  for (const OperationIndex i : lines) {
    const Operation& line = history.operations[i];
    if (!is_unreadable(line, slots)) continue;
    if (line.slot == kNoSlot) {
      hidden.anywhere = true;
    } else {
      hidden.slots.push_back(line.slot);
    }
  }
  std::sort(hidden.slots.begin(), hidden.slots.end());
  return hidden;
}

/// The slots in which the drain shows a message.
std::set<std::pair<TopicId, Slot>> occupied_slots(const History& history) {
  std::set<std::pair<TopicId, Slot>> occupied;
  for (const Operation& line : history.operations) {
    if (line.is_drain() && line.message != kNothing) occupied.emplace(line.topic, line.slot);
  }
  return occupied;
}

}  // namespace

/// Whether a delete may be why `id` is not there any more, or why it is not, being one itself.
bool Checker::Impl::may_be_deleted(MessageId id, Slot slot) const {
  const MessageState& m = messages_[id];
  if (deletes_.empty()) return false;
  const TopicDeletes& deletes = deletes_[m.topic];
  if (deletes.called > deletes.settled) return true;
  if (deletes.settled == 0) return false;
  return slots_ && slot != kNoSlot ? deletes.newest >= slot : !rows_.covers(m.past, deletes.steps);
}

/// Marks what is lost, and judges no-lost-writes. A write of unknown outcome is owed to nobody, but
/// once it was read it is a cause like any other, and is marked when it was rolled back.
void Checker::Impl::judge_drain() {
  const auto empty = [](const std::vector<OperationIndex>& lines) { return lines.empty(); };
  if (std::all_of(drained_.begin(), drained_.end(), empty)) return;
  std::vector<bool> at_own_slot(messages_.size(), false);
  std::vector<Unreadable> hidden(topics_);
  for (TopicId t = 0; t < topics_; ++t) {
    hidden[t] = unreadable_of(*history_, drained_[t], numbered_);
    for (const OperationIndex i : drained_[t]) {
      const Operation& line = op(i);
      if (line.message == kNothing || is_unreadable(line, numbered_)) continue;
      if (!usable(line.message, t)) continue;
      if (op(messages_[line.message].send).slot == line.slot) at_own_slot[line.message] = true;
    }
  }

  // Where only the latest is kept: what survived of a topic at its largest slot, as largest step
  // per author.
  struct Survivors {
    Slot newest = kNoSlot;
    Row steps{};
    std::vector<MessageId> unacknowledged{};
    bool any = false;
    bool unplaced = false;  // something is there that has no place in happened-before
  };
  std::vector<Survivors> survivors(latest_ ? topics_ : 0);
  for (TopicId t = 0; t < survivors.size(); ++t) {
    Survivors& s = survivors[t];
    const auto for_each_message = [&](auto visit) {
      for (const OperationIndex i : drained_[t]) {
        if (op(i).message != kNothing && !is_unreadable(op(i), numbered_)) visit(op(i));
      }
    };
    for_each_message([&](const Operation& line) {
      s.any = true;
      s.unplaced = s.unplaced || !usable(line.message, t);
      if (slots_) s.newest = std::max(s.newest, line.slot);
    });
    for_each_message([&](const Operation& line) {
      const MessageState& m = messages_[line.message];
      if (s.unplaced || (slots_ && line.slot != s.newest)) return;
      if (m.ok) rows_.raise(s.steps, m.sender, m.step);
      if (!m.ok) s.unacknowledged.push_back(line.message);
    });
  }

  std::optional<std::set<std::pair<TopicId, Slot>>> occupied;  // filled at the first loss
  const auto is_replaced = [&](TopicId topic, Slot slot) {
    if (latest_) return survivors[topic].any;
    if (!slots_ || slot == kNoSlot) return false;
    if (!occupied) occupied = occupied_slots(*history_);
    return occupied->contains({topic, slot});
  };
  for (MessageId id = 0; id < messages_.size(); ++id) {
    MessageState& m = messages_[id];
    if (!m.sent || m.conflicted || drained_[m.topic].empty()) continue;
    if (may_forget(history_->declared) && !survivors[m.topic].any) continue;
    if (!m.ok && (!m.observed || m.durable || !hidden[m.topic].none())) continue;
    const Slot slot = m.ok ? op(m.send).slot : m.first_slot;
    const Unreadable& dark = hidden[m.topic];
    const bool has_place = slots_ && slot != kNoSlot && !latest_;
    const bool found_there = has_place ? at_own_slot[id] : m.durable;
    const bool may_be_hidden = has_place ? dark.may_hide(slot) : !dark.none();
    if (!found_there && may_be_hidden) continue;  // nobody can say
    if (m.ok) judged(Guarantee::kNoLostWrites);
    bool lost = !found_there;
    if (lost && latest_) {
      const Survivors& s = survivors[m.topic];
      if (s.unplaced) {
        lost = false;
      } else if (slots_ && s.any && slot != kNoSlot && slot != s.newest) {
        lost = slot > s.newest;
      } else {
        lost = rows_.covers(m.past, s.steps) &&
               std::all_of(s.unacknowledged.begin(), s.unacknowledged.end(),
                           [&](MessageId k) { return in_past(k, m.past); });
      }
    }
    const bool may_have_gone = !latest_ || !survivors[m.topic].any;
    if (!lost || (may_have_gone && may_be_deleted(id, slot))) continue;
    // Its own slot does not hold it; where a second copy is possible, an unreadable one may.
    const bool may_be_elsewhere = history_->declared.retries != Retries::kNone && !dark.none();
    m.lost = !m.durable && !may_be_elsewhere;
    some_lost_ = some_lost_ || m.lost;
    if (!m.ok) continue;
    found(Guarantee::kNoLostWrites, {.reason = Reason::kMissingAtDrain,
                                     .operation = m.send,
                                     .effect = id,
                                     .topic = m.topic,
                                     .replaced = is_replaced(m.topic, slot)});
  }
}

/// The log itself, in order of first slots, read like a feed: what lies in front of its cause?
void Checker::Impl::judge_first_slots() {
  if (!slots_) return;
  struct Log {
    std::vector<MessageId> messages{};
    Slot last = kNoSlot;
    bool sorted = true;
  };
  std::vector<Log> logs(topics_);
  for (Log& log : logs) log.messages.reserve(messages_.size() / topics_);
  for (MessageId id = 0; id < messages_.size(); ++id) {
    const MessageState& m = messages_[id];
    if (!m.sent || m.conflicted || m.failed || m.first_slot == kNoSlot) continue;
    Log& log = logs[m.topic];
    log.messages.push_back(id);
    log.sorted = log.sorted && log.last <= m.first_slot;
    log.last = m.first_slot;
  }
  Row implied;
  Row counted;
  for (TopicId t = 0; t < topics_; ++t) {
    std::vector<MessageId>& log = logs[t].messages;
    const auto earlier = [&](MessageId a, MessageId b) {
      return messages_[a].first_slot < messages_[b].first_slot;
    };
    if (!logs[t].sorted) std::stable_sort(log.begin(), log.end(), earlier);
    const bool all_listed =
        !latest_ && !drained_[t].empty() && unreadable_of(*history_, drained_[t], numbered_).none();
    rows_.clear(implied);
    rows_.clear(counted);
    std::size_t joined = 0;  // messages of `log` that lie in front of the current slot
    for (std::size_t i = 0; i < log.size(); ++i) {
      for (; messages_[log[joined]].first_slot < messages_[log[i]].first_slot; ++joined) {
        const MessageState& before = messages_[log[joined]];
        rows_.merge(implied, before.past);
        rows_.raise(counted, before.sender, before.step);
      }
      const MessageState& k = messages_[log[i]];
      const bool known = all_listed || (k.ok && history_->declared.retries == Retries::kNone);
      if (!known || joined == 0) continue;
      const Finding finding{.reason = Reason::kFirstSlotsAgainstOrder,
                            .operation = k.send,
                            .cause = log[i],
                            .topic = t};
      judged(Guarantee::kCausal);
      if (in_past(log[i], implied)) found(Guarantee::kCausal, finding);
      if (rows_.at(counted, k.sender) != 0) {
        judged(Guarantee::kMonotonicWrites);
        if (fifo_behind(log[i], counted)) found(Guarantee::kMonotonicWrites, finding);
      }
      judged(Guarantee::kWritesFollowReads);
      if (reads_behind(log[i], counted)) found(Guarantee::kWritesFollowReads, finding);
    }
  }
}

/// Feed: readers that were given an effect and, to the end, never its cause.
void Checker::Impl::judge_effects_at_readers() {
  if (!feed_) return;
  const auto askers = readers_.askers();
  for (MessageId id = 0; id < messages_.size(); ++id) {
    const MessageState& k = messages_[id];
    if (!k.sent || k.conflicted || k.failed) continue;
    for (const auto& [c, asker] : askers[k.topic]) {
      if (c == k.sender || first_seen(id, c) != 0) continue;
      const ReaderState::Rows& rows = one_scope_ ? reader(c, 0).rows : asker->rows;
      const Finding finding{.reason = Reason::kEffectWithoutCause,
                            .operation = k.send,
                            .cause = id,
                            .client = c,
                            .topic = k.topic};
      judged(Guarantee::kCausal);
      if (in_past(id, rows.implied)) found(Guarantee::kCausal, finding);
      judged(Guarantee::kMonotonicWrites);
      if (fifo_behind(id, rows.counted)) found(Guarantee::kMonotonicWrites, finding);
      judged(Guarantee::kWritesFollowReads);
      if (reads_behind(id, rows.counted)) found(Guarantee::kWritesFollowReads, finding);
    }
  }
}

/// The drain: an effect that is durable while its cause is lost, or a cause that survived an
/// acknowledged effect.
void Checker::Impl::judge_effects_at_drain() {
  if (!some_lost_) return;
  struct Durable {
    Row implied{};
    Row counted{};
    bool any = false;
    // For "k survived, w lost": smallest step at which each client observed a survivor, and at
    // which an author published or observed its own one.
    std::unordered_map<ClientId, std::uint32_t> seen{};
    std::unordered_map<ClientId, std::uint32_t> own{};
  };
  const auto lower = [](std::unordered_map<ClientId, std::uint32_t>& steps, ClientId c,
                        std::uint32_t step) {
    std::uint32_t& least = steps.try_emplace(c, step).first->second;
    least = std::min(least, step);
  };
  const auto is_before = [](const std::unordered_map<ClientId, std::uint32_t>& steps,
                            const MessageState& m) {
    const auto least = steps.find(m.sender);
    return least != steps.end() && least->second < m.step;
  };
  const bool all = history_->declared.scope == Scope::kAll;
  std::vector<Durable> there(topics_);
  std::vector<Durable> scope(all ? 1 : topics_);
  for (MessageId id = 0; id < messages_.size(); ++id) {
    const MessageState& m = messages_[id];
    if (!m.durable) continue;
    Durable& s = scope[all ? 0 : m.topic];
    rows_.merge(s.implied, m.past);
    rows_.raise(s.counted, m.sender, m.step);
    Durable& d = there[m.topic];
    d.any = true;
    sightings_.for_each(m.seen, [&](ClientId c, std::uint32_t step) { lower(d.seen, c, step); });
    const std::uint32_t own = m.ok ? m.step : first_seen(id, m.sender);
    if (own != 0) lower(d.own, m.sender, own);
  }
  for (MessageId id = 0; id < messages_.size(); ++id) {
    const MessageState& m = messages_[id];
    if (!m.lost) continue;
    const Durable& s = scope[all ? 0 : m.topic];
    const Finding lost_cause{
        .reason = Reason::kEffectWithoutCause, .operation = m.send, .cause = id, .topic = m.topic};
    if (in_past(id, s.implied)) found(Guarantee::kCausal, lost_cause);
    if (fifo_behind(id, s.counted)) found(Guarantee::kMonotonicWrites, lost_cause);
    if (reads_behind(id, s.counted)) found(Guarantee::kWritesFollowReads, lost_cause);
    if (slots_ || !latest_ || !m.ok) continue;
    // Lost here means that all that survived of the topic happens before it.
    const Durable& d = there[m.topic];
    const Finding lost_effect{
        .reason = Reason::kEffectWithoutCause, .operation = m.send, .effect = id, .topic = m.topic};
    if (d.any) found(Guarantee::kCausal, lost_effect);
    if (is_before(d.own, m)) found(Guarantee::kMonotonicWrites, lost_effect);
    if (is_before(d.seen, m)) found(Guarantee::kWritesFollowReads, lost_effect);
  }
}

bool Checker::Impl::overtaken(MessageId id, ClientId c, const ReaderState& here) {
  const Level level = history_->declared.level;
  // m ended ok, so that its place among its sender's messages is its step.
  if (level == Level::kFifo) {
    return fifo_behind(id, one_scope_ ? here.counted_here() : here.rows.counted);
  }
  if (in_past(id, one_scope_ ? here.implied_here() : here.rows.implied)) return true;
  if (level != Level::kTotal) return false;
  const std::vector<std::uint64_t>& agreed = agreed_before_[c / kClientsAtOnce];
  return !agreed.empty() && (agreed[id] >> (c % kClientsAtOnce) & 1U) != 0;
}

void Checker::Impl::judge_delivery() {
  if (!feed_) return;
  Position last_commit = 0;
  for (const Operation& o : history_->operations) {
    if (o.is_write() && !o.is_drain() && o.end != kNever) {
      last_commit = std::max(last_commit, o.end);
    }
  }
  const std::vector<bool> live = live_clients(*history_);
  const auto askers = readers_.askers();
  for (MessageId id = 0; id < messages_.size(); ++id) {
    const MessageState& m = messages_[id];
    if (!m.sent || !m.ok || m.conflicted) continue;
    for (const auto& [c, asker] : askers[m.topic]) {
      if (c == m.sender) continue;
      const ReaderState& r = *asker;
      judged(Guarantee::kDelivery);
      if (first_seen(id, c) != 0) continue;
      const Slot slot = op(m.send).slot;
      const Operation& last = op(r.last_ok_read);
      const bool passed = slots_ && slot != kNoSlot && r.read_slot > slot;
      const bool ended = live[c] && last.message == kNothing && last.start > last_commit;
      if (!passed && !ended && !overtaken(id, c, r)) continue;
      found(Guarantee::kDelivery, {.reason = Reason::kNeverDelivered,
                                   .operation = m.send,
                                   .other = r.last_ok_read,
                                   .client = c,
                                   .topic = m.topic});
    }
  }
}

void Checker::Impl::judge_identity_of_log() {
  const Declaration& declared = history_->declared;
  for (MessageId id = 0; id < messages_.size(); ++id) {
    const MessageState& m = messages_[id];
    if (m.sent || m.conflicted) judged(Guarantee::kIdentity);
    if (m.conflicted) {
      found(Guarantee::kIdentity, {.reason = Reason::kIdStoodForTwoMessages, .cause = id});
    } else if (m.sent && m.ok && m.two_slots && declared.retries == Retries::kNone) {
      found(Guarantee::kIdentity,
            {.reason = Reason::kMessageInTwoSlots, .operation = m.send, .cause = id});
    }
  }
  if (declared.slots != Slots::kContiguous || !slots_ || latest_) return;
  for (TopicId t = 0; t < topics_; ++t) {
    std::vector<std::pair<Slot, OperationIndex>> taken;
    taken.reserve(drained_[t].size());
    bool unsure = false;
    for (const OperationIndex i : drained_[t]) {
      if (op(i).slot != kNoSlot) {
        taken.emplace_back(op(i).slot, i);
      } else if (is_unreadable(op(i), numbered_)) {
        unsure = true;
      }
    }
    if (unsure || taken.empty()) continue;
    judged(Guarantee::kIdentity);
    if (!std::is_sorted(taken.begin(), taken.end())) std::sort(taken.begin(), taken.end());
    for (std::size_t i = 1; i < taken.size(); ++i) {
      if (taken[i].first - taken[i - 1].first <= 1) continue;
      found(Guarantee::kIdentity, {.reason = Reason::kHoleInLog,
                                   .operation = taken[i].second,
                                   .other = taken[i - 1].second,
                                   .topic = t});
    }
  }
}

void Checker::Impl::judge_integrity() {
  if (!history_->payloads_checked) return;
  const FaultOverlap faults(*history_);
  // The digests that the write lines of an id told; any of them will do.
  std::map<MessageId, std::vector<std::uint32_t>> written;
  for (const Operation& o : history_->operations) {
    if (o.payload != 0 && o.is_write() && !o.is_drain()) written[o.message].push_back(o.payload);
  }
  for (OperationIndex i = 0; i < history_->operations.size(); ++i) {
    const Operation& o = op(i);
    if (o.undecodable) {
      judged(Guarantee::kIntegrity);
      if (!faults.touches(o)) {
        found(Guarantee::kIntegrity, {.reason = Reason::kUndecodable, .operation = i});
      }
    }
    if (o.is_write() && !o.is_drain()) continue;
    if (o.message == kNothing || is_unreadable(o, numbered_)) continue;
    judged(Guarantee::kIntegrity);
    const auto told = o.payload == 0 ? written.end() : written.find(o.message);
    if (told != written.end() && !std::ranges::contains(told->second, o.payload)) {
      found(Guarantee::kIntegrity, {.reason = Reason::kPayloadDiffers, .operation = i});
    }
  }
}

/// Conditional writes: whoever replaced a message is the only one who did.
void Checker::Impl::judge_lost_updates() {
  if (std::ranges::none_of(history_->operations, &Operation::is_conditional)) return;
  // A message is replaced twice by right when it may have landed twice, and nothing when something
  // was deleted in between.
  std::vector<bool> emptied(topics_, may_forget(history_->declared));
  for (const Operation& o : history_->operations) {
    if (o.is_write() && o.is_delete && o.outcome != Outcome::kFail) emptied[o.topic] = true;
  }
  const bool lands_once = history_->declared.retries != Retries::kAtLeastOnce;
  std::map<std::pair<TopicId, MessageId>, OperationIndex> first;
  for (OperationIndex i = 0; i < history_->operations.size(); ++i) {
    const Operation& o = op(i);
    if (!o.is_conditional() || o.is_drain() || final_outcome(o) != Outcome::kOk) continue;
    if (messages_[o.message].conflicted) continue;
    const bool has_one_end = o.expected == kNothing ? !emptied[o.topic]
                                                    : lands_once && usable(o.expected, o.topic) &&
                                                          messages_[o.expected].ok;
    if (!has_one_end) continue;
    judged(Guarantee::kNoLostUpdates);
    const auto [other, is_first] = first.try_emplace({o.topic, o.expected}, i);
    if (is_first) continue;
    found(Guarantee::kNoLostUpdates, {.reason = Reason::kReplacedTwice,
                                      .operation = i,
                                      .other = other->second,
                                      .topic = o.topic});
  }
}

/// Writes of unknown outcome, whose slot others showed.
void Checker::Impl::judge_info_real_time() {
  if (!slots_ || counts_.info == 0) return;
  for (const MessageState& m : messages_) {
    if (!m.sent || m.ok || m.failed || m.conflicted || m.first_slot == kNoSlot) continue;
    check_real_time(m.send, m.first_slot, m.floor);
  }
}

}  // namespace causalcheck
