#pragma once

#include <nlohmann/json_fwd.hpp>

#include "harness/formats/json/json_node.h"
#include "harness/workload/plan/call_script.h"

namespace causalcheck {

// The "script" of a plan file.

[[nodiscard]] nlohmann::json script_entry_to_json(const ScriptEntry& entry);
[[nodiscard]] ScriptEntry read_script_entry(JsonMembers<> json);

/// The members that scripts share with the "calls" of earlier plans.
void write_delays(nlohmann::json& json, const CallDelays& delays);
void read_delays(JsonMembers<>& json, CallDelays& delays);

/// The method in `member`, with "args", "on" and "handle".
[[nodiscard]] Invocation read_invocation(JsonMembers<>& in, const std::string& member);

}  // namespace causalcheck
