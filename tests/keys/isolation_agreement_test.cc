// The isolation levels, and real time on lists, against a store that is run in every order and
// knows nothing of graphs.
//
// CAUSALCHECK_AGREEMENT_RUNS=100000 judges that many histories of each kind.
#include <fmt/core.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "checker/keys/appends/whole_lists.h"
#include "checker/keys/isolation/order_search.h"
#include "checker/keys/judge.h"
#include "checker/keys/levels/likely.h"
#include "tests/keys/history_of.h"
#include "tests/reference/chance.h"

namespace causalcheck::keys {
namespace {

/// By key, what was appended since the last write that replaced its value.
using Contents = std::map<KeyIndex, std::vector<Value>>;

/// A store with snapshots in which no two writers of a key overlap; if `serial`, no two at all.
class EveryRun {
 public:
  EveryRun(const KeyedHistory& history, bool serial, bool sessions, bool real_time)
      : history_(history), serial_(serial), needs_(history.transaction_count(), 0) {
    for (SessionIndex s = 0; s < history.session_count(); ++s) {
      for (auto t = history.session_begin[s]; t < history.session_begin[s + 1]; ++t) {
        for (TransactionIndex other = 0; other < needs_.size(); ++other) {
          if (history.outcomes[other] != Outcome::kOk) continue;
          committed_ |= 1U << other;
          const bool is_earlier = other >= history.session_begin[s] && other < t;
          if ((sessions && is_earlier) || (real_time && history.ended_before(other, t))) {
            needs_[t] |= 1U << other;
          }
        }
      }
    }
  }

  bool gives_the_reads(unsigned done = 0, unsigned begun = 0, const Contents& contents = {}) {
    if ((done & committed_) == committed_) return true;
    if (!tried_.emplace(done, begun, contents).second) return false;
    for (TransactionIndex t = 0; t < needs_.size(); ++t) {
      const unsigned bit = 1U << t;
      Contents after = contents;
      const bool fits = run(t, after);
      if ((begun & bit) != 0) {
        if (!is_numbered_before(t, done) && gives_the_reads(done | bit, begun & ~bit, after))
          return true;
      } else if ((done & bit) == 0 && history_.outcomes[t] != Outcome::kFail && fits &&
                 (needs_[t] & ~done) == 0 && !conflicts(t, begun) &&
                 gives_the_reads(done, begun | bit, contents)) {
        return true;
      }
    }
    return false;
  }

 private:
  bool run(TransactionIndex t, Contents& contents) const {
    bool fits = true;
    for (auto at = history_.transaction_begin[t]; at < history_.transaction_begin[t + 1]; ++at) {
      const KeyedOperation& operation = history_.operations[at];
      std::vector<Value>& list = contents[operation.key];
      const Value last = list.empty() ? kNoValue : list.back();
      if (operation.is_read()) {
        const auto shown = history_.list_of(at);
        const bool is_same =
            shown.empty() ? last == operation.value : std::ranges::equal(shown, list);
        fits = fits && (history_.outcomes[t] != Outcome::kOk ||
                        is_same != (operation.action == Action::kReadOther));
        continue;
      }
      const Value expected = history_.expected.empty() ? kUnconditional : history_.expected[at];
      fits = fits && (expected == kUnconditional || expected == last);
      if (!history_.is_append(at)) list.clear();
      if (operation.value != kNoValue) list.push_back(operation.value);
    }
    return fits;
  }

  /// Whether `holds` for a write of `t` and a write of the same key by one of `others`.
  template <class Holds>
  [[nodiscard]] bool any_pair(TransactionIndex t, unsigned others, const Holds& holds) const {
    const auto& begin = history_.transaction_begin;
    for (TransactionIndex other = 0; other < needs_.size(); ++other) {
      for (auto a = begin[t]; a < begin[t + 1] && (others >> other & 1U) != 0; ++a) {
        for (auto b = begin[other]; b < begin[other + 1]; ++b) {
          const KeyedOperation& own = history_.operations[a];
          const KeyedOperation& theirs = history_.operations[b];
          if (!own.is_read() && !theirs.is_read() && own.key == theirs.key && holds(a, b))
            return true;
        }
      }
    }
    return false;
  }
  [[nodiscard]] bool conflicts(TransactionIndex t, unsigned begun) const {
    return serial_ ? begun != 0 : any_pair(t, begun, [](auto, auto) { return true; });
  }
  [[nodiscard]] bool is_numbered_before(TransactionIndex t, unsigned done) const {
    const std::vector<Slot>& revisions = history_.revisions;
    return !revisions.empty() && any_pair(t, done, [&](auto own, auto theirs) {
      return revisions[own] != kNoSlot && revisions[own] < revisions[theirs];
    });
  }

