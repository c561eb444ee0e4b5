#include "harness/documents/files.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "harness/documents/file_marks.h"
#include "harness/documents/json_value.h"
#include "harness/files/text_input.h"
#include "harness/text/words.h"

namespace causalcheck::documents {
namespace {

constexpr std::uint64_t kSpanMsMax = 3650 * kDayMs;
constexpr std::uint64_t kChoiceMax = std::numeric_limits<std::uint32_t>::max();

using Names = std::vector<std::string>;

/// What a Step and an Event have in common, written.
template <class Deed>
JsonObject deed_json(const Deed& deed, const Names& replicas) {
  JsonObject json;
  json.text("do", name_of(deed.act));
  if (has_replica(deed.act)) json.text("replica", replicas[deed.replica]);
  if (deed.peer) json.text("with", replicas[*deed.peer]);
  if (places(deed.act)) json.number("at", deed.at);
  if (deed.refused) json.flag("refused", true);
  if (deed.act == Act::kWait) json.number("ms", deed.ms);
  if (reopens(deed.act) && deed.ms > 0) json.number("clock_back_ms", deed.ms);
  return json;
}

using Members = JsonMembers<JsonValue>;

/// What a Step and an Event have in common, read.
template <class Deed>
Deed deed_in(Members& json, Shape shape, const Names& replicas) {
  Deed deed;
  deed.act = json["do"].word<Act>();
  if (!fits(deed.act, shape)) json["do"].refuse("something that a " + name_of(shape) + " can do");
  if (has_replica(deed.act)) deed.replica = json["replica"].index_in(replicas);
  if (deed.act == Act::kSync && json["with"]) deed.peer = json["with"].index_in(replicas);
  if (deed.peer == deed.replica) json["with"].refuse("another replica");
  if (places(deed.act)) deed.at = json["at"].number(0, kChoiceMax);
  if (deed.act == adding_to(shape)) deed.refused = json["refused"].flag();
  if (deed.act == Act::kWait) deed.ms = json["ms"].number(0, kSpanMsMax);
  if (reopens(deed.act) && json["clock_back_ms"]) {
    deed.ms = json["clock_back_ms"].number(0, kSpanMsMax);
  }
  return deed;
}

bool has_which(Act act) { return is_write(act) && act != Act::kInsert; }

std::string shows_json(const Event& event, const History& history) {
  JsonObject shows;
  for (const Shown& shown : event.shows) {
    JsonObject map;
    Names keys;
    for (const Entry& entry : shown.view) {
      map.text(entry.key, entry.value);
      keys.push_back(entry.key);
    }
    const std::string& name = history.replicas[shown.replica];
    history.shape == Shape::kMap ? shows.json(name, map.str()) : shows.texts(name, keys);
  }
  return shows.str();
}

/// Takes the lines of a history one by one.
class HistoryLines {
 public:
  void take(const JsonValue& line) {
    Members json(line);
    if (history.replicas.empty()) {
      take_header(json);
    } else if (!history.events.empty() && history.events.back().act == Act::kQuiet) {
      line.refuse("the end of the file after \"quiet\"");
    } else {
      take_event(json);
    }
    json.expect_no_more();
  }

  History history{};

 private:
  void take_header(Members& json) {
    static_cast<void>(json[kHistoryMark].number(1, 1));
    history.shape = json["document"].word<Shape>();
    history.promises = {json["claims"].words<Guarantee>(), json["loses_messages"].flag()};
    Names& names = history.replicas;
    for (const JsonValue& name : json["replicas"].list(kReplicasMax)) {
      if (std::count(names.begin(), names.end(), name.text()) > 0) name.refuse("a new name");
      names.push_back(name.text());
    }
    if (names.size() < 2) json["replicas"].refuse("a list of two names or more");
    views_.resize(names.size());
  }

  void take_event(Members& json) {
    auto event = deed_in<Event>(json, history.shape, history.replicas);
    if (is_write(event.act)) event.entry.key = json["key"].text();
    if (event.act == Act::kPut) event.entry.value = json["value"].text();
    if (event.act == Act::kSync) event.partly = json["partly"].flag();
    if (is_write(event.act)) expect_possible(event, json);
    Names viewers;
    for (const std::size_t replica : viewers_of(event, views_.size())) {
      viewers.push_back(history.replicas[replica]);
      views_[replica] = json["shows"][viewers.back()].view(history.shape);
      event.shows.push_back({replica, views_[replica]});
      for (const Entry& entry : views_[replica]) keys_.insert(entry.key);
    }
    if (keys_.size() > kKeysMax)
      json["shows"].refuse("within the " + counted(kKeysMax, "key") + " of a history");
    if (!viewers.empty()) json["shows"].expect_only(viewers);
    history.events.push_back(std::move(event));
  }

