#include "checker/keys/reads/at_the_end.h"

#include <algorithm>
#include <compare>
#include <map>
#include <utility>

namespace causalcheck::keys {
namespace {

Judgement holds() { return {Answer::kHolds, "", std::nullopt}; }
Judgement not_applicable(const char* why) { return {Answer::kNotApplicable, why, std::nullopt}; }

// How often a version that may have been left is held against a write.
constexpr std::size_t kEndWorkMax = 20'000'000;

/// Looks for acknowledged writes that nothing found at the end is as new as.
class LostWrites {
 public:
  LostWrites(const KeyedHistory& history, const Sources& sources, const HappensBefore& order,
             const Versions& versions)
      : history_(history), sources_(sources), order_(order), versions_(versions) {
    for (const FinalRead& read : history.final_reads) keys_[read.key].reads.push_back(read);
    for (OperationIndex at = 0; at < history.operations.size(); ++at) {
      const auto key = keys_.find(history.operations[at].key);
      if (key != keys_.end() && !history.operations[at].is_read() &&
          history.outcomes[sources.transaction_of[at]] != Outcome::kFail) {
        key->second.writes.push_back(at);
      }
    }
  }

  Judgement judge() {
    for (const auto& [index, key] : keys_) {
      chosen_.clear();
      lost_ = kNoOperation;
      const bool explained = explain(key, 0);
      if (work_left_ == 0) {
        return {Answer::kUnknown, "too many versions could have been left", std::nullopt};
      }
      if (!explained) return {Answer::kBreaks, "", Finding{Reason::kLost, {lost_}, {}, key.reads}};
    }
    return holds();
  }

 private:
  struct Key {
    std::vector<FinalRead> reads{};
    std::vector<OperationIndex> writes{};
  };

  /// Whether the replicas, from the given one on, can show versions with which nothing is lost.
  bool explain(const Key& key, std::size_t replica) {
    if (replica == key.reads.size()) return !loses_a_write(key);
    const Value found = key.reads[replica].value;
    bool written = false;
    const auto fits = [&](OperationIndex version) {
      written = true;
      chosen_.push_back(version);
      const bool explained = explain(key, replica + 1);
      chosen_.pop_back();
      return explained || work_left_ == 0;
    };
    for (const OperationIndex write : key.writes) {
      // What a transaction deleted and wrote again is there.
      const bool may_be_left = found != kNoValue || sources_.of[write] == source::kFinal;
      if (may_be_left && history_.operations[write].value == found && fits(write)) return true;
    }
    if (found == kNoValue) return fits(source::kInitialState);
    return !written;  // somebody else's value is there, which says nothing of ours
  }

  bool loses_a_write(const Key& key) {
    for (const OperationIndex write : key.writes) {
      if (history_.outcomes[sources_.transaction_of[write]] != Outcome::kOk) continue;
      work_left_ -= std::min(work_left_, chosen_.size());
      if (std::all_of(chosen_.begin(), chosen_.end(),
                      [&](OperationIndex version) { return is_older(version, write); })) {
        lost_ = write;
        return true;
      }
    }
    return false;
  }

  [[nodiscard]] bool is_older(OperationIndex one, OperationIndex other) const {
    if (one == other) return false;
    if (one == source::kInitialState) return true;
    const TransactionIndex writer = sources_.transaction_of[one];
    const TransactionIndex newer = sources_.transaction_of[other];
    if (!history_.settled(writer)) return false;
    if (writer == newer) return one < other;
    return order_.before(writer, newer) || versions_.told_older(one, other) ||
           versions_.ended_before(one, other);
  }

