#include "harness/workload/disk/image_script.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>

#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/call_draws.h"
#include "harness/workload/table/plain_calls.h"

namespace causalcheck {
namespace {

constexpr std::size_t kKeysOfAnImageMax = 96;
constexpr std::size_t kValueBytesOfARunMax = 8'000'000;
constexpr std::size_t kOperationsOfAnImage = 6;
constexpr std::size_t kLinkedCallsMax = 40;
constexpr double kRowsOfAScan = 30;
constexpr std::size_t kValueOfLaterWrite = 999'999;

ScriptEntry entry_calling(Invocation call) {
  return {.verb = Verb::kInvoke, .invocation = std::move(call)};
}

ApiVerb verb_called_by(const ScriptEntry& entry) { return entry.invocation.verb; }

bool calls_verb(const CallScript& script, ApiVerb verb) {
  return std::ranges::count(script, verb, verb_called_by) > 0;
}

// A recovery has the real clock, so nothing may depend on a moved one.
bool may_change_files(ApiVerb verb) {
  using enum ApiVerb;
  if (verb == kDrain) return false;
  return row_of(verb).writes || verb == kMaintain || verb == kSync || verb == kBegin ||
         verb == kRollback;
}

/// A get of each key, and one way to list or count them: an index may recover differently.
void add_reads_of_map(const ApiMenu& menu, ShapeDraws& draws, ImageScript& script) {
  const auto get = std::ranges::find(menu.methods, ApiVerb::kGet, &Invocation::verb);
  const auto put = std::ranges::find(menu.methods, ApiVerb::kPut, &Invocation::verb);
  if (get == menu.methods.end() || put == menu.methods.end()) return;
  std::set<std::pair<Datum, Datum>> keys;
  std::set<std::pair<Datum, Datum>> recent;  // those of the calls that get images
  for (std::size_t i = 0; i < script.calls.size(); ++i) {
    const Invocation& call = script.calls[i].invocation;
    if (!row_of(call.verb).names_keys()) continue;
    const Datum space = call.on.is_text() ? call.on : Datum();
    visit_keys(call, [&](const Datum& key) {
      if (i >= script.aging_calls) recent.emplace(space, key);
      keys.emplace(space, key);
    });
  }
  if (keys.empty()) return;
  const auto& [last_space, last_key] = *keys.rbegin();
  std::vector<Invocation> listings;
  for (Invocation method : menu.methods) {
    const ApiVerbRow& row = row_of(method.verb);
    if (!row.lists() || (row.argument_count() > 0 && !is_range(row.argument()))) continue;
    if (is_range(row.argument())) method.arguments = Datum::of_list({Datum::of_object({})});
    method.on = last_space;
    listings.push_back(std::move(method));
  }
  script.reads.push_back(entry_calling({ApiVerb::kSettle}));
  if (!listings.empty() && (script.aging_calls > 0 || draws.one_in(2))) {
    script.reads.push_back(entry_calling(draws.pick(listings)));
  }
  std::set<std::pair<Datum, Datum>> read;
  for (const auto* const all : {&keys, &recent}) {
    std::size_t left = all->size();
    for (const auto& one : *all) {
      if (--left % (1 + all->size() / kKeysOfAnImageMax) == 0) read.insert(one);
    }
  }
  for (const auto& [space, key] : read) {
    script.reads.push_back(entry_calling({get->verb, get->way, Datum::of_list({key}), space}));
  }
  const Datum value = plain_value(menu.contract.values, kValueOfLaterWrite);
  script.later_write =
      entry_calling({put->verb, put->way, Datum::of_list({last_key, value}), last_space});
}

/// Repeats the gets when most of one time to live has passed, and after all have ended.
void add_reads_around_expiry(const ApiMenu& menu, ShapeDraws& draws, ImageScript& script) {
  if (!menu.pools.moves_clock || !menu.contract.sees_latest() || script.reads.empty()) return;
  std::vector<double> ttls;
  if (menu.contract.ttl_ms > 0) ttls.push_back(std::min<double>(menu.contract.ttl_ms, kLongTtlMs));
  for (const ScriptEntry& entry : script.calls) {
    const Invocation& call = entry.invocation;
    if (needs_clock(call.verb)) ttls.push_back(call.arguments.items().back().number());
  }
  if (ttls.empty()) return;
  CallScript gets = script.reads;
  std::erase_if(gets,
                [](const ScriptEntry& read) { return verb_called_by(read) != ApiVerb::kGet; });
  for (const double ms : {0.7 * draws.pick(ttls), std::ranges::max(ttls) + 3000}) {
    const Datum wait = Datum::of_list({Datum::of_number(std::ceil(ms)), Datum::of_boolean(false)});
    script.reads.push_back(entry_calling({ApiVerb::kWait, {}, wait}));
    script.reads.insert(script.reads.end(), gets.begin(), gets.end());
  }
}

void add_reads_of_log(const CallScript& drawn, const ApiMenu& menu, ImageScript& script) {
  const std::size_t settle = settle_in(drawn);
  for (const ScriptEntry& entry : std::span(drawn).subspan(settle)) {
    if (entry.client == "A") script.reads.push_back(entry_calling(entry.invocation));
  }
  if (script.reads.size() < 2) return;
  Invocation commit = first_way_of(menu, ApiVerb::kCommitRecord);
  commit.arguments = Datum::of_list({script.reads.back().invocation.arguments.at(0),
                                     plain_value(menu.contract.values, kValueOfLaterWrite)});
  script.later_write = entry_calling(std::move(commit));
}

// Unless the table says which of its operations only read, the last few serve as reads.
void take_last_operations(ImageScript& script) {
  const auto count = std::min(kOperationsOfAnImage, script.calls.size() / 2);
  const auto first = script.calls.end() - static_cast<std::ptrdiff_t>(count);
  script.reads.assign(first, script.calls.end());
  script.calls.erase(first, script.calls.end());
}

/// Leaves out the fill of a store with many keys, which has only puts, and a transaction that would
/// be cut in two.
CallScript last_calls(CallScript calls, std::size_t length) {
  std::size_t first = calls.size() - std::min(calls.size(), length);
  while (first > 0 && calls[first].invocation.on.is_number()) --first;
  calls.erase(calls.begin(), calls.begin() + static_cast<std::ptrdiff_t>(first));
  return calls;
}

// Equal values stay equal, for conditional writes.
void lengthen_to(std::size_t bytes, const Pools& pools, ShapeDraws& draws, CallScript& script) {
  const std::size_t bytes_max = std::clamp<std::size_t>(
      longest_value(pools), 1, std::min(bytes, kValueBytesOfARunMax / (script.size() + 1)));
  std::map<Datum, Datum> longer;
  const auto lengthened = [&](const Datum& value) {
    if (value.is_number() || !is_plain(value)) return value;
    const auto [place, is_new] = longer.try_emplace(value);
    if (!is_new) return place->second;
    std::string text = value.is_text() ? value.text() : value["$bytes"].text();
    for (std::uint32_t left = draws.below(bytes_max) * (value.is_text() ? 1 : 2); left > 0;
         --left) {
      text += static_cast<char>('a' + draws.below(value.is_text() ? 26 : 6));
    }
    return place->second = value.is_text() ? Datum(text) : Datum::of_object({{"$bytes", text}});
  };
  for (ScriptEntry& entry : script) {
    const ApiVerbRow& row = row_of(entry.invocation.verb);
    if (!entry.is(Verb::kInvoke) || !(row.names_keys() || row.is_on_log())) continue;
    entry.invocation = with_values(entry.invocation, lengthened);
  }
}

/// They leave most of the store unread, so that the later reads still have to use its files.
CallScript scans_from_both_ends(const ApiMenu& menu) {
  const auto allows = [&](const char* name) {
    return menu.contract.ranges.is_null() || menu.contract.ranges.lists(name);
  };
  Datum range = Datum::of_object({});
  if (allows("limit")) range = range.with("limit", Datum::of_number(kRowsOfAScan));
  Invocation scan = first_way_of(menu, ApiVerb::kScan);
  scan.arguments = Datum::of_list({range});
  CallScript scans{entry_calling(scan)};
  scan.arguments = Datum::of_list({range.with("reverse", Datum::of_boolean(true))});
  if (allows("reverse")) scans.push_back(entry_calling(scan));
  return scans;
}

bool has_room_for_keys(std::size_t count, const ApiMenu& menu, const ImageScript& script) {
  return calls_verb(script.reads, ApiVerb::kGet) && script.later_write && !menu.contract.capacity &&
         menu.pools.keys_max >= script.calls.size() + count;
}

/// A call of a key that no drawn call has.
ScriptEntry call_of_witness(ApiVerb verb, std::size_t number, std::vector<Datum> arguments,
                            const ApiMenu& menu) {
  arguments.insert(arguments.begin(),
                   menu.contract.has_number_keys
                       ? Datum::of_number(static_cast<double>(kManyKeysMax - number))
                       : Datum('w' + std::to_string(number)));
  Invocation call = first_way_of(menu, verb);
  call.arguments = Datum::of_list(std::move(arguments));
  return entry_calling(std::move(call));
}

}  // namespace

CallScript ImageScript::whole() const {
  CallScript script = calls;
  script.insert(script.end(), reads.begin(), reads.end());
  // The last folder is opened on the real clock, so it must not have expired anything early.
  std::erase_if(script,
                [](const ScriptEntry& entry) { return verb_called_by(entry) == ApiVerb::kWait; });
  return script;
}

CallScript ImageScript::up_to(const ImageCase& fault) const {
  CallScript script(calls.begin(), calls.begin() + static_cast<std::ptrdiff_t>(fault.calls));
  // A fault that belongs to a call counts the file calls from its start, also after its return. A
  // sync that a fault overlaps promises nothing.
  const bool follows_sync =
      !script.empty() && !fault.is_in_call && script.back().invocation.verb == ApiVerb::kSync;
  if (script.empty() || script.back().is(Verb::kGet) || follows_sync ||
      fault.kind == FaultKind::kCorruption) {
    script.push_back({.kind = ScriptEntry::Kind::kFault});
  }
  script.back().faults = {{fault.kind}};
  script.back().draws = fault.draws;
  script.insert(script.end(), reads.begin(), reads.end());
  if (fault.kind == FaultKind::kCorruption) script.resize(script.size() - strict_reads());
  return script;
}

CallScript ImageScript::continued_after(const ImageCase& fault) const {
  CallScript script = up_to(fault);
  CallScript more;
  if (later_write) more.push_back(*later_write);

  const auto sync = std::ranges::find(calls, ApiVerb::kSync, verb_called_by);
  if (sync != calls.end()) more.push_back(*sync);
  more.push_back({.kind = ScriptEntry::Kind::kFault, .faults = {{FaultKind::kPowerLoss}}});
  script.insert(script.end() - std::ssize(reads), more.begin(), more.end());
  return script;
}

CallScript ImageScript::reread_after(const ImageCase& fault) const {
  CallScript script = up_to(fault);
  CallScript more;
  for (ScriptEntry read : std::span(reads).first(reads.size() - strict_reads())) {
    read.kind = ScriptEntry::Kind::kCall;  // those of a plain script are final reads
    if (row_of(raised(read).verb).only_reads()) more.push_back(std::move(read));
  }
  more.push_back({.kind = ScriptEntry::Kind::kFault, .faults = {{FaultKind::kPowerLoss}}});
  script.insert(script.end() - std::ssize(reads), more.begin(), more.end());
  return script;
}

std::size_t ImageScript::strict_reads() const {
  constexpr std::array kStrict{ApiVerb::kWait, ApiVerb::kInvariant};
  return static_cast<std::size_t>(reads.end() -
                                  std::ranges::find_first_of(reads, kStrict, {}, verb_called_by));
}

bool ImageScript::only_reads() const { return !is_of_api(reads) || settle_in(reads) == 0; }

void lengthen_values(const Pools& pools, ShapeDraws& draws, CallScript& script) {
  lengthen_to(draws.one_of<8>({1, 100, 700, 4900, 1, 100, 300, 700}), pools, draws, script);
}

ImageScript lowered(const ImageScript& script) {
  constexpr LoweredValues kWhole = LoweredValues::kSpelledOut;
  ImageScript plain{lowered(script.calls, kWhole), lowered(script.reads, kWhole)};
  plain.later_write = {.verb = Verb::kPut,
                       .steps = {{StepAction::kPut, plain.reads.back().steps[0].key, "after"}}};
  // A run in which no client sees a write of another one exercises no order.
  plain.calls.push_back({.client = "B", .steps = plain.reads.front().steps});
  return plain;
}

ImageScript image_script_of(const CallScript& drawn, const ApiMenu& menu, std::size_t length,
                            ShapeDraws& draws) {
  ImageScript script;
  const bool has_operations = calls_verb(drawn, ApiVerb::kOperation);
  std::span calls = std::span(drawn).first(settle_in(drawn));
  const auto only_reads = [&](const Invocation& call) {
    return row_of(call.verb).reach != ApiReach::kNothing && !menu.offer.changes_data(call);
  };
  for (; has_operations && !calls.empty() && only_reads(calls.back().invocation);
       calls = calls.first(calls.size() - 1))
    script.reads.insert(script.reads.begin(), entry_calling(calls.back().invocation));
  for (const ScriptEntry& entry : calls) {
    const Invocation& call = entry.invocation;
    const bool gives_result = call.handle != 0 && !call.keeps_handle();
    if (gives_result || (may_change_files(call.verb) && !only_reads(call)))
      script.calls.push_back(entry_calling(call));
  }
  // A later call may take the result of any earlier one.
  const bool has_links =
      std::ranges::any_of(drawn, &Invocation::uses_results, &ScriptEntry::invocation);
  if (has_links) length = std::max(length, kLinkedCallsMax);
  script.calls = last_calls(std::move(script.calls), length);
  if (has_operations) {
    if (script.reads.empty()) take_last_operations(script);
  } else if (calls_verb(drawn, ApiVerb::kRead)) {
    lengthen_values(menu.pools, draws, script.calls);
    add_reads_of_log(drawn, menu, script);
  } else if (calls_verb(drawn, ApiVerb::kDrain)) {
    script.reads.push_back(entry_calling({ApiVerb::kDrain}));
  } else {
    lengthen_values(menu.pools, draws, script.calls);
    add_reads_of_map(menu, draws, script);
    add_reads_around_expiry(menu, draws, script);
  }
  return script;
}

void add_witnesses(const ApiMenu& menu, ImageScript& script) {
  constexpr std::size_t kWitnesses = 24;
  if (!has_room_for_keys(kWitnesses, menu, script)) return;
  for (std::size_t i = 0; i < kWitnesses; ++i) {
    const Datum value = plain_value(menu.contract.values, kValueOfLaterWrite - 1 - i);
    script.calls.insert(script.calls.begin(), call_of_witness(ApiVerb::kPut, i, {value}, menu));
    script.reads.insert(script.reads.begin() + 1, call_of_witness(ApiVerb::kGet, i, {}, menu));
  }
  // A drawn delete often finds no value, and its loss would then show nothing.
  if (menu_has(menu, deleting_verb(menu)))
    script.calls.push_back(call_of_witness(deleting_verb(menu), 0, {}, menu));
}

bool add_aging(const ApiMenu& menu, ShapeDraws& draws, ImageScript& script) {
  constexpr std::uint32_t kKeys = 120;
  constexpr std::size_t kValueBytesMax = 1000;
  if (!script.later_write) return false;
  const bool is_log = row_of(verb_called_by(*script.later_write)).is_on_log();
  if (!is_log && !has_room_for_keys(kKeys, menu, script)) return false;
  CallScript writes;
  for (std::size_t i = 0; i < kAgingCallsMax; ++i) {
    const Datum value = plain_value(menu.contract.values, kValueOfLaterWrite - 1 - i);
    if (is_log) {
      Datum& arguments = writes.emplace_back(*script.later_write).invocation.arguments;
      arguments = Datum::of_list({arguments.at(0), value});
    } else {
      // The keys get fewer, so that the last values of some lie in the oldest files.
      const auto keys = static_cast<std::uint32_t>(kKeys - i * kKeys / kAgingCallsMax);
      writes.push_back(call_of_witness(ApiVerb::kPut, draws.below(keys), {value}, menu));
    }
  }
  lengthen_to(kValueBytesMax, menu.pools, draws, writes);
  script.calls.insert_range(script.calls.begin(), writes);
  for (std::size_t i = 0; !is_log && i < kKeys; ++i)
    script.reads.insert(script.reads.begin() + 1, call_of_witness(ApiVerb::kGet, i, {}, menu));
  if (!is_log && menu_has(menu, ApiVerb::kScan))
    script.reads.insert_range(script.reads.begin() + 1, scans_from_both_ends(menu));
  return true;
}

ImageScript image_script_of_life(const CallScript& life, const ApiMenu& menu, std::size_t length,
                                 ShapeDraws& draws) {
  ImageScript script;
  std::vector<std::size_t> ends;  // at which no transaction is open
  std::vector<std::size_t> after_upkeep;
  for (const ScriptEntry& entry : std::span(life).first(settle_in(life))) {
    const Invocation& call = entry.invocation;
    if (!entry.is(Verb::kInvoke) || !may_change_files(call.verb)) continue;
    if (script.calls.size() == kAgingCallsMax) break;
    script.calls.push_back(entry_calling(call));
    const bool is_open =
        call.verb == ApiVerb::kBegin || (call.on.is_number() && !ends_transaction(call.verb));
    if (!is_open) ends.push_back(script.calls.size());
    if (call.verb == ApiVerb::kMaintain) after_upkeep.push_back(script.calls.size());
  }
  const auto is_early = [&](std::size_t end) {
    return end <= std::max(length, script.calls.size() / 2);
  };
  std::erase_if(ends, is_early);
  std::erase_if(after_upkeep, is_early);
  if (ends.empty()) return {};
  script.calls.resize(draws.pick(after_upkeep.empty() || draws.one_in(2) ? ends : after_upkeep));
  script.aging_calls = script.calls.size() - length;
  add_reads_of_map(menu, draws, script);
  return script;
}

}  // namespace causalcheck
