#include "harness/campaign/last_run.h"

#include "harness/campaign/run_facts.h"
#include "harness/report/summary/step_text.h"
#include "harness/report/timeline_svg.h"
#include "harness/store/backend_powers.h"
#include "harness/store/owns_folder.h"
#include "harness/store/server_logs.h"
#include "harness/support/files/files.h"

namespace causalcheck {

Attempt<SavedRun> save_last_run(
    const RunToSave& run, const std::string& out, const std::string& name,
    const std::string& command,
    const std::function<std::string(const std::string& folder)>& again) {
  const auto powers = powers_of(run.backend);
  const OwnsFolder* const store = powers.folder;
  const FaultTimeline* const faults = run.runner.fault_timeline();
  const std::string timeline = faults == nullptr ? "" : timeline_svg(*faults);
  const auto make = [&](const std::string& folder) {
    std::string commands = again(folder);
    if (!command.empty() && command != commands) commands += '\n' + command;
    return make_artifact(run.plan, run.file, run.report, run.grounding, commands + '\n', timeline,
                         store == nullptr ? Datum() : store->power_losses());
  };
  const auto add = [&](const std::string& folder) {
    std::vector<std::string> problems;
    const auto note = [&problems](const Attempt<void>& written) {
      if (!written) problems.push_back(written.error().text);
    };
    note(write_run_facts(folder,
                         run_facts(run.plan.backend, command.empty() ? again(folder) : command)));
    note(write_network_log(folder, run.runner.network_log()));
    note(write_steps(folder, run.steps));
    if (faults != nullptr) note(write_file_atomically(folder + kTimelineFile, timeline));
    if (powers.servers != nullptr) note(write_server_logs(folder, powers.servers->server_logs()));
    if (store != nullptr) note(store->save_folders(folder));
    return problems;
  };
  return save_run(out, name, make, add);
}

}  // namespace causalcheck
