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
  Result<Reply> reply = take_turn(made, powers, limit);
  if (verb != Verb::kSubscribe || reply.has_error() || recorder_ == nullptr) return reply;
  Subscription& subscription = subscriptions_[made.client];
  subscription.since = static_cast<OperationIndex>(recorder_->history().operations.size());
  subscription.topics = static_cast<std::uint32_t>(made.call.steps.size());
  for (const CallStep& step : made.call.steps) subscription.which.push_back(step.topic_id);
  return reply;
}

Result<Reply> MethodCalls::take_turn(ClientCall& made, const SessionPowers& powers, Time limit) {
  const Verb verb = made.call.verb;
  bool is_other = false;
  bool& is_busy = verb == Verb::kMaintain ? maintaining_
                  : verb == Verb::kReopen ? reopening_
                                          : is_other;
  if (std::exchange(is_busy, true)) return Reply{};
  if (recorder_ != nullptr) recorder_->begin_call(made);
  if (verb == Verb::kMaintain) enter();
  while (verb == Verb::kReopen && open_ > 0) wait("open calls to end, to reopen the store");
  if (faults_ != nullptr) faults_->calls_at(made.start);
  Result<Reply> reply = send(made.call, powers, limit);
  if (verb == Verb::kMaintain) leave();
  is_busy = false;
  if (verb == Verb::kReopen) wake_all();
  if (recorder_ == nullptr) return reply;
  recorder_->complete_call(made, reply);
  if (reply.has_value() || has_faults_) return reply;
  const ErrorCode code = reply.error().code;
  const bool is_refused = row_of(verb).may_conflict && code == ErrorCode::kRejected;
  if (!is_refused && code != ErrorCode::kDeadline) recorder_->note_unexplained(made.start);
  return reply;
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
