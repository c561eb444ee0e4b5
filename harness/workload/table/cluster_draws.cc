#include "harness/workload/table/cluster_draws.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <span>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "harness/workload/plan/long_fault.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/plan/seed_turns.h"
#include "harness/workload/table/arguments.h"

namespace causalcheck {
namespace cluster_draws {
namespace {

constexpr std::size_t kBulkKeys = 16;
constexpr char kBulkLetter = 'z';
constexpr char kRivalLetter = 'y';
constexpr std::uint32_t kRivals = 2;
constexpr char kWitnessLetter = 'w';
constexpr std::size_t kBytesAtASite = 1500;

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

  // Without real time, a watch can be checked only against the writes of one client.
  [[nodiscard]] bool can_overlap() const {
    return menu.offer.overlaps && writers_ > 1 && (menu.contract.sees_latest() || !has_watches_);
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

  // A server's threads race only in calls that overlap. The rivals have keys of their own, so any
  // kind of script keeps its meaning.
  void add_rivals() {
    constexpr std::uint32_t kCallsPerRace = 3;
    const ClientId first = plan.clients;
    plan.clients += kRivals;
    const std::size_t settle = settle_in(plan.script);
    Position position = 0;
    CallScript script;
    for (std::size_t i = 0; i < plan.script.size(); ++i) {
      script.push_back(plan.script[i]);
      if (i == 0 || i + 1 >= settle || !can_get_rivals(i) || !draws.one_in(kCallsPerRace)) continue;
      for (std::uint32_t rival = 0; rival < kRivals; ++rival) {
        const Datum key = own_key(kRivalLetter, rival);
        ScriptEntry& call =
            script.emplace_back(draws.one_in(2) ? call_of(ApiVerb::kGet, {key})
                                                : call_of(ApiVerb::kPut, {key, arguments.value()}));
        call.client = client_label(first + rival);
        call.due_fault = plan.script[i].due_fault;
        call.due_ms = plan.script[i].due_ms;
      }
      for (ScriptEntry& call : std::span(script).last(kRivals + 1)) {
        call.start = ++position;
        call.end = call.start + kRivals + 1;
      }
      position += kRivals + 1;
    }
    plan.script = std::move(script);
  }

  // The script overwrites or deletes most keys before it reads them again, which hides their loss.
  // A witness is a key that is written once, just before a fault, and read at the end.
  void add_witnesses() {
    const std::size_t settle = settle_in(plan.script);
    if (settle == plan.script.size()) return;
    CallScript script{plan.script.front()};
    CallScript reads;
    std::uint32_t next_fault = 0;
    for (std::size_t i = 1; i < plan.script.size(); ++i) {
      const ScriptEntry& entry = plan.script[i];
      const ScriptEntry& last = plan.script[i - 1];
      if (i < settle && entry.due_ms > 0 && entry.due_fault >= next_fault &&
          (entry.start == 0 || last.start == 0)) {
        next_fault = entry.due_fault + 1;
        const Datum key = own_key(kWitnessLetter, entry.due_fault);
        ScriptEntry& write = script.emplace_back(call_of(ApiVerb::kPut, {key, arguments.value()}));
        write.due_fault = last.due_fault;
        write.due_ms = last.due_ms;
        reads.push_back(call_of(ApiVerb::kGet, {key}));
      }
      script.push_back(entry);
    }
    script.insert(script.end(), reads.begin(), reads.end());
    plan.script = std::move(script);
  }

  // The keys are new ones, so that no write of the script is overwritten before it is read. Only
  // watches get some of theirs.
  void add_bulk_writes() {
    const BulkSize size = kBulkSizes.at(draws.below(kBulkSizes.size()));
    static_cast<void>(arguments.use_long_values(size.value_bytes));
    const auto [place, is_under_fault] = place_of_bulk();
    const std::uint32_t fault = plan.script[place].due_fault;
    // Where replicas may lag, each key keeps one writer.
    const std::size_t keys =
        menu.contract.sees_latest() ? kBulkKeys : kBulkKeys / writers_ * writers_;
    CallScript bulk;
    for (std::size_t i = 0; i < size.writes; ++i) {
      const Datum key =
          has_watches_ && draws.one_in(16) ? arguments.key() : own_key(kBulkLetter, i % keys);
      ScriptEntry& write = bulk.emplace_back(bulk_write(key));
      write.due_fault = is_under_fault ? fault : 0;
      write.due_ms = is_under_fault ? kDueAtEffect : 0;
    }
    if (can_overlap()) overlap(std::span(bulk).subspan(1, bulk.size() - 2));
    plan.script.insert(at(place), bulk.begin(), bulk.end());
    const std::size_t settle = settle_in(plan.script);
    for (std::size_t i = 0; settle < plan.script.size() && i < kBulkKeys; ++i) {
      plan.script.push_back(call_of(ApiVerb::kGet, {own_key(kBulkLetter, i)}));
      if (!menu.contract.is_one_session)
        plan.script.back().client = client_label(static_cast<ClientId>(i % writers_));
    }
  }

  // Each fault gets a part of the script, a witness, the calls that lead to its site, and reads of
  // what those have written.
  void add_calls_at_sites() {
    static_cast<void>(arguments.use_long_values(kBytesAtASite));
    const std::vector<LongFault> all = long_faults_of(plan);
    const CallScript plain = std::exchange(plan.script, {});
    const std::size_t settle = settle_in(plain);
    for (std::uint32_t number = 0; number < all.size(); ++number) {
      const std::size_t first = settle * number / all.size();
      const std::size_t end = settle * (number + 1) / all.size();
      const std::size_t aimed = first + (end - first) * 3 / 4;
      const Datum witness = own_key(kWitnessLetter, number);
      for (std::size_t i = first; i < aimed; ++i) add_due(plain[i]);
      add_due(call_of(ApiVerb::kPut, {witness, arguments.value()}));
      due_ = {number, kDueAtTrigger};
      // Later calls could sync what the maintenance has left unsynced.
      if (add_way_to_site(all[number], number)) due_.second = kDueAtEffect;
      for (std::size_t i = aimed; i < end; ++i) add_due(plain[i]);
      due_.second = kDueAtEffect;
      // The first of these may come before the nodes serve again.
      for (int i = 0; i < 3; ++i) add_due(call_of(ApiVerb::kGet, {witness}));
      for (std::size_t i = 0; i < std::min<std::size_t>(all[number].after_events, kBulkKeys); ++i)
        add_due(call_of(ApiVerb::kGet, {own_key(kBulkLetter, i)}));
    }
    plan.script.insert(plan.script.end(), plain.begin() + static_cast<std::ptrdiff_t>(settle),
                       plain.end());
    for (std::size_t i = 0; i < all.size(); ++i)
      plan.script.push_back(call_of(ApiVerb::kGet, {own_key(kWitnessLetter, i)}));
    for (std::size_t i = 0; i < kBulkKeys; ++i)
      plan.script.push_back(call_of(ApiVerb::kGet, {own_key(kBulkLetter, i)}));
  }

 private:
  void add_due(ScriptEntry entry) {
    std::tie(entry.due_fault, entry.due_ms) = due_;
    plan.script.push_back(std::move(entry));
  }

  /// Returns whether the fault is a kill that should follow those calls at once.
  bool add_way_to_site(const LongFault& fault, std::uint32_t number) {
    constexpr std::uint32_t kWitnessesRead = 4;
    const std::string phase = fault.aim.value_or(FileAim{}).phase;
    if (phase == kRecoveryPhase || phase == kShutdownPhase) {
      for (std::uint32_t i = 0; i < kWitnessesRead; ++i)
        add_due(
            call_of(ApiVerb::kGet, {own_key(kWitnessLetter, number * i / (kWitnessesRead - 1))}));
      return false;
    }
    // Maintenance may also start work that goes on while the nodes serve.
    std::vector<Invocation> ways;
    std::ranges::copy_if(menu.methods, std::back_inserter(ways), [&](const Invocation& method) {
      return method.verb == ApiVerb::kMaintain &&
             (phase == kServingPhase || method.method() == phase);
    });
    if (!ways.empty() && (phase != kServingPhase || !draws.one_in(3)))
      add_due({.verb = Verb::kInvoke, .invocation = draws.pick(ways)});
    for (std::size_t i = 0; i < fault.after_events; ++i)
      add_due(bulk_write(own_key(kBulkLetter, i % kBulkKeys)));
    return phase != kServingPhase && fault.kind != to_string(FaultKind::kIoError);
  }

  [[nodiscard]] ScriptEntry bulk_write(const Datum& key) {
    const bool deletes = menu_has(menu, ApiVerb::kDelete) && draws.one_in(8);
    ScriptEntry write = deletes ? call_of(ApiVerb::kDelete, {key})
                                : call_of(ApiVerb::kPut, {key, arguments.value()});
    write.is_bulk = true;
    return write;
  }

  /// Whether this is a plain call of one key, and neither it nor its neighbours overlap anything.
  [[nodiscard]] bool can_get_rivals(std::size_t place) const {
    const ScriptEntry& entry = plan.script[place];
    const Invocation& call = entry.invocation;
    return row_of(call.verb).reach == ApiReach::kKey && call.on.is_null() && call.handle == 0 &&
           entry.awaits == ScriptEntry::Await::kNo && entry.start == 0 && !entry.is_bulk &&
           plan.script[place - 1].start == 0 && plan.script[place + 1].start == 0;
  }

  /// The clients write in rounds, so that a server can commit several writes at once.
  void overlap(std::span<ScriptEntry> writes) const {
    for (std::size_t i = 0; i < writes.size(); ++i) {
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

  /// A key that the script does not have. `letter` is one of the three above.
  [[nodiscard]] Datum own_key(char letter, std::size_t number) const {
    const double first = letter == kBulkLetter ? 10'000 : letter == kRivalLetter ? 11'000 : 12'000;
    return menu.contract.has_number_keys ? Datum::of_number(first + static_cast<double>(number))
                                         : Datum(fmt::format("{}{}", letter, number));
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

  std::pair<std::uint32_t, std::uint32_t> due_{};  // the fault and the time of the next call
  const std::uint32_t writers_;
  const bool has_watches_ = std::ranges::any_of(
      plan.script, [](const ScriptEntry& entry) { return opens_watch(entry.invocation.verb); });
};

}  // namespace
}  // namespace cluster_draws

// None of them may remove the keys of other calls, or keep a handle open across a fault.
void add_calls_between_sites(const ScriptDraws& with, const Variety& variety) {
  if (variety.values && with.draws.one_in(2)) with.arguments.vary_values();
  with.methods.choose([&with](ApiVerb verb) {
    return with.arguments.suit(verb) && row_of(verb).group < ApiGroup::kRangeDelete &&
           verb != ApiVerb::kIncrement && !needs_clock(verb);
  });
  with.methods.use(first_way_of(with.menu, ApiVerb::kPut));
  with.methods.weigh(with.arguments.keys().size() > kFewKeysMax);
  with.calls.add_calls();
  with.calls.read_all_keys("A");
}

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
  const std::size_t own_keys =
      cluster_draws::kBulkKeys + cluster_draws::kRivals + long_faults_of(plan).size();
  const bool has_room = with.menu.pools.keys_max >= with.arguments.keys().size() + own_keys &&
                        !with.menu.contract.capacity;
  if (!variety.keys || !has_room) return;
  if (plan.long_fault && has_site(*plan.long_fault)) return calls.add_calls_at_sites();
  if (variety.events && one_seed_in(2, plan.seed, 7)) calls.add_bulk_writes();
  constexpr std::uint32_t kRunsPerRunWithoutRivals = 4;
  if (calls.can_overlap() && plan.clients + cluster_draws::kRivals <= kPlanClientsMax &&
      !with.draws.one_in(kRunsPerRunWithoutRivals))
    calls.add_rivals();
  calls.add_witnesses();
}

}  // namespace causalcheck
