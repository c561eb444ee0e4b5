// Steps of sessions, each of which reads keys and then writes some, in JSON:
// {"ops":[{"session":0,"reads":{"x":null},"writes":{"x":1}}]}
#include <fmt/format.h>

#include <vector>

#include "harness/formats/foreign/forms.h"
#include "harness/formats/foreign/readers.h"
#include "harness/formats/foreign/reading.h"
#include "harness/formats/json/json_text.h"

namespace causalcheck::foreign {
namespace {

using keys::Action;
using keys::HistoryBuilder;

void add_members(const std::vector<Form>& forms, const Form* map, Action action,
                 HistoryBuilder& builder, HistoryBuilder::Transaction transaction,
                 std::uint32_t line) {
  if (map == nullptr || map->kind != Form::Kind::kMap) return;
  const auto begin = static_cast<std::size_t>(map - forms.data());
  for (std::size_t at = begin + 1, next = 0; at < map->next; at = next) {
    const Form& value = forms[forms[at].next];
    next = value.next;
    const bool nothing = value.kind == Form::Kind::kNil || value.text == "-1";
    builder.add(transaction,
                {nothing ? keys::kNoValue : value_of(builder, text_of(forms, forms[at].next)),
                 key_of(builder, forms[at].text),
                 nothing && action == Action::kWrite ? Action::kDelete : action},
                {.line = line});
  }
}

}  // namespace

Attempt<void> read_steps(std::string_view text, Recording& recording) {
  FormReader reader(text);
  HistoryBuilder& builder = recording.builder;
  bool found = false;
  if (reader.enter()) {
    while (!found && reader.next()) {
      const std::string_view name = reader.forms().front().text;
      if (name == "events") {
        recording.other_model =
            "this is a history of inserts and of reads of all that is there; Jepsen's test "
            "causal-reverse checks it";
        return {};
      }
      found = name == "ops";
      if (!found && reader.next() && name == "model") {
        // Says that of two concurrent writes the larger one stays.
        recording.versions_ascend = reader.forms().front().text.contains("max-write-wins");
      }
    }
  }
  if (!found || !reader.enter()) {
    if (reader.has_problem()) return at_line(reader.line(), reader.problem());
    return at_line(1, "expected a JSON object with a field \"ops\", a list of steps");
  }
  while (reader.next()) {
    const std::vector<Form>& forms = reader.forms();
    const Form* const session = member(forms, 0, "session");
    if (session == nullptr || !session->is_atom()) {
      return at_line(reader.line(), fmt::format("expected a step like {{\"session\":0,\"reads\":"
                                                "{{\"x\":null}},\"writes\":{{\"x\":1}}}}, found {}",
                                                shown(reader.source())));
    }
    const auto line = static_cast<std::uint32_t>(reader.line());
    const auto transaction = builder.begin(session_of(builder, session->text));
    // The reads of a step happen at once, so each comes before all others: they are added twice.
    for (int times = 0; times < 2; ++times) {
      add_members(forms, member(forms, 0, "reads"), Action::kRead, builder, transaction, line);
    }
    add_members(forms, member(forms, 0, "writes"), Action::kWrite, builder, transaction, line);
  }
  if (!reader.finish()) return at_line(reader.line(), reader.problem());
  return {};
}

}  // namespace causalcheck::foreign