  const KeyedHistory& history_;
  bool serial_;
  std::vector<unsigned> needs_;
  unsigned committed_ = 0;
  std::set<std::tuple<unsigned, unsigned, Contents>> tried_{};
};

enum class Writes : std::uint8_t {
  kAppends,
  kAppendsAndPuts,
  kSingleAppendsAndPuts,
  kSingleRepeatedAppends,
  kNumbered,
  kAfterReads,
  kBlind,
  kRepeatedAndDeleted,
  kConditional
};

/// Transactions see a prefix, or any part, of what was committed; now and then a read is damaged.
class RandomTransactions {
 public:
  RandomTransactions(Writes writes, std::uint64_t seed)
      : writes_(writes), chance_(rc::Random(seed)), keys_(2 + chance_.below(2)) {}

  std::string text() {
    std::array<std::size_t, 4> free_at{};
    const std::size_t count = 3 + chance_.below(5);
    for (std::size_t t = 0; t < count; ++t) {
      const std::size_t session = chance_.below(free_at.size());
      const std::size_t outcome = chance_.weighted({85, 10, 5});
      text_ += fmt::format("S{}[", session);
      const std::vector<Effect> effects = add_steps(t, outcome == 0);
      const std::size_t called = std::max(free_at[session], 10 * (t + chance_.below(3))) + 1;
      free_at[session] = called + 5 + 10 * chance_.below(3);
      text_ +=
          fmt::format("]{}{}-{} ", std::array{"", "?", "!"}[outcome], called, free_at[session]);
      if (chance_.percent(std::array{100U, 50U, 10U}[outcome])) {
        log_.insert(chance_.percent(90) ? log_.end() : log_.begin(), effects);
      }
    }
    return text_;
  }

 private:
  struct Effect {
    KeyIndex key = 0;
    Value value = 0;
    bool appends = false;
  };
  static void apply(const Effect& effect, Contents& contents) {
    if (!effect.appends) contents[effect.key].clear();
    if (effect.value != kNoValue) contents[effect.key].push_back(effect.value);
  }
  static std::string last_of(const std::vector<Value>& list) {
    return list.empty() ? "-" : std::to_string(list.back());
  }

  Contents snapshot() {
    Contents contents;
    const bool has_holes = chance_.percent(30);
    const std::size_t lag = chance_.weighted({2, 1, 1});
    for (std::size_t at = 0; at < log_.size(); ++at) {
      if (has_holes ? chance_.percent(40) : at + lag >= log_.size()) continue;
      for (const Effect& effect : log_[at]) apply(effect, contents);
    }
    return contents;
  }

  void add_read(KeyIndex key, std::vector<Value> list) {
    if (!list.empty() && chance_.percent(4)) {
      list.erase(list.begin() + static_cast<std::ptrdiff_t>(chance_.below(list.size())));
    }
    if (writes_ == Writes::kConditional && chance_.percent(30)) {
      text_ += fmt::format("n k{} {},", key, 1 + chance_.below(2));
    } else if (writes_ >= Writes::kNumbered) {
      text_ += fmt::format("r k{} {},", key, last_of(list));
    } else {
      text_ += fmt::format("l k{}", key);
      for (const Value element : list) text_ += fmt::format(" {}", element);
      text_ += ',';
    }
  }

  std::vector<Effect> add_steps(std::size_t t, bool commits) {
    Contents contents = snapshot();
    std::vector<Effect> effects;
    const std::size_t steps =
        writes_ == Writes::kSingleAppendsAndPuts || writes_ == Writes::kSingleRepeatedAppends
            ? 1
            : 1 + chance_.below(3);
    for (std::size_t step = 0; step < steps; ++step) {
      const auto key = static_cast<KeyIndex>(steps == 1 ? 0 : chance_.below(keys_));
      const bool writes = chance_.percent(45);
      if (!writes || writes_ == Writes::kAfterReads) add_read(key, contents[key]);
      if (!writes) continue;
      Effect effect{
          key, ++value_,
          writes_ == Writes::kAppends || (writes_ < Writes::kNumbered && chance_.percent(70))};
      if (writes_ == Writes::kSingleRepeatedAppends) effect.value = 1 + chance_.below(3);
      if (writes_ >= Writes::kRepeatedAndDeleted) {
        effect.value = chance_.percent(25) ? kNoValue : 1 + chance_.below(2);
      }
      text_ += effect.value == kNoValue
                   ? fmt::format("d k{}", key)
                   : fmt::format("{} k{} {}", effect.appends ? 'a' : 'w', key, effect.value);
      const bool is_first = std::ranges::count(effects, key, &Effect::key) == 0;
      if (writes_ == Writes::kConditional && is_first && chance_.percent(60)) {
        text_ += " if " + last_of(contents[key]);
      }
      if (writes_ == Writes::kNumbered && commits)
        text_ += fmt::format(" @{}", t / 2 * 2 + t % 3 / 2);
      text_ += ',';
      apply(effect, contents);
      effects.push_back(effect);
    }
    return effects;
  }

