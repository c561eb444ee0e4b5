// dbcop's JSON: under "data" a list of sessions, each a list of transactions, each a list of
// events.
#include <fmt/format.h>

#include <optional>
#include <vector>

#include "harness/formats/foreign/forms.h"
#include "harness/formats/foreign/readers.h"
#include "harness/formats/foreign/reading.h"
#include "harness/formats/json/json_text.h"

namespace causalcheck::foreign {
namespace {

using keys::Action;
using keys::HistoryBuilder;

constexpr std::string_view kExpected =
    "expected an event like {\"Write\":{\"variable\":0,\"version\":1}} or [\"w\",0,1]";

class DbcopReader {
 public:
  DbcopReader(std::string_view text, Recording& recording)
      : reader_(text), builder_(recording.builder) {}

  Attempt<void> read() {
    bool found = reader_.comes('[');
    if (!found && reader_.enter()) {
      while (!found && reader_.next()) {
        found = reader_.forms().front().text == "data";
        if (!found) reader_.next();
      }
    }
    if (!found && !reader_.has_problem()) {
      return at_line(1, "expected a JSON object with a field \"data\", a list of sessions");
    }
    if (found) read_sessions();
    if (!reader_.has_problem() && !problem_.empty()) return at_line(reader_.line(), problem_);
    if (!reader_.finish()) return at_line(reader_.line(), reader_.problem());
    return {};
  }

 private:
  void read_sessions() {
    if (!reader_.enter()) {
      problem_ = "\"data\" must be a list of sessions";
      return;
    }
    for (std::uint64_t number = 0; reader_.enter(); ++number) {
      const keys::SessionIndex session = builder_.session(number);
      while (reader_.next()) {
        if (!read_transaction(session)) return;
      }
      if (reader_.has_problem()) return;
    }
    if (reader_.next()) problem_ = "a session must be a list of transactions";
  }

  bool read_transaction(keys::SessionIndex session) {
    const std::vector<Form>& forms = reader_.forms();
    const Form* const events = member(forms, 0, "events");
    if (events == nullptr || !events->is_list()) {
      problem_ = fmt::format("a transaction must be an object with a list \"events\", found {}",
                             shown(reader_.source()));
      return false;
    }
    const Form* committed = member(forms, 0, "committed");
    if (committed == nullptr) committed = member(forms, 0, "success");
    const HistoryBuilder::Transaction transaction = builder_.begin(session);
    if (committed != nullptr && committed->text == "false") {
      builder_.end(transaction, Outcome::kFail);
    }
    const auto line = static_cast<std::uint32_t>(reader_.line());
    const auto first = static_cast<std::size_t>(events - forms.data());
    for (std::size_t at = first + 1; at < events->next; at = forms[at].next) {
      if (!read_event(at, transaction, line)) {
        problem_ = kExpected;
        return false;
      }
    }
    return true;
  }

  bool read_event(std::size_t at, HistoryBuilder::Transaction transaction, std::uint32_t line) {
    const std::vector<Form>& forms = reader_.forms();
    const Form* variable = nullptr;
    const Form* version = nullptr;
    std::string_view kind;
    if (forms[at].is_list()) {  // ["w",0,1]
      if (forms[at].next != at + 4) return false;
      kind = forms[at + 1].text;
      variable = &forms[at + 2];
      version = &forms[at + 3];
    } else if (const Form* const write = member(forms, at, "write"); write != nullptr) {
      // As the first version of dbcop wrote it.
      const Form* const success = member(forms, at, "success");
      if (success != nullptr && success->text == "false") return true;
      kind = write->text == "true" ? "w" : "r";
      variable = member(forms, at, "variable");
      version = member(forms, at, "value");
    } else if (forms[at].kind == Form::Kind::kMap && forms[at].next > at + 2) {
      kind = forms[at + 1].text;
      variable = member(forms, at + 2, "variable");
      version = member(forms, at + 2, "version");
    }
    const bool writes = kind == "w" || kind == "Write";
    if (!writes && kind != "r" && kind != "Read") return false;
    if (variable == nullptr || !variable->is_atom() || version == nullptr) return false;
    if (!version->is_atom() && (writes || version->kind != Form::Kind::kNil)) return false;
    builder_.add(transaction,
                 {version->is_atom() ? value_of(builder_, version->text) : keys::kNoValue,
                  key_of(builder_, variable->text), writes ? Action::kWrite : Action::kRead},
                 {.line = line});
    return true;
  }

  FormReader reader_;
  HistoryBuilder& builder_;
  std::string problem_{};
};

}  // namespace

Attempt<void> read_dbcop(std::string_view text, Recording& recording) {
  return DbcopReader(text, recording).read();
}

}  // namespace causalcheck::foreign
