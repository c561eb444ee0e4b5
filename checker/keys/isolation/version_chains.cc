#include "checker/keys/isolation/version_chains.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace causalcheck::keys {

VersionChains::VersionChains(const IndexedHistory& indexed, const Bindings& bindings,
                             Retried retried)
    : indexed_(indexed),
      bindings_(bindings),
      retried_(retried),
      counts_(indexed.history.transaction_count(), 0),
      accesses_(indexed.history.key_count()),
      next_(indexed.history.operations.size() + indexed.history.key_count(),
            {kNoOperation, kNoOperation}) {
  const KeyedHistory& history = indexed.history;
  for (KeyIndex key = 0; key < history.key_count(); ++key) chains_.push_back({key});
  for (TransactionIndex t = 0; t < history.transaction_count(); ++t) {
    if (history.outcomes[t] != Outcome::kOk) continue;
    counts_[t] = 1;
    to_add_.push_back(t);
  }
  // Transactions of unknown outcome join the list when they are seen.
  for (std::size_t at = 0; at < to_add_.size() && !fault_; ++at) add_transaction(to_add_[at]);
  if (fault_) return;
  std::sort(open_reads_.begin(), open_reads_.end());
  link_chains();
  if (!history.revisions.empty()) order_by_revisions();
}

Value VersionChains::value_seen(OperationIndex at) const {
  const KeyedHistory& history = indexed_.history;
  if (history.operations[at].is_read()) return history.operations[at].value;
  if (history.is_append(at)) return indexed_.appends.appended_to(at);
  return history.expected.empty() ? kUnconditional : history.expected[at];
}

bool VersionChains::fits(OperationIndex at, OperationIndex version) const {
  const std::vector<KeyedOperation>& operations = indexed_.history.operations;
  const Value value = version == source::kInitialState ? kNoValue : operations[version].value;
  return (value == value_seen(at)) != (operations[at].action == Action::kReadOther);
}

void VersionChains::find_sources(OperationIndex at, std::vector<OperationIndex>& found) const {
  const KeyedHistory& history = indexed_.history;
  const KeyedOperation& operation = history.operations[at];
  const auto writes = operation.action == Action::kReadOther
                          ? indexed_.writes.of(operation.key)
                          : indexed_.writes.of(operation.key, value_seen(at));
  found.clear();
  if (fits(at, source::kInitialState) ||
      (writes.empty() && history.rules.unwritten == Unwritten::kWasThereBefore)) {
    found.push_back(source::kInitialState);
  }
  for (const WritesByValue::Write& write : writes) {
    const TransactionIndex writer = transaction_of(write.at);
    if (indexed_.sources.of[write.at] == source::kFinal && writer != transaction_of(at) &&
        history.outcomes[writer] != Outcome::kFail && fits(at, write.at)) {
      found.push_back(write.at);
    }
  }
}

void VersionChains::add_transaction(TransactionIndex t) {
  const KeyedHistory& history = indexed_.history;
  const OperationIndex begin = history.transaction_begin[t];
  const OperationIndex end = history.transaction_begin[t + 1];
  for (OperationIndex at = begin; at < end && !fault_; ++at) {
    Access& access = accesses_[history.operations[at].key];
    if (access.transaction != t) access = {t};
    if (history.operations[at].is_read()) {
      if (history.outcomes[t] == Outcome::kOk) add_read(at, access);
      continue;
    }
    const bool is_first = std::exchange(access.write, at) == kNoOperation;
    if (is_first && !is_left_out(t) && value_seen(at) != kUnconditional) {
      if (const std::optional<Observation> seen = observe(at)) {
        if (!access.seen || access.seen->version != seen->version) access.seen = seen;
      }
    }
  }
  for (OperationIndex at = begin; at < end && !fault_ && !is_left_out(t); ++at) {
    if (indexed_.sources.of[at] == source::kFinal) {
      add_version(at, accesses_[history.operations[at].key]);
    }
  }
}

void VersionChains::add_read(OperationIndex at, Access& access) {
  const KeyedHistory& history = indexed_.history;
  if (access.write != kNoOperation && history.rules.own_writes == OwnWrites::kSeen) {
    if (fits(at, access.write)) return;
    fault_ = Finding{Reason::kNotOwnWrite, {at, access.write}, {}, {}, Anomaly::kInternal};
    return;
  }
  const std::optional<Observation> seen = observe(at);
  if (!fault_ && history.operations[at].action == Action::kRead) {
    const OperationIndex earlier = std::exchange(access.read, at);
    if (earlier != kNoOperation && value_seen(earlier) != value_seen(at)) {
      fault_ = Finding{Reason::kTwoWriters, {at, earlier}, {}, {}, Anomaly::kInternal};
    }
  }
  if (!seen) return;
  reads_.push_back(*seen);
  if (!access.seen) access.seen = seen;
}

