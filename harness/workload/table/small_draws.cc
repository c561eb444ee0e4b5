#include "harness/workload/table/small_draws.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "harness/workload/plan/split_mix.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/kind_table.h"
#include "harness/workload/table/log_draws.h"
#include "harness/workload/table/operation_draws.h"

namespace causalcheck {
namespace {

using Methods = std::vector<const Invocation*>;

constexpr std::uint32_t kTurnsOfWritersMax = 16;
// The first run of such a turn holds nothing, and so shows which write is the commit.
constexpr std::uint32_t kGateAfterCommit = 99;

/// The faults that can strike at a hold, each as often as its weight. Those that leave a write's
/// outcome unknown, or apply it twice, are the hardest to handle.
constexpr std::array<std::pair<FaultKind, std::size_t>, 12> kFaultsAtHold{{
    {FaultKind::kDropAnswer, 7},
    {FaultKind::kReset, 1},
    {FaultKind::kLateRequest, 2},
    {FaultKind::kDuplicate, 5},
    {FaultKind::kDropRequest, 1},
    {FaultKind::kRefuse, 1},
    {FaultKind::kTruncate, 1},
    {FaultKind::kThrottle, 3},
    {FaultKind::kConflict, 1},
    {FaultKind::kStaleList, 1},
    {FaultKind::kRestartClient, 2},
    {FaultKind::kPause, 3},
}};

/// These matter most if they strike a write.
constexpr FaultSet kFaultsOfWrites{FaultKind::kDropAnswer,  FaultKind::kReset,
                                   FaultKind::kLateRequest, FaultKind::kDuplicate,
                                   FaultKind::kConflict,    FaultKind::kRestartClient,
                                   FaultKind::kPause};

bool is_maintenance(const Invocation& method) { return method.verb == ApiVerb::kMaintain; }
bool changes_store(const Invocation& method) {
  return row_of(method.verb).writes || is_maintenance(method);
}
bool adds_data(const Invocation& method) {
  using enum ApiVerb;
  return method.verb == kPut || method.verb == kEnqueue || method.verb == kOperation ||
         commits_records(method.verb);
}

class SmallDraws {
 public:
  explicit SmallDraws(const ScriptDraws& with) : with_(with), draws_(with.draws) {
    for (const Invocation* const method : with.methods.used()) {
      any_.push_back(method);
      // The result of a conditional write or an update shows if it has taken effect twice.
      const bool has_result =
          row_of(method->verb).writes && !row_of(method->verb).returns_nothing();
      const std::size_t weight = has_result ? 6 : changes_store(*method) ? 3 : 1;
      mostly_writes_.insert(mostly_writes_.end(), weight, method);
      if (changes_store(*method)) writers_.push_back(method);
      if (is_maintenance(*method)) maintenance_.push_back(method);
      if (adds_data(*method)) adding_.push_back(method);
    }
    if (adding_.empty()) adding_ = mostly_writes_;
  }

  void add() {
    // The first programs give each writer a lost response, and then each a rival.
    const bool takes_turn = with_.menu.offer.library.has_storage_calls &&
                            turn_ < std::min<std::size_t>(2 * writers_.size(), kTurnsOfWritersMax);
    takes_turn ? add_setup_of_turn() : add_setup();
    if (can_age()) sometimes_let_days_pass();
    const std::optional<FaultKind> fault = takes_turn         ? fault_of_turn()
                                           : draws_.one_in(4) ? std::nullopt
                                                              : draw_fault();
    if (!takes_turn && !fault && can_overlap() && draws_.one_in(4)) return add_race();
    const std::size_t held = script().size();
    const bool prefers_writes = fault ? kFaultsOfWrites.contains(*fault) : draws_.one_in(2);
    add_call(takes_turn ? method_of_turn() : prefers_writes ? mostly_writes_ : any_, "A");
    hold_last_call(fault, takes_turn);
    const bool needs_rival = !fault || fault == FaultKind::kPause;
    if (can_overlap() && (needs_rival || (!takes_turn && draws_.one_in(2)))) {
      add_rival(fault == FaultKind::kPause);
      // A later read must not join one that is under way.
      if (const Invocation read = script()[held].invocation; !changes_store(read))
        with_.calls.add_call(read, client_label(std::min(with_.plan.clients, 3U) - 1));
      Position position = script()[held].start = 1;
      for (ScriptEntry& entry : std::span(script()).subspan(held + 1)) {
        entry.start = ++position;
        entry.end = ++position;
      }
      script()[held].end = ++position;
    }
    if (draws_.one_in(3)) add_call(any_, "A");
  }

