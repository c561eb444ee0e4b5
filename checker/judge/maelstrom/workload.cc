#include "checker/judge/maelstrom/workload.h"

#include <algorithm>

namespace causalcheck {
namespace {

std::optional<MaelstromWorkload> parse_maelstrom_workload(const Datum& offer) {
  const Datum& json = offer["network"]["workload"];
  const auto& names = MaelstromWorkload::kNames;
  const auto* const name = std::ranges::find(names, json["name"].text());
  if (name == names.end()) return std::nullopt;
  return MaelstromWorkload{static_cast<MaelstromWorkload::Kind>(name - names.begin()),
                           json["isolation"].text(),
                           static_cast<std::uint32_t>(std::clamp(json["rate"].number(), 0.0, 1e6)),
                           json["total"].is_true()};
}

}  // namespace

Datum MaelstromWorkload::json() const {
  return Datum::of_object({{"name", std::string(kNames.at(static_cast<std::size_t>(kind)))},
                           {"isolation", isolation},
                           {"rate", Datum::of_number(rate)},
                           {"total", Datum::of_boolean(is_totally_available)}});
}

std::optional<MaelstromWorkload> maelstrom_workload(const TableOffer& offer) {
  return parse_maelstrom_workload(offer.json);
}

bool has_maelstrom_requests(const History& history) {
  if (history.api_calls.empty()) return false;
  const auto workload = parse_maelstrom_workload(history.api_calls.front().reply.result);
  return workload && workload->has_requests();
}

}  // namespace causalcheck
