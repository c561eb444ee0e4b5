// A queue whose messages have different values.
#include <algorithm>

#include "tests/reference/table_judge.h"

namespace causalcheck::reference {
namespace {

enum class MessageStage : std::uint8_t { kNew, kDelivered, kGivenBack, kDone };
/// In the order of their arrival.
using QueueWorld = std::vector<std::pair<Datum, MessageStage>>;

class QueueJudge {
 public:
  explicit QueueJudge(const TableCase& table) : table_(table) {}

  [[nodiscard]] bool is_legal() const {
    std::vector<AtomicStep<QueueWorld>> steps;
    for (const ApiCall& call : table_.calls) {
      if (!was_made(call)) continue;
      steps.push_back({&call, [this, &call](QueueWorld queue) {
                         std::vector<QueueWorld> next;
                         if (call.invocation.verb == ApiVerb::kDequeue && !call.reply.is_ok()) {
                           for (const auto& [value, stage] : queue) {
                             if (!deliver(value, next.emplace_back(queue))) next.pop_back();
                           }
                         } else if (take(call, queue)) {
                           next.push_back(std::move(queue));
                         }
                         return next;
                       }});
    }
    return has_order<QueueWorld>(steps, {});
  }

 private:
  using enum MessageStage;

  bool take(const ApiCall& call, QueueWorld& queue) const {
    const Datum& result = call.reply.result;
    const Datum& argument = call.invocation.arguments.at(0);
    switch (call.invocation.verb) {
      case ApiVerb::kEnqueue:
        queue.emplace_back(argument, kNew);
        return true;
      case ApiVerb::kDequeue:
        return result.is_null() ? lags_ || count(kNew, queue) == 0 : deliver(result, queue);
      case ApiVerb::kAck:
        remove(message_of(call), queue);
        return true;
      case ApiVerb::kNack:
        give_back(message_of(call), queue);
        return true;
      case ApiVerb::kLength:
        return (lags_ || result.number() >= count(kNew, queue)) &&
               result.number() <= static_cast<double>(queue.size()) -
                                      (lags_ || repeats_ ? 0 : count(kDone, queue));
      case ApiVerb::kDrain:
        for (const Datum& value : result.items()) {
          if (!deliver(value, queue)) return false;
          remove(value, queue);
        }
        return count(kNew, queue) + count(kGivenBack, queue) == 0;
      default:
        if (table_.has_acks && (timeout_ == 0 ? call.invocation.verb == ApiVerb::kReopen
                                              : argument.number() > timeout_)) {
          for (const auto& [value, stage] : queue) give_back(value, queue);
        }
        return true;
    }
  }

  bool deliver(const Datum& wanted, QueueWorld& queue) const {
    bool overtakes = false;
    for (auto& [value, stage] : queue) {
      if (value != wanted) {
        overtakes |= stage == kNew;
        continue;
      }
      if (stage == kNew && overtakes && table_.contract["queue"] != "any") return false;
      const bool is_waiting = stage == kNew || stage == kGivenBack;
      if (is_waiting) stage = table_.has_acks ? kDelivered : kDone;
      return is_waiting || repeats_;
    }
    return false;
  }

  static double count(MessageStage stage, const QueueWorld& queue) {
    return static_cast<double>(std::ranges::count(queue, stage, &QueueWorld::value_type::second));
  }
  static void remove(const Datum& done, QueueWorld& queue) {
    for (auto& [value, stage] : queue) {
      if (value == done) stage = kDone;
    }
  }
  static void give_back(const Datum& given, QueueWorld& queue) {
    for (auto& [value, stage] : queue) {
      if (value == given && stage == kDelivered) stage = kGivenBack;
    }
  }
  [[nodiscard]] Datum message_of(const ApiCall& call) const {
    for (const ApiCall& other : table_.calls) {
      if (other.invocation.handle == call.invocation.on.number()) return other.reply.result;
    }
    return {};
  }

  const TableCase& table_;
  const bool lags_ = table_.contract["lag_ms"].number() > 0;
  const bool repeats_ = table_.contract["duplicates"].is_true();
  const double timeout_ = table_.contract["redelivery_ms"].number();
};

}  // namespace

bool is_legal_queue(const TableCase& table) { return QueueJudge(table).is_legal(); }

}  // namespace causalcheck::reference
