#include "adapters/hosts/maelstrom/maelstrom_adapter.h"

#include <chrono>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "adapters/hosts/maelstrom/maelstrom_workloads.h"
#include "adapters/hosts/maelstrom/node_programs.h"
#include "harness/store/backend_url.h"
#include "harness/store/table/api_backend.h"

namespace causalcheck {
namespace {

struct MaelstromSettings {
  std::string command{};
  MaelstromWorkload workload = MaelstromWorkload::kLinKv;
  int nodes = 0;
  bool is_grid = true;
  Datum contract{};
};

ApiTable make_nodes(const MaelstromSettings& settings, ApiEnvironment& environment) {
  const auto programs =
      std::make_shared<NodePrograms>(settings.command, settings.nodes, environment.folder());
  NodeSet set{settings.nodes};
  set.start = [programs, settings](NodeContext& context) {
    const std::shared_ptr<NodeProgram> program = programs->start(context);
    if (settings.workload == MaelstromWorkload::kBroadcast) {
      program->prepare(topology_request(settings.nodes, settings.is_grid));
    }
    return maelstrom_table(settings.workload, settings.contract, program);
  };
  set.describe = &NodePrograms::describe;
  set.wait_until = [programs](std::int64_t ms) { return programs->wait_until(ms); };
  set.pause = [programs](int node, bool is_paused) { programs->pause(node, is_paused); };
  set.is_grow_only = settings.workload != MaelstromWorkload::kLinKv;
  return {.disposable = true, .nodes = std::make_shared<const NodeSet>(std::move(set))};
}

Result<std::unique_ptr<Backend>> make_maelstrom_backend(const BackendUrl& url) {
  SettingsReader reader(url, maelstrom_adapter());
  MaelstromSettings settings{url.address, static_cast<MaelstromWorkload>(reader.choice("workload")),
                             static_cast<int>(reader.number("nodes")),
                             reader.is("topology", "grid")};
  static_cast<void>(reader.choice("links"));
  const std::int64_t lag_ms = reader.number("lag_ms");
  const std::int64_t failover_ms = reader.number("failover_ms");
  if (const Result<void> known = reader.finish(); known.has_error()) return known.error();
  if (url.address.find_first_not_of(' ') == std::string::npos ||
      !url.settings.contains("workload")) {
    return Error(ErrorCode::kRejected,
                 "maelstrom: it needs a command and a workload, as in "
                 "'maelstrom:./node.py?workload=g-set'; see docs/reference/maelstrom.md");
  }
  if (url.settings.contains("links")) {
    settings.contract = settings.contract.with("links", url.settings.at("links"));
  }
  if (failover_ms > 0) {
    settings.contract =
        settings.contract.with("failover_ms", Datum::of_number(static_cast<double>(failover_ms)));
  }
  try {
    return api_backend_here(
        [settings](ApiEnvironment& environment) { return make_nodes(settings, environment); },
        {.is_in_folder = false, .lag_max = std::chrono::milliseconds(lag_ms)});
  } catch (const AdapterMisuse& misuse) {
    return Error(ErrorCode::kUnavailable, std::string("maelstrom: ") + misuse.what());
  }
}

}  // namespace

const AdapterKind& maelstrom_adapter() {
  static const AdapterKind kKind = {
      "maelstrom",
      "a node program for Maelstrom, in any language, under the faults of a network in real time",
      "maelstrom:COMMAND",
      {{"workload", "lin-kv|g-set|broadcast", "the requests that it serves; always give it"},
       {"nodes", "2..16", "how many copies of it run", "3"},
       {"links", "datagram|ordered|at-least-once|reliable|fifo", "what the network promises"},
       {"topology", "grid|total", "the neighbours that broadcast suggests"},
       {"lag_ms", "1..3600000", "how long it may need to recover once all faults have ended",
        "20000"},
       {"failover_ms", "0..600000", "how long it needs to replace a node", "0 measures that"}},
      &make_maelstrom_backend};
  return kKind;
}

}  // namespace causalcheck
