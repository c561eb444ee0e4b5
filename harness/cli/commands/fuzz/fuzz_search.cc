#include "harness/cli/commands/fuzz/fuzz_search.h"

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>
#include <utility>

#include "harness/cli/options/values.h"
#include "harness/search/search_text.h"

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
                  "How runs in this process make their choices: rare-paths (the default), plain, "
                  "swarm, uniform, priorities, stall, stay, partial-order; docs/power.md")
      ->type_name("NAME");
  fuzz.add_option("--small-first", a.small_first,
                  "Begin with small programs and small plans, on backends in this process; yes "
                  "unless both the seed and the number of runs are given")
      ->type_name("yes|no");
  CLI::Option* every = fuzz.add_flag("--every-interleaving", a.every_interleaving,
                                     "Instead of seeds: all interleavings of all small programs, "
                                     "the smallest first. Goes on where "
                                     "it was stopped; docs/manual/every-interleaving.md");
  fuzz.add_option("--calls", a.scope.calls, "Calls in a program, of all clients together, at most")
      ->check(whole_number(1, kProgramCallsMax))
      ->capture_default_str();
  fuzz.add_option("--call-kinds", a.scope.kinds,
                  "What programs are made of: w writes, r reads, d deletes, c conditional writes")
      ->type_name("LETTERS")
      ->capture_default_str();
  CLI::Option* program =
      fuzz.add_option("--program", a.program,
                      "Only this program: in wr,w client A writes and reads, and B writes")
          ->type_name("CALLS");
  fuzz.add_option("--surprises", a.scope.surprises,
                  "Faults, pauses and draws other than 0 in one interleaving, at most")
      ->check(whole_number(0, kSurprisesMax))
      ->capture_default_str();
  fuzz.add_flag("--ignore-touches", a.scope.ignore_touches,
                "Try every order of steps, whatever they say that they touch");
  for (const char* name :
       {"--calls", "--call-kinds", "--program", "--surprises", "--ignore-touches"}) {
    fuzz.get_option(name)->needs(every);
  }
  for (const char* name : {"--seed", "--seeds", "--events", "--pipeline", "--history",
                           "--small-first", "--strategy"}) {
    every->excludes(fuzz.get_option(name));
  }
  for (const char* name : {"--clients", "--calls", "--call-kinds"})
    program->excludes(fuzz.get_option(name));
}

std::string Searched::text(const CampaignResult& campaign) const {
  if (every) return '\n' + search_to_text(*every, campaign);
  return first ? first->text() : std::string();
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
