#include "harness/cli/documents/commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "harness/cli/documents/engine_of.h"
#include "harness/cli/documents/results.h"
#include "harness/cli/interrupt.h"
#include "harness/cli/options/backend_of.h"
#include "harness/cli/output.h"
#include "harness/cli/print/json/json_object.h"
#include "harness/cli/print/replay_text.h"
#include "harness/cli/run_files.h"
#include "harness/documents/explain.h"
#include "harness/documents/files.h"
#include "harness/documents/page.h"
#include "harness/live/live_server.h"

namespace causalcheck::cli {
namespace {

/// The file `name` in the folder of the history at `path`.
std::string beside_history(const std::string& path, const char* name) {
  return std::filesystem::path(recorded_history(path)).replace_filename(name);
}

/// The history at `path`, judged. It has no plan.
Attempt<documents::Run> judged_file(const std::string& path, const std::string& claim) {
  const auto claims = document_claims(claim);
  if (!claims) return claims.error();
  Attempt<documents::History> history = documents::load_history(path);
  if (!history) return history.error();
  if (*claims) history->promises.claims = **claims;
  return documents::Run{{}, *history, judge(*history)};
}

ExitCode explain_document(const CLI::App& command) {
  const Given given(command);
  const auto run =
      judged_file(run_files(given.subjects().front()).front().path, given.text("--claim"));
  if (!run) return refuse(run.error().text);
  const std::string text = explain(run->history, run->report, true);
  nlohmann::ordered_json json = document_json(*run);
  json["explanation"] = text;
  print(given.has("--json") ? json_object(json) : text);
  return exit_code_of(run->report.verdict);
}

ExitCode report_document(const CLI::App& command) {
  const Given given(command);
  const std::string path = given.subjects().front();
  const std::string output =
      given.has("--output") ? given.text("--output") : beside_history(path, kPageFile);
  if (const auto can = expect_writable("--output", output); !can) return refuse(can.error().text);
  const std::vector<RunFile> files = run_files(path);
  std::vector<documents::NamedRun> runs;
  for (const RunFile& file : files) {
    const auto run = judged_file(file.path, given.text("--claim"));
    if (!run) return refuse(run.error().text);
    runs.push_back({file.name, *run});
  }
  const std::string again = "causalcheck explain " + shell_word(path);
  const Attempt<void> written = write_output(output, report_page(runs, path, again));
  if (!written) return refuse(written.error().text, ExitCode::kInternal);
  if (output != "-") print(output + '\n');
  return exit_code_of(runs.front().run.report.verdict);
}

/// A plan alone, or a saved run with its history.
Attempt<documents::Run> run_to_replay(const std::string& path, const std::string& claim) {
  const bool alone = documents::is_plan_file(path);
  if (!alone && beside_history(path, kHistoryFile) != recorded_history(path)) {
    return Refusal::because(path +
                            " holds no plan: name the folder of a saved run, or a plan file");
  }
  const auto claims = document_claims(claim);
  if (!claims) return claims.error();
  const auto plan = documents::load_plan(alone ? path : beside_history(path, kPlanFile));
  if (!plan) return plan.error();
  Attempt<documents::Run> run =
      alone ? documents::Run() : judged_file(recorded_history(path), claim);
  if (!run) return run;
  run->plan = *plan;
  if (*claims) run->plan.claims = *claims;
  return run;
}

/// What came of running a plan again.
struct Repetitions : ReplayTally {
  /// The first that fails as recorded, else the first that breaks, else the last.
  documents::Run shown{};