 private:
  [[nodiscard]] CallScript& script() { return with_.plan.script; }
  [[nodiscard]] bool can_overlap() const {
    return with_.menu.offer.overlaps && with_.plan.clients > 1;
  }
  [[nodiscard]] std::string any_client() {
    return client_label(draws_.below(std::min(with_.plan.clients, 2U)));
  }
  void add_call(const Methods& methods, const std::string& client) {
    with_.calls.add_drawn_call(*draws_.pick(methods), client);
  }

  [[nodiscard]] Methods method_of_turn() const { return {writers_[turn_ % writers_.size()]}; }
  [[nodiscard]] std::optional<FaultKind> fault_of_turn() const {
    const bool loses =
        turn_ < writers_.size() && faults_of(with_.plan.faults).contains(FaultKind::kDropAnswer);
    return loses ? std::optional(FaultKind::kDropAnswer) : std::nullopt;
  }

  // Most writers need data to do anything, but these two write only to a key without a value.
  void add_setup_of_turn() {
    const ApiVerb verb = method_of_turn().front()->verb;
    if (verb == ApiVerb::kPutIfAbsent || verb == ApiVerb::kGetOrPut) return;
    for (int i = 0; i < 2; ++i) add_call(adding_, "A");
    add_setup();
  }

  void add_setup() {
    for (std::uint32_t left = draws_.one_of<8>({0, 0, 1, 1, 2, 2, 3, 5}); left > 0; --left) {
      const std::string client = any_client();
      add_call(draws_.one_in(2) ? adding_ : mostly_writes_, client);
    }
    // What a store loads or creates lazily, it does again then.
    if (!script().empty() && menu_has(with_.menu, ApiVerb::kReopen) && draws_.one_in(4))
      with_.calls.add_drawn_call(first_way_of(with_.menu, ApiVerb::kReopen), "A");
  }

  // Days could expire the user's own data, or what the model expects to find.
  [[nodiscard]] bool can_age() {
    const TableOffer& offer = with_.menu.offer;
    return offer.library.has_storage_calls && with_.menu.contract.is_owned &&
           offer.contract.ttl_ms == 0 && offer.contract.redelivery_ms == 0 &&
           !maintenance_.empty() && !script().empty();
  }

  // Maintenance spares young files, usually for a day, a week or a month.
  void sometimes_let_days_pass() {
    ShapeDraws draws(split_mix(with_.plan.seed) + 116);
    if (!draws.one_in(3)) return;
    constexpr double kMillisecondsOfDay = 86'400'000;
    const Datum ms = Datum::of_number(kMillisecondsOfDay * draws.one_of<4>({2, 8, 8, 32}));
    with_.calls.add_call({ApiVerb::kWait}, "A").arguments =
        Datum::of_list({ms, Datum::of_boolean(false)});
    // The newest version is then young, and those before it old.
    if (draws.one_in(2)) add_call(mostly_writes_, any_client());
  }

  std::optional<FaultKind> draw_fault() {
    const FaultSet asked = faults_of(with_.plan.faults);
    std::vector<FaultKind> lots;
    for (const auto& [kind, weight] : kFaultsAtHold)
      lots.insert(lots.end(), asked.contains(kind) ? weight : 0, kind);
    return lots.empty() ? std::nullopt : std::optional(draws_.pick(lots));
  }

  // The scheduler interleaves these freely, which finds what needs more than one stop.
  void add_race() {
    const std::uint32_t clients = draws_.between(2, std::min(with_.plan.clients, 3U));
    for (ClientId client = 0; client < clients; ++client) {
      add_call(mostly_writes_, client_label(client));
      script().back().start = 1 + client;
      script().back().end = 1 + clients + client;
    }
  }

  // The number of a call's gates is not known. Most libraries make a few reads and then a few
  // writes, and a thread takes many locks.
  void hold_last_call(std::optional<FaultKind> fault, bool takes_turn) {
    using enum FaultKind;
    ScriptEntry& entry = script().back();
    ScriptHold& hold = entry.hold.emplace();
    const bool has_storage_calls = with_.menu.offer.library.has_storage_calls;
    const bool seeks_write = fault && kFaultsOfWrites.contains(*fault);
    hold.counts_writes = has_storage_calls && changes_store(entry.invocation) &&
                         (takes_turn || (seeks_write ? !draws_.one_in(6) : draws_.one_in(2)));
    const std::uint32_t gates = hold.counts_writes  ? draws_.one_of<4>({2, 2, 2, 4})
                                : has_storage_calls ? draws_.one_of<4>({2, 2, 4, 8})
                                                    : draws_.one_of<4>({4, 8, 16, 48});
    hold.gate = takes_turn ? kGateAfterCommit : draws_.below(gates);
    hold.is_after = has_storage_calls && fault != kPause && !draws_.one_in(seeks_write ? 4 : 2);
    hold.stops_clock = fault != kPause && draws_.one_in(fault ? 6 : 2);
    if (!fault) return;
    // From 240 on, a lost request or response takes seconds to show.
    entry.faults.push_back({*fault, draws_.below(240)});
    if (!takes_turn && fault != kPause && fault != kRestartClient && fault != kDuplicate &&
        draws_.one_in(3))
      hold.repeats = draws_.one_in(3) ? ScriptHold::Repeats::kAll : ScriptHold::Repeats::kRetries;
  }

