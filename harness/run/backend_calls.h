#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "harness/backend.h"
#include "harness/faults/fault_injector.h"
#include "harness/run/call_monitor.h"
#include "harness/run/late_listing.h"
#include "harness/run/method_calls.h"
#include "harness/run/record/recorder.h"
#include "harness/run/record/session_powers.h"
#include "harness/run/retries.h"
#include "harness/run/schedule/threads_scheduler.h"
#include "harness/store/reports_crashes.h"
#include "harness/workload/cascade/latency.h"

namespace causalcheck {

/// How a backend's final reads have converged, over all its runs.
struct ConvergenceTimes {
  Time longest{};  // of the waits that ended in agreement
  bool timed_out = false;
  bool link_timed_out = false;  // a link of a causal chain never showed its write
};

/// The calls that the clients of a run make, each told to the scheduler and to the faults: what a
/// cascade and a replay have in common. `until` is a Time of the calling client's Runtime. Nothing
/// of the run may be relied on to be as it was when a call returns, but for what the caller holds.
class BackendCalls {
 public:
  BackendCalls(Backend& backend, Scheduler& scheduler) : backend_(backend), scheduler_(scheduler) {}

  /// Begins a run, with `faults`; null: none.
  void begin(FaultInjector* faults) {
    faults_ = faults;
    unanswered_ = 0;
    drain_problem_.clear();
    commits_failed_ = 0;
    acknowledged_ = false;
    const BackendDeclaration declared = backend_.declare();
    lag_ = declared.lag_max;
    if (lag_ > Time::zero()) nothing_awaited_.emplace(declared);
    awaited_.clear();
    acknowledged_at_ = Time::zero();
    commits_counted_ = 0;
    values_ = {};
    refused_writes_.clear();
    expiring_writes_ = 0;
    methods_.begin(monitor_, faults != nullptr);
    methods_.record_into(recorder_, faults);
  }

  /// "3 calls had no answer by the deadline, the first of them a commit on t0: no answer within
  /// ..." for the message of a run that came to no end. Empty when there was no such call.
  [[nodiscard]] std::string unanswered() const {
    if (unanswered_ == 0) return {};
    return std::to_string(unanswered_) + (unanswered_ == 1 ? " call" : " calls") +
           " had no answer by the deadline, the first of them " + first_unanswered_;
  }

  /// That no commit was acknowledged, and what the first one came to instead; empty when one was,
  /// when there were too few to wonder, or with faults.
  [[nodiscard]] std::string unacknowledged() const {
    constexpr std::uint64_t kEnoughToWonder = 10;
    if (acknowledged_ || faults_ != nullptr || commits_failed_ < kEnoughToWonder) return {};
    return "none of " + std::to_string(commits_failed_) +
           " writes was acknowledged; the first of them: " + first_failed_commit_;
  }

  /// How long a node may need to catch up after the long fault of this run. Zero without one.
  [[nodiscard]] Time catch_up() const { return faults_ == nullptr ? Time() : faults_->catch_up(); }

  /// The first listing of the durable log that failed, with its node; empty when none did.
  [[nodiscard]] const std::string& drain_problem() const { return drain_problem_; }

  /// Where to note how long calls take; null: nowhere. Only for a scheduler whose clock is real:
  /// under the deterministic one nothing may depend on it, and nobody waits.
  void measure_into(Latencies* latencies) { latencies_ = latencies; }

  /// Where to count the outcomes of calls; null: nowhere.
  void count_into(CallMonitor* monitor) { monitor_ = monitor; }
  /// Where to record the calls without operations, and what only this class knows of a call.
  void record_into(Recorder* recorder) { recorder_ = recorder; }
  /// Nothing is tried again on a backend that `reporter`, if not null, says has gone down.
  void ask_before_retries(const ReportsCrashes* reporter) { reporter_ = reporter; }
  /// Grows with each call that the backend answers properly. From any thread.
  [[nodiscard]] std::uint64_t progress() const { return progress_.load(std::memory_order_relaxed); }
  void note_progress() {
    progress_.store(progress() + 1, std::memory_order_relaxed);
    if (threads_ != nullptr) threads_->note_progress();
  }

