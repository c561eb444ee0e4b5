#include "harness/workload/plan/variety.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "checker/visible.h"

namespace causalcheck {
namespace {

constexpr std::array<std::pair<std::string_view, bool Variety::*>, 5> kDimensions{{
    {"keys", &Variety::keys},
    {"sizes", &Variety::sizes},
    {"values", &Variety::values},
    {"bursts", &Variety::bursts},
    {"events", &Variety::events},
}};

}  // namespace

Attempt<Variety> parse_variety(std::string_view list) {
  Variety variety;
  if (list == "none") return variety;
  for (std::size_t begin = 0; begin <= list.size();) {
    const std::size_t end = std::min(list.find(',', begin), list.size());
    const std::string_view word = list.substr(begin, end - begin);
    bool is_known = false;
    for (const auto& [name, dimension] : kDimensions) {
      if (word != name && list != "all") continue;
      variety.*dimension = true;
      is_known = true;
    }
    if (!is_known) {
      return Refusal::because(
          fmt::format("there is no dimension \"{}\"; use all, none, or a list of keys, sizes, "
                      "values, bursts and events",
                      visible(word)));
    }
    begin = end + 1;
  }
  return variety;
}

std::string variety_list(const Variety& variety) {
  std::string list;
  for (const auto& [name, dimension] : kDimensions) {
    if (variety.*dimension) list.append(list.empty() ? "" : ",").append(name);
  }
  return list.empty() ? "none" : list;
}

}  // namespace causalcheck
