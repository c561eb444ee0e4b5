#pragma once

// How a test spells the flags of `causalcheck fuzz`. `language` is CampaignOptions::language; if it
// is empty, flags stay as they are.

#include <string>
#include <string_view>
#include <vector>

#include "checker/datum.h"

namespace causalcheck {

/// The code that sets the option for `flag`, such as `time: '30s'` for "time" and "30s". Durations
/// are whole seconds. Without values it is the option's name, or the code that turns it on.
[[nodiscard]] std::string spell_option(std::string_view language, std::string_view flag,
                                       const std::vector<std::string>& values = {});

/// The code that sets a field of a table's contract to a word, a boolean or a list of words.
[[nodiscard]] std::string spell_contract_field(std::string_view language, std::string_view field,
                                               const Datum& value);

/// `advice` with each flag that a test has an option for, and its value, spelled as that option.
[[nodiscard]] std::string with_test_options(std::string_view language, std::string advice);

}  // namespace causalcheck
