// The model of a queue with competing consumers. Each message is different, so nothing is searched.
#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "checker/model/map_state.h"
#include "checker/model/models.h"
#include "checker/model/table_offer.h"

namespace causalcheck::model {
namespace {

struct Delivery {
  std::size_t call = 0;
  std::size_t place = 0;  // in the result of a drain
  const ApiCall* ack = nullptr;
  const ApiCall* nack = nullptr;
};

struct QueuedMessage {
  std::size_t enqueue = 0;
  std::vector<Delivery> deliveries{};
};

class QueueCheck {
 public:
  QueueCheck(const History& history, const Contract& contract)
      : history_(history),
        calls_(history.api_calls),
        is_fifo_(contract.is_fifo),
        delivers_once_(contract.delivers_once),
        lags_(contract.lag_ms > 0),
        redelivery_ms_(contract.redelivery_ms),
        acks_(offer_in(history).has_acks) {}

  Result run() && {
    if (!collect()) return std::move(result_);
    const std::vector<bool> overlapped = overlapped_calls(history_);
    for (std::size_t i = 0; i < calls_.size() && !result_.failure; ++i) {
      const ApiCall& call = calls_[i];
      const ApiVerb verb = call.invocation.verb;
      if (!call.reply.is_ok() || row_of(verb).reach != ApiReach::kQueue) continue;
      if (row_of(verb).returns != '-') ++result_.checked;
      const std::vector<Datum> values = delivered_by(call);
      for (std::size_t place = 0; place < values.size(); ++place) {
        check_delivery({i, place}, values[place]);
      }
      if (overlapped[i] || result_.failure) continue;
      if (verb == ApiVerb::kLength) check_length(i);
      if (verb == ApiVerb::kDrain || (verb == ApiVerb::kDequeue && values.empty() && !lags_)) {
        check_nothing_is_left(i);
      }
    }
    return std::move(result_);
  }

 private:
  static std::vector<Datum> delivered_by(const ApiCall& call) {
    const Datum& result = call.reply.result;
    if (!call.reply.is_ok()) return {};
    if (call.invocation.verb == ApiVerb::kDrain) return result.items();
    const bool has_one = call.invocation.verb == ApiVerb::kDequeue && !result.is_null();
    return has_one ? std::vector{result} : std::vector<Datum>();
  }

  /// False if a message is enqueued twice, as only a script that was edited does.
  bool collect() {
    std::map<double, std::pair<const ApiCall*, const ApiCall*>> answers;  // by handle
    for (std::size_t i = 0; i < calls_.size(); ++i) {
      const Invocation& call = calls_[i].invocation;
      if (!calls_[i].reply.is_ok() && !calls_[i].reply.is_unknown()) continue;
      if (call.verb == ApiVerb::kAck) answers[call.on.number()].first = &calls_[i];
      if (call.verb == ApiVerb::kNack) answers[call.on.number()].second = &calls_[i];
      if (call.verb != ApiVerb::kEnqueue) continue;
      result_.is_undecided = !messages_.try_emplace(call.arguments.at(0), QueuedMessage{i}).second;
      if (result_.is_undecided) return false;
    }
    for (std::size_t i = 0; i < calls_.size(); ++i) {
      const std::vector<Datum> values = delivered_by(calls_[i]);
      const bool drains = calls_[i].invocation.verb == ApiVerb::kDrain;
      const auto [ack, nack] = answers[calls_[i].invocation.handle];
      for (std::size_t place = 0; place < values.size(); ++place) {
        const auto found = messages_.find(values[place]);
        if (found == messages_.end()) continue;
        found->second.deliveries.push_back({i, place, drains ? &calls_[i] : ack, nack});
      }
    }
    return true;
  }

  void fail(std::size_t call, Mismatch mismatch) {
    if (!result_.failure) result_.failure = {call, std::move(mismatch)};
  }

  [[nodiscard]] bool precedes(const Delivery& a, const Delivery& b) const {
    return a.call == b.call ? a.place < b.place : calls_[a.call].end < calls_[b.call].start;
  }

  template <class Test>
  [[nodiscard]] std::size_t count_between(Position from, Position to, const Test& test) const {
    return static_cast<std::size_t>(std::ranges::count_if(calls_, [&](const ApiCall& call) {
      return end_of(call) > from && call.start < to && test(call);
    }));
  }

