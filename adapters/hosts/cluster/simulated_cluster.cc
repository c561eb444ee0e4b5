#include "adapters/hosts/cluster/simulated_cluster.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <mutex>

#include "adapters/hosts/virtual_time/kept_inputs.h"
#include "harness/formats/json/json_text.h"
#include "harness/run/fresh_name.h"
#include "harness/run/inconclusive.h"
#include "harness/run/interrupted.h"
#include "harness/support/files/files.h"
#include "harness/support/secret_pieces.h"
#include "harness/support/secrets.h"
#include "harness/support/text/hex_hash.h"
#include "harness/support/text/shell_word.h"
#include "harness/workload/plan/plan_file.h"

namespace causalcheck {
namespace {

constexpr const char* kInputsName = "simulation";

std::string real_time_advice(const ClusterFile& file, const std::string& path) {
  return "in real time it runs with: causalcheck fuzz " +
         shell_word("cluster:" + path + (file.simulate ? "?simulate=no" : ""));
}

std::string why_not_simulated(const virtual_time::SimulatorOutcome& outcome,
                              const std::string& advice) {
  // They come from the first steps, which fail only where the machine forbids them.
  const char* const remedy =
      outcome.stops == 0 && outcome.why_stopped.starts_with("cannot ")
          ? "; it needs user namespaces and ptrace (docs/reference/virtual-time.md)"
          : "";
  return fmt::format("the cluster cannot run in virtual time: {}{}; {}", outcome.why_stopped,
                     remedy, advice);
}

/// Empty if the programs have met nothing but Linux.
std::string deviations_text(const virtual_time::SimulatorOutcome& outcome,
                            const std::string& advice) {
  if (outcome.deviations.empty()) return {};
  // The default faults of real time switch these off too.
  const bool needs_async_io = std::ranges::any_of(outcome.deviations, [](const std::string& one) {
    return one.contains("io_uring") || one.contains("AIO");
  });
  return fmt::format("that may be the fault of virtual time: {}; {}{}",
                     fmt::join(outcome.deviations, "; "), advice,
                     needs_async_io ? " --faults crash" : "");
}

/// The folder is resolved, so that it does not matter from where the user has named it.
SimulatedRequest simulate_cluster(const ClusterFile& file, const std::string& path,
                                  const NamedInputs& named, GuestRequest request,
                                  std::uint64_t seed, const std::function<bool()>& goes_on) {
  namespace fs = std::filesystem;
  std::error_code gone;
  const fs::path folder = fs::canonical(file.folder, gone);
  request.path = folder / fs::path(path).filename();
  if (const char* const own = std::getenv("TMPDIR");
      own != nullptr && named.variables.contains("TMPDIR"))
    request.temporary_folder = own;
  virtual_time::SimulatorOptions options{.seed = seed,
                                         .kept_paths = named.paths,
                                         .named_variables = named.variables,
                                         .keeps_users = changes_user(file)};
  options.kept_paths.insert({folder, fs::canonical(request.path, gone)});
  return simulate_request(request, std::move(options), goes_on);
}

}  // namespace

// A campaign makes a backend for each job, for shrinking and for each confirmation.
Result<std::unique_ptr<Backend>> SimulatedCluster::make(const ClusterFile& file,
                                                        const std::string& path) {
  using Key = std::tuple<std::string, std::string, std::map<std::string, std::string>>;
  static std::mutex mutex;
  static std::map<Key, ClusterFacts> known;
  const std::lock_guard lock(mutex);
  NamedInputs named = inputs_named_by(file);
  const Key key(file.folder, file.text, virtual_time::kept_variables(named.variables));
  if (!known.contains(key)) {
    SimulatedRequest done =
        simulate_cluster(file, path, named, {}, 0, [] { return !process_is_interrupted; });
    const std::string advice = real_time_advice(file, path);
    if (process_is_interrupted) return Error(ErrorCode::kUnavailable, "interrupted");
    if (!done.reply) return Error(ErrorCode::kUnavailable, why_not_simulated(done.outcome, advice));
    if (!done.reply->error.empty()) {
      const std::string doubt = deviations_text(done.outcome, advice);
      return Error(ErrorCode::kUnavailable,
                   fmt::format("{}\n{}", done.reply->error,
                               doubt.empty() ? "that was in virtual time; " + advice : doubt));
    }
    known[key] = std::move(done.reply->facts);
  }
  return std::unique_ptr<Backend>(new SimulatedCluster(file, path, std::move(named), known[key]));
}

RemoteRun SimulatedCluster::run(const Plan& plan, const RunnerOptions& options,
                                const std::function<void()>& note_progress) {
  const auto is_late = [this] {
    return deadline_ && std::chrono::steady_clock::now() >= deadline_;
  };
  const auto goes_on = [&] {
    note_progress();
    return !is_late() && !process_is_interrupted && (options.stop == nullptr || !*options.stop);
  };
  GuestRequest request{{},
                       facts(),
                       plan_to_json(plan),
                       options.settings,
                       options.grounding,
                       options.times,
                       options.limits,
                       options.asked};
  // All runs have the same keys, so that they replay exactly, unless they may meet each other's
  // data.
  if (facts().veto != "") request.instance = hex_hash(fresh_name(options.instance));
  SimulatedRequest done =
      simulate_cluster(file(), path_, named_, std::move(request), plan.seed, goes_on);
  outcome_ = std::move(done.outcome);
  logs_.clear();
  lines_of_history_.clear();
  RemoteRun run;
  const std::string advice = real_time_advice(file(), path_);
  if (!done.reply && is_late()) {
    run.result.failure = {RunFailure::Kind::kOverdue,
                          "the run was given up at the end of the campaign's time; " + advice};
  } else if (!done.reply && !goes_on()) {
    cut_off_by("interrupted before the nodes had had time to recover", run.result.report);
  } else if (!done.reply) {
    run.result.failure = {RunFailure::Kind::kOverdue, why_not_simulated(outcome_, advice)};
  } else if (!done.reply->error.empty()) {
    run.result.failure = {RunFailure::Kind::kInternal, done.reply->error};
  } else {
    run = std::move(done.reply->run);
    logs_ = std::move(done.reply->logs);
    lines_of_history_ = lines_of_history(run);
    for (const std::string& secret : done.reply->secrets) learn_secret(secret);
    const auto note_of = [this](std::uint64_t digest) {
      return fmt::format(R"({{"note":"virtual-time","digest":"{:016x}","ms":{}}})", digest,
                         outcome_.nanoseconds / 1'000'000);
    };
    // The full digest could confirm the guess of a password, so no new file gets it.
    const bool was_saved = std::ranges::count(saved_notes_, note_of(outcome_.digest)) > 0;
    run.other_lines = {note_of(was_saved ? outcome_.digest : outcome_.public_digest)};
  }
  for (const std::string& deviation : outcome_.deviations) {
    std::string& note = run.other_lines.emplace_back(R"({"note":"deviation","text":)");
    append_json_string(note, deviation);
    note += '}';
  }
  // Without its violation, a broken guarantee is excused like an exit or a timeout.
  for (Judgement& judgement : run.result.report.guarantees) {
    const bool is_timeout = &judgement == &run.result.report[Guarantee::kConvergence];
    if (outcome_.spoils_results || (is_timeout && !outcome_.deviations.empty()))
      judgement.violation.reset();
  }
  if (const std::string doubt = deviations_text(outcome_, advice); !doubt.empty())
    excuse_store(doubt, run.history, run.result);
  return run;
}

SimulationInputs SimulatedCluster::inputs() const {
  return simulation_inputs(file(), virtual_time::kept_variables(named_.variables), outcome_.files);
}

std::vector<ServerLog> SimulatedCluster::server_logs() const {
  std::vector<ServerLog> logs;
  for (const GuestReply::Log& log : logs_)
    logs.push_back({log.name, log.start_command, {}, log.text, log.is_of_adapter});
  if (logs.empty()) return logs;
  logs.push_back({"merged",
                  "all logs, calls and long faults, with seconds of virtual time",
                  {},
                  merged_log_text(lines_of_history_, outcome_.log, places_of(file()))});
  logs.push_back({kInputsName, "hashes of what the run depends on", {}, inputs_to_text(inputs())});
  return logs;
}

// A shrunk run that was not confirmed has no logs of its own.
std::optional<std::vector<std::string>> SimulatedCluster::changes_since(
    const std::string& folder) const {
  namespace fs = std::filesystem;
  std::error_code missing;
  const fs::path run =
      fs::is_directory(folder, missing) ? fs::path(folder) : fs::path(folder).parent_path();
  for (const fs::path& place : {run, run / ".."}) {
    if (const auto saved = read_file(place / "servers" / (std::string(kInputsName) + ".log")))
      return input_changes(*saved, inputs());
  }
  return std::nullopt;
}

Result<void> SimulatedCluster::reset(const RunInfo& /*run*/) {
  return Error(ErrorCode::kRejected,
               "only fuzz and replay work in virtual time; add ?simulate=no to the backend");
}

}  // namespace causalcheck
