#include "harness/campaign/run_facts.h"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <sys/utsname.h>

#include <array>
#include <chrono>
#include <nlohmann/json.hpp>
#include <utility>

#include "harness/campaign/artifacts.h"
#include "harness/formats/json/json_codec.h"
#include "harness/support/files/files.h"
#include "harness/support/machine_limits.h"
#include "harness/support/text/words.h"
#include "harness/support/version.h"

namespace causalcheck {
namespace {

using OrderedJson = nlohmann::ordered_json;

constexpr std::array<std::pair<const char*, std::string RunFacts::*>, 6> kMembers{{
    {"version", &RunFacts::version},
    {"commit", &RunFacts::commit},
    {"command", &RunFacts::command},
    {"backend", &RunFacts::backend},
    {"when", &RunFacts::when},
    {"machine", &RunFacts::machine},
}};

std::string machine_kind() {
  utsname system{};
  const bool known = ::uname(&system) == 0;
  return fmt::format("{} {}, {}", known ? system.sysname : "unknown system",
                     known ? system.machine : "", counted(usable_processors(), "processor"));
}

}  // namespace

RunFacts run_facts(std::string_view backend, std::string_view command) {
  const auto now = std::chrono::system_clock::to_time_t(std::chrono::system_clock::now());
  return {std::string(program_version()),
          std::string(program_commit()),
          std::string(command),
          std::string(backend),
          fmt::format("{:%Y-%m-%dT%H:%M:%SZ}", fmt::gmtime(now)),
          machine_kind()};
}

std::string to_string(const RunFacts& facts) {
  return fmt::format("causalcheck {} ({}), {}, {}", facts.version, facts.commit, facts.when,
                     facts.machine);
}

Attempt<void> write_run_facts(const std::string& folder, const RunFacts& facts) {
  OrderedJson json;
  for (const auto& [name, member] : kMembers) json[name] = facts.*member;
  return write_file_atomically(folder + '/' + kRunFactsFile, dump_json(json, 2) + '\n');
}

std::optional<RunFacts> read_run_facts(const std::string& folder) {
  const Attempt<std::string> bytes = read_file(folder + '/' + kRunFactsFile);
  if (!bytes) return std::nullopt;
  const OrderedJson json = parse_ordered_json(*bytes);
  if (!json.is_object()) return std::nullopt;
  RunFacts facts;
  for (const auto& [name, member] : kMembers) {
    const auto found = json.find(name);
    if (found == json.end() || !found->is_string()) return std::nullopt;
    facts.*member = found->get<std::string>();
  }
  return facts;
}

}  // namespace causalcheck
