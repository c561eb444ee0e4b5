#include "harness/campaign/corpus.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <system_error>
#include <utility>

#include "checker/model/table_offer.h"
#include "checker/visible.h"
#include "harness/campaign/artifacts.h"
#include "harness/campaign/replay/varied_replays.h"
#include "harness/campaign/same_backend.h"
#include "harness/campaign/subject.h"
#include "harness/formats/json/json_codec.h"
#include "harness/formats/json/json_datum.h"
#include "harness/formats/json/json_node.h"
#include "harness/run/checked_in.h"
#include "harness/shrink/replay/classes.h"
#include "harness/shrink/shrink.h"
#include "harness/store/settings.h"
#include "harness/support/files/file_name.h"
#include "harness/support/files/files.h"
#include "harness/support/files/folders.h"
#include "harness/support/given_variables.h"
#include "harness/support/secrets.h"
#include "harness/support/text/hex_hash.h"
#include "harness/workload/plan/plan_file.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/offer.h"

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
  if (entry.has_contract) json["has_contract"] = true;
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
  entry.has_contract = json["has_contract"].flag();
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
  if (const JsonNode choices = json["choices"]) entry.choices = datum_of(choices.parsed());
  if (!json["plan"]) json["plan"].refuse("an object");
  if (json["run"] && !json["run"].parsed().is_array()) json["run"].refuse("a list");
  json.expect_no_more();
}