  Writes writes_;
  reference::Chance chance_;
  std::size_t keys_;
  std::vector<std::vector<Effect>> log_{};
  Value value_ = 0;
  std::string text_{};
};

bool is_closed(const std::vector<Step>& steps) {
  for (std::size_t at = 0; at < steps.size(); ++at) {
    if (steps[at].to != steps[(at + 1) % steps.size()].from) return false;
  }
  return true;
}

std::uint64_t runs_of_each_kind() {
  const char* const asked = std::getenv("CAUSALCHECK_AGREEMENT_RUNS");
  return asked == nullptr ? 250 : std::strtoull(asked, nullptr, 10);
}

class IsolationAgreement : public testing::TestWithParam<Writes> {};

TEST_P(IsolationAgreement, EveryLevelIsDecidedAsByBruteForce) {
  const std::uint64_t runs = runs_of_each_kind();
  std::map<bool, std::uint64_t> truths;
  for (std::uint64_t seed = 0; seed < runs; ++seed) {
    const std::string text = RandomTransactions(GetParam(), seed).text();
    KeyedHistory history = history_of(text);
    history.rules.retries = Retries::kNone;
    const Verdicts verdicts = judge(history, kIsolationLevels);
    for (unsigned variant = 0; variant < 6; ++variant) {
      const auto level =
          static_cast<Guarantee>(static_cast<unsigned>(Guarantee::kSnapshotIsolation) + variant);
      const bool holds =
          EveryRun(history, variant % 2 == 1, variant >= 2, variant >= 4).gives_the_reads();
      const Answer truth = holds ? Answer::kHolds : Answer::kBreaks;
      ++truths[holds];
      ASSERT_EQ(verdicts[level].answer, truth) << to_string(level) << ": " << text;
      if (const auto& finding = verdicts[level].finding) {
        ASSERT_TRUE(finding->steps.size() >= 2 || !finding->operations.empty()) << text;
        ASSERT_TRUE(is_closed(finding->steps) && is_closed(finding->otherwise)) << text;
      }
      if (level == Guarantee::kStrictSerializable && GetParam() == Writes::kSingleAppendsAndPuts) {
        ASSERT_EQ(judge(history)[Guarantee::kRealTime].answer, truth) << text;
      }
      if (level != Guarantee::kStrongSessionSnapshotIsolation || !holds || history.appends.empty())
        continue;
      const Sources sources(history);
      const WritesByValue writes(history);
      const Verdicts weaker =
          judge_whole_lists(history, sources, writes, Appends(history, sources, writes));
      for (const Judgement& judgement : weaker.judgements) ASSERT_FALSE(judgement.finding) << text;
    }
  }
  EXPECT_GT(truths[true], runs / 2);
  EXPECT_GT(truths[false], runs / 2);
}

// Only long histories get that far by themselves.
TEST(ForcedOrders, ChangeNoAnswer) {
  std::map<bool, std::uint64_t> truths;
  for (std::uint64_t seed = 0; seed < 4 * runs_of_each_kind(); ++seed) {
    const std::string text = RandomTransactions(Writes::kBlind, seed).text();
    const KeyedHistory history = history_of(text);
    const Sources sources(history);
    const WritesByValue writes(history);
    const Appends appends;
    const Versions versions(history, sources, Lists(history));
    const IndexedHistory indexed{history, sources, writes, appends, versions};
    const VersionChains::Bindings none;
    const VersionChains chains(indexed, none, VersionChains::Retried::kOnce);
    if (chains.fault() || chains.lost_update()) continue;
    const bool serial = seed % 2 == 0;
    DependencyGraph graph = chains.graph({serial, Ordered::kBySession});
    if (graph.find_cycle()) continue;
    std::size_t steps = kSearchSteps;
    const SearchedOrder found =
        search_order(sources, chains, graph, likely_order(history), steps, 0);
    const bool holds = EveryRun(history, serial, true, false).gives_the_reads();
    ++truths[holds];
    ASSERT_EQ(found.answer, holds ? Answer::kHolds : Answer::kBreaks) << text;
    ASSERT_TRUE(is_closed(found.cycle) && is_closed(found.otherwise)) << text;
  }
  EXPECT_EQ(truths.size(), 2U);
}

TEST(RepeatedElements, AreDecidedInRealTimeAsByBruteForce) {
  std::map<bool, std::uint64_t> truths;
  for (std::uint64_t seed = 0; seed < 4 * runs_of_each_kind(); ++seed) {
    const std::string text = RandomTransactions(Writes::kSingleRepeatedAppends, seed).text();
    KeyedHistory history = history_of(text);
    history.rules.retries = Retries::kNone;
    const bool holds = EveryRun(history, true, true, true).gives_the_reads();
    ++truths[holds];
    ASSERT_EQ(judge(history, {Guarantee::kRealTime})[Guarantee::kRealTime].answer,
              holds ? Answer::kHolds : Answer::kBreaks)
        << text;
  }
  EXPECT_EQ(truths.size(), 2U);
}

INSTANTIATE_TEST_SUITE_P(All, IsolationAgreement,
                         testing::Values(Writes::kAppends, Writes::kAppendsAndPuts,
                                         Writes::kSingleAppendsAndPuts, Writes::kNumbered,
                                         Writes::kAfterReads, Writes::kBlind,
                                         Writes::kRepeatedAndDeleted, Writes::kConditional));

}  // namespace
}  // namespace causalcheck::keys
