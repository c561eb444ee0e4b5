#include "harness/cli/options/judging_options.h"

#include <CLI/CLI.hpp>
#include <cstdlib>
#include <optional>
#include <string_view>
#include <vector>

#include "harness/cli/options/values.h"
#include "harness/workload/table/store_access.h"

namespace causalcheck::cli {

namespace {

CLI::Option* add_word(CLI::App& command, const char* option, std::string& word, const char* help,
                      const char* type = "KIND") {
  return command.add_option(option, word, help)->type_name(type);
}

}  // namespace

void add_claim_options(CLI::App& command, JudgingWords& words) {
  add_word(command, "--level", words.level, "Ordering level to check: fifo, causal or total",
           "LEVEL");
  add_word(command, "--claim", words.claim,
           "Guarantees to check. Stronger ones add to the declared ones, and a list of "
           "weak ones replaces them: comma-separated ids, "
           "'offered' for those documented for the settings, or 'all' for all except "
           "the opt-in ones (causal-memory, convergence, version-order, isolation levels)",
           "LIST")
      ->check([](const std::string& list) {
        return list.empty() ? std::string("name a guarantee, 'offered' or 'all'") : std::string();
      });
  add_word(command, "--grounding", words.grounding,
           "How level total orders events: by happened-before, or by recorded event "
           "number with 'instrumentation'",
           "WAY");
}

void add_disposable_flag(CLI::App& command) {
  command.add_flag_callback(
      "--disposable", [] { ::setenv(kDisposableVariable, "1", 1); },
      "The test may destroy all data that the adapter's stores can reach. Adds clear, queues, a "
      "moved clock and keys without a prefix; see docs/reference/your-data.md");
}

void add_key_options(CLI::App& command, JudgingWords& words) {
  add_word(command, "--keeps", words.keeps,
           "What the store retains per key: log (every message), latest (the newest "
           "value) or cache (the newest, unless evicted)");
  add_word(command, "--deletes", words.deletes,
           "What a delete leaves: marked (a readable tombstone), nothing, or none if "
           "the store has no deletes");
  add_word(command, "--revisions", words.revisions,
           "How long a key's revisions keep increasing: for-ever, until-deleted (a "
           "delete resets them), or none if they are unordered");
}

void add_file_options(CLI::App& command, JudgingWords& words) {
  add_word(command, "--reads", words.reads,
           "What a read returns: latest (the newest message) or feed (each message in turn)");
  add_word(command, "--slots", words.slots, "Offsets in the log: none, sparse or contiguous");
  add_word(command, "--scope", words.scope,
           "Where ordering is guaranteed: topic (within each) or all (across topics)", "SCOPE");
  add_word(command, "--retries", words.retries,
           "Whether an acknowledged message may be stored twice: none or at-least-once");
  add_key_options(command, words);
}

namespace {

/// Parses `word` into `into` when it was given. Errors: it is not one of `known`.
template <class T>
Attempt<void> take(const std::string& word, std::string_view option,
                   const std::vector<std::string>& known,
                   std::optional<T> (*parse)(std::string_view), std::optional<T>& into) {
  if (word.empty()) return {};
  into = parse(word);
  if (into) return {};
  return Refusal::because(std::string(option) + ' ' + knows_not(known, word));
}

}  // namespace

Attempt<Judging> understand(const JudgingWords& words) {
  Judging judging;
  SettingsOverride& s = judging.settings;
  for (const Attempt<void>& taken :
       {take(words.reads, "--reads", {"latest", "feed"}, parse_reads, s.reads),
        take(words.slots, "--slots", {"none", "sparse", "contiguous"}, parse_slots, s.slots),
        take(words.level, "--level", {"fifo", "causal", "total"}, parse_level, s.level),
        take(words.scope, "--scope", {"topic", "all"}, parse_scope, s.scope),
        take(words.retries, "--retries", {"none", "at-least-once"}, parse_retries, s.retries),
        take(words.keeps, "--keeps", {"log", "latest", "cache"}, parse_keeps, s.keeps),
        take(words.deletes, "--deletes", {"marked", "nothing", "none"}, parse_deletes, s.deletes),
        take(words.revisions, "--revisions", {"for-ever", "until-deleted", "none"}, parse_revisions,
             s.revisions)}) {
    if (!taken) return taken.error();
  }
  if (!words.claim.empty()) {
    Attempt<SettingsOverride> claimed = with_claims(s, words.claim);
    if (!claimed) return Refusal::because("--claim: " + claimed.error().text);
    s = *claimed;
  }
  if (s.level) s.named.insert(*parse_guarantee(to_string(*s.level)));
  if (words.grounding == "instrumentation") {
    judging.grounding = Grounding::kInstrumentation;
  } else if (!words.grounding.empty() && words.grounding != "happened-before") {
    return Refusal::because("--grounding " +
                            knows_not({"happened-before", "instrumentation"}, words.grounding));
  }
  return judging;
}

}  // namespace causalcheck::cli
