#include "adapters/protocols/broadcast/scenario.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "adapters/protocols/broadcast/group.h"
#include "adapters/protocols/broadcast/scenario_record.h"
#include "harness/run/schedule/manual_runtime.h"

namespace causalcheck {
namespace {

BroadcastSettings settings_of(const Scenario& scenario, DeliveryOrder order) {
  BroadcastSettings settings;
  settings.order = order;
  if (can_forget(order)) settings.clocks = scenario.clocks;
  settings.retransmit = scenario.retransmit;
  settings.links.delay_low = settings.links.delay_high = scenario.delay;
  return settings;
}

class Player {
 public:
  Player(const Scenario& scenario, DeliveryOrder order)
      : scenario_(scenario),
        order_(order),
        protocol_(make_protocol(order)),
        group_(settings_of(scenario, order), *protocol_),
        record_(scenario, promises_of(settings_of(scenario, order)), runtime_) {}

  ScenarioRun play() {
    begin();
    while (const std::optional<Time> next = next_time()) {
      runtime_.sleep_until(*next);
      group_.advance(runtime_);
      for (ClientId client = 0; client < processes_.size(); ++client) receive(client);
      for (const ScenarioStep& step : scenario_.steps) {
        if (step.after.empty() && !is_sent(step) && step.at <= runtime_.now()) broadcast(step);
      }
      tell_forgotten();
    }
    end();
    return std::move(record_.run());
  }

 private:
  void begin() {
    History& history = record_.history();
    history.topics = {std::string(kScenarioTopic)};
    if (!scenario_.lost.empty() && scenario_.retransmit == Retransmit::kOff) {
      history.declared.offers.erase(Guarantee::kDelivery);
    }
    for (const std::string& label : scenario_.processes) {
      processes_.push_back(group_.join(label, runtime_));
    }
    handed_over_.assign(processes_.size(), 0);
    sent_.resize(processes_.size());
    forgotten_.assign(processes_.size(), 0);
    for (const ScenarioLink& link : scenario_.links) {
      const std::optional<ProcessId> from = process(link.from);
      const std::optional<ProcessId> to = process(link.to);
      if (!from || !to) continue;  // of the sequencer, and there is none in this order
      group_.network().link(*from, *to) = Link(steady_link(link.delay));
    }
  }

  [[nodiscard]] std::optional<ProcessId> process(const std::string& label) const {
    if (label == kSequencerLabel) {
      return order_ == DeliveryOrder::kTotal ? std::optional<ProcessId>(0) : std::nullopt;
    }
    const auto& labels = scenario_.processes;
    const auto at = std::find(labels.begin(), labels.end(), label) - labels.begin();
    return processes_[static_cast<std::size_t>(at)];
  }
  [[nodiscard]] bool is_sent(const ScenarioStep& step) const {
    return ids_.count(step.message) > 0;
  }

  [[nodiscard]] std::optional<Time> next_time() const {
    Time next = Time::max();
    for (const ScenarioStep& step : scenario_.steps) {
      if (step.after.empty() && !is_sent(step)) next = std::min(next, step.at);
    }
    for (const ProcessId id : processes_) next = std::min(next, group_.next_event(id));
    return next == Time::max() ? std::nullopt : std::optional<Time>(next);
  }

  void broadcast(const ScenarioStep& step) {
    const ClientId sender = record_.client(step.process);
    const ProcessId from = processes_[sender];
    for (const ScenarioLoss& loss : scenario_.lost) {
      if (loss.message != step.message) continue;
      if (const auto to = process(loss.to)) group_.network().link(from, *to).lose_next(1);
    }
    const auto message = static_cast<MessageId>(record_.history().messages.size());
    record_.history().messages.push_back(step.message);
    ids_[step.message] = message;
    sent_[sender].push_back(step.message);
    record_.tell(fmt::format("{} broadcasts {}", step.process, step.message));
    const BroadcastId id = group_.broadcast(from, {kScenarioTopic, step.message, false}, runtime_);
    if (id >= messages_.size()) messages_.resize(std::size_t{id} + 1, kNothing);
    messages_[id] = message;
    Operation write;
    write.kind = OperationKind::kWrite;
    write.client = sender;
    write.message = message;
    record_.add(write);
    receive(sender);  // its own, at once
  }

