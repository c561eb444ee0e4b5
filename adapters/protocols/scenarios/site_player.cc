// A scenario on a causal store of keys. Each process is the client of a site of its own.
#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "adapters/protocols/bolt_on/bolt_on_store.h"
#include "adapters/protocols/broadcast/scenario_record.h"
#include "adapters/protocols/cops/cops_store.h"
#include "adapters/protocols/scenarios/play.h"
#include "adapters/protocols/sites/site_backend.h"
#include "harness/run/schedule/manual_runtime.h"

namespace causalcheck {
namespace {

class SitePlayer final : CopsRules, BoltOnRules {
 public:
  SitePlayer(const Scenario& scenario, DeliveryOrder order)
      : scenario_(scenario),
        order_(order),
        store_(make_store()),
        record_(scenario, causal_keys(), runtime_) {}

  ScenarioRun play() {
    for (SiteId site = 0; site < store_->sites(); ++site) clients_.push_back({site});
    for (const ScenarioLink& link : scenario_.links) {
      store_->link(record_.client(link.from), record_.client(link.to)) =
          Link(steady_link(link.delay));
    }
    for (const ScenarioStep& step : timed_steps(scenario_)) {
      pass_time(step.at);
      runtime_.sleep_until(step.at);
      store_->advance(runtime_);
      make(step);
    }
    pass_time(Time::max());
    // What a site has written is durable, and is not everywhere until all are in reach.
    for (SiteId site = 0; site < store_->sites(); ++site) store_->heal(site);
    pass_time(Time::max());
    record_.history().nodes = scenario_.processes;
    for (KeyId key = 0; key < record_.history().topics.size(); ++key) {
      for (SiteId site = 0; site < store_->sites(); ++site) {
        add({.topic = key, .node = site + 1}, store_->shown(site, key));
      }
    }
    record_.end(told(store_->holds().waiting()));
    record_.run().queues = "  all: " + to_string(store_->holds().metrics(runtime_.now())) + '\n';
    return std::move(record_.run());
  }

 private:
  bool waits(std::uint32_t, Runtime&) override { return order_ == DeliveryOrder::kCausal; }
  bool closes_cut(Runtime&) override { return order_ == DeliveryOrder::kCausal; }

  std::unique_ptr<SiteStore> make_store() {
    const SiteSettings sites{static_cast<std::uint32_t>(scenario_.processes.size()),
                             steady_link(scenario_.delay)};
    if (scenario_.protocol == ScenarioProtocol::kBoltOn) {
      return std::make_unique<BoltOnStore>(BoltOnSettings{sites}, static_cast<BoltOnRules*>(this));
    }
    CopsSettings settings{sites};
    settings.local_low = settings.local_high = Time::zero();
    return std::make_unique<CopsStore>(settings, static_cast<CopsRules*>(this));
  }

  std::vector<HoldEvent> told(const std::vector<SiteHold>& holds) {
    return hold_events_of(holds, *store_, scenario_.processes, record_.history().topics);
  }

  void pass_time(Time until) {
    while (true) {
      record_.add_and_tell(told(store_->take_holds()));
      const Time next = store_->next_event();
      if (next == Time::max() || next > until) return;
      runtime_.sleep_until(next);
      store_->advance(runtime_);
    }
  }

  KeyId key_of(const std::string& name) {
    std::vector<std::string>& keys = record_.history().topics;
    const auto key = static_cast<KeyId>(std::find(keys.begin(), keys.end(), name) - keys.begin());
    if (key == keys.size()) keys.push_back(name);
    return key;
  }

  // The store and the history count writes alike.
  void add(Operation operation, const std::optional<WriteId>& write) {
    operation.message = write.value_or(kNothing);
    if (write) operation.slot = store_->slot_of(*write);
    record_.add(operation);
  }

  // No site stops in a scenario, so that no call fails.
  void make(const ScenarioStep& step) {
    const SiteId site = record_.client(step.process);
    std::vector<std::string>& messages = record_.history().messages;
    if (step.action == ScenarioAction::kCut) {
      record_.tell(step.process + " is cut off");
      store_->cut(site);
    } else if (step.action == ScenarioAction::kHeal) {
      record_.tell(step.process + " is in reach again");
      store_->heal(site);
    } else if (step.action == ScenarioAction::kRead) {
      const KeyId key = key_of(step.key);
      const std::optional<WriteId> found =
          store_->get(clients_[site], {&key, 1}, runtime_, Time::max()).value().front();
      record_.tell(fmt::format("{} reads {}: {}", step.process, step.key,
                               found ? messages[*found] : "nothing"));
      add({.client = site, .topic = key}, found);
    } else {
      const KeyId key = key_of(step.key);
      for (const ScenarioLoss& loss : scenario_.lost) {
        if (loss.message == step.message) store_->link(site, record_.client(loss.to)).lose_next(1);
      }
      messages.push_back(step.message);
      record_.tell(fmt::format("{} writes {}: {}", step.process, step.key, step.message));
      add({.client = site, .topic = key, .kind = OperationKind::kWrite},
          store_->put(clients_[site], key, {step.key, step.message}, runtime_, Time::max())
              .value());
    }
  }

  const Scenario& scenario_;
  const DeliveryOrder order_;
  ManualRuntime runtime_{};
  const std::unique_ptr<SiteStore> store_;
  ScenarioRecord record_;
  std::vector<SiteClient> clients_{};
};

}  // namespace

ScenarioRun play_on_sites(const Scenario& scenario, DeliveryOrder order) {
  return SitePlayer(scenario, order).play();
}

}  // namespace causalcheck
