#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "harness/backend.h"
#include "harness/faults/fault_powers.h"
#include "harness/faults/faulted_client.h"
#include "harness/faults/link_faults.h"
#include "harness/faults/request_fate.h"
#include "harness/faults/wire/client_links.h"
#include "harness/run/record/checked_backend.h"
#include "harness/run/record/recorder.h"
#include "harness/run/schedule/threads_scheduler.h"
#include "harness/store/reports_crashes.h"
#include "harness/workload/plan/choices.h"
#include "harness/workload/plan/fault_kind.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

struct Call;
class DiskFaults;
class LongFaultDriver;
struct WireFault;

/// Where a fault can strike.
enum class FaultSite : std::uint8_t {
  kCommit,   // a client's session: a commit
  kRead,     //   a poll or a receive
  kCreate,   // the object store below a session: a create
  kGet,      //   a get or a list
  kPacket,   // a link inside the backend
  kStorage,  // a storage call of a simulated program
};
inline constexpr std::size_t kFaultSiteCount = 6;

/// The faults of a run: decides by the plan's choices which strikes when, and records what took
/// effect as fault windows of the history.
///
/// Sits between the cascade and the backend while it has begun: sessions are opened through
/// `sessions()`, an object store is called through a forwarding one, links ask for the fate of
/// their packets. Each request is an exchange (harness/faults/exchange.h) in which one fault may be
/// drawn: one choice of the plan, 0 being none, and a second one that says how.
///
/// Everything here happens in a fiber and between two waits: on threads, what stands in between
/// takes the scheduler's lock (HarnessScope) and lets go of it for the backend (BackendScope). One
/// object serves many runs, one after another.
class FaultInjector final : public LinkFaults {
 public:
  /// `checked` forwards to `user`, whose powers are used. `interrupt` is as RunnerOptions::stop.
  /// All must outlive this object.
  FaultInjector(CheckedBackend& checked, Backend& user, Scheduler& scheduler, Recorder& recorder,
                const std::atomic<bool>* interrupt = nullptr);
  ~FaultInjector() override;

  /// Arms what `plan` arms, for a run that has been prepared otherwise. `on_settled` is called, in
  /// a fiber, when the last late request has landed.
  /// Errors: the first kind that is none or that the backend cannot undergo.
  [[nodiscard]] Attempt<void> begin(const Plan& plan, std::function<void()> on_settled);
  /// The backend is as it was before `begin`. No session is left.
  void end();

  /// What the cascade opens its sessions on.
  [[nodiscard]] Backend& sessions() { return *sessions_; }
  /// The faults of this run strike real connections.
  [[nodiscard]] bool on_wire() const { return on_wire_; }
  [[nodiscard]] bool arms(FaultKind kind) const { return armed_.contains(kind); }

  /// Nothing strikes any more: what is cut, paused or off is healed, late requests are let go.
  /// Never waits.
  void stop();
  /// No late request and no long fault is under way.
  [[nodiscard]] bool settled() const;
  /// The long fault of this run, or of the last one after `end`. Null if it has none.
  [[nodiscard]] LongFaultDriver* long_fault() const { return long_fault_.get(); }
  /// FailoverTraits::catch_up if this run has a long fault, else zero.
  [[nodiscard]] Time catch_up() const;
  /// When the last fault of a node ended, by the scheduler's clock. None if none has.
  [[nodiscard]] std::optional<Time> healed_at() const;
  /// Whether a node is under a fault, or has had less than `recovery` to get over one.
  [[nodiscard]] bool explains_outage(Time recovery) const;
  /// Why a server did not come back from what was done to it, if one did not.
  [[nodiscard]] const std::optional<std::string>& problem() const { return problem_; }
  /// Where the short node faults start that could not be injected.
  [[nodiscard]] const std::vector<Position>& not_injected() const { return not_injected_; }
  /// That a store in this process did not open again after a crash or a power loss.
  [[nodiscard]] const std::optional<StoreFailure>& failure() const { return failure_; }
  /// A store in a folder meets `final_fault_of` the plan, unless that has a script, and is reopened
  /// if it has met an I/O error. No call is open.
  void cut_before_final_read();
  /// After a request of `client`: reopens a store in a folder that an I/O error has stopped.
  void end_disk_call(FaultedClient& client, bool has_failed);

  /// What took effect on each connection of the run, on a real network; empty on none.
  [[nodiscard]] std::string network_log() { return links_ == nullptr ? "" : links_->log(); }

