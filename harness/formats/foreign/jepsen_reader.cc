// Jepsen's histories: `{:type :ok, :f :txn, :process 0, :value [[:r 1 [2 3]] [:append 1 4]]}`, one
// map a line or all in one list, as EDN or as JSON.
#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <vector>

#include "harness/formats/foreign/forms.h"
#include "harness/formats/foreign/jepsen_history.h"
#include "harness/formats/foreign/readers.h"
#include "harness/formats/foreign/reading.h"
#include "harness/formats/json/json_text.h"

namespace causalcheck::foreign {
namespace {

const std::vector<Form> kNil{{Form::Kind::kNil, 1, {}}};

/// Where an operation stands in the text, and the place that it says it has in the history.
struct Place {
  std::uint64_t index = 0;
  std::size_t line = 0;
  std::string_view source{};
};

class JepsenReader {
 public:
  JepsenReader(std::string_view text, Recording& recording)
      : text_(text), rules_{.has_lists = text.contains("append")}, recording_(recording) {}

  Attempt<void> read() {
    JepsenHistory history(recording_, rules_);
    FormReader reader(text_);
    if (reader.comes('[') || reader.comes('(')) reader.enter();
    std::uint64_t last = 0;
    for (bool is_first = true; reader.next(); is_first = false) {
      if (is_first && member(reader.forms(), 0, "ClientId") != nullptr) {
        recording_.other_model =
            "this is a report of etcd's robustness tests (ClientId, Input, Call), which is not "
            "read here; those tests judge it with Porcupine";
        return {};
      }
      const std::uint64_t index = index_of(reader.forms(), last);
      if (index < last) return read_in_order();
      last = index;
      if (!add(history, reader.forms(), reader.line())) return refusal(history, reader.line());
    }
    return ended(reader, history);
  }

 private:
  static std::uint64_t index_of(const std::vector<Form>& forms, std::uint64_t otherwise) {
    const Form* const index = member(forms, 0, "index");
    return index == nullptr ? otherwise : whole_number(index->text).value_or(otherwise);
  }

  /// Reads a file whose lines are not in the order of their :index.
  Attempt<void> read_in_order() {
    std::vector<Place> places;
    FormReader all(text_);
    if (all.comes('[') || all.comes('(')) all.enter();
    while (all.next()) {
      const std::uint64_t before = places.empty() ? 0 : places.back().index;
      places.push_back({index_of(all.forms(), before), all.line(), all.source()});
    }
    std::stable_sort(places.begin(), places.end(),
                     [](const Place& a, const Place& b) { return a.index < b.index; });
    recording_ = Recording();
    JepsenHistory history(recording_, rules_);
    for (const Place& place : places) {
      FormReader reader(place.source);
      reader.next();
      if (!add(history, reader.forms(), place.line)) return refusal(history, place.line);
    }
    return ended(all, history);
  }

  static bool add(JepsenHistory& history, const std::vector<Form>& forms, std::size_t number) {
    JepsenLine line{.number = number, .forms = &kNil};
    if (forms.front().kind == Form::Kind::kMap) {
      for (std::size_t at = 1, next = 0; at < forms.front().next; at = next) {
        const std::string_view name = forms[at].text;
        const std::size_t place = forms[at].next;
        const Form& value = forms[place];
        next = value.next;
        if (name == "type") line.type = value.text;
        if (name == "process") line.process = value.text;
        if (name == "f") line.function = value.text;
        if (name == "key") line.key = value.text;
        if (name == "error") line.has_error = value.kind != Form::Kind::kNil;
        if (name == "value") {
          line.forms = &forms;
          line.value = place;
        }
      }
    }
    return history.add(line);
  }

  Attempt<void> refusal(const JepsenHistory& history, std::size_t line) const {
    if (!recording_.other_model.empty()) return {};
    return at_line(line, history.problem());
  }

  static Attempt<void> ended(FormReader& reader, JepsenHistory& history) {
    if (!reader.finish()) return at_line(reader.line(), reader.problem());
    history.finish();
    return {};
  }

  std::string_view text_;
  JepsenHistory::Rules rules_;
  Recording& recording_;
};

}  // namespace

Attempt<void> read_jepsen(std::string_view text, Recording& recording) {
  return JepsenReader(text, recording).read();
}

Attempt<void> read_jepsen_log(std::string_view text, Recording& recording) {
  JepsenHistory history(recording, {.fails_tell = true, .has_lists = text.contains("append")});
  Lines lines(text);
  while (lines.next()) {
    const std::string_view line = lines.line();
    const std::size_t type = jepsen_type_in(line);
    if (type == std::string_view::npos) continue;  // the log tells of other things, too
    const std::string_view before = line.substr(0, line.find_last_not_of(" \t", type - 1) + 1);
    FormReader reader(line.substr(type));
    JepsenLine operation{.number = lines.number(), .forms = &kNil};
    operation.process = before.substr(before.find_last_of(" \t") + 1);
    // The nemesis is no client, and a map that a log prints is no operation.
    if (operation.process.starts_with(':') || operation.process.starts_with('{') ||
        operation.process == "nemesis")
      continue;
    operation.is_bare = operation.process.size() == before.size();
    if (reader.next()) operation.type = reader.forms().front().text;
    if (reader.next()) operation.function = reader.forms().front().text;
    std::vector<Form> value;
    if (reader.next()) value = reader.forms();
    if (!value.empty()) operation.forms = &value;
    operation.has_error = !reader.at_end();
    if (reader.has_problem()) return at_line(lines.number(), reader.problem());
    if (history.add(operation)) continue;
    if (history.problem().empty()) return {};
    return at_line(lines.number(), history.problem());
  }
  history.finish();
  return {};
}

std::size_t jepsen_type_in(std::string_view line) {
  for (std::size_t at = line.find(':'); at != std::string_view::npos; at = line.find(':', at + 1)) {
    const std::string_view word = line.substr(at, line.find_first_of(" \t", at) - at);
    const bool begins = at > 0 && (line[at - 1] == ' ' || line[at - 1] == '\t');
    if (begins && (word == ":invoke" || word == ":ok" || word == ":fail" || word == ":info")) {
      return at;
    }
  }
  return std::string_view::npos;
}

}  // namespace causalcheck::foreign
