#include "harness/workload/table/foreign_data.h"

#include <algorithm>
#include <utility>

#include "harness/workload/table/arguments.h"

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
  if (rows_shown(call) != 1 || verb == ApiVerb::kGet || verb == ApiVerb::kLength) return false;
  const Datum& row = call.reply.result.at(0);
  return !lists_rows(verb) || (row.is_list() ? row.at(0) : row).text().starts_with("causalcheck");
}

std::vector<Invocation> counting_calls(const StoreAccess& store) {
  std::vector<Invocation> calls;
  for (const auto& call : {store.call_of(ApiVerb::kSize), store.call_of(ApiVerb::kLength),
                           store.call_of(ApiVerb::kCount, {Datum::of_object({})})}) {
    if (call) calls.push_back(*call);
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
  for (std::vector<Invocation> stage : {counting_calls(store), reading_calls(store, keys)}) {
    if (found.is_large) break;
    for (Invocation& call : stage) call.on = space;
    const Result<std::vector<ApiCall>> made = send_all(stage, send);
    if (made.has_error()) return made.error();
    for (const ApiCall& call : *made) {
      const ApiVerbRow& row = row_of(call.invocation.verb);
      if (row.result() == ApiResult::kList && call.reply.is_ok()) has_keys = false;
      if (call.reply.is_ok() && row.reach != ApiReach::kKey) {
        (row.reach == ApiReach::kQueue ? found.covers_queue : found.covers_keys) = true;
      }
      if (rows_shown(call) <= 0) continue;
      found.exceeds_probe_key = found.exceeds_probe_key || !may_show_probe_key(call);
      has_keys = has_keys || row.reach != ApiReach::kQueue;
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
  return !key.text().starts_with(prefix) && !is_no_value(row) &&
         row.json().find(prefix) == std::string::npos;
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
