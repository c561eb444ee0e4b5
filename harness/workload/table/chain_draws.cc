#include "harness/workload/table/chain_draws.h"

#include <algorithm>
#include <utility>

#include "harness/workload/plan/split_mix.h"
#include "harness/workload/table/call_draws.h"

namespace causalcheck {
namespace {

constexpr std::uint32_t kChainClientsMax = 6;
constexpr std::uint32_t kPausesOfARunMs = 60;
constexpr std::size_t kFinalKeysMax = 24;
constexpr std::size_t kAwaitedCalls = 24;

}  // namespace

ChainDraws::ChainDraws(ShapeDraws& draws, ArgumentDraws& arguments, FaultDraws& faults,
                       const ApiMenu& menu, Plan& plan, std::vector<Datum> spaces)
    : draws_(draws),
      arguments_(arguments),
      faults_(faults),
      menu_(menu),
      plan_(plan),
      spaces_(std::move(spaces)) {
  for (const ScriptEntry& entry : plan.script)
    handles_ = std::max(handles_, entry.invocation.handle);
}

bool ChainDraws::can_read(ApiVerb verb) const {
  const ApiVerbRow& row = row_of(verb);
  if (verb == ApiVerb::kTransact) return menu_.contract.has_step("get");
  if (!menu_.contract.allows(verb)) return false;
  return (row.only_reads_map() || row.group == ApiGroup::kView) && verb != ApiVerb::kTimeToLive;
}

bool ChainDraws::can_write(ApiVerb verb) const {
  const ApiVerbRow& row = row_of(verb);
  if (verb == ApiVerb::kTransact) return menu_.contract.has_step("put");
  if (!menu_.contract.allows(verb)) return false;
  return row.writes && row.is_on_map() && verb != ApiVerb::kExpire && verb != ApiVerb::kIncrement &&
         verb != ApiVerb::kAppend;
}

// Beside put and get, a run has a few verbs, so that each of them is a link of many chains.
void ChainDraws::choose_methods() {
  std::vector<Invocation> reads;
  std::vector<Invocation> writes;
  std::vector<Invocation> updates;
  for (const Invocation& method : menu_.methods) {
    if (can_read(method.verb)) reads.push_back(method);
    if (can_write(method.verb)) writes.push_back(method);
    if (method.verb == ApiVerb::kIncrement ||
        (method.verb == ApiVerb::kAppend && menu_.contract.takes_texts())) {
      updates.push_back(method);
    }
    const bool has_text_keys = !menu_.contract.has_number_keys;
    if (method.verb == ApiVerb::kWatch || (opens_watch(method.verb) && has_text_keys)) {
      watches_.push_back(method);
    }
  }
  reads_ = {*std::ranges::find(reads, ApiVerb::kGet, &Invocation::verb)};
  writes_ = {*std::ranges::find(writes, ApiVerb::kPut, &Invocation::verb)};
  for (std::uint32_t left = draws_.between(1, 3); left > 0; --left) {
    reads_.push_back(draws_.pick(reads));
    if (!draws_.one_in(3)) writes_.push_back(draws_.pick(writes));
  }
  // The total of a key is known only if one kind of update writes it.
  const bool only_updates = !updates.empty() && draws_.one_in(4);
  if (only_updates) {
    writes_ = {draws_.pick(updates)};
    std::erase_if(reads_, [](const Invocation& one) { return one.verb == ApiVerb::kKeysWith; });
  }
  if (only_updates || spaces_.size() > 1 || draws_.one_in(2)) watches_.clear();
}

void ChainDraws::choose_clients() {
  clients_ = std::min(plan_.clients, kChainClientsMax);
  reconnects_ = menu_.contract.has_tokens && draws_.one_in(3);
  if (menu_.contract.has_tokens && clients_ > 1 && draws_.one_in(3)) heir_ = --clients_;
}

void ChainDraws::add_awaited_chains() {
  awaits_ = true;
  choose_methods();
  choose_clients();
  watches_.clear();
  if (draws_.one_in(2)) writes_.resize(1);
  faults_.spread_over(kAwaitedCalls);
  for (const std::size_t end = plan_.script.size() + kAwaitedCalls; plan_.script.size() < end;)
    add_chain();
}

void ChainDraws::add_chains(std::size_t length) {
  choose_methods();
  choose_clients();
  // Replicas that sync on a timer need real time to pass.
  if (draws_.one_in(4)) {
    pause_ms_ = draws_.one_of<6>({1, 1, 2, 2, 5, 15});
    pauses_left_ = std::min(kPausesOfARunMs / pause_ms_, 16U);
  }
  faults_.spread_over(length);
  const std::size_t end = plan_.script.size() + length;
  if (!menu_.contract.sees_latest() && watches_.empty() &&
      ShapeDraws(split_mix(plan_.seed) + 35).one_in(2))
    add_chain_of_deletes();
  while (plan_.script.size() < end) add_chain();
}

// A read of nothing shows a delete only to a client that has seen a value, and only while no other
// delete could explain it. So this comes first, and begins with values that everybody reads.
void ChainDraws::add_chain_of_deletes() {
  const std::vector<Datum>& keys = arguments_.keys();
  if (clients_ < 3 || keys.size() < 2 || writes_.front().verb != ApiVerb::kPut ||
      !menu_has(menu_, deleting_verb(menu_)))
    return;
  const Datum space = draw_target().space;
  const Target cause{space, keys[0]};
  const Target effect{space, keys[1]};
  const ClientId first = draws_.below(clients_);
  const ClientId second = (first + 1) % clients_;
  const ClientId third = (first + 2) % clients_;
  const auto read_both = [&](ClientId client) {
    for (const Target& target : {effect, cause}) add(client, call_on(reads_.front(), target));
  };
  for (const Target& target : {effect, cause}) add(third, call_on(writes_.front(), target));
  add_pause();
  read_both(first);
  read_both(second);
  const Invocation& removal = first_way_of(menu_, deleting_verb(menu_));
  const bool puts_cause = draws_.one_in(2);
  add(first, call_on(puts_cause ? writes_.front() : removal, cause));
  add_link(second, cause);
  add(second, call_on(puts_cause || draws_.one_in(2) ? removal : writes_.front(), effect));
  add_pause();
  read_both(third);
}

ChainDraws::Target ChainDraws::draw_target() {
  const Datum& space = spaces_.size() == 1 ? spaces_[0] : spaces_[1 + draws_.below(2)];
  const std::vector<Datum>& keys = arguments_.keys();
  return {space, awaits_ ? keys[targets_++ % keys.size()] : draws_.pick(keys)};
}

void ChainDraws::add_chain() {
  // Awaited chains continue each other, because a concurrent write may lose and never show.
  ClientId client = awaits_ ? last_reader_ : draws_.below(clients_);
  const std::uint32_t stride = draws_.one_in(2) ? 1 : clients_ - 1;
  std::vector<Target> targets{draw_target()};
  for (std::uint32_t left = draws_.one_of<4>({1, 1, 2, 3}); left > 0; --left) {
    // The writer goes on by itself, or another client reads what it wrote.
    const ClientId next = draws_.one_in(awaits_ ? 2 : 3) ? client : (client + stride) % clients_;
    if (next != client && !watches_.empty() && draws_.one_in(2)) {
      add(next, call_on(draws_.pick(watches_), targets.back()));
      const Datum watch = Datum::of_number(handles_);
      add_write(client, targets.back());
      add_pause();
      add(next, {.verb = ApiVerb::kNotifications, .on = watch});
      add(next, {.verb = ApiVerb::kClose, .on = watch});
    } else {
      add_write(client, targets.back());
      if (next != client) add_link(next, targets.back());
    }
    client = next;
    targets.push_back(draw_target());
  }
  add_write(client, targets.back());
  if (!draws_.one_in(8)) add_link(client = (client + stride) % clients_, targets.back());
  if (heir_ && draws_.one_in(2)) {
    add(*heir_, {ApiVerb::kReconnect, {}, Datum::of_list({client_label(client)})});
    client = clients_++;
    heir_.reset();
  }
  if (draws_.one_in(2)) std::ranges::reverse(targets);
  for (const Target& target : targets) add_read(draws_.pick(reads_), client, target);
  last_reader_ = client;
}

void ChainDraws::add_link(ClientId reader, const Target& target) {
  add_pause();
  if (awaits_) add(reader, call_on(reads_.front(), target), ScriptEntry::Await::kLink);
  for (std::uint32_t left = awaits_ ? 0 : draws_.one_of<4>({1, 1, 2, 3}); left > 0; --left) {
    add_read(draws_.pick(reads_), reader, target);
  }
  if (reconnects_ && draws_.one_in(3)) {
    add(reader, {ApiVerb::kReconnect, {}, Datum::of_list({client_label(reader)})});
  }
}

void ChainDraws::add_pause() {
  if (pauses_left_ == 0 || draws_.one_in(3)) return;
  --pauses_left_;
  add(0, {ApiVerb::kWait,
          {},
          Datum::of_list({Datum::of_number(pause_ms_), Datum::of_boolean(false)})});
}

Invocation ChainDraws::call_on(const Invocation& method, const Target& target) {
  Invocation call = method;
  call.on = target.space;
  if (row_of(call.verb).opens_handle()) call.handle = ++handles_;
  const ApiArgument kind = row_of(call.verb).argument();
  const bool covers_all = !row_of(call.verb).writes && (is_final_ || !draws_.one_in(3));
  if (kind == ApiArgument::kPrefix && covers_all) {
    call.arguments = Datum::of_list({""});
  } else if (is_range(kind) && covers_all) {
    call.arguments = Datum::of_list({Datum::of_object({})});
  } else {
    arguments_.focus_on(target.key);
    call.arguments = arguments_.arguments_of(call.verb);
    arguments_.focus_on({});
  }
  return call;
}

/// The argument of a verb that takes a list: `key`, and sometimes another one.
Datum ChainDraws::list_with(const Invocation& method, const Datum& key, bool writes) {
  std::vector<Datum> items{key};
  const Datum& other = draws_.pick(arguments_.keys());
  if (other != key && draws_.one_in(2)) items.insert(items.begin() + draws_.below(2), other);
  for (Datum& item : items) {
    if (method.verb == ApiVerb::kPutMany) item = Datum::of_list({item, arguments_.value()});
    if (method.verb != ApiVerb::kBatch && method.verb != ApiVerb::kTransact) continue;
    item = writes ? Datum::of_object({{"key", item}, {"op", "put"}, {"value", arguments_.value()}})
                  : Datum::of_object({{"key", item}, {"op", "get"}});
  }
  return Datum::of_list({Datum::of_list(std::move(items))});
}

void ChainDraws::add_write(ClientId client, const Target& target) {
  const Invocation& method = draws_.pick(writes_);
  Invocation call = call_on(method, target);
  if (row_of(call.verb).reach == ApiReach::kKeys && !draws_.one_in(4)) {
    call.arguments = list_with(method, target.key, true);
  }
  add(client, std::move(call));
}

void ChainDraws::add_read(const Invocation& method, ClientId client, const Target& target) {
  Invocation call = call_on(method, target);
  if (row_of(call.verb).group == ApiGroup::kBulk) {
    call.arguments = list_with(method, target.key, false);
  }
  add(client, std::move(call));
  if (row_of(method.verb).opens_handle()) add_reads_of_handle(client, target, method.verb);
}

void ChainDraws::add_reads_of_handle(ClientId client, const Target& target, ApiVerb opened_by) {
  const Datum handle = Datum::of_number(handles_);
  if (opened_by == ApiVerb::kIterate) {
    for (std::size_t i = 0; i < std::min(arguments_.keys().size(), kFinalKeysMax); ++i) {
      add(client, {.verb = ApiVerb::kNext, .on = handle});
    }
  } else {
    const ApiVerb verb = opened_by == ApiVerb::kCursor ? ApiVerb::kSeek : ApiVerb::kGet;
    add(client, {verb, {}, Datum::of_list({target.key}), handle});
  }
  add(client, {.verb = ApiVerb::kClose, .on = handle});
}

void ChainDraws::add_final_reads(std::uint32_t clients) {
  is_final_ = true;
  add(0, {ApiVerb::kSettle});
  std::vector<Invocation> methods = menu_.methods;
  // A store may keep a counter as a number or as its digits.
  const bool counts = std::ranges::any_of(plan_.script, [](const ScriptEntry& entry) {
    return entry.invocation.verb == ApiVerb::kIncrement;
  });
  std::erase_if(methods, [&](const Invocation& one) {
    return !can_read(one.verb) || (counts && one.verb == ApiVerb::kKeysWith);
  });
  // The first way of reading may repair or report what the others would show.
  std::rotate(methods.begin(), methods.begin() + draws_.below(methods.size()), methods.end());
  const std::vector<Datum>& keys = arguments_.keys();
  if (!menu_.offer.network) clients = std::min(clients, kChainClientsMax);
  for (ClientId client = 0; client < clients; ++client) {
    for (std::size_t space = spaces_.size() == 1 ? 0 : 1; space < spaces_.size(); ++space) {
      for (const Invocation& method : methods) {
        const bool lists = (row_of(method.verb).lists() && method.verb != ApiVerb::kKeysWith) ||
                           method.verb == ApiVerb::kIterate;
        const std::size_t stride = lists ? keys.size() : 1 + keys.size() / kFinalKeysMax;
        for (std::size_t i = 0; i < keys.size(); i += stride) {
          add_read(method, client, {spaces_[space], keys[i]});
        }
      }
    }
  }
  if (reads_nodes(menu_, plan_) && spaces_.size() == 1) add_node_reads();
}

// These reads belong to no session, so they get a client of their own.
void ChainDraws::add_node_reads() {
  if (plan_.clients == kPlanClientsMax) return;
  const ClientId reader = plan_.clients++;
  const std::vector<Datum>& keys = arguments_.keys();
  for (const std::string& node : menu_.offer.library.nodes) {
    for (std::size_t i = 0; i < keys.size(); i += 1 + keys.size() / kFinalKeysMax) {
      add(reader, {ApiVerb::kGetAt, {}, Datum::of_list({keys[i], node})});
    }
  }
}

void ChainDraws::add(ClientId client, Invocation call, ScriptEntry::Await awaits) {
  plan_.script.push_back({.verb = Verb::kInvoke,
                          .client = client_label(client),
                          .invocation = std::move(call),
                          .awaits = awaits});
  if (!is_final_) faults_.after_call();
}

}  // namespace causalcheck
