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
  NodeProgramOptions programs{};
  MaelstromWorkload workload{};
  Datum contract{};
};

ApiTable make_nodes(const MaelstromSettings& settings,
                    const std::shared_ptr<NodePrograms>& programs, bool starts) {
  NodeSet set{settings.programs.count};
  set.start = [programs, settings, starts](NodeContext& context) {
    return maelstrom_table(settings.workload, settings.contract,
                           starts ? programs->start(context) : nullptr);
  };
  set.describe = &NodePrograms::describe;
  set.wait_until = [programs](std::int64_t ms) { return programs->wait_until(ms); };
  set.pause = [programs](int node, bool is_paused) { programs->pause(node, is_paused); };
  set.report_starvation = [programs](NetworkReport& report) {
    programs->report_starvation(report);
  };
  set.is_grow_only = settings.workload.is_set();
  set.workload = settings.workload.json();
  return {.disposable = true, .nodes = std::make_shared<const NodeSet>(std::move(set))};
}

MaelstromSettings read_maelstrom_settings(const BackendUrl& url, SettingsReader& reader) {
  using Kind = MaelstromWorkload::Kind;
  MaelstromWorkload workload{.kind = static_cast<Kind>(reader.choice("workload")),
                             .rate = static_cast<std::uint32_t>(reader.number("rate"))};
  workload.is_totally_available =
      reader.is("availability", "total") || workload.kind == Kind::kEcho;
  const bool is_strict = reader.choice("consistency") == 0;
  if (workload.transacts())
    workload.isolation = is_strict ? "strict-serializable" : url.settings.at("consistency");
  NodeProgramOptions programs{url.address, static_cast<int>(reader.number("nodes")),
                              reader.number("latency_ms"), workload.is_totally_available};
  const auto topology = static_cast<MaelstromTopology>(reader.choice("topology"));
  if (workload.kind == Kind::kBroadcast)
    programs.setup =
        std::make_shared<const nlohmann::json>(topology_request(programs.count, topology));
  return {std::move(programs), std::move(workload)};
}

Result<std::unique_ptr<Backend>> make_maelstrom_backend(const BackendUrl& url) {
  SettingsReader reader(url, maelstrom_adapter());
  MaelstromSettings settings = read_maelstrom_settings(url, reader);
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
  if (url.settings.contains("consistency") && !settings.workload.transacts()) {
    return Error(ErrorCode::kRejected,
                 "maelstrom: consistency applies only to txn-rw-register and txn-list-append");
  }
  if (url.settings.contains("links")) {
    settings.contract = settings.contract.with("links", url.settings.at("links"));
  }
  if (failover_ms > 0) {
    settings.contract =
        settings.contract.with("failover_ms", Datum::of_number(static_cast<double>(failover_ms)));
  }
  const auto last_run = std::make_shared<std::shared_ptr<NodePrograms>>();
  try {
    return api_backend_here(
        [settings, last_run](ApiEnvironment& environment) {
          // The first table is only asked what it offers, which needs no process.
          const bool starts = *last_run != nullptr;
          *last_run = std::make_shared<NodePrograms>(settings.programs, environment.folder());
          return make_nodes(settings, *last_run, starts);
        },
        {.is_in_folder = false, .lag_max = std::chrono::milliseconds(lag_ms), .logs = [last_run] {
           return (*last_run)->logs();
         }});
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
      {{"workload",
        "lin-kv|g-set|broadcast|echo|unique-ids|g-counter|pn-counter|txn-rw-register|txn-list-"
        "append|kafka",
        "the requests that it serves; always give it"},
       {"nodes", "1..25", "how many copies of it run", "3"},
       {"links", "datagram|ordered|at-least-once|reliable|fifo", "what the network promises"},
       {"latency_ms", "0..10000", "how long a message between nodes or services takes", "0"},
       {"rate", "0..100000", "about how many calls a second it gets, at most", "0 varies that"},
       {"availability", "any|total", "with total, every request has to succeed in five seconds"},
       {"consistency",
        "strict-serializable|serializable|snapshot-isolation|read-atomic|read-committed|read-"
        "uncommitted",
        "the isolation level of transactions"},
       {"topology", "grid|total|line|tree|tree2|tree3|tree4",
        "the neighbours that broadcast suggests"},
       {"lag_ms", "1..3600000", "how long it may need to recover once all faults have ended",
        "20000"},
       {"failover_ms", "0..600000", "how long it needs to replace a node", "0 measures that"}},
      &make_maelstrom_backend};
  return kKind;
}

}  // namespace causalcheck