  /// The calling fiber is about to make `operation`, or the call that has this start.
  void calls(OperationIndex operation);
  void calls_at(Position start);
  /// That next call takes its faults, and the draws of its cuts, from `planned` alone.
  void plan_call(const PlannedCall& planned);
  /// The faults that calls drew, and the draws of their cuts, by the start of the call. Those of
  /// the cut before the final read stand at kNever.
  [[nodiscard]] const std::map<Position, PlannedCall>& noted_calls() const { return noted_; }
  /// Injects a fault that `stands_alone`, between the calls of `client`. Inside an OperationScope.
  void inject(const ClientInfo& client, Runtime& runtime, const ScriptFault& fault);
  /// As `stop`, but later calls may meet faults again. Waits until all has `settled`.
  void heal(Runtime& runtime);
  /// A fault takes effect on `target` from here on; ends by `ended`. `call` as the recorder has it.
  std::size_t began(FaultKind kind, const std::string& target, Position call = 0) {
    return recorder_.begin_fault(std::string(to_string(kind)), target, call);
  }
  void ended(std::size_t window) { recorder_.end_fault(window); }

  [[nodiscard]] PacketFate fate(std::string_view from, std::string_view to,
                                Runtime& runtime) override;

  // For a simulated program, whose driver makes the faults happen.

  /// The fault of a storage call that `possible` can strike. Never waits.
  [[nodiscard]] DrawnFault draw_for_storage(FaultSet possible);
  /// Those of `possible` that this run can inject into a storage call.
  [[nodiscard]] FaultSet armed_for_storage(FaultSet possible) const;
  /// Whether a fault of this kind can strike a whole call, before the program gets it.
  [[nodiscard]] bool strikes_sessions(FaultKind kind) const {
    return possible_[static_cast<std::size_t>(FaultSite::kCommit)].contains(kind);
  }
  [[nodiscard]] bool stopped() const { return stopped_; }
  /// The last reads wait for each late request from the first of these to the second.
  void late_request_sent() { ++late_open_; }
  void late_request_landed();

  // For what stands in between: sessions, stores and runtimes.

  [[nodiscard]] FaultedClient& client_of(const ClientInfo& info, Runtime& runtime);
  /// The client whose sessions were given `runtime`; null: none, as at the drain.
  [[nodiscard]] FaultedClient* client_of(const Runtime& runtime);
  [[nodiscard]] Backend& checked() { return checked_; }
  [[nodiscard]] Scheduler& scheduler() { return scheduler_; }
  /// Around an exchange of a session. Where clients share their links, the size of the request
  /// tells where to cut the next one.
  void begin_request(const Call& call);
  void end_request(bool is_answered);
  /// `request` on its way to whoever answers it, and back.
  template <class Request>
  [[nodiscard]] typename Request::Answer exchange(FaultedClient& client, FaultSite site,
                                                  Time deadline, Request& request);
  /// A step of the backend inside an operation of `client`.
  void step(FaultedClient& client) {
    const HarnessScope here(scheduler_);
    if (!client.strike.kind) return;
    if (client.steps_to_strike > 0) {
      --client.steps_to_strike;
    } else {
      strike(client);
    }
  }
  [[nodiscard]] Time wall_now(FaultedClient& client);

 private:
  struct Late {
    FiberId fiber = 0;
    std::uint64_t due = 0;  // counted in exchanges
    bool let_go = false;
  };
  struct NodeWindow {
    FaultKind kind = FaultKind::kPause;
    std::string node{};
    std::size_t window = 0;
  };
  struct ClientWindow {
    std::size_t window = 0;
    std::string label{};
    FaultKind kind = FaultKind::kPartition;
    bool on_wire = false;
    LinkEffects before{};  // on the wire
  };
  class CutRuntime;
  /// A fault that restarts the store of a backend that OwnsFolder.
  struct Cut {
    FaultKind kind = FaultKind::kCrash;
    std::size_t window = 0;
    std::shared_ptr<CutRuntime> runtime{};
  };
  /// The call that a fiber is making.
  struct FiberCall {
    Position start = 0;
    bool is_planned = false;
    std::optional<Choices> faults{};  // if it is planned
    std::vector<std::uint32_t> draws{};
    ClientLinks::Request request{};
  };
  class Effect;

