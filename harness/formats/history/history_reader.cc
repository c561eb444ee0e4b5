#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>
#include <map>
#include <set>
#include <utility>

#include "checker/model/table_offer.h"
#include "harness/formats/history/call_lines.h"
#include "harness/formats/history/doubts.h"
#include "harness/formats/history/event_clash.h"
#include "harness/formats/history/history_file.h"
#include "harness/formats/history/history_header.h"
#include "harness/formats/history/operation_line.h"
#include "harness/formats/history/string_table.h"
#include "harness/formats/history/view_lines.h"
#include "harness/formats/json/json_fields.h"
#include "harness/formats/json/json_slip.h"
#include "harness/formats/json/json_text.h"
#include "harness/support/files/text_input.h"
#include "harness/workload/plan/plan_file.h"

namespace causalcheck {
namespace {

/// The kinds of line beside operations and the header, by the member that tells them.
enum class LineKind { kOperation, kHeader, kFault, kLeave, kView, kStall, kOther, kUnknown };

/// A line is of the first of these kinds whose member it has; the other members are then unknown
/// ones and kept. "op" comes first so that an operation may carry a "note" or a "fault".
constexpr std::array<std::pair<std::string_view, LineKind>, 7> kKinds{{
    {"op", LineKind::kOperation},
    {"format", LineKind::kHeader},
    {"fault", LineKind::kFault},
    {"leaves", LineKind::kLeave},
    {"held", LineKind::kOther},
    {"released", LineKind::kOther},
    {"note", LineKind::kOther},
}};

/// A first line that is wrong is looked at as part of a whole file up to this size.
constexpr std::size_t kPlanBytesMax = std::size_t{64} << 20U;

LineKind kind_of(const std::vector<JsonField>& fields) {
  for (const auto& [key, kind] : kKinds) {
    if (find_field(fields, key) != nullptr) return kind;
  }
  // An operation that lacks "op" is told so.
  const auto has = [&](std::string_view key) { return find_field(fields, key) != nullptr; };
  if (has("outcome") || has("msg")) return LineKind::kOperation;
  if (has("stalled")) return LineKind::kStall;
  if (has("view") || has("members")) return LineKind::kView;
  return has("client") ? LineKind::kOperation : LineKind::kUnknown;
}

/// What a member that is missing may have been called instead, to go on with.
std::string found_instead(const std::vector<JsonField>& fields, std::string_view key,
                          HistoryObject object) {
  for (const JsonField& field : fields) {
    const std::optional<MeantMember> meant = meant_member(object, field.key);
    if (meant && meant->name == key && field.key != key) {
      return "; is it " + causalcheck::quoted(field.key) + "?";
    }
  }
  return "";
}

Refusal unfit(const std::vector<JsonField>& fields, std::string_view key, std::string_view expected,
              HistoryObject object = HistoryObject::kOperation) {
  const JsonField* const field = find_field(fields, key);
  if (field == nullptr) {
    return Refusal::because(fmt::format("\"{}\" is missing: it must be {}{}", key, expected,
                                        found_instead(fields, key, object)));
  }
  return Refusal::because(
      fmt::format("\"{}\" must be {}, found {}", key, expected, shown(field->text)));
}

class HistoryReader {
 public:
  explicit HistoryReader(TextInput input) : input_(std::move(input)) {}

  Attempt<HistoryFile> read() {
    while (true) {
      const auto line = input_.next();
      if (!line) return line.error();
      if (!*line) return finished();
      if ((*line)->find_first_not_of(" \t\r") == std::string_view::npos) continue;
      if (const auto read = read_line(**line); !read) return refusal(**line, read.error().text);
      any_line_ = true;
    }
  }

  [[nodiscard]] bool any_line() const { return any_line_; }

 private:
  Attempt<void> read_line(std::string_view line) {
    if (has_call_lines_ && line.starts_with(kCallLineStart)) return read_call(line);
    if (auto call = has_call_lines_ ? usual_api_call_in(line) : std::nullopt)
      return add_api_call(*std::move(call));
    const std::optional<LineProblem> problem = operations_.read(line);
    return problem ? read_other(line, *problem) : add_operation(line, operations_.line());
  }