  const KeyedHistory& history_;
  const Sources& sources_;
  const HappensBefore& order_;
  const Versions& versions_;
  std::map<KeyIndex, Key> keys_{};
  std::vector<OperationIndex> chosen_{};  // for each replica so far
  OperationIndex lost_ = kNoOperation;
  std::size_t work_left_ = kEndWorkMax;
};

/// A write that replaces a known value.
struct Update {
  KeyIndex key = 0;
  Value replaced = 0;
  OperationIndex write = 0;
  auto operator<=>(const Update&) const = default;
};

/// The updates of committed transactions, sorted.
std::vector<Update> updates_of(const KeyedHistory& history, const Sources& sources) {
  std::vector<Update> updates;
  // By key, the place after the last read, and after the last write.
  std::vector<std::pair<OperationIndex, OperationIndex>> last(history.key_count(), {0, 0});
  for (OperationIndex at = 0; at < history.operations.size(); ++at) {
    const KeyedOperation& operation = history.operations[at];
    const TransactionIndex t = sources.transaction_of[at];
    if (history.outcomes[t] != Outcome::kOk) continue;
    auto& [read, write] = last[operation.key];
    if (operation.action == Action::kRead) read = at + 1;
    if (operation.is_read()) continue;
    const OperationIndex begin = history.transaction_begin[t];
    if (!history.expected.empty() && history.expected[at] != kUnconditional) {
      updates.push_back({operation.key, history.expected[at], at});
    } else if (read > begin && write <= begin) {
      updates.push_back({operation.key, history.operations[read - 1].value, at});
    }
    write = at + 1;
  }
  std::sort(updates.begin(), updates.end());
  return updates;
}

}  // namespace

Judgement judge_lost_writes(const KeyedHistory& history, const Sources& sources,
                            const HappensBefore& order, const Versions& versions) {
  return LostWrites(history, sources, order, versions).judge();
}

Judgement judge_replicas(const KeyedHistory& history) {
  if (!history.rules.claims.contains(Guarantee::kConvergence)) {
    return not_applicable("the store does not promise that its replicas agree");
  }
  std::map<KeyIndex, const FinalRead*> first;
  bool several = false;
  for (const FinalRead& read : history.final_reads) {
    const FinalRead* one = first.emplace(read.key, &read).first->second;
    several = several || one->replica != read.replica;
    if (one->replica != read.replica && one->value != read.value) {
      return {Answer::kBreaks, "", Finding{Reason::kReplicasDiffer, {}, {}, {*one, read}}};
    }
  }
  return several ? holds() : not_applicable("no two replicas were read at the end");
}

Judgement judge_lost_updates(const KeyedHistory& history, const Sources& sources) {
  const std::vector<Update> all = updates_of(history, sources);
  if (all.empty() && history.expected.empty())
    return not_applicable("no write asked for a version");
  // Each version can be replaced once, so there are no more updates of a value than writes of it.
  std::map<std::pair<KeyIndex, Value>, std::vector<OperationIndex>> updates;
  for (std::size_t at = 1; at < all.size(); ++at) {
    if (all[at].key != all[at - 1].key || all[at].replaced != all[at - 1].replaced) continue;
    std::vector<OperationIndex>& writes = updates[{all[at].key, all[at].replaced}];
    if (writes.empty()) writes.push_back(all[at - 1].write);
    writes.push_back(all[at].write);
  }
  std::map<std::pair<KeyIndex, Value>, std::size_t> versions_of;
  for (OperationIndex at = 0; at < history.operations.size(); ++at) {
    const KeyedOperation& operation = history.operations[at];
    const TransactionIndex writer = sources.transaction_of[at];
    if (operation.is_read() || history.outcomes[writer] == Outcome::kFail) continue;
    const auto found = updates.find({operation.key, operation.value});
    if (found == updates.end()) continue;
    // One that may land again may be replaced again.
    versions_of[found->first] += history.settled(writer) ? 1 : found->second.size();
  }
  for (const auto& [version, writes] : updates) {
    const std::size_t initial = version.second == kNoValue ? 1 : 0;
    const std::size_t count = std::max<std::size_t>(versions_of[version] + initial, 1);
    if (writes.size() > count) {
      return {Answer::kBreaks, "", Finding{Reason::kSameVersionTwice, writes, {}}};
    }
  }
  return holds();
}

}  // namespace causalcheck::keys
