#include "checker/checker.h"

#include <algorithm>
#include <map>
#include <utility>

#include "checker/judge/checker_impl.h"
#include "checker/judge/model_report.h"
#include "checker/views/judge_views.h"

namespace causalcheck {

Checker::Checker(Grounding grounding) : impl_(std::make_unique<Impl>(grounding)) {}
Checker::~Checker() = default;
void Checker::begin(const History& history) { impl_->begin(history); }
void Checker::invoked(OperationIndex operation) { impl_->invoked(operation); }
void Checker::completed(OperationIndex operation) { impl_->completed(operation); }
const Violation* Checker::first_violation() { return impl_->first_violation(); }
Report Checker::finish() { return impl_->finish(); }
Report Checker::check_whole(const History& history) {
  impl_->begin(history);
  return impl_->check_whole();
}

Report check(const History& history, Grounding grounding) {
  return Checker(grounding).check_whole(history);
}

namespace {

// Room for `count` without growing at each newcomer; a multiple of four suits vector instructions.
std::uint32_t capacity_for(std::size_t count) {
  std::uint32_t width = 4;
  while (width < count) width = width < 16 ? width + 4 : width + width / 4 / 4 * 4;
  return width;
}

}  // namespace

void Checker::Impl::begin(const History& history) {
  history_ = &history;
  knowledge_ = Knowledge::kNothingYet;
  const Declaration& declared = history.declared;
  feed_ = declared.reads == Reads::kFeed;
  one_scope_ = feed_ && declared.scope == Scope::kAll;
  latest_ = keeps_only_latest(declared);
  fed_.clear();
  clear();
}

/// Whether slots tell an order. Where they start over after a delete, only a whole history shows
/// that there is none.
bool Checker::Impl::slots_hold_good() const {
  if (!slots_tell_order(history_->declared)) return false;
  if (history_->declared.revisions != Revisions::kUntilDeleted) return true;
  if (may_forget(history_->declared)) return false;  // an eviction is a delete that nobody sees
  const std::vector<Operation>& all = history_->operations;
  return knowledge_ == Knowledge::kEverything &&
         std::none_of(all.begin(), all.end(), [](const Operation& o) {
           return o.is_write() && o.is_delete && final_outcome(o) != Outcome::kFail;
         });
}

/// Forgets what was judged, and makes the tables as large as the history asks for now.
void Checker::Impl::clear() {
  const Declaration& declared = history_->declared;
  numbered_ = declared.slots != Slots::kNone;
  slots_ = slots_hold_good();
  width_ = capacity_for(history_->clients.size());
  topics_ = static_cast<std::uint32_t>(std::max<std::size_t>(history_->topics.size(), 1));
  cross_mode_ = !feed_ && declared.scope == Scope::kAll && topics_ > 1;

  const std::size_t clients = history_->clients.size();
  rows_.reset(width_, cross_mode_ ? topics_ : 0);
  sightings_.reset(width_, cross_mode_ ? topics_ : 0);
  topic_rows_.reset(topics_, 0);
  messages_.clear();
  known_by_message_.clear();
  grow_messages();
  clients_.assign(clients, {});
  known_by_client_.assign(cross_mode_ ? clients : 0, {});
  told_.assign(cross_mode_ ? clients : 0, {});
  readers_.reset(clients, topics_);
  floors_.assign(topics_, kNoSlot);
  deletes_.assign(deletes_read_as_nothing(declared) ? topics_ : 0, {});
  slot_table_.resize(topics_);
  for (auto& table : slot_table_) table.clear();
  slot_map_.resize(topics_);
  for (auto& map : slot_map_) map.clear();
  old_sessions_.clear();
  ticket_.clear();
  open_.clear();
  free_tickets_.clear();
  open_count_ = 0;
  drained_.resize(topics_);
  for (auto& lines : drained_) lines.clear();
  orphans_.clear();
  some_conflicted_ = some_lost_ = has_transactions_ = false;
  foreign_ = false;
  contaminated_.clear();
  dirty_ = false;
  counts_ = {};
  judgements_.fill({});
  for (std::vector<Finding>& kept : findings_) kept.clear();
  undecided_.fill(std::nullopt);
  found_order_.clear();
  first_.reset();
}

void Checker::Impl::grow_messages(std::size_t known) {
  rows_.expect(known - messages_.size());
  sightings_.expect(known - messages_.size());
  messages_.grow_to(known, {});
  if (cross_mode_) known_by_message_.grow_to(known, {});
}

void Checker::Impl::grow_clients() {
  const std::size_t clients = history_->clients.size();
  clients_.resize(clients);
  known_by_client_.resize(cross_mode_ ? clients : 0);
  told_.resize(cross_mode_ ? clients : 0);
  readers_.grow(clients);
}

bool Checker::Impl::outcome_known(OperationIndex operation) const {
  switch (knowledge_) {
    case Knowledge::kNothingYet:
      return false;
    case Knowledge::kCompletedOnes:
      return was_completed(operation);
    case Knowledge::kEverything:
      return true;
  }
  return false;
}

void Checker::Impl::invoked(OperationIndex operation) {
  while (fed_.size() <= operation) fed_.push_back(kNotFed);  // cheaper by one than by resize
  fed_[operation] = kInvoked;
  feed_call(operation);
}

void Checker::Impl::completed(OperationIndex operation) {
  fed_[operation] = kCompleted;
  feed_return(operation);
}

void Checker::Impl::feed_call(OperationIndex operation) {
  const Operation& o = op(operation);
  if (o.is_drain()) return;
  if (history_->clients.size() > width_ || history_->topics.size() > topics_) return rebuild();
  if (o.client >= clients_.size()) grow_clients();
  grow_messages();
  ++counts_.operations;
  has_transactions_ = has_transactions_ || o.transaction != 0;
  ClientState& client = clients_[o.client];
  if (open_count_ > client.open) ++counts_.overlaps;
  ++client.open;
  ++open_count_;
  while (ticket_.size() <= operation) ticket_.push_back(0);
  if (o.is_write()) {
    call_write(operation);
  } else {
    call_read(operation);
  }
}

void Checker::Impl::feed_return(OperationIndex operation) {
  const Operation& o = op(operation);
  grow_messages();
  if (o.foreign) foreign_ = true;
  if (!o.is_write() && tells_payload(*history_, o)) note_payload(operation);
  if (o.is_drain()) return return_drain(operation);
  --clients_[o.client].open;
  --open_count_;
  if (o.outcome == Outcome::kInfo) ++counts_.info;
  if (o.outcome == Outcome::kFail) ++counts_.fail;
  if (o.is_write()) {
    return_write(operation);
  } else {
    return_read(operation);
    free_tickets_.push_back(ticket_[operation]);
  }
}

/// Judges all that was fed again, now that more outcomes are known.
void Checker::Impl::rebuild() {
  clear();
  const Knowledge before = knowledge_;
  if (knowledge_ == Knowledge::kNothingYet) knowledge_ = Knowledge::kCompletedOnes;
  std::vector<OperationIndex> calls = by_start(*history_);
  std::erase_if(calls, [&](OperationIndex i) { return !was_invoked(i); });
  std::vector<OperationIndex> returns = calls;
  std::erase_if(returns, [&](OperationIndex i) { return !was_completed(i); });
  feed_in_order(calls, std::move(returns));
  knowledge_ = before;
  dirty_ = false;
}

/// Feeds calls (in order) and returns merged by position; at one position calls come first.
void Checker::Impl::feed_in_order(const std::vector<OperationIndex>& calls,
                                  std::vector<OperationIndex> returns) {
  classify_known(calls);
  const auto earlier = [&](OperationIndex a, OperationIndex b) { return op(a).end < op(b).end; };
  if (!std::is_sorted(returns.begin(), returns.end(), earlier)) {
    std::stable_sort(returns.begin(), returns.end(), earlier);
  }
  std::size_t next = 0;
  for (const OperationIndex call : calls) {
    while (next < returns.size() && op(returns[next]).end < op(call).start) {
      feed_return(returns[next++]);
    }
    feed_call(call);
  }
  while (next < returns.size()) feed_return(returns[next++]);
}

/// Notes which messages failed or are conflicted before anything is judged, as far as it is known.
void Checker::Impl::classify_known(const std::vector<OperationIndex>& operations) {
  struct Lines {
    std::uint32_t sends = 0;  // write lines that did not fail
    std::uint32_t payload = 0;
    bool written = false;
    bool payloads_differ = false;
  };
  std::vector<Lines> lines(messages_.size());
  for (const OperationIndex i : operations) {
    const Operation& o = op(i);
    if (o.message == kNothing) continue;
    Lines& of = lines[o.message];
    const bool is_write = o.is_write() && !o.is_drain();
    if (outcome_known(i) ? tells_payload(*history_, o) : is_write && o.payload != 0) {
      of.payloads_differ = of.payloads_differ || (of.payload != 0 && of.payload != o.payload);
      of.payload = o.payload;
    }
    if (!is_write) continue;
    of.written = true;
    if (!outcome_known(i) || final_outcome(o) != Outcome::kFail) ++of.sends;
  }
  for (std::size_t i = 0; i < messages_.size(); ++i) {
    MessageState& m = messages_[i];
    m.failed = lines[i].written && lines[i].sends == 0;
    m.conflicted = lines[i].sends > 1 || lines[i].payloads_differ;
    some_conflicted_ = some_conflicted_ || m.conflicted;
  }
}

Report Checker::Impl::check_whole() {
  knowledge_ = Knowledge::kEverything;
  if (slots_ != slots_hold_good()) clear();
  const std::vector<OperationIndex> calls = by_start(*history_);
  std::vector<OperationIndex> returns = calls;
  std::erase_if(returns, [&](OperationIndex i) { return op(i).end == kNever; });
  feed_in_order(calls, std::move(returns));
  return finish();
}

void Checker::Impl::found(Guarantee guarantee, Finding finding) {
  ++judgements_[static_cast<std::size_t>(guarantee)].broken;
  keep_finding(guarantee, std::move(finding));
}

void Checker::Impl::keep_finding(Guarantee guarantee, Finding finding) {
  std::vector<Finding>& kept = findings_[static_cast<std::size_t>(guarantee)];
  if (kept.empty()) found_order_.push_back(guarantee);
  if (std::ranges::any_of(kept, [&](const Finding& one) { return one.is_like(finding); })) return;
  kept.push_back(std::move(finding));
}

/// The publishes that `violation` speaks of: those of its clauses and of its operations.
std::vector<OperationIndex> Checker::Impl::publishes_of(const Violation& violation) const {
  const auto names = [](const Symbol& symbol, const Operation& o) {
    return symbol.client == o.client && symbol.number == o.start;
  };
  std::vector<OperationIndex> publishes;
  for (OperationIndex i = 0; i < fed_.size(); ++i) {
    const Operation& o = op(i);
    if (!was_invoked(i) || !o.is_write() || o.is_drain()) continue;
    const bool named =
        std::any_of(violation.chain.begin(), violation.chain.end(),
                    [&](const Clause& c) { return names(c.before, o) || names(c.after, o); });
    const bool shown =
        std::any_of(violation.operations.begin(), violation.operations.end(),
                    [&](OperationIndex other) { return op(other).message == o.message; });
    if (named || shown) publishes.push_back(i);
  }
  return publishes;
}

const Violation* Checker::Impl::first_violation() {
  if (dirty_) rebuild();
  const Declaration& declared = history_->declared;
  // A value that came back after the empty read `other` was deleted only if some delete took place.
  const auto awaits_delete = [&](const Finding& finding) {
    if (finding.reason != Reason::kReadOlder || finding.other == kNoOperation) return false;
    const Operation& empty = op(finding.other);
    for (OperationIndex i = 0; i < fed_.size(); ++i) {
      const Operation& o = op(i);
      const bool deletes = o.is_write() && o.is_delete && o.topic == empty.topic;
      if (deletes && o.start <= empty.end && was_completed(i) && o.outcome != Outcome::kFail) {
        return false;
      }
    }
    return true;
  };
  for (const Guarantee guarantee : found_order_) {
    if (!is_claimed(declared, guarantee)) continue;
    const Finding& finding = findings_[static_cast<std::size_t>(guarantee)].front();
    if (!first_ || first_->guarantee != guarantee) {
      first_ = describe(guarantee, finding);
      rests_on_ = publishes_of(*first_);
    }
    // Only the end shows whether slots decide, where they start over after a delete, and in
    // which view a message was sent.
    first_->pending = (numbered_ && declared.revisions == Revisions::kUntilDeleted) ||
                      (is_of_a_group(*history_) && kInsideViews.contains(guarantee)) ||
                      awaits_delete(finding) ||
                      std::any_of(rests_on_.begin(), rests_on_.end(),
                                  [&](OperationIndex i) { return !was_completed(i); });
    return &*first_;
  }
  return nullptr;
}

/// How to go on about `read`, whose message nobody wrote to its topic: names of topics are easily
/// misspelt.
std::string Checker::Impl::written_elsewhere(const Operation& read) const {
  const auto& all = history_->operations;
  const auto write = std::find_if(all.begin(), all.end(), [&](const Operation& o) {
    return o.is_write() && !o.is_drain() && o.message == read.message;
  });
  if (write == all.end()) return "and nobody wrote it";
  return "on \"" + history_->topics[read.topic] + "\" and written on \"" +
         history_->topics[write->topic] + "\"";
}

/// Reads and drain lines that showed a message which, by then, nobody had written to their topic.
void Checker::Impl::judge_orphans() {
  if (orphans_.empty()) return;
  struct Written {
    Position first_failed = kNever;
    bool ever = false;
  };
  std::map<std::pair<MessageId, TopicId>, Written> written;
  for (const OperationIndex i : orphans_) written[{op(i).message, op(i).topic}] = {};
  std::map<MessageId, Position> first_write;  // on any topic
  for (const Operation& o : history_->operations) {
    if (!o.is_write() || o.is_drain()) continue;
    const auto [first, fresh] = first_write.try_emplace(o.message, o.start);
    if (!fresh) first->second = std::min(first->second, o.start);
    const auto here = written.find({o.message, o.topic});
    if (here == written.end()) continue;
    here->second.ever = true;
    if (final_outcome(o) != Outcome::kFail) continue;
    here->second.first_failed = std::min(here->second.first_failed, o.start);
  }
  for (const OperationIndex i : orphans_) {
    const Operation& o = op(i);
    const MessageState& m = messages_[o.message];
    const Written& here = written[{o.message, o.topic}];
    if (here.ever && first_write[o.message] < o.end) {
      // Written there, but not by the line that counts: by one that failed, or the id stood for two
      // messages.
      if (m.failed || (!m.conflicted && here.first_failed < o.end)) {
        found(Guarantee::kOutcome, {.reason = Reason::kFailedIsVisible, .operation = i});
      }
    } else if (here.ever || !history_->payloads_checked) {
      contaminated_ = "\"" + history_->messages[o.message] + "\" was observed " +
                      (here.ever ? "before it was published" : written_elsewhere(o));
    } else {
      found(Guarantee::kIntegrity, {.reason = Reason::kNobodyWrote, .operation = i});
    }
  }
}

Report Checker::Impl::finish() {
  if (!history_->api_calls.empty()) return judge_against_model(*history_);
  // From here on an operation that has not returned is one that never will.
  const auto all_done = [this] { return open_count_ == 0 && !some_conflicted_; };
  if (knowledge_ != Knowledge::kEverything) {
    knowledge_ = Knowledge::kEverything;
    dirty_ = dirty_ || slots_ != slots_hold_good() ||
             (!all_done() &&
              std::any_of(messages_.begin(), messages_.end(), [this](const MessageState& m) {
                return m.sent && !m.done && (m.observed || cross_mode_);
              }));
    if (dirty_) rebuild();
  }
  if (!all_done()) {
    for (MessageState& m : messages_) m.done = m.done || m.sent;
  }
  counts_.info += open_count_;
  judge_orphans();
  if (foreign_) contaminated_ = "a payload of another run was observed";
  if (!contaminated_.empty()) return contaminated_report(contaminated_);

  judge_drain();
  judge_first_slots();
  judge_effects_at_readers();
  judge_effects_at_drain();
  agreed_before_.assign(clients_.size() / kClientsAtOnce + 1, {});
  if (history_->declared.level == Level::kTotal) judge_common_order();
  judge_delivery();
  judge_identity_of_log();
  judge_integrity();
  judge_lost_updates();
  judge_info_real_time();

  Report report;
  fill(report);
  return report;
}

}  // namespace causalcheck