  Attempt<void> read_call(std::string_view line) {
    if (const auto fields = fields_.split(line); !fields) return fields.error();
    Attempt<RecordedCall> call = parse_call_line(line);
    if (!call) return call.error();
    file_.history.calls.push_back(*std::move(call));
    return {};
  }

  Attempt<void> read_api_call(std::string_view line) {
    Attempt<ApiCall> call = parse_api_call_line(line);
    return call ? add_api_call(*std::move(call)) : call.error();
  }

  Attempt<void> add_api_call(ApiCall call) {
    std::vector<ApiCall>& calls = file_.history.api_calls;
    if (calls.empty() ? call.invocation.verb != ApiVerb::kOpen : call.start <= calls.back().start) {
      return Refusal::because("the calls have to begin with \"open\", and to be ordered by start");
    }
    if (calls.empty()) parsed(call.reply.result, file_.history.offer);
    calls.push_back(std::move(call));
    return {};
  }

  Attempt<void> read_network_event(std::string_view line) {
    Attempt<NetworkEvent> event = parse_network_event_line(line);
    if (!event) return event.error();
    std::vector<NetworkEvent>& events = file_.history.network_events;
    // What happens inside a node stands between the positions of the network, which are even.
    const bool may_share =
        !events.empty() && (events.back().is_note() || events.back().at % 2 == 1);
    if (!events.empty() && event->at < events.back().at + (may_share ? 0 : 1)) {
      return Refusal::because("the events of a network have to be ordered by \"at\"");
    }
    events.push_back(*std::move(event));
    return {};
  }

  /// `what` is wrong with `line`. A first line that is wrong may belong to another kind of file.
  Refusal refusal(std::string_view line, const std::string& what) {
    Refusal refusal = input_.refusal(what);
    if (line.size() > kPlanBytesMax) return refusal;
    std::string text(line);  // what follows is read over it
    const bool is_list = line[line.find_first_not_of(" \t")] == '[';
    const std::optional<JsonSlip> slip = find_json_slip(text);
    const auto next = input_.peek();
    if (slip && slip->is_end && next && !*next) {
      refusal.text += "; it is the last line: is the file cut off?";
      return refusal;
    }
    if (any_line_) return refusal;
    while (text.size() <= kPlanBytesMax) {
      const auto more = input_.next();
      if (!more || !*more) break;
      text += '\n';
      text += **more;
    }
    if (parse_plan(text)) {
      return input_.refusal_of_file("is a plan, not a history; causalcheck replay runs it");
    }
    if ((is_list || slip) && !find_json_slip(text)) {
      refusal.text += fmt::format("; a history has one object a line, as jq -c '{}' writes it",
                                  is_list ? ".[]" : ".");
    }
    return refusal;
  }

  Attempt<void> add_operation(std::string_view text, const OperationLine& line) {
    History& history = file_.history;
    if (history.operations.size() >= std::numeric_limits<OperationIndex>::max() - 1) {
      return Refusal::because("is one operation too many: no more than 4294967294 can be checked");
    }
    Operation operation = line.operation;
    if (line.client != kDrainName) operation.client = clients_.index_of(line.client);
    operation.topic = topics_.index_of(line.topic);
    operation.message = line.message.empty() ? kNothing : messages_.index_of(line.message);
    if (!line.node.empty()) operation.node = nodes_.index_of(line.node) + 1;
    if (!line.payload.empty()) operation.payload = payloads_.index_of(line.payload) + 1;
    if (line.condition) {
      operation.expected = line.condition->empty() ? kNothing : messages_.index_of(*line.condition);
    }
    if (!line.transaction.empty()) {
      // Names are those of one client; the history has numbers.
      const auto next = static_cast<std::uint32_t>(transactions_.size() + 1);
      operation.transaction =
          transactions_.try_emplace({operation.client, std::string(line.transaction)}, next)
              .first->second;
    }
    if (!line.extras.empty()) {
      file_.operation_extras.push_back({history.operations.size(), line.extras});
    }
    shows_slots_ = shows_slots_ || operation.slot != kNoSlot;
    history.operations.push_back(operation);
    line_of_operation_.push_back(static_cast<std::uint32_t>(input_.line_number()));
    if (std::ranges::contains(line.unknown, "if") && operation.is_write() &&
        unread_conditions_++ == 0) {
      first_unread_condition_ = input_.line_number();
    }
    if (!line.unknown.empty() && doubts_.is_odd(line.unknown)) {
      const auto fields = fields_.split(text);
      if (!fields) return fields.error();
      doubts_.look_at(HistoryObject::kOperation, *fields, input_.line_number(), operation.message);
    }
    return {};
  }

