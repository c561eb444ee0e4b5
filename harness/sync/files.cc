#include "harness/sync/files.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "checker/documents/edits.h"
#include "harness/support/files/text_input.h"
#include "harness/support/text/words.h"
#include "harness/sync/file_marks.h"
#include "harness/sync/json_value.h"

namespace causalcheck::documents {
namespace {

constexpr std::uint64_t kSpanMsMax = 3650 * kDayMs;
constexpr std::uint64_t kChoiceMax = std::numeric_limits<std::uint32_t>::max();
constexpr std::int64_t kIncrementMax = 1'000'000;

using Names = std::vector<std::string>;

/// What a Step and an Event have in common, written.
template <class Deed>
JsonObject deed_json(const Deed& deed, const Names& replicas) {
  JsonObject json;
  json.text("do", name_of(deed.act));
  if (has_replica(deed.act)) json.text("replica", replicas[deed.replica]);
  if (deed.peer) json.text("with", replicas[*deed.peer]);
  if (!deed.path.empty()) json.texts("in", deed.path);
  if (places(deed.act)) json.number("at", deed.at);
  if (deed.act == Act::kIncrement) json.json("by", std::to_string(deed.by));
  if (deed.more) json.flag("more", true);
  if (receives_all(deed.act)) json.text("via", name_of(deed.via));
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
  if (shape != Shape::kNested) {
    if (!fits(deed.act, shape)) json["do"].refuse("something that a " + name_of(shape) + " can do");
  } else if (deed.act == Act::kAdd || deed.act == Act::kMove || deed.act == Act::kEdit) {
    json["do"].refuse("something that a nested document can do");
  } else if (is_write(deed.act) && json["in"]) {
    for (const JsonValue& key : json["in"].list(kPathKeysMax)) deed.path.push_back(key.text());
  }
  if (has_replica(deed.act)) deed.replica = json["replica"].index_in(replicas);
  if ((deed.act == Act::kSync || receives_all(deed.act)) && json["with"]) {
    deed.peer = json["with"].index_in(replicas);
  }
  if (receives_all(deed.act) && json["via"]) deed.via = json["via"].word<Route>();
  if (deed.act == Act::kIncrement)
    deed.by = json["by"].signed_number(-kIncrementMax, kIncrementMax);
  if (deed.peer == deed.replica) json["with"].refuse("another replica");
  if (places(deed.act)) deed.at = json["at"].number(0, kChoiceMax);
  if (deed.act == adding_to(shape) && shape <= Shape::kMap) deed.refused = json["refused"].flag();
  if (is_write(deed.act) && !deed.refused) deed.more = json["more"].flag();
  if (deed.act == Act::kWait) deed.ms = json["ms"].number(0, kSpanMsMax);
  if (reopens(deed.act) && json["clock_back_ms"]) {
    deed.ms = json["clock_back_ms"].number(0, kSpanMsMax);
  }
  return deed;
}

bool has_which(Act act) { return is_write(act) && act != Act::kInsert && act != Act::kIncrement; }

bool has_key(Act act) { return is_write(act) && act != Act::kIncrement; }

std::optional<Shape> container_made(Members& json, Act act, Shape document) {
  const bool can_make = document == Shape::kNested && (act == Act::kPut || act == Act::kInsert);
  if (!can_make || !json["makes"]) return std::nullopt;
  const auto shape = json["makes"].word<Shape>();
  if (act == Act::kInsert && shape != Shape::kMap) json["makes"].refuse("map, in a list");
  if (!can_nest(shape)) json["makes"].refuse("one of list, map, text, counter");
  return shape;
}

void add_views(JsonObject& line, const Event& event, const History& history) {
  JsonObject shows;
  std::optional<JsonObject> by_events;
  std::optional<JsonObject> published;
  for (const Shown& shown : event.shows) {
    const std::string& name = history.replicas[shown.replica];
    shows.json(name, view_json(shown.view, history.shape));
    Names views;
    for (const View& view : shown.published) views.push_back(view_json(view, history.shape));
    if (!views.empty()) (published ? *published : published.emplace()).json(name, json_list(views));
    if (!shown.by_events) continue;
    if (!by_events) by_events.emplace();
    by_events->json(name, view_json(*shown.by_events, history.shape));
  }
  if (!event.shows.empty()) line.json("shows", shows.str());
  if (by_events) line.json("by_events", by_events->str());
  if (published) line.json("published", published->str());
}

/// Takes the lines of a history one by one.
class HistoryLines {
 public:
  void take(const JsonValue& line) {
    Members json(line);
    if (history.replicas.empty()) {
      take_header(json);
    } else if (quiet_ && !(json["do"] && may_follow_quiet(json["do"].word<Act>()))) {
      line.refuse("the end of the file after \"quiet\", or a restart, resend or replace");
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
    if (has_key(event.act)) event.entry.key = json["key"].text();
    event.entry.container = container_made(json, event.act, history.shape);
    if (event.act == Act::kPut && !event.entry.container) event.entry.value = json["value"].text();
    if (event.act == Act::kSync) event.partly = json["partly"].flag();
    if ((event.act == Act::kSync || (reopens(event.act) && !quiet_)) && json["part"])
      event.part = json["part"].word<Part>();
    if (is_write(event.act) && !event.refused) event.during_sync = json["during_sync"].flag();
    if (event.during_sync) event.failed = json["failed"].flag();
    if (receives_all(event.act) && !quiet_)
      json["do"].refuse("something that may precede \"quiet\"");
    if (!history.events.empty() && history.events.back().more &&
        (!is_write(event.act) || event.replica != history.events.back().replica)) {
      json["do"].refuse("a write of the same replica, because the line before has \"more\"");
    }
    if (is_write(event.act)) take_write(event, json);
    if (++weight_ > kEventsMax) {
      json["do"].refuse("within " + counted(kEventsMax, "event") + ", counting each character");
    }
    quiet_ = quiet_ || event.act == Act::kQuiet;
    take_views(event, json);
    history.events.push_back(std::move(event));
  }

  void take_views(Event& event, Members& json) {
    Names viewers;
    for (const std::size_t replica : viewers_of(event, views_.size())) {
      const std::string& name = viewers.emplace_back(history.replicas[replica]);
      views_[replica] = json["shows"][name].view(history.shape);
      Shown& shown = event.shows.emplace_back(Shown{replica, views_[replica]});
      if (json["by_events"] && json["by_events"][name]) {
        shown.by_events = json["by_events"][name].view(history.shape);
      }
      count_keys(shown.view, history.shape);
      if (event.act != Act::kSync || !json["published"] || !json["published"][name]) continue;
      for (const JsonValue& view : json["published"][name].list(kPublishedMax))
        count_keys(shown.published.emplace_back(view.view(history.shape)), history.shape);
    }
    if (keys_.size() > kKeysMax)
      json["shows"].refuse("within the " + counted(kKeysMax, "key") + " of a history");
    if (viewers.empty()) return;
    json["shows"].expect_only(viewers);
    if (json["by_events"]) json["by_events"].expect_only(viewers);
    if (event.act == Act::kSync && json["published"]) json["published"].expect_only(viewers);
  }

  void count_keys(const View& view, Shape shape) {
    if (shape == Shape::kCounter || shape == Shape::kCustom) return;
    for (const Entry& entry : view) {
      keys_.insert(entry.key);
      if (entry.container) count_keys(entry.inside, *entry.container);
    }
  }

  void take_write(const Event& write, Members& json) {
    const auto container = container_at(views_[write.replica], history.shape, write.path);
    if (!container) return json["in"].refuse("the keys of a container that the replica showed");
    if (!fits(write.act, container->shape)) {
      return json["do"].refuse("something that a " + name_of(container->shape) + " can do");
    }
    View entries{write.entry};
    if (container->shape == Shape::kText) {
      if (write.entry.container) json["makes"].refuse("left out in a text");
      entries = text_view(std::string_view(write.entry.key).substr(0, 4 * (kEventsMax + 1)));
      if (entries.empty()) return json["key"].refuse("one character or more");
      weight_ += entries.size() - 1;
    }
    const bool names_a_text = write.entry.key.starts_with(kTextKeyPrefix);
    if (history.shape == Shape::kNested && write.act == Act::kPut &&
        names_a_text != (write.entry.container == Shape::kText)) {
      json["key"].refuse("one that begins with \"text\" for a text, and only for a text");
    }
    for (const Entry& entry : entries) expect_possible(write, entry.key, *container->view, json);
    if ((write.more || write.during_sync) && weight_ < kEventsMax)
      apply_write(write, views_[write.replica], history.shape);
  }

  void expect_possible(const Event& write, const std::string& key, const View& view,
                       Members& json) {
    const auto copies = std::count_if(view.begin(), view.end(),
                                      [&](const Entry& entry) { return entry.key == key; });
    if (write.act == Act::kInsert && !items_.insert(key).second) {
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
  bool quiet_ = false;
  std::size_t weight_ = 0;  // events, with one for each character written
  std::set<std::string> items_{};
  std::set<std::string> keys_{};
};

Step step_in(const JsonValue& object, const Plan& plan) {
  Members json(object);
  auto step = deed_in<Step>(json, plan.shape, replica_names(plan.replicas));
  if (step.act == Act::kQuiet) json["do"].refuse("a step: every run ends with a full sync anyway");
  if (has_which(step.act)) step.which = json["which"].number(0, kChoiceMax);
  if (step.act == Act::kEdit) step.edit = json["key"].text();
  if (step.act == Act::kSync && json["partly"]) {
    step.partly = static_cast<std::uint32_t>(json["partly"].number(0, kChoiceMax));
  }
  if ((is_write(step.act) || reopens(step.act)) && json["during"]) {
    step.during = static_cast<std::uint32_t>(json["during"].number(0, kDuringMax));
  }
  step.makes = container_made(json, step.act, plan.shape);
  const bool may_be_text = plan.shape == Shape::kText || plan.shape == Shape::kNested;
  if (may_be_text && (step.act == Act::kInsert || step.act == Act::kDelete) && json["length"]) {
    step.length = json["length"].number(1, kStepsMax);
  }
  if (may_be_text && step.act == Act::kInsert) step.astral = json["astral"].flag();
  json.expect_no_more();
  return step;
}

std::string steps_json(const std::vector<Step>& steps, const Names& replicas) {
  Names lines;
  for (const Step& step : steps) {
    JsonObject line = deed_json(step, replicas);
    if (step.act == Act::kEdit) line.text("key", step.edit);
    if (has_which(step.act)) line.number("which", step.which);
    if (step.partly) line.number("partly", *step.partly);
    if (step.during) line.number("during", *step.during);
    if (step.makes) line.text("makes", name_of(*step.makes));
    if (step.length > 1) line.number("length", step.length);
    if (step.astral) line.flag("astral", true);
    lines.push_back("\n  " + line.str());
  }
  return json_list(lines);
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
    if (has_key(event.act)) line.text("key", event.entry.key);
    if (event.entry.container) {
      line.text("makes", name_of(*event.entry.container));
    } else if (event.act == Act::kPut) {
      line.text("value", event.entry.value);
    }
    if (event.partly) line.flag("partly", true);
    if (event.part != Part::kWhole) line.text("part", name_of(event.part));
    if (event.during_sync) line.flag("during_sync", true);
    if (event.failed) line.flag("failed", true);
    add_views(line, event, history);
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
  json.json("steps", steps_json(plan.steps, replica_names(plan.replicas)));
  if (!plan.ending.empty())
    json.json("ending", steps_json(plan.ending, replica_names(plan.replicas)));
  return json.str() + '\n';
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
  if (!lines.history.events.empty() && lines.history.events.back().more) {
    return input->refusal_of_file("it ends inside a transaction: the last write has \"more\"");
  }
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
    if (plan.engine.contains('\0'))
      json["engine"].refuse("free of \\u0000, at which a command would end");
    if (json["seed"]) plan.seed = json["seed"].number(0, std::numeric_limits<std::uint64_t>::max());
    plan.shape = json["document"].word<Shape>();
    plan.replicas = json["replicas"].number(2, kReplicasMax);
    if (json["claims"]) plan.claims = json["claims"].words<Guarantee>();
    std::size_t weight = 0;
    for (const JsonValue& step : json["steps"].list(kStepsMax)) {
      plan.steps.push_back(step_in(step, plan));
      if (receives_all(plan.steps.back().act)) step.refuse("in \"ending\"");
      weight += plan.steps.back().length + (plan.steps.back().during ? 1U : 0U);
    }
    if (weight > kStepsMax) {
      json["steps"].refuse("at most " + counted(kStepsMax, "step") + ", counting each character");
    }
    if (json["ending"]) {
      for (const JsonValue& step : json["ending"].list(kEndingStepsMax)) {
        plan.ending.push_back(step_in(step, plan));
        if (!may_follow_quiet(plan.ending.back().act)) step.refuse("a restart, resend or replace");
      }
    }
    json.expect_no_more();
  });
  if (!read) return read.error();
  return plan;
}

}  // namespace causalcheck::documents