// The backend that the entry in `text` names, whatever else it says.
std::optional<std::string> backend_named_in(std::string_view text) {
  const OrderedJson json = parse_ordered_json(text);
  const OrderedJson::json_pointer place(json.contains("sync_plan") ? "/engine" : "/plan/backend");
  if (!json.contains(place) || !json.at(place).is_string()) return std::nullopt;
  // An entry of an earlier version may hold a password.
  return mask_secrets(json.at(place).get<std::string>());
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

// What one run of `entry` came to, which `worker` has just made. It is known only if every one of
// its violations is.
CorpusReplay judged(const RunResult& result, const Worker& worker, const CorpusEntry& entry,
                    std::vector<KnownFailure> known) {
  CorpusReplay replay;
  if (result.failure) {
    replay.text = "it does not run: " + result.failure->text;
  } else if (result.report.verdict == Verdict::kBreaks) {
    Report unaccepted = result.report;
    accept_known(known, unaccepted);
    replay.is_known = unaccepted.verdict != Verdict::kBreaks;
    const Report& shown = replay.is_known ? result.report : unaccepted;
    const Violation* const broken = broken_as(entry.fingerprint, shown, first_broken(shown));
    replay.fingerprint = fingerprint(*broken);
    replay.text = worker.describe(*broken).sentence;
    const bool as_saved = has_fingerprint(*broken, entry.fingerprint);
    replay.outcome = as_saved ? CorpusOutcome::kFailsStill : CorpusOutcome::kFailsOtherwise;
    if (!as_saved) replay.text += "; it was: " + entry.sentence;
    if (replay.is_known) {
      const auto accepts = [broken](const KnownFailure& one) {
        return !one.is_over && has_fingerprint(*broken, one.fingerprint);
      };
      replay.text += "; " + std::ranges::find_if(known, accepts)->text();
    }
  } else if (result.report.contaminated || result.report.cut_off) {
    replay.text = "its run has no verdict: " + result.report.why;
  } else {
    replay.outcome = CorpusOutcome::kNotSeen;
  }
  return replay;
}

// On threads it takes several runs to say that a plan does not fail any more: the worst one counts.
CorpusReplay replay_entry(const CorpusEntry& entry, Worker& worker,
                          const CampaignOptions& options) {
  const Attempt<std::uint32_t> times = worker.select(entry);
  if (!times) return {.text = "it does not run: " + times.error().text};
  CorpusReplay worst;
  worst.outcome = CorpusOutcome::kNotSeen;
  worst.text =
      fmt::format("{}, and is kept; it was: {}",
                  *times > 1 ? fmt::format("did not fail in {} runs", *times) : "no longer fails",
                  entry.sentence);
  const auto rank = [](const CorpusReplay& one) {
    return std::pair(one.fails(), severity(one.outcome));
  };
  bool hit = entry.plan.faults.empty();
  for (std::uint32_t i = 0; i < *times; ++i) {
    const RunResult result = worker.run();
    hit = hit ||
          std::any_of(result.faults.begin(), result.faults.end(), [&](const FaultCount& fault) {
            // A fault of a script may stand between calls.
            return (entry.plan.script.empty() ? fault.hit : fault.fired) > 0;
          });
    CorpusReplay replay = judged(result, worker, entry, options.known);
    if (rank(replay) > rank(worst)) worst = std::move(replay);
    if (result.failure || worst.outcome == CorpusOutcome::kFailsStill) break;
  }
  if (worst.outcome == CorpusOutcome::kNotSeen && worker.backend() != nullptr) {
    CorpusEntry varied = entry;
    const auto run = [&](const Plan& plan) {
      varied.plan = plan;
      const bool can_run = !options.stopped() && worker.select(varied);
      return can_run ? worker.run() : RunResult{.failure = RunFailure{}};
    };
    const auto take = [&](const Plan&, const RunResult& result) {
      worst = judged(result, worker, entry, options.known);
    };
    const VariedReplays replays = replay_variations(entry.plan, {entry.fingerprint}, options.known,
                                                    *worker.backend(), run, take);
    if (replays.failing) worst.text += fmt::format("; {}", replays.finding());
  }
  if (worst.outcome == CorpusOutcome::kNotSeen && !hit) {
    worst.outcome = CorpusOutcome::kNotReplayed;
    worst.text = "none of its faults hit an operation; it was: " + entry.sentence;
  }
  if (!worst.fails() && !entry.upgrade.empty()) worst.text += "; " + entry.upgrade;
  return worst;
}

/// Sets environment variables until it is destroyed.
class ScopedEnvironment {
 public:
  ScopedEnvironment() = default;
  ScopedEnvironment(const ScopedEnvironment&) = delete;
  ScopedEnvironment& operator=(const ScopedEnvironment&) = delete;
  ~ScopedEnvironment() {
    for (const auto& [name, value] : before_) {
      value ? ::setenv(name.c_str(), value->c_str(), 1) : ::unsetenv(name.c_str());
    }
  }

  /// Sets the variables of `saved` to which `campaign` does not give the same value.
  /// Errors: one was saved by name, and is not set.
  Attempt<void> set(const Environment& saved, const Environment& campaign) {
    for (const auto& [name, value] : saved) {
      if (campaign.contains(name) && campaign.at(name) == value) continue;
      note_given_variable(name);
      const Result<std::string> whole = value_for_replay(name, value);
      if (!whole) return Refusal::because(whole.error().text);
      const char* const now = std::getenv(name.c_str());
      if (now != nullptr && now == *whole) continue;
      before_[name] = now == nullptr ? std::nullopt : std::optional<std::string>(now);
      ::setenv(name.c_str(), whole->c_str(), 1);
    }
    return {};
  }
  [[nodiscard]] bool changed() const { return !before_.empty(); }

 private:
  std::map<std::string, std::optional<std::string>> before_{};
};

/// Replays entries one after another, on one worker for as long as their environment is the same.
class CorpusReplayer {
 public:
  explicit CorpusReplayer(const CampaignOptions& options) : options_(options) {}

  /// Errors: the subject does not start.
  Attempt<CorpusReplay> replay(const CorpusEntry& entry) {
    // First under the campaign's variables: the subject may hand out what it started earlier.
    if (const Attempt<void> started = start(); !started) return started.error();
    ScopedEnvironment environment;
    Attempt<void> ready = environment.set(entry.plan.environment, options_.plan.environment);
    if (ready && environment.changed()) {
      worker_.reset();
      ready = start();
    }
    if (!ready) return CorpusReplay{.text = "it does not run: " + ready.error().text};
    worker_->attach("corpus", watchdog_.list());
    CorpusReplay replay = replay_entry(entry, *worker_, options_);
    const bool is_spent = worker_->abandoned() || environment.changed();
    worker_->detach();
    if (is_spent) worker_.reset();
    return replay;
  }

 private:
  Attempt<void> start() {
    if (worker_ != nullptr) return {};
    Result<std::unique_ptr<Worker>> made = subject_->make_worker(options_);
    if (!made) return Refusal::because(made.error().text);
    worker_ = *std::move(made);
    return {};
  }

  const CampaignOptions& options_;
  const std::shared_ptr<Subject> subject_ = subject_of(options_);
  Watchdog watchdog_{run_limit(options_)};
  std::unique_ptr<Worker> worker_{};
};

/// What the corpus needs of a sync engine's entry. The engine's own reader checks the rest.
void read_sync_entry(const JsonNode& json, CorpusEntry& entry) {
  json["class"].read(entry.fingerprint);
  json["sentence"].read(entry.sentence);
  entry.plan.backend = json["engine"].text();
  json["seed"].read(entry.plan.seed);
  json["environment"].read(entry.plan.environment);
}

/// Empty if the failure has no history, in memory or in its artifact.
TableOffer offer_in_run_of(const FoundViolation& found) {
  if (found.plan_run) return offer_in(found.plan_run->history);
  if (found.folder.empty()) return {};
  const Attempt<HistoryFile> file = read_history(found.folder + '/' + kHistoryFile);
  return file ? offer_in(file->history) : TableOffer();
}

/// A bare verb is the table's first way of it, which may be another one later.
void name_ways(const TableOffer& offer, CallScript& script) {
  const std::vector<Invocation> methods = methods_in(offer);
  for (ScriptEntry& entry : script) {
    Invocation& call = entry.invocation;
    if (entry.is(Verb::kInvoke) && call.way.empty() && call.on.is_null() &&
        std::ranges::count(methods, call.verb, &Invocation::verb) > 1) {
      call.way = std::ranges::find(methods, call.verb, &Invocation::verb)->way;
    }
  }
}

}  // namespace

