#include "harness/campaign/replay/recorded.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <string_view>
#include <system_error>
#include <utility>

#include "checker/checker.h"
#include "checker/explain/explain_calls.h"
#include "harness/shrink/replay/classes.h"
#include "harness/support/files/files.h"
#include "harness/support/files/text_input.h"
#include "harness/workload/plan/plan_file.h"

namespace causalcheck {
namespace {

/// Whether `path` is called as histories are: run.jsonl, or packed run.jsonl.gz.
bool is_named_history(std::filesystem::path path) {
  if (path.extension() == ".gz" || path.extension() == ".zst") path.replace_extension();
  return path.extension() == ".jsonl";
}

/// Whether the end of a recorded run is missing: it has a drain there
/// (docs/spec/history-format.md). A run that breaks before its final read fails has all that a
/// replay needs.
bool is_cut_off(const History& history) {
  if (history.is_scripted) return false;
  if (failure_in(history) != nullptr) return false;  // a store that is down has no final read
  return history.has_header && std::ranges::none_of(history.operations, &Operation::is_drain) &&
         check(history).verdict != Verdict::kBreaks;
}

/// Whether `bytes` begin with the header of a history.
bool begins_as_history(std::string_view bytes) {
  return bytes.substr(0, bytes.find('\n')).contains(kHistoryFormat);
}

Attempt<Recorded> recorded_in_entry(const std::string& path, std::string_view bytes) {
  Attempt<CorpusEntry> entry = parse_corpus_entry(bytes);
  if (!entry) return Refusal::because(path + ": " + entry.error().text);
  return recorded_in(*std::move(entry));
}

/// `recorded` with its plan. `path` holds that, or `is_history`. Errors: it is not what was saved.
Attempt<Recorded> with_plan(Recorded recorded, const Attempt<LoadedPlan>& loaded,
                            const std::string& path, bool is_history) {
  if (!loaded) {
    return is_history
               ? Refusal::because(path +
                                  ": its header holds no plan to run again: " + loaded.error().text)
               : loaded.error();
  }
  if (!loaded->as_saved()) {
    return Refusal::because(path + ": the plan's hash is " + loaded->hash + ", but it says " +
                            loaded->stored_hash +
                            ": it was changed, and would run something else; remove its \"hash\" "
                            "to run it anyway");
  }
  if (is_history && recorded.file->header.plan_hash != loaded->hash) {
    return Refusal::because(path + ": the header's plan_hash is " +
                            recorded.file->header.plan_hash + ", but its plan has " + loaded->hash +
                            ": it would run something else");
  }
  recorded.plan = loaded->plan;
  recorded.upgrade = loaded->upgrade;
  if (recorded.file && !recorded.plan.script.empty() &&
      recorded.file->header.plan_hash != loaded->hash) {
    recorded.history.reset();
    recorded.warning = path + " was edited, so there is nothing to compare with";
  }
  return recorded;
}

/// The declaration that `entry` was checked against. Entries of earlier versions lack the claim of
/// convergence that their plan had added.
Declaration declaration_of(const CorpusEntry& entry) {
  Declaration declared = entry.judged_by;
  for (const Reason reason : {Reason::kReplicasDiffer, Reason::kReplicaLacksWrite}) {
    if (entry.fingerprint ==
        fingerprint({.guarantee = Guarantee::kConvergence, .reason = reason})) {
      declared.claims.insert(Guarantee::kConvergence);
    }
  }
  return declared;
}

}  // namespace

RunnerOptions Recorded::checked_alike(RunnerOptions options,
                                      const SettingsOverride& overrides) const {
  if (file) {
    options.settings = settings_of(apply(overrides, file->history.declared));
  } else if (entry) {
    options.settings = settings_of(apply(overrides, declaration_of(*entry)));
    options.settings.may_lack_contract = !entry->has_contract && overrides == SettingsOverride{};
  }
  if (entry && overrides == SettingsOverride{}) options.grounding = entry->grounding;
  return options;
}

std::set<std::string> Recorded::classes(const RunnerOptions& options) const {
  if (entry) return {entry->fingerprint};
  if (!history) return {};
  History checked = file->history;
  checked.declared = apply(options.settings, checked.declared);
  const RecordedCall* const error = first_unexplained_error(checked);
  std::set<std::string> broken = classes_of(check(checked, options.grounding));
  if (broken.empty() && error != nullptr) broken.insert(error_fingerprint(*error));
  return broken;
}

Recorded recorded_in(CorpusEntry entry) {
  Recorded recorded;
  recorded.plan = entry.plan;
  recorded.file = entry.run;
  recorded.upgrade = entry.upgrade;
  recorded.entry = std::move(entry);
  return recorded;
}

Attempt<Recorded> recorded_in(const std::string& name, std::string bytes) {
  if (is_corpus_entry(bytes)) return recorded_in_entry(name, bytes);
  if (!begins_as_history(bytes)) return with_plan({}, parse_plan(bytes), name, false);
  Recorded recorded;
  recorded.history = bytes;
  Attempt<HistoryFile> file = parse_history(std::move(bytes));
  if (!file) return Refusal::because(name + ": " + file.error().text);
  recorded.file = *std::move(file);
  const Attempt<LoadedPlan> loaded = plan_of_config(recorded.file->header.config);
  return with_plan(std::move(recorded), loaded, name, true);
}

Attempt<Recorded> recorded_at(const std::string& path) {
  if (path == "-") {
    Attempt<std::string> bytes = read_file(path);
    if (!bytes) return bytes.error();
    return recorded_in("standard input", *std::move(bytes));
  }
  namespace fs = std::filesystem;
  std::error_code ignored;
  const bool folder = fs::is_directory(path, ignored);
  const std::string plan_path = folder ? (fs::path(path) / "plan.json").string() : path;
  const bool is_history = !folder && is_named_history(path);
  const std::string history_path =
      is_history ? path : (fs::path(plan_path).parent_path() / "history.jsonl").string();

  if (folder && !fs::exists(plan_path, ignored)) {
    std::set<std::string> runs;
    for (const auto& entry : fs::directory_iterator(path, ignored)) {
      if (fs::exists(entry.path() / "plan.json", ignored)) runs.insert(entry.path().string());
    }
    if (!runs.empty()) {
      return Refusal::because(path + " is a folder of runs; name one of them, as " + *runs.begin());
    }
  }
  Recorded recorded;
  if (!folder && !is_history) {
    Attempt<std::string> bytes = read_text(path);
    if (!bytes) return bytes.error();
    if (is_corpus_entry(*bytes)) return recorded_in_entry(path, *bytes);
  }
  if (is_history || fs::exists(history_path, ignored)) {
    Attempt<HistoryFile> file = read_history(history_path);
    if (!file) return file.error();
    if (is_cut_off(file->history)) {
      recorded.warning =
          history_path + " is cut off: it has no final read, so there is nothing to compare with";
    } else {
      Attempt<std::string> text = read_text(history_path);
      if (!text) return text.error();
      recorded.history = std::move(*text);
    }
    recorded.file = std::move(*file);
  }
  const Attempt<LoadedPlan> loaded =
      is_history ? plan_of_config(recorded.file->header.config) : read_plan(plan_path);
  return with_plan(std::move(recorded), loaded, plan_path, is_history);
}

}  // namespace causalcheck
