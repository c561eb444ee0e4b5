#include "harness/campaign/simulation/program_shrink.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "harness/campaign/again/classes.h"
#include "harness/plan/guide.h"

namespace causalcheck {
namespace {

// Programs that are tried in vain before the best one counts as the smallest.
constexpr std::uint64_t kProgramMissesMax = 600;
// For the choices of that one.
constexpr std::uint64_t kPolishingRuns = 150;
constexpr std::uint32_t kOtherCallsMax = 5;

/// A schedule in which some calls run alone, some are interrupted once or twice, and some are
/// interleaved at every step. A uniform one hardly ever lets a long call finish first.
class RandomSchedule final : public Guide {
 public:
  explicit RandomSchedule(Choices& draws)
      : draws_(draws),
        fault_one_in_(4U << draws.next(3)),
        faults_left_(1 + draws.next(2)),
        begins_alone_(draws.next(2) == 0) {}

  void run_begins(std::string_view) override {}
  void program_begins() override { is_guided_ = true; }
  void program_ends() override { is_guided_ = false; }
  void touched(const Touches&) override {}
  void falls_asleep() override {}
  void call_begins() override {
    switch_permille_ = std::exchange(begins_alone_, false) ? 0 : kSwitchPermilles[draws_.next(4)];
  }
  void call_ends() override { switch_permille_ = kAlways; }
  void pause_may_follow() override { next_ = Draw::kPause; }
  void fault_may_strike(FaultSet kinds) override {
    next_ = Draw::kFault;
    kinds_ = kinds;
  }

  std::uint32_t pick(std::span<const std::uint32_t> fibers) override {
    if (!is_guided_) return 0;
    auto index = static_cast<std::uint32_t>(std::ranges::find(fibers, fiber_) - fibers.begin());
    if (index == fibers.size() && begins_alone_) {
      index = static_cast<std::uint32_t>(std::ranges::min_element(fibers) - fibers.begin());
    } else if (index == fibers.size() || draws_.chance(switch_permille_)) {
      index = draws_.next(static_cast<std::uint32_t>(fibers.size()));
    }
    fiber_ = fibers[index];
    return index;
  }

  std::uint32_t draw(std::uint32_t n) override {
    const Draw kind = std::exchange(next_, Draw::kOther);
    if (kind == Draw::kParameter) return draws_.next(n);
    if (!is_guided_) return 0;
    if (kind != Draw::kFault)
      return draws_.next(kind == Draw::kPause ? 16 : 3) == 0 ? draws_.next(n) : 0;
    if (faults_left_ == 0 || draws_.next(fault_one_in_) != 0) return 0;
    --faults_left_;
    next_ = Draw::kParameter;
    return 1 + static_cast<std::uint32_t>(kinds_.nth(draws_.next(kinds_.size())));
  }

 private:
  enum class Draw : std::uint8_t { kOther, kPause, kFault, kParameter };
  static constexpr std::uint32_t kAlways = 1000;
  static constexpr std::array<std::uint32_t, 4> kSwitchPermilles{0, 150, 500, kAlways};

