#include "checker/explain/network_story.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "checker/explain/model_counterexample.h"
#include "checker/judge/failure_cause.h"
#include "checker/model/table_offer.h"
#include "checker/visible.h"

namespace causalcheck {
namespace {

// In lines: all distinct messages are shown up to the first number, and otherwise the second.
constexpr std::size_t kDistinctMessagesMax = 80;
constexpr std::size_t kSelectedMessages = 50;

std::string name_of_node(std::uint32_t node) { return 'n' + std::to_string(node); }

const ApiCall* call_that_starts_at(Position start, const History& history) {
  const auto found = std::ranges::lower_bound(history.api_calls, start, {}, &ApiCall::start);
  return found == history.api_calls.end() || found->start != start ? nullptr : &*found;
}

/// No call was running when the process ended or hung, so the history has a wait in its place.
void name_failed_code(const History& history, std::vector<ShownCall>& calls) {
  for (ShownCall& line : calls) {
    const ApiCall* const call = call_that_starts_at(line.start, history);
    if (call == nullptr || call->invocation.verb != ApiVerb::kWait ||
        call->reply.fatal == FatalEnd::kNone)
      continue;
    line.text = call->reply.fatal == FatalEnd::kHang ? "the code of a node never returns"
                : failure_in(history) != nullptr     ? "the code of a node ends the process"
                                                     : "the nodes cannot go on";
  }
}

/// The kind of the fault that has met a message. Empty if none has.
std::string_view fault_that_met(const NetworkEvent& send, const History& history) {
  const auto fault = std::ranges::find(history.faults, send.cause, &FaultWindow::start);
  return fault == history.faults.end() ? std::string_view() : fault->kind;
}

ShownCall shown_note(const NetworkEvent& note) {
  using enum NetworkEvent::Kind;
  return {.kind = ShownCall::Kind::kNote,
          .text = name_of_node(note.from) + (note.kind == kState  ? " is now " + visible(note.text)
                                             : note.kind == kSync ? " starts a sync"
                                                                  : " has synced"),
          .start = note.at,
          .end = note.at,
          .ms = note.ms,
          .node = note.from};
}

/// A message, or a note that stands for both its send and its event.
struct MessageLine {
  const NetworkEvent* send = nullptr;
  const NetworkEvent* event = nullptr;  // the send, or a receipt that is late
  std::string fate{};                   // empty if it arrives at once
  std::size_t count = 1;                // of equal lines
  double last_ms = 0;

