#pragma once

#include <deque>
#include <string_view>
#include <vector>

#include "harness/formats/json/json_writer.h"
#include "harness/store/network_steps.h"

// The request `network` and its response (docs/spec/network-protocol.md), in both directions.
namespace causalcheck {

void write_network_steps(JsonWriter& out, const std::vector<NetworkStep>& steps,
                         bool has_revisions);
/// The steps point into `calls`. Throws std::invalid_argument.
[[nodiscard]] std::vector<NetworkStep> read_network_steps(const Datum& steps,
                                                          std::deque<Invocation>& calls);

[[nodiscard]] Datum network_report_json(const NetworkReport& report);
/// Throws AdapterMisuse unless `frame` can be the response to `steps`.
[[nodiscard]] NetworkReport read_network_report(const Datum& frame,
                                                const std::vector<NetworkStep>& steps);
/// The trace in the lines of a journal, its last node, and as `now` its last moment.
[[nodiscard]] NetworkReport read_network_journal(std::string_view lines);

}  // namespace causalcheck