  /// Makes a call that has operations, which the recorder has begun. `powers` are those of
  /// `session`. They are copied: the call uses them outside the scheduler's lock, while another
  /// thread of the client may restart it and replace them. `runtime` is needed to await an expiry.
  [[nodiscard]] Result<Reply> perform(Session& session, SessionPowers powers,
                                      const ClientCall& made, Time until,
                                      Runtime* runtime = nullptr);

  [[nodiscard]] Result<std::unique_ptr<Session>> open(const ClientInfo& client, Runtime& runtime,
                                                      const std::optional<ResumeToken>& resume,
                                                      Time until) {
    Backend& backend = faults_ == nullptr ? backend_ : faults_->sessions();
    return in_backend({CallKind::kOther, "an open", "", until},
                      [&] { return backend.open(client, runtime, resume ? &*resume : nullptr); });
  }

  /// The same, and again a few times with longer and longer pauses: a server may be on its way
  /// back. Under the real clock that goes on for up to `limit`, and for as long as an injected
  /// fault of a node explains it. Each try may take `limit`. Errors: that of the last one.
  [[nodiscard]] Result<std::unique_ptr<Session>> open_patiently(
      const ClientInfo& client, Runtime& runtime, const std::optional<ResumeToken>& resume,
      Time limit) {
    constexpr std::uint32_t kTries = 5;
    Time pause = std::chrono::milliseconds(1);
    Error last(ErrorCode::kUnavailable, "the backend gave none");
    const Time until = runtime.now() + (threads_ == nullptr ? Time::zero() : opens_.of(limit));
    const auto is_worth_waiting = [&] {
      return runtime.now() < until || (threads_ != nullptr && faults_ != nullptr &&
                                       faults_->explains_outage(std::max(limit, catch_up())));
    };
    for (std::uint32_t i = 0; i < kTries || (is_worth_waiting() && !is_down()); ++i) {
      auto opened = open(client, runtime, resume, runtime.now() + limit);
      if (opened.has_value() && *opened != nullptr) {
        opens_.note(true);
        return opened;
      }
      if (opened.has_error()) last = std::move(opened).error();
      runtime.sleep_until(runtime.now() + pause);
      pause = std::min(pause * 2, Time(std::chrono::seconds(1)));
    }
    opens_.note(false);
    return last;
  }

  /// Closes and ends `session`.
  [[nodiscard]] Result<ResumeToken> close(std::unique_ptr<Session> session, Time until) {
    return in_backend({CallKind::kOther, "a close", "", until}, [&] {
      Result<ResumeToken> token = session->close();
      session.reset();
      return token;
    });
  }

  /// Ends `session` as it is: its client is no more.
  void drop(std::unique_ptr<Session> session, Time until) {
    const OperationScope away(scheduler_, {CallKind::kOther, "a close", "", until});
    session.reset();
  }

  /// Lists the durable log of every topic at every node into `recorder`; each listing may take
  /// `limit`. Where the backend says that it lags, what is missing is waited for so long. A listing
  /// that fails is tried again.
  void drain(const std::vector<std::string>& topics, const std::vector<std::string>& nodes,
             Runtime& runtime, Time limit, Recorder& recorder) {
    begin_drain();
    for (TopicId topic = 0; topic < topics.size(); ++topic) {
      for (std::uint32_t node = 0; node < nodes.size(); ++node) {
        recorder.record_drain(
            topic, node,
            list(topic, topics[topic], nodes, node, runtime, limit, recorder.history()));
      }
    }
    end_drain();
  }

