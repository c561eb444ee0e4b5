#include "harness/formats/history/doubts.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <unordered_map>
#include <unordered_set>

#include "harness/formats/json/json_text.h"
#include "harness/support/text/slips.h"
#include "harness/workload/plan/fault_kind.h"

namespace causalcheck {
namespace {

constexpr std::size_t kNamesRemembered = 1000;
constexpr std::size_t kValuesCompared = 10'000;
/// A file whose names are all alike is told so by the first few.
constexpr std::size_t kPairsNamed = 3;

/// Whether a member of this value, were it read, would say anything.
bool says_something(std::string_view text) {
  constexpr std::array<std::string_view, 5> kNothingSaid{"null", "false", "\"\"", "[]", "{}"};
  return !std::ranges::contains(kNothingSaid, text);
}

/// Whether `meant` is one of those that say what is kept, each of which has a few words. Many a
/// backend has versions, revisions and a retention of its own.
bool says_what_is_kept(const MeantMember& meant) {
  return meant.name == "keeps" || meant.name == "deletes" || meant.name == "revisions";
}

/// Whether another word for `meant` has a value that `meant` could have.
bool fits(const MeantMember& meant, std::string_view text) {
  if (says_what_is_kept(meant)) {
    if (text.size() < 2 || text.front() != '"') return false;
    const std::string_view word = text.substr(1, text.size() - 2);
    return meant.name == "keeps"     ? parse_keeps(word).has_value()
           : meant.name == "deletes" ? parse_deletes(word).has_value()
                                     : parse_revisions(word).has_value();
  }
  const bool is_number = text.front() >= '0' && text.front() <= '9';
  if (meant.name == "slot" || meant.name == "end") return is_number;
  if (meant.name == "payload_sha" || meant.name == "target") return text.front() == '"';
  if (meant.object == HistoryObject::kOperation) return text == "true";
  return true;
}

std::string_view object_name(HistoryObject object) {
  switch (object) {
    case HistoryObject::kOperation:
      return "an operation";
    case HistoryObject::kFault:
      return "a fault";
    case HistoryObject::kLeave:
      return "a \"leaves\" line";
    case HistoryObject::kHeader:
      return "the header";
    case HistoryObject::kBackend:
      return "\"backend\"";
  }
  return "";
}

/// `name` without case and without blanks at its ends and in it.
std::string bare(std::string_view name) {
  std::string text;
  for (const char c : name) {
    if (c == ' ' || c == '\t' || c == '\r') continue;
    text += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  }
  return text;
}

/// Adds a doubt for names that differ by case or blanks alone.
void add_look_alikes(std::string_view kind, const std::vector<std::string>& names,
                     std::vector<Doubt>& doubts) {
  std::unordered_map<std::string, const std::string*> first;
  std::size_t pairs = 0;
  for (const std::string& name : names) {
    const auto [place, fresh] = first.try_emplace(bare(name), &name);
    if (fresh || ++pairs > kPairsNamed) continue;
    doubts.push_back(
        {fmt::format("the {}s {} and {} differ by case or blanks alone, and are two "
                     "{}s",
                     kind, causalcheck::quoted(*place->second), causalcheck::quoted(name), kind)});
  }
  if (pairs > kPairsNamed) {
    doubts.push_back({fmt::format("so do {} more pairs of {}s", pairs - kPairsNamed, kind)});
  }
}

void add_unlisted(const History& history, const std::vector<std::string>& listed,
                  std::vector<Doubt>& doubts) {
  if (listed.empty()) return;
  const std::unordered_set<std::string_view> known(listed.begin(), listed.end());
  std::string names;
  std::size_t count = 0;
  for (const std::string& client : history.clients) {
    // A client that came back is its first incarnation's.
    if (known.contains(client) || known.contains(incarnation_of(client).base)) continue;
    if (++count > kPairsNamed) continue;
    names += (names.empty() ? "" : ", ") + causalcheck::quoted(client);
  }
  if (count == 0) return;
  if (count > kPairsNamed) names += fmt::format(" and {} more", count - kPairsNamed);
  doubts.push_back({fmt::format("the header's \"clients\" do not list {}", names)});
}

/// The known kind of fault that `kind` nearly is; empty when it is one, or is near to none.
std::string_view meant_kind(std::string_view kind) {
  std::string_view meant;
  for (std::size_t i = 0; i < kFaultKindCount; ++i) {
    const std::string_view known = to_string(static_cast<FaultKind>(i));
    if (known == kind) return {};
    if (slips(bare(kind), known) <= (known.size() < 6 ? 1U : 2U)) meant = known;
  }
  return meant;
}

void add_fault_slips(const History& history, std::vector<Doubt>& doubts) {
  std::unordered_set<std::string> told;
  for (const FaultWindow& fault : history.faults) {
    if (!told.insert(fault.kind).second) continue;
    const std::string_view meant = meant_kind(fault.kind);
    if (meant.empty()) continue;
    doubts.push_back({fmt::format("the fault {} is not known; did you mean \"{}\"?",
                                  causalcheck::quoted(fault.kind), meant)});
  }
}

}  // namespace

const std::optional<MeantMember>& DoubtCollector::meant_in_operation(std::string_view name) {
  const auto found = known_names_.find(name);
  if (found != known_names_.end()) return found->second;
  if (known_names_.size() >= kNamesRemembered) known_names_.clear();
  return known_names_.emplace(name, meant_member(HistoryObject::kOperation, name)).first->second;
}

bool DoubtCollector::is_odd(const std::vector<std::string_view>& names) {
  return std::any_of(names.begin(), names.end(), [this](std::string_view name) {
    return meant_in_operation(name).has_value();
  });
}

void DoubtCollector::look_at(HistoryObject object, const std::vector<JsonField>& fields,
                             std::uint64_t line, MessageId message) {
  for (const JsonField& field : fields) {
    const std::optional<MeantMember> meant = meant_member(object, field.key);
    // What is there needs no other word.
    if (!meant || find_field(fields, meant->name) != nullptr) continue;
    note(object, field, *meant, line, message);
  }
}

void DoubtCollector::look_at_header(const std::vector<JsonField>& header,
                                    const std::vector<JsonField>& backend, std::uint64_t line) {
  const auto look = [&](HistoryObject object, const std::vector<JsonField>& fields) {
    for (const JsonField& field : fields) {
      const std::optional<MeantMember> meant = meant_member(object, field.key);
      if (!meant) continue;
      const auto& home = meant->object == HistoryObject::kBackend ? backend : header;
      if (find_field(home, meant->name) == nullptr) note(object, field, *meant, line, kNothing);
    }
  };
  look(HistoryObject::kHeader, header);
  look(HistoryObject::kBackend, backend);
}

void DoubtCollector::note(HistoryObject object, const JsonField& field, const MeantMember& meant,
                          std::uint64_t line, MessageId message) {
  const bool value_tells = meant.is_synonym || says_what_is_kept(meant);
  if (!says_something(field.text) || (value_tells && !fits(meant, field.text))) return;
  const auto found = std::find_if(odd_.begin(), odd_.end(), [&](const Odd& odd) {
    return odd.object == object && odd.name == field.key;
  });
  if (found == odd_.end() && odd_.size() >= kNamesRemembered) return;
  Odd& odd = found == odd_.end()
                 ? odd_.emplace_back(Odd{field.key, meant, object, line, 0, {}, false, 0, 0})
                 : *found;
  ++odd.lines;
  if (message == kNothing || odd.values.size() >= kValuesCompared) return;
  if (!odd.values.empty() && odd.values.begin()->second != field.text) odd.values_differ = true;
  const auto [value, fresh] = odd.values.emplace(message, field.text);
  if (!fresh) ++(value->second == field.text ? odd.agreed : odd.disagreed);
}

/// People number lines and operations, too. A slot goes with its message wherever that is seen.
bool DoubtCollector::is_doubtful(const Odd& odd) {
  if (!odd.meant.is_synonym || odd.meant.name != "slot") return true;
  return odd.values_differ && odd.agreed > odd.disagreed;
}

std::vector<Doubt> DoubtCollector::finished(const History& history,
                                            const std::vector<std::string>& listed) const {
  std::vector<Doubt> doubts;
  for (const Odd& odd : odd_) {
    if (!is_doubtful(odd)) continue;
    const std::string more = odd.lines < 2 ? "" : fmt::format(" and {} more", odd.lines - 1);
    const std::string meant =
        odd.meant.object == odd.object
            ? fmt::format("did you mean \"{}\"?", odd.meant.name)
            : fmt::format("\"{}\" belongs into {}", odd.meant.name, object_name(odd.meant.object));
    doubts.push_back({fmt::format("line {}{}: {} is not a field of {}; {}", odd.first_line, more,
                                  causalcheck::quoted(odd.name), object_name(odd.object), meant),
                      odd.meant.decides});
  }
  add_fault_slips(history, doubts);
  add_look_alikes("client", history.clients, doubts);
  add_look_alikes("topic", history.topics, doubts);
  add_unlisted(history, listed, doubts);
  return doubts;
}

}  // namespace causalcheck
