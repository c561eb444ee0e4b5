// The model of a queue with competing consumers. Each message is different, so nothing is searched.
#include <algorithm>
#include <map>
#include <string>
#include <utility>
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

std::size_t count_below(const std::vector<Position>& sorted, Position bound) {
  return static_cast<std::size_t>(std::ranges::lower_bound(sorted, bound) - sorted.begin());
}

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
    index_calls();
    index_messages();
    const std::vector<bool> overlapped = overlapped_calls(history_);
    for (std::size_t i = 0; i < calls_.size() && !result_.failure; ++i) {
      const ApiCall& call = calls_[i];
      const ApiVerb verb = call.invocation.verb;
      if (!call.reply.is_ok() || row_of(verb).reach != ApiReach::kQueue) continue;
      if (verb == ApiVerb::kEnqueue) --enqueues_left_;
      if (!row_of(verb).returns_nothing()) ++result_.checked;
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

  void index_calls() {
    for (const FaultWindow& fault : history_.faults) {
      first_fault_ = std::min(first_fault_, fault.start);
      if (fault.kind == "crash" || fault.kind == "power-loss" || fault.kind == "shutdown")
        last_restart_ = std::max(last_restart_, fault.end);
    }
    for (const ApiCall& call : calls_) {
      const ApiVerb verb = call.invocation.verb;
      if (call.reply.is_unknown() && verb == ApiVerb::kDequeue)
        lost_dequeues_.push_back(call.start);
      if (call.reply.is_unknown() && verb == ApiVerb::kDrain)
        first_lost_drain_ = std::min(first_lost_drain_, call.start);
      if (verb != ApiVerb::kReopen && verb != ApiVerb::kWait) continue;
      release_starts_.push_back(call.start);
      release_ends_.push_back(end_of(call));
      if (call.reply.is_ok() && redelivers(call.invocation)) redeliveries_.push_back(call.start);
    }
    std::ranges::sort(release_ends_);
  }

  void index_messages() {
    for (const auto& entry : messages_) {
      const QueuedMessage& message = entry.second;
      enqueues_.push_back(calls_[message.enqueue].start);
      if (calls_[message.enqueue].reply.is_ok()) undelivered_[message.enqueue] = &entry;
      Position& done = done_.emplace_back(kNever);
      for (const Delivery& one : message.deliveries) {
        const ApiCall* const last = acks_ ? one.ack : &calls_[one.call];
        if (last != nullptr && last->reply.is_ok() && !may_be_late(*last, one))
          done = std::min(done, last->end);
      }
    }
    enqueues_left_ = undelivered_.size();
    std::ranges::sort(enqueues_);
    std::ranges::sort(done_);
  }

  /// Whether `call` certainly gives back the messages without an ack.
  [[nodiscard]] bool redelivers(const Invocation& call) const {
    if (redelivery_ms_ == 0) return call.verb == ApiVerb::kReopen;
    return call.verb == ApiVerb::kWait && call.arguments.at(1).is_false() &&
           call.arguments.at(0).number() > redelivery_ms_ + kExpirySlackMs;
  }

  void fail(std::size_t call, Mismatch mismatch) {
    if (!result_.failure) result_.failure = {call, std::move(mismatch)};
  }

  [[nodiscard]] bool precedes(const Delivery& a, const Delivery& b) const {
    return a.call == b.call ? a.place < b.place : calls_[a.call].end < calls_[b.call].start;
  }

  /// Whether a call in this interval may have given back the messages without an ack.
  [[nodiscard]] bool has_release(Position from, Position to) const {
    return count_below(release_starts_, to) > count_below(release_ends_, from);
  }

  [[nodiscard]] bool has_fault_before(Position position) const { return first_fault_ < position; }

  /// How many messages may have gone to a consumer that never learned of it.
  [[nodiscard]] std::size_t unseen_before(const ApiCall& call) const {
    return first_lost_drain_ < call.end ? messages_.size() : count_below(lost_dequeues_, call.end);
  }

  /// Whether the message of `delivery` may have gone back to the queue before `ack` returned.
  [[nodiscard]] bool may_be_late(const ApiCall& ack, const Delivery& delivery) const {
    const ApiCall& taken = calls_[delivery.call];
    return has_release(taken.start, ack.end) ||
           (acks_ && redelivery_ms_ > 0 &&
            ack.reply.returned_ms - taken.reply.called_ms >= redelivery_ms_);
  }

  /// Whether `first` gave its message back before `again` returned, or may have.
  [[nodiscard]] bool may_have_returned(const Delivery& first, const Delivery& again) const {
    const Position to = calls_[again.call].end;
    if (has_fault_before(to)) return true;
    if (!acks_) return false;
    const bool is_acked = first.ack != nullptr && first.ack->reply.is_ok() &&
                          (first.ack->end < calls_[again.call].start || first.call == again.call);
    if (is_acked ? may_be_late(*first.ack, first) : has_release(calls_[first.call].start, to))
      return true;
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
    undelivered_.erase(message.enqueue);
    for (auto other = message.deliveries.begin(); other != self && delivers_once_; ++other) {
      if (may_have_returned(*other, *self) ||
          (!precedes(*other, *self) && may_have_returned(*self, *other))) {
        continue;
      }
      return fail(own.call, {{}, brief_text(value) + " was delivered twice", other->call});
    }
    if (!is_fifo_ || self != message.deliveries.begin()) return;
    std::size_t unseen = unseen_before(call);
    for (const auto& [enqueue, entry] : undelivered_) {
      if (enqueue > message.enqueue) break;
      if (calls_[enqueue].end > calls_[message.enqueue].start) continue;
      const auto& [older, other] = *entry;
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
    return count_below(redeliveries_, call.start) >
           count_below(redeliveries_, calls_[delivery.call].end);
  }

  /// Of the messages that were enqueued before the current call, which overlaps no other.
  [[nodiscard]] std::size_t count_undelivered() const {
    return undelivered_.size() - enqueues_left_;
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
    const std::size_t previous = std::exchange(last_empty_, empty);
    for (std::size_t i = empty; i-- > (shows_nacks ? 0 : previous);) {
      const ApiVerb verb = calls_[i].invocation.verb;
      shows_nacks = shows_nacks && verb != ApiVerb::kReopen && last_restart_ <= calls_[i].start;
      if ((verb == ApiVerb::kNack && shows_nacks) || (verb == ApiVerb::kAck && shows_acks))
        result_.decide(i);
    }
  }

  void check_nothing_is_left(std::size_t index) {
    if (unseen_before(calls_[index]) == 0) result_.decide(index);
    decide_answers_before(index);
    const bool drains = calls_[index].invocation.verb == ApiVerb::kDrain;
    if (!drains && count_undelivered() <= unseen_before(calls_[index])) return;
    const auto waiting = waiting_at(calls_[index]);
    if (waiting.size() <= unseen_before(calls_[index])) return;
    const auto& [value, message] = *waiting.front();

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
    const std::size_t least = lags_ ? 0 : count_undelivered();
    const std::size_t gone = delivers_once_ && !lags_ ? count_below(done_, call.start) : 0;
    const std::size_t most = count_below(enqueues_, call.end) - gone;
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
  /// By their enqueues, which have succeeded: the messages that no checked call has returned.
  std::map<std::size_t, const std::pair<const Datum, QueuedMessage>*> undelivered_{};
  std::size_t enqueues_left_ = 0;
  std::size_t last_empty_ = 0;  // the last call that found the queue empty
  Position first_fault_ = kNever;
  Position last_restart_ = 0;
  Position first_lost_drain_ = kNever;
  // Sorted positions.
  std::vector<Position> enqueues_{};
  std::vector<Position> done_{};  // from which a message is gone for good
  std::vector<Position> lost_dequeues_{};
  std::vector<Position> release_starts_{};
  std::vector<Position> release_ends_{};
  std::vector<Position> redeliveries_{};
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
