#include "harness/workload/table/network/node_draws.h"

#include <algorithm>
#include <bit>
#include <optional>
#include <span>
#include <utility>

#include "harness/workload/plan/script_rules.h"
#include "harness/workload/plan/seed_turns.h"
#include "harness/workload/plan/shape_draws.h"
#include "harness/workload/table/call_draws.h"
#include "harness/workload/table/kind_table.h"
#include "harness/workload/table/network/network_offer.h"

namespace causalcheck {
namespace {

bool outlasts_lag(const ScriptEntry& entry) {
  return entry.change.target == NetworkChange::Target::kLag;
}

class NodeDraws {
 public:
  NodeDraws(const ApiMenu& menu, FaultSet allowed, bool is_sequential, const Plan& plan)
      : menu_(menu),
        allowed_(allowed & default_network_faults(menu.offer)),
        is_sequential_(is_sequential),
        is_targeted_(plan.turn.has_value()),
        tours_options_(kind_of(plan) == KindOfRun::kOptionTour),
        seed_(plan.seed) {}

  CallScript make(CallScript given) && {
    const std::size_t settle = settle_in(given);
    const bool has_faults = !faults_in(given).empty();
    const bool ends_in_outage = has_outage();
    const bool keeps_members = ends_in_outage || std::ranges::any_of(given, &outlasts_lag);
    // A retry at the next node would hide the effect of a write that was rejected.
    const bool tries_once = menu_.contract.is_linearizable && !is_sequential_ && draws_.one_in(12);
    const bool varies_syncs = menu_.contract.kept_needs_sync && has_faults && !draws_.one_in(8);
    script_.reserve(given.size() + 2);
    if (can_check_events(given) && draws_.one_in(2))
      add({.target = NetworkChange::Target::kInvariants});
    if (varies_syncs) add_usual_sync_time();
    const std::optional<NetworkChange> jitter = has_faults ? draw_jitter() : std::nullopt;
    if (jitter) add(*jitter);
    const bool keeps_unsynced =
        menu_.contract.kept_needs_sync && menu_.offer.library.takes_points && roughness_.one_in(2);
    for (ScriptEntry& entry : std::span(given).first(settle)) {
      Invocation& call = entry.invocation;
      if (menu_.contract.takes_node(call)) {
        if (is_sequential_ || (keeps_members && menu_.contract.removes_node(call))) continue;
        call.arguments = Datum::of_list({Datum::of_number(node_for(call))});
      }
      entry.timing.tries_once = tries_once && entry.writes() && draws_.one_in(2);
      const bool heals =
          entry.kind == ScriptEntry::Kind::kNetwork && entry.change == NetworkChange{};
      if (varies_syncs && entry.writes()) add_slow_disk(std::span(&entry + 1, &given[settle]));
      if (keeps_unsynced && entry.change.fault == FaultKind::kCrash)
        entry.change.keeps_unsynced = !roughness_.one_in(3);
      script_.push_back(std::move(entry));
      if (varies_syncs && heals) add_usual_sync_time();
      if (jitter && heals) add(*jitter);
    }
    if (ends_in_outage) add_outage();
    for (ScriptEntry& entry : std::span(given).subspan(settle)) script_.push_back(std::move(entry));
    return std::move(script_);
  }

 private:
  void add(const NetworkChange& change) {
    script_.push_back({.kind = ScriptEntry::Kind::kNetwork, .change = change});
  }

  /// A delay of its own for each message on every link.
  [[nodiscard]] std::optional<NetworkChange> draw_jitter() {
    const FaultKind kind = allowed_.contains(FaultKind::kReorder) && !roughness_.one_in(3)
                               ? FaultKind::kReorder
                               : FaultKind::kDelay;
    if (!menu_.offer.library.takes_points || menu_.offer.network->is_real_time || is_sequential_ ||
        is_targeted_ || !allowed_.contains(kind) || !roughness_.one_in(5))
      return std::nullopt;
    const std::uint32_t ms = roughness_.one_of<3>({3, 10, 3 + menu_.network.failover_ms / 10});
    return NetworkChange{.fault = kind, .ms = static_cast<std::int32_t>(ms), .varies = true};
  }

