#include "checker/explain/network_story.h"

#include <algorithm>
#include <cctype>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "checker/explain/failure_slice.h"
#include "checker/explain/model_counterexample.h"
#include "checker/judge/failure_cause.h"
#include "checker/model/table_offer.h"
#include "checker/visible.h"

namespace causalcheck {
namespace {

// In lines: all distinct messages are shown up to the first number, and otherwise the second.
constexpr std::size_t kDistinctMessagesMax = 80;
constexpr std::size_t kSelectedMessages = 50;
// Where some messages carry the writes of the failure, so many others are shown beside them.
constexpr std::size_t kOtherMessages = 15;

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
std::vector<MessageLine> selected_messages(const std::vector<MessageLine>& all, std::size_t most) {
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
    if (lines.size() < most) lines.push_back(*line);
  }
  return lines;
}

bool has_word(std::string_view text, std::string_view word) {
  const auto is_letter = [text](std::size_t at) {
    return at < text.size() && std::isalnum(static_cast<unsigned char>(text[at])) != 0;
  };
  for (std::size_t at = 0; !word.empty() && (at = text.find(word, at)) != text.npos; ++at) {
    if (!is_letter(at - 1) && !is_letter(at + word.size())) return true;
  }
  return false;
}

/// What a message shows if it carries a write of `failure`: its value, or else its key.
std::vector<std::string> marks_of_writes(const std::optional<model::Failure>& failure,
                                         const History& history) {
  std::vector<std::string> marks;
  for (std::size_t i = 0; failure && i < history.api_calls.size(); ++i) {
    const Invocation& call = history.api_calls[i].invocation;
    const ApiVerbRow& row = row_of(call.verb);
    if (!row.writes || !failure->involves(i)) continue;
    const Datum& mark = call.arguments.at(row.takes_key_and_value() ? 1 : 0);
    if (mark.is_text()) marks.emplace_back(mark.text());
  }
  return marks;
}

std::vector<MessageLine> messages_that_matter(const std::vector<MessageLine>& all,
                                              const std::vector<std::string>& marks) {
  if (all.size() <= kDistinctMessagesMax) return all;
  std::vector<MessageLine> carriers;
  std::vector<MessageLine> others;
  for (const MessageLine& line : all) {
    const auto is_in_it = [&line](const std::string& mark) {
      return has_word(line.send->text, mark);
    };
    (std::ranges::any_of(marks, is_in_it) ? carriers : others).push_back(line);
  }
  std::vector<MessageLine> lines =
      selected_messages(others, carriers.empty() ? kSelectedMessages : kOtherMessages);
  for (const MessageLine& line : selected_messages(carriers, kSelectedMessages - lines.size()))
    lines.push_back(line);
  std::ranges::sort(lines, {}, &MessageLine::event);
  return lines;
}

/// Of many syncs, a crash is explained by the last start and end on each node before it.
std::vector<MessageLine> without_early_syncs(std::vector<MessageLine> notes,
                                             const History& history) {
  constexpr std::ptrdiff_t kSyncLinesWhole = 8;
  constexpr int kSyncLinesOfACrash = 2;
  const auto is_sync = [](const MessageLine& line) {
    return line.event->kind != NetworkEvent::Kind::kState;
  };
  if (std::ranges::count_if(notes, is_sync) <= kSyncLinesWhole) return notes;
  std::set<const NetworkEvent*> kept;
  for (const FaultWindow& fault : history.faults) {
    std::map<std::uint32_t, int> lines_of_node;
    for (auto line = notes.rbegin(); fault.kind == "crash" && line != notes.rend(); ++line) {
      const std::uint32_t node = line->event->from;
      const bool is_struck = fault.target.empty() || has_word(fault.target, name_of_node(node));
      if (is_sync(*line) && is_struck && line->event->at < fault.start &&
          lines_of_node[node]++ < kSyncLinesOfACrash)
        kept.insert(line->event);
    }
  }
  std::erase_if(
      notes, [&](const MessageLine& line) { return is_sync(line) && !kept.contains(line.event); });
  return notes;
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
    const auto fault = std::ranges::find(history.faults, event.at, &FaultWindow::start);
    calls.push_back(
        {.kind = ShownCall::Kind::kFault,
         .text = (event.kind == NetworkEvent::Kind::kFault ? "fault: " : "") + visible(event.text),
         .start = event.at,
         .end = event.at,
         .ms = event.ms,
         .bearing = fault == history.faults.end() ? ShownCall::Bearing::kDisturbs
                                                  : bearing_of(*fault, true)});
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

void add_network_messages(const History& history, Position until,
                          const std::optional<model::Failure>& failure, Counterexample& shown) {
  name_failed_code(history, shown.calls);
  const std::vector<MessageLine> all_messages = distinct_messages(message_lines(history, until));
  const std::vector<MessageLine> all_notes = note_lines(history, until);
  const auto messages = messages_that_matter(all_messages, marks_of_writes(failure, history));
  const auto notes = messages_that_matter(without_early_syncs(all_notes, history), {});
  add_message_lines(messages, shown.calls);
  add_message_lines(notes, shown.calls);
  const std::size_t left_out =
      all_messages.size() + all_notes.size() - messages.size() - notes.size();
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
