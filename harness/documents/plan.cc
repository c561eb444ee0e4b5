#include "harness/documents/plan.h"

#include <fmt/format.h>

#include <iterator>

#include "checker/history.h"
#include "harness/plan/choices.h"

namespace causalcheck::documents {
namespace {

constexpr std::uint32_t kIndexes = 840;  // wraps evenly around every short list

/// Draws steps. Each run has habits of its own: how many keys there are to quarrel over, how often
/// replicas sync, and who stays offline.
class StepSource {
 public:
  StepSource(const PlanOptions& options, const Abilities& can, Shape shape, std::uint64_t seed)
      : options_(options), can_(can), shape_(shape), choices_(seed) {
    keys_ = 1 + below(4);
    syncs_permille_ = 150 + 100 * choices_.next(3);
    moves_ = can.moves && shape == Shape::kList && choices_.chance(600);
    offline_ = below(2 * options.replicas);
  }

  Step after(const Step& last) {
    if (is_write(last.act)) unsaved_.insert(last.replica);
    if (last.act == Act::kFlush || reopens(last.act)) unsaved_.erase(last.replica);
    // The moment at which "stored" is most often not true yet.
    if (last.act == Act::kFlush && strikes(Fault::kCrash, 400)) {
      return reopening(Act::kCrash, last.replica);
    }
    // Others have what its author forgets; and the first write with ids and clocks as loaded.
    if (last.act == Act::kSync && unsaved_.contains(last.replica) && strikes(Fault::kCrash, 200)) {
      return reopening(Act::kCrash, last.replica);
    }
    if (reopens(last.act) && choices_.chance(600)) return write(last.replica);
    if (choices_.chance(60)) offline_ = below(2 * options_.replicas);
    const std::size_t replica = choices_.chance(350) ? last.replica : below(options_.replicas);
    if (replica != offline_ && choices_.chance(syncs_permille_)) return sync(replica);
    if (can_.stores) {
      if (choices_.chance(100)) return {.act = Act::kFlush, .replica = replica};
      if (choices_.chance(50)) return reopening(Act::kRestart, replica);
      if (strikes(Fault::kCrash, 15)) return reopening(Act::kCrash, replica);
    }
    if (choices_.chance(30)) return {.act = Act::kWait, .ms = kDayMs << choices_.next(7)};
    return write(replica);
  }

 private:
  std::size_t below(std::size_t count) { return choices_.next(static_cast<std::uint32_t>(count)); }

  bool strikes(Fault fault, std::uint32_t permille) {
    return options_.faults.contains(fault) && choices_.chance(permille);
  }

  Step reopening(Act act, std::size_t replica) {
    Step step{.act = act, .replica = replica};
    if (strikes(Fault::kClockBack, 600)) step.ms = can_.clock_bound_ms >> choices_.next(3);
    return step;
  }

  Step sync(std::size_t replica) {
    Step step{.act = Act::kSync, .replica = replica};
    if (!can_.has_server) {
      step.peer = (replica + 1 + below(options_.replicas - 1)) % options_.replicas;
      if (step.peer == offline_) return write(replica);
    }
    if (strikes(Fault::kPartialSync, 450)) step.partly = choices_.next(1'000'000);
    return step;
  }

  Step write(std::size_t replica) {
    Step step{.act = adding_to(shape_), .replica = replica};
    if (choices_.chance(shape_ == Shape::kSet ? 450 : 250)) {
      step.act = Act::kDelete;
    } else if (moves_ && choices_.chance(350)) {
      step.act = Act::kMove;
    } else {
      step.refused = strikes(Fault::kRefusal, 150);
    }
    if (step.act != Act::kInsert) {
      step.which = below(step.act == adding_to(shape_) ? keys_ : kIndexes);
    }
    if (places(step.act)) step.at = below(kIndexes);
    return step;
  }

  const PlanOptions& options_;
  const Abilities& can_;
  Shape shape_;
  Choices choices_;
  std::size_t keys_ = 1;
  std::uint32_t syncs_permille_ = 0;
  bool moves_ = false;
  std::set<std::size_t> unsaved_{};  // replicas with own writes that they have not stored
  std::size_t offline_ = 0;          // nobody, half of the time
};

/// What keeps an engine from taking `step`; empty when nothing does.
std::string obstacle_to(const Step& step, const Abilities& can) {
  for (const Fault fault : faults_in(step)) {
    if (!can.faults.contains(fault)) return "does not support " + name_of(fault);
  }
  if (step.act == Act::kMove && !can.moves) return "has no moves";
  if ((step.act == Act::kFlush || reopens(step.act)) && !can.stores) return "stores nothing";
  if (step.act == Act::kSync && step.peer.has_value() == can.has_server) {
    return can.has_server ? "syncs with its server: leave out \"with\""
                          : "has no server: name a replica as \"with\"";
  }
  return {};
}

}  // namespace

Plan draw_plan(const PlanOptions& options, const Abilities& can, std::uint64_t seed) {
  // Consecutive seeds take each document in turn. Every round starts at a random one, or the seeds
  // of a shard could all get the same.
  const auto shapes = static_cast<std::uint32_t>(can.shapes.size());
  const std::uint64_t start = Choices(~((seed - 1) / shapes)).next(shapes);
  const auto turn = static_cast<std::ptrdiff_t>((seed % shapes + start) % shapes);
  Plan plan{options.engine, seed, *std::next(can.shapes.begin(), turn), options.replicas,
            options.claims};
  plan.environment = options.environment;
  StepSource source(options, can, plan.shape, seed);
  for (Step step{.act = Act::kWait}; plan.steps.size() < options.steps;) {
    step = source.after(step);
    plan.steps.push_back(step);
  }
  return plan;
}

Attempt<void> expect_runnable(const Plan& plan, const Abilities& can) {
  if (!can.shapes.contains(plan.shape)) {
    return Refusal::because("the engine has no " + name_of(plan.shape));
  }
  for (std::size_t at = 0; at < plan.steps.size(); ++at) {
    const std::string obstacle = obstacle_to(plan.steps[at], can);
    if (obstacle.empty()) continue;
    return Refusal::because(fmt::format("step {}: the engine {}", at + 1, obstacle));
  }
  return {};
}

std::vector<std::string> replica_names(std::size_t count) {
  std::vector<std::string> names;
  names.reserve(count);
  for (ClientId index = 0; index < count; ++index) names.push_back(client_label(index));
  return names;
}

}  // namespace causalcheck::documents