  /// The steps of `drain`, for a caller that records the listings itself.
  void begin_drain() {
    if (faults_ != nullptr) faults_->cut_before_final_read();
    // After a fault a node may be restarting even if this is its first listing.
    if (faults_ != nullptr && !std::exchange(drained_under_faults_, true)) drains_.note(true);
  }
  [[nodiscard]] Result<std::vector<Entry>> list(TopicId topic, const std::string& name,
                                                const std::vector<std::string>& nodes,
                                                std::uint32_t node, Runtime& runtime, Time limit,
                                                const History& history) {
    const auto is_expired = [this](const Entry& entry) { return methods_.is_expired(entry); };
    const auto once = [&] {
      while (true) {
        Result<std::vector<Entry>> found =
            in_backend({CallKind::kOther, "a final read", "", runtime.now() + limit},
                       [&] { return backend_.drain(name, nodes[node], runtime); });
        // Expiry may lag like everything else in a store that declares a lag.
        if (found.has_value() && lag_ > Time::zero()) std::erase_if(*found, is_expired);
        if (found.has_error() || std::ranges::none_of(*found, is_expired)) return found;
        if (!methods_.await_expiry(runtime)) return found;
      }
    };
    const auto is_whole = [&](const std::vector<Entry>& listed) {
      if (topic < awaited_.size() && !awaited_[topic].are_in(listed)) return false;
      // Of several nodes, the one that answered the read has such a write.
      return lag_ == Time::zero() || nodes.size() > 1 || has_what_was_read(listed, history, topic);
    };
    RetryPauses retries(runtime, drains_.of(std::max(limit, catch_up())));
    Result<std::vector<Entry>> listed =
        list_until(runtime, acknowledged_at_ + lag_, once, is_whole);
    while (listed.has_error() && drain_problem_.empty() && !is_down() && retries.pause()) {
      listed = list_until(runtime, acknowledged_at_ + lag_, once, is_whole);
    }
    if (listed.has_value()) note_progress();
    if (listed.has_error() && drain_problem_.empty()) {
      drain_problem_ =
          (nodes[node].empty() ? "" : "node " + nodes[node] + ": ") + listed.error().text;
    }
    return listed;
  }
  void end_drain() { drains_.note(drain_problem_.empty()); }

  /// A poll after the faults have stopped that is no operation of the history yet.
  [[nodiscard]] Result<std::optional<Entry>> probe(Session& session, const std::string& topic,
                                                   Time until, bool shows_expired = false) {
    auto answer = timed(TimedCall::kPoll, {CallKind::kOperation, "a read", topic.c_str(), until},
                        [&] { return session.poll(topic, until); });
    if (answer.has_error()) return answer;
    note_progress();
    if (!shows_expired) methods_.drop_expired(*answer);
    return answer;
  }
  [[nodiscard]] MethodCalls& methods() { return methods_; }
  [[nodiscard]] Backend& backend() const { return backend_; }
  [[nodiscard]] ConvergenceTimes& convergence_times() { return convergence_times_; }

  /// The write of an unusual value that ended in an error which no fault explains.
  struct RefusedWrite {
    CallType type = CallType::kWrite;
    OperationIndex operation = 0;
    ValueKind kind = ValueKind::kPlain;
    std::string payload{};
    Error error{};
  };
  /// Those of this run. Each is yet to be counted, by `count_limit` or `count_error`.
  [[nodiscard]] std::vector<RefusedWrite> take_refused_writes() {
    return std::exchange(refused_writes_, {});
  }
  /// Counts `write` as one that met the store's limit on values of `kind`.
  void count_limit(ValueKind kind, const RefusedWrite& write) {
    values_[static_cast<std::size_t>(kind)].merge(
        {.refused = {1, write.error.text}, .shortest_refused = write.payload.size()});
  }
  void count_error(const RefusedWrite& write);
  /// A write after the final read, which is no operation of the history.
  [[nodiscard]] Result<Ack> probe_write(Session& session, const Message& message, Time until) {
    Result<Ack> answer = in_backend({CallKind::kOther, "a write that tests a limit", "", until},
                                    [&] { return session.commit(message, until); });
    if (answer.has_value()) note_progress();
    return answer;
  }
  /// Whether the final read was made, and the store is still up.
  [[nodiscard]] bool store_answers() const { return drain_problem_.empty() && !is_down(); }
  [[nodiscard]] std::uint64_t expiring_writes() const { return expiring_writes_; }

  /// What became of the writes of unusual values since the last call of this.
  [[nodiscard]] AllValueOutcomes take_values() { return std::exchange(values_, {}); }

 private:
  using Clock = std::chrono::steady_clock;

  /// Whether a call that is refused has gone wrong.
  enum class Refusals : std::uint8_t { kErrors, kOrdinary };

  template <class Make>
  std::invoke_result_t<Make> in_backend(const BackendCall& described, Make call) {
    methods_.enter();
    std::invoke_result_t<Make> answer = [&] {
      const OperationScope away(scheduler_, described);
      return call();
    }();
    methods_.leave();
    return answer;
  }

