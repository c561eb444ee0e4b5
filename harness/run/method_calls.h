#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/run/call_monitor.h"
#include "harness/run/record/recorder.h"
#include "harness/run/record/session_powers.h"
#include "harness/run/schedule/scheduler.h"
#include "harness/store/call_variant.h"
#include "harness/store/optional_methods.h"

namespace causalcheck {

class FaultInjector;

/// A run subscribes to so many topics, from the first.
inline constexpr std::size_t kSubscribedTopicsMax = 8;

/// The part of BackendCalls that makes the calls without operations, and keeps track of expiry.
/// Called with the scheduler's lock, unless it says otherwise.
class MethodCalls {
 public:
  /// What one client subscribed to.
  struct Subscription {
    OperationIndex since = 0;  // operations from this one on began after it
    std::uint32_t topics = 0;  // how many
    std::vector<TopicId> which{};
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

  /// For the rest of this run. Both may be null.
  void record_into(Recorder* recorder, FaultInjector* faults);

  /// Makes and records a call without operations. It does nothing, and succeeds, if another client
  /// is making the same maintenance or reopening. A reopening waits for open calls. An error is
  /// counted, and the run goes on: what the store then answers is checked as ever.
  [[nodiscard]] Result<Reply> perform(ClientCall& made, SessionPowers powers, Time limit);
  void unsubscribe(ClientId client) { subscriptions_.erase(client); }

  [[nodiscard]] const std::map<ClientId, Subscription>& subscriptions() const {
    return subscriptions_;
  }
  [[nodiscard]] Result<Notified> notified(OptionalMethods& session, const std::string& topic,
                                          Time limit);

  /// The run is about to write a value that stands for a delete.
  void expect_expired_values() { has_expired_values_ = true; }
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
  [[nodiscard]] Result<Reply> take_turn(ClientCall& made, const SessionPowers& powers, Time limit);
  [[nodiscard]] Result<Reply> send(const Call& call, const SessionPowers& powers, Time limit);

  Scheduler& scheduler_;
  CallMonitor* monitor_ = nullptr;
  Recorder* recorder_ = nullptr;
  FaultInjector* faults_ = nullptr;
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
