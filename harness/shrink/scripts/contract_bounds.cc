#include "harness/shrink/scripts/contract_bounds.h"

#include <algorithm>
#include <cmath>
#include <set>

#include "checker/model/model.h"
#include "checker/model/open_transactions.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/pools.h"

namespace causalcheck {
namespace {

/// `each` is visit_keys or visit_values.
template <class Predicate>
bool all_arguments(void (*each)(const Invocation&, const DatumVisit&), const Invocation& call,
                   const Predicate& holds) {
  bool all = true;
  each(call, [&](const Datum& one) { all = all && holds(one); });
  return all;
}

bool is_declared_value(const Datum& value, const ContractTerms& contract) {
  const ValueType type = contract.values;
  if (value.is_null()) return contract.stores_null;
  if (value["$bytes"].is_text()) return type == ValueType::kBytes;
  if (type == ValueType::kNumber)
    return value.is_number() && value.number() == std::trunc(value.number());
  return type == ValueType::kJson || (type != ValueType::kBytes && value.is_text());
}

bool has_declared_types(const History& history) {
  const ContractTerms contract = offer_in(history).contract;
  return std::ranges::all_of(history.api_calls, [&contract](const ApiCall& call) {
    const auto is_key = [&](const Datum& key) {
      return key.is_number() == contract.has_number_keys;
    };
    const auto is_value = [&](const Datum& value) {
      return is_declared_value(value, contract) ||
             (value.is_null() && call.invocation.verb == ApiVerb::kPutIf);
    };
    return all_arguments(&visit_keys, call.invocation, is_key) &&
           all_arguments(&visit_values, call.invocation, is_value);
  });
}

/// Whether `call` may have been drawn only because of what the offer `was` has, and `now` has not.
bool relies_on_difference(const Invocation& call, const TableOffer& was, const TableOffer& now) {
  const auto differs = [&](auto field) { return was.contract.*field != now.contract.*field; };
  const auto is_plain_key = [](const Datum& key) { return is_plain(key); };
  if (!was.contract.has_keys_of(now.contract) && !all_arguments(&visit_keys, call, is_plain_key))
    return true;
  if (opens_watch(call.verb)) return differs(&ContractTerms::watch);
  switch (call.verb) {
    case ApiVerb::kOperation:
      return was.operations[call.way] != now.operations[call.way] ||
             !was.contract.has_types_of(now.contract);
    case ApiVerb::kTruncate:
      return differs(&ContractTerms::needs_sync);
    case ApiVerb::kIncrement:
    case ApiVerb::kAppend:
      return differs(&ContractTerms::values);
    case ApiVerb::kTransact:
      return differs(&ContractTerms::steps) || differs(&ContractTerms::ranges) ||
             differs(&ContractTerms::values);
    case ApiVerb::kClose:
      return call.closes_while_busy() && differs(&ContractTerms::has_concurrent_close);
    case ApiVerb::kReopen:
      return differs(&ContractTerms::is_persistent);
    default:
      return differs(&ContractTerms::ranges) && is_range(row_of(call.verb).argument());
  }
}

/// Whether each put adds a new element to a set, as its own key.
bool only_grows(const CallScript& script) {
  std::set<Datum> elements;
  return std::ranges::all_of(script, [&](const ScriptEntry& entry) {
    const Datum& given = entry.invocation.arguments;
    return entry.invocation.verb != ApiVerb::kPut ||
           (given.at(0) == given.at(1) && elements.insert(given.at(0)).second);
  });
}

}  // namespace

ContractBounds::ContractBounds(const History& original)
    : offer_(offer_in(original)), has_declared_types_(has_declared_types(original)) {}

bool ContractBounds::allow(const CallScript& script) const {
  if (offer_.network && offer_.network->is_grow_only && !only_grows(script)) return false;
  model::TransactionRule rule(offer_.contract.is_isolated);
  for (const ScriptEntry& entry : script) {
    if (entry.is(Verb::kInvoke) && !rule.admits(entry.invocation)) return false;
    for (const ScriptFault& fault : entry.faults) {
      const bool kills = fault.kind == FaultKind::kCrash || fault.kind == FaultKind::kPowerLoss;
      if (kills && offer_.is_in_folder) rule.restart();
    }
  }
  return true;
}

bool ContractBounds::contain(const History& candidate) const {
  if (candidate.api_calls.empty()) return true;
  const TableOffer offer = offer_in(candidate);
  if (model::call_beside_transaction(candidate) != nullptr) return false;
  const bool needs_types = has_declared_types_ || offer.contract != offer_.contract;
  if (needs_types && !has_declared_types(candidate)) return false;
  if (offer.contract.atomic != offer_.contract.atomic) {
    const std::vector<bool> overlapped = model::overlapped_calls(candidate);
    if (std::count(overlapped.begin(), overlapped.end(), true) > 0) return false;
  }
  return std::ranges::none_of(candidate.api_calls, [&](const ApiCall& call) {
    return relies_on_difference(call.invocation, offer_, offer);
  });
}

}  // namespace causalcheck
