#include "harness/cli/run_files.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "harness/campaign/artifacts.h"
#include "harness/campaign/campaign_shrink.h"
#include "harness/cli/output.h"
#include "harness/workload/plan/plan_file.h"

namespace causalcheck::cli {
namespace {

namespace fs = std::filesystem;

constexpr const char* kHistory = "history.jsonl";

bool is_folder(const std::string& path) {
  std::error_code ignored;
  return fs::is_directory(path, ignored);
}

}  // namespace

std::string recorded_history(const std::string& path) {
  if (!is_folder(path)) return path;
  const fs::path ours = fs::path(path) / kHistory;
  // Jepsen's store folders have the other two.
  for (const fs::path& file :
       {ours, fs::path(path) / "history.edn", fs::path(path) / "history.txt"}) {
    std::error_code ignored;
    if (fs::exists(file, ignored)) return file.string();
  }
  return ours.string();
}

std::vector<RunFile> run_files(const std::string& path) {
  std::vector<RunFile> runs{{recorded_history(path), kRecordedRunName}};
  if (!is_folder(path)) return runs;
  const std::string folder = shrunk_folder_of((fs::path(path) / "").parent_path().string());
  const std::string shrunk = recorded_history(folder);
  std::error_code ignored;
  if (!fs::exists(shrunk, ignored)) return runs;
  const Replays replays = read_replays(folder).value_or(Replays{1, 1});
  runs.push_back({shrunk, shrunk_run_name(replays)});
  const Attempt<LoadedPlan> plan = read_plan((fs::path(folder) / kPlanFile).string());
  const bool is_script = plan && !plan->plan.script.empty();
  if (is_script ? replays.fails > 0 : replays.reliable()) std::swap(runs.front(), runs.back());
  return runs;
}

void tell_doubts(const History& history, const std::string& path) {
  for (const Doubt& doubt : history.doubts) {
    complain((path == "-" ? "standard input" : path) + ": " + doubt.text);
  }
}

Attempt<HistoryFile> read_history(const std::string& path) {
  Attempt<HistoryFile> file = causalcheck::read_history(path);
  if (file) tell_doubts(file->history, path);
  return file;
}

}  // namespace causalcheck::cli
