#include "adapters/hosts/maelstrom/maelstrom_workloads.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>
#include <functional>
#include <nlohmann/json.hpp>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>

#include "harness/formats/json/json_datum.h"
#include "harness/store/network_steps.h"

namespace causalcheck {
namespace {

using nlohmann::json;
using Arguments = ApiTable::Arguments;

// Any other code, also one of the user's own, leaves open whether the request took effect.
constexpr std::array<int, 9> kDefiniteErrors{1, 10, 11, 12, 14, 20, 21, 22, 30};

/// Gives the result of a response, or nothing for an error that is no result.
using ReadResult = std::function<std::optional<Datum>(const json& response)>;

bool is_error(const json& response) { return response.at("type") == "error"; }
bool is_error(const json& response, int code) {
  return is_error(response) && response.at("code") == code;
}

std::optional<Datum> no_result(const json& response) {
  return is_error(response) ? std::nullopt : std::optional(Datum());
}

ApiReply reply_of(const json& response, const ReadResult& read) {
  if (std::optional<Datum> result = read(response)) {
    return {ApiReply::Status::kOk, *std::move(result)};
  }
  const bool is_definite =
      std::ranges::any_of(kDefiniteErrors, [&](int code) { return is_error(response, code); });
  const json text = response.value("text", json());
  return {is_definite ? ApiReply::Status::kRejected : ApiReply::Status::kFailed,
          "error " + response.at("code").dump() +
              (text.is_string() ? ": " + text.get<std::string>() : "")};
}

Datum request(NodeProgram& program, json body, ReadResult read) {
  program.request(std::move(body), [finish = defer_current_call(), read = std::move(read)](
                                       const json& response) { finish(reply_of(response, read)); });
  return {};
}

json whole_number(const Datum& number) { return std::llround(number.number()); }

void add_register_verbs(const std::shared_ptr<NodeProgram>& program, ApiTable& table) {
  table.verbs["put"] = [program](const Arguments& given) {
    return request(
        *program,
        {{"type", "write"}, {"key", whole_number(given[0])}, {"value", whole_number(given[1])}},
        &no_result);
  };
  table.verbs["get"] = [program](const Arguments& given) {
    return request(*program, {{"type", "read"}, {"key", whole_number(given[0])}},
                   [](const json& response) -> std::optional<Datum> {
                     if (is_error(response, maelstrom_error::kKeyDoesNotExist)) return Datum();
                     if (is_error(response)) return std::nullopt;
                     return datum_of(response.at("value"));
                   });
  };
  table.verbs["putIf"] = [program](const Arguments& given) {
    if (given[1].is_null() || given[2].is_null()) throw ApiRejected("cas needs two values");
    return request(*program,
                   {{"type", "cas"},
                    {"key", whole_number(given[0])},
                    {"from", whole_number(given[2])},
                    {"to", whole_number(given[1])}},
                   [](const json& response) -> std::optional<Datum> {
                     if (!is_error(response)) return Datum::of_boolean(true);
                     const bool differs = is_error(response, maelstrom_error::kKeyDoesNotExist) ||
                                          is_error(response, maelstrom_error::kPreconditionFailed);
                     return differs ? std::optional(Datum::of_boolean(false)) : std::nullopt;
                   });
  };
}

// A set is a map in which each element is its own value.
void add_set_verbs(const std::shared_ptr<NodeProgram>& program, bool is_broadcast,
                   ApiTable& table) {
  table.verbs["put"] = [program, is_broadcast](const Arguments& given) {
    return request(*program,
                   {{"type", is_broadcast ? "broadcast" : "add"},
                    {is_broadcast ? "message" : "element", whole_number(given[0])}},
                   &no_result);
  };
  const auto elements = [is_broadcast](const json& response) -> std::optional<Datum> {
    if (is_error(response)) return std::nullopt;
    return datum_of(response.at(is_broadcast ? "messages" : "value").get<json::array_t>());
  };
  table.verbs["keys"] = [program, elements](const Arguments&) {
    return request(*program, {{"type", "read"}}, elements);
  };
  table.verbs["get"] = [program, elements](const Arguments& given) {
    return request(*program, {{"type", "read"}},
                   [elements, key = given[0]](const json& response) -> std::optional<Datum> {
                     const std::optional<Datum> all = elements(response);
                     if (!all) return std::nullopt;
                     return std::ranges::count(all->items(), key) > 0 ? key : Datum();
                   });
  };
}

}  // namespace

ApiTable maelstrom_table(MaelstromWorkload workload, const Datum& contract,
                         const std::shared_ptr<NodeProgram>& program) {
  const bool is_register = workload == MaelstromWorkload::kLinKv;
  ApiTable table{.contract = contract.with("keys", "number")
                                 .with("values", "number")
                                 .with("endless_messages", Datum::of_boolean(true))
                                 .with("consistency", is_register ? "linearizable" : "eventual")};
  if (is_register) {
    add_register_verbs(program, table);
  } else {
    add_set_verbs(program, workload == MaelstromWorkload::kBroadcast, table);
  }
  return table;
}

json topology_request(int nodes, bool is_grid) {
  const int side = static_cast<int>(std::ceil(std::sqrt(nodes)));
  json topology;
  for (int node = 0; node < nodes; ++node) {
    json& neighbours = topology[node_name(static_cast<std::uint32_t>(node))] = json::array();
    for (int other = 0; other < nodes; ++other) {
      const int distance =
          std::abs(node / side - other / side) + std::abs(node % side - other % side);
      if (distance == 1 || (!is_grid && distance > 0)) {
        neighbours.push_back(node_name(static_cast<std::uint32_t>(other)));
      }
    }
  }
  return {{"type", "topology"}, {"topology", topology}};
}

}  // namespace causalcheck