  [[nodiscard]] FiberCall& fiber_call();
  [[nodiscard]] Position current_call() { return fiber_call().start; }
  [[nodiscard]] Attempt<void> begin_long_fault(const Plan& plan);
  [[nodiscard]] Time during_long_fault(Time deadline) const;
  [[nodiscard]] FaultSet faults_inside_calls(const Plan& plan) const;
  void mask_sites();
  [[nodiscard]] DrawnFault draw(const FaultedClient& client, FaultSite site);
  [[nodiscard]] DrawnFault draw(Choices& choices, FaultSite site);
  /// What becomes of the next request of `client`: by a fault that strikes it now, or by one that
  /// is not over.
  [[nodiscard]] RequestFate draw_fate(FaultedClient& client, FaultSite site);
  /// What the link of `client` lets happen at this moment to what goes this way.
  [[nodiscard]] RequestFate fate_at_link(const FaultedClient& client, Direction direction) const;
  /// Does what `fault` does to more than one request; true when that is all there is to it.
  bool unleash(FaultedClient& client, const DrawnFault& fault);
  void open_client_window(FaultedClient& client, FaultKind kind, Time length);
  void strike(FaultedClient& client);
  void strike_node(FaultedClient& client, FaultKind kind, const std::string& node, Time length);
  void close_node(const NodeWindow& window);
  void close_later(FaultedClient& client, Time when, std::function<void()> close);
  void close_window(std::size_t window);
  void close_client(const ClientWindow& window);
  [[nodiscard]] bool cuts_folder(const DrawnFault& fault) const;
  /// Begins the cut that `client` has drawn, if any, so that it can fall inside the next call.
  [[nodiscard]] std::optional<Cut> aim_cut(FaultedClient& client);
  [[nodiscard]] Cut begin_cut(FaultKind kind, Runtime& runtime);
  void make_cut(const Cut& cut);
  [[nodiscard]] bool await_turn_to_cut(FaultedClient& client);
  void restart_store(std::string_view why, std::size_t window,
                     const std::function<Result<void>()>& restart);
  void aim_error(FaultedClient& client);
  void slow_disk(std::uint32_t how);
  void begin_disk_call(FaultedClient& client);
  void reopen_store();
  void describe_last_error();
  // On a real network.
  [[nodiscard]] bool unleash_on_wire(FaultedClient& client, const DrawnFault& fault);
  [[nodiscard]] WireFault wire_fault_at_call(const DrawnFault& fault);
  /// Whether faults of a client's whole link act on real connections.
  [[nodiscard]] bool has_own_links() const { return on_wire_ && !links_->is_shared(); }
  void flip(FaultedClient& client, std::size_t window, std::uint32_t how);
  void mend(const ClientWindow& window);
  void conclude(std::size_t window, FaultKind kind, const std::string& label,
                const LinkEffects& before);
  [[nodiscard]] Time patience_of(const FaultedClient& client, Time deadline) const;
  template <class Request>
  [[nodiscard]] typename Request::Answer over_the_wire(FaultedClient& client,
                                                       const DrawnFault& fault, Time deadline,
                                                       Request& request);
  void send_later(FaultedClient& client, std::uint32_t parameter, std::function<void()> send);
  void let_go_late_ones();
  void sit_out_pause(FaultedClient& client);
  static void sleep_for(FaultedClient& client, Time delay);
  [[nodiscard]] Time limit_of(const FaultedClient& client, Time deadline) const;
  void give_up(FaultedClient& client, std::uint32_t parameter, Time deadline);

  CheckedBackend& checked_;
  Scheduler& scheduler_;
  ThreadsScheduler* const threads_ = dynamic_cast<ThreadsScheduler*>(&scheduler_);  // or null
  Recorder& recorder_;
  const std::atomic<bool>* const interrupt_;
  const FaultPowers powers_;
  DiskFaults* const disk_;  // or null
  const std::unique_ptr<Backend> sessions_;
  const std::unique_ptr<ObjectStore> store_;  // null when the backend has none
  std::unique_ptr<ClientLinks> links_{};      // made for the first run that needs them
  bool on_wire_ = false;                      // this run does

  std::function<void()> on_settled_{};
  FaultSet armed_{};
  FaultSet possible_[kFaultSiteCount]{};
  std::uint32_t permille_ = 0;
  bool stopped_ = true;
  std::vector<std::string> nodes_{};
  std::vector<std::string> bases_{};  // labels of the plan's clients
  std::deque<FaultedClient> clients_{};
  std::deque<FiberCall> calls_{};  // by fiber
  std::map<Position, PlannedCall> noted_{};
  FaultSet inside_calls_{};  // those of kFaultsInsideCalls that storage calls can meet
  bool has_hold_ = false;    // then only the script's faults strike storage calls
  bool is_scripted_ = false;
  bool scripts_offline_ = false;  // otherwise only the clients of a cascade go offline
  std::vector<ClientWindow> open_windows_{};
  std::vector<NodeWindow> node_windows_{};
  // Something is being done to these at this moment, on threads without the scheduler's lock.
  std::set<std::string> busy_nodes_{};
  std::optional<Time> healed_at_{};  // of short faults
  std::uint64_t exchanges_ = 0;
  std::vector<Late> late_{};
  std::uint32_t late_open_ = 0;
  std::optional<std::string> problem_{};
  std::vector<Position> not_injected_{};
  std::optional<StoreFailure> failure_{};
  bool cutting_ = false;
  std::optional<std::size_t> aimed_error_{};  // its window, until it is known what failed
  std::vector<std::size_t> error_windows_{};  // they last until the store is restarted
  std::uint32_t no_client_ = 0;               // the scheduler's client for what no client does
  std::unique_ptr<LongFaultDriver> long_fault_;
};

}  // namespace causalcheck