  [[nodiscard]] bool has_fault_before(Position position) const {
    return std::ranges::any_of(history_.faults,
                               [&](const FaultWindow& fault) { return fault.start < position; });
  }

  /// How many messages may have gone to a consumer that never learned of it.
  [[nodiscard]] std::size_t unseen_before(const ApiCall& call) const {
    const auto has_no_answer = [](ApiVerb verb) {
      return [verb](const ApiCall& one) {
        return one.invocation.verb == verb && one.reply.is_unknown();
      };
    };
    if (count_between(0, call.end, has_no_answer(ApiVerb::kDrain)) > 0) return messages_.size();
    return count_between(0, call.end, has_no_answer(ApiVerb::kDequeue));
  }

  /// Whether `first` gave its message back before `again` returned, or may have.
  [[nodiscard]] bool may_have_returned(const Delivery& first, const Delivery& again) const {
    const Position from = calls_[first.call].start;
    const Position to = calls_[again.call].end;
    if (has_fault_before(to)) return true;
    if (!acks_) return false;
    const bool is_acked = first.ack != nullptr && first.ack->reply.is_ok() &&
                          (first.ack->end < calls_[again.call].start || first.call == again.call);
    const auto releases = [](const ApiCall& call) {
      return call.invocation.verb == ApiVerb::kReopen || call.invocation.verb == ApiVerb::kWait;
    };
    if (count_between(from, is_acked ? first.ack->end : to, releases) > 0) return true;
    return !is_acked && (redelivery_ms_ > 0 || (first.nack != nullptr && first.nack->start < to));
  }

  void check_delivery(const Delivery& own, const Datum& value) {
    const auto found = messages_.find(value);
    const ApiCall& call = calls_[own.call];
    if (found == messages_.end() || calls_[found->second.enqueue].start > call.end) {
      return fail(own.call, {{}, "nobody enqueued " + brief_text(value)});
    }
    const QueuedMessage& message = found->second;
    const auto self = std::ranges::find_if(message.deliveries, [&](const Delivery& one) {
      return one.call == own.call && one.place == own.place;
    });
    result_.decide(own.call);
    result_.decide(message.enqueue);
    for (auto other = message.deliveries.begin(); other != self && delivers_once_; ++other) {
      if (may_have_returned(*other, *self) ||
          (!precedes(*other, *self) && may_have_returned(*self, *other))) {
        continue;
      }
      return fail(own.call, {{}, brief_text(value) + " was delivered twice", other->call});
    }
    if (!is_fifo_ || self != message.deliveries.begin()) return;
    std::size_t unseen = unseen_before(call);
    for (const auto& [older, other] : messages_) {
      const ApiCall& enqueue = calls_[other.enqueue];
      if (!enqueue.reply.is_ok() || enqueue.end > calls_[message.enqueue].start) continue;
      const auto is_later = [&](const Delivery& one) {
        return std::ranges::any_of(message.deliveries,
                                   [&](const Delivery& mine) { return precedes(mine, one); });
      };
      if (!std::ranges::all_of(other.deliveries, is_later)) continue;
      if (unseen > 0) {
        --unseen;
        continue;
      }
      const bool is_single = call.invocation.verb == ApiVerb::kDequeue;
      return fail(own.call,
                  {is_single ? "an older message" : "",
                   brief_text(older) + " was enqueued before " + brief_text(value), other.enqueue});
    }
  }

  /// Whether `delivery` certainly gave its message back before `call`.
  [[nodiscard]] bool has_returned(const Delivery& delivery, const ApiCall& call) const {
    if (!acks_ || (delivery.ack != nullptr && delivery.ack->start < call.end)) return false;
    if (delivery.nack != nullptr) {
      return delivery.nack->reply.is_ok() && delivery.nack->end < call.start;
    }
    return 0 < count_between(calls_[delivery.call].end, call.start, [&](const ApiCall& one) {
             if (!one.reply.is_ok() || one.start < calls_[delivery.call].end) return false;
             if (redelivery_ms_ == 0) return one.invocation.verb == ApiVerb::kReopen;
             return one.invocation.verb == ApiVerb::kWait &&
                    one.invocation.arguments.at(1).is_false() &&
                    one.invocation.arguments.at(0).number() > redelivery_ms_ + kExpirySlackMs;
           });
  }

