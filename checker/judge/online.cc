// What is judged while the history grows: one call and one return per operation.
#include <algorithm>

#include "checker/judge/checker_impl.h"

namespace causalcheck {

bool Checker::Impl::usable(MessageId id, TopicId topic) const {
  const MessageState& m = messages_[id];
  return m.sent && !m.failed && !m.conflicted && m.topic == topic;
}

/// Whether all that had been written of `m` by the time of `answer` had failed.
bool Checker::Impl::shows_failed(const MessageState& m, const Operation& answer) {
  return !m.sent && (m.failed || !m.conflicted) && m.topic == answer.topic &&
         m.first_write < answer.end;
}

/// Whether `id` happens before, or is, something that `past` covers. An open publish counts as ok.
bool Checker::Impl::in_past(MessageId id, Row past) const {
  const MessageState& m = messages_[id];
  if (m.ok || !m.done) return rows_.at(past, m.sender) >= m.step;
  return rows_.reaches(past, sightings_, m.seen);
}

/// Whether a later message of the same sender is among `counted` (largest publish step per client).
bool Checker::Impl::fifo_behind(MessageId id, Row counted) const {
  const MessageState& m = messages_[id];
  if (m.ok || !m.done) return rows_.at(counted, m.sender) > m.step;
  const std::uint32_t by = first_seen(id, m.sender);
  return by != 0 && rows_.at(counted, m.sender) > by;
}

/// The same by the order of calls alone, whatever they came to, where that is asked for.
bool Checker::Impl::refuted_by_sender(MessageId id, Row counted) const {
  const MessageState& m = messages_[id];
  return grounding_ == Grounding::kInstrumentation && rows_.at(counted, m.sender) > m.step;
}

/// Whether a message published by somebody who had observed `id` is among `counted`.
bool Checker::Impl::reads_behind(MessageId id, Row counted) const {
  return rows_.passes(counted, sightings_, messages_[id].seen);
}

/// Two lines of one id with different digests: the id stood for two messages.
void Checker::Impl::note_payload(OperationIndex operation) {
  const Operation& o = op(operation);
  if (o.payload == 0 || o.message == kNothing) return;
  MessageState& m = messages_[o.message];
  if (m.payload != 0 && m.payload != o.payload && !m.conflicted &&
      knowledge_ == Knowledge::kNothingYet) {
    m.conflicted = some_conflicted_ = true;
    dirty_ = true;  // unless its write fails, which the next judgement will know
  }
  m.payload = o.payload;
}

void Checker::Impl::call_write(OperationIndex operation) {
  const Operation& o = op(operation);
  ClientState& client = clients_[o.client];
  MessageState& m = messages_[o.message];
  const bool known = outcome_known(operation);
  ++counts_.publishes;
  ++counts_.clauses_p1;
  const std::uint32_t step = client.steps.publish();
  if (!m.written) {
    m.written = true;
    m.topic = o.topic;
    m.first_write = o.start;
  }
  const bool fails = known && final_outcome(o) == Outcome::kFail;
  if (!fails) note_payload(operation);
  if (o.is_delete && !fails && !deletes_.empty()) ++deletes_[o.topic].called;
  if (m.failed && !known) {  // an id that failed before is tried again
    m.failed = false;
    if (m.observed) dirty_ = true;
  }
  if (m.conflicted || m.failed || fails) {
    rows_.raise(client.past, o.client, step);
    return;
  }
  if (m.sent) {  // a second line that did not fail so far
    rows_.raise(client.past, o.client, step);
    m.conflicted = some_conflicted_ = true;
    dirty_ = true;
    return;
  }
  m.sent = true;
  m.send = operation;
  m.sender = o.client;
  m.step = step;
  m.topic = o.topic;
  m.first_write = o.start;
  m.first_slot = kNoSlot;  // of an attempt that failed
  m.two_slots = false;
  m.floor = floors_[o.topic];
  m.done = known;  // an attempt that failed before was done, too
  m.ok = known && final_outcome(o) == Outcome::kOk;
  rows_.copy(m.past, client.past);  // with the own step before this one: all that came before
  rows_.raise(client.past, o.client, step);
  if (cross_mode_) publish_topics(operation);
}

void Checker::Impl::call_read(OperationIndex operation) {
  const Operation& o = op(operation);
  std::uint32_t ticket = 0;
  if (free_tickets_.empty()) {
    ticket = static_cast<std::uint32_t>(open_.size());
    open_.emplace_back();
  } else {
    ticket = free_tickets_.back();
    free_tickets_.pop_back();
  }
  ticket_[operation] = ticket;
  if (feed_) return;
  OpenOperation& open = open_[ticket];
  ReaderState& now = reader(o.client, o.topic);
  const ReaderState::Rows own = open.reader.rows;
  open.reader = now;
  open.reader.rows = own;
  open.floor = floors_[o.topic];
  if (!deletes_.empty()) {
    TopicDeletes& deletes = deletes_[o.topic];
    const Row steps = open.deletes.steps;
    open.deletes = deletes;
    open.deletes.steps = steps;
    if (deletes.settled > 0) rows_.copy(open.deletes.steps, deletes.steps);
    open.step = clients_[o.client].steps.count();
  }
  if (cross_mode_) {
    const ToldTopics& told = told_[o.client];
    open.reader.rows.implied = rows_.frozen_part(told_[o.client].implied, o.topic);
    open.reader.rows.counted = rows_.frozen_part(told_[o.client].counted, o.topic);
    open.reader.counted = topic_rows_.at(told.known, o.topic) != 0;
    open.reader.behind_writes = topic_rows_.at(told.behind_writes, o.topic) != 0;
    open.reader.behind_reads = topic_rows_.at(told.behind_reads, o.topic) != 0;
  } else {
    rows_.copy(open.reader.rows.implied, now.rows.implied);
    rows_.copy(open.reader.rows.counted, now.rows.counted);
  }
  if (slots_) return;  // which tell the rest
  rows_.copy(open.reader.rows.by_acks, now.rows.by_acks);
  rows_.copy(open.reader.rows.by_reads, now.rows.by_reads);
}

void Checker::Impl::return_write(OperationIndex operation) {
  const Operation& o = op(operation);
  MessageState& m = messages_[o.message];
  const bool surprise = !outcome_known(operation);
  const bool current = m.send == operation && m.sent;
  if (o.is_delete && !deletes_.empty()) settle_delete(operation);
  if (o.outcome == Outcome::kFail) {
    judged(Guarantee::kOutcome);
    if (!surprise) return;
    if (m.conflicted || m.observed || (cross_mode_ && current)) dirty_ = true;
    if (current) {
      m.sent = false;
      m.done = true;
      m.failed = true;
      m.payload = 0;  // no answer told the same, or all is judged again
    }
    return;
  }
  if (o.outcome == Outcome::kOk) show_slot(operation);
  if (!current || m.conflicted) return;
  m.done = true;
  m.ok = o.outcome == Outcome::kOk;
  if (!m.ok) {
    if (surprise && (m.observed || cross_mode_)) dirty_ = true;
    return;
  }
  if (slots_ && o.slot != kNoSlot) {
    check_real_time(operation, o.slot, m.floor);
    floors_[o.topic] = std::max(floors_[o.topic], o.slot);
  }
  if (!feed_) count(o.client, o.topic, o.message, o.slot, operation, false);
}

/// A delete came back: from now on it explains an empty read by its place alone.
void Checker::Impl::settle_delete(OperationIndex operation) {
  const Operation& o = op(operation);
  const MessageState& m = messages_[o.message];
  TopicDeletes& deletes = deletes_[o.topic];
  if (o.outcome == Outcome::kFail) {
    if (outcome_known(operation)) return;  // it was never counted
    --deletes.called;
    dirty_ = dirty_ || deletes.leaned_on;
    return;
  }
  const bool is_message = m.send == operation && m.sent && !m.conflicted;
  const bool has_place =
      !slots_ || (o.slot != kNoSlot && history_->declared.retries != Retries::kAtLeastOnce);
  if (o.outcome != Outcome::kOk || !is_message || !has_place) return;
  ++deletes.settled;
  deletes.newest = std::max(deletes.newest, o.slot);
  rows_.raise(deletes.steps, o.client, m.step);
}

/// Lets `message` count as w for `client` from now on.
void Checker::Impl::count(ClientId client, TopicId topic, MessageId message, Slot slot,
                          OperationIndex operation, bool observed) {
  const MessageState& m = messages_[message];
  ReaderState& here = reader(client, topic);
  if (slot > here.counted_slot) {
    here.counted_slot = slot;
    here.counted_op = operation;
  }
  const TopicId scope = scope_of(topic);
  ReaderState& r = reader(client, scope);
  r.counted = true;
  r.previous = message;
  r.counted_send = std::max(r.counted_send, op(m.send).start);
  if (cross_mode_) {
    count_topics(client, message, observed);
  } else {
    rows_.merge(r.rows.implied, m.past);
    rows_.raise(r.rows.counted, m.sender, m.step);
  }
  if (feed_) {
    if (!one_scope_) return;
    rows_.merge(here.implied_here(), m.past);
    rows_.raise(here.counted_here(), m.sender, m.step);
    return;
  }
  if (observed) {
    here.read = true;
    if (slot >= here.read_slot) {
      here.read_slot = slot;
      here.read_op = operation;
    }
  } else {
    here.acked = true;
    // Of own writes at one slot the last one called is behind the others.
    const bool is_last = slot > here.acked_slot || !slots_ || here.acked_op == kNoOperation ||
                         op(operation).start > op(here.acked_op).start;
    if (slot >= here.acked_slot && is_last) {
      here.acked_slot = slot;
      here.acked_op = operation;
    }
  }
  if (!slots_) rows_.merge(observed ? here.rows.by_reads : here.rows.by_acks, m.past);
}

void Checker::Impl::show_slot(OperationIndex operation) {
  const Operation& o = op(operation);
  if (!slots_ || o.slot == kNoSlot) return;
  judged(Guarantee::kIdentity);
  MessageState& m = messages_[o.message];
  if (m.topic == o.topic && m.first_write < o.end) {
    if (m.first_slot != kNoSlot && m.first_slot != o.slot) m.two_slots = true;
    m.first_slot = m.first_slot == kNoSlot ? o.slot : std::min(m.first_slot, o.slot);
  }
  GrowingArray<MessageId>& table = slot_table_[o.topic];
  const auto place = static_cast<std::size_t>(o.slot);
  MessageId* held = nullptr;
  if (place >= table.size() && place < table.size() * 2 + 64) {
    table.grow_to(std::max(place + 1, 2 * table.size()), kNothing);
    std::erase_if(slot_map_[o.topic], [&](const auto& entry) {
      if (static_cast<std::size_t>(entry.first) >= table.size()) return false;
      table[static_cast<std::size_t>(entry.first)] = entry.second;
      return true;
    });
  }
  if (place < table.size()) {
    held = &table[place];
    if (*held == kNothing) *held = o.message;
  } else {
    held = &slot_map_[o.topic].try_emplace(o.slot, o.message).first->second;
  }
  if (*held != o.message) {
    found(Guarantee::kIdentity, {.reason = Reason::kSlotHeldTwoMessages,
                                 .operation = operation,
                                 .cause = *held,
                                 .topic = o.topic});
  }
}

/// `floor` is the largest slot of an operation that had ended when this one was called.
void Checker::Impl::check_real_time(OperationIndex operation, Slot slot, Slot floor) {
  if (!slots_ || floor == kNoSlot) return;
  judged(Guarantee::kRealTime);
  if (slot < floor) {
    found(Guarantee::kRealTime, {.reason = Reason::kAgainstRealTime, .operation = operation});
  }
}

void Checker::Impl::return_read(OperationIndex operation) {
  const Operation& o = op(operation);
  if (o.outcome != Outcome::kOk) return;
  if (o.message == kNothing) {
    if (!feed_) return read_nothing(operation);
    ++counts_.reads_nothing;
    ReaderState& r = reader(o.client, o.topic);
    r.asked = true;
    r.last_ok_read = operation;
    return;
  }
  if (numbered_ && o.slot == kNoSlot) return;  // a slot that cannot be read: info
  if (feed_) {
    ReaderState& r = reader(o.client, o.topic);
    r.asked = true;
    r.last_ok_read = operation;
  }
  show_slot(operation);
  MessageState& m = messages_[o.message];
  m.observed = true;
  if (shows_failed(m, o)) {
    found(Guarantee::kOutcome, {.reason = Reason::kFailedIsVisible, .operation = operation});
    return;
  }
  if (!m.written || m.topic != o.topic || m.first_write >= o.end || (!m.sent && !m.conflicted)) {
    orphans_.push_back(operation);
    return;
  }
  if (m.conflicted) return;
  if (feed_) {
    observe_feed(operation);
  } else {
    observe_latest(operation);
  }
  if (slots_) floors_[o.topic] = std::max(floors_[o.topic], o.slot);
}

/// Takes the observation into the client's past. False when it repeats the client's latest event.
bool Checker::Impl::step_observe(OperationIndex operation) {
  const Operation& o = op(operation);
  MessageState& m = messages_[o.message];
  ClientState& client = clients_[o.client];
  if (!client.steps.observe(feed_ ? Reads::kFeed : Reads::kLatest, o.topic, o.message, o.slot)) {
    ++counts_.repeats;
    return false;
  }
  const std::uint32_t step = client.steps.count();
  const bool is_known = cross_mode_ && in_past(o.message, client.past);
  rows_.merge(client.past, m.past);
  rows_.raise(client.past, m.sender, m.step);
  rows_.raise(client.past, o.client, step);
  if (first_seen(o.message, o.client) == 0) sightings_.raise(m.seen, o.client, step);
  ++counts_.observes;
  ++counts_.clauses_p1;
  ++counts_.clauses_p2;
  if (m.sender != o.client) ++counts_.foreign_observes;
  if (!cross_mode_) return true;
  KnownTopics& mine = known_by_client_[o.client];
  const KnownTopics& its = known_by_message_[o.message];
  if (!is_known) {  // else whoever told of it told of these, too
    rows_.merge_table(mine.pasts, its.pasts);
    topic_rows_.merge(mine.known, its.known);
  }
  topic_rows_.raise(mine.known, o.topic, 1);
  topic_rows_.raise(mine.observed, o.topic, 1);
  if (m.sender == o.client) {
    rows_.raise_part(mine.own_step, o.topic, o.client, m.step);
    topic_rows_.raise(mine.written, o.topic, 1);
  }
  return true;
}

/// Judges one order after the other: whether something that counts for `reader` should have come
/// after what `operation` observed. `here` has the slots of its topic.
void Checker::Impl::judge_order(OperationIndex operation, const ReaderState& reader,
                                const ReaderState& here) {
  if (!reader.counted) return;
  const Operation& o = op(operation);
  const MessageState& m = messages_[o.message];
  const Row counted = reader.rows.counted;
  judged(Guarantee::kCausal);
  if (in_past(o.message, reader.rows.implied)) {
    found(Guarantee::kCausal, {.operation = operation, .cause = o.message});
  }
  if (rows_.at(counted, m.sender) != 0) {
    judged(Guarantee::kFifo);
    if (feed_) judged(Guarantee::kMonotonicWrites);
    if (fifo_behind(o.message, counted)) {
      found(Guarantee::kFifo, {.operation = operation, .cause = o.message});
      if (feed_) found(Guarantee::kMonotonicWrites, {.operation = operation, .cause = o.message});
    } else if (refuted_by_sender(o.message, counted)) {
      found(
          Guarantee::kFifo,
          {.reason = Reason::kRefutedByRecordedOrder, .operation = operation, .cause = o.message});
    }
  }
  if (feed_) {
    judged(Guarantee::kWritesFollowReads);
    if (reads_behind(o.message, counted)) {
      found(Guarantee::kWritesFollowReads, {.operation = operation, .cause = o.message});
    }
  }
  judged(Guarantee::kTotal);
  if (grounding_ == Grounding::kInstrumentation) {
    if (reader.counted_send > op(m.send).start) {
      found(
          Guarantee::kTotal,
          {.reason = Reason::kRefutedByRecordedOrder, .operation = operation, .cause = o.message});
    }
  } else if (slots_ && o.slot < here.counted_slot) {
    found(Guarantee::kTotal,
          {.reason = Reason::kReadSmallerSlot, .operation = operation, .other = here.counted_op});
  }
  if (reader.previous != kNothing && reader.previous != o.message &&
      in_past(reader.previous, m.past)) {
    ++counts_.clauses_p3;
  }
}

/// `operation` shows another message than `known` does, at the same slot: the slots say nothing.
void Checker::Impl::judge_same_slot(Guarantee guarantee, OperationIndex operation,
                                    OperationIndex known) {
  const MessageId shown = op(operation).message;
  const MessageId other = op(known).message;
  if (shown == other) return;
  if (in_past(shown, messages_[other].past)) {
    found(guarantee, {.reason = Reason::kReadOlder, .operation = operation});
  } else if (!in_past(other, messages_[shown].past)) {
    std::optional<Undecided>& first = undecided_[static_cast<std::size_t>(guarantee)];
    if (!first) first = Undecided{other, shown, operation};
  }
}

/// Whether the client had known the message that `operation` shows, and then found nothing: it was
/// deleted, and is there again.
bool Checker::Impl::came_back(OperationIndex operation, const ReaderState& r) const {
  if (r.emptied_op == kNoOperation) return false;
  const Operation& o = op(operation);
  const MessageState& m = messages_[o.message];
  const bool lands_once = (m.ok || !m.done) && history_->declared.retries != Retries::kAtLeastOnce;
  const bool is_new = slots_ && o.slot > std::max(r.read_slot, r.acked_slot);
  if (!lands_once || is_new) return false;
  const std::uint32_t seen = first_seen(o.message, o.client);
  return (seen != 0 && seen <= r.emptied_step) ||
         (m.sender == o.client && m.done && op(m.send).end < r.emptied_from);
}

void Checker::Impl::observe_latest(OperationIndex operation) {
  const Operation& o = op(operation);
  const OpenOperation& open = open_[ticket_[operation]];
  const ReaderState& r = open.reader;

  if (r.acked) {
    judged(Guarantee::kReadYourWrites);
    if (slots_ ? o.slot < r.acked_slot : in_past(o.message, r.rows.by_acks)) {
      found(Guarantee::kReadYourWrites,
            {.reason = slots_ ? Reason::kReadSmallerSlot : Reason::kReadOlder,
             .operation = operation,
             .other = slots_ ? r.acked_op : kNoOperation});
    } else if (slots_ && o.slot == r.acked_slot) {
      judge_same_slot(Guarantee::kReadYourWrites, operation, r.acked_op);
    }
  }
  if (r.read) {
    judged(Guarantee::kMonotonicReads);
    if (slots_ ? o.slot < r.read_slot : in_past(o.message, r.rows.by_reads)) {
      found(Guarantee::kMonotonicReads,
            {.reason = slots_ ? Reason::kReadSmallerSlot : Reason::kReadOlder,
             .operation = operation,
             .other = slots_ ? r.read_op : kNoOperation});
    } else if (slots_ && o.slot == r.read_slot) {
      judge_same_slot(Guarantee::kMonotonicReads, operation, r.read_op);
    }
  }
  if (came_back(operation, r)) {
    judged(Guarantee::kMonotonicReads);
    found(Guarantee::kMonotonicReads,
          {.reason = Reason::kReadOlder, .operation = operation, .other = r.emptied_op});
  }
  judge_order(operation, r, r);
  check_real_time(operation, o.slot, open.floor);
  if (history_->declared.slots == Slots::kContiguous && r.read && o.slot > r.read_slot) {
    counts_.skipped += static_cast<std::uint64_t>(o.slot - r.read_slot - 1);
  }
  if (step_observe(operation)) {
    count(o.client, o.topic, o.message, o.slot, operation, true);
  }
}

void Checker::Impl::read_nothing(OperationIndex operation) {
  const Operation& o = op(operation);
  const OpenOperation& open = open_[ticket_[operation]];
  const ReaderState& r = open.reader;
  ++counts_.reads_nothing;
  if (may_forget(history_->declared)) return;
  const auto breaks = [&](Guarantee guarantee, OperationIndex other) {
    judged(guarantee);
    found(
        guarantee,
        {.reason = Reason::kReadNothing, .operation = operation, .other = other, .topic = o.topic});
  };
  if (!deletes_.empty() && deletes_[o.topic].called > 0) {
    ReaderState& now = reader(o.client, o.topic);
    now.emptied_op = operation;
    now.emptied_from = std::max(now.emptied_from, o.start);
    now.emptied_step = std::max(now.emptied_step, open.step);
    TopicDeletes& deletes = deletes_[o.topic];
    if (deletes.called > open.deletes.settled) {  // one that fits every read
      deletes.leaned_on = true;
      return;
    }
  }
  const TopicDeletes& deletes = open.deletes;
  const bool any = !deletes_.empty() && deletes.settled > 0;
  const auto all_in = [&](Row past) { return !any || rows_.covers(past, deletes.steps); };
  const auto is_behind = [&](Slot slot, Row past) {  // with each of the deletes
    return any && slots_ ? deletes.newest < slot : all_in(past);
  };
  check_real_time(operation, any ? deletes.newest : kNoSlot, open.floor);
  if (r.acked && is_behind(r.acked_slot, r.rows.by_acks)) {
    breaks(Guarantee::kReadYourWrites, r.acked_op);
  }
  if (r.read && is_behind(r.read_slot, r.rows.by_reads)) {
    breaks(Guarantee::kMonotonicReads, r.read_op);
  }
  if (r.counted && all_in(r.rows.implied)) breaks(Guarantee::kCausal, kNoOperation);
  if (any) {
    const bool by_slots = slots_ && grounding_ == Grounding::kHappenedBefore;
    if (by_slots && deletes.newest < r.counted_slot) breaks(Guarantee::kTotal, r.counted_op);
    return;
  }
  if (r.behind_writes) breaks(Guarantee::kMonotonicWrites, kNoOperation);
  if (r.behind_reads) breaks(Guarantee::kWritesFollowReads, kNoOperation);
}

void Checker::Impl::observe_feed(OperationIndex operation) {
  const Operation& o = op(operation);
  ReaderState& here = reader(o.client, o.topic);

  if (slots_) {
    if (here.session != o.session) {
      if (here.session != 0) old_sessions_[{o.client, o.topic, here.session}] = here.session_slot;
      const auto old = old_sessions_.find({o.client, o.topic, o.session});
      here.session = o.session;
      here.session_slot = old == old_sessions_.end() ? kNoSlot : old->second;
    }
    if (here.session_slot != kNoSlot) {
      judged(Guarantee::kMonotonicReads);
      if (o.slot < here.session_slot) {
        found(Guarantee::kMonotonicReads,
              {.reason = Reason::kReadSmallerSlot, .operation = operation, .other = here.read_op});
      }
    }
    if (o.slot >= here.session_slot) {
      here.session_slot = o.slot;
      here.read_op = operation;
    }
    here.read_slot = std::max(here.read_slot, o.slot);
  }

  if (first_seen(o.message, o.client) != 0) {
    ++counts_.duplicates;
    step_observe(operation);
    return;
  }
  judge_order(operation, reader(o.client, scope_of(o.topic)), here);
  step_observe(operation);
  count(o.client, o.topic, o.message, o.slot, operation, true);
}

void Checker::Impl::return_drain(OperationIndex operation) {
  const Operation& o = op(operation);
  if (o.topic >= topics_) return rebuild();
  drained_[o.topic].push_back(operation);
  if (o.outcome != Outcome::kOk || o.message == kNothing) return;
  if (numbered_ && o.slot == kNoSlot) return;
  show_slot(operation);
  MessageState& m = messages_[o.message];
  m.observed = true;
  if (shows_failed(m, o)) {
    found(Guarantee::kOutcome, {.reason = Reason::kFailedIsVisible, .operation = operation});
  } else if (!m.written || m.topic != o.topic || m.first_write >= o.end ||
             (!m.sent && !m.conflicted)) {
    orphans_.push_back(operation);
  } else if (!m.conflicted) {
    m.durable = true;
  }
}

}  // namespace causalcheck