  // Maintenance removes what the held call still needs, often in two steps: it compacts, and then
  // deletes.
  void add_rival(bool follows_pause) {
    if (maintenance_.empty() || draws_.one_in(follows_pause ? 4 : 2)) {
      for (std::uint32_t left = draws_.one_of<4>({1, 1, 2, 3}); left > 0; --left)
        add_call(mostly_writes_, "B");
      return;
    }
    // A write makes the held call try again, which may be what saves it after a pause.
    if (draws_.one_in(follows_pause ? 4 : 2)) add_call(adding_, "B");
    if (follows_pause && draws_.one_in(2)) return add_call(maintenance_, "B");
    for (Methods left = maintenance_; !left.empty();) {
      const Invocation* const way = draws_.pick(left);
      std::erase(left, way);
      with_.calls.add_drawn_call(*way, "B");
    }
  }

  const ScriptDraws& with_;
  ShapeDraws& draws_;
  const std::uint32_t turn_ = with_.plan.turn.value_or(UINT32_MAX);
  Methods any_{};
  Methods writers_{};
  Methods mostly_writes_{};
  Methods adding_{};
  Methods maintenance_{};
};

}  // namespace

bool hold_later(std::uint32_t gates, bool has_storage_calls, Plan& plan,
                std::optional<std::uint32_t> commit) {
  const auto held = std::ranges::find_if(
      plan.script, [](const ScriptEntry& one) { return one.hold.has_value(); });
  if (held == plan.script.end() || gates == 0) return false;
  ScriptHold& hold = held->hold.value();
  const std::uint32_t early_gates = hold.counts_writes ? 2 : has_storage_calls ? 4 : 16;
  ShapeDraws draws(split_mix(plan.seed) + 14);
  const bool has_sought_commit = hold.gate == kGateAfterCommit;
  // Where no write is known to be conditional, the last one is most likely the commit.
  if (has_sought_commit && !commit) commit = gates - 1;
  const bool takes_commit =
      commit && *commit != hold.gate && (has_sought_commit || !draws.one_in(4));
  const std::uint32_t gate = takes_commit ? *commit : draws.below(gates);
  if ((gate < early_gates && !takes_commit) || gate == hold.gate) return false;
  hold.gate = gate;
  return true;
}

void add_small_program(const ScriptDraws& with, std::size_t keys) {
  using enum KindOfRun;
  std::vector<KindOfRun> kinds{kMap, kQueue, kLog, kOperations};
  std::erase_if(kinds, [&](KindOfRun one) { return !can_run(one, with.menu, with.plan); });
  if (kinds.empty()) return;
  const KindOfRun kind = with.draws.pick(kinds);
  with.arguments.choose_keys(with.menu.pools.families.front(), keys);
  if (kind == kLog) choose_topics(with, keys);
  if (kind == kMap) with.calls.use_counters_or_texts(with.draws.one_in(3));
  with.methods.take_turns();
  with.methods.choose([&](ApiVerb verb) {
    if (verb == ApiVerb::kMaintain) return true;
    if (kind == kQueue) return verb == ApiVerb::kEnqueue || verb == ApiVerb::kDequeue;
    if (kind == kLog) return row_of(verb).is_on_log() && verb != ApiVerb::kTruncate;
    if (kind == kOperations)
      return verb == ApiVerb::kOperation || mixes_with_operations(verb, with.menu, true);
    return row_of(verb).is_on_map() && !needs_clock(verb) && with.arguments.suit(verb);
  });
  SmallDraws(with).add();
  if (kind == kLog) add_final_log_reads(with, with.menu.offer.connects ? with.plan.clients : 1);
  if (kind == kOperations) add_reads_of_state(with);
  if (kind != kMap) return;
  // A client may answer from its cache what a new one cannot find.
  if (!with.menu.offer.connects || with.draws.one_in(2)) {
    // Unlike a get, a listing shows a key that is there twice.
    const auto lists = std::ranges::find(with.methods.used(), ApiVerb::kKeys, &Invocation::verb);
    if (lists != with.methods.used().end()) with.calls.add_drawn_call(**lists, "A");
    with.calls.read_all_keys("A");
  }
  if (!with.menu.offer.connects) return;
  const std::size_t first = with.plan.script.size();
  with.calls.read_all_keys(client_label(with.plan.clients - 1));
  with.plan.script[first].reconnects = true;
}

}  // namespace causalcheck