std::optional<VersionChains::Observation> VersionChains::observe(OperationIndex at) {
  if (const auto bound = bindings_.find(at); bound != bindings_.end()) {
    candidates_ = {bound->second};
  } else {
    find_sources(at, candidates_);
  }
  if (candidates_.empty()) {
    fault_ = without_source(at);
    return std::nullopt;
  }
  for (const OperationIndex version : candidates_) {
    if (version != source::kInitialState && is_left_out(transaction_of(version))) {
      return std::nullopt;
    }
  }
  if (candidates_.size() > 1) {
    open_reads_.push_back(at);
    return std::nullopt;
  }
  const OperationIndex version = candidates_.front();
  if (version != source::kInitialState && counts_[transaction_of(version)] == 0) {
    counts_[transaction_of(version)] = 1;
    to_add_.push_back(transaction_of(version));
  }
  return Observation{at, version};
}

Finding VersionChains::without_source(OperationIndex at) const {
  const KeyedHistory& history = indexed_.history;
  const KeyedOperation& operation = history.operations[at];
  if (operation.action != Action::kRead) return {Reason::kNoSource, {at}};
  Finding finding{Reason::kNobodyWrote, {at}};
  for (const WritesByValue::Write& write : indexed_.writes.of(operation.key, operation.value)) {
    const TransactionIndex writer = transaction_of(write.at);
    if (writer == transaction_of(at)) {
      return {Reason::kFuture, {at, write.at}, {}, {}, Anomaly::kInternal};
    }
    if (history.outcomes[writer] != Outcome::kFail) {
      return {Reason::kNotFinal, {at, write.at}, {}, {}, Anomaly::kG1b};
    }
    finding = {Reason::kAborted, {at}, {}, {}, Anomaly::kG1a};
  }
  return finding;
}

void VersionChains::add_version(OperationIndex write, const Access& access) {
  const KeyIndex key = indexed_.history.operations[write].key;
  if (!access.seen) return chains_.push_back({key, write, write});
  replacements_.push_back({write, access.seen->version});
  Observation& next = next_[slot(key, access.seen->version)];
  if (next.version == kNoOperation) {
    next = {access.seen->by, write};
  } else if (!lost_update_) {
    const TransactionIndex one = transaction_of(next.version);
    const TransactionIndex other = transaction_of(write);
    lost_update_ = Finding{Reason::kCycle,
                           {},
                           {{one, other, Link::kReadWrite, next.by, write},
                            {other, one, Link::kReadWrite, access.seen->by, next.version}},
                           {},
                           Anomaly::kLostUpdate};
  }
}

void VersionChains::link_chains() {
  chain_of_.assign(next_.size(), DependencyGraph::kNone);
  for (std::uint32_t index = 0; index < chains_.size(); ++index) {
    Chain& chain = chains_[index];
    for (;;) {
      const std::size_t last = slot(chain.key, chain.last);
      chain_of_[last] = index;
      if (next_[last].version == kNoOperation) break;
      chain.last = next_[last].version;
    }
  }
}

/// Pairs each version with those of the next higher revision. Equal revisions order nothing.
void VersionChains::order_by_revisions() {
  const Versions& versions = indexed_.versions;
  std::vector<std::pair<Slot, OperationIndex>> sorted;
  for (KeyIndex key = 0; key < indexed_.history.key_count(); ++key) {
    sorted.clear();
    for (const WritesByValue::Write& write : indexed_.writes.of(key)) {
      const Slot number = versions.number_of(write.at);
      if (chain_of_[write.at] != DependencyGraph::kNone &&
          number != std::numeric_limits<Slot>::min()) {
        sorted.emplace_back(number, write.at);
      }
    }
    std::sort(sorted.begin(), sorted.end());
    std::size_t lower = 0;  // where the previous revision starts
    std::size_t equal = 0;  // where this one does
    for (std::size_t at = 0; at < sorted.size(); ++at) {
      if (sorted[at].first != sorted[equal].first) lower = std::exchange(equal, at);
      for (std::size_t before = lower; before < equal; ++before) {
        if (!versions.told_older(sorted[before].second, sorted[at].second)) continue;
        numbered_.emplace_back(sorted[before].second, sorted[at].second);
      }
    }
  }
}

