#include "harness/store/guarantee_ids.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "harness/support/text/nearest_word.h"

namespace causalcheck {
namespace {

constexpr std::array kCheckers{CheckerKind::kLogs, CheckerKind::kKeys, CheckerKind::kDocuments};

std::string_view checked_by(CheckerKind checker) {
  constexpr std::array<std::string_view, 3> kSubjects{"backends and their histories",
                                                      "histories of other tools", "sync engines"};
  return kSubjects[static_cast<std::size_t>(checker)];
}

std::vector<GuaranteeId> make_guarantee_table() {
  std::vector<GuaranteeId> table;
  const auto row = [&table](std::string_view id) -> GuaranteeId& {
    const auto found = std::ranges::find(table, id, &GuaranteeId::id);
    return found != table.end() ? *found : table.emplace_back(GuaranteeId{.id = id});
  };
  for (const Guarantee id : all_guarantees()) {
    if (!is_of_documents(id)) row(to_string(id)).of_logs = id;
  }
  for (std::size_t at = 0; at < keys::kGuaranteeCount; ++at) {
    const auto id = static_cast<keys::Guarantee>(at);
    row(to_string(id)).of_keys = id;
  }
  for (const auto id : documents::every<documents::Guarantee>()) {
    row(documents::kNames<documents::Guarantee>[static_cast<std::size_t>(id)]).of_documents = id;
  }
  return table;
}

std::vector<std::string> ids_known_to(CheckerKind checker) {
  std::vector<std::string> ids;
  for (const GuaranteeId& entry : guarantee_ids()) {
    if (entry.is_known_to(checker)) ids.emplace_back(entry.id);
  }
  return ids;
}

Attempt<GuaranteeId> find_guarantee(std::string_view word, CheckerKind checker) {
  const std::optional<Guarantee> aliased = parse_guarantee(word);
  const auto& table = guarantee_ids();
  const auto found =
      std::ranges::find(table, aliased ? to_string(*aliased) : word, &GuaranteeId::id);
  if (found == table.end()) {
    std::vector<std::string> known = ids_known_to(checker);
    known.emplace_back("all");
    if (checker == CheckerKind::kLogs) known.emplace_back("offered");
    return Refusal::because(fmt::format(
        R"(no guarantee is called "{}"; known are {}, and {}"all"{})", word,
        guarantee_ids_of(checker), checker == CheckerKind::kLogs ? R"("offered" and )" : "",
        did_you_mean(word, known, '"')));
  }
  if (found->is_known_to(checker)) return *found;
  std::vector<std::string_view> others;
  for (const CheckerKind other : kCheckers) {
    if (found->is_known_to(other)) others.push_back(checked_by(other));
  }
  return Refusal::because(fmt::format("{} is checked for {}, not for {}; for those there are {}",
                                      word, fmt::join(others, " and for "), checked_by(checker),
                                      guarantee_ids_of(checker)));
}

}  // namespace

bool GuaranteeId::is_known_to(CheckerKind checker) const {
  return checker == CheckerKind::kLogs   ? of_logs.has_value()
         : checker == CheckerKind::kKeys ? of_keys.has_value()
                                         : of_documents.has_value();
}

const std::vector<GuaranteeId>& guarantee_ids() {
  static const std::vector<GuaranteeId> table = make_guarantee_table();
  return table;
}

std::string guarantee_ids_of(CheckerKind checker) {
  return fmt::format("{}", fmt::join(ids_known_to(checker), ", "));
}

Attempt<GuaranteeList> parse_guarantee_list(std::string_view list, CheckerKind checker) {
  GuaranteeList parsed;
  while (true) {
    const std::size_t comma = list.find(',');
    std::string_view word = list.substr(0, comma);
    while (word.starts_with(' ')) word.remove_prefix(1);
    while (word.ends_with(' ')) word.remove_suffix(1);
    if (word == "all") {
      parsed.all = true;
    } else if (word == "offered" && checker == CheckerKind::kLogs) {
      parsed.offered = true;
    } else if (word == "offered") {
      return Refusal::because(
          fmt::format("{} do not say what is \"offered\"; name the guarantees: {}",
                      checked_by(checker), guarantee_ids_of(checker)));
    } else if (const Attempt<GuaranteeId> entry = find_guarantee(word, checker)) {
      parsed.named.push_back(*entry);
    } else {
      return entry.error();
    }
    if (comma == std::string_view::npos) return parsed;
    list.remove_prefix(comma + 1);
  }
}

}  // namespace causalcheck
