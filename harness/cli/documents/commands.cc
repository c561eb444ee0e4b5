#include "harness/cli/documents/commands.h"

#include <fmt/format.h>

#include <filesystem>
#include <nlohmann/json.hpp>
#include <utility>

#include "harness/cli/documents/engine_of.h"
#include "harness/cli/documents/results.h"
#include "harness/cli/interrupt.h"
#include "harness/cli/options/backend_of.h"
#include "harness/cli/options/environment.h"
#include "harness/cli/output.h"
#include "harness/cli/print/json/json_object.h"
#include "harness/cli/print/replay_text.h"
#include "harness/cli/run_files.h"
#include "harness/report/live/live_server.h"
#include "harness/support/secrets.h"
#include "harness/support/text/words.h"
#include "harness/sync/explain.h"
#include "harness/sync/files.h"
#include "harness/sync/page.h"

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

/// Whether `history` repeats `recorded`, which may be from before its engine emitted change events.
/// Where those pause depends on timing.
bool repeats(documents::History history, documents::History recorded) {
  const auto for_each_view = [](documents::History& one, const auto& change) {
    for (documents::Event& event : one.events) std::ranges::for_each(event.shows, change);
  };
  for (documents::History* const one : {&history, &recorded})
    for_each_view(*one, [](documents::Shown& shown) { shown.published.clear(); });
  if (history == recorded) return true;
  for_each_view(history, [](documents::Shown& shown) { shown.by_events.reset(); });
  return history == recorded;
}

/// What came of running a plan again.
struct Repetitions : ReplayTally {
  /// The first that fails as recorded, else the first that breaks, else the last.
  documents::Run shown{};

  void add(const documents::Run& run, const documents::Run& then) {
    const bool same = fails_like(run, then);
    if (same_violation == 0 && (same || other_violation == 0)) shown = run;
    ++tries;
    if (repeats(run.history, then.history)) ++identical;
    if (!run.report.findings.empty()) ++(same ? same_violation : other_violation);
  }
};

}  // namespace

ExitCode explain_document(const std::string& path, const std::string& claim, bool json) {
  const auto run = judged_file(run_files(path).front().path, claim);
  if (!run) return refuse(run.error().text);
  const std::string text = explain(run->history, run->report, true);
  nlohmann::ordered_json fields = document_json(*run);
  fields["explanation"] = text;
  print(json ? json_object(fields) : text);
  return exit_code_of(run->report.verdict);
}

ExitCode report_document(const std::string& path, const std::string& claim,
                         const std::string& again, std::string output) {
  if (output.empty()) output = beside_history(path, kPageFile);
  if (const auto can = expect_writable("--output", output); !can) return refuse(can.error().text);
  const std::vector<RunFile> files = run_files(path);
  std::vector<documents::NamedRun> runs;
  for (const RunFile& file : files) {
    const auto run = judged_file(file.path, claim);
    if (!run) return refuse(run.error().text);
    runs.push_back({file.name, *run});
  }
  const Attempt<void> written = write_output(output, report_page(runs, path, again));
  if (!written) return refuse(written.error().text, ExitCode::kInternal);
  if (output != "-") print(output + '\n');
  return exit_code_of(runs.front().run.report.verdict);
}

ExitCode replay_document(const DocumentReplay& asked) {
  const auto then = run_to_replay(asked.path, asked.claim);
  if (!then) return refuse(then.error().text);
  const Attempt<Environment> set = set_environment(asked.environment, then->plan.environment);
  if (!set) return refuse(set.error().text);
  const InterruptGuard interrupt;
  const auto engine =
      engine_of(asked.engine.empty() ? hide_secrets(then->plan.engine) : asked.engine,
                &interrupt.requested());
  if (!engine) return refuse(engine.error().text, exit_code_of(engine.error()));
  const documents::Abilities& can = (*engine)->abilities();
  if (const auto fits = expect_runnable(then->plan, can); !fits) return refuse(fits.error().text);
  Repetitions made;
  if (!then->history.replicas.empty()) made.against = ReplayTally::Against::kHistory;
  made.broke_then = !then->report.findings.empty();
  const std::uint32_t usual = can.deterministic ? 1 : kReplaysOnThreads;
  const std::uint32_t times = asked.times > 0 ? asked.times : usual;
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
  print(asked.json
            ? json_object(json)
            : fmt::format("{}: {} of {} broke\n{}", grade(made),
                          made.same_violation + made.other_violation, counted(made.tries, "run"),
                          explain(made.shown.history, report, true)));
  return exit_code_of(report.verdict);
}

ExitCode serve_documents(LiveOptions options, std::uint32_t clients, std::uint32_t events,
                         const std::string& claim, const std::string& out) {
  constexpr std::size_t kWatchedMax = 64;
  auto plan = document_plan_options(options.title, clients, events, claim);
  if (!plan) return refuse(plan.error().text);
  const auto engine = engine_of(plan->engine);
  if (!engine) return refuse(engine.error().text, exit_code_of(engine.error()));
  const documents::Abilities& can = (*engine)->abilities();
  std::vector<documents::Run> watched;  // a real engine may not make the same run twice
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
      const Attempt<SavedRun> saved =
          save_document_run(out, run, "causalcheck serve " + shell_word(plan->engine));
      if (!saved) return saved.error();
      for (const std::string& problem : saved->problems) complain(problem);
      return replay_command(saved->folder);
    }
    return Refusal::because("too many runs were made since this one: run it again");
  };
  const Attempt<void> served = serve_live(options);
  return served ? ExitCode::kHolds : refuse(served.error().text, ExitCode::kBackend);
}

Attempt<ExitCode> check_document(const std::string& path, const std::string& claim,
                                 std::string& text, nlohmann::ordered_json& json) {
  const auto run = judged_file(recorded_history(path), claim);
  if (!run) return run.error();
  text = explain(run->history, run->report, false);
  json = document_json(*run);
  return exit_code_of(run->report.verdict);
}

}  // namespace causalcheck::cli
