#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "checker/history.h"
#include "harness/backend.h"
#include "harness/faults/fault_injector.h"
#include "harness/run/backend_calls.h"
#include "harness/run/record/recorder.h"
#include "harness/run/record/session_powers.h"
#include "harness/run/schedule/threads_scheduler.h"
#include "harness/run/steering.h"
#include "harness/workload/cascade/cascade.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

class RunPoints;
/// Runs a script: a list of calls and faults, which may be those of a recorded run.
///
/// Each start and each return has its place in the script's order. A client waits for its turn
/// before it calls, and on threads before it takes an answer in. Among calls that overlap, a turn
/// that does not come within `step_limit` is taken all the same: whoever should have come first is
/// late or goes another way now. A call that overlaps nothing is never overtaken. What the backend
/// answers is its own.
class Replayer {
 public:
  static constexpr Time kDefaultStepLimit = std::chrono::milliseconds(100);

  Replayer(Backend& backend, Scheduler& scheduler, Recorder& recorder, CascadeTimes times,
           Time step_limit = kDefaultStepLimit);
  Replayer(const Replayer&) = delete;
  Replayer& operator=(const Replayer&) = delete;

  /// Drives one run of the script of `plan`. The backend was reset, and recorder and scheduler have
  /// begun, as for Cascade::run. `faults` and `steering`, if any, have begun as well. Returns the
  /// reason when some client could not open a session. Throws what Scheduler::run throws; what
  /// Cascade::run says of a ClientStuck holds here too.
  [[nodiscard]] std::optional<std::string> run(const Plan& plan, FaultInjector* faults,
                                               Steering* steering);
  /// The same for a plan without a script, with the calls of `recorded`, which it once made. Faults
  /// stop when the plan's events are spent.
  [[nodiscard]] std::optional<std::string> run(const Plan& plan, const History& recorded,
                                               FaultInjector* faults = nullptr,
                                               Steering* steering = nullptr);

  /// How many calls and returns the last run had to make in their order, and how many of these
  /// turns did not come in time.
  [[nodiscard]] std::uint64_t turns() const { return places_.size(); }
  [[nodiscard]] std::uint64_t turns_taken_early() const { return early_; }

  /// How the last run stalled, if it then left out its remaining calls and healed its faults. Only
  /// a table's run with faults does; any other throws RunOverdue.
  [[nodiscard]] const std::optional<std::string>& stall() const { return stall_; }

  /// How many bulk writes the last run left out when their time was over.
  [[nodiscard]] std::size_t late_bulk_writes() const { return late_bulk_writes_; }

  /// As BackendCalls has it.
  [[nodiscard]] const std::string& drain_problem() const { return calls_.drain_problem(); }
  void ask_before_retries(const ReportsCrashes* reporter) { calls_.ask_before_retries(reporter); }
  [[nodiscard]] std::uint64_t progress() const { return calls_.progress(); }
  /// As Cascade has it.
  void pace_by(Simulated* simulation) { simulation_ = simulation; }
  /// Without this, the points of a script stay false.
  void arm_by(RunPoints* points) { points_ = points; }
  /// As RunnerOptions::skips_call.
  void skip_calls(std::function<bool(std::size_t)> skips) { skips_ = std::move(skips); }

 private:
  // An entry of the script, with the places of its start and its end in the order.
  struct Act {
    const ScriptEntry* entry = nullptr;
    ClientId client = 0;
    std::size_t begins = 0;
    std::size_t ends = 0;
    std::size_t sent = 0;       // all before this is done when the backend is really called
    bool is_last_read = false;  // of its client
    bool follows_all_writes = false;
  };
  struct Place {
    bool is_done = false;
    bool is_firm = false;  // of a call that overlaps nothing
  };
  // Acts of one client that do not overlap: what one thread does.
  struct Lane {
    ClientId client = 0;
    std::vector<Act> acts{};
  };
  struct Waiting {
    std::size_t place = 0;
    FiberId fiber = 0;
  };
  struct Client {
    ClientInfo info{};
    std::uint32_t index = 0;  // of the client of the plan that it is or once was
    Runtime* runtime = nullptr;
    std::unique_ptr<Session> session{};
    SessionPowers powers{};
    std::optional<ResumeToken> token{};
    std::uint32_t commits_open = 0;
    std::uint32_t reads_open = 0;
    bool has_connected = false;
    bool connects = false;
    bool must_reconnect = false;       // a call had an unknown outcome
    bool has_kept_connection = false;  // after such a call
  };

  std::optional<std::string> run_script(const Plan& plan, CallScript script, FaultInjector* faults,
                                        Steering* steering);
  void prepare();
  ClientId client_named(const std::string& label);
  void make_lanes();
  void work(Lane& lane);
  void act(const Act& act);
  void make_call(Client& client, const Act& act);
  void make_other_call(Client& client, const Act& act);
  [[nodiscard]] Result<Reply> perform_other(Client& client, const Act& act, ClientCall& made);
  void note_outcome(Client& client, const ClientCall& made, const Result<Reply>& reply);
  void inject(Client& client, const Act& act);
  [[nodiscard]] ClientCall call_of(const Act& act);
  void hold_back(Client& client, const Act& act);
  void aim(const Act& act);
  void plan_call(const ScriptEntry& entry);
  void finish(const Act& act);
  void keep_time(const Act& act, Runtime& runtime);
  [[nodiscard]] Time clients_time() const;
  void await(std::size_t place);
  void done(std::size_t place);
  void wake_whose_turn_came();
  void watch_order(Runtime& runtime);
  bool be_ready(Client& client, const ScriptEntry& entry);
  void connect(Client& client);
  void introduce(ClientId client);
  void let_replicas_catch_up(Runtime& runtime);
  void drain();
  void end_sessions();

  Backend& backend_;
  Scheduler& scheduler_;
  ThreadsScheduler* const threads_ = dynamic_cast<ThreadsScheduler*>(&scheduler_);  // or null
  Recorder& recorder_;
  const CascadeTimes times_;
  const Time step_limit_;
  BackendCalls calls_;
  CallMonitor monitor_{};
  Simulated* simulation_ = nullptr;
  RunPoints* points_ = nullptr;
  std::function<bool(std::size_t)> skips_{};

  const Plan* plan_ = nullptr;
  CallScript script_{};  // with all spans
  FaultInjector* faults_ = nullptr;
  Steering* steering_ = nullptr;
  const Act* held_ = nullptr;  // the call with a hold, until the calls in its span have returned
  bool has_spun_ = false;
  std::size_t late_bulk_writes_ = 0;
  std::optional<std::string> stall_{};
  bool calls_planned_ = false;
  bool orders_returns_ = false;  // otherwise the plan's choices do
  Time patience_{};              // with a turn: the step limit, and what delays may add
  BackendDeclaration declared_{};
  std::optional<Time> caught_up_at_{};
  std::vector<std::string> topics_{};
  std::vector<std::string> nodes_{};
  std::vector<TopicId> final_reads_{};
  std::deque<Lane> lanes_{};
  std::deque<Client> clients_{};  // by id
  ClientId known_ = 0;            // to the recorder
  std::size_t lanes_left_ = 0;
  std::vector<Place> places_{};
  std::size_t cursor_ = 0;  // the first place that is not done
  std::vector<Waiting> waiting_{};
  Time moved_at_{};  // when the cursor last moved
  std::uint64_t early_ = 0;
  Position first_write_end_ = 0;
  std::uint32_t keeping_time_ = 0;  // calls that have their turn and wait for their time
  std::string open_problem_{};      // of the last session that could not be opened
  std::optional<std::string> failure_{};
};

}  // namespace causalcheck