  void receive(ClientId client) {
    group_.receive(processes_[client], runtime_);
    for (HoldEvent& event : group_.take_hold_events()) pending_.push_back(std::move(event));
    const std::vector<BroadcastId>& delivered = group_.delivered(processes_[client]);
    tell_holds({});
    while (handed_over_[client] < delivered.size()) {
      const BroadcastId id = delivered[handed_over_[client]++];
      if (group_.is_news(processes_[client], id)) observe(client, messages_[id]);
      // A copy: a reaction adds to the table.
      react(client, std::string(record_.history().messages[messages_[id]]));
    }
  }

  void observe(ClientId client, MessageId message) {
    Operation read;
    read.client = client;
    read.message = message;
    const std::string name = record_.history().messages[message];
    record_.tell(fmt::format("{} delivers {}", scenario_.processes[client], name));
    record_.add(read);
    tell_holds(name);
  }

  void react(ClientId client, const std::string& name) {
    for (const ScenarioStep& step : scenario_.steps) {
      if (step.after == name && !is_sent(step) && record_.client(step.process) == client) {
        broadcast(step);
      }
    }
  }

  // Holds that began, and the release of `delivered`, which has just been delivered.
  void tell_holds(const std::string& delivered) {
    for (auto event = pending_.begin(); event != pending_.end();) {
      const bool held = event->kind == HoldEvent::Kind::kHeld;
      if (!held && event->payload != delivered) {
        ++event;
        continue;
      }
      if (held) {
        record_.tell(stall_text(*event));
      } else {
        append(fmt::format("  (held for {}, released by {})",
                           scenario_time(event->when - event->since), event->released_by));
      }
      record_.add(*event);
      event = pending_.erase(event);
    }
  }

  void tell_forgotten() {
    for (ClientId client = 0; client < processes_.size(); ++client) {
      while (forgotten_[client] < group_.forgotten(processes_[client])) {
        record_.tell(fmt::format("{} forgets {}: everybody has it", scenario_.processes[client],
                                 sent_[client][forgotten_[client]++]));
      }
    }
  }

  void tell_queue(ProcessId id) {
    record_.run().queues +=
        fmt::format("  {}: {}", group_.label(id), to_string(group_.metrics_at(id, runtime_.now())));
    if (const std::uint32_t forgotten = group_.forgotten(id); forgotten > 0) {
      record_.run().queues += fmt::format(", {} forgotten", forgotten);
    }
    record_.run().queues += '\n';
  }
  // To the end of the last line.
  void append(const std::string& text) {
    std::string& timeline = record_.run().timeline;
    timeline.insert(timeline.size() - 1, text);
  }

  // Everybody asks once more and gets nothing; then the log is listed.
  void end() {
    for (ClientId client = 0; client < processes_.size(); ++client) {
      Operation nothing;
      nothing.client = client;
      nothing.message = kNothing;
      record_.add(nothing);
    }
    const std::vector<Entry> log = group_.log(kScenarioTopic);
    for (const Entry& entry : log) {
      Operation line;
      line.message = ids_.at(entry.payload);
      record_.add(line);
    }
    if (log.empty()) {
      Operation line;
      line.message = kNothing;
      record_.add(line);
    }
    record_.end(group_.stalled(runtime_.now()));
    if (const auto sequencer = process(std::string(kSequencerLabel))) tell_queue(*sequencer);
    for (const ProcessId id : processes_) tell_queue(id);
  }

  const Scenario& scenario_;
  const DeliveryOrder order_;
  const std::unique_ptr<Protocol> protocol_;
  Group group_;
  ManualRuntime runtime_{};                       // time is what the player says
  std::vector<ProcessId> processes_{};            // by client
  std::vector<std::size_t> handed_over_{};        // by client
  std::vector<std::vector<std::string>> sent_{};  // by client, in order
  std::vector<std::uint32_t> forgotten_{};        // by client, how many of these were told
  std::map<std::string, MessageId> ids_{};
  std::vector<MessageId> messages_{};  // by broadcast
  std::vector<HoldEvent> pending_{};   // not told yet
  ScenarioRecord record_;
};

}  // namespace

ScenarioRun run_scenario(const Scenario& scenario, std::optional<DeliveryOrder> order) {
  return Player(scenario, order.value_or(scenario.order)).play();
}

}  // namespace causalcheck
