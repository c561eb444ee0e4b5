#include "checker/keys/registers/real_time.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <unordered_set>
#include <utility>
#include <vector>

#include "checker/keys/appends/appends.h"
#include "checker/keys/registers/list_states.h"
#include "checker/keys/registers/register_uses.h"
#include "checker/keys/registers/value_order.h"

namespace causalcheck::keys {
namespace {

/// What was done to one key.
struct KeyUses {
  std::vector<RegisterUse> uses{};
  std::vector<Value> replaced{};  // what a transaction wrote and replaced itself
};

/// Gathers all operations by key. Those of a transaction happen in program order at any time while
/// it runs, so that others may commit between them. Of what it writes to a key others see the last.
class Gathering {
 public:
  Gathering(const KeyedHistory& history, const Appends& appends)
      : history_(history),
        appends_(appends),
        first_(history.key_count(), 0),
        keys_(history.key_count()),
        own_(history.key_count(), 0),
        final_(history.key_count(), 0) {}

  std::vector<KeyUses> gather() {
    for (SessionIndex s = 0; s < history_.session_count(); ++s) {
      const TransactionIndex first = history_.session_begin[s];
      session_begin_ = history_.transaction_begin[first];
      for (TransactionIndex t = first; t < history_.session_begin[s + 1]; ++t) {
        if (history_.outcomes[t] != Outcome::kFail) add_transaction(t);
      }
    }
    return std::move(keys_);
  }

 private:
  void add_transaction(TransactionIndex t) {
    begin_ = history_.transaction_begin[t];
    const OperationIndex end = history_.transaction_begin[t + 1];
    for (OperationIndex at = begin_; at < end; ++at) {
      if (!history_.operations[at].is_read()) final_[history_.operations[at].key] = at;
    }
    // Who reads a snapshot writes after all reads.
    const bool writes_last = end - begin_ > 1 && history_.rules.own_writes == OwnWrites::kHidden;
    std::vector<RegisterUse> writes;
    for (OperationIndex at = begin_; at < end; ++at) {
      const KeyedOperation& operation = history_.operations[at];
      if (operation.is_read()) {
        if (history_.outcomes[t] == Outcome::kOk && !shows_own_write(at)) add(read(t, at));
        continue;
      }
      if (own_[operation.key] <= begin_) first_[operation.key] = at;
      if (final_[operation.key] != at) {
        keys_[operation.key].replaced.push_back(operation.value);
      } else if (writes_last) {
        writes.push_back(write(t, at));
      } else {
        add(write(t, at));
      }
      own_[operation.key] = at + 1;
    }
    for (const RegisterUse& use : writes) add(use);
  }

  /// That says nothing of others.
  [[nodiscard]] bool shows_own_write(OperationIndex read) const {
    const KeyedOperation& operation = history_.operations[read];
    const OperationIndex own = own_[operation.key];
    return own > begin_ && (history_.operations[own - 1].value == operation.value) !=
                               (operation.action == Action::kReadOther);
  }

  [[nodiscard]] RegisterUse use_of(TransactionIndex t, OperationIndex at) const {
    RegisterUse use;
    use.optional = history_.outcomes[t] == Outcome::kInfo;
    // Time 0 is that of the initial state.
    use.called = history_.called[t] + 1;
    use.ended = use.optional || history_.ended[t] == kNever ? kNever : history_.ended[t] + 1;
    use.operation = at;
    return use;
  }
  [[nodiscard]] RegisterUse read(TransactionIndex t, OperationIndex at) const {
    RegisterUse use = use_of(t, at);
    use.sees = history_.operations[at].value;
    use.sees_other = history_.operations[at].action == Action::kReadOther;
    return use;
  }
  [[nodiscard]] RegisterUse write(TransactionIndex t, OperationIndex at) const {
    RegisterUse use = use_of(t, at);
    use.leaves = history_.operations[at].value;
    use.returns = !history_.settled(t);
    // What a second condition on the key is held against, own writes or others', is the store's
    // affair.
    const bool is_first = own_[history_.operations[at].key] <= begin_;
    if (is_first && !history_.expected.empty()) use.sees = history_.expected[at];
    const Value before = appends_.appended_to(first_[history_.operations[at].key]);
    if (before != kUnconditional) {
      use.sees = before;
      use.optional = false;  // a list shows that it happened
    }
    return use;
  }

