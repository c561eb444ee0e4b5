#include "harness/campaign/node_logs.h"

#include <algorithm>
#include <string>

#include "checker/model/table_offer.h"
#include "checker/visible.h"
#include "harness/report/html_report.h"
#include "harness/store/network_steps.h"
#include "harness/support/files/files.h"

namespace causalcheck {

void add_node_log_notes(FoundViolation& found) {
  constexpr std::uint32_t kNodesShown = 5;
  constexpr std::size_t kLinesShown = 2;
  constexpr std::size_t kBytesShown = 160;
  if (found.folder.empty() || !found.plan_run || !is_on_network(found.plan_run->history)) return;
  const std::string folder = found.folder + "/servers/";
  for (std::uint32_t node = 0; node < kNodesShown; ++node) {
    const auto log = read_file(folder + node_name(node) + ".log");
    if (!log) return;
    if (node == 0)
      found.notes.push_back("each node's standard error in the recorded run is in " + folder);
    const auto lines = lines_of(*log);  // the first one is the command
    for (std::size_t i = std::max(lines.size(), kLinesShown + 1) - kLinesShown; i < lines.size();
         ++i) {
      found.notes.push_back(node_name(node) +
                            " logged: " + visible(std::string(utf8_start(lines[i], kBytesShown))));
    }
  }
}

}  // namespace causalcheck
