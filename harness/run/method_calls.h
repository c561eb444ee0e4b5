#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/call_variant.h"
#include "harness/optional_methods.h"
#include "harness/run/call_monitor.h"
#include "harness/schedule/scheduler.h"

namespace causalcheck {

/// The part of BackendCalls that uses OptionalMethods. Nothing here is an operation of the history.
/// Called with the scheduler's lock, unless it says otherwise.
class MethodCalls {
 public:
  /// What one client subscribed to.
  struct Subscription {
    OperationIndex since = 0;  // operations from this one on began after it
    std::uint32_t topics = 0;  // so many, from the first
  };

  explicit MethodCalls(Scheduler& scheduler) : scheduler_(scheduler) {}

  /// Begins a run. `monitor` may be null.
  void begin(CallMonitor* monitor, bool has_faults);

  /// Around every call of the backend. `enter` waits while the store is being reopened.
  void enter() {
    while (reopening_) wait("the store to be reopened");
    ++open_;
  }
  void leave() {
    if (--open_ == 0 && reopening_) wake_all();
  }

  /// Maintains or reopens the store, unless another client does. A reopening waits for open calls.
  void upkeep(Upkeep what, OptionalMethods& session, Time limit);

  /// Subscribes a new session of `client` to the first few of `topics`.
  void subscribe(ClientId client, OptionalMethods& session, const std::vector<std::string>& topics,
                 const History& history, Time limit);
  [[nodiscard]] const std::map<ClientId, Subscription>& subscriptions() const {
    return subscriptions_;
  }
  [[nodiscard]] Result<Notified> notified(OptionalMethods& session, const std::string& topic,
                                          Time limit);

  /// The run is about to write a value that stands for a delete.
  void expect_expired_values() { has_expired_values_ = true; }
  /// Writes `message` with the expiry of `via`. Inside a call, so without the lock.
  [[nodiscard]] static Result<Ack> commit_expiring(OptionalMethods& session, Message message,
                                                   Via via, Runtime& runtime, Time until);
  [[nodiscard]] bool is_expired(const Entry& entry) const;
  /// A value that stands for a delete counts as nothing, however long it can still be read.
  void drop_expired(std::optional<Entry>& entry) const {
    if (has_expired_values_ && entry && is_expired(*entry)) entry.reset();
  }
  /// For the final read, which has to see such a value go. Waits a little, or is false when the
  /// store has had its time.
  [[nodiscard]] bool await_expiry(Runtime& runtime);

 private:
  void wait(const char* what);
  void wake_all();
  template <class Call>
  auto call(CallType type, const char* what, Time limit, Call make);

  Scheduler& scheduler_;
  CallMonitor* monitor_ = nullptr;
  bool has_faults_ = false;
  std::uint32_t open_ = 0;
  bool reopening_ = false;
  bool maintaining_ = false;
  std::vector<FiberId> waiting_{};
  std::map<ClientId, Subscription> subscriptions_{};
  bool has_expired_values_ = false;
  std::optional<Time> expired_by_{};
};

}  // namespace causalcheck
