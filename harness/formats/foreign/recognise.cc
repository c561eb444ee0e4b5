#include <algorithm>
#include <array>
#include <utility>

#include "harness/formats/foreign/foreign_history.h"
#include "harness/formats/foreign/forms.h"
#include "harness/formats/foreign/readers.h"
#include "harness/formats/foreign/reading.h"

namespace causalcheck::foreign {
namespace {

/// Members of JSON objects and EDN maps that only one format has.
constexpr std::array<std::pair<std::string_view, Format>, 12> kMembers{{
    {"data", Format::kDbcop},
    {"params", Format::kDbcop},
    {"ops", Format::kSteps},
    {"events", Format::kSteps},
    {"type", Format::kJepsen},
    {"f", Format::kJepsen},
    {"process", Format::kJepsen},
    {"value", Format::kJepsen},
    {"index", Format::kJepsen},
    {"time", Format::kJepsen},
    {"key", Format::kPorcupine},
    {"ClientId", Format::kPorcupine},
}};
/// Lines of our own, which have an "index" or a "key" only as members to keep, and plans.
constexpr std::array<std::string_view, 10> kOwnMembers{
    "format", "client", "op", "fault", "leaves", "released", "held", "note", "backend", "choices"};

bool is_own_member(std::string_view name) { return std::ranges::contains(kOwnMembers, name); }

/// The format of the map that comes next, told by its members.
std::optional<Format> format_of_map(FormReader& reader) {
  std::optional<Format> format;
  if (!reader.enter()) return format;
  while (reader.next()) {
    const std::string_view name = reader.forms().front().text;
    if (is_own_member(name)) return {};
    for (const auto& [member, known] : kMembers) {
      if (member == name && (!format || known == Format::kPorcupine)) format = known;
    }
    // The rest of a large document would only take time.
    if (format == Format::kDbcop || format == Format::kSteps || !reader.next()) break;
  }
  return format;
}

}  // namespace

bool is_ours(std::string_view line) {
  FormReader reader(line);
  if (!reader.comes('{') || !reader.enter()) return false;
  while (reader.next()) {
    if (is_own_member(reader.forms().front().text)) return true;
    if (!reader.next()) return false;
  }
  return false;
}

bool is_of_keys_alone(std::string_view line) {
  FormReader reader(line);
  if (!reader.next()) return false;
  const std::vector<Form>& forms = reader.forms();
  if (member(forms, 0, "txn") != nullptr) return true;
  const Form* const version = member(forms, 0, "version");
  return version != nullptr && version->text == "2" && !says_what_is_kept(forms);
}

std::optional<Format> recognise(std::string_view text) {
  Lines lines(text);
  do {
    if (!lines.next()) return std::nullopt;
  } while (lines.line().starts_with("//") || lines.line().front() == ';');
  const std::string_view line = lines.line();
  const std::string_view rest = text.substr(static_cast<std::size_t>(line.data() - text.data()));
  const char second = line.size() > 1 ? line[1] : ' ';
  switch (line.front()) {
    case 'r':
    case 'w':
      if (second == '(') return Format::kPlume;
      if (second == ' ') return Format::kAwdit;
      break;
    case '-':
    case '=':
      if (line.find_first_not_of(line.front()) != std::string_view::npos) break;
      return Format::kAwdit;
    case '(':
    case '[':
    case '{':
    case '#': {
      FormReader reader(rest);
      if (reader.comes('#')) return Format::kJepsen;  // a record
      if (!reader.comes('{')) reader.enter();
      if (reader.comes('{')) {
        const std::optional<Format> format = format_of_map(reader);
        // No JSON begins like this, and who writes EDN writes for Jepsen.
        return format || second != ':' ? format : Format::kJepsen;
      }
      if (reader.comes('#')) return Format::kJepsen;
      if (reader.comes('[')) return Format::kDbcop;
      if (line.contains(":=") || line.contains("==")) return Format::kHist;
      break;
    }
    default:
      break;
  }
  // A log may begin with other lines.
  constexpr int kLinesMax = 1000;
  Lines log(rest);
  for (int count = 0; count < kLinesMax && log.next(); ++count) {
    if (jepsen_type_in(log.line()) != std::string_view::npos) return Format::kPorcupine;
  }
  return std::nullopt;
}

}  // namespace causalcheck::foreign
