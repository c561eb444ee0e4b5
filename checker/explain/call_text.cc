#include "checker/explain/call_text.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <span>
#include <utility>

#include "checker/history.h"
#include "checker/model/model.h"
#include "checker/visible.h"

namespace causalcheck {
namespace {

std::string handle_name(double handle) { return '#' + Datum::of_number(handle).json(); }

/// [put("a", "v1"), get("b")]
std::string steps_text(const Datum& steps) {
  constexpr std::size_t kStepsShown = 8;
  constexpr std::size_t kStepsOfALongList = 2;  // and its last one
  const std::size_t count = steps.items().size();
  std::string text;
  for (std::size_t i = 0; i < count; ++i) {
    if (count > kStepsShown && i == kStepsOfALongList) {
      text += ", ... " + std::to_string(count - i - 1) + " more";
      i = count - 1;
    }
    const Datum& step = steps.at(i);
    const bool has_value = step["op"] == "put" || step["op"] == "append";
    text += (i == 0 ? "" : ", ") + visible(step["op"].text()) + '(' +
            brief_text(step[step["op"] == "scan" ? "range" : "key"]) +
            (has_value ? ", " + brief_text(step["value"]) : "") + ')';
  }
  return '[' + text + ']';
}

/// ["a" = "v1" + "b" deleted, "a" = "v2"], where a plus joins the events of one notification.
std::string notifications_text(const Datum& result, bool stores_null) {
  constexpr std::size_t kEventsShown = 8;
  const std::vector<Datum>& events = result["events"].items();
  std::string text;
  for (std::size_t i = 0; i < std::min(events.size(), kEventsShown); ++i) {
    const Datum& value = events[i]["value"];
    const bool is_delete = stores_null ? value["$"] == "undefined" : value.is_null();
    if (i > 0) text += events[i]["joined"].is_true() ? " + " : ", ";
    text += brief_text(events[i]["key"]) + (is_delete ? " deleted" : " = " + brief_text(value));
  }
  if (events.size() > kEventsShown) {
    text += ", and " + std::to_string(events.size() - kEventsShown) + " more";
  }
  text = '[' + text + ']';
  if (result["ended"].is_text()) text += ", then it ends: " + visible(result["ended"].text());
  return result["timed_out"].is_true() ? text + ", then silence" : text;
}

/// "... 835 more (35 delete, 800 put)"
std::string gap_text(std::span<const ShownCall> hidden) {
  constexpr std::size_t kMethodsNamed = 4;
  std::size_t all = 0;
  std::map<std::string, std::size_t> counts;
  for (const ShownCall& call : hidden) {
    all += call.count;
    counts[call.method] += call.count;
  }
  std::string text = "... " + std::to_string(all) + " more";
  if (counts.size() > kMethodsNamed || counts.contains("")) return text;
  const char* separator = " (";
  for (const auto& [method, count] : counts)
    text += std::exchange(separator, ", ") + std::to_string(count) + ' ' + visible(method);
  return text + ')';
}

}  // namespace

std::string invocation_text(const Invocation& call) {
  if (call.verb == ApiVerb::kWait) {
    if (const double days = call.arguments.at(0).number() / 86'400'000;
        days > 1 && days == std::floor(days) && !call.arguments.at(1).is_true()) {
      return "wait(" + Datum::of_number(days).json() + " days)";
    }
    return "wait(" + call.arguments.at(0).json() +
           (call.arguments.at(1).is_true() ? " ms, before timers fire)" : " ms)");
  }
  if (call.verb == ApiVerb::kSettle) return "at the end:";
  if (call.verb == ApiVerb::kMaintain && call.arguments.at(0).is_number())
    return visible(call.method()) + "(n" + call.arguments.at(0).json() + ')';
  if (call.verb == ApiVerb::kReconnect) {
    return "connect(token of " + visible(call.arguments.at(0).text()) + ')';
  }
  const bool names_message = row_of(call.verb).reach == ApiReach::kQueue && call.on.is_number();
  std::string text = call.on.is_text() ? "namespace(" + brief_text(call.on) + ")."
                     : call.on.is_number() && !names_message ? handle_name(call.on.number()) + '.'
                                                             : "";
  const std::string name = call.verb == ApiVerb::kOperation  ? call.way
                           : call.verb == ApiVerb::kGenerate ? "generate"
                                                             : call.method();
  text += visible(name) + '(';
  if (names_message) text += handle_name(call.on.number());
  if (call.verb == ApiVerb::kBatch || call.verb == ApiVerb::kTransact) {
    return text + steps_text(call.arguments.at(0)) + ')';
  }
  if (call.verb == ApiVerb::kGetAt) {
    return text + brief_text(call.arguments.at(1)) + ", " + brief_text(call.arguments.at(0)) + ')';
  }
  for (const Datum& argument : call.arguments.items()) {
    const std::optional<std::uint32_t> handle = handle_behind(argument);
    text += (&argument == call.arguments.items().data() ? "" : ", ") +
            (handle ? handle_name(*handle) : brief_text(argument));
  }
  return text + ')';
}

std::string result_text(const ApiCall& call) {
  const Datum& result = call.reply.result;
  const bool is_move = row_of(call.invocation.verb).group == ApiGroup::kMove;
  if (result.is_null() || result["$"] == "undefined") return is_move ? "the end" : "nothing";
  if (returns_notifications(call.invocation.verb)) return notifications_text(result, false);
  return brief_text(result);
}

std::string outcome_text(const ApiCall& call) {
  if (call.reply.is_ok()) return {};
  const std::string error = visible(call.reply.result.text());
  if (call.reply.status == ApiReply::Status::kThrew) return " throws " + error;
  if (call.reply.status == ApiReply::Status::kRejected)
    return error.empty() ? " is refused" : " is refused: " + error;
  if (call.end == 0 || model::has_hung(call)) return " never returns";
  return error.empty() ? " has no known outcome" : " fails: " + error;
}

std::string call_text(const ApiCall& call, bool stores_null) {
  const Invocation& made = call.invocation;
  if (made.verb == ApiVerb::kReconnect && call.reply.result.is_false() &&
      made.arguments.at(0).text() == client_label(call.client))
    return "reconnect()";
  std::string text = invocation_text(made);
  if (made.handle != 0) text = handle_name(made.handle) + " = " + text;
  if (!call.reply.is_ok()) return text + outcome_text(call);
  if (returns_notifications(made.verb))
    return text + " -> " + notifications_text(call.reply.result, stores_null);
  const ApiResult returns = row_of(made.verb).result();
  const bool is_shown = returns == ApiResult::kUnlessFalse || made.verb == ApiVerb::kReconnect
                            ? call.reply.result.is_false()
                            : returns != ApiResult::kNothing && returns != ApiResult::kHandle;
  const bool lacks_offset = commits_records(made.verb) && call.reply.result.is_null();
  if (is_shown && !lacks_offset) text += " -> " + result_text(call);
  if (call.outlasted_lag) return text + ", for as long as replicas may lag";
  return call.was_repeated ? text + ", after polling" : text;
}

std::vector<ShownCall> excerpt_of(const std::vector<ShownCall>& calls,
                                  const std::set<std::size_t>& kept) {
  std::vector<ShownCall> shown;
  std::size_t next = 0;
  for (const std::size_t i : kept) {
    if (const std::size_t skipped = i - std::exchange(next, i + 1); skipped > 0) {
      shown.push_back({.kind = ShownCall::Kind::kGap,
                       .text = gap_text(std::span(calls).subspan(i - skipped, skipped)),
                       .start = calls[i].start});
    }
    shown.push_back(calls[i]);
  }
  return shown;
}

}  // namespace causalcheck