  /// A line that is no operation, or one that does not fit.
  Attempt<void> read_other(std::string_view line, const LineProblem& problem) {
    const auto fields = fields_.split(line);
    if (!fields) return fields.error();
    switch (kind_of(*fields)) {
      case LineKind::kOperation:
        if (problem.key.empty()) return unfit(*fields, "op", "\"read\" or \"write\"");
        return unfit(*fields, problem.key, problem.expected);
      case LineKind::kHeader:
        return read_header(*fields);
      case LineKind::kFault:
        return read_fault(*fields);
      case LineKind::kLeave:
        return read_leave(*fields);
      case LineKind::kView:
        return read_view(*fields);
      case LineKind::kStall:
        return read_stall(*fields);
      case LineKind::kOther:
        if (has_call_lines_ && string(*fields, "note") == "call") return read_call(line);
        if (has_call_lines_ && string(*fields, "note") == "invoke") return read_api_call(line);
        if (is_on_network(file_.history) && string(*fields, "note") == "network")
          return read_network_event(line);
        if (!file_.history.api_calls.empty() && find_field(*fields, "method") != nullptr &&
            find_field(*fields, "start") != nullptr) {
          return Refusal::because(R"(looks like a call, but its "note" is not "invoke")");
        }
        file_.other_lines.emplace_back(line);
        return {};
      case LineKind::kUnknown:
        break;
    }
    return Refusal::because(fmt::format(
        "is of no known kind, found {}; an operation has \"op\", other lines have \"fault\", "
        "\"held\", \"released\", \"leaves\", \"view\", \"stalled\" or \"note\", and the header has "
        "\"format\"",
        shown(line)));
  }

  Attempt<void> read_header(const std::vector<JsonField>& fields) {
    if (file_.history.has_header) {
      return Refusal::because(
          fmt::format("is a second header, the first is on line {}", header_line_));
    }
    if (any_line_) return Refusal::because("is a header, which must be the first line");
    auto parsed = parse_header(fields_, fields);
    if (!parsed) return parsed.error();
    header_line_ = input_.line_number();
    file_.header = std::move(parsed->header);
    History& history = file_.history;
    history.has_header = true;
    history.declared = parsed->declared;
    history.payloads_checked = parsed->payloads_checked;
    history.is_scripted = parsed->is_scripted;
    has_call_lines_ = parsed->has_call_lines;
    if (parsed->version != kHistoryVersion) operations_.know_conditions();
    if (parsed->version == kHistoryVersionOfTransactions) operations_.know_transactions();
    history.faults_asked = !file_.header.faults.empty();
    for (const std::string& client : parsed->clients) clients_.index_of(client);
    listed_clients_ = std::move(parsed->clients);
    if (const auto backend = fields_.split(find_field(fields, "backend")->text)) {
      doubts_.look_at_header(fields, *backend, header_line_);
    }
    return {};
  }

  /// A position that is there and fits, or nothing.
  std::optional<Position> position(const std::vector<JsonField>& fields, std::string_view key) {
    const JsonField* const field = find_field(fields, key);
    if (field == nullptr) return std::nullopt;
    const std::optional<std::uint64_t> value = fields_.whole_number(field->text);
    if (!value || *value < 1 || *value > kPositionMax) return std::nullopt;
    return value;
  }

  std::optional<std::string> string(const std::vector<JsonField>& fields, std::string_view key) {
    const JsonField* const field = find_field(fields, key);
    return field == nullptr ? std::nullopt : fields_.string(field->text);
  }

