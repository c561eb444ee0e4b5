#include "harness/campaign/corpus.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>
#include <system_error>
#include <utility>

#include "checker/explain.h"
#include "harness/campaign/artifacts.h"
#include "harness/campaign/run_again.h"
#include "harness/campaign/shrink.h"
#include "harness/files/files.h"
#include "harness/files/folders.h"
#include "harness/json/json_node.h"
#include "harness/plan/plan_file.h"
#include "harness/secrets.h"
#include "harness/settings.h"

namespace causalcheck {
namespace {

namespace fs = std::filesystem;
using OrderedJson = nlohmann::ordered_json;

constexpr std::size_t kHashDigitsInName = 8;

OrderedJson judged_to_json(const CorpusEntry& entry) {
  const Declaration& d = entry.judged_by;
  OrderedJson json{{"reads", to_string(d.reads)},
                   {"slots", to_string(d.slots)},
                   {"level", to_string(d.level)},
                   {"scope", to_string(d.scope)},
                   {"claims", OrderedJson::array()}};
  for (const Guarantee id : all_guarantees()) {
    if (d.claims.contains(id)) json["claims"].push_back(to_string(id));
  }
  for (const Guarantee id : all_guarantees()) {
    if (d.waived.contains(id)) json["waived"].push_back(to_string(id));
  }
  if (d.retries != Retries::kUndeclared) json["retries"] = to_string(d.retries);
  if (d.keeps != Keeps::kUndeclared) json["keeps"] = to_string(d.keeps);
  if (d.deletes != Deletes::kUndeclared) json["deletes"] = to_string(d.deletes);
  if (d.revisions != Revisions::kUndeclared) json["revisions"] = to_string(d.revisions);
  if (entry.grounding == Grounding::kInstrumentation) json["grounding"] = "instrumentation";
  return json;
}

void read_judged(JsonMembers<> json, CorpusEntry& entry) {
  Declaration& d = entry.judged_by;
  json["reads"].read(d.reads, &parse_reads, "a value of --reads");
  json["slots"].read(d.slots, &parse_slots, "a value of --slots");
  json["level"].read(d.level, &parse_level, "a value of --level");
  json["scope"].read(d.scope, &parse_scope, "a value of --scope");
  json["retries"].read(d.retries, &parse_retries, "a value of --retries");
  json["keeps"].read(d.keeps, &parse_keeps, "a value of --keeps");
  json["deletes"].read(d.deletes, &parse_deletes, "a value of --deletes");
  json["revisions"].read(d.revisions, &parse_revisions, "a value of --revisions");
  if (!json["claims"]) json["claims"].refuse("a list");
  json["claims"].read_set(d.claims, &parse_guarantee, "the id of a guarantee");
  json["waived"].read_set(d.waived, &parse_guarantee, "the id of a guarantee");
  if (json["grounding"] && json["grounding"].index_in({"instrumentation"}) == 0) {
    entry.grounding = Grounding::kInstrumentation;
  }
  json.expect_no_more();
}

// Reads all of an entry but its plan and its run, which have readers of their own.
void read_entry_head(JsonMembers<> json, CorpusEntry& entry) {
  if (json["format"].parsed() != kCorpusFormat) {
    json["format"].refuse(fmt::format("\"{}\"", kCorpusFormat));
  }
  if (json["version"].parsed() != kCorpusVersion) {
    json["version"].refuse(fmt::format("{}, the only one this program reads", kCorpusVersion));
  }
  entry.fingerprint = json["class"].text();
  entry.sentence = json["sentence"].text();
  read_judged(JsonMembers(json["judged_by"]), entry);
  if (!json["plan"]) json["plan"].refuse("an object");
  if (json["run"] && !json["run"].parsed().is_array()) json["run"].refuse("a list");
  json.expect_no_more();
}

// Whether `text` names another backend than `backend`, whatever else it says.
bool is_of_another_backend(std::string_view text, std::string_view backend) {
  const OrderedJson json = OrderedJson::parse(text, nullptr, false);
  const OrderedJson::json_pointer place("/plan/backend");
  if (!json.contains(place)) return false;
  // An entry of an earlier version may hold a password.
  const OrderedJson& saved = json.at(place);
  return !saved.is_string() || mask_secrets(saved.get<std::string>()) != mask_secrets(backend);
}

// What counts where the runs of one plan come out differently.
int severity(CorpusOutcome outcome) {
  switch (outcome) {
    case CorpusOutcome::kNotSeen:
      return 0;
    case CorpusOutcome::kNotReplayed:
      return 1;
    case CorpusOutcome::kFailsOtherwise:
      return 2;
    case CorpusOutcome::kFailsStill:
      return 3;
  }
  return 0;
}

// What one run of `entry` came to, which `runner` has just made.
CorpusReplay judged(const RunResult& result, const Runner& runner, const CorpusEntry& entry) {
  CorpusReplay replay;
  if (result.failure) {
    replay.text = "it does not run: " + result.failure->text;
  } else if (result.report.verdict == Verdict::kBreaks) {
    const Violation* const broken = first_broken(result.report);
    replay.fingerprint = fingerprint(*broken);
    replay.text = sentence(*broken, runner.history());
    const bool as_saved = replay.fingerprint == entry.fingerprint;
    replay.outcome = as_saved ? CorpusOutcome::kFailsStill : CorpusOutcome::kFailsOtherwise;
    if (!as_saved) replay.text += "; it was: " + entry.sentence;
  } else if (result.report.contaminated || result.report.cut_off) {
    replay.text = "its run has no verdict: " + result.report.why;
  } else {
    replay.outcome = CorpusOutcome::kNotSeen;
  }
  return replay;
}

// On threads it takes several runs to say that a plan does not fail any more: the worst one counts.
CorpusReplay replay_entry(const std::string& path, const CorpusEntry& entry,
                          std::unique_ptr<Backend>& backend, const CampaignOptions& options,
                          WatchList& watches) {
  RunnerOptions how = judged_as(options, "corpus");
  how.settings = settings_of(entry.judged_by);
  how.grounding = entry.grounding;
  Runner runner(*backend, how);
  Watch watch = runner.watched_by(watches);
  const bool on_threads = runner.declared().execution == Execution::kThreads;
  const std::uint32_t times = times_again(runner);
  CorpusReplay worst;
  worst.outcome = CorpusOutcome::kNotSeen;
  worst.text = fmt::format(
      "{}, and is kept; it was: {}",
      on_threads ? fmt::format("did not fail in {} runs", times) : "does not fail any more",
      entry.sentence);
  bool hit = entry.plan.faults.empty();
  for (std::uint32_t i = 0; i < times && worst.outcome != CorpusOutcome::kFailsStill; ++i) {
    watch.arm();
    const RunResult result =
        run_again(runner, entry.plan, entry.run ? &entry.run->history : nullptr);
    watch.disarm();
    hit = hit || std::any_of(result.faults.begin(), result.faults.end(),
                             [](const FaultCount& fault) { return fault.hit > 0; });
    CorpusReplay replay = judged(result, runner, entry);
    if (severity(replay.outcome) > severity(worst.outcome)) worst = std::move(replay);
    if (result.failure) break;
  }
  if (worst.outcome == CorpusOutcome::kNotSeen && !hit) {
    worst.outcome = CorpusOutcome::kNotReplayed;
    worst.text = "none of its faults hit an operation; it was: " + entry.sentence;
  }
  const auto known = std::find_if(
      options.known.begin(), options.known.end(),
      [&](const KnownFailure& failure) { return failure.fingerprint == worst.fingerprint; });
  if (known != options.known.end() && !known->is_over) {
    worst.is_known = true;
    worst.text += "; " + known->text();
  }
  // A call that never came back goes on using it; the next entry gets another one.
  if (runner.abandoned()) static_cast<void>(backend.release());
  worst.path = path;
  return worst;
}

}  // namespace

std::string corpus_entry_to_json(const CorpusEntry& entry) {
  // One member a line; the plan's own text is the one that plan files have.
  const OrderedJson head{{"format", kCorpusFormat},
                         {"version", kCorpusVersion},
                         {"class", entry.fingerprint},
                         {"sentence", entry.sentence},
                         {"judged_by", judged_to_json(entry)}};
  std::string text = "{";
  for (const auto& [name, value] : head.items()) {
    text += fmt::format("\n\"{}\": {},", name,
                        value.dump(-1, ' ', false, OrderedJson::error_handler_t::replace));
  }
  std::string plan = plan_to_json(entry.plan);
  while (!plan.empty() && plan.back() == '\n') plan.pop_back();
  text += "\n\"plan\": " + plan;
  if (entry.run) {
    std::string lines = to_jsonl(*entry.run);
    lines.pop_back();
    for (std::size_t at = 0; (at = lines.find('\n', at)) != std::string::npos; at += 2) {
      lines.insert(at, ",");
    }
    text += ",\n\"run\": [\n" + lines + "\n]";
  }
  return text + "\n}\n";
}

bool is_corpus_entry(std::string_view text) {
  const OrderedJson json = OrderedJson::parse(text, nullptr, false);
  return json.is_object() && json.contains("format") && json["format"] == kCorpusFormat;
}

Attempt<CorpusEntry> parse_corpus_entry(std::string_view text) {
  const OrderedJson json = OrderedJson::parse(text, nullptr, false);
  if (!json.is_object()) return Refusal::because("a corpus entry must be one JSON object");
  CorpusEntry entry;
  const auto read = [&](const JsonNode& node) { read_entry_head(JsonMembers(node), entry); };
  if (const auto ok = read_json_node(nlohmann::json::parse(text), read); !ok) return ok.error();
  auto loaded = plan_of_config(text);
  if (!loaded) return Refusal::because("its plan: " + loaded.error().text);
  if (loaded->stored_hash != loaded->hash) {
    return Refusal::because(fmt::format(
        "its plan's hash is {}, but it says \"{}\": it was changed, or saved by another version, "
        "and would run something else",
        loaded->hash, loaded->stored_hash));
  }
  entry.plan = std::move(loaded->plan);
  if (json.contains("run")) {
    std::string lines;
    for (const OrderedJson& line : json["run"]) lines += line.dump() + '\n';
    auto file = parse_history(std::move(lines));
    if (!file) return Refusal::because("its run: " + file.error().text);
    if (file->header.plan_hash != loaded->hash || file->history.topics.size() > entry.plan.topics) {
      return Refusal::because("its run is not one of its plan");
    }
    entry.run = *std::move(file);
  }
  return entry;
}

std::string corpus_entry_name(const CorpusEntry& entry) {
  const std::string name = artifact_name(entry.plan.backend, entry.plan.seed);
  std::string kind = entry.fingerprint;  // it may come from a file
  std::replace_if(
      kind.begin(), kind.end(), [](char c) { return c == '/' || c < ' '; }, '_');
  return fmt::format("{}-{}-{}.json", name.substr(0, name.rfind('-')), kind,
                     plan_hash(entry.plan).substr(0, kHashDigitsInName));
}

std::string_view to_string(CorpusOutcome outcome) {
  switch (outcome) {
    case CorpusOutcome::kFailsStill:
      return "fails still";
    case CorpusOutcome::kFailsOtherwise:
      return "fails otherwise";
    case CorpusOutcome::kNotSeen:
      return "not seen";
    case CorpusOutcome::kNotReplayed:
      return "not replayed";
  }
  return "?";
}

std::uint64_t CorpusResult::count(CorpusOutcome outcome) const {
  return static_cast<std::uint64_t>(std::count_if(
      replays.begin(), replays.end(), [&](const CorpusReplay& r) { return r.outcome == outcome; }));
}

Verdict CorpusResult::verdict() const {
  if (std::any_of(replays.begin(), replays.end(),
                  [](const CorpusReplay& replay) { return replay.fails(); })) {
    return Verdict::kBreaks;
  }
  return count(CorpusOutcome::kNotReplayed) > 0 ? Verdict::kUnknown : Verdict::kHolds;
}

Attempt<std::vector<std::string>> corpus_files(const std::string& folder) {
  std::vector<std::string> paths;
  std::error_code error;
  if (!fs::exists(folder, error) && !error) return paths;
  for (fs::directory_iterator file(folder, error), end; !error && file != end;
       file.increment(error)) {
    if (file->path().extension() == ".json") paths.push_back(file->path().string());
  }
  if (error) {
    return Refusal::because(
        fmt::format("the corpus {} cannot be listed: {}", folder, error.message()));
  }
  std::sort(paths.begin(), paths.end());
  return paths;
}

Attempt<CorpusResult> replay_corpus(const std::string& folder, const CampaignOptions& options) {
  const auto paths = corpus_files(folder);
  if (!paths) return paths.error();
  CorpusResult result;
  std::unique_ptr<Backend> backend;
  Watchdog watchdog(run_limit(options));
  for (const std::string& path : *paths) {
    const auto text = read_file(path);
    if (text && is_of_another_backend(*text, options.plan.backend)) {
      ++result.of_other_backends;
      continue;
    }
    const auto entry = text ? parse_corpus_entry(*text) : Attempt<CorpusEntry>(text.error());
    if (!entry) {
      result.replays.push_back({path, CorpusOutcome::kNotReplayed, {}, entry.error().text});
      continue;
    }
    if (options.stopped()) {
      result.replays.push_back({path, CorpusOutcome::kNotReplayed, {}, "interrupted before it"});
      continue;
    }
    if (backend == nullptr) {
      auto made = options.make_backend();
      if (made.has_error()) return Refusal::because(made.error().text);
      backend = *std::move(made);
    }
    result.replays.push_back(replay_entry(path, *entry, backend, options, watchdog.list()));
  }
  return result;
}

std::vector<CorpusEntry> corpus_entries(const CampaignOptions& options,
                                        const CampaignResult& result, const CorpusResult& before) {
  std::vector<CorpusEntry> entries;
  for (const FoundViolation& found : result.found) {
    const bool is_there = std::any_of(
        before.replays.begin(), before.replays.end(),
        [&](const CorpusReplay& replay) { return replay.fingerprint == found.fingerprint; });
    if (is_there || found.runs_before > 0) continue;  // a plan is one run
    CorpusEntry entry{found.fingerprint,
                      found.shrunk_comes_first() ? found.shrunk_sentence : found.sentence,
                      apply(options.settings, promises_of(result.declared)),
                      options.grounding,
                      found.plan,
                      found.plan_run};
    if (entry.run) entry.run->header.config.clear();  // the plan again
    entries.push_back(std::move(entry));
  }
  return entries;
}

Attempt<std::vector<std::string>> add_to_corpus(const std::string& folder,
                                                const std::vector<CorpusEntry>& entries) {
  std::vector<std::string> saved;
  for (const CorpusEntry& entry : entries) {
    if (const Attempt<void> made = make_folders(folder); !made) return made.error();
    const std::string path = (fs::path(folder) / corpus_entry_name(entry)).string();
    const auto written = write_file_atomically(path, corpus_entry_to_json(entry));
    if (!written) return written.error();
    saved.push_back(path);
  }
  return saved;
}

Attempt<std::vector<std::string>> save_to_corpus(const std::string& folder,
                                                 const CampaignOptions& options,
                                                 const CampaignResult& result,
                                                 const CorpusResult& before) {
  return add_to_corpus(folder, corpus_entries(options, result, before));
}

}  // namespace causalcheck
