#include "harness/cli/options/judging_options.h"

#include <CLI/CLI.hpp>
#include <optional>
#include <string_view>
#include <vector>

#include "harness/cli/options/values.h"

namespace causalcheck::cli {

namespace {

CLI::Option* add_word(CLI::App& command, const char* option, std::string& word, const char* help,
                      const char* type = "KIND") {
  return command.add_option(option, word, help)->type_name(type);
}

}  // namespace

void add_claim_options(CLI::App& command, JudgingWords& words) {
  add_word(command, "--level", words.level, "Judge this order: fifo, causal or total", "LEVEL");
  add_word(command, "--claim", words.claim,
           "Judge these guarantees instead of the claimed ones: ids with commas between, "
           "'offered' for what the settings are documented to give, or 'all' for all but the "
           "opt-in ones "
           "(causal-memory, convergence, version-order, isolation levels)",
           "LIST")
      ->check([](const std::string& list) {
        return list.empty() ? std::string("name a guarantee, 'offered' or 'all'") : std::string();
      });
  add_word(command, "--grounding", words.grounding,
           "Read level total by happened-before, or by 'instrumentation': literally by event "
           "numbers",
           "WAY");
}

void add_key_options(CLI::App& command, JudgingWords& words) {
  add_word(command, "--keeps", words.keeps,
           "What can still be found of a topic: log, every message; latest, the newest alone, as "
           "of a key that is overwritten; cache, the newest unless it was evicted");
  add_word(command, "--deletes", words.deletes,
           "What a delete leaves behind: marked, an entry that can be read; nothing; or none, "
           "there are no deletes");
  add_word(command, "--revisions", words.revisions,
           "How long the slots of a topic go on: for-ever; until-deleted, they start over after a "
           "delete; or none, they have no order");
}

void add_file_options(CLI::App& command, JudgingWords& words) {
  add_word(command, "--reads", words.reads,
           "latest: a read resolves the freshest message; feed: it hands over one after another");
  add_word(command, "--slots", words.slots, "Positions in the log: none, sparse or contiguous");
  add_word(command, "--scope", words.scope, "Where order is promised: topic or all", "SCOPE");
  add_word(command, "--retries", words.retries,
           "Whether an acknowledged message may occupy two slots: none or at-least-once");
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