  Choices& draws_;
  const std::uint32_t fault_one_in_;
  std::uint32_t faults_left_;
  bool begins_alone_;  // the first call of the first client, which often sets up the rest
  bool is_guided_ = false;
  std::uint32_t fiber_ = UINT32_MAX;
  std::uint32_t switch_permille_ = kAlways;
  Draw next_ = Draw::kOther;
  FaultSet kinds_{};
};

/// A call of a failing run that a program can make, too.
struct FailingCall {
  std::string client{};
  TopicId topic = 0;
  ListedCall::Kind kind = ListedCall::Kind::kRead;
  bool is_named = false;  // by the violation, or a source of one that is
};

/// Adds to `named` what they build on: the write of each value that one reads or expects, and the
/// call by which a client came to know what it expects.
void add_sources(const History& history, std::set<OperationIndex>& named) {
  const std::vector<Operation>& all = history.operations;
  for (const OperationIndex i : std::set(named)) {
    const Operation& call = all[i];
    const MessageId value = call.is_write() ? call.expected : call.message;
    if (value == kNothing || value == kNoCondition) continue;
    bool seeks_own = call.is_write();
    for (OperationIndex k = i; k-- > 0;) {
      if (all[k].message != value) continue;
      const bool is_own = all[k].client == call.client && std::exchange(seeks_own, false);
      if (is_own || all[k].is_write()) named.insert(k);
    }
  }
}

/// Those on the topics of `violation`.
std::vector<FailingCall> calls_around(const Violation& violation, const History& history) {
  std::set<OperationIndex> named(violation.operations.begin(), violation.operations.end());
  for (const Clause& clause : violation.chain) named.insert(clause.learned_from);
  add_sources(history, named);
  std::set<TopicId> topics;
  for (const OperationIndex i : named) topics.insert(history.operations[i].topic);
  std::vector<FailingCall> calls;
  for (OperationIndex i = 0; i < history.operations.size(); ++i) {
    const Operation& o = history.operations[i];
    if (o.is_drain() || (!topics.empty() && !topics.contains(o.topic))) continue;
    using Kind = ListedCall::Kind;
    const Kind kind = !o.is_write()        ? Kind::kRead
                      : o.is_delete        ? Kind::kDelete
                      : o.is_conditional() ? Kind::kConditional
                                           : Kind::kWrite;
    calls.push_back({std::string(incarnation_of(history.clients[o.client]).base), o.topic, kind,
                     named.contains(i)});
  }
  return calls;
}

template <class T>
std::size_t number_among(std::vector<T>& known, const T& value) {
  const auto number = static_cast<std::size_t>(std::ranges::find(known, value) - known.begin());
  if (number == known.size()) known.push_back(value);
  return number;
}

/// Fewer than `too_many` of `calls`, in their order. Empty if the draws give no program.
CallProgram some_of(const std::vector<FailingCall>& calls, std::uint32_t too_many, Choices& draws) {
  const auto count = static_cast<std::uint32_t>(calls.size());
  std::set<std::uint32_t> taken;
  std::uint32_t last_named = 0;
  for (std::uint32_t i = 0; i < count; ++i) {
    if (!calls[i].is_named) continue;
    last_named = i;
    if (draws.next(8) != 0) taken.insert(i);
  }
  const std::uint32_t others = draws.next(2) == 0 ? 0 : 1 + draws.next(kOtherCallsMax);
  for (std::uint32_t more = others; more > 0; --more) {
    taken.insert(draws.next(draws.next(4) == 0 ? count : last_named + 1));
  }
  while (taken.size() >= too_many) {
    taken.erase(std::next(taken.begin(), draws.next(static_cast<std::uint32_t>(taken.size()))));
  }
  CallProgram program(2);  // a client without calls still makes its last reads
  std::vector<std::string> clients;
  std::vector<TopicId> topics;
  for (const std::uint32_t i : taken) {
    const std::size_t client = number_among(clients, calls[i].client);
    const std::size_t topic = number_among(topics, calls[i].topic);
    if (client >= kProgramClientsMax || topic >= kProgramTopicsMax) return {};
    program.resize(std::max(program.size(), client + 1));
    program[client].push_back({calls[i].kind, static_cast<std::uint8_t>(topic)});
  }
  return taken.empty() ? CallProgram() : program;
}

class ProgramShrinker {
 public:
  ProgramShrinker(Runner& runner, std::string_view kind, const ShrinkOptions& options)
      : runner_(runner), kind_(kind), options_(options) {}