  // Makes `call`, and notes how long it took where that is asked for. The note is made when the
  // scheduler has the client back: then nothing else of the run happens.
  template <class Make>
  std::invoke_result_t<Make> timed(TimedCall kind, const BackendCall& described, Make call,
                                   Refusals refusals = Refusals::kErrors) {
    std::chrono::nanoseconds took{};
    std::invoke_result_t<Make> answer = in_backend(described, [&] {
      const Clock::time_point began = latencies_ == nullptr ? Clock::time_point() : Clock::now();
      std::invoke_result_t<Make> made = call();
      if (latencies_ != nullptr) took = Clock::now() - began;
      return made;
    });
    if (latencies_ != nullptr) (*latencies_)[static_cast<std::size_t>(kind)].add(took);
    if (answer.has_error() &&
        (refusals == Refusals::kErrors || answer.error().code != ErrorCode::kRejected)) {
      note_error(kind, described, answer.error());
    }
    return answer;
  }

  void count(const ClientCall& made, const Result<Reply>& reply);
  void count_write(const ClientCall& made, const Result<Reply>& reply, std::uint64_t called);
  bool count_value(const ClientCall& made, const Result<Reply>& reply);
  void note_unexplained(Position call, const Error& error);

  [[nodiscard]] bool has_failed() const {
    return (reporter_ != nullptr && reporter_->failure()) ||
           (faults_ != nullptr && faults_->failure());
  }
  [[nodiscard]] bool is_down() const {
    return (reporter_ != nullptr && reporter_->went_down()) || has_failed();
  }

  // The scheduler has the client back: nothing else of the run happens.
  void await(TopicId topic, std::string_view payload, bool is_delete, std::uint64_t called) {
    while (awaited_.size() <= topic) awaited_.push_back(*nothing_awaited_);
    awaited_[topic].add(payload, called, ++commits_counted_, is_delete);
    acknowledged_at_ = scheduler_.now();
  }

  void note_error(TimedCall kind, const BackendCall& call, const Error& error) {
    if (latencies_ != nullptr && faults_ == nullptr) {
      CallTally& tally = (*latencies_)[static_cast<std::size_t>(kind)];
      (outcome_of(error.code) == Outcome::kFail ? tally.failed : tally.unknown)
          .merge({1, error.text});
    }
    if (error.code != ErrorCode::kDeadline || ++unanswered_ > 1) return;
    first_unanswered_ = call.what;
    if (*call.topic != '\0') first_unanswered_ += std::string(" on ") + call.topic;
    first_unanswered_ += ": " + error.text;
  }

  void tell(OperationIndex operation) {
    if (faults_ != nullptr) faults_->calls(operation);
    if (threads_ != nullptr) threads_->calls(operation);
  }

  Backend& backend_;
  Scheduler& scheduler_;
  ThreadsScheduler* const threads_ = dynamic_cast<ThreadsScheduler*>(&scheduler_);  // or null
  MethodCalls methods_{scheduler_};
  FaultInjector* faults_ = nullptr;
  Latencies* latencies_ = nullptr;
  CallMonitor* monitor_ = nullptr;
  Recorder* recorder_ = nullptr;
  const ReportsCrashes* reporter_ = nullptr;
  std::atomic<std::uint64_t> progress_{0};
  RetryBudget opens_{};
  RetryBudget drains_{};
  bool drained_under_faults_ = false;
  std::uint64_t unanswered_ = 0;
  std::string first_unanswered_{};
  std::string drain_problem_{};
  std::uint64_t commits_failed_ = 0;  // or unknown
  std::string first_failed_commit_{};
  bool acknowledged_ = false;  // some commit was
  AllValueOutcomes values_{};
  std::vector<RefusedWrite> refused_writes_{};
  std::uint64_t expiring_writes_ = 0;
  ConvergenceTimes convergence_times_{};

  // Where the backend lags; else nothing is kept.
  Time lag_{};
  Time acknowledged_at_{};             // the last commit
  std::uint64_t commits_counted_ = 0;  // their calls, and their answers
  std::optional<AwaitedWrites> nothing_awaited_{};
  std::vector<AwaitedWrites> awaited_{};  // by topic
};

}  // namespace causalcheck
