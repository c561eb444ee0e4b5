#include "adapters/hosts/maelstrom/maelstrom_workloads.h"

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "adapters/hosts/maelstrom/maelstrom_requests.h"
#include "harness/formats/json/json_datum.h"
#include "harness/store/network_steps.h"

namespace causalcheck {
namespace {

using nlohmann::json;
using Arguments = ApiTable::Arguments;

Datum no_result(const json& /*response*/) { return {}; }

json whole_number(const Datum& number) { return std::llround(number.number()); }

void add_register_verbs(const std::shared_ptr<NodeProgram>& program, ApiTable& table) {
  table.verbs["put"] = [program](const Arguments& given) {
    return call_program(
        *program,
        {{"type", "write"}, {"key", whole_number(given[0])}, {"value", whole_number(given[1])}},
        &no_result);
  };
  table.verbs["get"] = [program](const Arguments& given) {
    return call_program(
        *program, {{"type", "read"}, {"key", whole_number(given[0])}}, [](const json& response) {
          return response.at("type") == "error" ? Datum() : datum_of(response.at("value"));
        });
  };
  table.verbs["putIf"] = [program](const Arguments& given) {
    if (given[1].is_null() || given[2].is_null()) throw ApiRejected("cas needs two values");
    return call_program(
        *program,
        {{"type", "cas"},
         {"key", whole_number(given[0])},
         {"from", whole_number(given[2])},
         {"to", whole_number(given[1])}},
        [](const json& response) { return Datum::of_boolean(response.at("type") != "error"); });
  };
}

// A set is a map in which each element is its own value. A read may list an element twice.
void add_set_verbs(const std::shared_ptr<NodeProgram>& program, bool is_broadcast,
                   ApiTable& table) {
  table.verbs["put"] = [program, is_broadcast](const Arguments& given) {
    return call_program(*program,
                        {{"type", is_broadcast ? "broadcast" : "add"},
                         {is_broadcast ? "message" : "element", whole_number(given[0])}},
                        &no_result);
  };
  const auto elements = [is_broadcast](const json& response) {
    const Datum listed =
        datum_of(list_in_response(response.at(is_broadcast ? "messages" : "value")));
    const std::set<Datum> distinct(listed.items().begin(), listed.items().end());
    return Datum::of_list({distinct.begin(), distinct.end()});
  };
  table.verbs["keys"] = [program, elements](const Arguments&) {
    return call_program(*program, {{"type", "read"}}, elements);
  };
  table.verbs["get"] = [program, elements](const Arguments& given) {
    return call_program(
        *program, {{"type", "read"}}, [elements, key = given[0]](const json& response) {
          return std::ranges::count(elements(response).items(), key) > 0 ? key : Datum();
        });
  };
}

Datum call_transaction(NodeProgram& program, const Arguments& given, bool has_lists) {
  json steps = json::array();
  for (const Datum& step : given) {
    steps.push_back(json::array({step.at(0).text(), whole_number(step.at(1)),
                                 step.at(2).is_null() ? json() : whole_number(step.at(2))}));
  }
  return call_program(program, {{"type", "txn"}, {"txn", steps}},
                      [steps, has_lists](const json& response) {
                        json asked = list_in_response(response.at("txn"));
                        for (json& step : asked) {
                          if (step.at(0) != "r") continue;
                          if (has_lists) static_cast<void>(list_in_response(step.at(2)));
                          step.at(2) = nullptr;
                        }
                        if (asked != steps)
                          throw MalformedResponse("its txn has to be " + steps.dump() +
                                                  " with the values that were read");
                        return datum_of(response.at("txn"));
                      });
}

void add_request_verbs(const MaelstromWorkload& workload,
                       const std::shared_ptr<NodeProgram>& program, ApiTable& table) {
  using enum MaelstromWorkload::Kind;
  const auto add = [&](const std::string& name, auto call) {
    table.operations[name] = Datum::of_list({});  // the workload draws the arguments
    table.verbs["operation." + name] = [program, call](const Arguments& given) {
      return call(*program, Datum::of_list(given));
    };
  };
  if (workload.transacts()) {
    add("txn", [has_lists = workload.kind == kListAppend](NodeProgram& node, const Datum& given) {
      return call_transaction(node, given.items(), has_lists);
    });
  } else if (workload.is_counter()) {
    add("add", [](NodeProgram& node, const Datum& given) {
      return call_program(node, {{"type", "add"}, {"delta", whole_number(given.at(0))}},
                          &no_result);
    });
    add("read", [](NodeProgram& node, const Datum&) {
      return call_program(node, {{"type", "read"}}, [](const json& response) {
        return integer_in_response(response.at("value"));
      });
    });
  } else if (workload.kind == kKafka) {
    add("send", [](NodeProgram& node, const Datum& given) {
      return call_program(
          node, {{"type", "send"}, {"key", given.at(0).text()}, {"msg", whole_number(given.at(1))}},
          [](const json& response) { return integer_in_response(response.at("offset")); });
    });
    add("poll", [](NodeProgram& node, const Datum& given) {
      return consume_logs(node, given.at(0),
                          static_cast<std::size_t>(std::clamp(given.at(1).number(), 1.0, 1e6)));
    });
  } else if (workload.kind == kUniqueIds) {
    // As text, because a double would round an id of 64 bits.
    add("generate", [](NodeProgram& node, const Datum&) {
      return call_program(node, {{"type", "generate"}},
                          [](const json& response) { return Datum(response.at("id").dump()); });
    });
  } else {
    add("echo", [](NodeProgram& node, const Datum& given) {
      return call_program(node, {{"type", "echo"}, {"echo", given.at(0).text()}},
                          [](const json& response) { return datum_of(response.at("echo")); });
    });
  }
}

/// `low` is less than `high`.
bool are_neighbours(int low, int high, int nodes, MaelstromTopology topology) {
  using enum MaelstromTopology;
  if (topology == kTotal) return true;
  if (topology == kGrid) {
    const int side = static_cast<int>(std::ceil(std::sqrt(nodes)));
    return high == low + side || (high == low + 1 && high % side != 0);
  }
  const int children = topology == kLine ? 1 : topology == kTree3 ? 3 : topology == kTree4 ? 4 : 2;
  return (high - 1) / children == low;
}

}  // namespace

ApiTable maelstrom_table(const MaelstromWorkload& workload, const Datum& contract,
                         const std::shared_ptr<NodeProgram>& program) {
  const bool is_register = workload.kind == MaelstromWorkload::Kind::kLinKv;
  ApiTable table{.contract = contract.with("keys", "number")
                                 .with("values", "number")
                                 .with("endless_messages", Datum::of_boolean(true))
                                 .with("consistency", is_register ? "linearizable" : "eventual")};
  if (is_register) {
    add_register_verbs(program, table);
  } else if (workload.is_set()) {
    add_set_verbs(program, workload.kind == MaelstromWorkload::Kind::kBroadcast, table);
  } else {
    add_request_verbs(workload, program, table);
  }
  return table;
}

json topology_request(int nodes, MaelstromTopology topology) {
  json all;
  for (int node = 0; node < nodes; ++node) {
    json& neighbours = all[node_name(static_cast<std::uint32_t>(node))] = json::array();
    for (int other = 0; other < nodes; ++other) {
      if (other != node &&
          are_neighbours(std::min(node, other), std::max(node, other), nodes, topology)) {
        neighbours.push_back(node_name(static_cast<std::uint32_t>(other)));
      }
    }
  }
  return {{"type", "topology"}, {"topology", all}};
}

}  // namespace causalcheck