std::string corpus_entry_to_json(const CorpusEntry& entry) {
  if (!entry.sync_plan.empty()) return entry.sync_plan;
  // One member a line; the plan's own text is the one that plan files have.
  const OrderedJson head{{"format", kCorpusFormat},
                         {"version", kCorpusVersion},
                         {"class", entry.fingerprint},
                         {"sentence", entry.sentence},
                         {"judged_by", judged_to_json(entry)}};
  std::string text = "{";
  for (const auto& [name, value] : head.items()) {
    text += fmt::format("\n\"{}\": {},", name, dump_json(value));
  }
  if (!entry.choices.members().empty()) text += "\n\"choices\": " + entry.choices.json() + ',';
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
  const OrderedJson json = parse_ordered_json(text);
  return json.is_object() && json.contains("format") && json["format"] == kCorpusFormat;
}

Attempt<CorpusEntry> parse_corpus_entry(std::string_view text) {
  const OrderedJson json = parse_ordered_json(text);
  if (!json.is_object()) return Refusal::because("a corpus entry must be one JSON object");
  CorpusEntry entry;
  if (json.contains("sync_plan")) entry.sync_plan = text;
  const auto read = [&](const JsonNode& node) {
    entry.sync_plan.empty() ? read_entry_head(JsonMembers(node), entry)
                            : read_sync_entry(node, entry);
  };
  if (const auto ok = read_json_node(parse_json_or_throw(text), read); !ok) return ok.error();
  if (!entry.sync_plan.empty()) {
    const Attempt<void> valid = validate(entry.plan.environment);
    return valid ? Attempt<CorpusEntry>(entry) : valid.error();
  }
  auto loaded = plan_of_config(text);
  if (!loaded) return Refusal::because("its plan: " + loaded.error().text);
  if (loaded->plan.script.empty() && loaded->stored_hash != loaded->hash) {
    return Refusal::because(fmt::format(
        "its plan's hash is {}, but it says \"{}\": it was changed, and would run something else",
        loaded->hash, loaded->stored_hash));
  }
  entry.plan = std::move(loaded->plan);
  entry.upgrade = loaded->upgrade;
  if (json.contains("run") && entry.plan.script.empty()) {
    std::string lines;
    for (const OrderedJson& line : json["run"]) lines += dump_json(line) + '\n';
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
  std::string kind = uploadable_name(entry.fingerprint);  // it may come from a file
  std::ranges::replace_if(
      kind, [](char c) { return c < ' '; }, '_');
  return fmt::format("{}-{}-{}.json", name.substr(0, name.rfind('-')), kind,
                     (entry.sync_plan.empty() ? plan_hash(entry.plan) : hex_hash(entry.sync_plan))
                         .substr(0, kHashDigitsInName));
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

std::string CorpusReplay::command() const {
  return replay_command(path) + (backend.empty() ? "" : " --backend " + shell_word(backend));
}

std::string SkippedEntry::text() const {
  return fmt::format(
      "it was saved for another backend, {}. To run it on this one: {} --backend BACKEND",
      visible(backend), replay_command(path));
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
  CorpusReplayer replayer(options);
  const std::string backend = mask_secrets(options.plan.backend);
  for (const std::string& path : *paths) {
    const auto text = read_file(path);
    const std::optional<std::string> saved_for = text ? backend_named_in(*text) : std::nullopt;
    if (saved_for && !is_same_backend(*saved_for, backend)) {
      ++result.of_other_backends;
      result.skipped.push_back({path, *saved_for});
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
    Attempt<CorpusReplay> replay = replayer.replay(*entry);
    if (!replay) return replay.error();
    replay->path = path;
    if (saved_for != backend) replay->backend = backend;
    result.replays.push_back(*std::move(replay));
  }
  return result;
}

std::vector<CorpusEntry> corpus_entries(const CampaignOptions& options,
                                        const CampaignResult& result, const CorpusResult& before) {
  std::vector<CorpusEntry> entries;
  for (const FoundViolation& found : result.found) {
    const bool is_script = found.shrunk_comes_first() && !found.shrunk_fingerprint.empty();
    const std::string& kind = is_script ? found.shrunk_fingerprint : found.replays_as();
    const bool is_there = std::ranges::any_of(before.replays, [&](const CorpusReplay& replay) {
      return replay.fingerprint == found.fingerprint || replay.fingerprint == kind;
    });
    if (is_there || found.runs_before > 0) continue;  // a plan is one run
    const TableOffer offer = is_of_api(found.plan.script) ? offer_in_run_of(found) : TableOffer();
    CorpusEntry entry{kind,
                      found.shrunk_comes_first() ? found.shrunk_sentence : found.sentence,
                      found.plan_run
                          ? found.plan_run->history.declared
                          : checked_in(found.plan, options.settings, result.declared, offer.json),
                      options.grounding,
                      found.plan,
                      found.plan_run};
    if (is_of_api(entry.plan.script)) {
      entry.has_contract = !found.plan_run && !offer.json.is_null();
      entry.choices = offer.options;
      name_ways(offer, entry.plan.script);
    }
    if (!entry.plan.script.empty()) entry.run.reset();
    if (entry.run) entry.run->header.config.clear();  // the plan again
    if (!found.sync_plan.empty()) {
      const auto quoted = [](const OrderedJson& text) { return dump_json(text); };
      entry.sync_plan =
          fmt::format("{}{},\"sentence\":{}{}", kSyncEntryHead, quoted(entry.fingerprint),
                      quoted(entry.sentence), found.sync_plan.substr(found.sync_plan.find(',')));
    }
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