  void expect_possible(const Event& write, Members& json) {
    const View& view = views_[write.replica];
    const auto copies = std::count_if(
        view.begin(), view.end(), [&](const Entry& entry) { return entry.key == write.entry.key; });
    if (write.act == Act::kInsert && !items_.insert(write.entry.key).second) {
      json["key"].refuse("an item that was never inserted before");
    }
    if ((write.act == Act::kMove || write.act == Act::kDelete) && copies != 1) {
      json["key"].refuse("something that the replica showed, and only once");
    }
    if (write.at + (write.act == Act::kMove ? 1 : 0) > view.size()) {
      json["at"].refuse("an index in the list that the replica showed");
    }
  }

  std::vector<View> views_{};
  std::set<std::string> items_{};
  std::set<std::string> keys_{};
};

Step step_in(const JsonValue& object, const Plan& plan) {
  Members json(object);
  auto step = deed_in<Step>(json, plan.shape, replica_names(plan.replicas));
  if (step.act == Act::kQuiet) json["do"].refuse("a step: every run ends with a full sync anyway");
  if (has_which(step.act)) step.which = json["which"].number(0, kChoiceMax);
  if (step.act == Act::kSync && json["partly"]) {
    step.partly = static_cast<std::uint32_t>(json["partly"].number(0, kChoiceMax));
  }
  json.expect_no_more();
  return step;
}

bool is_blank(std::string_view line) { return line.find_first_not_of(" \t") == line.npos; }

}  // namespace

std::string history_text(const History& history) {
  JsonObject header;
  header.number(kHistoryMark, 1).text("document", name_of(history.shape));
  header.texts("replicas", history.replicas).texts("claims", names_in(history.promises.claims));
  std::string text = header.flag("loses_messages", history.promises.loses_messages).str() + '\n';
  for (const Event& event : history.events) {
    JsonObject line = deed_json(event, history.replicas);
    if (is_write(event.act)) line.text("key", event.entry.key);
    if (event.act == Act::kPut) line.text("value", event.entry.value);
    if (event.partly) line.flag("partly", true);
    if (!event.shows.empty()) line.json("shows", shows_json(event, history));
    text += line.str() + '\n';
  }
  return text;
}

std::string plan_text(const Plan& plan) {
  JsonObject json;
  json.number(kPlanMark, 1).text("engine", plan.engine).number("seed", plan.seed);
  json.text("document", name_of(plan.shape)).number("replicas", plan.replicas);
  if (plan.claims) json.texts("claims", names_in(*plan.claims));
  if (!plan.environment.empty()) {
    JsonObject variables;
    for (const auto& [name, value] : plan.environment) variables.text(name, value);
    json.json("environment", variables.str());
  }
  Names steps;
  for (const Step& step : plan.steps) {
    JsonObject line = deed_json(step, replica_names(plan.replicas));
    if (has_which(step.act)) line.number("which", step.which);
    if (step.partly) line.number("partly", *step.partly);
    steps.push_back("\n  " + line.str());
  }
  return json.json("steps", json_list(steps)).str() + '\n';
}

Attempt<History> load_history(const std::string& path) {
  Attempt<TextInput> input = TextInput::open(path);
  if (!input) return input.error();
  HistoryLines lines;
  while (true) {
    const auto line = input->next();
    if (!line) return line.error();
    if (!*line) break;
    if (is_blank(**line)) continue;
    if (lines.history.events.size() == kEventsMax) {
      return input->refusal("a history of a document has at most " + counted(kEventsMax, "event"));
    }
    const Attempt<void> read = read_json(**line, [&](const JsonValue& json) { lines.take(json); });
    if (read) continue;
    constexpr std::string_view kOnlyLine = "line 1, ";  // as the parser counts
    const std::string why = read.error().text;
    return input->refusal(why.substr(why.starts_with(kOnlyLine) ? kOnlyLine.size() : 0));
  }
  if (lines.history.replicas.empty()) return input->refusal_of_file("it is empty");
  return std::move(lines.history);
}

Attempt<Plan> load_plan(const std::string& path) {
  const Attempt<std::string> text = read_text(path);
  if (!text) return text.error();
  Attempt<Plan> plan = parse_plan(*text);
  return plan ? plan : Refusal::because(path + ": " + plan.error().text);
}

Attempt<Plan> parse_plan(std::string_view text) {
  if (text.size() > kPlanBytesMax) return Refusal::because("a plan has at most 1 MiB");
  Plan plan;
  const Attempt<void> read = read_json(text, [&](const JsonValue& object) {
    Members json(object);
    static_cast<void>(json[kPlanMark].number(1, 1));
    // An entry of a corpus has these two.
    static_cast<void>(json["class"]);
    static_cast<void>(json["sentence"]);
    json["environment"].read(plan.environment);
    plan.engine = json["engine"].text();
    if (json["seed"]) plan.seed = json["seed"].number(0, std::numeric_limits<std::uint64_t>::max());
    plan.shape = json["document"].word<Shape>();
    plan.replicas = json["replicas"].number(2, kReplicasMax);
    if (json["claims"]) plan.claims = json["claims"].words<Guarantee>();
    for (const JsonValue& step : json["steps"].list(kStepsMax)) {
      plan.steps.push_back(step_in(step, plan));
    }
    json.expect_no_more();
  });
  if (!read) return read.error();
  return plan;
}

}  // namespace causalcheck::documents
