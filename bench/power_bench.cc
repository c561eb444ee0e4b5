// The measured tables of docs/results/power.md: `power_bench search`, `deep` or `speed`. All times
// are those of the processor.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <ctime>
#include <limits>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "adapters/stores/memory/memory_adapter.h"
#include "fixtures/bugs/planted_bug.h"
#include "harness/search/search.h"
#include "harness/support/text/words.h"

namespace causalcheck {
namespace {

double processor_seconds() { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }

Result<std::unique_ptr<Backend>> make_memory() {
  return make_memory_backend(parse_backend_url("memory").value());
}

void print_search() {
  fmt::print(
      "| clients | calls, at most | programs | interleavings | behaviours | time |\n| --- | --- | "
      "--- | --- | --- | --- |\n");
  for (const auto& [clients, calls] : {std::pair{2U, 6U}, {2U, 10U}, {3U, 7U}, {4U, 6U}}) {
    const CampaignOptions options{.plan = {.clients = clients}, .make_backend = make_memory};
    const double began = processor_seconds();
    const SearchResult result = search_every_interleaving(options, {.calls = calls}).value();
    if (result.campaign.verdict.verdict != Verdict::kHolds)
      throw std::runtime_error("memory does not hold");
    const ProgramsTally& all = result.tally.all;
    fmt::print("| {} | {} | {} | {} | {} | {:.2f} s |\n", clients, calls, grouped(all.programs),
               grouped(all.explored.interleavings), grouped(all.explored.behaviours),
               processor_seconds() - began);
  }
}

std::string runs_a_second(std::optional<StrategyKind> strategy) {
  constexpr std::uint64_t kRuns = 3000;
  const PlanOptions plans{.backend = "memory", .strategy = strategy};
  Runner runner(make_memory().value());
  double least = std::numeric_limits<double>::max();
  for (int round = 0; round < 10; ++round) {
    const double began = processor_seconds();
    for (std::uint64_t seed = 1; seed <= kRuns; ++seed) {
      if (runner.run(draw_plan(plans, seed)).report.verdict != Verdict::kHolds) {
        throw std::runtime_error("memory does not hold");
      }
    }
    least = std::min(least, processor_seconds() - began);
  }
  return grouped(static_cast<std::uint64_t>(kRuns / least));
}

/// Plans that are guided by new orders of calls: a run that shows four calls and returns in an
/// order not seen before is made again up to a random step, and goes on with other luck from there.
class NewOrders {
 public:
  Plan next(Plan fresh) {
    if (near_.empty() || fresh.seed % 2 == 0) return fresh;
    Plan plan = std::move(near_.back());
    near_.pop_back();
    return plan;
  }

  void learn(const Plan& plan, const History& history, std::uint64_t steps) {
    std::vector<std::uint8_t> marks(2 * history.operations.size() + 1);
    for (const Operation& call : history.operations) {
      if (call.is_drain() || call.end >= marks.size()) continue;
      marks[call.start] =
          static_cast<std::uint8_t>(call.client % 4 * 4 + (call.is_write() ? 2 : 0));
      marks[call.end] = marks[call.start] | 1U;
    }
    bool is_new = false;
    std::size_t order = 0;
    for (const std::uint8_t mark : marks) {
      order = (order * 16 + mark) % seen_.size();
      is_new = is_new || !seen_[order];
      seen_[order] = true;
    }
    for (int i = 0; is_new && i < 4; ++i) {
      near_.emplace_back(plan).strategy.change_points.push_back(
          Choices::bounded(luck_.unrecorded_bits(), static_cast<std::uint32_t>(steps)));
    }
  }

