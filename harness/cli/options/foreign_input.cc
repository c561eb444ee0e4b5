#include "harness/cli/options/foreign_input.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <string_view>
#include <utility>
#include <vector>

#include "checker/keys/judge.h"
#include "harness/cli/options/room_to_judge.h"
#include "harness/cli/run_files.h"
#include "harness/formats/foreign/initial_values.h"
#include "harness/report/keys/keyed_words.h"
#include "harness/store/guarantee_ids.h"
#include "harness/support/files/text_input.h"

namespace causalcheck::cli {
namespace {

/// Levels that people ask for and others judge.
constexpr std::array<keys::OtherLevel, 1> kOtherLevels{{
    {"prefix", "dbcop checks it: dbcop verify --consistency prefix"},
}};

/// What --levels names.
struct Levels {
  keys::GuaranteeSet ours{};
  std::vector<keys::OtherLevel> others{};
  bool all = false;  // whatever applies of what is judged unasked decides, too
  [[nodiscard]] bool empty() const { return ours.empty() && others.empty() && !all; }
};

/// The levels in a list with commas between.
Attempt<Levels> parse_levels(std::string_view list) {
  Levels levels;
  while (!list.empty()) {
    const std::size_t comma = std::min(list.find(','), list.size());
    const std::string_view word = list.substr(0, comma);
    list.remove_prefix(std::min(comma + 1, list.size()));
    const auto other = std::ranges::find(kOtherLevels, word, &keys::OtherLevel::id);
    const Attempt<GuaranteeList> parsed = parse_guarantee_list(word, CheckerKind::kKeys);
    if (parsed) {
      levels.all = levels.all || parsed->all;
      for (const GuaranteeId& entry : parsed->named) levels.ours.insert(*entry.of_keys);
    } else if (other != kOtherLevels.end()) {
      levels.others.push_back(*other);
    } else {
      return Refusal::because("--levels: " + parsed.error().text);
    }
  }
  return levels;
}

Attempt<void> expect_word(std::string_view option, const std::string& word,
                          std::string_view known) {
  if (word.empty() || word == known) return {};
  return Refusal::because(std::string(option) + " knows " + std::string(known) + ", not \"" + word +
                          "\"");
}

Refusal in_file(const std::string& path, const Refusal& refusal) {
  return Refusal::because((path == "-" ? "standard input" : path) + ": " + refusal.text);
}

/// Suggests --initial where a value is read before any write of it began.
std::string initial_value_hint(const keys::KeyedHistory& history) {
  const std::optional<OperationIndex> read = foreign::find_read_of_initial_value(history);
  if (!read) return {};
  const keys::Value value = history.operations[*read].value;
  return "hint: " + keys::KeyedWords(history).operation(*read) +
         " before any write of that value began. If the keys start with it, add --initial " +
         (value < keys::kFirstText ? std::to_string(value) : "VALUE") +
         "; or use --initial unknown";
}

}  // namespace

void add_foreign_options(CLI::App& command, ForeignWords& words) {
  const std::string group = "Histories of other tools (docs/reference/other-tools.md#formats)";
  command
      .add_option("--format", words.format,
                  "File format, instead of detecting it: " + foreign::format_names())
      ->type_name("NAME")
      ->group(group);
  command.add_option("--levels", words.levels, "Check only these guarantees: comma-separated ids")
      ->type_name("LIST")
      ->group(group);
  command
      .add_option("--versions", words.versions,
                  "With ascending, the larger of two values of a key is the later version")
      ->type_name("ORDER")
      ->group(group);
  command
      .add_option("--initial", words.initial,
                  "Initial value of every key, such as 0. With unknown, a key's first reads "
                  "may return a value that nobody wrote")
      ->type_name("VALUE")
      ->group(group);
  command
      .add_option("--search-steps", words.search_steps,
                  "Step limit of the search for linearizability or an isolation level, after "
                  "which the verdict is unknown (default " +
                      std::to_string(keys::kSearchSteps) + ")")
      ->type_name("N")
      ->check(CLI::Range(std::size_t{1}, std::size_t{1'000'000'000'000}).description(""))
      ->group(group);
}

Attempt<AnyHistory> read_any_history(const std::string& path, const ForeignWords& words) {
  if (const auto levels = parse_levels(words.levels); !levels) return levels.error();
  if (const auto order = expect_word("--versions", words.versions, "ascending"); !order) {
    return order.error();
  }
  std::optional<foreign::Format> format = foreign::parse_format(words.format);
  if (!words.format.empty() && !format) {
    return Refusal::because("--format knows " + foreign::format_names() + ", not \"" +
                            words.format + "\"");
  }
  auto input = TextInput::open(path);
  if (!input) return input.error();
  AnyHistory any;
  const auto first = input->peek();
  const bool is_ours = !format && (!first || !*first || foreign::is_ours(**first));
  if (is_ours && first && *first && foreign::is_of_keys_alone(**first)) {
    format = foreign::Format::kCausalcheck;
  }
  const bool has_foreign_words = !words.levels.empty() || !words.versions.empty() ||
                                 !words.initial.empty() || words.search_steps != 0;
  const auto is_not_foreign = [&input] {
    return input->refusal_of_file(
        "is a CausalCheck history: use --claim to choose guarantees. --levels, --versions, "
        "--initial and --search-steps are for other tools, or for --format causalcheck, which "
        "checks topics as keys");
  };
  if (is_ours && !format) {
    if (has_foreign_words) return is_not_foreign();
    auto own = read_history(*std::move(input));
    if (!own) return own.error();
    tell_doubts(own->history, path);
    if (const auto refusal = no_room_to_judge(own->history)) return in_file(path, *refusal);
    any.own = *std::move(own);
    return any;
  }
  Attempt<std::string> text = input->rest();
  if (!text) return text.error();
  if (!format) format = foreign::recognise(*text);
  if (!format) {
    auto own = parse_history(*std::move(text));
    if (!own) return in_file(path, own.error());
    if (has_foreign_words) return is_not_foreign();
    tell_doubts(own->history, path);
    if (const auto refusal = no_room_to_judge(own->history)) return in_file(path, *refusal);
    any.own = *std::move(own);
    return any;
  }
  const bool is_unknown = words.initial == "unknown";
  auto file = foreign::parse_foreign(
      *text, *format, {!words.versions.empty(), is_unknown, is_unknown ? "" : words.initial});
  if (!file) return in_file(path, file.error());
  any.foreign = *std::move(file);
  return any;
}

keys::KeyedReport judge_foreign(const foreign::ForeignHistory& file, const ForeignWords& words) {
  if (!file.other_model.empty()) return keys::not_applicable_report(file.other_model);
  const Levels asked = parse_levels(words.levels).value();
  keys::GuaranteeSet deciding = asked.empty() ? keys::kUsualGuarantees : asked.ours;
  for (std::size_t at = 0; asked.all && at < keys::kGuaranteeCount; ++at) {
    const auto id = static_cast<keys::Guarantee>(at);
    if (keys::kJudgedUnasked.contains(id)) deciding.insert(id);
  }
  if (asked.empty() && file.is_linearizability_test) deciding.insert(keys::Guarantee::kRealTime);
  keys::KeyedReport report = keys::keyed_report(
      file.history,
      keys::judge(file.history, asked.empty() ? keys::kJudgedUnasked : deciding,
                  words.search_steps == 0 ? keys::kSearchSteps : words.search_steps),
      deciding, asked.ours);
  const bool is_stale = report.verdicts[keys::Guarantee::kRealTime].answer == keys::Answer::kBreaks;
  if ((report.verdict == Verdict::kBreaks || is_stale) && words.initial.empty()) {
    report.hint = initial_value_hint(file.history);
  }
  for (std::size_t at = 0; at < keys::kGuaranteeCount && report.hint.empty(); ++at) {
    const auto id = static_cast<keys::Guarantee>(at);
    const bool is_searched =
        id == keys::Guarantee::kRealTime || keys::kIsolationLevels.contains(id);
    if (is_searched && deciding.contains(id) &&
        report.verdicts[id].answer == keys::Answer::kUnknown) {
      report.hint =
          "hint: if the search ran out of steps, --search-steps N allows more than the default "
          "of " +
          std::to_string(keys::kSearchSteps);
    }
  }
  report.others.assign(kOtherLevels.begin(), kOtherLevels.end());
  if (!asked.others.empty() && report.verdict != Verdict::kBreaks) {
    report.verdict = Verdict::kUnknown;
    report.why = std::string(asked.others.front().id) + " is not checked here; " +
                 std::string(asked.others.front().judge);
  }
  return report;
}

}  // namespace causalcheck::cli
