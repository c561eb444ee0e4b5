#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <utility>

#include "harness/faults/fault_injector.h"
#include "harness/faults/request_fate.h"
#include "harness/faults/wire/wire_fault.h"

namespace causalcheck {

// The life of one request under faults. A Request has
//
//   Answer                    a Result
//   Answer send(deadline)     makes the call that it stands for, in a BackendScope
//   left()                    the request has left the client, if only to get lost: those behind it
//                             may go
//   send_later()              the same as something that can be called when the caller is gone, or
//                             an empty function where that makes no sense
//   Answer cut(answer, n)     the answer, cut somewhere that `n` in [0, 256) says
//   keep(answer)              what the answer held, and nobody will be told, must not get lost
//
// Each fault is seen by the caller as harness/support/result.h says that it may be: kUnavailable
// only when nothing was sent.

/// How long a late request may take: nobody waits for its answer.
inline constexpr Time kLateAnswerLimit = std::chrono::seconds(10);

/// What a client is told whose answer was cut.
inline Error undecodable() { return Error(ErrorCode::kUndecodable, "the answer was cut"); }

/// What most requests have in common: nothing to let go of, to send later or to keep.
template <class Given>
struct PlainRequest {
  using Answer = Given;
  static void left() {}
  static std::function<void()> send_later() { return {}; }
  static Answer cut(Answer, std::uint32_t) { return undecodable(); }
  static void keep(Answer&) {}
};

/// A fault that acts on one request: a window of the history as long as this lives.
class FaultInjector::Effect {
 public:
  Effect(FaultInjector& faults, FaultKind kind, const std::string& target)
      : faults_(faults), window_(faults.began(kind, target, faults.current_call())) {}
  ~Effect() { faults_.ended(window_); }
  Effect(const Effect&) = delete;
  Effect& operator=(const Effect&) = delete;

 private:
  FaultInjector& faults_;
  const std::size_t window_;
};

template <class Request>
typename Request::Answer FaultInjector::exchange(FaultedClient& client, FaultSite site,
                                                 Time deadline, Request& request) {
  const HarnessScope here(scheduler_);
  deadline = during_long_fault(deadline);
  if (disk_ != nullptr) begin_disk_call(client);
  if (stopped_) {
    typename Request::Answer answer = request.send(deadline);
    if (disk_ != nullptr) end_disk_call(client, answer.has_error());
    return answer;
  }
  RequestFate fate = draw_fate(client, site);
  const auto waits_in_vain = [&] {
    give_up(client, fate.by.parameter, deadline);
    return Error(ErrorCode::kDeadline, fate.told);
  };

  if (fate.end == RequestEnd::kRequestLate) {
    if (std::function<void()> later = request.send_later()) {
      send_later(client, fate.by.parameter, std::move(later));
      request.left();
      return waits_in_vain();
    }
    fate = {};
  }
  if (on_wire_) {
    deadline = patience_of(client, deadline);
    if (fate.by.kind && kOfTheBytes.contains(*fate.by.kind)) {
      return over_the_wire(client, fate.by, deadline, request);
    }
  }

  std::optional<Effect> effect;
  // A second request need not come to be: its effect begins with it.
  if (fate.by.kind && !fate.sent_twice) effect.emplace(*this, *fate.by.kind, client.label);
  if (fate.end == RequestEnd::kRefused) return Error(ErrorCode::kUnavailable, fate.told);
  if (fate.end == RequestEnd::kRequestLost) {
    request.left();
    return waits_in_vain();
  }
  sleep_for(client, fate.request_delay);

  const std::optional<Cut> cut = aim_cut(client);
  typename Request::Answer answer = request.send(deadline);
  if (cut) make_cut(*cut);
  if (disk_ != nullptr) end_disk_call(client, answer.has_error());
  if (client.strike.kind) strike(client);  // at the latest when the answer is on its way
  // The client hears of the first only. Where that was refused nothing is sent again: the second
  // might be let in, and the refusal be a lie.
  const bool refused = answer.has_error() && outcome_of(answer.error().code) == Outcome::kFail;
  if (fate.sent_twice && !refused) {
    effect.emplace(*this, *fate.by.kind, client.label);
    static_cast<void>(request.send(deadline));
  }
  sit_out_pause(client);
  sleep_for(client, fate.answer_delay);
  if (fate.end == RequestEnd::kAnswered) fate = fate_at_link(client, Direction::kAnswers);

  switch (fate.end) {
    case RequestEnd::kCut:
      return request.cut(std::move(answer), fate.by.parameter);
    case RequestEnd::kReset:
      request.keep(answer);
      return Error(ErrorCode::kConnectionLost, fate.told);
    case RequestEnd::kAnswerLost:
      request.keep(answer);
      return waits_in_vain();
    case RequestEnd::kAnswerLate:
      client.raw->sleep_until(limit_of(client, deadline));
      request.keep(answer);
      return Error(ErrorCode::kDeadline, fate.told);
    default:
      return answer;
  }
}

// The request as it is, over connections that meet the fault. What comes of it the session says.
template <class Request>
typename Request::Answer FaultInjector::over_the_wire(FaultedClient& client,
                                                      const DrawnFault& fault, Time deadline,
                                                      Request& request) {
  const WireFault wire = wire_fault_at_call(fault);
  const LinkEffects before = links_->effects(client.label);
  const bool strikes = links_->strike(client.label, wire.way, wire.treatment);
  std::optional<std::size_t> window;
  if (strikes) {
    window = links_->is_shared() ? began(*fault.kind, kAllClients)
                                 : began(*fault.kind, client.label, current_call());
  }
  const bool gives_up = strikes && wire.gives_up;
  typename Request::Answer answer =
      request.send(gives_up ? std::min(deadline, client.raw->now() + wire.patience) : deadline);
  if (strikes) {
    // A call that the shorter deadline ended was affected, even if no byte was touched.
    const auto has_hole = [&] {
      return gives_up && (answer.has_error() ||
                          took_effect(*fault.kind, before, links_->effects(client.label)));
    };
    // What was swallowed has left a hole in the stream. A fault that is taken back must not end a
    // connection, because nothing would explain the next error.
    const bool had_hole = has_hole();
    if (had_hole) links_->reset_connections(client.label);
    links_->lift(client.label);
    if (has_hole()) {
      if (!had_hole) links_->reset_connections(client.label);
      ended(*window);
    } else {
      conclude(*window, *fault.kind, client.label, before);
    }
  }
  if (client.strike.kind) strike(client);
  sit_out_pause(client);
  return answer;
}

}  // namespace causalcheck