  void add(RegisterUse use) {
    std::vector<RegisterUse>& uses = keys_[history_.operations[use.operation].key].uses;
    const auto is_of_transaction = [&] {
      return !use.optional && !uses.empty() && uses.back().operation >= begin_;
    };
    // To read a value and to replace it on the condition that it is there is one step.
    if (is_of_transaction() && use.leaves != RegisterUse::kAny && use.sees != RegisterUse::kAny &&
        uses.back().sees == use.sees && !uses.back().sees_other) {
      uses.pop_back();
    }
    // A session's own operations have an order where its clock did not move, too.
    const bool ends_as_this_begins =
        !uses.empty() && uses.back().operation >= session_begin_ && uses.back().ended == use.called;
    use.follows = is_of_transaction() || ends_as_this_begins;
    uses.push_back(use);
  }

  const KeyedHistory& history_;
  const Appends& appends_;
  std::vector<OperationIndex> first_;  // by key: the first write of its transaction
  std::vector<KeyUses> keys_;
  std::vector<OperationIndex> own_;    // by key: the place after the last write so far
  std::vector<OperationIndex> final_;  // by key: the last write of its transaction
  OperationIndex begin_ = 0;           // of the transaction
  OperationIndex session_begin_ = 0;
};

Finding wrong(OperationIndex operation) {
  return Finding{Reason::kNotLinearizable, {operation}, {}};
}

/// A read of what its writer had replaced itself: no order explains it.
std::optional<Finding> find_replaced(const KeyUses& key) {
  if (key.replaced.empty()) return std::nullopt;
  std::unordered_set<Value> hidden(key.replaced.begin(), key.replaced.end());
  hidden.erase(kNoValue);
  for (const RegisterUse& use : key.uses) hidden.erase(use.leaves);
  for (const RegisterUse& use : key.uses) {
    const bool must_see = !use.optional && !use.sees_other;
    if (must_see && hidden.contains(use.sees)) return wrong(use.operation);
  }
  return std::nullopt;
}

/// Where the history begins in the middle, what nobody wrote was there before.
void allow_unwritten(std::vector<RegisterUse>& uses) {
  std::unordered_set<Value> written;
  for (const RegisterUse& use : uses) written.insert(use.leaves);
  for (RegisterUse& use : uses) {
    if (use.sees_other || !written.contains(use.sees)) use.sees = RegisterUse::kAny;
    use.sees_other = false;
  }
}

}  // namespace

Judgement judge_real_time(const KeyedHistory& history, std::size_t steps_max) {
  if (history.appends.empty()) return judge_real_time(history, Appends(), steps_max);
  return judge_real_time(history, Appends(history, Sources(history), WritesByValue(history)),
                         steps_max);
}

Judgement judge_real_time(const KeyedHistory& history, const Appends& appends,
                          std::size_t steps_max) {
  if (history.called.empty()) {
    return {Answer::kNotApplicable, "the history has no times", std::nullopt};
  }
  if (appends.doubled) return {Answer::kBreaks, "", appends.doubled};
  if (appends.internal) return {Answer::kBreaks, "", appends.internal};
  if (appends.diverged) return {Answer::kBreaks, "", appends.diverged};
  // Each key has steps of its own, so that a hard one does not hide what is wrong with the next.
  constexpr std::size_t kSharesOfAUse = 200'000;
  std::size_t shared_steps = steps_max;
  bool gave_up = false;
  bool is_exact = true;
  for (KeyUses& key : Gathering(history, appends).gather()) {
    std::optional<Finding> finding = find_replaced(key);
    const bool repeats =
        appends.repeats && !key.uses.empty() &&
        appends.repeats_in[history.operations[key.uses.front().operation].key] != 0;
    if (repeats && !use_whole_lists(history, key.uses)) is_exact = false;
    if (!repeats && history.rules.unwritten == Unwritten::kWasThereBefore)
      allow_unwritten(key.uses);
    if (!finding && !repeats && has_unique_values(key.uses)) {
      finding = find_forced_orders(key.uses);
    } else if (!finding) {
      std::size_t steps_left = shared_steps + steps_max / kSharesOfAUse * key.uses.size();
      const OperationIndex use = find_impossible_use(key.uses, steps_left);
      shared_steps = std::min(shared_steps, steps_left);
      if (use != kNoOperation && steps_left > 0) finding = wrong(use);
      gave_up = gave_up || use != kNoOperation;
    }
    if (finding) return {Answer::kBreaks, "", std::move(finding)};
  }
  if (gave_up) {
    return {Answer::kUnknown, "too many orders were possible to try them all", std::nullopt};
  }
  if (!is_exact) return {Answer::kUnknown, kRepeatedElements, std::nullopt};
  return {Answer::kHolds, "", std::nullopt};
}

}  // namespace causalcheck::keys
