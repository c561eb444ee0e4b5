#include "harness/campaign/artifacts.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>
#include <system_error>

#include "checker/explain.h"
#include "checker/explain/counterexample.h"
#include "checker/explain/network_story.h"
#include "checker/explain/wrong_read.h"
#include "harness/campaign/run_facts.h"
#include "harness/formats/json/json_datum.h"
#include "harness/report/html_report.h"
#include "harness/report/regression/regression.h"
#include "harness/report/summary/step_text.h"
#include "harness/report/summary/workload_notes.h"
#include "harness/support/files/file_name.h"
#include "harness/support/files/files.h"
#include "harness/support/files/folders.h"
#include "harness/support/given_variables.h"
#include "harness/support/secret_pieces.h"
#include "harness/support/secrets.h"
#include "harness/workload/plan/plan_file.h"
#include "harness/workload/plan/variety.h"

namespace causalcheck {
namespace {

constexpr std::size_t kFolderNameBytesMax = 80;

constexpr const char* kReplaysFile = "replays.json";

bool is_plain(char c) {
  return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '.' ||
         c == '_' || c == '-';
}

Attempt<std::string> end_of_log(const std::filesystem::path& path) {
  std::ifstream file(path, std::ios::binary | std::ios::ate);
  const std::streamoff size = file ? static_cast<std::streamoff>(file.tellg()) : -1;
  if (size < 0) {
    return Refusal::because(fmt::format("the server's log {} cannot be read", path.string()));
  }
  constexpr auto kMax = static_cast<std::streamoff>(kServerLogBytesMax);
  file.seekg(std::max<std::streamoff>(0, size - kMax));
  std::string text{std::istreambuf_iterator<char>(file), {}};
  if (size > kMax) {
    const std::size_t secret = rest_of_cut_secret(text);
    text.replace(
        0, secret,
        fmt::format("[{} bytes left out]\n", static_cast<std::size_t>(size - kMax) + secret));
  }
  return text;
}

}  // namespace

std::string seed_flags(const SeedFlags& seeds) {
  if (seeds.last) return fmt::format(" --seeds {}..{}", seeds.first, *seeds.last);
  return fmt::format(" --seed {}", seeds.first) +
         (seeds.runs ? fmt::format(" --runs {}", *seeds.runs) : "");
}

std::string fuzz_command(const PlanOptions& plan, const SettingsOverride& settings,
                         Grounding grounding, const SeedFlags& seeds) {
  std::string command = "causalcheck fuzz " + shell_word(plan.backend) + seed_flags(seeds);
  const Variety varies = plan.variety.value_or(Variety{});
  command += fmt::format(" --clients {}", plan.clients);
  if (!varies.events) command += fmt::format(" --events {}", plan.events);
  if (!varies.keys) command += fmt::format(" --topics {}", plan.topics);
  command += fmt::format(" --pipeline {}", plan.pipeline);
  if (plan.variety) command += " --vary " + variety_list(varies);
  if (!plan.kind.empty()) command += " --kind " + shell_word(plan.kind);
  if (plan.strategy) command += fmt::format(" --strategy {}", to_string(*plan.strategy));
  return command + judging_flags(plan, settings, grounding);
}

std::string judging_flags(const PlanOptions& plan, const SettingsOverride& settings,
                          Grounding grounding) {
  std::string command;
  const auto add = [&command](std::string_view flag, std::string_view value) {
    command += fmt::format(" --{} {}", flag, shell_word(value));
  };
  if (!plan.faults.empty()) {
    std::string faults;
    for (const std::string& kind : plan.faults) faults += (faults.empty() ? "" : ",") + kind;
    add("faults", faults);
  } else if (plan.backend.starts_with("cluster:")) {
    add("faults", "none");  // which is not the default there
  }
  if (plan.file_system != FileSystem::kJournal) add("file-system", to_string(plan.file_system));
  if (!plan.long_faults.asked.empty()) add("long-faults", plan.long_faults.asked);
  for (const auto& [name, value] : plan.environment) add("env", variable_flag(name, value));
  if (settings.reads) add("reads", to_string(*settings.reads));
  if (settings.slots) add("slots", to_string(*settings.slots));
  if (settings.scope) add("scope", to_string(*settings.scope));
  if (settings.retries) add("retries", to_string(*settings.retries));
  if (settings.keeps) add("keeps", to_string(*settings.keeps));
  if (settings.deletes) add("deletes", to_string(*settings.deletes));
  if (settings.revisions) add("revisions", to_string(*settings.revisions));
  if (settings.level) add("level", to_string(*settings.level));
  if (const std::string list = claim_list(settings); !list.empty()) add("claim", list);
  if (grounding == Grounding::kInstrumentation) add("grounding", "instrumentation");
  return command;
}

std::string replay_command(std::string_view folder) {
  return "causalcheck replay " + shell_word(folder);
}

namespace {

std::string calls_section(const Report& report, const History& history) {
  if (history.calls.empty()) return {};
  const auto calls = counterexample_of(main_violation(report, history), history);
  return calls ? "\nthe calls:\n" + calls_text(calls->calls) : std::string();
}

}  // namespace

Artifact make_artifact(const Plan& plan, const HistoryFile& history, const Report& report,
                       Grounding grounding, std::string_view commands, std::string fault_timeline,
                       Datum power_losses) {
  const std::string made_by = to_string(run_facts(plan.backend, commands));
  const std::string explanation = explain(report, history.history) +
                                  calls_section(report, history.history) +
                                  notes_section(plan, history.history, report);
  Artifact artifact;
  artifact.report =
      fmt::format("{0}\n{1}\nbackend {2}, seed {3}, plan {4}, strategy {5}\n{6}\n\n{0}", commands,
                  explanation, plan.backend, plan.seed,
                  history.header.plan_hash.empty() ? plan_hash(plan) : history.header.plan_hash,
                  to_string(plan.strategy.kind), made_by);
  artifact.history = to_jsonl(history);
  if (!history.history.network_events.empty())
    artifact.messages = all_messages_text(history.history);
  artifact.plan = plan_to_json(plan);
  artifact.page =
      html_report({artifact_name(plan.backend, plan.seed),
                   lines_of(commands),
                   grounding,
                   {{kRecordedRunName, &history, &report, std::move(power_losses), &plan}},
                   made_by,
                   std::move(fault_timeline)});
  return artifact;
}

std::string artifact_name(std::string_view backend, std::uint64_t seed) {
  std::string name(backend.substr(0, kFolderNameBytesMax));
  for (char& c : name) {
    if (!is_plain(c)) c = '_';
  }
  if (name.empty() || name.front() == '.' || name.front() == '-') name.insert(0, "_");
  return fmt::format("{}-{}", name, seed);
}

Attempt<std::string> write_artifact(const std::string& out, const std::string& name,
                                    const Artifact& artifact) {
  const std::filesystem::path folder = std::filesystem::path(out) / name;
  if (const auto made = make_folders(folder); !made) return made.error();
  struct File {
    const char* name;
    const std::string& bytes;
  };
  // The plan first: whatever ends this in between, no history stands beside the plan of another
  // run.
  for (const File& file : {File{kPlanFile, artifact.plan}, File{kHistoryFile, artifact.history},
                           File{kReportFile, artifact.report}, File{kPageFile, artifact.page}}) {
    const auto written = write_file_atomically((folder / file.name).string(), file.bytes);
    if (!written) return written.error();
  }
  if (!artifact.messages.empty()) {
    const auto written =
        write_file_atomically((folder / kMessagesFile).string(), artifact.messages);
    if (!written) return written.error();
  }
  return folder.string();
}

Attempt<std::string> text_of_server_log(const ServerLog& server) {
  return server.text ? *server.text : end_of_log(server.log);
}

Attempt<void> write_server_logs(const std::string& folder, const std::vector<ServerLog>& servers) {
  if (servers.empty()) return {};
  const std::filesystem::path place = std::filesystem::path(folder) / "servers";
  if (const auto made = make_folders(place); !made) return made.error();
  for (const ServerLog& server : servers) {
    const Attempt<std::string> said = text_of_server_log(server);
    if (!said) return said.error();
    const auto written = write_file_atomically(place / (uploadable_name(server.name) + ".log"),
                                               server.start_command + "\n" + scrub_secrets(*said));
    if (!written) return written.error();
  }
  return {};
}

Attempt<void> write_network_log(const std::string& folder, std::string_view log) {
  const std::filesystem::path file = std::filesystem::path(folder) / "network.txt";
  if (!log.empty()) return write_file_atomically(file.string(), std::string(log));
  std::error_code error;
  std::filesystem::remove(file, error);  // of an earlier run
  if (!error) return {};
  return Refusal::because(
      fmt::format("the file {} could not be removed: {}", file.string(), error.message()));
}

std::string shrunk_run_name(const Replays& replays) {
  const std::string doubt = replays.doubt();
  return doubt.empty() ? "shrunk" : "shrunk, " + doubt;
}

Attempt<void> write_replays(const std::string& folder, const Replays& replays) {
  return write_file_atomically(
      (std::filesystem::path(folder) / kReplaysFile).string(),
      fmt::format("{{\"fails\": {}, \"tries\": {}}}\n", replays.fails, replays.tries));
}

std::optional<Replays> read_replays(const std::string& folder) {
  const std::string path = (std::filesystem::path(folder) / kReplaysFile).string();
  const Attempt<std::string> bytes = read_file(path);
  if (!bytes) return std::nullopt;
  const nlohmann::json json = parse_json(*bytes);
  const auto number = [&json](const char* name) {
    const auto at = json.find(name);
    return at != json.end() && at->is_number_unsigned() ? at->get<std::uint32_t>() : 0;
  };
  if (!json.is_object()) return std::nullopt;
  return Replays{number("fails"), number("tries")};
}

void remove_artifact(const std::string& folder) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  if (!fs::is_directory(fs::symlink_status(folder, ignored))) return;
  for (const char* const file :
       {kReportFile, kHistoryFile, kPlanFile, kPageFile, kReplaysFile, kRunFactsFile, kStepsFile,
        kMessagesFile, kNodeTestFile, kPythonTestFile, kCppTestFile}) {
    fs::remove(fs::path(folder) / file, ignored);
  }
  fs::remove(folder, ignored);  // fails while somebody else's files are in it
}

}  // namespace causalcheck
