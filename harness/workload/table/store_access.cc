#include "harness/workload/table/store_access.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <string_view>
#include <utility>

#include "checker/model/call_errors.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/gap_table.h"
#include "harness/workload/table/offer.h"

namespace causalcheck {
namespace {

// Drawn waits on the real clock are shorter than this, and those on a moved one longer.
constexpr double kRealWaitMsMax = 1000;
constexpr const char* kTouchesOthers = "it could touch keys of others";
constexpr const char* kCountsOthers = "its result could include keys of others";
constexpr const char* kExpiresOthers = "a moved clock could expire keys of others";

bool has_only_text_keys(const Invocation& call, const TableOffer& offer) {
  bool are_texts = !offer.contract.has_number_keys;
  if (call.arguments.items().empty()) return are_texts;
  static_cast<void>(with_all_keys(call, offer, [&are_texts](const Datum& key) {
    are_texts = are_texts && key.is_text();
    return key;
  }));
  return are_texts;
}

bool has_large_text(const Datum& data) {
  return model::bytes_in(data) > kSharedValueBytesMax ||
         std::ranges::any_of(data.items(), has_large_text) ||
         (data.is_object() && has_large_text(data["value"]));
}

bool takes_both_bounds(const ContractTerms& contract) {
  const Datum& ranges = contract.ranges;
  return ranges.is_null() || ((ranges.lists("gt") || ranges.lists("gte")) &&
                              (ranges.lists("lt") || ranges.lists("lte")));
}

/// Whether the part of the result of `verb` that belongs to the run can be told from the rest.
bool can_single_out(ApiVerb verb, const StoreAccess& access) {
  const ContractTerms& contract = access.offer.contract;
  switch (verb) {
    case ApiVerb::kSize:
      return access.is_alone;
    case ApiVerb::kValues:
      return access.is_alone && access.listing();
    case ApiVerb::kCount:
      return access.is_alone || takes_both_bounds(contract);
    case ApiVerb::kTransact:
      return access.is_alone || takes_both_bounds(contract) || !contract.steps.lists("scan");
    case ApiVerb::kScan:
      return !access.is_crowded || takes_both_bounds(contract);
    case ApiVerb::kKeys:
    case ApiVerb::kEntries:
    case ApiVerb::kKeysWith:
      return !access.is_crowded;
    default:
      return true;
  }
}

}  // namespace

bool is_disposable_by_flag() {
  const char* const value = std::getenv(kDisposableVariable);
  return value != nullptr && std::string_view(value) == "1";
}

StoreAccess StoreAccess::recorded_in(const TableOffer& offer) {
  return {offer.is_owned, offer.is_alone, offer.is_crowded, offer.veto, offer};
}

Datum StoreAccess::recorded() const {
  Datum told = offer.json.with("owned", Datum::of_boolean(is_owned));
  // These change with the library or the protocol, and a saved run has to keep its bytes.
  for (const char* const name :
       {"disposable", "apart", "drains", "reads_nodes", "nodes", "needs_cascades", "bursts",
        "nests", "checks_events", "storage_calls", "byte_keys", "points", "announced_points",
        "closes_store"}) {
    told = told.with(name, {});
  }
  if (is_owned && is_alone) return told;
  if (is_owned) return told.with("crowded", Datum::of_boolean(true));  // its counts are skipped
  return told.with("alone", Datum::of_boolean(is_alone))
      .with("crowded", Datum::of_boolean(is_crowded))
      .with("veto", veto.empty() ? Datum() : Datum(veto));
}

const char* StoreAccess::obstacle_to(const Invocation& call) const {
  if (is_owned) return nullptr;
  const ApiVerbRow& row = row_of(call.verb);
  if (call.verb == ApiVerb::kWait && offer.moves_clock &&
      call.arguments.at(0).number() > kRealWaitMsMax) {
    return kExpiresOthers;
  }
  if (row.reach == ApiReach::kNothing) return nullptr;
  if (row.reach == ApiReach::kQueue) return "a test of a queue could take messages of others";
  if (row.is_on_log()) return "a test of a log adds records that it cannot remove";
  if (!has_only_text_keys(call, offer)) return "keys that are numbers cannot get a prefix";
  if (row.reach == ApiReach::kStore && row.writes) return kTouchesOthers;
  if (row.writes && has_large_text(call.arguments)) return "so large a value could evict others";
  if (call.verb == ApiVerb::kOperation && !offer.operations[call.way].lists("key")) {
    return "it takes no key, so it could touch data of others";
  }
  return can_single_out(call.verb, *this) ? nullptr : kCountsOthers;
}

const char* StoreAccess::obstacle_to_all() const {
  const char* obstacle = nullptr;
  for (const Invocation& method : methods_in(offer)) {
    if (!row_of(method.verb).writes) continue;
    obstacle = obstacle_to(method);
    if (obstacle == nullptr) break;
  }
  return obstacle;
}

std::string StoreAccess::remedy() const {
  if (veto.empty()) {
    return "if the test may destroy all data of the store, declare it disposable in the adapter, "
           "or pass --disposable";
  }
  return "the store is not taken as disposable, since " + veto +
         "; make a new, empty one for each run, with folder or name, or in a cluster with {data}";
}

std::map<std::string, std::string> StoreAccess::other_gaps() const {
  std::map<std::string, std::string> gaps;
  if (is_owned || offer.contract.has_number_keys) return gaps;
  const auto takes_key = [](const auto& operation) { return operation.second.lists("key"); };
  if (!call_of(ApiVerb::kPut) && std::ranges::none_of(offer.operations.members(), takes_key)) {
    return gaps;
  }
  note_gap(gaps, veto.empty() ? Gap::kUnprefixedKeys : Gap::kVetoedKeys, {}, remedy());
  note_gap(gaps, Gap::kFillingOfSharedStore, {},
           fmt::format("a run has at most {} keys, and values of {} bytes", kSharedKeysMax,
                       kSharedValueBytesMax));
  const bool expires =
      call_of(ApiVerb::kPutExpiring) || call_of(ApiVerb::kExpire) || offer.contract.ttl_ms > 0;
  if (expires && offer.moves_clock) {
    note_gap(gaps, Gap::kMomentOfExpiry, {}, kExpiresOthers + ("; " + remedy()));
  }
  if (!removal_of("")) {
    note_gap(gaps, Gap::kRemovalOfKeys, {}, "the table has no delete, so they stay in the store");
  } else if (offer.is_in_folder) {
    note_gap(gaps, Gap::kRemovalOfKeys, {},
             "the store has data outside its folder, and some may stay there");
  } else if (std::ranges::any_of(offer.operations.members(), takes_key)) {
    note_gap(gaps, Gap::kRemovalOfOperations);
  }
  return gaps;
}

std::optional<Invocation> StoreAccess::call_of(ApiVerb verb, std::vector<Datum> arguments) const {
  for (const Datum& method : offer.verbs.items()) {
    const std::string_view name = method.text();
    if (name.substr(0, name.find('.')) != row_of(verb).name) continue;
    std::optional<Invocation> call = invocation_of(name);
    if (call) call->arguments = Datum::of_list(std::move(arguments));
    return call;
  }
  return std::nullopt;
}

std::optional<Invocation> StoreAccess::listing() const {
  if (auto call = call_of(ApiVerb::kKeys)) return call;
  if (auto call = call_of(ApiVerb::kEntries)) return call;
  if (auto call = call_of(ApiVerb::kScan, {Datum::of_object({})})) return call;
  return offer.contract.has_number_keys ? std::nullopt : call_of(ApiVerb::kList, {""});
}

std::optional<Invocation> StoreAccess::removal_of(const Datum& key) const {
  for (const ApiVerb verb : {ApiVerb::kDelete, ApiVerb::kRemove, ApiVerb::kTake}) {
    if (auto call = call_of(verb, {key})) return call;
  }
  if (auto call = call_of(ApiVerb::kDeleteMany, {Datum::of_list({key})})) return call;
  const Datum steps = Datum::of_list({Datum::of_object({{"key", key}, {"op", "delete"}})});
  if (auto call = call_of(ApiVerb::kBatch, {steps})) return call;
  const Datum& allowed = offer.contract.steps;
  return allowed.is_null() || allowed.lists("delete") ? call_of(ApiVerb::kTransact, {steps})
                                                      : std::nullopt;
}

}  // namespace causalcheck