  void add(const documents::Run& run, const documents::Run& then) {
    const bool same = fails_like(run, then);
    if (same_violation == 0 && (same || other_violation == 0)) shown = run;
    ++tries;
    if (run.history == then.history) ++identical;
    if (!run.report.findings.empty()) ++(same ? same_violation : other_violation);
  }
};

ExitCode replay_document(const CLI::App& command) {
  const Given given(command);
  const auto then = run_to_replay(given.subjects().front(), given.text("--claim"));
  if (!then) return refuse(then.error().text);
  const InterruptGuard interrupt;
  const auto engine = engine_of(then->plan.engine, &interrupt.requested());
  if (!engine) return refuse(engine.error().text, exit_code_of(engine.error()));
  const documents::Abilities& can = (*engine)->abilities();
  if (const auto fits = expect_runnable(then->plan, can); !fits) return refuse(fits.error().text);
  Repetitions made;
  if (!then->history.replicas.empty()) made.against = ReplayTally::Against::kHistory;
  made.broke_then = !then->report.findings.empty();
  const std::uint64_t times = given.number("--times", can.deterministic ? 1 : kReplaysOnThreads);
  while (made.tries < times && made.shown.error.empty() && !interrupt.requested()) {
    made.add(run_plan(**engine, then->plan), *then);
  }
  documents::Report& report = made.shown.report;
  if (report.verdict != Verdict::kBreaks) {
    if (interrupt.requested()) return refuse(interrupted_by(), exit_code_of_interrupt());
    if (!made.shown.error.empty()) return refuse(made.shown.error, ExitCode::kBackend);
    if (made.broke_then) {
      report.verdict = Verdict::kUnknown;
      report.why = "what broke then did not break now. That alone proves nothing: fuzz again";
    }
  }
  nlohmann::ordered_json json = document_json(made.shown);
  json["interrupted"] = interrupt.requested().load();
  json["replay"] = {{"grade", grade(made)},
                    {"tries", made.tries},
                    {"identical", made.identical},
                    {"same_violation", made.same_violation},
                    {"other_violation", made.other_violation}};
  print(given.has("--json")
            ? json_object(json)
            : fmt::format("{}: {} of {} broke\n{}", grade(made),
                          made.same_violation + made.other_violation, counted(made.tries, "run"),
                          explain(made.shown.history, report, true)));
  return exit_code_of(report.verdict);
}

ExitCode serve_documents(const CLI::App& command) {
  constexpr std::size_t kWatchedMax = 64;
  const Given given(command);
  Attempt<documents::PlanOptions> plan = document_plan_options(given);
  if (!plan) return refuse(plan.error().text);
  const auto engine = engine_of(plan->engine);
  if (!engine) return refuse(engine.error().text, exit_code_of(engine.error()));
  const documents::Abilities& can = (*engine)->abilities();
  std::vector<documents::Run> watched;  // a real engine may not make the same run twice
  LiveOptions options;
  options.address = given.text("--address");
  options.port = static_cast<std::uint16_t>(given.number("--port", 0));
  options.title = plan->engine;
  options.first_seed = given.number("--seed", options.first_seed);
  options.faults = names_in(can.faults);
  options.make = [&](const LiveRequest& request) -> Attempt<LiveRun> {
    plan->faults.clear();
    for (const std::string& name : request.faults) {
      plan->faults.insert(documents::named<documents::Fault>(name).value());
    }
    if (watched.size() == kWatchedMax) watched.erase(watched.begin());
    watched.push_back(run_plan(**engine, draw_plan(*plan, can, request.seed)));
    return LiveRun{live_records(watched.back())};
  };
  options.save = [&](const LiveRequest& request, const LiveRun& live) -> Attempt<std::string> {
    for (const documents::Run& run : watched) {
      if (run.plan.seed != request.seed || live_records(run) != live.records) continue;
      const Attempt<SavedRun> saved = save_document_run(
          given.text("--out"), run, "causalcheck serve " + shell_word(plan->engine));
      if (!saved) return saved.error();
      for (const std::string& problem : saved->problems) complain(problem);
      return saved->folder;
    }
    return Refusal::because("too many runs were made since this one: run it again");
  };
  options.ready = [](const std::string& address) {
    print("watch it at " + address + " (Ctrl-C ends it)\n");
    flush_output();
  };
  const Attempt<void> served = serve_live(options);
  return served ? ExitCode::kHolds : refuse(served.error().text, ExitCode::kBackend);
}

bool has_document_file(const std::string& path) {
  return has_document_history(path) || documents::is_plan_file(path);
}

bool is_sync_bug(const std::string& name) { return is_sync_engine("planted:" + name); }

/// A command as far as sync engines go.
struct Route {
  bool (*is_ours)(const std::string& subject) = nullptr;
  std::vector<std::string> flags{};            // none: it has no use for sync engines
  ExitCode (*run)(const CLI::App&) = nullptr;  // none: the command calls its part itself
};

std::map<std::string, Route> routes() {
  return {
      {"fuzz",
       {is_sync_engine,
        {"--seed", "--seeds", "--runs", "--time", "--clients", "--events", "--faults", "--claim",
         "--shard", "--keep-going", "--out", "--shrink-time", "--shrink-runs", "--history",
         "--junit", "--json"}}},
      {"check", {has_document_history, {"--claim", "--json"}}},
      {"explain", {has_document_history, {"--claim", "--json"}, explain_document}},
      {"report", {has_document_history, {"--claim", "--output"}, report_document}},
      {"replay", {has_document_file, {"--claim", "--times", "--json"}, replay_document}},
      {"serve",
       {is_sync_engine,
        {"--port", "--address", "--seed", "--clients", "--events", "--out", "--claim"},
        serve_documents}},
      {"selftest",
       {is_sync_bug,
        {"--sync", "--only", "--runs", "--starts", "--shrinks", "--json"},
        selftest_sync_engines}},
      {"doctor", {is_sync_engine}},
      {"clocks", {has_document_file}},
      {"export", {has_document_file}},
      {"scenario", {has_document_file}},
  };
}

}  // namespace

bool has_document_history(const std::string& path) {
  return documents::is_history_file(recorded_history(path));
}

Attempt<ExitCode> check_document(const std::string& path, const std::string& claim,
                                 std::string& text, nlohmann::ordered_json& json) {
  const auto run = judged_file(recorded_history(path), claim);
  if (!run) return run.error();
  text = explain(run->history, run->report, false);
  json = document_json(*run);
  return exit_code_of(run->report.verdict);
}

std::optional<ExitCode> run_for_documents(const CLI::App& command) {
  const Route route = routes()[command.get_name()];
  if (route.is_ours == nullptr) return std::nullopt;
  const Given given(command);
  const auto subjects = given.has("--only") ? given.all("--only") : given.subjects();
  if (!given.has("--sync") && std::none_of(subjects.begin(), subjects.end(), route.is_ours)) {
    return std::nullopt;
  }
  if (route.flags.empty()) {
    return refuse(command.get_name() +
                  " does not apply to sync engines; fuzz, replay, check, "
                  "explain, report and serve do");
  }
  if (const auto fits = given.expect_only(route.flags); !fits) return refuse(fits.error().text);
  if (route.run == nullptr) return std::nullopt;
  return route.run(command);
}

}  // namespace causalcheck::cli