  /// An idle time has too many events.
  [[nodiscard]] bool can_check_events(const CallScript& given) const {
    const auto idles = [](const ScriptEntry& entry) {
      return entry.invocation.verb == ApiVerb::kWait || outlasts_lag(entry);
    };
    return menu_.offer.library.checks_events && menu_has(menu_, ApiVerb::kInvariant) &&
           std::ranges::none_of(given, idles);
  }

  /// Often the one that was named last, so that a node leaves and joins again.
  std::uint32_t node_for(const Invocation& call) {
    if (draws_.one_in(2)) named_ = draws_.below(nodes_);
    if (named_ == spared_ && menu_.contract.removes_node(call))
      named_ = (spared_ + 1 + draws_.below(nodes_ - 1)) % nodes_;
    return named_;
  }

  /// It is as short as a few messages, and so is no fault.
  void add_usual_sync_time() {
    add({.to = draws_.one_in(2) ? kAllNodes : some_nodes(),
         .ms = static_cast<std::int32_t>(draws_.between(2, 6)),
         .target = NetworkChange::Target::kDisks});
  }

  /// It is mostly that of a node which crashes before the next call of `later`.
  void add_slow_disk(std::span<const ScriptEntry> later) {
    NodeMask crashing = 0;
    for (auto entry = later.begin(); entry != later.end() && !entry->is_call() && crashing == 0;
         ++entry) {
      if (entry->change.fault == FaultKind::kCrash) crashing = entry->change.to;
    }
    if (!allowed_.contains(FaultKind::kDelay) ||
        (crashing == 0 && !draws_.one_in(writes_per_slow_disk_)))
      return;
    NodeMask slow = draws_.one_in(3) ? some_nodes() : 1U << draws_.below(nodes_);
    if (crashing != 0) {
      slow = (slow & crashing) != 0 ? slow & crashing : crashing;
      add({.ms = 1, .target = NetworkChange::Target::kDisks});
    }
    const std::uint32_t most =
        !draws_.one_in(8) ? 60 : std::clamp(2 * menu_.network.failover_ms, 100U, 4000U);
    add({.fault = FaultKind::kDelay,
         .to = slow,
         .ms = static_cast<std::int32_t>(draws_.between(most / 8, most)),
         .target = NetworkChange::Target::kDisks});
  }

  NodeMask some_nodes() { return draws_.between(1, (1U << nodes_) - 1); }

  /// The gap of `tolerates` is that of an option.
  [[nodiscard]] bool has_outage() const {
    if (menu_.contract.tolerates == 0 || (allowed_ & kToleratedFaults).empty()) return false;
    return is_targeted_ ? tours_options_ : one_seed_in(3, seed_, 700);
  }

  void add_outage() {
    const auto most = static_cast<std::uint32_t>(menu_.contract.tolerates);
    const std::uint32_t count = draws_.one_in(4) ? draws_.between(1, most) : most;
    NodeMask victims = 0;
    while (std::cmp_less(std::popcount(victims), count)) victims |= 1U << draws_.below(nodes_);
    const FaultSet kinds = allowed_ & kToleratedFaults;
    add({.fault = kinds.nth(draws_.below(kinds.size())),
         .to = victims,
         .target = NetworkChange::Target::kEnding});
  }

  const ApiMenu& menu_;
  const FaultSet allowed_;
  const bool is_sequential_;
  const bool is_targeted_;
  const bool tours_options_;
  const std::uint64_t seed_;
  ShapeDraws draws_{split_mix(seed_) + 31};
  ShapeDraws roughness_{split_mix(seed_) + 42};
  const std::uint32_t nodes_ = menu_.offer.network->nodes;
  const std::uint32_t spared_ = draws_.below(nodes_);
  const std::uint32_t writes_per_slow_disk_ = draws_.one_of<3>({4, 12, 1000});
  std::uint32_t named_ = draws_.below(nodes_);
  CallScript script_{};
};

}  // namespace

void draw_node_terms(const ApiMenu& menu, FaultSet allowed, bool is_sequential, Plan& plan) {
  plan.script = NodeDraws(menu, allowed, is_sequential, plan).make(std::move(plan.script));
}

}  // namespace causalcheck