void VersionChains::order(DependencyGraph& graph, std::uint32_t earlier, std::uint32_t later,
                          std::uint32_t choice, bool read_write) const {
  const OperationIndex last = chains_[earlier].last;
  const OperationIndex first = chains_[later].first;
  if (read_write) {
    graph.add({readers_of(graph, earlier), Link::kReadWrite, kNoOperation, first, choice},
              DependencyGraph::commit(transaction_of(first)));
  }
  if (last == source::kInitialState) return;
  graph.add({DependencyGraph::commit(transaction_of(last)), Link::kWriteWrite, first, last, choice},
            graph.begin(transaction_of(first)));
}

OperationIndex VersionChains::read_behind(const Step& step) const {
  const KeyedHistory& history = indexed_.history;
  if (step.why != Link::kWriteWrite) return kNoOperation;
  const bool has_known_place =
      history.is_append(step.write) && value_seen(step.write) != kUnconditional;
  if (has_known_place || next_[step.write].version == step.read ||
      indexed_.versions.told_older(step.write, step.read)) {
    return kNoOperation;
  }
  for (OperationIndex at = history.transaction_begin[step.from]; at < step.write; ++at) {
    const KeyedOperation& operation = history.operations[at];
    if (operation.key != history.operations[step.write].key) continue;
    return operation.action == Action::kRead ? at : kNoOperation;
  }
  return kNoOperation;
}

std::optional<Finding> VersionChains::lost_update_behind(const Step& step) const {
  const KeyedHistory& history = indexed_.history;
  if (step.why != Link::kReadWrite || step.read == kNoOperation || step.write == kNoOperation ||
      history.ended.empty() || !indexed_.sources.is_write(indexed_.sources.of[step.read])) {
    return std::nullopt;
  }
  const OperationIndex shown = indexed_.sources.of[step.read];
  const TransactionIndex overwriter = transaction_of(shown);
  const TransactionIndex lost = transaction_of(step.write);
  const OperationIndex read = read_behind({overwriter, lost, Link::kWriteWrite, step.write, shown});
  if (read == kNoOperation || history.ended[lost] >= history.ended[overwriter]) return std::nullopt;
  Step overwrites{lost, overwriter, Link::kWriteWrite, shown, step.write};
  overwrites.assumed = true;
  return Finding{Reason::kCycle,
                 {},
                 {{overwriter, lost, Link::kReadWrite, read, step.write}, overwrites},
                 {},
                 Anomaly::kLostUpdate};
}

DependencyGraph VersionChains::graph(const GraphShape& shape) const {
  const KeyedHistory& history = indexed_.history;
  DependencyGraph graph(history, shape.atomic);
  if (shape.ordered == Ordered::kByRealTime) graph.add_real_time(counts_);
  if (shape.ordered != Ordered::kNot) graph.add_sessions(counts_);
  for (std::size_t chain = 0; chain < chains_.size(); ++chain) graph.add_node();
  const auto depends = [&](Link why, OperationIndex by, OperationIndex version) {
    if (version == source::kInitialState) return;
    graph.add({DependencyGraph::commit(transaction_of(version)), why, by, version},
              graph.begin(transaction_of(by)));
  };
  for (const auto& [write, version] : replacements_) depends(Link::kWriteWrite, write, version);
  for (const auto& [read, version] : reads_) {
    if (shape.write_read) depends(Link::kReadFrom, read, version);
    if (!shape.read_write) continue;
    const std::size_t seen = slot(history.operations[read].key, version);
    const OperationIndex next = next_[seen].version;
    const DependencyGraph::Edge edge{graph.begin(transaction_of(read)), Link::kReadWrite, read,
                                     next};
    if (next != kNoOperation) {
      if (transaction_of(next) == transaction_of(read)) continue;
      graph.add(edge, DependencyGraph::commit(transaction_of(next)));
    } else if (chain_of_[seen] != DependencyGraph::kNone) {
      graph.add(edge, readers_of(graph, chain_of_[seen]));
    }
  }
  for (auto chain = static_cast<std::uint32_t>(history.key_count()); chain < chains_.size();
       ++chain) {
    order(graph, chains_[chain].key, chain, DependencyGraph::kNone, shape.read_write);
  }
  for (const auto& [earlier, later] : numbered_) {
    // No chain can be before that of the initial state: the ww edge alone closes the cycle.
    if (chain_of_[earlier] == chain_of_[later] || chain_of_[later] < history.key_count()) {
      depends(Link::kWriteWrite, later, earlier);
    } else {
      order(graph, chain_of_[earlier], chain_of_[later], DependencyGraph::kNone, shape.read_write);
    }
  }
  return graph;
}

}  // namespace causalcheck::keys
