#include "harness/run/method_calls.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "harness/faults/fault_injector.h"
#include "harness/run/record/call_session.h"

namespace causalcheck {
namespace {

constexpr Time kExpiryWait = std::chrono::seconds(3);  // some stores count in whole seconds

}  // namespace

void MethodCalls::begin(CallMonitor* monitor, bool has_faults) {
  monitor_ = monitor;
  has_faults_ = has_faults;
  open_ = 0;
  reopening_ = maintaining_ = has_expired_values_ = false;
  waiting_.clear();
  subscriptions_.clear();
  expired_by_.reset();
}

void MethodCalls::wait(const char* what) {
  const FiberId self = scheduler_.current();
  waiting_.push_back(self);
  scheduler_.park(what);
  std::erase(waiting_, self);
}

void MethodCalls::wake_all() {
  for (const FiberId fiber : std::exchange(waiting_, {})) scheduler_.wake(fiber);
}

void MethodCalls::record_into(Recorder* recorder, FaultInjector* faults) {
  recorder_ = recorder;
  faults_ = faults;
}

Result<Reply> MethodCalls::send(const Call& call, const SessionPowers& powers, Time limit) {
  const VerbRow& row = row_of(call.verb);
  const Time until = scheduler_.now() + limit;
  Result<Reply> reply = [&] {
    const OperationScope away(scheduler_, {CallKind::kOther, row.what, "", until});
    return causalcheck::perform(no_session(), powers, call, until);
  }();
  if (monitor_ == nullptr) return reply;
  if (reply.has_value()) {
    monitor_->count_apart(row.type, nullptr);
  } else if (has_faults_) {
    monitor_->count_excused(row.type);
  } else {
    const Error error = reply.error();
    monitor_->count_apart(row.type, &error);
  }
  return reply;
}

Result<Reply> MethodCalls::perform(ClientCall& made, SessionPowers powers, Time limit) {
  const Verb verb = made.call.verb;
  if (verb == Verb::kSubscribe) unsubscribe(made.client);
  Result<Reply> reply = take_turn(made, powers, limit, recorder_);
  if (verb != Verb::kSubscribe || reply.has_error() || recorder_ == nullptr) return reply;
  Subscription& subscription = subscriptions_[made.client];
  subscription.since = static_cast<OperationIndex>(recorder_->history().operations.size());
  subscription.topics = static_cast<std::uint32_t>(made.call.steps.size());
  for (const CallStep& step : made.call.steps) subscription.which.push_back(step.topic_id);
  return reply;
}

Result<Reply> MethodCalls::take_turn(ClientCall& made, const SessionPowers& powers, Time limit,
                                     Recorder* recorder) {
  const Verb verb = made.call.verb;
  bool is_other = false;
  bool& is_busy = verb == Verb::kMaintain ? maintaining_
                  : verb == Verb::kReopen ? reopening_
                                          : is_other;
  if (std::exchange(is_busy, true)) return Reply{};
  if (recorder != nullptr) recorder->begin_call(made);
  if (verb == Verb::kMaintain) enter();
  while (verb == Verb::kReopen && open_ > 0) wait("open calls to end, to reopen the store");
  if (faults_ != nullptr && faults_->reaches(verb)) faults_->calls_at(made.start);
  Result<Reply> reply = send(made.call, powers, limit);
  if (verb == Verb::kMaintain) leave();
  is_busy = false;
  if (verb == Verb::kReopen) wake_all();
  if (recorder == nullptr) return reply;
  recorder->complete_call(made, reply);
  if (reply.has_value() || has_faults_) return reply;
  const ErrorCode code = reply.error().code;
  const bool is_refused = row_of(verb).may_conflict && code == ErrorCode::kRejected;
  if (!is_refused && code != ErrorCode::kDeadline) recorder->note_unexplained(made.start);
  return reply;
}

void MethodCalls::upkeep(Upkeep what, OptionalMethods& session, Time limit) {
  const SessionPowers powers{.methods = &session};
  ClientCall made{.call = {what == Upkeep::kReopen ? Verb::kReopen : Verb::kMaintain}};
  if (what == Upkeep::kNone || !powers.offers(made.call.verb)) return;
  static_cast<void>(take_turn(made, powers, limit, nullptr));
}

void MethodCalls::subscribe(ClientId client, OptionalMethods& session,
                            const std::vector<std::string>& topics, const History& history,
                            Time limit) {
  unsubscribe(client);
  std::vector<std::string_view> names(topics.begin(), topics.end());
  names.resize(std::min(names.size(), kSubscribedTopicsMax));
  if (send(read_call(Verb::kSubscribe, names), {.methods = &session}, limit).has_error()) return;
  subscriptions_[client] = {static_cast<OperationIndex>(history.operations.size()),
                            static_cast<std::uint32_t>(names.size())};
}

Result<Notified> MethodCalls::notified(OptionalMethods& session, const std::string& topic,
                                       Time limit) {
  Result<Notified> last =
      as_notification(send(read_call(Verb::kNotified, {topic}), {.methods = &session}, limit));
  if (last.has_error()) return last;
  drop_expired(last->entry);
  std::erase_if(last->earlier, [this](const Entry& entry) { return is_expired(entry); });
  return last;
}

Result<Ack> MethodCalls::commit_expiring(OptionalMethods& session, Message message, Via via,
                                         Runtime& runtime, Time until) {
  if (via == Via::kLongExpiry) return session.commit_expiring(message, kLongTtl, until);
  Result<Ack> answer =
      session.commit_expiring({message.topic, kExpiredPayload, false}, kShortTtl, until);
  if (via == Via::kAwaitedExpiry) runtime.sleep_until(runtime.now() + kShortTtl + kShortTtl / 2);
  return answer;
}

bool MethodCalls::is_expired(const Entry& entry) const {
  return has_expired_values_ && entry.payload == kExpiredPayload;
}

bool MethodCalls::await_expiry(Runtime& runtime) {
  const Time now = runtime.now();
  if (!expired_by_) expired_by_ = now + kExpiryWait;
  if (now >= *expired_by_) return false;
  const Time waited = now - (*expired_by_ - kExpiryWait);
  runtime.sleep_until(std::min(*expired_by_, now + kShortTtl + waited / 2));
  return true;
}

}  // namespace causalcheck