  Attempt<void> read_fault(const std::vector<JsonField>& fields) {
    FaultWindow window;
    window.kind = string(fields, "fault").value_or("");
    if (window.kind.empty())
      return unfit(fields, "fault", "a kind of fault (a string)", HistoryObject::kFault);
    if (find_field(fields, "target") != nullptr) {
      const std::optional<std::string> target = string(fields, "target");
      if (!target)
        return unfit(fields, "target", "a client, a node, or \"\" for everything",
                     HistoryObject::kFault);
      window.target = *target;
    }
    const std::optional<Position> start = position(fields, "start");
    if (!start) return unfit(fields, "start", kPositionExpected, HistoryObject::kFault);
    window.start = *start;
    if (find_field(fields, "end") != nullptr) {
      const std::optional<Position> end = position(fields, "end");
      if (!end) return unfit(fields, "end", kPositionExpected, HistoryObject::kFault);
      if (*end < window.start) {
        return unfit(fields, "end", fmt::format("no smaller than \"start\", {}", window.start),
                     HistoryObject::kFault);
      }
      window.end = *end;
    }
    if (find_field(fields, "call") != nullptr) {
      const std::optional<Position> call = position(fields, "call");
      if (!call) return unfit(fields, "call", kPositionExpected, HistoryObject::kFault);
      window.call = *call;
    }
    std::vector<JsonField> others = fields;
    // Older files may use these names for something else, which is then kept as it is.
    if (const std::optional<std::string> detail = string(fields, "detail")) {
      window.detail = *detail;
      std::erase_if(others, [](const JsonField& field) { return field.key == "detail"; });
    }
    const JsonField* const failure = find_field(fields, "store_failed");
    window.is_failure = failure != nullptr && failure->text == "true";
    keep_extras(
        file_.fault_extras, file_.history.faults.size(),
        members_besides(others, {"fault", "target", "start", "end", "call", "store_failed"}));
    doubts_.look_at(HistoryObject::kFault, fields, input_.line_number());
    file_.history.faults.push_back(std::move(window));
    return {};
  }

  /// The client that the member `key` names, and the position of the line.
  Attempt<std::pair<ClientId, Position>> who_and_when(const std::vector<JsonField>& fields,
                                                      std::string_view key) {
    const std::string client = string(fields, key).value_or("");
    if (client.empty() || client == kDrainName) {
      return unfit(fields, key, "the name of a client (a string that is not empty)",
                   HistoryObject::kLeave);
    }
    const std::optional<Position> start = position(fields, "start");
    if (!start) return unfit(fields, "start", kPositionExpected, HistoryObject::kLeave);
    return std::pair(clients_.index_of(client), *start);
  }

  Attempt<void> read_leave(const std::vector<JsonField>& fields) {
    const auto event = who_and_when(fields, "leaves");
    if (!event) return event.error();
    keep_extras(file_.leave_extras, file_.history.leaves.size(),
                members_besides(fields, {"leaves", "start"}));
    doubts_.look_at(HistoryObject::kLeave, fields, input_.line_number());
    file_.history.leaves.push_back({event->first, event->second});
    return {};
  }

  Attempt<void> read_stall(const std::vector<JsonField>& fields) {
    const auto event = who_and_when(fields, "stalled");
    if (!event) return event.error();
    keep_extras(file_.stall_extras, file_.history.stalls.size(),
                members_besides(fields, {"stalled", "start"}));
    file_.history.stalls.push_back({event->first, event->second});
    return {};
  }

  Attempt<void> read_view(const std::vector<JsonField>& fields) {
    const JsonField* const told = find_field(fields, "view");
    const auto number = told == nullptr ? std::nullopt : fields_.whole_number(told->text);
    if (!number) return unfit(fields, "view", kViewNumberExpected);
    const auto event = who_and_when(fields, "client");
    if (!event) return event.error();
    InstalledView view{event->first, event->second, *number, {}};
    const JsonField* const members = find_field(fields, "members");
    const auto names = members == nullptr ? std::nullopt : fields_.strings(members->text);
    std::set<ClientId> different;
    for (std::size_t i = 0; names && i < names->size(); ++i) {
      const std::string& name = (*names)[i];
      if (name.empty() || name == kDrainName || name.size() > kNameBytesMax) break;
      different.insert(view.members.emplace_back(clients_.index_of(name)));
    }
    if (!names || different.size() != names->size() || !different.contains(view.client)) {
      return unfit(fields, "members",
                   "a list of the names of different clients, with \"client\" among them");
    }
    keep_extras(file_.view_extras, file_.history.views.size(),
                members_besides(fields, {"view", "members", "client", "start"}));
    file_.history.views.push_back(std::move(view));
    line_of_view_.push_back(input_.line_number());
    return {};
  }

