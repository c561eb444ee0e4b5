#include "harness/workload/plan/plan_upgrade.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string_view>
#include <vector>

namespace causalcheck {
namespace {

using Json = nlohmann::json;

bool arms(const Json& plan, const char* fault) {
  const auto faults = plan.find("faults");
  return faults != plan.end() && std::find(faults->begin(), faults->end(), fault) != faults->end();
}

/// Earlier releases recorded each change of behaviour as a member that later plans have.
std::vector<std::string_view> behaviours_of_earlier_releases(const Json& plan) {
  if (!plan.contains("choices")) return {};
  std::vector<std::string_view> lost;
  if (!plan.contains("records_calls") && !plan.contains("script")) {
    const Json::json_pointer reopens("/workload/reopen_permille");
    if (plan.contains(reopens) && plan.at(reopens) != 0)
      lost.emplace_back("the reopening before its final read");
    if (plan.contains("faults") && !plan.at("faults").empty())
      lost.emplace_back("the rule that faults spare the optional methods");
  }
  if (arms(plan, "power-loss") && !plan.contains("keeps_page_cache"))
    lost.emplace_back("a kill that makes all writes durable");
  if (arms(plan, "power-loss") && !plan.contains("atomic_sectors"))
    lost.emplace_back("zeros that begin inside a sector");
  if (plan.value("store", Json()) == "any" && !plan.contains("long_prefix"))
    lost.emplace_back("the short prefix of its keys");
  return lost;
}

}  // namespace

std::string upgrade_plan(Json& plan) {
  std::vector<std::string_view> lost = behaviours_of_earlier_releases(plan);
  for (const char* const member : {"records_calls", "interrupts_calls", "simulation_rules",
                                   "keeps_page_cache", "atomic_sectors", "long_prefix"}) {
    plan.erase(member);
  }
  std::size_t upkeeps = 0;
  if (const auto calls = plan.find("calls"); calls != plan.end()) {
    for (Json& call : *calls) upkeeps += call.is_object() ? call.erase("before") : 0;
  }
  if (upkeeps > 0) lost.emplace_back("maintenance and reopening as a part of a write");
  plan["version"] = 2U;
  const std::string said = "the plan was upgraded from version 1, so its run may differ";
  return lost.empty() ? said : fmt::format("{}; it goes without {}", said, fmt::join(lost, ", "));
}

}  // namespace causalcheck
