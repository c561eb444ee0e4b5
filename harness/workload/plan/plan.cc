#include "harness/workload/plan/plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <numeric>
#include <utility>

#include "checker/visible.h"
#include "harness/workload/plan/fault_kind.h"
#include "harness/workload/plan/long_fault.h"
#include "harness/workload/plan/method_knobs.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/plan/shape_draws.h"
#include "harness/workload/plan/split_mix.h"

namespace causalcheck {
namespace {

// Yields a client makes per event of its own, roughly: what scheduling points are spread over.
constexpr std::uint32_t kYieldsPerEvent = 4;

constexpr std::array kMixture{StrategyKind::kPriorities, StrategyKind::kStall,
                              StrategyKind::kUniform, StrategyKind::kUniform};
constexpr std::array kBesideRarePaths{StrategyKind::kPriorities, StrategyKind::kStall,
                                      StrategyKind::kSwarm, StrategyKind::kSwarm};

Strategy draw_strategy(ShapeDraws& draws, const PlanOptions& options) {
  Strategy strategy;
  const std::uint32_t yields = std::max(1U, options.events * kYieldsPerEvent);
  strategy.kind = options.strategy.value_or(kMixture[draws.between(0, kMixture.size() - 1)]);
  if (strategy.kind == StrategyKind::kRarePaths && draws.one_in(4)) {
    strategy.kind = kBesideRarePaths[draws.between(0, kBesideRarePaths.size() - 1)];
  } else if (strategy.kind == StrategyKind::kSwarm && draws.one_in(4)) {
    strategy.kind = draws.one_in(2) ? StrategyKind::kPriorities : StrategyKind::kStall;
  }
  switch (strategy.kind) {
    case StrategyKind::kPriorities: {
      const std::uint32_t points = draws.between(1, 3);
      strategy.change_points.reserve(points);
      for (std::uint32_t i = 0; i < points; ++i) {
        strategy.change_points.push_back(draws.between(1, yields));
      }
      std::sort(strategy.change_points.begin(), strategy.change_points.end());
      strategy.order.resize(options.clients);
      std::iota(strategy.order.begin(), strategy.order.end(), 0U);
      for (std::uint32_t i = options.clients - 1; i > 0; --i) {
        std::swap(strategy.order[i], strategy.order[draws.between(0, i)]);
      }
      break;
    }
    case StrategyKind::kStall:
      strategy.stalled_client = draws.between(0, options.clients - 1);
      strategy.stall_at = draws.between(0, yields / options.clients);
      strategy.stall_length = draws.between(1, std::max(2U, yields / 2));
      break;
    default:
      break;  // the others have nothing to draw
  }
  return strategy;
}

// Knobs are off in most plans, so that a plan has a character of its own. Each leaves at least two
// clients that publish and observe, and what is rare enough not to end the cascade.
Workload draw_workload(ShapeDraws& draws, const PlanOptions& options) {
  Workload workload;
  const std::uint32_t spare = options.clients > 2 ? options.clients - 2 : 0;
  if (draws.one_in(4)) workload.answer_permille = draws.one_of<3>({900, 700, 400});
  if (draws.one_in(4)) workload.delete_permille = draws.one_of<2>({50, 300});
  if (draws.one_in(4)) workload.reread_permille = draws.one_of<3>({0, 300, 500});
  if (draws.one_in(8)) workload.filler_bytes = draws.one_of<3>({16, 200, 2000});
  if (draws.one_in(8)) workload.offline_permille = draws.one_of<2>({20, 80});
  if (draws.one_in(8)) workload.restart_permille = draws.one_of<2>({10, 30});
  if (draws.one_in(8)) workload.leave_permille = draws.one_of<2>({5, 20});
  if (spare > 0) {
    if (draws.one_in(8)) workload.join_late = draws.between(1, spare);
    if (draws.one_in(8)) {
      workload.only_read = draws.between(1, spare);
    } else if (draws.one_in(8)) {
      workload.only_write = draws.between(1, spare);
    }
  }
  return workload;
}

// Each kind in a share of the plans that differs from plan to plan, so that runs differ in what
// they go through; always one at least.
std::vector<std::string> arm_faults(ShapeDraws& draws, const std::vector<std::string>& asked) {
  std::vector<std::string> armed;
  if (asked.empty()) return armed;
  const std::uint32_t of_four = draws.between(1, 3);
  for (const std::string& kind : asked) {
    if (draws.between(1, 4) <= of_four) armed.push_back(kind);
  }
  if (armed.empty()) {
    armed.push_back(asked[draws.between(0, static_cast<std::uint32_t>(asked.size()) - 1)]);
  }
  return armed;
}

void draw_keys(ShapeDraws& draws, const PlanOptions& options, Plan& plan) {
  constexpr std::uint32_t kAllHotMax = 8;
  const std::uint64_t room = kPlanSizeMax / (std::uint64_t{plan.clients} * plan.events);
  plan.topics = static_cast<std::uint32_t>(std::clamp<std::uint64_t>(
      room, 1, draws.one_of<12>({1, 1, 1, 2, 3, 4, 4, 8, 8, 16, 32, kPlanTopicsMax})));
  if (plan.topics == 1 || options.workload) return;
  if (plan.topics > kAllHotMax || draws.one_in(2)) {
    plan.workload.hot_topics = draws.between(1, std::min(4U, plan.topics - 1));
    plan.workload.cold_permille =
        plan.topics > kAllHotMax ? draws.one_of<2>({600, 900}) : draws.one_of<2>({100, 300});
  }
  // Most of these meet a key that is not there.
  if (options.deletes && draws.one_in(4)) plan.workload.delete_permille = 200;
}

// Like the user of a cache, the only writer misses one key and puts it again, many times. That put
// races with a store that removes the old value in the background. Readers join late, because their
// reads would start the removal too early.
void refill_one_key(Plan& plan) {
  Workload& workload = plan.workload;
  workload.join_late = plan.clients - 1;
  workload.delete_permille = 300;
  workload.expiry_permille = 900;
  if (plan.topics == 1) return;
  workload.hot_topics = 1;
  workload.cold_permille = 100;
}

// Each dimension has a stream of its own, so that fixing one leaves the others of a seed as they
// were.
void draw_variety(const PlanOptions& options, const Variety& variety, Plan& plan) {
  constexpr std::uint32_t kLongRunFactor = 8;
  const auto stream = [&](std::uint64_t n) { return ShapeDraws(split_mix(plan.seed) + n); };
  plan.converges = variety.converges;
  if (variety.events && stream(1).one_in(32)) {
    Plan longer = plan;
    longer.events = plan.events * kLongRunFactor;
    if (validate(longer)) plan.events = longer.events;
  }
  if (ShapeDraws draws = stream(2); variety.keys) {
    draw_keys(draws, options, plan);
    plan.topics_apart = variety.keys_apart;
  }
  if (options.workload) return;
  Workload& workload = plan.workload;
  if (ShapeDraws draws = stream(3); variety.sizes && draws.one_in(3)) {
    constexpr std::uint32_t kLargest = 1U << 18U;
    workload.size_max = draws.one_of<4>({1U << 10U, 1U << 12U, 1U << 14U, kLargest});
    workload.sized_permille = workload.size_max == kLargest ? 150 : draws.one_of<2>({150, 500});
  }
  if (ShapeDraws draws = stream(4); variety.values && draws.one_in(3)) {
    workload.awkward_permille = draws.one_of<2>({200, 600});
  }
  if (ShapeDraws draws = stream(5);
      variety.bursts && draws.one_in(plan.events > options.events ? 2 : 5)) {
    workload.burst_max = std::max(1U, plan.events / draws.one_of<2>({2, 12}));
  }
  // The writes of one client have a known order, so no concurrent write can excuse a wrong read.
  if (ShapeDraws draws = stream(6);
      variety.bursts && plan.clients > 1 && workload.burst_max == 0 && draws.one_in(4)) {
    workload.only_read = plan.clients - 1;
    workload.only_write = 0;
    workload.join_late = draws.one_in(2) ? plan.clients - 1 : 0;
    workload.burst_max = 1;
    if (options.deletes) workload.delete_permille = draws.one_of<3>({0, 150, 300});
    const bool has_deletes = options.deletes && workload.delete_permille > 0;
    if (variety.keys && has_deletes && draws.one_in(2)) refill_one_key(plan);
  }
}

// What the clients of a run with this seed do when they can. A stream of its own, so that a seed
// has one shape whatever its backend can.
PowerUse seeded_power_use(std::uint64_t seed) {
  ShapeDraws draws(seed ^ 0xC0DD17107A1ULL);
  PowerUse use;
  use.conditional_permille = draws.one_of<4>({0, 200, 500, 900});
  use.read_many_permille = draws.one_of<4>({0, 100, 300, 700});
  use.transaction_permille = draws.one_of<4>({0, 300, 600, 900});
  use.list_permille = draws.one_of<4>({0, 50, 200, 600});
  use.expiry_permille = draws.one_of<4>({0, 0, 400, 900});
  use.maintain_permille = draws.one_of<4>({0, 20, 100, 400});
  use.reopen_permille = draws.one_of<4>({0, 0, 1, 40});
  use.subscribes = draws.one_of<4>({0, 1, 1, 1});
  return use;
}

Attempt<void> validate_faults(const std::vector<std::string>& faults) {
  FaultSet seen;
  for (const std::string& name : faults) {
    const auto kind = parse_fault_kind(name);
    if (!kind) {
      return Refusal::because(
          fmt::format("there is no fault \"{}\"; known are {}", name, to_string(all_faults())));
    }
    if (seen.contains(*kind)) return Refusal::because(fmt::format("fault {} is there twice", name));
    seen.insert(*kind);
  }
  return {};
}

Attempt<void> refuse_outside(std::string_view name, std::uint64_t value, std::uint64_t low,
                             std::uint64_t high) {
  if (value >= low && value <= high) return {};
  return Refusal::because(fmt::format("{} must be from {} to {}, not {}", name, low, high, value));
}

Attempt<void> validate_workload(const Workload& workload, std::uint32_t clients) {
  struct Range {
    std::string_view name;
    std::uint32_t value;
    std::uint32_t high;
  };
  const std::array<Range, 20> ranges{{
      {"workload.answer_permille", workload.answer_permille, 1000},
      {"workload.delete_permille", workload.delete_permille, 1000},
      {"workload.leave_permille", workload.leave_permille, 1000},
      {"workload.offline_permille", workload.offline_permille, 1000},
      {"workload.restart_permille", workload.restart_permille, 1000},
      // A client that read again for ever would never come to its next publish.
      {"workload.reread_permille", workload.reread_permille, 900},
      {"workload.only_read", workload.only_read, clients},
      {"workload.only_write", workload.only_write, clients},
      {"workload.only_read + only_write", workload.only_read + workload.only_write, clients},
      {"workload.join_late", workload.join_late, clients},
      {"workload.filler_bytes", workload.filler_bytes, kPlanFillerBytesMax},
      {"workload.conditional_permille", workload.conditional_permille.value_or(0), 1000},
      {"workload.read_many_permille", workload.read_many_permille.value_or(0), 1000},
      {"workload.transaction_permille", workload.transaction_permille.value_or(0), 1000},
      {"workload.hot_topics", workload.hot_topics, kPlanTopicsMax},
      {"workload.cold_permille", workload.cold_permille, 1000},
      {"workload.burst_max", workload.burst_max, kPlanEventsMax},
      {"workload.sized_permille", workload.sized_permille, 1000},
      {"workload.size_max", workload.size_max, kPlanFillerBytesMax},
      {"workload.awkward_permille", workload.awkward_permille, 1000},
  }};
  for (const Range& range : ranges) {
    if (const auto ok = refuse_outside(range.name, range.value, 0, range.high); !ok) return ok;
  }
  for (const MethodKnob& knob : kMethodKnobs) {
    const std::uint32_t value = (workload.*knob.told).value_or(0);
    const auto ok = refuse_outside(std::string("workload.") + knob.name, value, 0, 1000);
    if (!ok) return ok;
  }
  return {};
}

Attempt<void> validate_sizes(std::uint32_t clients, std::uint32_t topics, std::uint32_t events,
                             std::uint32_t pipeline, std::uint32_t topics_max = kPlanTopicsMax) {
  if (const auto ok = refuse_outside("clients", clients, 1, kPlanClientsMax); !ok) return ok;
  if (const auto ok = refuse_outside("topics", topics, 1, topics_max); !ok) return ok;
  if (const auto ok = refuse_outside("events", events, 1, kPlanEventsMax); !ok) return ok;
  if (const auto ok = refuse_outside("pipeline", pipeline, 1, kPlanPipelineMax); !ok) return ok;
  const std::uint64_t size = std::uint64_t{clients} * topics * events;
  if (size > kPlanSizeMax) {
    return Refusal::because(
        fmt::format("clients x topics x events must be at most {}, not {}", kPlanSizeMax, size));
  }
  return {};
}

Attempt<void> validate_calls(const std::vector<PlannedCall>& calls) {
  for (std::size_t i = 0; i < calls.size(); ++i) {
    if (calls[i].at <= (i == 0 ? 0 : calls[i - 1].at)) {
      return Refusal::because(fmt::format("calls[{}].at must be larger than {}", i,
                                          i == 0 ? "0" : "that of the call before"));
    }
    if (calls[i].value.bytes > kPlanFillerBytesMax) {
      return Refusal::because(
          fmt::format("calls[{}].bytes must be {} at most", i, kPlanFillerBytesMax));
    }
    if (calls[i].due_ms > kLongFaultMaxMs) {
      return Refusal::because(
          fmt::format("calls[{}].due_ms must be {} at most", i, kLongFaultMaxMs));
    }
    const CallDelays& d = calls[i].delays;
    if (std::max({d.pause_us, d.hold_us, d.slow_us, d.lag_us}) > kCallDelayMaxUs) {
      return Refusal::because(fmt::format("the delays of calls[{}] must be {} microseconds at most",
                                          i, kCallDelayMaxUs));
    }
  }
  return {};
}

Attempt<void> validate_strategy(const Plan& plan) {
  const Strategy& strategy = plan.strategy;
  if (strategy.change_points.size() > 1000) {
    return Refusal::because(
        fmt::format("strategy.change_points may have 1000 entries at most, not {}",
                    strategy.change_points.size()));
  }
  std::vector<bool> listed(plan.clients, false);
  for (const std::uint32_t client : strategy.order) {
    if (client >= plan.clients) {
      return Refusal::because(fmt::format("strategy.order names client {}, and there are only {}",
                                          client, plan.clients));
    }
    if (listed[client]) {
      return Refusal::because(fmt::format("strategy.order names client {} twice", client));
    }
    listed[client] = true;
  }
  return refuse_outside("strategy.stalled_client", strategy.stalled_client, 0, plan.clients - 1);
}

Attempt<void> validate_long_faults(const Plan& plan) {
  if (!plan.later_faults.empty() && !plan.long_fault) {
    return Refusal::because(R"("later_faults" need a "long_fault" before them)");
  }
  bool may_overlap = false;
  for (const LongFault& fault : long_faults_of(plan)) {
    if (const auto ok = validate(fault); !ok) return ok;
    if (fault.overlaps && !may_overlap) {
      return Refusal::because(
          "a long fault that overlaps has to follow a partition or a slow disk");
    }
    may_overlap = can_be_overlapped(fault);
  }
  return refuse_outside("the number of later_faults", plan.later_faults.size(), 0, kLongFaultsMax);
}

Attempt<void> validate_program(const Plan& plan) {
  if (plan.program.empty()) return {};
  if (plan.program.size() != plan.clients || topics_in(plan.program) > plan.topics) {
    return Refusal::because(
        fmt::format("the program needs \"clients\": {} and \"topics\": {}, not {} and {}",
                    plan.program.size(), topics_in(plan.program), plan.clients, plan.topics));
  }
  return refuse_outside("the calls of a program", calls_in(plan.program), 1, kProgramCallsMax);
}

}  // namespace

Plan draw_plan(const PlanOptions& options, std::uint64_t seed) {
  ShapeDraws draws(seed);
  Plan plan;
  plan.seed = seed;
  plan.backend = options.backend;
  plan.environment = options.environment;
  plan.file_system = options.file_system;
  plan.clients = options.clients;
  plan.topics = options.topics;
  plan.events = options.events;
  plan.pipeline = draws.between(1, options.pipeline);
  plan.clock_offsets_ms.reserve(options.clients);
  for (std::uint32_t i = 0; i < options.clients; ++i) {
    plan.clock_offsets_ms.push_back(static_cast<std::int32_t>(draws.between(0, 2000)) - 1000);
  }
  plan.strategy = draw_strategy(draws, options);
  // Deep bugs need all clients in their calls at once, and most knobs take one away.
  const bool all_busy = plan.strategy.kind == StrategyKind::kRarePaths && draws.one_in(2);
  if (options.workload) {
    plan.workload = *options.workload;
  } else if (!all_busy) {
    plan.workload = draw_workload(draws, options);
  }
  if (!options.deletes) plan.workload.delete_permille = 0;
  // Last, so that a seed has one shape with faults and without.
  plan.faults = arm_faults(draws, options.faults);
  if (options.variety) draw_variety(options, *options.variety, plan);
  draw_long_faults(options, plan);
  return plan;
}

Attempt<void> validate(const Plan& plan) {
  const Attempt<void> sized = validate_sizes(plan.clients, plan.topics, plan.events, plan.pipeline,
                                             plan.script.empty() ? kPlanTopicsMax : kScriptKeysMax);
  if (!sized) return sized;
  if (plan.clock_offsets_ms.size() > plan.clients) {
    return Refusal::because(
        fmt::format("clock_offsets_ms has {} entries, and there are only {} clients",
                    plan.clock_offsets_ms.size(), plan.clients));
  }
  for (const std::int32_t offset : plan.clock_offsets_ms) {
    if (offset < -kPlanClockOffsetMaxMs || offset > kPlanClockOffsetMaxMs) {
      return Refusal::because(fmt::format("clock_offsets_ms must be from -{0} to {0}, not {1}",
                                          kPlanClockOffsetMaxMs, offset));
    }
  }
  if (const auto ok = validate_calls(plan.calls); !ok) return ok;
  if (const auto ok = validate(plan.environment); !ok) return ok;
  if (const auto ok = validate_strategy(plan); !ok) return ok;
  if (const auto ok = validate_program(plan); !ok) return ok;
  if (const auto ok = validate_script(plan); !ok) return ok;
  if (const auto ok = refuse_outside("tries", plan.tries, 0, kPlanTriesMax); !ok) return ok;
  if (const auto ok = validate_long_faults(plan); !ok) return ok;
  if (const auto ok = validate_faults(plan.faults); !ok) return ok;
  return validate_workload(plan.workload, plan.clients);
}

Attempt<void> validate(const PlanOptions& options) {
  if (const auto ok =
          validate_sizes(options.clients, options.topics, options.events, options.pipeline);
      !ok) {
    return ok;
  }
  if (const auto ok = validate_faults(options.faults); !ok) return ok;
  return options.workload ? validate_workload(*options.workload, options.clients) : Attempt<void>{};
}

Attempt<void> validate(const Environment& environment) {
  constexpr std::string_view kOfNames =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_0123456789";
  for (const auto& [name, value] : environment) {
    if (name.empty() || name.find_first_not_of(kOfNames) != std::string::npos) {
      return Refusal::because(
          fmt::format("\"{}\" is not a valid name for an environment variable: those have letters, "
                      "digits and _",
                      visible(name)));
    }
    if (visible(value) != value) {
      return Refusal::because(
          fmt::format("the value of {} must be one line of plain text in UTF-8", name));
    }
  }
  return {};
}

PowerUse power_use(const Plan& plan) {
  const PowerUse otherwise = plan.choices ? PowerUse{} : seeded_power_use(plan.seed);
  PowerUse use{plan.workload.conditional_permille.value_or(otherwise.conditional_permille),
               plan.workload.read_many_permille.value_or(otherwise.read_many_permille),
               plan.workload.transaction_permille.value_or(otherwise.transaction_permille)};
  if (!plan.program.empty()) return use;
  for (const MethodKnob& knob : kMethodKnobs) {
    use.*knob.used = (plan.workload.*knob.told).value_or(otherwise.*knob.used);
  }
  return use;
}

std::uint64_t run_id(const Plan& plan) {
  // The order of the fields and the lengths of the lists are part of it, so that no two shapes give
  // the same sequence of words.
  std::uint64_t hash = 0;
  const auto add = [&hash](std::uint64_t word) {
    hash = split_mix(hash + kSplitMixGamma) ^ split_mix(word);
  };
  const auto add_text = [&add](std::string_view text) {
    add(text.size());
    for (const char byte : text) add(static_cast<unsigned char>(byte));
  };
  const Workload& w = plan.workload;
  const Strategy& s = plan.strategy;
  add(plan.seed);
  for (const std::uint32_t word :
       {plan.clients, plan.topics, plan.events, plan.pipeline, w.answer_permille, w.delete_permille,
        w.only_read, w.only_write, w.leave_permille, w.join_late, w.offline_permille,
        w.restart_permille, w.reread_permille, w.filler_bytes, static_cast<std::uint32_t>(s.kind),
        s.stalled_client, s.stall_at, s.stall_length}) {
    add(word);
  }
  add(s.change_points.size());
  for (const std::uint32_t point : s.change_points) add(point);
  add(s.order.size());
  for (const std::uint32_t client : s.order) add(client);
  add(plan.clock_offsets_ms.size());
  for (const std::int32_t offset : plan.clock_offsets_ms) add(static_cast<std::uint32_t>(offset));
  add(plan.faults.size());
  for (const std::string& kind : plan.faults) add_text(kind);
  add_text(plan.backend);
  if (!plan.program.empty()) add_text(program_text(plan.program));
  // What the seed says anyway tells nothing apart: a saved plan says it, a drawn one does not.
  const PowerUse seeded = seeded_power_use(plan.seed);
  const auto add_unless = [&](std::string_view knob, std::optional<std::uint32_t> told,
                              std::uint32_t usual) {
    if (!told || *told == usual) return;
    add_text(knob);
    add(*told);
  };
  add_unless("conditional", w.conditional_permille, seeded.conditional_permille);
  add_unless("read_many", w.read_many_permille, seeded.read_many_permille);
  add_unless("transaction", w.transaction_permille, seeded.transaction_permille);
  for (const MethodKnob& knob : kMethodKnobs)
    add_unless(knob.name, w.*knob.told, seeded.*knob.used);
  add_unless("hot", w.hot_topics, 0);
  add_unless("cold", w.cold_permille, 0);
  add_unless("burst", w.burst_max, 0);
  add_unless("sized", w.sized_permille, 0);
  add_unless("size", w.size_max, 0);
  add_unless("awkward", w.awkward_permille, 0);
  return split_mix(hash);
}

std::string_view to_string(StrategyKind kind) {
  switch (kind) {
    case StrategyKind::kUniform:
      return "uniform";
    case StrategyKind::kPriorities:
      return "priorities";
    case StrategyKind::kStall:
      return "stall";
    case StrategyKind::kStay:
      return "stay";
    case StrategyKind::kPartialOrder:
      return "partial-order";
    case StrategyKind::kSwarm:
      return "swarm";
    case StrategyKind::kRarePaths:
      return "rare-paths";
    case StrategyKind::kDetours:
      return "detours";
    case StrategyKind::kSearch:
      return "search";
  }
  return "?";
}

std::optional<StrategyKind> parse_strategy_kind(std::string_view text) {
  for (const StrategyKind kind : kStrategyKinds) {
    if (text == to_string(kind)) return kind;
  }
  return std::nullopt;
}

}  // namespace causalcheck
