#include "harness/cli/commands/fuzz/fuzz_search.h"

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>
#include <utility>

#include "harness/cli/options/values.h"

namespace causalcheck::cli {
namespace {

nlohmann::ordered_json programs_json(const ProgramsTally& tally) {
  return {{"programs", tally.programs},
          {"left", tally.programs - tally.done},
          {"interleavings", tally.explored.interleavings},
          {"behaviours", tally.explored.behaviours},
          {"steps", tally.explored.steps},
          {"steps_without_touches", tally.explored.steps_untold}};
}

}  // namespace

void add_search_options(CLI::App& fuzz, FuzzArguments& a) {
  fuzz.add_option("--strategy", a.strategy,
                  "Scheduling strategy of a deterministic simulation: rare-paths (the "
                  "default), plain, swarm, uniform, priorities (PCT), stall, stay or "
                  "partial-order (POS); see docs/results/power.md")
      ->type_name("NAME");
  fuzz.add_option(
          "--small-first", a.small_first,
          "Start a deterministic simulation with small programs and plans. The default "
          "is yes for a table, and otherwise unless both the seed and the number of runs are given")
      ->type_name("yes|no");
  CLI::Option* every =
      fuzz.add_flag("--every-interleaving", a.every_interleaving,
                    "Bounded model checking with DPOR: try all interleavings of all small "
                    "programs, smallest first. Resumes where it stopped; see "
                    "docs/reference/simulation.md#every-interleaving");
  fuzz.add_option("--calls", a.scope.calls, "Maximum number of calls per program, over all clients")
      ->check(whole_number(1, kProgramCallsMax))
      ->capture_default_str();
  fuzz.add_option("--call-kinds", a.scope.kinds,
                  "Kinds of call in a program: w write, r read, d delete, c conditional write")
      ->type_name("LETTERS")
      ->capture_default_str();
  CLI::Option* program =
      fuzz.add_option("--program", a.program,
                      "Check only this program. In wr,w client A writes then reads, and B writes. "
                      "With a table, new:put,delete races put and delete on a new store, and "
                      "written:put,delete does so after a write")
          ->type_name("CALLS");
  fuzz.add_option("--surprises", a.scope.surprises,
                  "Maximum number of faults, pauses and non-default random choices per run")
      ->check(whole_number(0, kSurprisesMax))
      ->capture_default_str();
  fuzz.add_flag("--ignore-touches", a.scope.ignore_touches, "Turn off partial-order reduction");
  for (const char* name :
       {"--calls", "--call-kinds", "--program", "--surprises", "--ignore-touches"}) {
    fuzz.get_option(name)->needs(every);
  }
  for (const char* name : {"--seed", "--seeds", "--events", "--pipeline", "--history",
                           "--small-first", "--strategy", "--kind"}) {
    every->excludes(fuzz.get_option(name));
  }
  for (const char* name : {"--clients", "--calls", "--call-kinds"})
    program->excludes(fuzz.get_option(name));
}

void Searched::add_to(nlohmann::ordered_json& json) const {
  if (first) {
    json["small_first"] = {{"programs", first->programs},
                           {"interleavings", first->interleavings},
                           {"plans", first->plans},
                           {"broke", first->broke}};
  }
  if (!every) return;
  nlohmann::ordered_json search = programs_json(every->all);
  search["surprises"] = every->scope.surprises;
  search["bookmark"] = every->bookmark;
  search["sizes"] = nlohmann::ordered_json::array();
  for (const ProgramsTally& size : every->sizes) {
    search["sizes"].push_back({{"calls", size.calls}, {"clients", size.callers}});
    search["sizes"].back().update(programs_json(size));
  }
  json["search"] = std::move(search);
}

}  // namespace causalcheck::cli
