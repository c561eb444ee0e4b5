#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "harness/backend.h"
#include "harness/faults/fault_injector.h"
#include "harness/run/backend_calls.h"
#include "harness/run/record/recorder.h"
#include "harness/run/schedule/scheduler.h"
#include "harness/workload/cascade/cascade_client.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

class Simulated;

/// How long the calls of a run may take, and how long its readers wait. Virtual time under the
/// deterministic scheduler.
struct CascadeTimes {
  Time call_deadline = std::chrono::seconds(10);
  /// How long a receive waits while the cascade goes on, and when everything drains. The latter has
  /// to cover what a feed may lag behind when nothing is published any more.
  Time receive_wait = std::chrono::microseconds(200);
  Time final_receive_wait = std::chrono::milliseconds(50);

  /// What suits the real clock: a receive that goes out to a server and comes back.
  static CascadeTimes for_threads() {
    CascadeTimes times;
    times.receive_wait = std::chrono::milliseconds(5);
    return times;
  }
};

/// The reactive cascade: what the clients of a run do.
///
/// Each client publishes once; whenever it observes something new it publishes its next message,
/// and so on until the plan's events are spent. Then what is open ends, every reader reads until
/// nothing comes (a poll of each topic; of a feed, receives until one brings nothing), and the
/// durable log of each topic at each node is listed. All of it goes to the recorder.
///
/// A client is one timeline with several fibers: one reads, and up to as many publish as the plan's
/// pipeline and the backend's Concurrency allow: on threads one. With Concurrency::kNone one fiber
/// does both. A reader that found nothing new sleeps until somebody has published. When nobody has
/// anything left to do, everybody looks again a little later, for backends that lag; then some
/// client publishes of its own accord. Each of that spends of the event budget or is limited in
/// number, so a run ends.
///
/// Where sessions have the power, some publishes are conditional writes: they are to replace what
/// the client was last told that the topic holds, or the first message there. One that is refused
/// has failed, and its client looks at the topic again. And some reads ask for several topics. Some
/// publishes and reads are transactions of up to four related topics: clients write them together,
/// and read them together. A run that is checked for an isolation level has more transactions,
/// most of which read before they write, and no deletes.
///
/// A client whose operation ended info closes its session when its other calls have returned, and
/// opens a new one that goes on where the old one was.
///
/// A plan whose shape was drawn has cold topics, bursts and unusual values: cascade_shapes.cc.
/// After the final read, a value that was refused is tried again: cascade_limits.cc.
/// Some calls go through the OptionalMethods of a session: cascade_methods.cc.
///
/// Where the plan has a program, nobody reacts: each client makes its listed calls on one fiber.
class Cascade {
 public:
  Cascade(Backend& backend, Scheduler& scheduler, Recorder& recorder, CascadeTimes times = {});
  Cascade(const Cascade&) = delete;
  Cascade& operator=(const Cascade&) = delete;

  /// Drives one run of `plan`. The backend was reset, and recorder and scheduler have begun, with
  /// the labels and topics of label_clients and name_topics. `faults`, if any, have begun as well;
  /// they stop when the events are spent. Returns the reason when some client could not open its
  /// first session; what was recorded until then stands.
  /// Throws what Scheduler::run throws. After a ClientStuck the sessions stay open, for a thread is
  /// still in a call of one, and this object may neither be used nor destroyed any more.
  [[nodiscard]] std::optional<std::string> run(const Plan& plan, FaultInjector* faults = nullptr);
  /// Lets the last reads begin if that was what they waited for. Called when the last late request
  /// of `faults` has landed.
  void faults_settled() { begin_last_reads(); }
  /// As BackendCalls has it.
  void measure_into(Latencies* latencies) { calls_.measure_into(latencies); }
  void ask_before_retries(const ReportsCrashes* reporter) { calls_.ask_before_retries(reporter); }
  [[nodiscard]] std::uint64_t progress() const { return calls_.progress(); }
  /// What became of the calls of the last run. Leaves nothing behind for a run that makes none.
  [[nodiscard]] AllCallOutcomes take_outcomes() { return std::exchange(outcomes_, {}); }
  [[nodiscard]] AllValueOutcomes take_values() { return calls_.take_values(); }
  /// What some session of the last run could do.
  struct Could {
    bool write_conditionally = false;
    bool read_many = false;
    bool transact = false;
    MethodSet use{};
    TransactionKinds transactions{false, false, false};
  };
  [[nodiscard]] const Could& could() const { return could_; }
  [[nodiscard]] std::uint64_t expiring_writes() const { return calls_.expiring_writes(); }
  [[nodiscard]] std::string unanswered() const { return calls_.unanswered(); }
  [[nodiscard]] std::string unacknowledged() const { return calls_.unacknowledged(); }
  [[nodiscard]] const std::string& drain_problem() const { return calls_.drain_problem(); }

  /// For a backend that answers within microseconds by the real clock: there the pauses in which
  /// nobody has anything to do would be most of a run.
  void hurry(bool in_a_hurry) { in_a_hurry_ = in_a_hurry; }
  /// Lets `simulation`, if not null, pause the clients between their calls.
  void pace_by(Simulated* simulation) { simulation_ = simulation; }

 private:
  using Client = CascadeClient;
  using Worker = CascadeWorker;

  void prepare(const Plan& plan);
  void end_sessions();

