// The part of NetworkDriver that writes what the nodes have reported into the history.
#include <algorithm>
#include <utility>

#include "checker/judge/failure_cause.h"
#include "checker/model/call_errors.h"
#include "checker/model/model.h"
#include "checker/visible.h"
#include "harness/run/network/change_text.h"
#include "harness/run/network/network_driver.h"
#include "harness/run/run_points.h"
#include "harness/run/store_closing.h"
#include "harness/support/secrets.h"
#include "harness/support/text/words.h"
#include "harness/workload/table/network/network_offer.h"
#include "harness/workload/table/revisions.h"

namespace causalcheck {

void NetworkDriver::take_points() {
  for (const NetworkReport::Fired& fired : report_.fired) {
    if (fired.number >= armed_names_.size())
      throw AdapterMisuse("the adapter reports a point that was not armed");
    const Position at = position_at(fired.at) + 1;
    const std::string text =
        buggify_text(armed_names_[fired.number]) + " is true at " + node_name(fired.node % nodes_);
    history_.network_events.push_back({.kind = NetworkEvent::Kind::kFault,
                                       .at = at,
                                       .ms = static_cast<double>(fired.at.ms),
                                       .text = text});
    const auto later = std::ranges::upper_bound(history_.faults, at, {}, &FaultWindow::start);
    history_.faults.insert(later, {.kind = model::kBuggifyFault, .start = at, .detail = text});
  }
}

// The starts of calls are merged with their ends, so that an end after its client's next call is
// ignored.
void NetworkDriver::take_steps() {
  auto ended = report_.ended.begin();
  auto passed = report_.passed.begin();
  const auto take_ends_before = [&](Position tick) {
    for (; passed != report_.passed.end() && passed->tick < tick; ++passed) {
      if (passed->call < places_.size() && places_[passed->call] != kNoCall)
        history_.api_calls[places_[passed->call]].node = passed->node % nodes_;
    }
    for (; ended != report_.ended.end() && ended->at.tick < tick; ++ended) {
      if (ended->call >= places_.size())
        throw AdapterMisuse("the adapter has ended a call that was not made");
      const std::size_t place = std::exchange(places_[ended->call], kNoCall);
      if (place == kNoCall) continue;
      ApiCall& call = history_.api_calls[place];
      ended->reply.called_ms = call.reply.called_ms;
      ended->reply.returned_ms = static_cast<double>(ended->at.ms);
      call.reply = std::move(ended->reply);
      call.end = position_at(ended->at);
      call.node = ended->node % nodes_;
      if (offer_.has_revisions) take_revisions(call);
      results_.note(call);
      open_.erase(call.client);
    }
  };
  auto at = report_.at.begin();
  auto first = first_steps_.begin();
  for (std::size_t i = 0; i < steps_.size() && at != report_.at.end(); ++i) {
    if (steps_[i].kind == NetworkStep::Kind::kRun) continue;
    take_ends_before(at->tick);
    if (first != first_steps_.end() && first->first == i) changes_[first++->second].at = *at;
    if (steps_[i].kind == NetworkStep::Kind::kCall) begin_call(steps_[i], *at);
    ++at;
  }
  take_ends_before(kNever);
}

void NetworkDriver::begin_call(const NetworkStep& step, const NetworkMoment& at) {
  give_up(step.client, at);
  open_[step.client] = static_cast<std::uint32_t>(places_.size());
  places_.push_back(history_.api_calls.size());
  const auto recorded = recorded_as_.find(step.call);
  history_.api_calls.push_back(
      {.invocation = recorded == recorded_as_.end() ? *step.call : recorded->second,
       .reply = {.called_ms = static_cast<double>(at.ms)},
       .client = step.client,
       .start = position_at(at),
       .node = step.node});
}

void NetworkDriver::give_up(ClientId client, const NetworkMoment& at) {
  const auto open = open_.find(client);
  if (open == open_.end()) return;
  ApiCall& call = history_.api_calls[std::exchange(places_[open->second], kNoCall)];
  call.reply.result = "";
  call.reply.returned_ms = static_cast<double>(at.ms);
  call.end = position_at(at) - 1;
  open_.erase(open);
}

void NetworkDriver::give_up_calls() {
  const NetworkMoment next{report_.now.tick + 1, report_.now.ms};
  while (!open_.empty()) give_up(open_.begin()->first, next);
  last_call_.clear();
}

void NetworkDriver::retract_from(std::size_t place) { history_.api_calls.resize(place); }

std::string NetworkDriver::printable_message(const std::string& message) {
  constexpr std::size_t kMessageTextBytesMax = 400;
  if (!secrets_) secrets_ = known_secrets();
  const std::string text = scrub_secrets_with(message, *secrets_);
  std::string line;
  for (std::string_view rest = text; !rest.empty();) {
    if (line.size() >= kMessageTextBytesMax) return line + "...";
    const std::size_t length = utf8_length(rest);
    line += length == 0 ? "?" : rest.substr(0, length);
    rest.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return line;
}

void NetworkDriver::take_messages() {
  using enum NetworkEvent::Kind;
  for (const NetworkReport::Send& send : report_.sends) {
    const bool has_fault = send.fault > 0 && send.fault <= changes_.size();
    const auto ends = ends_of_sends_[send.at.tick] = {send.from % nodes_, send.to % nodes_};
    history_.network_events.push_back(
        {kSend, position_at(send.at), static_cast<double>(send.at.ms), ends.first, ends.second,
         has_fault ? position_at(changes_[send.fault - 1].at) : 0, printable_message(send.text)});
  }
  for (const NetworkReport::Receipt& receipt : report_.receipts) {
    const auto [from, to] = ends_of_sends_[receipt.sent];
    history_.network_events.push_back({kReceipt, position_at(receipt.at),
                                       static_cast<double>(receipt.at.ms), from, to,
                                       position_at({receipt.sent})});
  }
  for (const NetworkReport::Note& note : report_.notes) {
    history_.network_events.push_back({note.kind, position_at(note.at) + 1,
                                       static_cast<double>(note.at.ms), note.node % nodes_,
                                       note.node % nodes_, 0, printable_message(note.text)});
  }
}

// A fault of links counts once it has met a message.
void NetworkDriver::record_changes() {
  for (const std::uint32_t fault : report_.hits) {
    if (fault > 0 && fault <= changes_.size()) changes_[fault - 1].has_hit = true;
  }
  const bool holds = holds_messages(FaultKind::kPartition, contract_);
  for (Change& change : changes_) {
    if (!change.has_hit || change.at.tick == 0 || std::exchange(change.is_recorded, true)) continue;
    const Position at = position_at(change.at);
    const std::optional<FaultKind> kind = change.what.fault;
    const bool cuts_handler =
        change.is_at_send && std::ranges::any_of(report_.sends, [&](const auto& send) {
          return send.at.tick + 1 == change.at.tick && send.at.ms == change.at.ms &&
                 has(change.what.to, send.from);
        });
    history_.network_events.push_back(
        {.kind = kind ? NetworkEvent::Kind::kFault : NetworkEvent::Kind::kHeal,
         .at = at,
         .ms = static_cast<double>(change.at.ms),
         .text = change_text(change.what, nodes_, holds) +
                 (cuts_handler ? ", right after that send" : "") +
                 (change.what.target == NetworkChange::Target::kEnding ? ", for the rest of the run"
                                                                       : "")});
    if (!kind) continue;
    has_held_ = has_held_ || holds_messages(*kind, contract_);
    const auto later = std::ranges::upper_bound(history_.faults, at, {}, &FaultWindow::start);
    history_.faults.insert(later, {.kind = std::string(to_string(*kind)), .start = at});
  }
}

void NetworkDriver::take_failure() {
  const auto add_last_line = [this](std::string text) {
    history_.network_events.push_back({.kind = NetworkEvent::Kind::kHeal,
                                       .at = position_at(report_.now) + 1,
                                       .ms = static_cast<double>(report_.now.ms),
                                       .text = std::move(text)});
  };
  if (has_backlog() || !report_.outside_end.empty()) {
    has_failed_ = true;
  } else if (report_.storm) {
    record_failure(
        kMessageStorm,
        "the nodes send messages without end: more and more of them, the last one from " +
            node_name(*report_.storm));
  } else if (const std::optional<NetworkReport::BrokenInvariant>& broken = report_.broken) {
    add_last_line("the invariant fails");
    record_failure(kBrokenInvariant,
                   (broken->text.empty() ? "it is false" : printable_message(broken->text)) +
                       ", after an event at " + node_name(broken->node));
  } else if (const std::optional<NetworkReport::Failure>& failure = report_.failure) {
    add_last_line(node_name(failure->node) + " fails");
    record_failure("store-crash", node_name(failure->node) + " failed: " +
                                      scrub_secrets(error_in_one_line(failure->error)));
  }
}

void NetworkDriver::record_failure(std::string kind, std::string detail) {
  has_failed_ = true;
  history_.faults.push_back({.kind = std::move(kind),
                             .start = position_at(report_.now) + 2,
                             .detail = std::move(detail),
                             .is_failure = true});
}

// The history needs a call that shows what ended the adapter.
void NetworkDriver::record_error(const Error& error, NetworkReport journal) {
  has_failed_ = true;
  error_ = error;
  give_up_calls();
  const bool has_journal = journal.last_node && journal.now.tick >= report_.now.tick;
  if (has_journal) {
    report_.now = journal.now;
    report_.sends = std::move(journal.sends);
    report_.receipts = std::move(journal.receipts);
    report_.notes = std::move(journal.notes);
    report_.fired = std::move(journal.fired);
    for (const NetworkReport::Send& send : report_.sends) report_.hits.push_back(send.fault);
    take_messages();
    record_changes();
    take_points();
  }
  const Position at = position_at(report_.now) + 2;
  const Datum ms =
      Datum::of_number(static_cast<double>(std::max<std::int64_t>(steps_.front().ms, 1)));
  const bool has_hung = error.code == ErrorCode::kDeadline || error.fatal == FatalEnd::kHang;
  const auto now = static_cast<double>(report_.now.ms);
  history_.api_calls.push_back(
      {{ApiVerb::kWait, {}, Datum::of_list({ms, Datum::of_boolean(false)})},
       {.result = has_hung ? model::kNoReturn
                           : printable_message(error.text.substr(0, error.text.find('\n'))),
        .called_ms = now,
        .returned_ms = now,
        .fatal = has_hung ? FatalEnd::kHang : FatalEnd::kExit},
       0,
       at,
       at + 1});
  if (has_journal) history_.api_calls.back().node = *journal.last_node % nodes_;
}

void NetworkDriver::record_fact(const char* name, const Datum& value) {
  Datum& offer = history_.api_calls.front().reply.result;
  offer = offer.with("network", offer["network"].with(name, value));
}

}  // namespace causalcheck
