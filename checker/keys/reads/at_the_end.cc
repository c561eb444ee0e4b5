#include "checker/keys/reads/at_the_end.h"

#include <algorithm>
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
  if (history.expected.empty()) return not_applicable("no write asked for a version");
  // Each version can be replaced once, so there are no more updates of a value than writes of it.
  std::map<std::pair<KeyIndex, Value>, std::vector<OperationIndex>> updates;
  for (OperationIndex at = 0; at < history.operations.size(); ++at) {
    if (history.expected[at] != kUnconditional &&
        history.outcomes[sources.transaction_of[at]] == Outcome::kOk) {
      updates[{history.operations[at].key, history.expected[at]}].push_back(at);
    }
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
