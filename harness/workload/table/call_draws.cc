#include "harness/workload/table/call_draws.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <utility>

#include "harness/workload/plan/split_mix.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/dictionary.h"
#include "harness/workload/table/handle_draws.h"

namespace causalcheck {
namespace {

constexpr std::size_t kOpenHandlesMax = 3;
constexpr std::size_t kFinalReadsMax = 64;
constexpr std::size_t kRoomForFinalReads = 16;
constexpr std::uint32_t kRealWaitMs = 25;

}  // namespace

bool menu_has(const ApiMenu& menu, ApiVerb verb) {
  return std::ranges::count(menu.methods, verb, &Invocation::verb) > 0;
}

const Invocation& first_way_of(const ApiMenu& menu, ApiVerb verb) {
  return *std::ranges::find(menu.methods, verb, &Invocation::verb);
}

ApiVerb deleting_verb(const ApiMenu& menu) {
  for (const ApiVerb verb : {ApiVerb::kDelete, ApiVerb::kRemove, ApiVerb::kTake}) {
    if (menu_has(menu, verb)) return verb;
  }
  return ApiVerb::kDelete;
}

void add_invariants(const ApiMenu& menu, CallScript& script) {
  for (const Invocation& method : menu.methods) {
    if (method.verb == ApiVerb::kInvariant)
      script.push_back({.verb = Verb::kInvoke, .invocation = method});
  }
}

const std::vector<Datum>& keys_beside_namespaces() {
  static const std::vector<Datum> kKeys{"a", "ab", "abc", "b"};
  return kKeys;
}

void CallDraws::add_busy_clients(std::size_t entries_max) {
  constexpr std::uint32_t kClientsMax = 8;
  std::multimap<std::size_t, std::size_t> open;  // the entries, by the time of their return
  const auto start = [&](const std::string& client, std::size_t time) {
    const std::size_t steps = draws_.one_of<6>({1, 2, 2, 3, 6, 9});
    open.emplace(time + steps + 2, plan_.script.size());
    add_call(methods_.draw(), client).arguments = Datum::of_list({arguments_.transaction(steps)});
    plan_.script.back().start = ++position_;
  };
  const std::uint32_t clients = draws_.between(2, std::min(plan_.clients, kClientsMax));
  for (ClientId client = 0; client < clients; ++client) start(client_label(client), 0);
  while (!open.empty()) {
    const auto [time, place] = *open.begin();
    open.erase(open.begin());
    plan_.script[place].end = ++position_;
    const bool goes_on = !open.empty() && plan_.script.size() < entries_max;
    if (goes_on) start(std::string(plan_.script[place].client), time);
  }
}

void CallDraws::add_calls(WatchDraws* watches) {
  const std::size_t end = plan_.script.size() + layout_.length;
  faults_.spread_over(layout_.length);
  plan_.script.reserve(end + kRoomForFinalReads);
  for (std::size_t left = 2 * layout_.length; plan_.script.size() < end && left > 0; --left) {
    // A store is new only once in a run, and creates or loads its state then.
    const bool is_new =
        plan_.script.empty() || plan_.script.back().invocation.verb == ApiVerb::kReopen;
    const std::size_t before = plan_.script.size();
    if (layout_.overlaps && (is_new ? !draws_.one_in(4) : draws_.one_in(3))) {
      add_race();
    } else if (const ClientId client =
                   layout_.has_several_clients ? draws_.below(plan_.clients) : 0;
               watches == nullptr || !draws_.one_in(2)) {
      add_next_call(client_label(client));
    } else {
      watches->add_some();
    }
    if (plan_.script.size() > before) faults_.after_call();
  }
  faults_.add_last_cut();
}

void CallDraws::add_next_call(const std::string& client) {
  const auto is_of_store = [](const Handle& one) { return one.verb != ApiVerb::kDequeue; };
  if (std::ranges::any_of(handles_, is_of_store) && draws_.one_in(3)) return use_handle();
  const Invocation& method = methods_.draw();
  if (method.verb == ApiVerb::kAck || method.verb == ApiVerb::kNack) {
    if (!handles_.empty()) end_handle(draws_.below(handles_.size()), method);
  } else if (method.verb == ApiVerb::kBegin) {
    if (!faults_.allows_transaction()) return;
    const std::size_t first = plan_.script.size();
    add_call(method, client).handle = ++handles_made_;
    HandleDraws(plan_.script.back(), menu_, draws_, arguments_, plan_.script, handles_made_)
        .add_transaction();
    faults_.after_transaction(first);
  } else if (!row_of(method.verb).opens_handle() || handles_.size() < kOpenHandlesMax) {
    add_drawn_call(method, client);
    // Two snapshots of one state may share what protects them.
    if (method.verb != ApiVerb::kSnapshot || handles_.size() == kOpenHandlesMax) return;
    ShapeDraws twins(split_mix(plan_.seed) + 36 + handles_made_);
    if (!twins.one_in(4)) return;
    add_drawn_call(method, client);
    end_handle(handles_.size() - 1 - twins.below(2), {ApiVerb::kClose});
  }
}

Invocation& CallDraws::add_call(const Invocation& method, const std::string& client) {
  ScriptEntry& entry = plan_.script.emplace_back();
  entry.verb = Verb::kInvoke;
  entry.client = client;
  entry.invocation = method;
  return entry.invocation;
}

void CallDraws::add_drawn_call(const Invocation& method, const std::string& client) {
  const ApiVerbRow& row = row_of(method.verb);
  if (method.verb == ApiVerb::kWait) {
    if (!restarts_reset_clock()) add_wait();
    return;
  }
  Invocation& call = add_call(method, client);
  if (method.verb == ApiVerb::kOperation) {
    call.arguments = arguments_.arguments_of(menu_.offer.operations[method.way], client);
  } else if (method.verb == ApiVerb::kEnqueue) {
    call.arguments = Datum::of_list({plain_value(menu_.contract.values, ++messages_)});
  } else {
    call.arguments = arguments_.arguments_of(method.verb);
  }
  if (layout_.spaces.size() > 1 && row.reach != ApiReach::kNothing) put_into_namespace(call);
  if (method.verb == ApiVerb::kReopen) handles_.clear();
  if (row.opens_handle() || (method.verb == ApiVerb::kDequeue && menu_.offer.has_acks)) {
    call.handle = ++handles_made_;
    handles_.push_back({call.handle, method.verb, client, plan_.script.size() - 1});
  }
}

void CallDraws::add_each_write() {
  for (const Invocation& method : menu_.methods) {
    const ApiVerbRow& row = row_of(method.verb);
    if (!row.writes || !row.is_on_map() || !arguments_.suit(method.verb)) continue;
    arguments_.focus_on(arguments_.key());
    add_drawn_call(method, "A");
    add_drawn_call(first_way_of(menu_, ApiVerb::kGet), "A");
    arguments_.focus_on({});
  }
}

void CallDraws::read_all_keys(const std::string& client) {
  const std::vector<Datum>& keys = arguments_.keys();
  const std::size_t stride = 1 + keys.size() / kFinalReadsMax;
  for (const Datum& space : layout_.spaces) {
    const bool is_beside_namespaces = space.is_null() && layout_.spaces.size() > 1;
    const std::vector<Datum>& all = is_beside_namespaces ? keys_beside_namespaces() : keys;
    for (std::size_t i = 0; i < all.size(); i += stride) {
      Invocation& read = add_call(first_way_of(menu_, ApiVerb::kGet), client);
      read.arguments = Datum::of_list({all[i]});
      read.on = space;
    }
  }
}

void CallDraws::use_counters_or_texts(bool may_count) {
  if (may_count && menu_has(menu_, ApiVerb::kIncrement)) return arguments_.use_counters();
  if (menu_.contract.takes_texts()) arguments_.use_texts();
}

void CallDraws::put_into_namespace(Invocation& call) {
  call.on = layout_.spaces[draws_.between(row_of(call.verb).reach == ApiReach::kKey ? 0 : 1, 3)];
  if (!call.on.is_null()) return;
  std::vector<Datum> arguments = call.arguments.items();
  arguments[0] = draws_.pick(keys_beside_namespaces());
  call.arguments = Datum::of_list(std::move(arguments));
}

bool CallDraws::restarts_reset_clock() const {
  return menu_.pools.moves_clock && faults_.restarts_process();
}

bool CallDraws::add_wait_after_restarts() {
  if (!restarts_reset_clock()) return false;
  add_call({ApiVerb::kSettle}, "A");  // an I/O error can cause a restart until then
  add_wait();
  return true;
}

// On the real clock, one short wait shows a time to live that was taken in a smaller unit.
void CallDraws::add_wait() {
  constexpr std::array<std::uint32_t, 8> kWaits{4000,   7000,   13'000,    13'000,
                                                30'000, 63'000, 3'603'000, kLongTtlMs + 3000};
  if (methods_.uses(ApiVerb::kEnqueue)) return add_redelivery_wait();
  const bool is_moved = menu_.pools.moves_clock;
  if (!is_moved && (std::exchange(has_waited_, true) || !draws_.one_in(4))) return;
  // A value outlives two such waits only if a write between them has renewed it.
  const double most_of_ttl = std::min<double>(std::ceil(0.7 * menu_.contract.ttl_ms), kLongTtlMs);
  const bool fits_ttl = is_moved && most_of_ttl > 0 && draws_.one_in(2);
  const bool is_own = is_moved && menu_.contract.has_own_durations() && draws_.one_in(2);
  const Datum ms = Datum::of_number(is_own     ? own_duration_ms(menu_.contract, draws_)
                                    : fits_ttl ? most_of_ttl
                                    : is_moved ? draws_.one_of(kWaits)
                                               : kRealWaitMs);
  const Datum is_late = Datum::of_boolean(is_moved && draws_.one_in(3));
  add_call({ApiVerb::kWait}, "A").arguments = Datum::of_list({ms, is_late});
}

void CallDraws::add_nacked_delivery() {
  if (!menu_.offer.has_acks || !menu_has(menu_, ApiVerb::kDequeue)) return;
  add_drawn_call(first_way_of(menu_, ApiVerb::kDequeue), "A");
  end_handle(handles_.size() - 1, first_way_of(menu_, ApiVerb::kNack));
}

void CallDraws::end_handle(std::size_t place, const Invocation& method) {
  const Handle handle = handles_[place];
  handles_.erase(handles_.begin() + static_cast<std::ptrdiff_t>(place));
  add_call(method, handle.client).on = Datum::of_number(handle.number);
}

void CallDraws::use_handle() {
  const std::size_t place = draws_.below(handles_.size());
  const Handle handle = handles_[place];
  if (draws_.one_in(14)) return end_handle(place, {ApiVerb::kClose});
  HandleDraws(plan_.script[handle.entry], menu_, draws_, arguments_, plan_.script, handles_made_)
      .add_calls(1);
}

// Calls of several clients that overlap. A client whose call returns early may make another.
void CallDraws::add_race() {
  constexpr std::uint32_t kRacersMax = 8;
  const std::uint32_t clients = draws_.between(2, std::min(plan_.clients, kRacersMax));
  const bool is_focused = !arguments_.keys().empty() && draws_.one_in(2);
  const Invocation* const same = draws_.one_in(2) ? methods_.draw_racing() : nullptr;
  if (is_focused) arguments_.focus_on(arguments_.key());
  const bool creates =
      same != nullptr && (same->verb == ApiVerb::kPutIfAbsent || same->verb == ApiVerb::kGetOrPut);
  if (is_focused && creates && menu_has(menu_, deleting_verb(menu_))) {
    add_drawn_call(first_way_of(menu_, deleting_verb(menu_)), "A");
  }
  std::vector<std::size_t> open;
  const auto start = [&](const std::string& client) {
    const Invocation* const method = same != nullptr ? same : methods_.draw_racing();
    if (method == nullptr) return;
    open.push_back(plan_.script.size());
    add_drawn_call(*method, client);
    plan_.script.back().start = ++position_;
  };
  for (ClientId client = 0; client < clients; ++client) start(client_label(client));
  for (std::uint32_t more = draws_.between(0, 2); !open.empty();) {
    const auto place = open.begin() + draws_.below(open.size());
    plan_.script[*place].end = ++position_;
    const std::string client = plan_.script[*place].client;
    open.erase(place);
    if (more == 0 || open.empty()) continue;
    --more;
    start(client);
  }
  arguments_.focus_on({});
}

void CallDraws::add_redelivery_wait() {
  const Datum ms = Datum::of_number(menu_.contract.redelivery_ms + 3000);
  add_call({ApiVerb::kWait}, "A").arguments = Datum::of_list({ms, Datum::of_boolean(false)});
}

std::uint32_t CallDraws::runs_per_pause() const {
  const bool is_free = menu_.pools.moves_clock || menu_.offer.library.has_storage_calls;
  if (is_free && menu_.contract.has_own_durations()) return 4;
  return is_synchronous(menu_.offer) ? 256 : 32;
}

void CallDraws::add_pause() {
  constexpr std::uint32_t kRealPauseMsMax = 1000;
  // A wait of a simulation is a call, and has to end before the limit of calls.
  constexpr std::uint32_t kSimulatedWaitMs = 5000;
  constexpr std::uint32_t kSimulatedWaitsMax = 150;
  const bool is_simulated = menu_.offer.library.has_storage_calls;
  auto ms = static_cast<std::uint32_t>(draws_.one_of<4>({2, 5, 12, kRealWaitMs}));
  if (menu_.contract.has_own_durations() && !draws_.one_in(4)) {
    const std::uint32_t own = own_duration_ms(menu_.contract, draws_);
    if (own <= (is_simulated              ? kSimulatedWaitMs * kSimulatedWaitsMax
                : menu_.pools.moves_clock ? UINT32_MAX
                                          : kRealPauseMsMax))
      ms = own;
  }
  for (std::uint32_t part = 0; ms > 0; ms -= part) {
    part = is_simulated ? std::min(ms, kSimulatedWaitMs) : ms;
    add_call({ApiVerb::kWait}, "A").arguments =
        Datum::of_list({Datum::of_number(part), Datum::of_boolean(false)});
  }
}

}  // namespace causalcheck
