#include <CLI/CLI.hpp>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "adapters/adapters.h"
#include "adapters/support/servers/loop_disk.h"
#include "harness/cli/commands/commands.h"
#include "harness/cli/documents/commands.h"
#include "harness/cli/output.h"
#include "harness/cli/print/json/json_object.h"
#include "harness/faults/fault_powers.h"
#include "harness/store/settings.h"
#include "harness/support/text/words.h"

namespace causalcheck::cli {
namespace {

/// The ids in `set`, and the levels up to `level`, as reports list them.
std::vector<std::string> ids(const GuaranteeSet& set, Level level) {
  Declaration declared;
  declared.claims = set;
  declared.level = level;
  std::vector<std::string> names;
  for (const Guarantee id : all_guarantees()) {
    const bool is_level = level_of(id).has_value();
    if (is_level ? is_claimed(declared, id) : set.contains(id)) {
      names.emplace_back(to_string(id));
    }
  }
  return names;
}

/// What `d` offers. That transactions are whole goes without saying, and most backends have none.
GuaranteeSet offers_of(const Declaration& d) {
  GuaranteeSet offers = d.offers;
  for (const Guarantee id : all_guarantees()) {
    if (is_of_transactions(id) && !d.claims.contains(id)) offers.erase(id);
  }
  return offers;
}

std::string joined(const std::vector<std::string>& words) {
  return words.empty() ? "nothing" : listed(words);
}

/// The kinds of faults that a backend can undergo, or those that it cannot: the shorter list.
std::string faults_text(FaultSet can) {
  FaultSet cannot = all_faults();
  for (std::uint32_t i = 0; i < can.size(); ++i) cannot.erase(can.nth(i));
  for (std::uint32_t i = 0; i < kFaultsOnlyOfNetworks.size(); ++i)
    cannot.erase(kFaultsOnlyOfNetworks.nth(i));
  if (cannot.empty()) return "all";
  return cannot.size() < can.size() ? "all but " + to_string(cannot) : to_string(can);
}

nlohmann::ordered_json declaration_json(const Declaration& d) {
  nlohmann::ordered_json json{{"slots", to_string(d.slots)},
                              {"reads", to_string(d.reads)},
                              {"level", to_string(d.level)},
                              {"scope", to_string(d.scope)}};
  if (d.retries != Retries::kUndeclared) json["retries"] = to_string(d.retries);
  json["claims"] = ids(d.claims, d.level);
  json["offers"] = ids(offers_of(d), d.level);
  return json;
}

ExitCode run_backends(bool as_json) {
  nlohmann::ordered_json json{{"backends", nlohmann::ordered_json::array()},
                              {"left_out", nlohmann::ordered_json::array()}};
  std::string text;
  for (const AdapterKind& kind : adapters()) {
    text += std::string(kind.name) + "  " + std::string(kind.url_form) + "\n    " +
            std::string(kind.summary) + '\n';
    nlohmann::ordered_json entry{
        {"name", kind.name}, {"form", kind.url_form}, {"summary", kind.summary}};
    entry["settings"] = nlohmann::ordered_json::array();
    for (const SettingHelp& setting : kind.settings) {
      text += "    ?" + std::string(setting.name) + '=' + std::string(setting.values) + "   " +
              meaning_of(setting) + '\n';
      entry["settings"].push_back(
          {{"name", setting.name}, {"values", setting.values}, {"meaning", meaning_of(setting)}});
    }
    const Result<std::unique_ptr<Backend>> backend = make_backend(kind.name);
    if (backend) {
      const BackendDeclaration declared = (*backend)->declare();
      const Declaration& d = declared.promises;
      text += "    claims  " + joined(ids(d.claims, d.level)) + "\n    offers  " +
              (offers_of(d) == d.claims ? "the same" : joined(ids(offers_of(d), d.level))) +
              "\n    " + std::string(to_string(d.reads)) + " reads, slots " +
              std::string(to_string(d.slots)) + ", order across " +
              (d.scope == Scope::kAll ? "all topics" : "one topic only") + '\n';
      const FaultPowers powers = powers_of(**backend);
      const FaultSet can = can_undergo(powers);
      text += "    faults  " + faults_text(can) + '\n';
      if (!declared.limit.empty()) text += "    limit   " + declared.limit + '\n';
      entry["declares"] = declaration_json(d);
      entry["faults"] = names_of(can);
      if (!declared.limit.empty()) entry["limit"] = declared.limit;
    } else {
      // What is rejected wants to be told more, and nothing is missing here.
      text += backend.error().code == ErrorCode::kRejected ? "    needs more than its name: "
                                                           : "    cannot run here: ";
      text += backend.error().text + '\n';
      entry["lacks"] = backend.error().text;
    }
    text += '\n';
    json["backends"].push_back(std::move(entry));
  }
  list_sync_engines(text, json);
  const std::optional<std::string> lacks = LoopDisk::lacks();
  text += "disk=loop  the loss of power of real files: " +
          (lacks ? "not possible here, " + *lacks : std::string("possible here")) + '\n';
  json["loop_disk"] = {{"possible", !lacks}};
  if (lacks) json["loop_disk"]["lacks"] = *lacks;
  for (const LeftOut& left : left_out_adapters()) {
    text += std::string(left.name) + "  left out of this build: its library was missing. Install " +
            std::string(left.package) + " and build again.\n";
    json["left_out"].push_back({{"name", left.name}, {"package", left.package}});
  }
  print(as_json ? json_object(std::move(json)) : text);
  return ExitCode::kHolds;
}

}  // namespace

void add_backends(CLI::App& program, Action& action) {
  const auto as_json = std::make_shared<bool>(false);
  CLI::App* command = program.add_subcommand(
      "backends", "List the built-in backends with their guarantees and requirements");
  command->add_flag("--json", *as_json, "Print one JSON object");
  command->footer(
      "  causalcheck backends\n"
      "  causalcheck backends --json\n\n"
      "Shows each backend's settings (written as in 'fs?reads=feed&sync=file'), its claimed "
      "and offered guarantees, the faults it supports, and what must be installed to run it. "
      "It may briefly start a local server to find out. Exit code: 0.");
  command->callback([&action, as_json] { action = [as_json] { return run_backends(*as_json); }; });
}

}  // namespace causalcheck::cli