  /// Runs `plan`, and takes it as the best one if it fails.
  bool attempt(const Plan& plan, Guide* guide) {
    if (options_.watch != nullptr) options_.watch->arm();
    const RunResult result = guide == nullptr ? runner_.run(plan) : runner_.run(plan, *guide);
    if (options_.watch != nullptr) options_.watch->disarm();
    ++best_.runs;
    const ShrinkTrial trial = trial_of(result, runner_, kind_, options_.match);
    if (trial.kind != kind_) return false;
    best_.plan = runner_.explicit_plan(plan);
    best_.events = trial.events;
    if (best_.events_before == 0) best_.events_before = trial.events;
    calls_ = calls_around(*broken_as(kind_, result.report, first_broken(result.report)),
                          runner_.history());
    fired_ = FaultSet();
    for (const FaultWindow& window : runner_.history().faults) {
      if (const auto fault = parse_fault_kind(window.kind)) fired_.insert(*fault);
    }
    if (options_.progress) {
      options_.progress({best_.runs, best_.events_before, best_.events, elapsed(), &best_.plan});
    }
    return true;
  }

  /// REQUIRES: an attempt has failed as it should.
  void search() {
    Choices draws(best_.plan.seed);
    for (std::uint64_t misses = 0; misses < kProgramMissesMax && !calls_.empty(); ++misses) {
      const CallProgram& known = best_.plan.program;
      if (calls_in(known) == 1) break;
      if (is_spent()) return;
      const CallProgram program =
          some_of(calls_, known.empty() ? kProgramCallsMax : calls_in(known), draws);
      RandomSchedule schedule(draws);
      if (!program.empty() && attempt(plan_of(program), &schedule)) misses = 0;
    }
    best_.fixed_point = true;
  }

  [[nodiscard]] const ShrunkPlan& best() const { return best_; }
  [[nodiscard]] std::chrono::nanoseconds elapsed() const { return Clock::now() - began_; }

 private:
  using Clock = std::chrono::steady_clock;

  [[nodiscard]] bool is_spent() const {
    // Without a program so far, `shrink` needs its share.
    const auto time = options_.time * (best_.plan.program.empty() ? 2 : 3) / 4;
    return elapsed() >= time || best_.runs >= options_.runs_max / 2 ||
           (options_.stop != nullptr && options_.stop->load());
  }

  [[nodiscard]] Plan plan_of(const CallProgram& program) const {
    Plan plan = best_.plan;
    plan.program = program;
    plan.clients = static_cast<std::uint32_t>(program.size());
    plan.topics = topics_in(program);
    plan.events = calls_in(program);
    plan.workload = {};
    plan.strategy = {.kind = StrategyKind::kSearch};
    plan.clock_offsets_ms.resize(plan.clients);
    plan.faults = names_of(fired_);
    plan.choices.reset();
    plan.calls.clear();
    return plan;
  }

  Runner& runner_;
  const std::string_view kind_;
  const ShrinkOptions& options_;
  const Clock::time_point began_ = Clock::now();
  ShrunkPlan best_{};
  std::vector<FailingCall> calls_{};
  FaultSet fired_{};
};

}  // namespace

ShrinkResult shrink_simulated(Runner& runner, const Plan& failing, std::string_view kind,
                              const ShrinkOptions& options) {
  ProgramShrinker shrinker(runner, kind, options);
  if (shrinker.attempt(failing, nullptr)) shrinker.search();
  const ShrunkPlan& best = shrinker.best();
  const bool is_program = !best.plan.program.empty();
  ShrinkOptions rest = options;
  rest.time -= std::min(shrinker.elapsed(), rest.time * 3 / 4);
  rest.runs_max -= std::min(best.runs, rest.runs_max);
  if (is_program) rest.runs_max = std::min(rest.runs_max, kPolishingRuns);
  ShrinkResult result = shrink(runner, is_program ? best.plan : failing, kind, rest);
  result.runs += best.runs;
  if (is_program) {
    result.events_before = best.events_before;
    result.fixed_point = best.fixed_point;
  }
  return result;
}

}  // namespace causalcheck
