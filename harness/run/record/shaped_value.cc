#include "harness/run/record/shaped_value.h"

#include <algorithm>
#include <array>

#include "harness/support/text/words.h"

namespace causalcheck {
namespace {

struct ValueForm {
  std::string_view before{};
  std::string_view unit{};  // repeated in the filler; of a literal, the whole value
  std::string_view after{};
  std::string_view one{};  // for people
  std::string_view many{};
};

constexpr std::array<ValueForm, kValueKindNames.size()> kValueForms{{
    {"", "", "", "ASCII text", "values"},
    {"", "\xC3\xA9\xE2\x82\xAC\xF0\x9F\x99\x82\xE6\xBC\xA2", "", "non-ASCII text",
     "non-ASCII values"},
    {"", "\n\r\n\t\n\n", "", "text with line breaks", "values with line breaks"},
    {"", R"("'\n\\%s%20$&,;=<)", "", "text with quotes and backslashes",
     "values with quotes and backslashes"},
    {" ", "", " \n", "text with white space at both ends", "values with white space at both ends"},
    {R"({"text":")", "", R"(","list":[1,null]})", "JSON text", "values that look like JSON"},
    {"", "", "", "the empty string", "empty values"},
    {"", "0", "", "the string \"0\"", "the value \"0\""},
    {"", "null", "", "the string \"null\"", "the value \"null\""},
    {"", "false", "", "the string \"false\"", "the value \"false\""},
}};

const ValueForm& form_of(ValueKind kind) { return kValueForms[static_cast<std::size_t>(kind)]; }

// Pieces that differ within a value and between values, so that a chunk in the wrong place shows.
std::string filler_of(std::string_view unit, std::size_t bytes, std::uint32_t number) {
  std::string filler;
  filler.reserve(bytes);
  for (std::uint32_t state = number;;) {
    state = state * 1664525U + 1013904223U;
    const std::string digits = std::to_string(state);
    if (filler.size() + unit.size() > bytes) break;
    filler += unit;
    if (filler.size() + digits.size() > bytes) break;
    filler += digits;
  }
  filler.resize(bytes, '.');
  return filler;
}

}  // namespace

std::string shaped_value(const RunTag& run, const PayloadFields& fields, ValueShape shape) {
  const ValueForm& form = form_of(shape.kind);
  if (is_literal(shape.kind)) return std::string(form.unit);
  std::string bare;
  append_payload(bare, run, fields, 0);
  const std::size_t fixed = form.before.size() + bare.size() + form.after.size();
  const std::size_t bytes = std::max<std::size_t>(shape.bytes, fixed + form.unit.size()) - fixed;
  std::string value(form.before);
  append_payload_with(value, run, fields, filler_of(form.unit, bytes, fields.number));
  return value.append(form.after);
}

std::string short_shaped_value(std::string_view name, ValueKind kind) {
  const ValueForm& form = form_of(kind);
  return std::string(form.before).append(name).append(form.unit).append(form.after);
}

std::string_view values_text(ValueKind kind) { return form_of(kind).many; }

std::string value_text(ValueShape shape) {
  constexpr std::uint32_t kUnremarkableBytes = 128;  // a value may be longer than so few
  std::string text(form_of(shape.kind).one);
  if (is_literal(shape.kind) || shape.bytes < kUnremarkableBytes) return text;
  return text + " of " + counted(shape.bytes, "byte");
}

}  // namespace causalcheck
