#include "harness/formats/foreign/jepsen_history.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <utility>

#include "harness/formats/foreign/reading.h"
#include "harness/formats/json/json_text.h"

namespace causalcheck::foreign {
namespace {

using keys::Action;
using keys::KeyIndex;
using keys::Value;

/// The key of a history that has a single register and does not name it.
constexpr std::string_view kOnlyKey = "register";

std::optional<Action> action_of(std::string_view function) {
  constexpr std::array<std::pair<std::string_view, Action>, 11> kActions{{
      {"r", Action::kRead},
      {"read", Action::kRead},
      {"get", Action::kRead},
      {"read-init", Action::kRead},
      {"w", Action::kWrite},
      {"write", Action::kWrite},
      {"put", Action::kWrite},
      {"append", Action::kWrite},
      {"d", Action::kDelete},
      {"del", Action::kDelete},
      {"delete", Action::kDelete},
  }};
  for (const auto& [name, action] : kActions) {
    if (name == function) return action;
  }
  return std::nullopt;
}

/// Other things that Jepsen tests, by a function that only they have.
struct Model {
  std::string_view function{};
  std::string_view what{};
  std::string_view judge{};
};
constexpr std::array<Model, 17> kOtherModels{{
    {"add", "a set or a counter", "elle-cli --model set-full, or counter"},
    {"incr", "a counter", "elle-cli --model counter"},
    {"broadcast", "Maelstrom's broadcast workload", "Maelstrom's own checker"},
    {"echo", "Maelstrom's echo workload", "Maelstrom's own checker"},
    {"transfer", "bank accounts", "elle-cli --model bank"},
    {"enqueue", "a queue", "Jepsen's checker total-queue"},
    {"dequeue", "a queue", "Jepsen's checker total-queue"},
    {"drain", "a queue", "Jepsen's checker total-queue"},
    {"acquire", "a lock", "elle-cli --model mutex"},
    {"release", "a lock", "elle-cli --model mutex"},
    {"send", "a log of messages (the kafka workload)", "the checker of jepsen.tests.kafka"},
    {"poll", "a log of messages (the kafka workload)", "the checker of jepsen.tests.kafka"},
    {"assign", "a log of messages (the kafka workload)", "the checker of jepsen.tests.kafka"},
    {"subscribe", "a log of messages (the kafka workload)", "the checker of jepsen.tests.kafka"},
    {"debug-topic-partitions", "a log of messages (the kafka workload)",
     "the checker of jepsen.tests.kafka"},
    {"generate", "unique ids", "Jepsen's checker unique-ids"},
    {"insert", "rows that are inserted", "elle-cli --model comments, or sequential"},
}};

/// What a history with this function is, and who judges it; empty if that is not known.
std::string other_model_of(std::string_view function) {
  for (const Model& model : kOtherModels) {
    if (model.function != function) continue;
    return fmt::format(
        "this is a history of {}, not of keys that are read and written; {} checks it", model.what,
        model.judge);
  }
  return {};
}

/// Whether the value at `at` is a list of reads and writes: [[:r 1 nil] [:append 2 3]].
bool is_transaction(const std::vector<Form>& forms, std::size_t at) {
  if (!forms[at].is_list() || forms[at].next == at + 1) return false;
  const std::size_t first = at + 1;
  return forms[first].is_list() && forms[first].next > first + 1 && forms[first + 1].is_atom() &&
         action_of(forms[first + 1].text).has_value();
}

/// Whether `word` can name a function.
bool is_name(std::string_view word) {
  return !word.empty() && word.front() >= 'a' && word.front() <= 'z';
}

/// Whether the value at `at` is a list of two; the second is then at seconds_place().
bool is_pair(const std::vector<Form>& forms, std::size_t at) {
  if (!forms[at].is_list() || forms[at].next == at + 1) return false;
  const std::size_t second = forms[at + 1].next;
  return second < forms[at].next && forms[second].next == forms[at].next;
}
std::size_t second_of(const std::vector<Form>& forms, std::size_t pair) {
  return forms[pair + 1].next;
}

}  // namespace

bool JepsenHistory::fail(std::string problem) {
  problem_ = std::move(problem);
  return false;
}

JepsenHistory::Process& JepsenHistory::process_of(std::string_view name) {
  // Operations without a process are nobody's: each is of a client of its own.
  const keys::SessionIndex session =
      name.empty() ? recording_.builder.session(fmt::format("?{}", nameless_ + 1))
                   : session_of(recording_.builder, name);
  if (processes_.size() <= session) processes_.resize(session + 1);
  processes_[session].session = session;
  return processes_[session];
}

bool JepsenHistory::add(const JepsenLine& line) {
  ++position_;
  if (line.process == "nemesis") return true;
  const bool calls = line.type == "invoke";
  const bool ok = line.type == "ok";
  const bool failed = line.type == "fail";
  if (line.type.empty()) {
    return fail(
        "expected an operation, like {:type :ok, :process 0, :f :read, :value 1}; found a map "
        "without :type");
  }
  if (!calls && !ok && !failed && line.type != "info") {
    return fail(fmt::format("the :type of an operation is invoke, ok, fail or info, found {}",
                            shown(line.type)));
  }
  if (!suspected_.empty()) {
    recording_.other_model = other_model_of(line.function);
    return recording_.other_model.empty();
  }
  Process& process = process_of(line.process);
  const bool found_other = failed && rules_.fails_tell && !line.is_bare && line.function == "cas" &&
                           !line.has_error && is_pair(*line.forms, line.value);
  // What did not succeed may show an error in place of its value.
  const bool shows_value = calls || ok || found_other || process.called == 0;
  if (shows_value && !understand(line)) return false;
  if (!suspected_.empty()) return true;
  if (calls) return call(process, line);
  process.line = static_cast<std::uint32_t>(line.number);
  if (line.process.empty()) ++nameless_;
  if (found_other) {
    steps_.resize(1);
    steps_.front().operation.action = Action::kReadOther;
    write_down(process, steps_, Outcome::kOk, position_);
  } else if (ok) {
    // A write that came back without its value wrote the one with which it was called.
    const bool as_called = (*line.forms)[line.value].kind == Form::Kind::kNil;
    write_down(process, as_called && !process.writes.empty() ? process.writes : steps_,
               Outcome::kOk, position_);
  } else {
    write_down(process, process.called != 0 ? process.writes : steps_,
               failed ? Outcome::kFail : Outcome::kInfo, failed ? position_ : kNever);
  }
  process.called = 0;
  process.writes.clear();
  return true;
}

bool JepsenHistory::call(Process& process, const JepsenLine& line) {
  if (process.called != 0) {
    if (line.process.empty()) {
      return fail("two operations overlap and have no :process, so they cannot be told apart");
    }
    write_down(process, process.writes, Outcome::kInfo, kNever);
  }
  process.called = position_;
  process.line = static_cast<std::uint32_t>(line.number);
  process.writes.clear();
  std::copy_if(steps_.begin(), steps_.end(), std::back_inserter(process.writes),
               [](const Step& step) { return !step.operation.is_read(); });
  return true;
}

void JepsenHistory::finish() {
  for (Process& process : processes_) {
    if (process.called != 0) write_down(process, process.writes, Outcome::kInfo, kNever);
    process.called = 0;
  }
  if (!suspected_.empty()) {
    recording_.other_model = suspected_;
  } else if (reads_transactions_ && !has_writes_) {
    recording_.other_model =
        "this is the history of a long-fork test without its writes; elle-cli --model long-fork "
        "checks it";
  }
}

void JepsenHistory::write_down(Process& process, const std::vector<Step>& steps, Outcome outcome,
                               Position ended) {
  if (steps.empty()) return;
  keys::HistoryBuilder& builder = recording_.builder;
  const auto transaction = builder.begin(process.session);
  builder.end(transaction, outcome);
  for (const Step& step : steps) {
    const keys::Details details{
        .expected = step.expected, .line = process.line, .appends = step.appends};
    has_writes_ = has_writes_ || !step.operation.is_read();
    if (step.is_list) {
      const std::span<const Value> all(elements_);
      builder.add_list(transaction, step.operation.key,
                       all.subspan(step.begin, step.end - step.begin), details);
    } else {
      builder.add(transaction, step.operation, details);
    }
  }
  if (process.called != 0) builder.time(transaction, process.called, ended);
}

bool JepsenHistory::understand(const JepsenLine& line) {
  steps_.clear();
  elements_.clear();
  const std::vector<Form>& forms = *line.forms;
  if (is_transaction(forms, line.value)) {
    reads_transactions_ = reads_transactions_ || line.function == "read";
    return understand_transaction(forms, line.value);
  }
  if (is_pair(forms, line.value) && forms[line.value + 1].is_atom() &&
      is_transaction(forms, second_of(forms, line.value))) {
    // One of many independent tests: [name transaction].
    return understand_transaction(forms, second_of(forms, line.value), forms[line.value + 1].text);
  }
  if (line.function.empty() || line.function == "txn") {
    const Form& value = forms[line.value];
    const bool has_steps =
        value.is_list() && value.next > line.value + 2 && forms[line.value + 1].is_list();
    const std::string_view step = has_steps ? forms[line.value + 2].text : std::string_view();
    if (is_name(step)) return understand_unknown(step);
    const bool is_empty =
        value.kind == Form::Kind::kNil || (value.is_list() && value.next == line.value + 1);
    return is_empty || fail(fmt::format("expected a transaction like [[:r 1 nil] [:append 2 3]], "
                                        "found {}",
                                        shown(text_of(forms, line.value))));
  }
  return understand_single(line);
}

bool JepsenHistory::understand_transaction(const std::vector<Form>& forms, std::size_t at,
                                           std::string_view group) {
  recording_.has_transactions = true;
  for (std::size_t step = at + 1; step < forms[at].next; step = forms[step].next) {
    const std::size_t key = step + 2;
    const auto action = forms[step].is_list() && forms[step].next > key
                            ? action_of(forms[step + 1].text)
                            : std::nullopt;
    if (!action && forms[step].is_list() && forms[step].next > key &&
        is_name(forms[step + 1].text) && !action_of(forms[step + 1].text)) {
      return understand_unknown(forms[step + 1].text);
    }
    const std::size_t value = action ? forms[key].next : 0;
    const bool has_value = action && value < forms[step].next;
    if (!action || (!has_value && *action != Action::kDelete)) {
      return fail(
          fmt::format("expected a step like [:r 1 nil], [:w 1 2] or [:append 1 2], found {}",
                      shown(text_of(forms, step))));
    }
    const KeyIndex index = key_of(
        recording_.builder,
        group.empty() ? text_of(forms, key) : fmt::format("{}/{}", group, text_of(forms, key)));
    if (*action == Action::kRead && rules_.has_lists && forms[value].is_list()) {
      add_list(index, forms, value);
    } else {
      add_step(*action, index,
               *action == Action::kDelete ? keys::kNoValue : value_at(forms, value));
      steps_.back().appends = forms[step + 1].text == "append";
    }
  }
  return true;
}

bool JepsenHistory::understand_single(const JepsenLine& line) {
  const std::vector<Form>& forms = *line.forms;
  const bool compares = line.function == "cas";
  const auto action = compares ? Action::kWrite : action_of(line.function);
  if (!action) return understand_unknown(line.function);
  recording_.has_compare_and_set = recording_.has_compare_and_set || compares;
  std::size_t value = line.value;
  KeyIndex key = 0;
  if (!line.key.empty()) {
    key = key_of(recording_.builder, line.key);
  } else if (is_pair(forms, value) && (!compares || is_pair(forms, second_of(forms, value)))) {
    // One register of many: [key value].
    key = key_of(recording_.builder, text_of(forms, value + 1));
    value = second_of(forms, value);
  } else {
    key = recording_.builder.key(kOnlyKey);
  }
  if (compares) return understand_set(forms, value, key);
  const Form::Kind kind = forms[value].kind;
  if (kind == Form::Kind::kMap) return suspect(other_model_of("transfer"));  // all accounts at once
  if (kind == Form::Kind::kSet || (kind == Form::Kind::kList && *action == Action::kRead)) {
    return suspect(other_model_of("add"));  // all elements at once
  }
  if (!line.key.empty() && kind == Form::Kind::kText && forms[value].text.empty()) {
    // A key that is not there reads as the empty text, and to append that changes nothing.
    if (line.function != "append") add_step(*action, key, keys::kNoValue);
    return true;
  }
  if (!line.key.empty() && rules_.has_lists && *action != Action::kDelete)
    return understand_text(line, key);
  add_step(*action, key, *action == Action::kDelete ? keys::kNoValue : value_at(forms, value));
  return true;
}

/// A compare-and-set [old new] reads the old value and writes the new one.
bool JepsenHistory::understand_set(const std::vector<Form>& forms, std::size_t pair, KeyIndex key) {
  if (forms[pair].kind == Form::Kind::kNil) return true;
  if (!is_pair(forms, pair)) {
    return fail(fmt::format("expected the old and the new value of a :cas, [1 2], found {}",
                            shown(text_of(forms, pair))));
  }
  add_step(Action::kRead, key, value_at(forms, pair + 1));
  add_step(Action::kWrite, key, value_at(forms, second_of(forms, pair)));
  steps_.back().expected = steps_.front().operation.value;
  return true;
}

/// A text to which clients append: what a read shows is the list of what they appended.
bool JepsenHistory::understand_text(const JepsenLine& line, KeyIndex key) {
  const Form& value = (*line.forms)[line.value];
  if (texts_.size() <= key) texts_.resize(key + 1);
  AppendedTexts& texts = texts_[key];
  if (*action_of(line.function) != Action::kRead) {
    const Value piece = value_at(*line.forms, line.value);
    texts.add(value.text, piece);
    add_step(Action::kWrite, key, piece);
    steps_.back().appends = line.function == "append";
    return true;
  }
  if (value.text.empty()) {
    add_step(Action::kRead, key, keys::kNoValue);
    return true;
  }
  const AppendedTexts::Split& split = texts.split(value.text);
  if (split.ways == AppendedTexts::Ways::kSeveral) {
    return fail(fmt::format("what was appended to make {} can be told in more than one way",
                            shown(value.text)));
  }
  if (split.ways == AppendedTexts::Ways::kNone) {
    add_step(Action::kRead, key, value_at(*line.forms, line.value));
    return true;
  }
  const auto begin = static_cast<std::uint32_t>(elements_.size());
  elements_.insert(elements_.end(), split.pieces.begin(), split.pieces.end());
  steps_.push_back({{split.pieces.back(), key, Action::kRead},
                    keys::kUnconditional,
                    true,
                    begin,
                    static_cast<std::uint32_t>(elements_.size())});
  return true;
}

bool JepsenHistory::understand_unknown(std::string_view function) {
  recording_.other_model = other_model_of(function);
  if (!recording_.other_model.empty()) return false;
  return suspect(fmt::format(
      "this is a history of a workload with the operation {}, which is not checked here; the "
      "operations that are: txn, read, write, cas, get, put, append and delete",
      shown(function)));
}

bool JepsenHistory::suspect(std::string description) {
  suspected_ = std::move(description);
  return true;
}

void JepsenHistory::add_list(KeyIndex key, const std::vector<Form>& forms, std::size_t list) {
  const auto begin = static_cast<std::uint32_t>(elements_.size());
  for (std::size_t at = list + 1; at < forms[list].next; at = forms[at].next) {
    elements_.push_back(value_at(forms, at));
  }
  const auto end = static_cast<std::uint32_t>(elements_.size());
  const Value last = begin == end ? keys::kNoValue : elements_.back();
  steps_.push_back({{last, key, Action::kRead}, keys::kUnconditional, true, begin, end});
}

Value JepsenHistory::value_at(const std::vector<Form>& forms, std::size_t at) {
  return value_of(recording_.builder, forms, at);
}

}  // namespace causalcheck::foreign
