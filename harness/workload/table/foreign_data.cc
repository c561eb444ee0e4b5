#include "harness/workload/table/foreign_data.h"

#include <algorithm>
#include <utility>

#include "harness/support/text/hex_hash.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/pools.h"

namespace causalcheck {
namespace {

constexpr double kForeignRowsListedMax = 2000;
constexpr std::size_t kCallsSentAtOnce = 1024;

bool is_no_value(const Datum& result) { return result.is_null() || result["$"] == "undefined"; }

/// How many rows or messages the reply to a call of `look_for_data` shows.
double rows_shown(const ApiCall& call) {
  const Datum& result = call.reply.result;
  if (!call.reply.is_ok()) return 0;
  if (call.invocation.verb == ApiVerb::kGet) return is_no_value(result) ? 0 : 1;
  return result.is_list() ? static_cast<double>(result.items().size()) : result.number();
}

bool may_show_probe_key(const ApiCall& call) {
  const ApiVerb verb = call.invocation.verb;
  if (rows_shown(call) != 1 || verb == ApiVerb::kGet || row_of(verb).is_of_queue_or_log())
    return false;
  const Datum& row = call.reply.result.at(0);
  return !lists_rows(verb) || (row.is_list() ? row.at(0) : row).text().starts_with("causalcheck");
}

// The probes of libraries and marks have the first word in their keys, and those of clusters the
// second.
bool exceeds_all_probes(const ApiCall& call) {
  const auto is_of_others = [](const Datum& row) {
    const Datum& key = row.is_list() ? row.at(0) : row;
    return !key.text().contains("causalcheck") && !key.text().contains("probe-") &&
           key.number() < kProbeNumber;
  };
  const ApiVerb verb = call.invocation.verb;
  return row_of(verb).is_of_queue_or_log() ||
         (lists_rows(verb) && std::ranges::any_of(call.reply.result.items(), is_of_others));
}

/// The keys to try for a mark. Jobs may probe one store at the same time, so each mark has its own.
std::vector<Datum> keys_for_mark(const ContractTerms& contract, const std::string& name) {
  constexpr std::size_t kDigits = 6;
  const std::string hash = hex_hash(name), digits = hash.substr(0, kDigits);
  if (contract.has_number_keys)
    return {Datum::of_number(kProbeNumber + 1 + std::stoi(digits, nullptr, 16))};
  return {"causalcheck" + hash, "cc" + digits};  // the second is for a store of short keys
}

/// Puts the first of `keys` that has no value and that the store takes. Returns it, or null.
Result<Datum> put_first_free(const std::vector<Datum>& keys, const StoreAccess& store,
                             const SendCalls& send) {
  for (const Datum& key : keys) {
    const auto get = store.call_of(ApiVerb::kGet, {key});
    const auto put =
        store.call_of(ApiVerb::kPut, {key, plain_value(store.offer.contract.values, 1)});
    if (!get || !put) break;
    Result<std::vector<ApiCall>> made = send_all({*get}, send);
    if (made.has_error()) return made.error();
    if (rows_shown(made->front()) > 0) continue;
    if (made = send_all({*put}, send); made.has_error()) return made.error();
    if (made->front().reply.is_ok()) return key;
  }
  return Datum();
}

std::vector<Invocation> counting_calls(const StoreAccess& store, const std::vector<Datum>& keys) {
  std::vector<Invocation> calls;
  for (const auto& call : {store.call_of(ApiVerb::kSize), store.call_of(ApiVerb::kLength),
                           store.call_of(ApiVerb::kCount, {Datum::of_object({})})}) {
    if (call) calls.push_back(*call);
  }
  for (const Datum& topic : keys) {
    if (const auto read = store.call_of(ApiVerb::kRead, {topic})) calls.push_back(*read);
  }
  return calls;
}

std::vector<Invocation> reading_calls(const StoreAccess& store, const std::vector<Datum>& keys) {
  if (std::optional<Invocation> listing = store.listing()) {
    const Datum& ranges = store.offer.contract.ranges;
    if (listing->verb == ApiVerb::kScan && (ranges.is_null() || ranges.lists("limit"))) {
      const Datum limit = Datum::of_number(kForeignRowsListedMax + 1);
      listing->arguments = Datum::of_list({Datum::of_object({{"limit", limit}})});
    }
    return {*listing};
  }
  if (const auto values = store.call_of(ApiVerb::kValues)) return {*values};
  std::vector<Invocation> calls;
  for (const Datum& key : keys) {
    if (const auto get = store.call_of(ApiVerb::kGet, {key})) calls.push_back(*get);
  }
  return calls;
}

Result<void> look_into(const Datum& space, const StoreAccess& store, const std::vector<Datum>& keys,
                       const SendCalls& send, ForeignData& found) {
  bool has_keys = false;
  for (std::vector<Invocation> stage : {counting_calls(store, keys), reading_calls(store, keys)}) {
    if (found.is_large) break;
    for (Invocation& call : stage) call.on = space;
    const Result<std::vector<ApiCall>> made = send_all(stage, send);
    if (made.has_error()) return made.error();
    for (const ApiCall& call : *made) {
      const ApiVerbRow& row = row_of(call.invocation.verb);
      if (row.lists() && row.result() == ApiResult::kList && call.reply.is_ok()) has_keys = false;
      if (call.reply.is_ok() && row.reach != ApiReach::kKey && !row.is_on_log()) {
        (row.reach == ApiReach::kQueue ? found.covers_queue : found.covers_keys) = true;
      }
      if (rows_shown(call) <= 0) continue;
      found.exceeds_probe_key = found.exceeds_probe_key || !may_show_probe_key(call);
      found.exceeds_all_probes = found.exceeds_all_probes || exceeds_all_probes(call);
      has_keys = has_keys || !row.is_of_queue_or_log();
      found.is_large = found.is_large || rows_shown(call) > kForeignRowsListedMax;
      found.sign = std::string(row.name) + " shows data in a new store";
    }
  }
  found.is_certain = found.is_certain || has_keys;
  return {};
}

// A row that has the prefix in a wrong place is the run's own, and the model will reject it.
bool is_foreign_row(const Datum& row, const std::string& prefix) {
  const Datum& key = row.is_list() ? row.at(0) : row;
  return !key.text().starts_with(prefix) && !is_no_value(row) && !row.json().contains(prefix);
}

Datum own_rows(const Datum& rows, const std::string& prefix) {
  const auto is_foreign = [&prefix](const Datum& row) { return is_foreign_row(row, prefix); };
  if (std::ranges::none_of(rows.items(), is_foreign)) return rows;
  std::vector<Datum> own = rows.items();
  std::erase_if(own, is_foreign);
  return Datum::of_list(std::move(own));
}

// No watch covers a foreign key, so such an event is the store's fault. Only its content is hidden.
Datum with_hidden_events(const Datum& result, const std::string& prefix) {
  std::vector<Datum> events = result["events"].items();
  if (events.empty()) return result;
  for (Datum& event : events) {
    if (!is_foreign_row(event["key"], prefix)) continue;
    event = event.with("key", "(a key of others)").with("value", "(hidden)").with("read", {});
  }
  return result.with("events", Datum::of_list(std::move(events)));
}

Datum own_part(const Invocation& call, const Datum& result, const std::string& prefix) {
  if (lists_rows(call.verb)) return own_rows(result, prefix);
  if (moves_cursor(call.verb)) return is_foreign_row(result, prefix) ? Datum() : result;
  if (returns_notifications(call.verb)) return with_hidden_events(result, prefix);
  if (call.verb != ApiVerb::kTransact || !result.is_list()) return result;
  std::vector<Datum> steps = result.items();
  for (std::size_t i = 0; i < steps.size(); ++i) {
    if (call.arguments.at(0).at(i)["op"] == "scan") steps[i] = own_rows(steps[i], prefix);
  }
  return Datum::of_list(std::move(steps));
}

}  // namespace

Result<std::vector<ApiCall>> send_all(const std::vector<Invocation>& invocations,
                                      const SendCalls& send, std::uint32_t client) {
  std::vector<ApiCall> calls;
  calls.reserve(invocations.size());
  for (const Invocation& one : invocations) {
    calls.push_back({one, {}, client, 2 * calls.size() + 1, 2 * calls.size() + 2});
  }
  for (std::span<ApiCall> rest(calls); !rest.empty();) {
    const Result<std::size_t> made = send(rest.first(std::min(rest.size(), kCallsSentAtOnce)));
    if (made.has_error()) return made.error();
    for (const ApiCall& call : rest.first(*made)) {
      if (call.reply.status != ApiReply::Status::kFailed) continue;
      return Error(ErrorCode::kRejected, call.reply.result.text());
    }
    rest = rest.subspan(*made);
  }
  return calls;
}

std::vector<Datum> spaces_of_runs(const TableOffer& offer) {
  if (!offer.has_namespaces || offer.is_in_folder) return {Datum()};
  return {Datum(), "a", "ab", "b"};
}

Result<ForeignData> look_for_data(const StoreAccess& store, const std::vector<Datum>& spaces,
                                  const std::vector<Datum>& keys, const SendCalls& send) {
  ForeignData found;
  for (const Datum& space : spaces) {
    const Result<void> looked = look_into(space, store, keys, send, found);
    if (looked.has_value()) continue;
    if (found.sign.empty()) return looked.error();
    found.is_certain = found.is_large = found.exceeds_probe_key = true;
  }
  return found;
}

Result<Datum> leave_mark(const std::string& name, const StoreAccess& store, const SendCalls& send) {
  return put_first_free(keys_for_mark(store.offer.contract, name), store, send);
}

Result<PrefixRoom> find_prefix_room(const std::string& long_prefix, const std::string& short_prefix,
                                    const StoreAccess& store, const SendCalls& send) {
  constexpr std::size_t kUsualKeyBytes = 16;
  const Datum with_short(short_prefix + 'k'), tiny(short_prefix.substr(0, 2));
  const Result<Datum> taken = put_first_free(
      {long_prefix + std::string(kUsualKeyBytes, 'k'), with_short, tiny}, store, send);
  if (taken.has_error()) return taken.error();
  // The runs make the same call, and report its errors.
  if (const auto removal = taken->is_null() ? std::nullopt : store.removal_of(*taken))
    static_cast<void>(send_all({*removal}, send));
  return *taken == with_short ? PrefixRoom::kShort
         : *taken == tiny     ? PrefixRoom::kNone
                              : PrefixRoom::kLong;
}

Result<bool> take_mark(const Datum& mark, const StoreAccess& store, const SendCalls& send) {
  const std::optional<Invocation> get = store.call_of(ApiVerb::kGet, {mark});
  if (!get) return false;
  const Result<std::vector<ApiCall>> made = send_all({*get}, send);
  if (made.has_error()) return made.error();
  const ApiCall& read = made->front();
  if (!read.reply.is_ok()) return Error(ErrorCode::kRejected, read.reply.result.text());
  if (read.reply.result != plain_value(store.offer.contract.values, 1)) return false;
  // The runs make the same call, and report its errors.
  if (const auto removal = store.removal_of(mark)) static_cast<void>(send_all({*removal}, send));
  return true;
}

bool drop_foreign_rows(ApiCall& call, const std::string& prefix) {
  if (!call.reply.is_ok()) return false;
  const Invocation& made = call.invocation;
  Datum own = own_part(made, call.reply.result, prefix);
  if (own == call.reply.result) return false;
  call.reply.result = std::move(own);
  const bool has_limit = made.verb == ApiVerb::kScan && !made.arguments.at(0)["limit"].is_null();
  if (has_limit || moves_cursor(made.verb)) call.reply = {ApiReply::Status::kSkipped};
  return true;
}

}  // namespace causalcheck