  [[nodiscard]] ShownCall shown() const {
    if (event->is_note()) return shown_note(*event);
    std::string note = fate;
    if (count > 1) {
      note += (note.empty() ? "" : "; ") + std::to_string(count) + " times, the last at " +
              Datum::of_number(last_ms).json() + " ms";
    }
    return {.kind = ShownCall::Kind::kMessage,
            .text = name_of_node(send->from) + " -> " + name_of_node(send->to) + "  " +
                    visible(send->text) + (note.empty() ? "" : "   (" + note + ')'),
            .start = event->at,
            .end = event->at,
            .ms = event->ms};
  }
};

/// A line for each send before `until`, and for each receipt that is late or repeated.
std::vector<MessageLine> message_lines(const History& history, Position until) {
  using enum ContractTerms::Links;
  const ContractTerms::Links links = offer_in(history).contract.links;
  std::vector<MessageLine> lines;
  std::map<Position, std::size_t> sends;  // their places in `lines`
  std::set<Position> arrived;
  double now = 0;
  for (const NetworkEvent& event : history.network_events) {
    if (event.at > until) break;
    now = event.ms;
    if (event.kind == NetworkEvent::Kind::kSend) {
      sends[event.at] = lines.size();
      lines.push_back({&event, &event});
    }
    if (event.kind != NetworkEvent::Kind::kReceipt || !sends.contains(event.cause)) continue;
    const NetworkEvent* const send = lines[sends[event.cause]].send;
    if (!arrived.insert(event.cause).second) {
      lines.push_back({send, &event, "arrives again"});
    } else if (event.ms > send->ms + 1) {
      lines[sends[event.cause]].fate = "arrives later";
      lines.push_back({send, &event, "arrives now"});
    }
  }
  for (const ApiCall& call : history.api_calls) {
    if (call.end <= until) now = std::max(now, call.reply.returned_ms);
  }
  for (const auto& [at, place] : sends) {
    if (arrived.contains(at)) continue;
    MessageLine& line = lines[place];
    const std::string_view fault = fault_that_met(*line.send, history);
    const bool is_lost =
        fault == "loss" || (fault == "partition" && (links == kDatagram || links == kOrdered));
    line.fate = is_lost                                   ? "lost"
                : is_on_its_way(*line.send, now, history) ? "on its way"
                                                          : "has not arrived";
  }
  return lines;
}

/// The changes of state before `until`, and the syncs that precede a crash.
std::vector<MessageLine> note_lines(const History& history, Position until) {
  Position last_crash = 0;
  for (const FaultWindow& fault : history.faults) {
    if (fault.kind == "crash") last_crash = fault.start;
  }
  std::vector<MessageLine> lines;
  for (const NetworkEvent& event : history.network_events) {
    if (event.is_note() && event.at <= until &&
        (event.kind == NetworkEvent::Kind::kState || event.at < last_crash))
      lines.push_back({&event, &event});
  }
  return lines;
}

/// The link, the fate and a form of the text.
using MessageKey = std::tuple<std::uint32_t, std::uint32_t, std::string, std::string>;

std::vector<MessageLine> distinct_messages(const std::vector<MessageLine>& all) {
  std::vector<MessageLine> lines;
  std::map<MessageKey, std::size_t> places;
  for (const MessageLine& line : all) {
    const auto [place, is_new] = places.try_emplace(
        {line.send->from, line.send->to, line.fate, line.send->text}, lines.size());
    if (is_new) {
      lines.push_back(line);
    } else {
      ++lines[place->second].count;
      lines[place->second].last_ms = line.event->ms;
    }
  }
  return lines;
}

/// Messages have one shape if they differ only in digits. This takes the first and the last of each
/// shape, then their neighbours, and so on, so that numbered heartbeats crowd nothing out.
std::vector<MessageLine> selected_messages(const std::vector<MessageLine>& all) {
  std::map<MessageKey, std::vector<const MessageLine*>> shapes;
  for (const MessageLine& line : all) {
    std::string shape = line.send->text;
    std::erase_if(shape, [](char c) { return c >= '0' && c <= '9'; });
    shapes[{line.send->from, line.send->to, line.fate, shape}].push_back(&line);
  }
  std::multimap<std::pair<std::size_t, Position>, const MessageLine*> ranked;  // later ones first
  for (const auto& [shape, alike] : shapes) {
    for (std::size_t i = 0; i < alike.size(); ++i) {
      const std::size_t rank = std::min(2 * i + 1, 2 * (alike.size() - 1 - i));
      ranked.emplace(std::pair(rank, kNever - alike[i]->event->at), alike[i]);
    }
  }
  std::vector<MessageLine> lines;
  for (const auto& [rank, line] : ranked) {
    if (lines.size() < kSelectedMessages) lines.push_back(*line);
  }
  std::ranges::sort(lines, {}, &MessageLine::event);
  return lines;
}

void add_message_lines(const std::vector<MessageLine>& lines, std::vector<ShownCall>& calls) {
  for (const MessageLine& line : lines) calls.push_back(line.shown());
  std::ranges::stable_sort(calls, {}, [](const ShownCall& line) {
    return std::pair(line.start, line.kind != ShownCall::Kind::kNote);
  });
}

}  // namespace

void add_network_faults(const History& history, Position until, std::vector<ShownCall>& calls) {
  for (const NetworkEvent& event : history.network_events) {
    if (!event.is_change() || event.at >= until) continue;
    calls.push_back(
        {.kind = ShownCall::Kind::kFault,
         .text = (event.kind == NetworkEvent::Kind::kFault ? "fault: " : "") + visible(event.text),
         .start = event.at,
         .end = event.at,
         .ms = event.ms});
  }
  std::ranges::stable_sort(calls, {}, &ShownCall::start);
  for (auto line = calls.begin(); line != calls.end(); ++line) {
    const ApiCall* const call = call_that_starts_at(line->start, history);
    if (call == nullptr || line->kind == ShownCall::Kind::kFault) continue;
    line->ms = call->reply.called_ms;
    line->node = call->node;
    const bool is_overtaken = line + 1 != calls.end() && (line + 1)->start < line->end;
    if (is_overtaken && call->reply.is_ok() && call->end <= until) {
      line->text += ", returns at " + Datum::of_number(call->reply.returned_ms).json() + " ms";
    }
  }
  name_failed_code(history, calls);
  // The end of faults that have met no message says nothing.
  bool has_fault = false;
  std::vector<ShownCall> kept;
  for (ShownCall& line : calls) {
    const bool is_note = line.kind == ShownCall::Kind::kFault && !line.is_involved;
    if (is_note && !has_fault && line.text.ends_with(" end") && !line.text.starts_with("fault: "))
      continue;
    if (line.kind == ShownCall::Kind::kFault && line.text.starts_with("fault: ")) has_fault = true;
    if (line.text == "all faults end") has_fault = false;
    kept.push_back(std::move(line));
  }
  calls = std::move(kept);
}

void add_network_messages(const History& history, Position until, Counterexample& shown) {
  name_failed_code(history, shown.calls);
  std::size_t left_out = 0;
  for (const std::vector<MessageLine>& lines :
       {distinct_messages(message_lines(history, until)), note_lines(history, until)}) {
    const bool is_long = lines.size() > kDistinctMessagesMax;
    if (is_long) left_out += lines.size() - kSelectedMessages;
    add_message_lines(is_long ? selected_messages(lines) : lines, shown.calls);
  }
  if (left_out == 0) return;
  shown.advice.push_back(std::to_string(left_out) + " lines of messages are left out; " +
                         kMessagesFile + " in the run's folder has them all");
}

std::string all_messages_text(const History& history) {
  std::vector<ShownCall> calls = calls_of_table(nullptr, history);
  add_message_lines(message_lines(history, kNever), calls);
  add_message_lines(note_lines(history, kNever), calls);
  return calls_text(calls);
}

bool is_on_its_way(const NetworkEvent& send, double ms, const History& history) {
  return ms <= send.ms + 1 && (send.cause == 0 || fault_that_met(send, history) == "duplicate");
}

std::vector<std::string> advice_on_network(const History& history) {
  const TableOffer offer = offer_in(history);
  const Datum& declared = offer.json["contract"];
  const auto has = [&history](const char* kind) {
    return std::ranges::count(history.faults, kind, &FaultWindow::kind) > 0;
  };
  std::vector<std::string> advice;
  if (!offer.network->unrepeatable.empty()) {
    advice.push_back(visible(offer.network->unrepeatable) + ", so a replay may pass");
  }
  const char* const where = offer.network->is_real_time ? "add the setting" : "declare";
  // Any transport loses messages when a connection breaks, so a loss is no reason to declare it.
  if (declared["links"].is_null() && (has("reorder") || has("duplicate")) && !has("loss") &&
      !has("partition")) {
    advice.push_back(std::string("only if the store's transport never ") +
                     (has("duplicate") ? "duplicates" : "reorders") + " a message, " + where +
                     " links (docs/reference/networks.md#the-contract)");
  }
  if (has("crash") && offer.contract.kept_needs_sync) {
    advice.emplace_back("a crash undoes the changes of `kept` that no finished sync covers");
  } else if (has("crash") && declared["restarts"].is_null() && !offer.network->is_real_time) {
    advice.emplace_back(
        "a node has restarted, and only `kept` survives that "
        "(docs/reference/networks.md#the-contract)");
  }
  if (has("skew") && declared["skew_ms"].is_null())
    advice.emplace_back("if the store needs closer clocks, declare skew_ms");
  if (has(kMessageStorm) && !offer.contract.has_endless_messages)
    advice.emplace_back("if the nodes do that on purpose, declare endless_messages: true");
  if (has(kNoProgress)) {
    advice.emplace_back(
        "a node has to reject a call that it cannot serve, and can wait only for its own timers; "
        "if it only needs longer, declare lag_ms");
  }
  return advice;
}

}  // namespace causalcheck
