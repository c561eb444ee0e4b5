#include "harness/workload/table/cluster_draws.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>
#include <utility>
#include <vector>

#include "harness/workload/plan/long_fault.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace cluster_draws {
namespace {

constexpr std::size_t kBulkKeys = 16;

/// Servers send a snapshot or roll a log after so many entries, or after so many bytes.
struct BulkSize {
  std::size_t writes = 0;
  std::size_t value_bytes = 0;
};
constexpr std::array<BulkSize, 4> kBulkSizes{{{6000, 0}, {6000, 200}, {2500, 1500}, {600, 12'000}}};

bool is_plain_map(const CallScript& script) {
  const auto is_put = [](const ScriptEntry& entry) {
    return entry.invocation.verb == ApiVerb::kPut;
  };
  return std::ranges::any_of(script, is_put) &&
         std::ranges::none_of(script, [](const ScriptEntry& entry) {
           const Invocation& call = entry.invocation;
           return call.on.is_text() || call.verb == ApiVerb::kOperation || !entry.is(Verb::kInvoke);
         });
}

class ClusterCalls : ScriptDraws {
 public:
  ClusterCalls(const ScriptDraws& with, std::uint32_t clients)
      : ScriptDraws(with), writers_(std::min(clients, 4U)) {}

  // One without a response could empty the store of the next run, which then needs a new cluster.
  void drop_clears_under_faults() {
    std::erase_if(plan.script, [](const ScriptEntry& entry) {
      return entry.invocation.verb == ApiVerb::kClear && entry.due_ms > 0 && entry.start == 0;
    });
  }

  // A client that writes leaves a node which is cut off, since its writes fail there.
  void add_readers(std::uint32_t count) {
    const ClientId first = plan.clients;
    plan.clients += count;
    CallScript script;
    for (const ScriptEntry& entry : plan.script) {
      script.push_back(entry);
      const Invocation& write = entry.invocation;
      if (entry.start != 0 || !entry.writes() || row_of(write.verb).reach != ApiReach::kKey ||
          !write.on.is_null())
        continue;
      ScriptEntry& read = script.emplace_back(call_of(ApiVerb::kGet, {write.arguments.at(0)}));
      read.client = client_label(first + draws.below(count));
      read.due_fault = entry.due_fault;
      read.due_ms = entry.due_ms;
    }
    plan.script = std::move(script);
  }

  // The keys are new ones, so that no write of the script is overwritten before it is read. Only
  // watches get some of theirs.
  void add_bulk_writes() {
    const BulkSize size = kBulkSizes.at(draws.below(kBulkSizes.size()));
    static_cast<void>(arguments.use_long_values(size.value_bytes));
    const bool has_watches = std::ranges::any_of(
        plan.script, [](const ScriptEntry& entry) { return opens_watch(entry.invocation.verb); });
    const auto [place, is_under_fault] = place_of_bulk();
    const std::uint32_t fault = plan.script[place].due_fault;
    CallScript bulk;
    for (std::size_t i = 0; i < size.writes; ++i) {
      const Datum key = has_watches && draws.one_in(16) ? arguments.key() : bulk_key(i % kBulkKeys);
      const bool deletes = menu_has(menu, ApiVerb::kDelete) && draws.one_in(8);
      ScriptEntry& write =
          bulk.emplace_back(deletes ? call_of(ApiVerb::kDelete, {key})
                                    : call_of(ApiVerb::kPut, {key, arguments.value()}));
      write.is_bulk = true;
      write.due_fault = is_under_fault ? fault : 0;
      write.due_ms = is_under_fault ? kDueAtEffect : 0;
    }
    if (menu.offer.overlaps && menu.contract.sees_latest())
      overlap(std::span(bulk).subspan(1, bulk.size() - 2));
    plan.script.insert(at(place), bulk.begin(), bulk.end());
    const std::size_t settle = settle_in(plan.script);
    for (std::size_t i = 0; settle < plan.script.size() && i < kBulkKeys; ++i) {
      plan.script.push_back(call_of(ApiVerb::kGet, {bulk_key(i)}));
      if (!menu.contract.is_one_session)
        plan.script.back().client = client_label(static_cast<ClientId>(i % writers_));
    }
  }

 private:
  /// The clients write in rounds, so that a server can commit several writes at once.
  void overlap(std::span<ScriptEntry> writes) const {
    for (std::size_t i = 0; writers_ > 1 && i < writes.size(); ++i) {
      writes[i].client = client_label(static_cast<ClientId>(i % writers_));
      writes[i].start = 2 * (i - i % writers_) + i % writers_ + 1;
      writes[i].end = writes[i].start + writers_;
    }
  }

  [[nodiscard]] CallScript::iterator at(std::size_t place) {
    return plan.script.begin() + static_cast<std::ptrdiff_t>(place);
  }

  [[nodiscard]] ScriptEntry call_of(ApiVerb verb, std::vector<Datum> given) const {
    ScriptEntry entry{.verb = Verb::kInvoke, .invocation = first_way_of(menu, verb)};
    entry.invocation.arguments = Datum::of_list(std::move(given));
    return entry;
  }

  [[nodiscard]] Datum bulk_key(std::size_t number) const {
    constexpr double kFirstNumber = 10'000;
    return menu.contract.has_number_keys
               ? Datum::of_number(kFirstNumber + static_cast<double>(number))
               : Datum(fmt::format("z{}", number));
  }

  /// The first entry of a fault that keeps one node away, and lets the others work. If there is no
  /// such fault, that of the first one. No race is split.
  [[nodiscard]] std::pair<std::size_t, bool> place_of_bulk() {
    using enum LongFault::Target;
    constexpr FaultSet kAbsences{FaultKind::kCrash, FaultKind::kPowerLoss, FaultKind::kPause,
                                 FaultKind::kPartition};
    const std::vector<LongFault> all = long_faults_of(plan);
    std::vector<std::size_t> lots;
    std::size_t first = 0;
    std::size_t next_fault = 0;
    for (std::size_t i = 1; i < settle_in(plan.script); ++i) {
      const ScriptEntry& entry = plan.script[i];
      if (entry.start != 0 && plan.script[i - 1].start != 0) continue;
      if (plan.script[i - 1].due_ms == 0) first = i;
      if (entry.due_ms != kDueAtTrigger || entry.due_fault < next_fault) continue;
      next_fault = entry.due_fault + 1;
      const LongFault& fault = all[entry.due_fault];
      if (fault.overlaps || (faults_of({fault.kind}) & kAbsences).empty()) continue;
      const bool is_follower = fault.target == kFollower || fault.target == kMinority;
      lots.insert(lots.end(), is_follower ? 4 : fault.target == kLeader ? 1 : 0, i);
    }
    return {lots.empty() ? first : draws.pick(lots), !lots.empty()};
  }

  const std::uint32_t writers_;
};

}  // namespace
}  // namespace cluster_draws

void add_calls_of_cluster(const ScriptDraws& with, const PlanOptions& options) {
  const Plan& plan = with.plan;
  if (!has_fault_sequence(plan) || !menu_has(with.menu, ApiVerb::kGet) ||
      !cluster_draws::is_plain_map(plan.script))
    return;
  cluster_draws::ClusterCalls calls(with, options.clients);
  if (!with.draws.one_in(4)) calls.drop_clears_under_faults();
  const std::uint32_t nodes = options.long_faults.nodes;
  if (with.menu.offer.connects && options.clients > 1 && nodes > 1 &&
      plan.clients + nodes <= kPlanClientsMax && with.draws.one_in(2))
    calls.add_readers(nodes);
  const Variety variety = options.variety.value_or(Variety{});
  const bool has_room =
      with.menu.pools.keys_max >= with.arguments.keys().size() + cluster_draws::kBulkKeys &&
      !with.menu.contract.capacity;
  if (variety.keys && variety.events && has_room && plan.seed % 2 == 0) calls.add_bulk_writes();
}

}  // namespace causalcheck
