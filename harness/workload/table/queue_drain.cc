#include "harness/workload/table/queue_drain.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <thread>
#include <utility>
#include <vector>

namespace causalcheck {
namespace {

/// One call of `drain`. It counts the waits that it asks for and reads no clock, so that a
/// simulated run stays deterministic.
class QueueDrain {
 public:
  QueueDrain(ApiCall& drain, const TableOffer& offer, const SendCalls& send)
      : drain_(drain), offer_(offer), send_(send) {}

  [[nodiscard]] Result<std::size_t> run() && {
    const bool is_complete = take_all();
    if (sent_.has_error()) return sent_;
    drain_.reply = std::move(last_.reply);
    drain_.reply.called_ms = began_ms_;
    if (is_complete) drain_.reply.result = Datum::of_list(std::move(values_));
    drain_.start = last_.start;
    drain_.end = last_.end;
    return sent_;
  }

 private:
  static constexpr std::size_t kValuesMax = 10'000;
  static constexpr std::uint32_t kFirstHandle = 2'000'000'000;  // above those of scripts
  static constexpr double kWaitMaxMs = 100;

  /// False if a call did not succeed.
  bool take_all() {
    const std::uint32_t handle = offer_.has_acks ? kFirstHandle + drain_.client : 0;
    while (values_.size() < kValuesMax) {
      if (!make({.verb = ApiVerb::kDequeue, .on = drain_.invocation.on, .handle = handle}))
        return false;
      const Datum& value = last_.reply.result;
      if (value.is_null() || value["$"] == "undefined") {
        if (silent_ms_ >= offer_.contract.lag_ms) break;
        if (!wait()) return false;
        continue;
      }
      values_.push_back(value);
      silent_ms_ = 0;
      if (handle != 0 && !make({.verb = ApiVerb::kAck, .on = Datum::of_number(handle)}))
        return false;
    }
    return true;
  }

  // Where `wait` only moves the store's clock, a message may still need real time. So the lag
  // passes in real time first, and then on that clock.
  bool wait() {
    const double lag_ms = offer_.contract.lag_ms;
    const double ms = std::min(std::ceil(lag_ms / 4), kWaitMaxMs);
    const std::chrono::duration<double, std::milli> pause(ms);
    silent_ms_ += ms;
    if (offer_.moves_clock) std::this_thread::sleep_for(pause);
    if (offer_.moves_clock && silent_ms_ < lag_ms) return true;
    const Datum asked = Datum::of_number(offer_.moves_clock ? std::ceil(lag_ms) : ms);
    if (make({ApiVerb::kWait, {}, Datum::of_list({asked, Datum::of_boolean(false)})})) return true;
    if (last_.reply.status != ApiReply::Status::kSkipped) return false;
    std::this_thread::sleep_for(pause);
    return true;
  }

  bool make(Invocation call) {
    last_ = {std::move(call), {}, drain_.client, 1, 2};
    sent_ = send_({&last_, 1});
    if (began_ms_ == 0) began_ms_ = last_.reply.called_ms;
    if (sent_.has_value() && last_.reply.is_ok()) return true;
    if (values_.empty()) return false;
    // Messages have been taken, so the drain must not pass for a call without an effect.
    if (sent_.has_error() && sent_.error().code == ErrorCode::kUnavailable) {
      sent_ = Error(ErrorCode::kConnectionLost, sent_.error().text);
    } else if (last_.reply.status == ApiReply::Status::kSkipped &&
               last_.invocation.verb != ApiVerb::kWait) {
      last_.reply = {ApiReply::Status::kFailed, last_.invocation.method() + " was skipped"};
    }
    return false;
  }

  ApiCall& drain_;
  const TableOffer& offer_;
  const SendCalls& send_;
  std::vector<Datum> values_{};
  double began_ms_ = 0;
  double silent_ms_ = 0;  // since the last message
  ApiCall last_{};
  Result<std::size_t> sent_{};
};

}  // namespace

Result<std::size_t> send_or_drain(std::span<ApiCall> calls, const TableOffer& offer,
                                  const SendCalls& send) {
  if (offer.takes_drain || calls.empty()) return send(calls);
  const auto drain = std::ranges::find_if(
      calls, [](const ApiCall& call) { return call.invocation.verb == ApiVerb::kDrain; });
  if (drain != calls.begin()) return send({calls.begin(), drain});
  return QueueDrain(*drain, offer, send).run();
}

}  // namespace causalcheck
