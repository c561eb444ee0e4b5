#include "harness/run/subscriptions.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "checker/judge/key_guarantees.h"
#include "harness/run/record/session_powers.h"

namespace causalcheck {
namespace {

/// A subscription that lags behind a final read.
struct Lagging {
  Operation read{};
  Notified last{};
};

bool has_caught_up(const RunEnd& end, const Operation& read, const Notified& last) {
  const History& history = end.recorder.history();
  const MessageId value = read.is_delete ? kNothing : read.message;
  if (value == kNothing && may_forget(history.declared)) return true;
  if (last.any) {
    const std::optional<MessageId> shown =
        last.entry ? end.recorder.value_of(read.topic, *last.entry) : kNothing;
    return shown == value;
  }
  // It need not tell of what was written before it began.
  const OperationIndex since = end.calls.methods().subscriptions().at(read.client).since;
  return std::none_of(history.operations.begin() + since, history.operations.end(),
                      [&](const Operation& o) { return o.is_write() && o.message == value; });
}

const Entry* first_unwritten(const RunEnd& end, TopicId topic, const Notified& all) {
  const auto is_unwritten = [&](const Entry& one) { return !end.recorder.value_of(topic, one); };
  const auto found = std::ranges::find_if(all.earlier, is_unwritten);
  if (found != all.earlier.end()) return &*found;
  return all.entry && is_unwritten(*all.entry) ? &*all.entry : nullptr;
}

std::vector<Lagging> subscribed_reads(const RunEnd& end) {
  const History& history = end.recorder.history();
  const auto& subscriptions = end.calls.methods().subscriptions();
  std::vector<Lagging> reads;
  for (const OperationIndex i : final_reads_of_clients(history)) {
    const Operation& read = history.operations[i];
    const auto own = subscriptions.find(read.client);
    if (own == subscriptions.end()) continue;
    const std::vector<TopicId>& which = own->second.which;
    if (which.empty() ? read.topic < own->second.topics
                      : std::ranges::count(which, read.topic) > 0) {
      reads.push_back({read, {}});
    }
  }
  return reads;
}

}  // namespace

bool may_subscribe(const Plan& plan, const SessionPowers& powers, const History& history) {
  const bool reopens = plan.script.empty()
                           ? powers.has(Method::kReopen) && power_use(plan).reopen_permille > 0
                           : std::ranges::any_of(plan.script, [](const auto& entry) {
                               return entry.is(Verb::kReopen);
                             });
  return plan.faults.empty() && compares_final_reads(plan, history) && !reopens;
}

void subscribe_if_planned(const Plan& plan, BackendCalls& calls, ClientId client, Session& session,
                          const History& history, Time limit) {
  if (!plan.converges) return;
  const SessionPowers powers = powers_of(session);
  if (!powers.has(Method::kSubscribe) || power_use(plan).subscribes == 0) return;
  if (!may_subscribe(plan, powers, history)) return;
  ClientCall made{.client = client, .call = {Verb::kSubscribe}};
  for (TopicId id = 0; id < std::min(history.topics.size(), kSubscribedTopicsMax); ++id)
    made.add(id);
  static_cast<void>(calls.methods().perform(made, powers, limit));
}

void await_subscriptions(const RunEnd& end) {
  if (end.calls.methods().subscriptions().empty() || end.recorder.has_violation()) return;
  std::vector<Lagging> lagging = subscribed_reads(end);
  std::optional<Lagging> invented;  // with a notification that nobody wrote, as its last
  const auto look = [&] {
    std::vector<Lagging> still;
    for (const Lagging& one : lagging) {
      Session* const session = end.reader_of(one.read.client).session;
      OptionalMethods* const methods = session == nullptr ? nullptr : powers_of(*session).methods;
      if (methods == nullptr) continue;
      const Result<Notified> last =
          end.calls.methods().notified(*methods, end.topics[one.read.topic], end.call_deadline);
      if (last.has_error()) continue;
      if (!has_caught_up(end, one.read, *last)) still.push_back({one.read, *last});
      if (const Entry* const entry = first_unwritten(end, one.read.topic, *last);
          entry != nullptr && !invented) {
        invented = {one.read, {true, *entry}};
      }
    }
    lagging = std::move(still);
    return lagging.empty() || invented;
  };
  if ((look() || wait_for_agreement(end, look)) && !invented) return;
  const Lagging& first = invented ? *invented : lagging.front();
  const OperationIndex read = end.recorder.begin_read(first.read.client, first.read.topic);
  end.recorder.note_variant(read, {Via::kSubscription});
  static_cast<void>(end.recorder.complete_read(read, first.last.entry));
}

}  // namespace causalcheck
