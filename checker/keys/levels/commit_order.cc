#include "checker/keys/levels/commit_order.h"

#include <algorithm>

#include "checker/keys/levels/nearby_pasts.h"

namespace causalcheck::keys {
namespace {

constexpr std::uint32_t kNone = ~std::uint32_t{0};
// Places of transactions that have none yet: not begun, and waiting for others.
constexpr std::uint32_t kNew = kNone;
constexpr std::uint32_t kOpen = kNone - 1;

// How many versions, times the sessions and transactions that count, are gone back over one by one
// before each of these is asked for its last write: that costs about as much.
constexpr std::size_t kStepsBack = 16;

}  // namespace

CommitOrder::CommitOrder(const KeyedHistory& history, const Sources& sources)
    : history_(history),
      sources_(sources),
      likely_(likely_order(history)),
      nearby_(std::make_shared<NearbyPasts>(history, sources)) {}

bool CommitOrder::exists(Visible visible) {
  switch (visible) {
    case Visible::kNothing:
      return search<Visible::kNothing>();
    case Visible::kReadEarlier:
      return search<Visible::kReadEarlier>();
    case Visible::kRead:
      return search<Visible::kRead>();
    case Visible::kSessionAndRead:
      return search<Visible::kSessionAndRead>();
    case Visible::kHappensBefore:
      if (nearby_) {
        const bool found = search<Visible::kHappensBefore>();
        if (!nearby_->gave_up()) return found;
        nearby_.reset();
        pasts_.emplace(history_, sources_);
      }
      return search<Visible::kHappensBefore>();
  }
  return false;
}

template <Visible visible>
bool CommitOrder::search() {
  edges_.clear();
  first_edge_.assign(history_.transaction_count(), kNone);
  before_initial_state_.clear();
  std::size_t known = 0;
  bool sorted = pass<visible>();
  edges_after_first_pass_ = edges_.size();
  while (sorted && before_initial_state_.empty() && edges_.size() > known) {
    known = edges_.size();
    sorted = pass<visible>();
  }
  return sorted && before_initial_state_.empty();
}

void CommitOrder::add_edge(const Edge& edge, TransactionIndex to) {
  edges_.push_back(edge);
  edges_.back().next = first_edge_[to];
  first_edge_[to] = static_cast<std::uint32_t>(edges_.size() - 1);
}

std::vector<OperationIndex> CommitOrder::suspects() const {
  std::vector<OperationIndex> reads;
  for (std::size_t at = 0; at < edges_after_first_pass_; ++at) reads.push_back(edges_[at].read);
  for (const Edge& edge : before_initial_state_) reads.push_back(edge.read);
  std::sort(reads.begin(), reads.end());
  reads.erase(std::unique(reads.begin(), reads.end()), reads.end());
  return reads;
}

std::vector<char> CommitOrder::suspect_sessions() const {
  std::vector<char> sessions(history_.session_count(), 0);
  const auto mark = [&](OperationIndex at) {
    if (sources_.is_write(at)) sessions[sources_.session_of[sources_.transaction_of[at]]] = 1;
  };
  std::vector<char> is_involved(history_.transaction_count(), 0);
  const auto involve = [&](const Edge& edge) {
    for (const OperationIndex write : {edge.write, sources_.of[edge.read]}) {
      mark(write);
      if (sources_.is_write(write)) is_involved[sources_.transaction_of[write]] = 1;
    }
  };
  for (std::size_t at = 0; at < edges_after_first_pass_; ++at) involve(edges_[at]);
  for (const Edge& edge : before_initial_state_) involve(edge);
  // A transaction of unknown outcome is known through its readers.
  for (OperationIndex read = 0; read < sources_.of.size(); ++read) {
    if (!sources_.is_write(sources_.of[read])) continue;
    const TransactionIndex writer = sources_.transaction_of[sources_.of[read]];
    if (is_involved[writer] != 0 && history_.outcomes[writer] != Outcome::kOk) mark(read);
  }
  return sessions;
}

/// Puts all transactions in one order. False when some of them wait for each other.
template <Visible visible>
bool CommitOrder::pass() {
  const std::size_t size = history_.transaction_count();
  place_.assign(size, kNew);
  newest_.assign(history_.key_count(), kNone);
  before_initial_state_.clear();
  previous_.resize(history_.operations.size());
  noted_for_.assign(history_.session_count(), kNone);
  order_.clear();
  order_.reserve(size);
  if constexpr (visible == Visible::kHappensBefore) {
    if (nearby_) nearby_->start();
    if (pasts_) pasts_->start();
  } else {
    mark_.assign(size, kNone);
  }
  for (const TransactionIndex t : likely_) {
    if (place_[t] == kNew && history_.outcomes[t] != Outcome::kFail && !place<visible>(t))
      return false;
  }
  return true;
}

TransactionIndex CommitOrder::before_in_session(TransactionIndex transaction) const {
  const TransactionIndex first = history_.session_begin[sources_.session_of[transaction]];
  while (transaction > first) {
    if (history_.outcomes[--transaction] == Outcome::kOk) return transaction;
  }
  return kNone;
}

/// The next transaction that has to come before `open`, and has not.
TransactionIndex CommitOrder::missing(Open& open) const {
  const TransactionIndex t = open.transaction;
  for (; open.read < history_.transaction_begin[t + 1]; ++open.read) {
    const OperationIndex of = sources_.of[open.read];
    if (!sources_.is_write(of)) continue;
    const TransactionIndex writer = sources_.transaction_of[of];
    if (writer != t && place_[writer] >= kOpen) return writer;
  }
  for (; open.edge != kNone; open.edge = edges_[open.edge].next) {
    if (place_[edges_[open.edge].from] >= kOpen) return edges_[open.edge].from;
  }
  return kNone;
}

/// Puts `transaction` at the end of the order, after all that has to come before it.
template <Visible visible>
bool CommitOrder::place(TransactionIndex transaction) {
  const auto open = [&](TransactionIndex t) {
    place_[t] = kOpen;
    open_.push_back({t, history_.transaction_begin[t], first_edge_[t]});
    const TransactionIndex before = before_in_session(t);
    return before != kNone && place_[before] >= kOpen ? before : kNone;
  };
  open_.clear();
  TransactionIndex next = open(transaction);
  while (!open_.empty()) {
    if (next == kNone) next = missing(open_.back());
    if (next == kNone) {
      const TransactionIndex done = open_.back().transaction;
      open_.pop_back();
      finish<visible>(done);
      if (visible == Visible::kHappensBefore && nearby_ && nearby_->gave_up()) return false;
      place_[done] = static_cast<std::uint32_t>(order_.size());
      order_.push_back(done);
    } else if (place_[next] == kOpen) {
      waits_for_itself_ = next;
      return false;
    } else {
      next = open(next);
    }
  }
  return true;
}

/// Whether what `writer` wrote counts for what `reader` reads.
template <Visible visible>
bool CommitOrder::counts(TransactionIndex writer, TransactionIndex reader) const {
  if constexpr (visible == Visible::kHappensBefore) {
    return nearby_ ? nearby_->knows(writer) : pasts_->knows(reader, writer);
  }
  return mark_[writer] == reader || (visible == Visible::kSessionAndRead && writer < reader &&
                                     sources_.session_of[writer] == sources_.session_of[reader] &&
                                     history_.outcomes[writer] == Outcome::kOk);
}

/// Looks whether a newer version than the one that `read` shows counts for it.
template <Visible visible>
void CommitOrder::check_read(TransactionIndex transaction, OperationIndex read, OperationIndex of) {
  if (!sources_.is_write(of) && of != source::kInitialState) return;
  const TransactionIndex writer =
      sources_.is_write(of) ? sources_.transaction_of[of] : kInitialState;
  if (writer == transaction || (writer != kInitialState && !history_.settled(writer))) return;
  const std::size_t beside =
      history_.transaction_begin[transaction + 1] - history_.transaction_begin[transaction];
  std::size_t steps =
      kStepsBack * ((visible == Visible::kHappensBefore ? history_.session_count() : beside) + 1);
  for (OperationIndex at = newest_[history_.operations[read].key]; at != kNone;
       at = previous_[at]) {
    const TransactionIndex other = sources_.transaction_of[at];
    if (other == writer) return;
    if (--steps == 0) return check_old_read<visible>(transaction, read, writer);
    if (!counts<visible>(other, transaction)) continue;
    // What a session had written before comes before what it wrote last.
    OperationIndex& noted = noted_for_[sources_.session_of[other]];
    const bool committed = history_.outcomes[other] == Outcome::kOk;
    if (committed && noted == read) continue;
    if (committed) noted = read;
    note_wrong(read, writer, at);
  }
}

/// The same where so much was written since that it pays to ask each session for its last write.
template <Visible visible>
void CommitOrder::check_old_read(TransactionIndex transaction, OperationIndex read,
                                 TransactionIndex writer) {
  if (visible == Visible::kHappensBefore && nearby_) return nearby_->give_up();
  if (!writes_) {
    writes_.emplace(history_, sources_, ByKey::What::kCommittedWrites);
    unknown_writes_.emplace(history_, sources_, ByKey::What::kUnknownWrites);
  }
  const KeyIndex key = history_.operations[read].key;
  const std::uint32_t place = writer == kInitialState ? 0 : place_[writer] + 1;
  const auto look_at = [&](std::span<const OperationIndex> writes) {
    if (writes.empty()) return;
    const TransactionIndex other = sources_.transaction_of[writes.back()];
    const bool newer = place_[other] < kOpen && place_[other] >= place && other != writer;
    if (newer) note_wrong(read, writer, writes.back());
  };
  const auto before = [&](SessionIndex session, TransactionIndex end) {
    const TransactionIndex begin = history_.session_begin[session];
    if (end <= begin) return;
    look_at(
        writes_->within(key, history_.transaction_begin[begin], history_.transaction_begin[end]));
  };
  const SessionIndex own = sources_.session_of[transaction];
  if constexpr (visible == Visible::kHappensBefore) {
    writes_->each_session(key, [&](SessionIndex s, std::span<const OperationIndex> writes) {
      const OperationIndex end = history_.transaction_begin[pasts_->known(own, s)];
      const auto known = std::lower_bound(writes.begin(), writes.end(), end);
      look_at({writes.begin(), known});
      return true;
    });
    for (const OperationIndex write : unknown_writes_->of(key)) {
      const TransactionIndex other = sources_.transaction_of[write];
      if (place_[other] < kOpen && counts<visible>(other, transaction)) look_at({&write, 1});
    }
    return;
  }
  if (visible == Visible::kSessionAndRead) before(own, transaction);
  for (OperationIndex at = history_.transaction_begin[transaction];
       at < history_.transaction_begin[transaction + 1]; ++at) {
    if (!sources_.is_write(sources_.of[at])) continue;
    const TransactionIndex other = sources_.transaction_of[sources_.of[at]];
    if (other == transaction || mark_[other] != transaction) continue;
    for (const ByKey* writes : {&*writes_, &*unknown_writes_}) {
      look_at(writes->within(key, history_.transaction_begin[other],
                             history_.transaction_begin[other + 1]));
    }
  }
}

/// `other` comes before what `writer` wrote, since `read` shows that although `other` counts for
/// it.
void CommitOrder::note_wrong(OperationIndex read, TransactionIndex writer, OperationIndex other) {
  const Edge edge{other, read, sources_.transaction_of[other], 0};
  if (writer == kInitialState) {
    before_initial_state_.push_back(edge);
  } else {
    add_edge(edge, writer);
  }
}

/// All that has to come before `transaction` is in order: it reads, and then it writes.
template <Visible visible>
void CommitOrder::finish(TransactionIndex transaction) {
  if constexpr (visible == Visible::kNothing) return;
  const OperationIndex begin = history_.transaction_begin[transaction];
  const OperationIndex end = history_.transaction_begin[transaction + 1];
  if (visible == Visible::kHappensBefore && nearby_) {
    nearby_->visit(transaction, before_in_session(transaction));
  } else if constexpr (visible != Visible::kReadEarlier) {
    for (OperationIndex at = begin; at < end; ++at) {
      if (!sources_.is_write(sources_.of[at])) continue;
      const TransactionIndex writer = sources_.transaction_of[sources_.of[at]];
      if (writer == transaction) continue;
      if constexpr (visible == Visible::kHappensBefore) {
        pasts_->read(transaction, writer);
      } else {
        mark_[writer] = transaction;
      }
    }
  }
  for (OperationIndex at = begin; at < end; ++at) {
    const OperationIndex of = sources_.of[at];
    check_read<visible>(transaction, at, of);
    if constexpr (visible == Visible::kReadEarlier) {
      if (sources_.is_write(of)) mark_[sources_.transaction_of[of]] = transaction;
    }
  }
  for (OperationIndex at = begin; at < end; ++at) {
    if (sources_.of[at] != source::kFinal) continue;
    OperationIndex& newest = newest_[history_.operations[at].key];
    previous_[at] = newest;
    newest = at;
  }
  if (visible == Visible::kHappensBefore && pasts_) pasts_->end(transaction);
}

}  // namespace causalcheck::keys
