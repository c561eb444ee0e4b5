#pragma once

#include <string>
#include <vector>

#include "harness/sync/run.h"

namespace causalcheck::documents {

struct NamedRun {
  std::string name{};  // "as recorded"
  Run run{};
};

/// report.html: verdict, sentences and the replicas side by side, of the first of `runs`; the
/// others are folded away below it. It has no script. `command` runs it again, or is empty.
[[nodiscard]] std::string report_page(const std::vector<NamedRun>& runs, const std::string& title,
                                      const std::string& command);

/// The same for the live view (page/view/replicas.js), as JSON objects: one of the type "replicas",
/// a "row" for each event, and the "verdict".
[[nodiscard]] std::vector<std::string> live_records(const Run& run);

}  // namespace causalcheck::documents
