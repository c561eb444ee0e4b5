#include "tests/keys/literal_judge.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "tests/keys/literal_end.h"
#include "tests/keys/literal_levels.h"
#include "tests/keys/literal_search.h"
#include "tests/keys/literal_stale.h"
#include "tests/keys/literal_world.h"

namespace causalcheck::keys {

namespace {

bool is_level(Guarantee id) {
  return id == Guarantee::kReadCommitted || id == Guarantee::kReadAtomic ||
         id == Guarantee::kCausalConvergence;
}

class LiteralJudge {
 public:
  LiteralJudge(const KeyedHistory& history, GuaranteeSet asked) : model_(history), asked_(asked) {}

  [[nodiscard]] Answer judge(Guarantee id) const {
    if (!asked_.contains(id)) return Answer::kNotApplicable;
    switch (id) {
      case Guarantee::kIntegrity:
        return answer(shows_the_unwritten(model_));
      case Guarantee::kOutcome:
        return answer(shows_the_aborted(model_));
      case Guarantee::kReadYourWrites:
      case Guarantee::kMonotonicReads:
      case Guarantee::kCausal:
        return judge_reads(id);
      case Guarantee::kMonotonicWrites:
      case Guarantee::kWritesFollowReads:
        return judge_order_of_writes(id);
      case Guarantee::kReadCommitted:
      case Guarantee::kReadAtomic:
      case Guarantee::kCausalConvergence:
        if (shows_the_unwritten(model_) || shows_the_aborted(model_)) return Answer::kBreaks;
        return judge_reads(id);
      case Guarantee::kCausalMemory:
        return judge_causal_memory();
      case Guarantee::kRealTime:
        if (model_.history.called.empty()) return Answer::kNotApplicable;
        return answer(shows_the_unwritten(model_) || shows_the_aborted(model_) ||
                      is_not_linearizable(model_));
      case Guarantee::kNoLostWrites:
        return no_lost_writes(certain_world(), model_);
      case Guarantee::kConvergence:
        return convergence(model_);
      case Guarantee::kNoLostUpdates:
        return no_lost_updates(model_);
      case Guarantee::kVersionOrder:
        return version_order(model_);
      default:  // the isolation levels have a brute force of their own
        break;
    }
    return Answer::kNotApplicable;
  }

 private:
  static Answer answer(bool breaks) { return breaks ? Answer::kBreaks : Answer::kHolds; }

  [[nodiscard]] bool breaks(const World& world, Guarantee id) const {
    return is_level(id) ? breaks_level(world, id) : shows_an_old_version(world, id);
  }

  /// What a cycle in happens-before says.
  static Answer answer_to_cycle(Guarantee id) {
    return is_level(id) || id == Guarantee::kCausal ? Answer::kBreaks : Answer::kUnknown;
  }

  /// Whether `read` can show this version without reading from its own future.
  [[nodiscard]] bool is_possible(const World& world, OperationIndex read, Version source) const {
    const bool later = source != kInitial && model_.same_transaction(source, read) &&
                       !model_.had_done(source, read);
    return !later && !world.with(read, source).has_cycle();
  }

  /// Strikes out the sources that do not fit, until nothing changes. Nothing when a read has none
  /// left.
  template <class Fits>
  [[nodiscard]] std::optional<World> strike(const World& from, const Fits& fits) const {
    std::optional<World> world(from);
    for (bool changed = true; changed;) {
      changed = false;
      for (OperationIndex read = 0; read < model_.operation_count(); ++read) {
        if (world->sources[read].size() < 2) continue;
        Sources sources = world->sources;
        std::erase_if(sources[read], [&](Version source) { return !fits(*world, read, source); });
        if (sources[read].empty()) return std::nullopt;
        if (sources[read].size() == world->sources[read].size()) continue;
        world.emplace(model_, std::move(sources));
        changed = true;
      }
    }
    return world;
  }

  /// What is certain of who read from whom, whatever is judged; nothing when reads go round in a
  /// circle.
  [[nodiscard]] std::optional<World> certain_world() const {
    const World world(model_, all_sources(model_));
    if (world.has_cycle()) return std::nullopt;
    return strike(world, [&](const World& now, OperationIndex read, Version source) {
      return is_possible(now, read, source);
    });
  }

  [[nodiscard]] Answer judge_reads(Guarantee id) const {
    const std::optional<World> certain = certain_world();
    if (!certain) return answer_to_cycle(id);
    if (breaks(*certain, id)) return Answer::kBreaks;
    const auto explained =
        strike(*certain, [&](const World& now, OperationIndex read, Version source) {
          return is_possible(now, read, source) && !breaks(now.with(read, source), id);
        });
    return answer(!explained);
  }

  /// `monotonic-writes` and `writes-follow-reads` are seen through a reader that never goes back,
  /// or in the order that the store shows.
  [[nodiscard]] Answer judge_order_of_writes(Guarantee id) const {
    const bool through_readers = model_.history.rules.claims.contains(Guarantee::kMonotonicReads);
    if (!through_readers && !model_.shows_an_order()) return Answer::kNotApplicable;
    const std::optional<World> certain = certain_world();
    if (!certain) return answer_to_cycle(id);
    if (shows_writes_out_of_order(*certain, id)) return Answer::kBreaks;
    return through_readers ? judge_reads(id) : Answer::kHolds;
  }

  /// Contains `causal`.
  [[nodiscard]] Answer judge_causal_memory() const {
    if (judge_reads(Guarantee::kCausal) == Answer::kBreaks) return Answer::kBreaks;
    if (model_.transaction_count() < model_.operation_count()) return Answer::kNotApplicable;
    return answer(breaks_causal_memory(model_));
  }

  LiteralModel model_;
  GuaranteeSet asked_;
};

}  // namespace

Answers literal_judge(const KeyedHistory& history, GuaranteeSet asked) {
  const LiteralJudge judge(history, asked);
  Answers answers{};
  for (std::size_t i = 0; i < kGuaranteeCount; ++i) {
    answers[i] = judge.judge(static_cast<Guarantee>(i));
  }
  return answers;
}

}  // namespace causalcheck::keys
