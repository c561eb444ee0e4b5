#include "harness/run/method_calls.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace causalcheck {
namespace {

constexpr std::string_view kExpiredPayload = "causalcheck: a value past its expiry";
constexpr std::chrono::milliseconds kShortTtl{2};
constexpr std::chrono::milliseconds kLongTtl = std::chrono::hours(1);
constexpr Time kExpiryWait = std::chrono::seconds(3);  // some stores count in whole seconds
constexpr std::size_t kSubscribedTopicsMax = 8;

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

template <class Call>
auto MethodCalls::call(CallType type, const char* what, Time limit, Call make) {
  const Time until = scheduler_.now() + limit;
  auto answer = [&] {
    const OperationScope away(scheduler_, {CallKind::kOther, what, "", until});
    return make(until);
  }();
  if (monitor_ == nullptr) return answer;
  if (answer.has_value()) {
    monitor_->count_apart(type, nullptr);
  } else if (has_faults_) {
    monitor_->count_excused(type);
  } else {
    const Error error = answer.error();
    monitor_->count_apart(type, &error);
  }
  return answer;
}

// An error is counted, and the run goes on: what the store then answers is checked as ever.
void MethodCalls::upkeep(Upkeep what, OptionalMethods& session, Time limit) {
  const MethodSet offered = session.methods();
  if (what == Upkeep::kMaintain && offered.contains(Method::kMaintain) && !maintaining_) {
    maintaining_ = true;
    enter();
    static_cast<void>(call(CallType::kMaintain, "maintenance", limit,
                           [&](Time until) { return session.maintain(until); }));
    leave();
    maintaining_ = false;
  } else if (what == Upkeep::kReopen && offered.contains(Method::kReopen) && !reopening_) {
    reopening_ = true;
    while (open_ > 0) wait("open calls to end, to reopen the store");
    static_cast<void>(call(CallType::kReopen, "a reopening", limit,
                           [&](Time until) { return session.reopen(until); }));
    reopening_ = false;
    wake_all();
  }
}

void MethodCalls::subscribe(ClientId client, OptionalMethods& session,
                            const std::vector<std::string>& topics, const History& history,
                            Time limit) {
  subscriptions_.erase(client);
  std::vector<std::string_view> names(topics.begin(), topics.end());
  names.resize(std::min(names.size(), kSubscribedTopicsMax));
  const Result<void> done = call(CallType::kSubscribe, "a subscription", limit,
                                 [&](Time until) { return session.subscribe(names, until); });
  if (done.has_error()) return;
  subscriptions_[client] = {static_cast<OperationIndex>(history.operations.size()),
                            static_cast<std::uint32_t>(names.size())};
}

Result<Notified> MethodCalls::notified(OptionalMethods& session, const std::string& topic,
                                       Time limit) {
  Result<Notified> last = call(CallType::kNotification, "a look at a subscription", limit,
                               [&](Time until) { return session.notified(topic, until); });
  if (last.has_value()) drop_expired(last->entry);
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
