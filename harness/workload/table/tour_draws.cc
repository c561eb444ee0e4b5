#include "harness/workload/table/tour_draws.h"

#include <algorithm>
#include <utility>

#include "harness/workload/table/arguments.h"
#include "harness/workload/table/call_draws.h"
#include "harness/workload/table/handle_draws.h"

namespace causalcheck {
namespace {

constexpr double kTourTtlMs = 60'000;
constexpr int kTourCounter = 9;

}  // namespace

std::vector<Invocation> range_deletes_of(const ApiMenu& menu) {
  std::vector<Invocation> deletes = menu.methods;
  std::erase_if(deletes, [&menu](const Invocation& one) {
    return row_of(one.verb).group != ApiGroup::kRangeDelete || !menu.contract.allows(one.verb);
  });
  return deletes;
}

const Invocation* TourDraws::first_way(ApiVerb verb) const {
  const auto found = std::ranges::find(menu_.methods, verb, &Invocation::verb);
  return found == menu_.methods.end() ? nullptr : &*found;
}

void TourDraws::add(Invocation call, std::vector<Datum> arguments, Datum on) {
  call.arguments = Datum::of_list(std::move(arguments));
  call.on = std::move(on);
  if (row_of(call.verb).opens_handle() ||
      (call.verb == ApiVerb::kDequeue && menu_.offer.has_acks)) {
    call.handle = ++handles_;
  }
  script_.push_back({.verb = Verb::kInvoke, .invocation = std::move(call)});
}

void TourDraws::add_if_offered(ApiVerb verb, std::vector<Datum> arguments, Datum on) {
  if (const Invocation* const way = first_way(verb)) add(*way, std::move(arguments), std::move(on));
}

std::vector<Datum> TourDraws::arguments_on(ApiVerb verb, const Datum& key, const Datum& held) {
  using enum ApiVerb;
  const Datum value = arguments_.value();
  const Datum put = Datum::of_object({{"key", key}, {"op", "put"}, {"value", value}});
  switch (verb) {
    case kPutIf:
      return {key, value, held};
    case kPutExpiring:
      return {key, value, Datum::of_number(kTourTtlMs)};
    case kExpire:
      return {key, Datum::of_number(kTourTtlMs)};
    case kKeysWith:
      return {held.is_null() ? value : held};
    case kList:
    case kDeletePrefix:
      return {key};
    case kScan:
    case kCount:
    case kDeleteRange:
    case kIterate:
      return {Datum::of_object({})};
    case kGetMany:
    case kHasMany:
    case kDeleteMany:
      return {Datum::of_list({key})};
    case kPutMany:
      return {Datum::of_list({Datum::of_list({key, value})})};
    case kBatch:
      return {Datum::of_list({put})};
    case kTransact: {
      const Datum step = held.is_null() ? put : Datum::of_object({{"key", key}, {"op", "get"}});
      const Datum& steps = menu_.contract.steps;
      if (steps.is_null() || steps.lists(step["op"].text())) return {Datum::of_list({step})};
      break;
    }
    default:
      break;
  }
  arguments_.focus_on(key);
  const Datum drawn = arguments_.arguments_of(verb);
  arguments_.focus_on({});
  return drawn.items();
}

void TourDraws::add_call_of_handle(const Invocation& method, const Datum& handle, Datum key,
                                   Datum held) {
  using enum ApiVerb;
  const ApiVerb verb = method.verb;
  const bool writes = row_of(verb).writes;
  if (verb == kIncrement) {  // it needs a key that has never had another type of value
    key = key.is_number() ? Datum::of_number(kTourCounter)
                          : Datum('k' + std::to_string(kTourCounter));
  } else if (writes && verb != kPut) {
    held = arguments_.value();
    add({kPut}, {key, held}, handle);
  }
  add(method, arguments_on(verb, key, held), handle);
  if (row_of(verb).opens_handle()) use_handle({verb}, key, held);
  if (writes) add({kGet}, {key}, handle);
}

void TourDraws::add_reads_of(const std::vector<Datum>& keys, const Datum& value) {
  std::vector<Datum> values;
  for (const Datum& key : keys) {
    values.push_back(value.is_null() ? arguments_.value() : value);
    add_if_offered(ApiVerb::kPut, {key, values.back()});
  }
  for (const Invocation& method : menu_.methods) {
    const ApiVerbRow& row = row_of(method.verb);
    if (!is_further_read(method) || !menu_.contract.allows(method.verb)) continue;
    const bool takes_each = !row.writes && (row.names_keys() || row.takes(ApiArgument::kPrefix));
    for (std::size_t i = 0; i < (takes_each ? keys.size() : 1); ++i)
      visit(method, keys[i], values[i]);
    if (row.writes) add_if_offered(ApiVerb::kPut, {keys.front(), values.front()});
  }
  if (!value.is_null()) return;
  for (const Datum& key : keys) add_if_offered(deleting_verb(menu_), {key});
}

bool TourDraws::is_further_read(const Invocation& method) const {
  const ApiVerbRow& row = row_of(method.verb);
  if (needs_clock(method.verb) ||
      (&method == first_way(ApiVerb::kGet) && menu_.contract.has_default_keys()))
    return false;
  return row.only_reads_map() || row.group == ApiGroup::kConditional ||
         row.group == ApiGroup::kView ||
         (method.verb == ApiVerb::kTransact && menu_.contract.has_step("get"));
}

void TourDraws::add_handle(const Invocation& opener) {
  const Datum& key = arguments_.keys().front();
  add_if_offered(ApiVerb::kPut, {key, arguments_.value()});
  visit(opener, key, {});
}

void TourDraws::add_endings_and_moves(const Invocation& opener, const std::vector<Datum>& keys) {
  for (const bool commits : {false, true}) {
    const Datum value = arguments_.value();
    for (std::size_t i = 0; i < 3; ++i)
      add_if_offered(ApiVerb::kPut, {keys[i % keys.size()], value});
    visit(opener, keys[1 % keys.size()], commits ? value : Datum());
  }
}

void TourDraws::use_handle(const Invocation& opener, const Datum& key, const Datum& held) {
  using enum ApiVerb;
  const ApiVerb opened_by = opener.verb;
  const Datum handle = last_handle();
  // A snapshot that is taken only at its first read shows this write.
  if (opened_by == kSnapshot && held.is_null()) add_if_offered(kPut, {key, arguments_.value()});
  // The later reads of a transaction show only its own writes.
  if (opened_by == kBegin) add({kGet}, {key}, handle);
  if (opens_table(opened_by)) {
    for (const Invocation& method : methods_of_handle(opener, menu_)) {
      if (menu_.contract.allows(method.verb)) add_call_of_handle(method, handle, key, held);
    }
    if (opened_by == kBegin) add({kPut}, {key, arguments_.value()}, handle);
  } else if (opened_by == kCursor) {
    for (const ApiVerb move : {kNext, kPrev}) {
      add({kSeek}, {key}, handle);
      add({move}, {}, handle);
    }
  } else {
    add({kNext}, {}, handle);
  }
  add({opened_by != kBegin ? kClose : held.is_null() ? kRollback : kCommit}, {}, handle);
}

void TourDraws::visit(const Invocation& method, const Datum& key, const Datum& held) {
  using enum ApiVerb;
  const ApiVerbRow& row = row_of(method.verb);
  if (method.verb == kTimeToLive && !held.is_null()) {
    const ApiVerb limit = first_way(kPutExpiring) != nullptr ? kPutExpiring : kExpire;
    add_if_offered(limit, arguments_on(limit, key, held));
  }
  add(method, arguments_on(method.verb, key, held));
  if (row.opens_handle()) use_handle(method, key, held);
  if (row.writes || row.reach == ApiReach::kNothing || method.verb == kBegin) {
    add_if_offered(kGet, {key});
  }
  if (row.writes && needs_clock(method.verb) && menu_.pools.moves_clock) {
    add({kWait}, {Datum::of_number(2 * kTourTtlMs), Datum::of_boolean(false)});
    add_if_offered(kGet, {key});
  }
}

void TourDraws::add_map() {
  using enum ApiVerb;
  std::vector<Invocation> methods = menu_.methods;
  std::erase_if(methods, [this](const Invocation& one) {
    return !menu_.contract.allows(one.verb) || row_of(one.verb).is_of_queue_or_log() ||
           opens_watch(one.verb) || one.verb == kIncrement || one.verb == kOperation ||
           one.verb == kWait;
  });
  // On a replicated store, the last writes are the most likely to be decided.
  std::rotate(methods.begin(), methods.begin() + draws_.below(methods.size()), methods.end());
  const std::vector<Datum>& keys = arguments_.keys();
  for (std::size_t i = 0; i < methods.size(); ++i) {
    const Datum& key = keys[i % keys.size()];
    if (row_of(methods[i].verb).reach != ApiReach::kNothing) {
      if (i >= keys.size()) add_if_offered(deleting_verb(menu_), {key});
      visit(methods[i], key, {});
    }
    const Datum value = arguments_.value();
    add_if_offered(kPut, {key, value});
    visit(methods[i], key, value);
  }
}

void TourDraws::add_new_process() {
  const Datum key = menu_.pools.families.front().keys.back();
  add_if_offered(ApiVerb::kPut, {key, arguments_.value()});
  add({ApiVerb::kReopen, kInNewProcess}, {});
  add_if_offered(ApiVerb::kGet, {key});
  add_if_offered(deleting_verb(menu_), {key});
}

void TourDraws::add_counters() {
  arguments_.use_counters();
  const Datum& key = arguments_.keys().front();
  for (const Invocation& method : menu_.methods) {
    if (method.verb != ApiVerb::kIncrement) continue;
    visit(method, key, {});
    // Some stores leave a missing key alone.
    if (menu_.pools.puts_counters) add_if_offered(ApiVerb::kPut, {key, arguments_.value()});
    visit(method, key, {});
  }
}

void TourDraws::add_namespaces() {
  if (!menu_.offer.has_namespaces || menu_.contract.has_number_keys) return;
  const Datum& key = arguments_.keys().front();
  for (const char* const space : {"a", "b"}) {
    add_if_offered(ApiVerb::kPut, {key, arguments_.value()}, space);
    add_if_offered(ApiVerb::kGet, {key}, "a");
    add_if_offered(ApiVerb::kGet, {key}, "b");
  }
}

void TourDraws::add_watches() {
  for (const Invocation& method : menu_.methods) {
    if (!opens_watch(method.verb) || !menu_.contract.allows(method.verb)) continue;
    const Datum& key = arguments_.key();
    add(method, {key});
    add_if_offered(ApiVerb::kPut, {key, arguments_.value()});
    add({ApiVerb::kCatchUp}, {key}, last_handle());
    add({ApiVerb::kClose}, {}, last_handle());
  }
}

void TourDraws::add_range_delete(std::size_t which) {
  const std::vector<Invocation> deletes = range_deletes_of(menu_);
  if (which >= deletes.size()) return;
  const std::vector<Datum>& keys = arguments_.keys();
  for (const Datum& key : keys) add_if_offered(ApiVerb::kPut, {key, arguments_.value()});
  add_if_offered(ApiVerb::kSync, {});
  const Invocation& method = deletes[which];
  const auto [first, last] = std::minmax_element(keys.begin(), keys.end());
  const bool takes_prefix = row_of(method.verb).takes(ApiArgument::kPrefix);
  add(method, arguments_on(method.verb, takes_prefix ? shared_prefix(*first, *last) : *first, {}));
  add_if_offered(ApiVerb::kSync, {});
  add_if_offered(ApiVerb::kGet, {*first});
}

void TourDraws::add_queue() {
  using enum ApiVerb;
  const auto is_of_queue = [](const Invocation& one) {
    return row_of(one.verb).reach == ApiReach::kQueue;
  };
  // All messages come first, since they may take a while to show.
  for (const Invocation& method : menu_.methods) {
    if (!is_of_queue(method)) continue;
    add(method.verb == kEnqueue ? method : *first_way(kEnqueue), {arguments_.value()});
  }
  // After a nack, a reopening would hide whether the nack gave the message back.
  for (const Invocation& method : menu_.methods) {
    const bool is_upkeep = row_of(method.verb).reach == ApiReach::kNothing && method.verb != kWait;
    if (menu_.contract.takes_node(method)) continue;  // the tour needs its node
    if (is_upkeep || method.verb == kLength) add(method, {});
  }
  for (const Invocation& method : menu_.methods) {
    if (method.verb == kDequeue) {
      add(method, {});
      add_if_offered(kAck, {}, last_handle());
    } else if (method.verb == kAck || method.verb == kNack) {
      add_if_offered(kDequeue, {});
      add(method, {}, last_handle());
    }
  }
}

}  // namespace causalcheck
