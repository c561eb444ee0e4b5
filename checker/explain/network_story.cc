#include "checker/explain/network_story.h"

#include <algorithm>
#include <cctype>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "checker/judge/failure_cause.h"
#include "checker/model/table_offer.h"
#include "checker/visible.h"

namespace causalcheck {
namespace {

constexpr std::size_t kMessagesShownMax = 12;
constexpr std::size_t kLastMessagesOfAStorm = 4;
constexpr std::size_t kMessageBytesShown = 120;

std::string name_of_node(std::uint32_t node) { return 'n' + std::to_string(node); }

const ApiCall* call_that_starts_at(Position start, const History& history) {
  const auto found = std::ranges::lower_bound(history.api_calls, start, {}, &ApiCall::start);
  return found == history.api_calls.end() || found->start != start ? nullptr : &*found;
}

bool has_word(const std::string& text, const std::string& word) {
  const auto is_in_word = [&text](std::size_t at) {
    return at < text.size() && std::isalnum(static_cast<unsigned char>(text[at])) != 0;
  };
  for (std::size_t at = text.find(word); at != std::string::npos; at = text.find(word, at + 1)) {
    if (!is_in_word(at - 1) && !is_in_word(at + word.size())) return true;
  }
  return false;
}

/// The value by which the messages of a write can be recognised. Empty if there is none.
std::string written_word(const Invocation& call) {
  const Datum& first = call.arguments.at(0);
  const Datum& item = first.at(0);
  const Datum& value = call.verb == ApiVerb::kEnqueue ? first
                       : !first.is_list()             ? call.arguments.at(1)
                       : item.is_list()               ? item.at(1)
                                                      : item["value"];
  if (row_of(call.verb).takes(ApiArgument::kAmount)) return {};
  return value.is_number() ? value.json() : value.text();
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

class MessagePicker {
 public:
  MessagePicker(const History& history, Position until) {
    for (const NetworkEvent& event : history.network_events) {
      if (event.at > until) break;
      if (event.kind == NetworkEvent::Kind::kSend) sends_.push_back(&event);
      if (event.kind == NetworkEvent::Kind::kReceipt) receipts_[event.cause].push_back(&event);
      if (event.kind <= NetworkEvent::Kind::kReceipt) last_before_[event.at] = &event;
      if (event.kind == NetworkEvent::Kind::kFault && event.text.ends_with("lost"))
        losses_.insert(event.at);
    }
  }

  /// The first message on each link that has the write's value. `readers` are nodes.
  void pick_for_write(const ApiCall& write, const std::set<std::uint32_t>& readers) {
    const std::string word = written_word(write.invocation);
    const auto mentions = [&](const NetworkEvent* send) {
      return !word.empty() && has_word(send->text, word);
    };
    const bool is_readable = std::ranges::any_of(sends_, mentions);
    std::set<std::pair<std::uint32_t, std::uint32_t>> links;
    std::set<std::uint32_t> reached{write.node.value_or(0)};
    for (const NetworkEvent* const send : sends_) {
      const bool carries = is_readable ? mentions(send) : send->from == write.node;
      if (send->at < write.start || !carries || reached.contains(send->to)) continue;
      const bool is_first = links.emplace(send->from, send->to).second;
      const bool is_prompt = arrives_promptly(*send);
      if (is_prompt) reached.insert(send->to);
      if (is_prompt ? readers.contains(send->to) : is_first) pick(*send);
    }
  }

  /// The first message that the fault has met, unless one is picked; and the one that it follows at
  /// once.
  void pick_for_fault(const ShownCall& fault) {
    const auto is_met = [&fault](const NetworkEvent* send) { return send->cause == fault.start; };
    const auto first = std::ranges::find_if(sends_, is_met);
    if (first != sends_.end()) {
      if (std::ranges::none_of(picked_, [&](const auto& one) { return is_met(one.second); }))
        pick(**first);
    } else if (const auto after = last_before_.lower_bound(fault.start);
               after != last_before_.begin()) {
      const NetworkEvent& last = *std::prev(after)->second;
      if (last.ms == fault.ms && last.at + 2 >= fault.start)
        pick_at(last.kind == NetworkEvent::Kind::kSend ? last.at : last.cause);
    }
  }

  /// What the node of a call has heard last before it answered.
  void pick_for_answer(const ApiCall& call) {
    const auto last = std::make_reverse_iterator(last_before_.lower_bound(call.end));
    for (auto event = last; event != last_before_.rend() && event->first > call.start; ++event) {
      if (event->second->kind != NetworkEvent::Kind::kReceipt || event->second->to != call.node)
        continue;
      return pick_at(event->second->cause);
    }
  }

  /// Those that arrive late or twice, the last ones first: a stale message is a common cause.
  void pick_late(std::size_t count) {
    for (auto event = last_before_.rbegin(); event != last_before_.rend() && count > 0; ++event) {
      const NetworkEvent& receipt = *event->second;
      const auto send = last_before_.find(receipt.cause);
      if (receipt.kind != NetworkEvent::Kind::kReceipt || send == last_before_.end() ||
          receipt.ms <= send->second->ms + 1 || picked_.contains(receipt.cause))
        continue;
      pick(*send->second);
      --count;
    }
  }

  void pick_all_if_few() {
    if (sends_.size() > kMessagesShownMax) return;
    for (const NetworkEvent* const send : sends_) pick(*send);
  }

  void pick_last_receipts(std::size_t count) {
    for (auto event = last_before_.rbegin(); event != last_before_.rend() && count > 0; ++event) {
      if (event->second->kind != NetworkEvent::Kind::kReceipt) continue;
      pick_at(event->second->cause);
      --count;
    }
  }

  void add_lines(std::vector<ShownCall>& calls) {
    for (const auto& [at, send] : picked_) {
      const std::vector<const NetworkEvent*>& receipts = receipts_[at];
      const std::string link = name_of_node(send->from) + " -> " + name_of_node(send->to) + "  ";
      const std::string text =
          visible(send->text.size() <= kMessageBytesShown
                      ? send->text
                      : std::string(utf8_start(send->text, kMessageBytesShown)) + "...");
      const bool is_prompt = arrives_promptly(*send);
      const char* const fate = is_prompt                       ? ""
                               : !receipts.empty()             ? "   (arrives later)"
                               : losses_.contains(send->cause) ? "   (lost)"
                                                               : "   (has not arrived)";
      calls.push_back({.kind = ShownCall::Kind::kMessage,
                       .text = link + text + fate,
                       .start = at,
                       .end = at,
                       .ms = send->ms});
      for (std::size_t i = is_prompt ? 1 : 0; i < receipts.size(); ++i) {
        calls.push_back({.kind = ShownCall::Kind::kMessage,
                         .text = link + text + (i == 0 ? "   (arrives now)" : "   (arrives again)"),
                         .start = receipts[i]->at,
                         .end = receipts[i]->at,
                         .ms = receipts[i]->ms});
      }
    }
    std::ranges::stable_sort(calls, {}, &ShownCall::start);
  }

 private:
  bool arrives_promptly(const NetworkEvent& send) {
    const std::vector<const NetworkEvent*>& receipts = receipts_[send.at];
    return !receipts.empty() && receipts.front()->ms <= send.ms + 1;
  }

  void pick(const NetworkEvent& send) {
    if (picked_.size() < kMessagesShownMax) picked_[send.at] = &send;
  }

  void pick_at(Position sent) {
    const auto send = last_before_.find(sent);
    if (send != last_before_.end() && send->second->kind == NetworkEvent::Kind::kSend)
      pick(*send->second);
  }

  std::vector<const NetworkEvent*> sends_{};
  std::map<Position, std::vector<const NetworkEvent*>> receipts_{};  // by their send
  std::map<Position, const NetworkEvent*> last_before_{};            // sends and receipts
  std::set<Position> losses_{};  // the faults that drop messages
  std::map<Position, const NetworkEvent*> picked_{};
};

}  // namespace

void add_network_faults(const History& history, Position until, std::vector<ShownCall>& calls) {
  for (const NetworkEvent& event : history.network_events) {
    if (event.kind <= NetworkEvent::Kind::kReceipt || event.at >= until) continue;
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

void add_network_messages(const History& history, Position until, std::vector<ShownCall>& calls) {
  name_failed_code(history, calls);
  MessagePicker picker(history, until);
  const FaultWindow* const failure = failure_in(history);
  const bool is_storm = failure != nullptr && failure->kind == kMessageStorm;
  if (failure != nullptr && failure->kind != kNoProgress) {
    picker.pick_last_receipts(is_storm ? kLastMessagesOfAStorm : 2);
  }
  std::set<std::uint32_t> readers;
  for (const ShownCall& line : calls) {
    if (line.is_involved && line.node) readers.insert(*line.node);
  }
  for (const bool is_involved : {true, false}) {
    for (const ShownCall& line : calls) {
      const ApiCall* const call = line.node && line.is_involved == is_involved
                                      ? call_that_starts_at(line.start, history)
                                      : nullptr;
      if (call != nullptr && row_of(call->invocation.verb).writes &&
          call->reply.status != ApiReply::Status::kRejected) {
        picker.pick_for_write(*call, readers);
      }
      if (call != nullptr && is_involved && call->reply.is_ok()) picker.pick_for_answer(*call);
    }
    for (const ShownCall& line : calls) {
      if (is_involved && line.kind == ShownCall::Kind::kFault && line.text.starts_with("fault: "))
        picker.pick_for_fault(line);
    }
    if (is_involved) picker.pick_late(2);
  }
  if (!is_storm) picker.pick_all_if_few();
  picker.add_lines(calls);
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
  if (declared["links"].is_null() &&
      (has("loss") || has("partition") || has("reorder") || has("duplicate"))) {
    advice.push_back(std::string("if the store's transport rules such faults out, ") + where +
                     " links (docs/reference/networks.md#the-contract)");
  }
  if (has("crash") && declared["restarts"].is_null() && !offer.network->is_real_time) {
    advice.emplace_back(
        "a node has restarted, and only `kept` survives that "
        "(docs/reference/networks.md#the-contract)");
  }
  if (has("skew") && declared["skew_ms"].is_null())
    advice.emplace_back("if the store needs closer clocks, declare skew_ms");
  if (has(kMessageStorm))
    advice.emplace_back("if the nodes do that on purpose, declare endless_messages: true");
  if (has(kNoProgress)) {
    advice.emplace_back(
        "a node has to reject a call that it cannot serve, and can wait only for its own timers; "
        "if it only needs longer, declare lag_ms");
  }
  return advice;
}

}  // namespace causalcheck
