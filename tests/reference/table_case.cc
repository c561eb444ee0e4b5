#include "tests/reference/table_case.h"

#include <algorithm>
#include <utility>

#include "checker/consistency.h"

namespace causalcheck::reference {
namespace {

std::set<Datum> keys_named(const Invocation& call) {
  const std::string_view kinds = row_of(call.verb).arguments;
  if (kinds.starts_with('k')) return {call.arguments.at(0)};
  std::set<Datum> keys;
  for (const Datum& item : call.arguments.at(0).items()) {
    keys.insert(item.is_list() ? item.at(0) : item.is_object() ? item["key"] : item);
  }
  return keys;
}

bool is_in_range(const Invocation& call, const Datum& key) {
  const Datum& range = call.arguments.at(0);
  if (row_of(call.verb).arguments == "p") return key.text().starts_with(range.text());
  return (range["gt"].is_null() || range["gt"] < key) &&
         (range["gte"].is_null() || !(key < range["gte"])) &&
         (range["lt"].is_null() || key < range["lt"]) &&
         (range["lte"].is_null() || !(range["lte"] < key));
}

PlainEffect effect_on_key(const Invocation& call, const Datum& old) {
  using enum ApiVerb;
  const Datum& key = call.arguments.at(0);
  const Datum& given = call.arguments.at(1);
  const Datum had = Datum::of_boolean(!old.is_null());
  switch (call.verb) {
    case kPut:
    case kPutExpiring:
      return {{}, {{key, given}}};
    case kGet:
      return {old};
    case kHas:
      return {had};
    case kDelete:
      return {{}, {{key, {}}}};
    case kRemove:
    case kTake:
      return {call.verb == kTake ? old : had, {{key, {}}}};
    case kPutIf:
    case kPutIfAbsent:
      if (old != call.arguments.at(2)) return {Datum::of_boolean(false)};
      return {Datum::of_boolean(true), {{key, given}}};
    case kGetOrPut:
      return old.is_null() ? PlainEffect{given, {{key, given}}} : PlainEffect{old};
    case kIncrement: {
      const Datum sum = Datum::of_number(old.number() + given.number());
      return {sum, {{key, sum}}};
    }
    case kAppend:
      return {Datum::of_boolean(true), {{key, old.text() + given.text()}}};
    case kExpire:
      return old.is_null() ? PlainEffect() : PlainEffect{{}, {{key, old}}};
    default:
      return {};
  }
}

PlainEffect effect_on_range(const Invocation& call, const PlainMap& map) {
  using enum ApiVerb;
  const Datum& asked = call.arguments.at(0);
  PlainMap deletes;
  std::vector<Datum> rows;
  for (const auto& [key, value] : map) {
    if (!is_in_range(call, key)) continue;
    deletes[key] = {};
    if (value.is_null() || (call.verb == kKeysWith && value != asked)) continue;
    rows.push_back(call.verb == kValues                     ? value
                   : is_among(call.verb, {kScan, kEntries}) ? Datum::of_list({key, value})
                                                            : key);
  }
  if (row_of(call.verb).writes) return {{}, deletes};
  if (is_among(call.verb, {kSize, kCount}))
    return {Datum::of_number(static_cast<double>(rows.size()))};
  if (asked["reverse"].is_true()) std::reverse(rows.begin(), rows.end());
  if (asked["limit"].is_number()) {
    rows.resize(std::min(rows.size(), static_cast<std::size_t>(asked["limit"].number())));
  }
  return {Datum::of_list(rows)};
}

bool takes_range(ApiVerb verb) {
  using enum ApiVerb;
  return is_listing(verb) || is_among(verb, {kClear, kDeleteRange, kDeletePrefix, kWatchPrefix});
}

}  // namespace

bool is_among(ApiVerb verb, std::initializer_list<ApiVerb> verbs) {
  return std::find(verbs.begin(), verbs.end(), verb) != verbs.end();
}

bool is_listing(ApiVerb verb) {
  using enum ApiVerb;
  return is_among(verb, {kList, kScan, kCount, kSize, kKeys, kValues, kEntries, kKeysWith});
}

PlainEffect effect_of(const Invocation& call, const PlainMap& map) {
  using enum ApiVerb;
  if (row_of(call.verb).reach == ApiReach::kKey)
    return effect_on_key(call, map.at(call.arguments.at(0)));
  if (takes_range(call.verb)) return effect_on_range(call, map);
  PlainMap writes;
  std::vector<Datum> results;
  for (const Datum& item : call.arguments.at(0).items()) {
    Datum& result = results.emplace_back();
    if (call.verb == kGetMany) {
      result = map.at(item);
    } else if (call.verb == kHasMany) {
      result = Datum::of_boolean(!map.at(item).is_null());
    } else if (call.verb == kPutMany) {
      writes[item.at(0)] = item.at(1);
    } else if (call.verb == kDeleteMany) {
      writes[item] = {};
    } else if (item["op"] == "get") {
      result = (writes.contains(item["key"]) ? writes : map).at(item["key"]);
    } else {
      writes[item["key"]] = item["value"];
    }
  }
  return {row_of(call.verb).returns == '-' ? Datum() : Datum::of_list(results), writes};
}

std::set<Datum> keys_covered(const Invocation& call, const std::set<Datum>& keys) {
  if (!takes_range(call.verb)) return keys_named(call);
  std::set<Datum> covered = keys;
  std::erase_if(covered, [&](const Datum& key) { return !is_in_range(call, key); });
  return covered;
}

bool has_result(const ApiCall& call, const Datum& right, const Datum& contract) {
  using enum ApiVerb;
  const ApiVerb verb = call.invocation.verb;
  if (is_among(verb, {kValues, kKeysWith}) ||
      (is_among(verb, {kKeys, kEntries, kList}) && !contract["sorted"].is_true())) {
    return std::ranges::is_permutation(call.reply.result.items(), right.items());
  }
  return call.reply.result == right;
}

bool TableCase::lists(const char* field, ApiVerb verb) const {
  return contract[field].is_true() || contract[field].lists(row_of(verb).name);
}

bool TableCase::is_atomic(ApiVerb verb) const {
  using enum ApiVerb;
  if (!contract["atomic"].is_null())
    return lists("atomic", verb) ||
           (is_linearizable() && is_among(verb, {kPut, kGet, kDelete, kHas}));
  if (is_among(verb, {kPutIf, kPutIfAbsent, kIncrement, kAppend})) return true;
  const bool has_one_copy =
      is_linearizable() || (!connects && contract["consistency"] != "eventual");
  return has_one_copy &&
         (row_of(verb).reach == ApiReach::kKey || is_among(verb, {kBatch, kTransact}));
}

bool TableCase::has(ApiVerb verb) const {
  return std::ranges::any_of(calls,
                             [&](const ApiCall& call) { return call.invocation.verb == verb; });
}

bool TableCase::has_unanswered() const {
  return std::ranges::any_of(calls, [](const ApiCall& call) { return call.reply.is_unknown(); });
}

bool TableCase::has_overlaps() const {
  return std::ranges::any_of(calls, [this](const ApiCall& call) { return overlaps_any(call); });
}

bool TableCase::overlaps_any(const ApiCall& call) const {
  return std::ranges::any_of(calls, [&](const ApiCall& other) {
    return &other != &call && other.start < call.end && call.start < other.end;
  });
}

std::set<Datum> TableCase::keys() const {
  std::set<Datum> all;
  for (const ApiCall& call : calls) all.merge(keys_named(call.invocation));
  return all;
}

TableCase TableCase::with(const char* field, Datum value) const {
  TableCase changed = *this;
  changed.contract = contract.with(field, std::move(value));
  return changed;
}

History TableCase::history() const {
  History made;

  made.is_scripted = true;
  if (contract["consistency"].is_null()) {
    made.declared.scope = Scope::kTopic;
    made.declared.claims.insert(Guarantee::kNoLostUpdates);
    made.declared.claims.insert(Guarantee::kConvergence);
  }
  made.declared = with_contract(made.declared, contract);
  for (const Guarantee id : all_guarantees()) {
    if (!claims.contains(id)) continue;
    made.declared.claims.insert(id);
    made.declared.waived.erase(id);
  }
  const Datum offer = Datum::of_object({{"acks", Datum::of_boolean(has_acks)},
                                        {"clock", Datum::of_boolean(true)},
                                        {"connects", Datum::of_boolean(connects)},
                                        {"contract", contract},
                                        {"owned", Datum::of_boolean(true)},
                                        {"verbs", Datum::of_list({"put", "get"})}});
  made.api_calls.push_back({{ApiVerb::kOpen}, {ApiReply::Status::kOk, offer}, 0, 1, 2});
  for (const ApiCall& call : calls) {
    made.api_calls.push_back(call);
    while (made.clients.size() <= call.client)
      made.clients.push_back(client_label(static_cast<ClientId>(made.clients.size())));
    if (call.reply.status != ApiReply::Status::kFailed) continue;
    made.faults_asked = true;
    made.faults.push_back(
        {"drop-answer", client_label(call.client), call.start, call.end, call.start});
  }
  return made;
}

std::string TableCase::text() const {
  std::string out = contract.json() + (connects ? " connects" : "") + (has_acks ? " acks" : "");
  for (const Guarantee id : all_guarantees()) {
    if (claims.contains(id)) out += " " + std::string(to_string(id));
  }
  for (const ApiCall& call : calls) {
    const Invocation& made = call.invocation;
    out += "\n  ";
    if (has_overlaps()) out += std::to_string(call.start) + "-" + std::to_string(call.end) + " ";
    out += client_label(call.client) + " ";
    if (made.handle != 0) out += "#" + std::to_string(made.handle) + "=";
    if (!made.on.is_null()) out += "#" + made.on.json() + ".";
    out += made.method() + made.arguments.json();
    if (!call.reply.is_ok()) {
      out += " " + std::string(kApiStatusNames[static_cast<std::size_t>(call.reply.status)]);
    } else if (row_of(made.verb).returns != '-') {
      out += " -> " + call.reply.result.json();
    }
    if (call.outlasted_lag) out += " after the lag";
    if (call.reply.called_ms != 0) out += " at " + Datum::of_number(call.reply.called_ms).json();
  }
  return out + "\n";
}

}  // namespace causalcheck::reference