  /// What only the whole file tells of a group.
  Attempt<void> finish_group() {
    History& history = file_.history;
    if (history.views.empty() && history.stalls.empty()) {
      if (history.declared.claims.contains(Guarantee::kVirtualSynchrony)) {
        history.doubts.push_back(
            {"the header claims virtual-synchrony, but no line records a view", true});
      }
      return {};
    }
    if (!history.has_header) history.declared.reads = Reads::kFeed;
    if (history.declared.reads != Reads::kFeed) {
      return input_.refusal_at(header_line_,
                               R"("backend.reads" must be "feed" in a history with views)");
    }
    if (const auto view = first_misplaced_view(history)) {
      return input_.refusal_at(line_of_view_[view->index], view->text);
    }
    if (const auto write = take_views_of_writes(file_)) {
      return input_.refusal_at(line_of_operation_[write->index], write->text);
    }
    return {};
  }

  static void keep_extras(std::vector<LineExtras>& list, std::size_t index, std::string members) {
    if (!members.empty()) list.push_back({index, std::move(members)});
  }

  Attempt<HistoryFile> finished() {
    History& history = file_.history;
    if (!history.has_header && shows_slots_) history.declared.slots = Slots::kSparse;
    std::ranges::stable_sort(history.calls, {}, &RecordedCall::start);
    if (const auto clash = first_event_clash(history)) {
      return input_.refusal_at(
          line_of_operation_[clash->operation],
          fmt::format(
              "client {} already has an event at position {}; two events of one client (the "
              "start of a write, the end of an ok read) must have different positions",
              shown(history.clients[clash->client]), clash->position));
    }
    history.doubts = doubts_.finished(history, listed_clients_);
    if (const auto group = finish_group(); !group) return group.error();
    if (unread_conditions_ > 0) {
      history.doubts.push_back({fmt::format(
          "line {}{}: \"if\" is not checked: it counts in a file whose header has \"version\": {} "
          "and \"keeps\"",
          first_unread_condition_,
          unread_conditions_ > 1 ? fmt::format(" and {} more", unread_conditions_ - 1) : "",
          kHistoryVersionOfKeys)});
    }
    return std::move(file_);
  }

  TextInput input_;
  HistoryFile file_{};
  StringTable clients_{file_.history.clients};
  StringTable topics_{file_.history.topics};
  StringTable messages_{file_.history.messages};
  StringTable nodes_{file_.history.nodes};
  StringTable payloads_{file_.history.payloads};
  OperationLineReader operations_{};
  JsonFieldReader fields_{};
  std::vector<std::uint32_t> line_of_operation_{};
  std::vector<std::uint64_t> line_of_view_{};
  std::map<std::pair<ClientId, std::string>, std::uint32_t> transactions_{};
  DoubtCollector doubts_{};
  std::vector<std::string> listed_clients_{};
  std::uint64_t header_line_ = 0;
  std::uint64_t unread_conditions_ = 0;  // in a file that does not know of them
  std::uint64_t first_unread_condition_ = 0;
  bool any_line_ = false;
  bool has_call_lines_ = false;
  bool shows_slots_ = false;
};

}  // namespace

Attempt<HistoryFile> parse_history(std::string text) {
  auto input = TextInput::of(std::move(text));
  if (!input) return input.error();
  return HistoryReader(*std::move(input)).read();
}

Attempt<HistoryFile> read_history(TextInput input) {
  const auto first = input.peek();
  if (first && !*first) {
    return input.refusal_of_file("is empty, and a history has a line for each operation");
  }
  return HistoryReader(std::move(input)).read();
}

Attempt<HistoryFile> read_history(const std::string& path) {
  auto input = TextInput::open(path);
  if (!input) return input.error();
  return read_history(*std::move(input));
}

}  // namespace causalcheck
