#include "checker/keys/reads/sources.h"

#include <algorithm>
#include <cstddef>

#include "checker/keys/levels/likely.h"

namespace causalcheck::keys {
namespace {

constexpr OperationIndex kNoSource = source::kNobody;
constexpr std::uint8_t kTooLate = 4;  // above every lateness

/// Finds the first write of a value to a key.
///
/// Most tools write every value once and count up: then this is an array. Else it is a hash table.
class WriteIndex {
 public:
  explicit WriteIndex(const KeyedHistory& history) : operations_(history.operations) {
    Value largest = 0;
    for (const KeyedOperation& operation : operations_) {
      if (!is_shown(operation)) continue;
      ++writes_;
      largest = std::max(largest, operation.value);
    }
    if (largest < 4 * writes_ + 1024) {
      table_.assign(largest + 1, kNoSource);
      by_value_ = true;
    }
  }

  /// Calls `repeats(first, next)` for each write that repeats an earlier one.
  template <class Repeats>
  void fill(const Repeats& repeats) {
    if (by_value_ && fill_by_value(repeats)) return;
    by_value_ = false;
    std::size_t size = 16;
    while (size < 2 * writes_) size *= 2;
    table_.assign(size, kNoSource);
    for (OperationIndex at = 0; at < operations_.size(); ++at) {
      const KeyedOperation& operation = operations_[at];
      if (!is_shown(operation)) continue;
      OperationIndex& place = table_[place_of(operation.key, operation.value)];
      if (place == kNoSource) {
        place = at;
      } else {
        repeats(place, at);
      }
    }
  }

  /// kNoSource when there is none.
  [[nodiscard]] OperationIndex find(KeyIndex key, Value value) const {
    if (!by_value_) return table_[place_of(key, value)];
    if (value >= table_.size()) return kNoSource;
    const OperationIndex write = table_[value];
    return write != kNoSource && operations_[write].key == key ? write : kNoSource;
  }

 private:
  static bool is_shown(const KeyedOperation& operation) {
    return !operation.is_read() && operation.value != kNoValue;
  }

  /// False when two keys had the same value.
  template <class Repeats>
  bool fill_by_value(const Repeats& repeats) {
    bool repeated = false;
    for (OperationIndex at = 0; at < operations_.size(); ++at) {
      const KeyedOperation& operation = operations_[at];
      if (!is_shown(operation)) continue;
      OperationIndex& place = table_[operation.value];
      if (place == kNoSource) {
        place = at;
      } else if (operations_[place].key != operation.key) {
        return false;
      } else {
        repeated = true;
      }
    }
    if (!repeated) return true;
    for (OperationIndex at = 0; at < operations_.size(); ++at) {
      const KeyedOperation& operation = operations_[at];
      if (is_shown(operation) && table_[operation.value] != at) {
        repeats(table_[operation.value], at);
      }
    }
    return true;
  }

  /// Where the write is, or where it would be.
  [[nodiscard]] std::size_t place_of(KeyIndex key, Value value) const {
    std::uint64_t hash = (value ^ (std::uint64_t{key} << 40U) ^ key) * 0x9E3779B97F4A7C15U;
    hash ^= hash >> 32U;
    std::size_t at = hash & (table_.size() - 1);
    while (table_[at] != kNoSource &&
           (operations_[table_[at]].value != value || operations_[table_[at]].key != key)) {
      at = (at + 1) & (table_.size() - 1);
    }
    return at;
  }

  const std::vector<KeyedOperation>& operations_;
  std::size_t writes_ = 0;
  bool by_value_ = false;
  std::vector<OperationIndex> table_{};
};

/// Fills a Sources in two passes: all writes, then all reads.
class SourceFinder {
 public:
  SourceFinder(const KeyedHistory& history, Sources& sources)
      : history_(history), sources_(sources), own_(history.key_count(), 0), index_(history) {}

  void find() {
    chain_repeats();
    note_transactions();
    if (!sources_.deletes.empty()) order_deletes();
    own_.assign(own_.size(), 0);
    for (TransactionIndex t = 0; t < history_.transaction_count(); ++t) {
      if (history_.outcomes[t] == Outcome::kOk) find_reads(t);
    }
  }

 private:
  void chain_repeats() {
    // The newest of a chain, by its first write.
    std::vector<OperationIndex> last;
    index_.fill([&](OperationIndex first, OperationIndex next) {
      if (last.empty()) {
        last.assign(history_.operations.size(), kNoSource);
        sources_.next_same.assign(history_.operations.size(), kNoSource);
      }
      OperationIndex& newest = last[first];
      sources_.next_same[newest == kNoSource ? first : newest] = next;
      newest = next;
    });
  }

