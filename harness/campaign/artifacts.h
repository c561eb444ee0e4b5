#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "checker/verdict.h"
#include "harness/formats/history/history_file.h"
#include "harness/run/run_again.h"
#include "harness/store/server_logs.h"
#include "harness/store/settings.h"
#include "harness/support/refusal.h"
#include "harness/support/text/shell_word.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// How a command line names the seeds of a campaign.
struct SeedFlags {
  std::uint64_t first = 1;
  std::optional<std::uint64_t> runs = 1;  // none: as many as the time allows
  std::optional<std::uint64_t> last{};    // instead of their number: "--seeds 3..41"
};

/// " --seed 8157 --runs 1"
[[nodiscard]] std::string seed_flags(const SeedFlags& seeds);

/// "causalcheck fuzz memory --seed 8157 --runs 1 --clients 3 ...": the command that runs these
/// seeds again, complete with every flag that plans and judgement depend on.
[[nodiscard]] std::string fuzz_command(const PlanOptions& plan, const SettingsOverride& settings,
                                       Grounding grounding, const SeedFlags& seeds);
/// Its last flags, each behind a space: the faults, and how runs are judged.
[[nodiscard]] std::string judging_flags(const PlanOptions& plan, const SettingsOverride& settings,
                                        Grounding grounding);

/// "causalcheck replay causalcheck-out/memory-8157"
[[nodiscard]] std::string replay_command(std::string_view folder);

/// What a failing run leaves behind.
struct Artifact {
  std::string report{};  // for people
  std::string page{};    // the same as a picture: report.html
  std::string history{};
  std::string plan{};
  std::string messages{};  // of a simulated network; otherwise empty, and no file
};

/// Their names in its folder, and that of what tells who made the run
/// (harness/campaign/run_facts.h).
inline constexpr const char* kReportFile = "report.txt";
inline constexpr const char* kPageFile = "report.html";
inline constexpr const char* kHistoryFile = "history.jsonl";
inline constexpr const char* kPlanFile = "plan.json";
inline constexpr const char* kRunFactsFile = "run.json";

/// The artifact of a run of `plan`, which holds its choices, judged as `report` says. `commands`
/// are those that run it again, one a line; they stand first and last in the report. `report` was
/// judged with `grounding`.
[[nodiscard]] Artifact make_artifact(const Plan& plan, const HistoryFile& history,
                                     const Report& report, Grounding grounding,
                                     std::string_view commands, std::string fault_timeline = {},
                                     Datum power_losses = {});

/// "memory-8157": a file name, whatever `backend` is.
[[nodiscard]] std::string artifact_name(std::string_view backend, std::uint64_t seed);

/// Writes plan.json, then history.jsonl, report.txt and report.html, into the folder
/// `<out>/<name>`, which is made when needed. Each file is there wholly or not at all; those of an
/// earlier run are replaced. Returns the folder. Errors: whatever the system says, with the path.
[[nodiscard]] Attempt<std::string> write_artifact(const std::string& out, const std::string& name,
                                                  const Artifact& artifact);

/// Writes what `servers` said into the artifact's `folder`: `servers/<name>.log`, which begins with
/// the command that starts the server. Of a long log the end is kept (kServerLogBytesMax).
/// Errors: whatever the system says, with the path.
[[nodiscard]] Attempt<void> write_server_logs(const std::string& folder,
                                              const std::vector<ServerLog>& servers);
/// What that keeps of one of them. Errors: its file cannot be read.
[[nodiscard]] Attempt<std::string> text_of_server_log(const ServerLog& server);
inline constexpr std::size_t kServerLogBytesMax = std::size_t{1} << 20U;

/// Writes what took effect on the connections of the run into the artifact's `folder`: network.txt.
/// Without a `log` there is none afterwards. Errors: whatever the system says, with the path.
[[nodiscard]] Attempt<void> write_network_log(const std::string& folder, std::string_view log);

/// What the run that was recorded is called where the shrunk one stands beside it, and that one.
inline constexpr const char* kRecordedRunName = "as recorded";
[[nodiscard]] std::string shrunk_run_name(const Replays& replays);

/// Keeps `replays` in the artifact at `folder`, as replays.json. Errors: as write_artifact.
[[nodiscard]] Attempt<void> write_replays(const std::string& folder, const Replays& replays);

/// What is kept there; none where nothing is, or nothing that can be read.
[[nodiscard]] std::optional<Replays> read_replays(const std::string& folder);

/// Removes the files of an artifact from `folder`, and the folder when nothing else is in
/// it. What is not there, or cannot be removed, is left as it is.
void remove_artifact(const std::string& folder);

}  // namespace causalcheck
