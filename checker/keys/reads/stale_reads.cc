#include "checker/keys/reads/stale_reads.h"

#include <algorithm>

namespace causalcheck::keys {

StaleReads::StaleReads(const KeyedHistory& history, const Sources& sources, HappensBefore& order,
                       const Versions& versions)
    : history_(history),
      sources_(sources),
      order_(order),
      versions_(versions),
      committed_(history, sources, ByKey::What::kCommittedWrites),
      unknown_(history, sources, ByKey::What::kUnknownWrites),
      reads_(history, sources, ByKey::What::kVersionsRead),
      met_authors_(history.session_count(), 0),
      met_writes_(history.session_count(), 0) {
  if (!versions.has_revisions()) return;
  replaced_.emplace(history, sources, ByKey::What::kReplacedWrites);
  highest_.resize(history.operations.size());
  for (KeyIndex key = 0; key < history.key_count(); ++key) {
    committed_.each_session(key, [&](SessionIndex, std::span<const OperationIndex> writes) {
      OperationIndex highest = writes.front();
      for (const OperationIndex write : writes) {
        if (versions.number_of(write) > versions.number_of(highest)) highest = write;
        highest_[write] = highest;
      }
      return true;
    });
  }
}

std::vector<std::optional<Finding>> StaleReads::find(GuaranteeSet ids,
                                                     const std::vector<OperationIndex>* suspects) {
  std::vector<std::optional<Finding>> findings(kGuaranteeCount);
  std::size_t next = 0;
  walk([&](const Reader& at) {
    const OperationIndex of = sources_.of[at.read];
    if (!sources_.is_write(of) && of != source::kInitialState) return;
    std::optional<Finding>& back = findings[static_cast<std::size_t>(Guarantee::kMonotonicReads)];
    if (!back && ids.contains(Guarantee::kMonotonicReads)) back = came_back(at, of);
    const bool wrong_alone = is_wrong_alone(at, of);
    if (suspects != nullptr && !wrong_alone) {
      while (next < suspects->size() && (*suspects)[next] < at.read) ++next;
      if (next == suspects->size() || (*suspects)[next] != at.read) return;
    }
    // What counts for any of the others counts for causal, but for versions that nobody should see.
    if (!wrong_alone && known_write(at, of) == kNoOperation &&
        !versions_.told_older_than_replaced(of, history_.operations[at.read].key)) {
      return;
    }
    for (const Guarantee id :
         {Guarantee::kCausal, Guarantee::kReadYourWrites, Guarantee::kMonotonicReads,
          Guarantee::kMonotonicWrites, Guarantee::kWritesFollowReads}) {
      std::optional<Finding>& finding = findings[static_cast<std::size_t>(id)];
      if (!finding && ids.contains(id)) finding = breaks(id, at, of);
    }
  });
  return findings;
}

bool StaleReads::bind(Guarantee id, Sources& bound, std::optional<Finding>& finding) {
  std::vector<std::pair<OperationIndex, OperationIndex>> found;
  std::size_t next = 0;
  walk([&](const Reader& at) {
    if (finding || sources_.of[at.read] != source::kSeveral) return;
    while (sources_.several[next].read != at.read) ++next;
    const OperationIndex only =
        sources_.only_source(history_, sources_.several[next], [&](OperationIndex candidate) {
          return !comes_after(at, candidate) && !breaks(id, at, candidate);
        });
    if (only == source::kNobody) {
      finding = Finding{Reason::kNoSource, {at.read}, {}};
    } else if (only != source::kSeveral) {
      found.emplace_back(at.read, only);
    }
  });
  for (const auto& [read, of] : found) bound.of[read] = of;
  return !found.empty();
}

/// Whether a transaction that the read belongs to, or reads from, replaced what it shows; or the
/// former has read what it wrote only later.
bool StaleReads::is_wrong_alone(const Reader& at, OperationIndex shown) const {
  const OperationIndex own = own_[history_.operations[at.read].key];
  if (saw_future_) return true;
  if (own > history_.transaction_begin[at.transaction]) return shown != own - 1;
  return sources_.is_write(shown) && sources_.of[shown] == source::kReplaced;
}

/// Calls `visit` at each read of a committed transaction, before it counts for later ones.
template <class Visit>
void StaleReads::walk(const Visit& visit) {
  own_.assign(history_.key_count(), 0);
  seen_.emplace(history_, sources_);
  for (SessionIndex s = 0; s < history_.session_count(); ++s) {
    enter();
    for (TransactionIndex t = history_.session_begin[s]; t < history_.session_begin[s + 1]; ++t) {
      if (history_.outcomes[t] != Outcome::kOk) continue;
      read_here_.clear();
      saw_future_ = false;
      for (OperationIndex at = history_.transaction_begin[t];
           at < history_.transaction_begin[t + 1]; ++at) {
        const OperationIndex of = sources_.of[at];
        if (of == source::kFinal || of == source::kReplaced) {
          own_[history_.operations[at].key] = at + 1;
          seen_->see(s, at);
        } else if (of != source::kNoRead) {
          visit(Reader{s, t, at});
          seen_->see(s, at);
          note_read(at, of);
        }
      }
      seen_->end(s, t);
      order_.learn_own(known_, t);
    }
  }
}

void StaleReads::enter() {
  order_.forget(known_);
  for (const SessionIndex session : met_) met_writes_[session] = met_authors_[session] = 0;
  met_.clear();
}

void StaleReads::note_read(OperationIndex read, OperationIndex of) {
  if (!sources_.is_write(of)) return;
  const TransactionIndex writer = sources_.transaction_of[of];
  const SessionIndex author = sources_.session_of[writer];
  if (met_writes_[author] == 0) met_.push_back(author);
  met_authors_[author] = std::max(met_authors_[author], writer);
  // Who reads a snapshot has read all that its transaction reads before it writes.
  const OperationIndex end =
      history_.rules.own_writes == OwnWrites::kSeen ? of : history_.transaction_begin[writer + 1];
  met_writes_[author] = std::max(met_writes_[author], end);
  if (writer == sources_.transaction_of[read]) {
    saw_future_ = saw_future_ || !sources_.was_done_before(history_, of, read);
    return;
  }
  order_.learn(known_, writer);
  read_here_.push_back(writer);
}

bool StaleReads::comes_after(const Reader& at, OperationIndex write) const {
  if (!sources_.is_write(write)) return false;
  const TransactionIndex writer = sources_.transaction_of[write];
  if (writer == at.transaction) return !sources_.was_done_before(history_, write, at.read);
  return order_.before(at.transaction, writer);
}

/// Whether version `shown` is certainly older than `than`, which wrote the same key, when this read
/// shows it.
bool StaleReads::older(const Reader& at, OperationIndex shown, OperationIndex than) const {
  if (shown == than) return false;
  if (!sources_.is_write(shown)) return true;
  const TransactionIndex writer = sources_.transaction_of[shown];
  if (!history_.settled(writer)) return false;
  const TransactionIndex other = sources_.transaction_of[than];
  if (writer == other) return shown < than;
  // Whoever else wrote what a transaction reads came before it, and so before its own writes.
  if (other == at.transaction) return true;
  return order_.before(writer, other) || versions_.told_older(shown, than) ||
         versions_.ended_before(shown, than);
}

std::optional<Finding> StaleReads::came_back(const Reader& at, OperationIndex shown) const {
  return seen_->came_back(at.session, at.read, shown, [&](OperationIndex one, OperationIndex than) {
    return older(at, one, than);
  });
}

std::optional<Finding> StaleReads::breaks(Guarantee id, const Reader& at,
                                          OperationIndex shown) const {
  OperationIndex newer = kNoOperation;
  if (id == Guarantee::kReadYourWrites) newer = own_write(at, shown);
  if (id == Guarantee::kCausal) newer = known_write(at, shown);
  if (id == Guarantee::kMonotonicReads) {
    newer = read_before(at, at.session, at.read, shown);
    if (newer == kNoOperation) return came_back(at, shown);
  }
  for (auto s = met_.begin(); s != met_.end() && newer == kNoOperation; ++s) {
    if (id == Guarantee::kMonotonicWrites) newer = write_before(at, *s, met_authors_[*s], shown);
    if (id == Guarantee::kWritesFollowReads) newer = read_before(at, *s, met_writes_[*s], shown);
  }
  if (newer == kNoOperation) return std::nullopt;
  Finding finding{Reason::kOlder, {at.read}, {}};
  if (sources_.is_write(shown)) finding.operations.push_back(shown);
  finding.operations.push_back(newer);
  return finding;
}

OperationIndex StaleReads::own_write(const Reader& at, OperationIndex shown) const {
  const KeyIndex key = history_.operations[at.read].key;
  const OperationIndex own = own_[key];
  if (own > history_.transaction_begin[at.transaction] &&
      history_.rules.own_writes == OwnWrites::kSeen && older(at, shown, own - 1)) {
    return own - 1;
  }
  const OperationIndex before = write_before(at, at.session, at.transaction, shown);
  if (before != kNoOperation || history_.rules.own_writes == OwnWrites::kHidden) return before;
  return replaced_before(at, history_.transaction_begin[at.transaction], at.read, shown);
}

OperationIndex StaleReads::known_write(const Reader& at, OperationIndex shown) const {
  OperationIndex newer = own_write(at, shown);
  if (newer != kNoOperation) return newer;
  const KeyIndex key = history_.operations[at.read].key;
  committed_.each_session(key, [&](SessionIndex s, std::span<const OperationIndex> writes) {
    const OperationIndex end = history_.transaction_begin[order_.known(known_, s)];
    const auto known = std::lower_bound(writes.begin(), writes.end(), end);
    newer = newest_of(at, {writes.begin(), known}, shown);
    return newer == kNoOperation;
  });
  if (newer != kNoOperation) return newer;
  for (const OperationIndex write : unknown_.of(key)) {
    if (is_known(sources_.transaction_of[write]) && older(at, shown, write)) return write;
  }
  if (!versions_.told_older_than_replaced(shown, key)) return kNoOperation;
  for (const OperationIndex write : replaced_->of(key)) {
    if (is_known(sources_.transaction_of[write]) && older(at, shown, write)) return write;
  }
  return kNoOperation;
}

/// Whether the session knows what a transaction wrote: it ran it, or read from it, or that
/// happened before something of the kind.
bool StaleReads::is_known(TransactionIndex writer) const {
  return order_.knows(known_, writer) || std::ranges::contains(read_here_, writer);
}

/// A newer version among `writes`, which are the first of one session.
OperationIndex StaleReads::newest_of(const Reader& at, std::span<const OperationIndex> writes,
                                     OperationIndex shown) const {
  if (writes.empty()) return kNoOperation;
  // The last one is the newest in every order but that of the store's own numbers.
  const OperationIndex last = writes.back();
  if (older(at, shown, last)) return last;
  return !highest_.empty() && older(at, shown, highest_[last]) ? highest_[last] : kNoOperation;
}

/// A newer version of the key that `session` wrote in a committed transaction before `end`.
OperationIndex StaleReads::write_before(const Reader& at, SessionIndex session,
                                        TransactionIndex end, OperationIndex shown) const {
  const TransactionIndex begin = history_.session_begin[session];
  if (end <= begin) return kNoOperation;
  const auto writes =
      committed_.within(history_.operations[at.read].key, history_.transaction_begin[begin],
                        history_.transaction_begin[end]);
  const OperationIndex newer = newest_of(at, writes, shown);
  if (newer != kNoOperation) return newer;
  return replaced_before(at, history_.transaction_begin[begin], history_.transaction_begin[end],
                         shown);
}

/// The same among those in [begin, end) that committed transactions replaced themselves: only the
/// store's own numbers can say that one of them is newer where the last one is not.
OperationIndex StaleReads::replaced_before(const Reader& at, OperationIndex begin,
                                           OperationIndex end, OperationIndex shown) const {
  const KeyIndex key = history_.operations[at.read].key;
  if (!versions_.told_older_than_replaced(shown, key)) return kNoOperation;
  for (const OperationIndex write : replaced_->within(key, begin, end)) {
    const bool committed = history_.outcomes[sources_.transaction_of[write]] == Outcome::kOk;
    if (committed && older(at, shown, write)) return write;
  }
  return kNoOperation;
}

/// A newer version of the key that `session` had read before `end`.
OperationIndex StaleReads::read_before(const Reader& at, SessionIndex session, OperationIndex end,
                                       OperationIndex shown) const {
  const OperationIndex begin = history_.transaction_begin[history_.session_begin[session]];
  if (end <= begin) return kNoOperation;
  for (const OperationIndex read : reads_.within(history_.operations[at.read].key, begin, end)) {
    if (older(at, shown, sources_.of[read])) return sources_.of[read];
  }
  return kNoOperation;
}

}  // namespace causalcheck::keys