  // Fibers.
  void timeline(Client& client);
  void committer(Worker& worker);
  void go_on(Client& client);
  void last_reads(Client& client);
  void last_receives(Client& client);
  void last_poll(Client& client, TopicId topic);
  void let_replicas_catch_up(Runtime& runtime);
  void drain();
  void idle(Worker& worker);
  void rouse(Worker& worker);
  void rouse_all(Client& client);
  [[nodiscard]] bool waits_in_silence() const;
  void break_silence(Worker& worker);
  void stop();
  void arrive(Worker& worker);
  void wait_for_all(Client& client);
  void begin_last_reads();
  [[nodiscard]] bool all_quiet() const {
    return arrived_ == workers_ && (faults_ == nullptr || faults_->settled());
  }
  [[nodiscard]] std::uint32_t chance_of(FaultKind kind, std::uint32_t workload) const;
  void after_event();
  void keep_pace(const Client& client);
  // cascade_shapes.cc
  [[nodiscard]] std::uint32_t hot_topics() const;
  [[nodiscard]] std::uint32_t topics_in_use() const;
  TopicId draw_topic(Client& client);
  ValueShape draw_value(Client& client);
  bool writes_on(Client& client, TopicId topic);
  void go_on_after_read(Client& client);
  void look_at_hot_topics(Client& client) const;
  void forget_views(Client& client) const;
  // cascade_methods.cc
  [[nodiscard]] std::optional<Verb> draw_upkeep(Client& client) const;
  bool keeps_up(Client& client);
  [[nodiscard]] Result<Reply> upkeep(ClientId client, SessionPowers powers, Verb what);
  CallVariant draw_variant(Client& client, const ClientCall& write);
  [[nodiscard]] bool draws_listing(Client& client) const;
  // cascade_limits.cc
  void count_refused_writes();
  [[nodiscard]] bool is_limit(const Operation& write, std::string_view payload);
  [[nodiscard]] Result<Ack> probe_write(Client& client, TopicId topic, std::string_view payload);
  // cascade_program.cc
  void conduct();
  void follow_list(Client& client);
  void make_call(Client& client, const ListedCall& call);

  // Calls.
  void publish(Worker& worker);
  void publish_offline(Worker& worker);
  void begin_write(Client& client, ClientCall& write);
  Held draw_condition(Client& client, TopicId topic, bool is_delete);
  void commit(Worker& worker, const ClientCall& write, bool answer_is_lost);
  void observe(Client& client, TopicId topic);
  /// Makes a call that only reads. None if the client was restarted meanwhile.
  std::optional<Observed> read(Client& client, ClientCall& made, Time wait,
                               std::vector<Observed>* each = nullptr);
  Observed poll(Client& client, TopicId topic);
  Observed poll_several(Client& client, Verb verb, TopicId first, std::uint32_t count);
  Observed read_topics(Client& client, Verb verb, const std::vector<TopicId>& topics);
  Observed receive(Client& client, Time wait);
  void answer_news(Client& client, const Observed& observed);
  // cascade_transactions.cc
  [[nodiscard]] bool begins_transaction(Client& client, bool is_publish);
  [[nodiscard]] std::vector<TopicId> draw_related(Client& client, TopicId first) const;
  [[nodiscard]] bool draws_delete(Client& client) const;
  void draw_steps(Client& client, ClientCall& made) const;
  void publish_together(Worker& worker);
  void announce(Client& client, TopicId topic, const Ack* ack);
  void owe(Client& client, std::uint32_t publishes);
  void settle(Client& client);
  bool connect(Client& client);
  void reconnect(Client& client);
  void restart(Client& client);
  [[nodiscard]] bool may_leave(const Client& client) const;

  [[nodiscard]] bool running() const { return !stopping_; }
  [[nodiscard]] Time deadline(const Client& client, Time wait) const;

  Backend& backend_;
  Scheduler& scheduler_;
  Recorder& recorder_;
  const CascadeTimes times_;
  BackendCalls calls_;
  CallMonitor monitor_{};
  AllCallOutcomes outcomes_{};

  const Plan* plan_ = nullptr;
  PowerUse power_use_{};
  Could could_{};
  FaultInjector* faults_ = nullptr;
  BackendDeclaration declared_{};
  std::vector<std::string> nodes_{};
  std::vector<std::string> topics_{};
  std::deque<Client> clients_{};     // the first plan_->clients are of this run
  std::uint32_t workers_ = 0;        // fibers of all clients
  std::uint32_t busy_ = 0;           // of them, those that are not idle
  std::uint32_t arrived_ = 0;        // of them, those that are through with the cascade
  std::uint32_t reading_last_ = 0;   // clients that have not made their last reads
  std::uint32_t silent_rounds_ = 0;  // looks at everything since something happened
  std::uint32_t cold_written_ = 0;   // topics, which are taken in order
  std::uint64_t sized_bytes_ = 0;    // of the values that had a size of their own
  bool checks_isolation_ = false;    // the run is checked for an isolation level
  bool in_a_hurry_ = false;
  Time hurried_{};  // the length of all runs in a hurry,
  Time waited_{};   // and of the silences in them
  Simulated* simulation_ = nullptr;
  bool stopping_ = false;
  bool late_ones_joined_ = false;
  std::string open_problem_{};  // of the last session that could not be opened
  std::optional<std::string> failure_{};
};

/// The labels of a run's clients, A, B, ..., and the names of its topics: t0, t1, ..., or the keys
/// of its script.
[[nodiscard]] std::vector<std::string> label_clients(const Plan& plan);
[[nodiscard]] std::vector<std::string> name_topics(const Plan& plan);

}  // namespace causalcheck
