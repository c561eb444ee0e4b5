#include "checker/keys/reads/several_sources.h"

#include <algorithm>

#include "checker/keys/levels/happens_before.h"
#include "checker/keys/levels/levels.h"
#include "checker/keys/levels/likely.h"
#include "checker/keys/reads/single_reads.h"
#include "checker/keys/reads/stale_reads.h"

namespace causalcheck::keys {
namespace {

// How many writes may be held against reads for one guarantee.
constexpr std::size_t kSourcesWorkMax = 100'000'000;
// How many operations may be gone through to try sources in the whole history: some tenths of a
// second for one guarantee.
constexpr std::size_t kTriedMax = 2'000'000;

constexpr GuaranteeSet kDependOnSources{Guarantee::kCausal, Guarantee::kReadYourWrites,
                                        Guarantee::kMonotonicReads, Guarantee::kMonotonicWrites,
                                        Guarantee::kWritesFollowReads};

/// What counts at a level; nothing for the guarantees that speak of single reads.
std::optional<Visible> visible_at(Guarantee id, const StoreRules& rules) {
  if (id == Guarantee::kReadCommitted) return Visible::kReadEarlier;
  if (id == Guarantee::kReadAtomic) return visible_to_snapshots(rules);
  if (id == Guarantee::kCausalConvergence) return Visible::kHappensBefore;
  return std::nullopt;
}

bool has_several(const Sources& sources) {
  return std::any_of(sources.several.begin(), sources.several.end(),
                     [&](const auto& one) { return sources.of[one.read] == source::kSeveral; });
}

}  // namespace

SeveralSources::SeveralSources(const KeyedHistory& history, const Sources& sources,
                               const Versions& versions)
    : history_(history), versions_(versions), certain_(sources), likely_(sources) {
  find_certain();
  if (circle_) return;
  likely_ = likely_sources(history, certain_);
  is_likely_whole_ = !has_several(likely_);
}

/// Strikes out the sources that come after their reads.
void SeveralSources::find_certain() {
  CommitOrder order(history_, certain_);
  for (bool changed = true; changed;) {
    changed = false;
    if (!order.exists(Visible::kNothing)) {
      circle_ = Finding{Reason::kCycle, {}, order.cycle()};
      return;
    }
    const HappensBefore past(history_, certain_, order.order());
    is_too_large_ = past.is_too_large();
    if (is_too_large_) return;
    for (const Sources::Several& one : certain_.several) {
      if (certain_.of[one.read] != source::kSeveral) continue;
      const TransactionIndex reader = certain_.transaction_of[one.read];
      const auto comes_before = [&](OperationIndex candidate) {
        if (!certain_.is_write(candidate)) return true;
        const TransactionIndex writer = certain_.transaction_of[candidate];
        return writer == reader ? certain_.was_done_before(history_, candidate, one.read)
                                : !past.before(reader, writer);
      };
      const OperationIndex only = certain_.only_source(history_, one, comes_before);
      if (only == source::kNobody) {
        circle_ = Finding{Reason::kFuture, {one.read}, {}};
        return;
      }
      if (only == source::kSeveral) continue;
      certain_.of[one.read] = only;
      changed = true;
    }
  }
}

Judgement SeveralSources::judge(Guarantee id) {
  const Judgement too_large{Answer::kUnknown, "there are too many sessions for so long a history",
                            std::nullopt};
  if (is_too_large_) return too_large;
  work_left_ = kSourcesWorkMax;
  tried_one_by_one_ = true;
  tried_ = 0;
  const bool of_reads = !visible_at(id, history_.rules);
  if (is_likely_whole_) {
    CommitOrder order(history_, likely_);
    if (of_reads && in_likely_.empty()) {
      in_likely_ = violations_of_reads(kDependOnSources, likely_, order);
    }
    const bool breaks = of_reads ? in_likely_[static_cast<std::size_t>(id)].has_value()
                                 : violation(id, likely_, order).has_value();
    if (!breaks && !is_too_large_) return {Answer::kHolds, "", std::nullopt};
  }
  Sources bound = certain_;
  CommitOrder order(history_, bound);
  if (of_reads && in_certain_.empty())
    in_certain_ = violations_of_reads(kDependOnSources, bound, order);
  std::optional<Finding> finding =
      of_reads ? in_certain_[static_cast<std::size_t>(id)] : violation(id, bound, order);
  if (of_reads && !finding) order.exists(Visible::kNothing);
  while (
      !finding && !is_too_large_ &&
      (strike_quickly(id, bound, order, finding) || strike_one_by_one(id, bound, order, finding))) {
    finding = violation(id, bound, order);
  }
  if (finding) return {Answer::kBreaks, "", std::move(finding)};
  if (is_too_large_) return too_large;
  if (work_left_ == 0) {
    return {Answer::kUnknown, "too many reads could show several versions", std::nullopt};
  }
  return {Answer::kHolds,
          tried_one_by_one_ ? "" : "many reads could show several versions: each was checked alone",
          std::nullopt};
}

/// What breaks the guarantee, going by the reads that have one source.
std::optional<Finding> SeveralSources::violation(Guarantee id, const Sources& sources,
                                                 CommitOrder& order) {
  const std::optional<Visible> visible = visible_at(id, history_.rules);
  if (!visible) return violations_of_reads({id}, sources, order)[static_cast<std::size_t>(id)];
  const ReadFaults faults = find_read_faults(history_, sources);
  if (faults.read_committed) return faults.read_committed;
  if (faults.read_atomic && id != Guarantee::kReadCommitted) return faults.read_atomic;
  if (order.exists(*visible)) return std::nullopt;
  return Finding{Reason::kCycle, {}, order.cycle()};
}

/// The same for those that speak of single reads. `order` is then one of happened-before.
SeveralSources::Findings SeveralSources::violations_of_reads(GuaranteeSet ids,
                                                             const Sources& sources,
                                                             CommitOrder& order) {
  // Where the store or the times tell which version is newer, each read can be a stale one.
  const bool told = versions_.has_revisions() || versions_.times_count();
  std::vector<OperationIndex> suspects;
  if (!told) {
    order.exists(Visible::kHappensBefore);
    suspects = order.suspects();
  }
  if (!order.exists(Visible::kNothing)) {
    return Findings(kGuaranteeCount, Finding{Reason::kCycle, {}, order.cycle()});
  }
  HappensBefore past(history_, sources, order.order());
  is_too_large_ = is_too_large_ || past.is_too_large();
  if (is_too_large_) return Findings(kGuaranteeCount);
  return StaleReads(history_, sources, past, versions_).find(ids, told ? nullptr : &suspects);
}

/// Looks at each read by itself. `order` is that of violation().
bool SeveralSources::strike_quickly(Guarantee id, Sources& bound, CommitOrder& order,
                                    std::optional<Finding>& finding) {
  if (const std::optional<Visible> visible = visible_at(id, history_.rules)) {
    return Levels(history_, bound, *visible, order.order(), work_left_).bind(bound, finding);
  }
  HappensBefore past(history_, bound, order.order());
  return !past.is_too_large() &&
         StaleReads(history_, bound, past, versions_).bind(id, bound, finding);
}

/// Tries each source in the whole history, if that is not too long.
bool SeveralSources::strike_one_by_one(Guarantee id, Sources& bound, CommitOrder& order,
                                       std::optional<Finding>& finding) {
  if (finding) return false;
  const auto left = static_cast<std::size_t>(
      std::count_if(bound.several.begin(), bound.several.end(),
                    [&](const auto& one) { return bound.of[one.read] == source::kSeveral; }));
  // At least two sources have to be tried for each.
  tried_one_by_one_ = tried_ + 2 * left * history_.operations.size() <= kTriedMax;
  if (!tried_one_by_one_) return false;
  bool changed = false;
  for (const Sources::Several& one : bound.several) {
    if (bound.of[one.read] != source::kSeveral) continue;
    const OperationIndex only = bound.only_source(history_, one, [&](OperationIndex candidate) {
      if (!tried_one_by_one_) return false;
      tried_ += history_.operations.size();
      tried_one_by_one_ = tried_ <= kTriedMax;
      if (!tried_one_by_one_) return false;
      bound.of[one.read] = candidate;
      return !violation(id, bound, order);
    });
    bound.of[one.read] = source::kSeveral;
    if (!tried_one_by_one_) return changed;
    if (only == source::kNobody) {
      finding = Finding{Reason::kNoSource, {one.read}, {}};
      return false;
    }
    if (only == source::kSeveral) continue;
    bound.of[one.read] = only;
    changed = true;
  }
  return changed;
}

}  // namespace causalcheck::keys
