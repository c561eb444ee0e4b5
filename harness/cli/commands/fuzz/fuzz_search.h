#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "harness/cli/commands/fuzz/fuzz_arguments.h"
#include "harness/search/search.h"
#include "harness/search/small_first.h"

namespace CLI {
class App;
}

namespace causalcheck::cli {

/// Adds --every-interleaving, what belongs to it, --strategy and --small-first to `fuzz`, which has
/// its other options already.
void add_search_options(CLI::App& fuzz, FuzzArguments& a);

/// What `fuzz` did beside running seeds, or instead.
struct Searched {
  std::optional<SearchTally> every{};
  std::optional<SmallFirst> first{};

  void add_to(nlohmann::ordered_json& json) const;
};

}  // namespace causalcheck::cli
