// A scenario on a group with views.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "adapters/protocols/broadcast/scenario_record.h"
#include "adapters/protocols/scenarios/play.h"
#include "adapters/protocols/vsync/vsync_backend.h"
#include "checker/views/explain_views.h"
#include "harness/run/schedule/manual_runtime.h"

namespace causalcheck {
namespace {

class VsyncPlayer final : VsyncRules {
 public:
  explicit VsyncPlayer(const Scenario& scenario)
      : scenario_(scenario),
        group_({steady_link(scenario.delay)}, this),
        record_(scenario, virtually_synchronous(), runtime_) {}

  ScenarioRun play() {
    record_.history().topics = {std::string(kScenarioTopic)};
    std::vector<std::string> founders = scenario_.processes;
    for (const ScenarioStep& step : scenario_.steps) {
      if (step.action == ScenarioAction::kJoin) std::erase(founders, step.process);
      if (!step.after.empty()) reactions_[{step.process, step.after}].push_back(step);
    }
    group_.found(founders, runtime_);
    lay_links();
    for (const ScenarioStep& step : timed_steps(scenario_)) {
      if (step.at > scenario_.until) break;
      pass_time(step.at);
      runtime_.sleep_until(step.at);
      catch_up();
      make(step);
    }
    pass_time(scenario_.until);
    end();
    return std::move(record_.run());
  }

 private:
  bool flushes(Runtime&) override { return scenario_.flushes; }

  void lay_links() {
    Connections& connections = group_.connections();
    for (ProcessId id = 0; id < connections.size(); ++id) processes_[connections.label(id)] = id;
    for (const ScenarioLink& link : scenario_.links) {
      if (!processes_.contains(link.from) || !processes_.contains(link.to)) continue;
      connections.link(processes_[link.from], processes_[link.to]) = Link(steady_link(link.delay));
    }
  }

  void pass_time(Time until) {
    while (true) {
      catch_up();
      const Time next = group_.connections().next_event();
      if (next == Time::max() || next > until) return;
      runtime_.sleep_until(next);
    }
  }

  void catch_up() {
    while (true) {
      group_.advance(runtime_);
      const std::vector<ViewGroup::Deed> deeds = group_.take_deeds();
      for (const ViewGroup::Deed& deed : deeds) note(deed);
      record_.add_and_tell(group_.take_hold_events());
      if (deeds.empty()) return;
      for (const ScenarioStep& step : std::exchange(due_, {})) make(step);
    }
  }

  void make(const ScenarioStep& step) {
    Connections& connections = group_.connections();
    if (step.action == ScenarioAction::kJoin) {
      record_.tell(step.process + " asks to join");
      group_.join(step.process);
      return lay_links();
    }
    const ProcessId id = processes_.at(step.process);
    if (!connections.is_live(id))
      return record_.tell(step.process + " has crashed, and does nothing");
    if (step.action == ScenarioAction::kCrash) {
      record_.tell(step.process + " crashes");
      record_.history().leaves.push_back({client_of(id), record_.next_position()});
      connections.crash(id);
    } else if (step.action == ScenarioAction::kCut) {
      record_.tell(step.process + " is cut off");
      connections.cut(id, runtime_);
    } else if (step.action == ScenarioAction::kHeal) {
      record_.tell(step.process + " is in reach again");
      connections.heal(id, runtime_);
    } else {
      multicast(id, step);
    }
  }

  // The group and the history count messages alike.
  void multicast(ProcessId id, const ScenarioStep& step) {
    std::vector<std::string>& messages = record_.history().messages;
    for (const ScenarioLoss& loss : scenario_.lost) {
      if (loss.message != step.message || !processes_.contains(loss.to)) continue;
      group_.connections().lose(static_cast<MessageId>(messages.size()), processes_[loss.to]);
    }
    messages.push_back(step.message);
    if (group_.is_flushing(id))
      record_.tell(fmt::format("{} keeps {} for the next view", step.process, step.message));
    group_.multicast(id, {kScenarioTopic, step.message, false}, runtime_);
  }

  [[nodiscard]] ClientId client_of(ProcessId id) const {
    return record_.client(group_.connections().label(id));
  }

  void note(const ViewGroup::Deed& deed) {
    using Kind = ViewGroup::Deed::Kind;
    History& history = record_.history();
    const std::string& who = group_.connections().label(deed.by);
    if (deed.kind == Kind::kSends || deed.kind == Kind::kDelivers) {
      const bool sends = deed.kind == Kind::kSends;
      const std::string& message = history.messages[deed.subject];
      record_.tell(who + (sends ? " broadcasts " : " delivers ") + message);
      record_.add(Operation{.client = client_of(deed.by),
                            .message = deed.subject,
                            .kind = sends ? OperationKind::kWrite : OperationKind::kRead});
      if (const auto steps = reactions_.extract({who, message})) {
        due_.insert(due_.end(), steps.mapped().begin(), steps.mapped().end());
      }
      return;
    }
    const ViewGroup::Proposal& proposal = group_.proposal(deed.subject);
    InstalledView view{client_of(deed.by), 0, proposal.number, {}};
    for (const ProcessId id : proposal.members) view.members.push_back(client_of(id));
    const char* const does = deed.kind == Kind::kProposes   ? " proposes "
                             : deed.kind == Kind::kPromises ? " flushes for "
                                                            : " installs ";
    record_.tell(who + does + view_name(view, history));
    if (deed.kind != Kind::kInstalls) return;
    view.at = record_.next_position();
    history.views.push_back(std::move(view));
  }

  // Once all is quiet everybody asks once more and gets nothing; then what was sent is listed.
  void end() {
    const Connections& connections = group_.connections();
    for (ProcessId id = 0; id < connections.size(); ++id) {
      if (group_.is_flushing(id)) {
        record_.history().stalls.push_back({client_of(id), record_.next_position()});
      } else if (connections.is_live(id) && connections.next_event() == Time::max()) {
        record_.add(Operation{.client = client_of(id)});
      }
    }
    bool any = false;
    for (MessageId id = 0; id < group_.multicasts().size(); ++id) {
      if (!group_.multicasts()[id].view) continue;
      record_.add(Operation{.message = id});
      any = true;
    }
    if (!any) record_.add(Operation{});
    record_.end(group_.held());
    record_.run().queues = "  all: " + to_string(group_.metrics()) + '\n';
  }

  const Scenario& scenario_;
  ManualRuntime runtime_{};
  ViewGroup group_;
  ScenarioRecord record_;
  std::map<std::string, ProcessId> processes_{};  // that have joined
  // By process and the message that they follow.
  std::map<std::pair<std::string, std::string>, std::vector<ScenarioStep>> reactions_{};
  std::vector<ScenarioStep> due_{};
};

}  // namespace

ScenarioRun play_on_vsync(const Scenario& scenario) { return VsyncPlayer(scenario).play(); }

}  // namespace causalcheck