  /// The messages that certainly wait in the queue when `call` returns. One that was given back
  /// counts only for a drain, since it may come with a delay.
  [[nodiscard]] std::vector<const std::pair<const Datum, QueuedMessage>*> waiting_at(
      const ApiCall& call) const {
    const bool drains = call.invocation.verb == ApiVerb::kDrain;
    std::vector<const std::pair<const Datum, QueuedMessage>*> waiting;
    for (const auto& entry : messages_) {
      const ApiCall& enqueue = calls_[entry.second.enqueue];
      const bool waits = std::ranges::all_of(entry.second.deliveries, [&](const Delivery& one) {
        return calls_[one.call].start > call.end || (drains && has_returned(one, call));
      });
      if (waits && enqueue.reply.is_ok() && enqueue.end < call.start) waiting.push_back(&entry);
    }
    std::ranges::sort(waiting, {}, [](const auto* entry) { return entry->second.enqueue; });
    return waiting;
  }

  /// An empty queue shows an ack that did nothing, unless messages may come twice. A drain shows
  /// such a nack, unless a restart has given the message back anyway.
  void decide_answers_before(std::size_t empty) {
    const bool shows_acks = delivers_once_ && !has_fault_before(calls_[empty].end);
    bool shows_nacks = calls_[empty].invocation.verb == ApiVerb::kDrain;
    for (std::size_t i = empty; i-- > 0;) {
      const ApiVerb verb = calls_[i].invocation.verb;
      const auto restarts_later = [&](const FaultWindow& fault) {
        return (fault.kind == "crash" || fault.kind == "power-loss") && fault.end > calls_[i].start;
      };
      shows_nacks = shows_nacks && verb != ApiVerb::kReopen &&
                    std::ranges::none_of(history_.faults, restarts_later);
      if ((verb == ApiVerb::kNack && shows_nacks) || (verb == ApiVerb::kAck && shows_acks))
        result_.decide(i);
    }
  }

  void check_nothing_is_left(std::size_t index) {
    if (unseen_before(calls_[index]) == 0) result_.decide(index);
    decide_answers_before(index);
    const auto waiting = waiting_at(calls_[index]);
    if (waiting.size() <= unseen_before(calls_[index])) return;
    const auto& [value, message] = *waiting.front();
    const bool drains = calls_[index].invocation.verb == ApiVerb::kDrain;
    fail(index, {drains ? brief_text(value) + " among them" : "a message",
                 brief_text(value) + (message.deliveries.empty() ? " was never delivered"
                                      : drains ? " was not acknowledged, and never came again"
                                               : " was waiting"),
                 message.enqueue});
  }

  // A length may or may not count the messages that wait for their acknowledgement.
  void check_length(std::size_t index) {
    const ApiCall& call = calls_[index];
    if (has_fault_before(call.end) || unseen_before(call) > 0) return;
    if (!lags_) result_.decide(index);
    const std::size_t least = lags_ ? 0 : waiting_at(call).size();
    std::size_t most = 0;
    for (const auto& [value, message] : messages_) {
      const bool is_done = std::ranges::any_of(message.deliveries, [&](const Delivery& one) {
        return calls_[one.call].end < call.start && !may_have_returned(one, {index}) &&
               (!acks_ || (one.ack != nullptr && one.ack->end < call.start));
      });
      if (calls_[message.enqueue].start < call.end && !(is_done && delivers_once_ && !lags_))
        ++most;
    }
    const double length = call.reply.result.is_number() ? call.reply.result.number() : -1;
    if (length >= static_cast<double>(least) && length <= static_cast<double>(most)) return;
    fail(index, {std::to_string(least) + (least == most ? "" : " to " + std::to_string(most))});
  }

  const History& history_;
  const std::vector<ApiCall>& calls_;
  const bool is_fifo_;
  const bool delivers_once_;
  const bool lags_;
  const double redelivery_ms_;
  const bool acks_;
  std::map<Datum, QueuedMessage> messages_{};
  Result result_{};
};

}  // namespace

Result check_queue(const History& history, const Contract& contract) {
  const bool has_queue = std::ranges::any_of(history.api_calls, [](const ApiCall& call) {
    return row_of(call.invocation.verb).reach == ApiReach::kQueue;
  });
  return has_queue ? QueueCheck(history, contract).run() : Result{};
}

}  // namespace causalcheck::model