  void order_deletes() {
    const std::vector<TransactionIndex> order = likely_order(history_);
    sources_.place.resize(order.size());
    for (std::uint32_t at = 0; at < order.size(); ++at) sources_.place[order[at]] = at;
    for (std::vector<OperationIndex>& of_key : sources_.deletes) {
      std::sort(of_key.begin(), of_key.end(), [&](OperationIndex a, OperationIndex b) {
        return sources_.place[sources_.transaction_of[a]] <
               sources_.place[sources_.transaction_of[b]];
      });
    }
  }

  /// What can be said of each write, and which transaction and session each operation belongs to.
  void note_transactions() {
    sources_.transaction_of.resize(history_.operations.size());
    sources_.session_of.resize(history_.transaction_count());
    sources_.of.resize(history_.operations.size());
    for (SessionIndex s = 0; s < history_.session_count(); ++s) {
      for (TransactionIndex t = history_.session_begin[s]; t < history_.session_begin[s + 1]; ++t) {
        sources_.session_of[t] = s;
        note_writes(t);
      }
    }
  }

  void note_writes(TransactionIndex t) {
    const OperationIndex begin = history_.transaction_begin[t];
    const OperationIndex end = history_.transaction_begin[t + 1];
    for (OperationIndex at = begin; at < end; ++at) {
      sources_.transaction_of[at] = t;
      const KeyedOperation& operation = history_.operations[at];
      sources_.of[at] = source::kNoRead;
      if (operation.is_read()) continue;
      sources_.of[at] = source::kFinal;
      if (end - begin > 1) {
        // `own_` has the place after the last write, so that 0 is none.
        OperationIndex& own = own_[operation.key];
        if (own > begin) sources_.of[own - 1] = source::kReplaced;
        own = at + 1;
      }
    }
    if (history_.outcomes[t] == Outcome::kFail) return;
    for (OperationIndex at = begin; at < end; ++at) {
      const KeyedOperation& operation = history_.operations[at];
      if (operation.value != kNoValue || sources_.of[at] != source::kFinal) continue;
      if (sources_.deletes.empty()) sources_.deletes.resize(history_.key_count());
      sources_.deletes[operation.key].push_back(at);
    }
  }

  void find_reads(TransactionIndex t) {
    const OperationIndex begin = history_.transaction_begin[t];
    const OperationIndex end = history_.transaction_begin[t + 1];
    const bool may_show_own = end - begin > 1 && history_.rules.own_writes == OwnWrites::kSeen;
    for (OperationIndex at = begin; at < end; ++at) {
      const KeyedOperation& operation = history_.operations[at];
      if (operation.action == Action::kRead) {
        const OperationIndex own = may_show_own ? own_[operation.key] : 0;
        const bool shows_own = own > begin && history_.operations[own - 1].value == operation.value;
        sources_.of[at] = shows_own ? own - 1 : source_of(at, operation);
      } else if (may_show_own && !operation.is_read()) {
        own_[operation.key] = at + 1;
      }
    }
  }

  OperationIndex source_of(OperationIndex read, const KeyedOperation& operation) {
    if (operation.value == kNoValue) return source_of_nothing(read);
    const OperationIndex first = index_.find(operation.key, operation.value);
    if (first == kNoSource) {
      return history_.rules.unwritten == Unwritten::kNeverWas ? source::kNobody
                                                              : source::kInitialState;
    }
    OperationIndex found = source::kAborted;
    std::uint8_t lateness = kTooLate;
    bool is_one = true;
    for (OperationIndex write = first; write != kNoSource;
         write = sources_.next_same.empty() ? kNoSource : sources_.next_same[write]) {
      if (history_.outcomes[sources_.transaction_of[write]] == Outcome::kFail) continue;
      const std::uint8_t late = sources_.lateness(history_, read, write);
      if (late > lateness) continue;
      is_one = late < lateness;
      found = write;
      lateness = late;
      if (!is_one && late == 0) break;
    }
    return is_one ? found : several({read, first, lateness});
  }

  OperationIndex several(const Sources::Several& one) {
    sources_.several.push_back(one);
    return source::kSeveral;
  }

  OperationIndex source_of_nothing(OperationIndex read) {
    if (sources_.deletes.empty()) return source::kInitialState;
    const Sources::Several one{read, kNoSource, 0};
    bool is_alone = true;
    sources_.each_candidate(history_, one, [&](OperationIndex candidate) {
      is_alone = candidate == source::kInitialState;
      return is_alone;
    });
    return is_alone ? source::kInitialState : several(one);
  }

  const KeyedHistory& history_;
  Sources& sources_;
  std::vector<OperationIndex> own_;  // by key: the place after the transaction's last write of it
  WriteIndex index_;
};

}  // namespace

Sources::Sources(const KeyedHistory& history) { SourceFinder(history, *this).find(); }

}  // namespace causalcheck::keys