 private:
  std::vector<bool> seen_ = std::vector<bool>(1U << 16U);
  std::vector<Plan> near_{};
  Choices luck_{1};
};

constexpr std::uint64_t kStarts = 20;

/// What it took to find a bug from one starting seed after another.
struct Effort {
  std::uint64_t found = 0;
  std::uint64_t runs = 0;
  double seconds = 0;
  /// Where it was never found, as if the next run had: too little.
  [[nodiscard]] double mean_ms() const {
    return 1000 * seconds / static_cast<double>(std::max<std::uint64_t>(found, 1));
  }
};

Effort look_for(std::unique_ptr<Backend> (*make)(), const PlanOptions& way, double seconds_max) {
  constexpr std::uint64_t kStartsApart = 100'000'000;
  Runner runner(make());
  NewOrders orders;
  Effort effort;
  const double began = processor_seconds();
  for (std::uint64_t seed = kStartsApart; effort.found < kStarts; ++seed) {
    if (effort.runs % 64 == 0 && processor_seconds() - began > seconds_max) break;
    const Plan plan = orders.next(draw_plan(way, seed));
    const RunResult run = runner.run(plan);
    if (run.failure) throw std::runtime_error(run.failure->text);
    ++effort.runs;
    if (run.report.verdict == Verdict::kBreaks) {
      seed = (++effort.found + 1) * kStartsApart;
      orders = {};
    } else if (way.strategy == StrategyKind::kDetours) {
      orders.learn(plan, runner.history(), run.steps);
    }
  }
  effort.seconds = processor_seconds() - began;
  return effort;
}

double geometric_mean_ms(const std::vector<Effort>& efforts) {
  double sum = 0;
  for (const Effort& effort : efforts) sum += std::log(effort.mean_ms());
  return std::exp(sum / static_cast<double>(efforts.size()));
}

struct Contestant {
  std::optional<StrategyKind> strategy{};
  std::uint32_t events = 100;
  std::vector<Effort> deep{};
  std::vector<Effort> rare{};
  [[nodiscard]] std::string name() const {
    return fmt::format("{}, {}", strategy ? to_string(*strategy) : "plain", events);
  }
};

void print_ways(const std::vector<Contestant>& ways) {
  fmt::print(
      "| way, events | deep bugs | times sooner than plain | found | other bugs, rare form |\n| "
      "--- | --- | --- | --- | --- |\n");
  for (const Contestant& way : ways) {
    std::uint64_t found = 0;
    for (const Effort& effort : way.deep) found += effort.found;
    const bool missed = std::ranges::count(way.deep, 0U, &Effort::found) > 0;
    const double mean = geometric_mean_ms(way.deep);
    fmt::print("| {} | {}{:.0f} ms | {}{:.1f} | {} of {} | {} |\n", way.name(), missed ? "> " : "",
               mean, missed ? "< " : "", geometric_mean_ms(ways.front().deep) / mean, found,
               kStarts * way.deep.size(),
               way.rare.empty() ? "" : fmt::format("{:.1f} ms", geometric_mean_ms(way.rare)));
  }
}

void print_bugs(const std::vector<PlantedBug>& bugs, const std::vector<Contestant>& ways) {
  std::string head = "\n| ms to find |";
  std::string rule = "| --- |";
  for (const Contestant& way : ways) {
    head += ' ' + way.name() + " |";
    rule += " --- |";
  }
  fmt::print("{}\n{}\n", head, rule);
  for (std::size_t i = 0; i < bugs.size(); ++i) {
    fmt::print("| `{}` |", bugs[i].name);
    for (const Contestant& way : ways)
      fmt::print(" {}{:.0f} |", way.deep[i].found == 0 ? "> " : "", way.deep[i].mean_ms());
    fmt::print("\n");
  }
  fmt::print(
      "\n| deep bug | depth | mean runs, plain | rare-paths | what happens |\n| --- | --- | --- | "
      "--- | "
      "--- |\n");
  for (std::size_t i = 0; i < bugs.size(); ++i) {
    fmt::print("| `{}` | {} | {} | {} | {} |\n", bugs[i].name, bugs[i].depth,
               grouped(ways[0].deep[i].runs / kStarts), grouped(ways[1].deep[i].runs / kStarts),
               bugs[i].what_is_wrong);
  }
}

// The two ways that are defaults make all starts; the others as many as fit into `seconds_max`.
void print_deep(double seconds_max) {
  using enum StrategyKind;
  constexpr double kNoLimit = std::numeric_limits<double>::max();
  std::vector<Contestant> ways{
      {},        {kRarePaths},     {kSwarm},         {kUniform}, {kPriorities},
      {kStall},  {kStay},          {kPartialOrder},  {kDetours}, {{}, 25},
      {{}, 400}, {kRarePaths, 25}, {kRarePaths, 400}};
  for (const PlantedBug& bug : planted_bugs()) {
    if (bug.depth > 0) fmt::print(stderr, "{}\n", bug.name);
    for (std::size_t i = 0; i < ways.size(); ++i) {
      Contestant& way = ways[i];
      const PlanOptions plans{.topics = bug.topics,
                              .events = way.events,
                              .pipeline = bug.pipeline,
                              .faults = bug.faults,
                              .strategy = way.strategy};
      if (bug.depth > 0) {
        way.deep.push_back(look_for(bug.make, plans, i < 2 ? kNoLimit : seconds_max));
      } else if (i < 2 && bug.make_rare != nullptr && !bug.only_by_name) {
        way.rare.push_back(look_for(bug.make_rare, plans, seconds_max));
      }
    }
  }
  print_ways(ways);
  std::vector<PlantedBug> deep = planted_bugs();
  std::erase_if(deep, [](const PlantedBug& bug) { return bug.depth == 0; });
  print_bugs(deep, ways);
}

}  // namespace
}  // namespace causalcheck

int main(int count, char** words) {
  using namespace causalcheck;
  const std::string table = count > 1 ? words[1] : "";
  const auto limit = parse_duration(count > 2 ? words[2] : "1s");
  if (table == "search") {
    print_search();
  } else if (table == "speed") {
    fmt::print("{} | {}\n", runs_a_second(std::nullopt), runs_a_second(StrategyKind::kRarePaths));
  } else if (table == "deep" && limit) {
    print_deep(seconds_of(*limit));
  } else {
    fmt::print(stderr, "usage: power_bench search | speed | deep [TIME for each way and bug]\n");
    return 3;
  }
}
