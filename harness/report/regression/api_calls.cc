#include "harness/report/regression/api_calls.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "checker/byte_keys.h"
#include "checker/error_facts.h"
#include "checker/judge/failure_cause.h"
#include "checker/model/replicas.h"
#include "harness/store/reports_crashes.h"
#include "harness/support/secrets.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/offer.h"
#include "harness/workload/table/store_access.h"

namespace causalcheck {
namespace {

constexpr std::size_t kDirectCallsMax = 60;

std::string_view obstacle_in(const ApiCall& call, const TableOffer& offer) {
  const ApiVerb verb = call.invocation.verb;
  if (verb == ApiVerb::kWait) return "the clock that CausalCheck moves";
  if (verb == ApiVerb::kReconnect)
    return offer.takes_tokens == true ? "session tokens" : "new connections";
  if (call.invocation.closes_while_busy()) return "a close beside other calls";
  if (offer.contract.has_stable_results && is_defect(call.reply))
    return "a check of earlier results";
  if (call.was_repeated) return "a read that waits for a write";
  if (gets_notifications(verb)) return "a check of notifications";
  if (call.invocation.uses_results() || verb == ApiVerb::kGenerate)
    return "the results of earlier calls";
  if (row_of(verb).is_on_log()) return "an account of every record";
  if (verb == ApiVerb::kDrain || (verb == ApiVerb::kDequeue && offer.has_acks)) {
    return "an account of every message";
  }
  return {};
}

std::string_view obstacle_to_direct_test(const ShrinkResult& shrunk, const ServedStore& store) {
  const History& history = shrunk.history.history;
  if (!std::ranges::all_of(history.faults, &FaultWindow::is_failure) || shrunk.plan.long_fault)
    return "injected faults";
  if (!history.faults.empty() && !is_fatal_crash(history))
    return "a process of its own, whose end and output are watched";
  if (shrunk.plan.script.empty()) return "its schedule";
  if (calls_in_bursts(shrunk.plan.script) > 0)
    return "calls in tight loops, and a check of them all";
  const bool has_secret = std::ranges::any_of(
      store.arguments, [](const std::string& word) { return scrub_secrets(word) != word; });
  if (store.given.empty() || has_secret || mask_secrets(shrunk.plan.backend).contains("${")) {
    return "the schedule, the folder or the settings that CausalCheck gives the adapter";
  }
  if (!keeps_only_latest(history.declared) || history.nodes.size() > 1 ||
      std::ranges::any_of(history.operations, [](const auto& o) { return o.slot != kNoSlot; })) {
    return "a check of positions or of several nodes";
  }
  return shrunk.plan.script.size() > kDirectCallsMax ? "many calls in their recorded order" : "";
}

/// A bare verb stands for the store's first way of it.
TestCall with_way(const ApiCall& call, const std::vector<Invocation>& methods) {
  Invocation made = call.invocation;
  const auto first = std::ranges::find(methods, made.verb, &Invocation::verb);
  if (made.way.empty() && !made.on.is_number() && first != methods.end()) made.way = first->way;
  return {std::move(made), client_label(call.client)};
}

/// The calls up to the one at `failed`, and those that overlap it. Errors: as of `direct_test_of`.
Attempt<std::vector<TestStage>> stages_up_to(std::size_t failed, const History& history,
                                             const ServedStore& store) {
  const std::vector<ApiCall>& calls = history.api_calls;
  const TableOffer offer = offer_in(history);
  const std::vector<Invocation> methods = methods_in(offer);
  std::vector<TestStage> stages;
  Position open_until = 0;
  Position first_end = 0;
  for (std::size_t i = 1; i < calls.size() && (i <= failed || calls[i].start < open_until); ++i) {
    const ApiCall& call = calls[i];
    if (call.reply.status == ApiReply::Status::kSkipped) continue;
    if (!call.reply.is_ok() && i != failed) return Refusal::because("calls that fail");
    if (const auto why = obstacle_in(call, offer); !why.empty())
      return Refusal::because(std::string(why));
    const bool races = call.start <= open_until;
    first_end = races ? std::min(first_end, call.end) : call.end;
    // A Python connection may belong to its thread.
    if (first_end < call.start || (races && store.connects && store.language == "python")) {
      return Refusal::because("calls that overlap in their recorded order");
    }
    if (!races) stages.emplace_back();
    open_until = std::max(open_until, call.end);
    stages.back().push_back(with_way(call, methods));
  }
  return stages;
}

/// What the call at `place`, which threw, had to return. The model says so for a wrong result.
std::optional<model::RightResult> right_for_error(History history, std::size_t place) {
  ApiCall& call = history.api_calls[place];
  const ApiResult returns = row_of(call.invocation.verb).result();
  if (returns != ApiResult::kValue && returns != ApiResult::kBoolean) return std::nullopt;
  for (const Datum& wrong :
       {Datum::of_number(-0.25), Datum::of_boolean(true), Datum::of_boolean(false)}) {
    call.reply.status = ApiReply::Status::kOk;
    call.reply.result = wrong;
    const std::optional<model::Failure> failure = model::check_calls(history).failure;
    if (failure && failure->call == place && failure->mismatch.right)
      return failure->mismatch.right;
  }
  return std::nullopt;
}

/// The keys of the calls, by namespace. A namespace may have none.
std::map<Datum, std::set<Datum>> keys_in(const ApiTest& test, const TableOffer& offer) {
  std::map<Datum, std::set<Datum>> all{{Datum(), {}}};
  for (const TestStage& stage : test.stages) {
    for (const TestCall& call : stage) {
      std::set<Datum>& keys = all[call.invocation.on.is_text() ? call.invocation.on : Datum()];
      if (!row_of(call.invocation.verb).writes) continue;
      static_cast<void>(with_all_keys(
          call.invocation, offer, [&keys](const Datum& key) { return *keys.insert(key).first; }));
    }
  }
  return all;
}

void add_call_in(const Datum& space, std::optional<Invocation> call, std::vector<TestCall>& calls) {
  if (!call) return;
  call->on = space;
  calls.push_back({*std::move(call)});
}

void add_probes(const StoreAccess& access, ApiTest& test) {
  std::optional<Invocation> whole = access.listing();
  if (!whole) whole = access.call_of(ApiVerb::kSize);
  for (const auto& [space, keys] : keys_in(test, access.offer)) {
    add_call_in(space, whole, test.probes);
    if (whole || !access.is_owned) continue;
    for (const Datum& key : keys)
      add_call_in(space, access.call_of(ApiVerb::kGet, {key}), test.probes);
  }
  if (access.is_owned) add_call_in({}, access.call_of(ApiVerb::kLength), test.probes);
}

/// `result` of `verb` with its keys marked.
Datum with_marked_keys(ApiVerb verb, const Datum& result) {
  const auto of_row = [](const Datum& row) {
    return row.is_list() ? Datum::of_list({marked_key(row.at(0)), row.at(1)}) : marked_key(row);
  };
  if (moves_cursor(verb) && !result.is_null()) return of_row(result);
  if (!lists_rows(verb)) return result;
  std::vector<Datum> rows = result.items();
  std::ranges::transform(rows, rows.begin(), of_row);
  return Datum::of_list(std::move(rows));
}

/// Keeps `test` to prefixed keys, as StoreGuard has kept the run. False if that takes the guard.
bool keep_to_prefix(const StoreAccess& access, ApiTest& test) {
  bool sees_other_keys = false;
  for (TestStage& stage : test.stages) {
    for (TestCall& call : stage) {
      const ApiVerb verb = call.invocation.verb;
      if (verb == ApiVerb::kTransact && test.contract.steps.lists("scan")) return false;
      sees_other_keys = sees_other_keys || row_of(verb).reach == ApiReach::kStore ||
                        verb == ApiVerb::kScan || verb == ApiVerb::kCount;
      call.invocation = with_all_keys(call.invocation, access.offer, marked_key);
    }
  }
  if (std::optional<model::RightResult>& right = test.stages.back().back().right) {
    const ApiVerb last = test.stages.back().back().invocation.verb;
    // Any text in the result of an operation may be a key.
    if (last == ApiVerb::kOperation && right->value.kind() >= Datum::Kind::kText) return false;
    right->value = with_marked_keys(last, right->value);
  }
  for (const auto& [space, keys] : keys_in(test, access.offer)) {
    for (const Datum& key : keys) add_call_in(space, access.removal_of(key), test.removals);
  }
  if (sees_other_keys) add_probes(access, test);
  return !sees_other_keys || access.is_alone;
}

/// In Python, all keys of a table with byte keys are bytes.
void encode_keys(const TableOffer& offer, ApiTest& test) {
  const auto encoded = [](const Datum& key) {
    const bool is_bytes = has_raw_bytes(key.text()) || has_raw_bytes(key["$key"].text());
    return is_bytes ? key : Datum::of_object({{"$encoded", key}});
  };
  const auto encode = [&](std::vector<TestCall>& calls) {
    for (TestCall& call : calls) call.invocation = with_all_keys(call.invocation, offer, encoded);
  };
  std::ranges::for_each(test.stages, encode);
  encode(test.probes);
  encode(test.removals);
}

/// Makes `test` as careful with the store as its run was. False if a direct test cannot be.
bool protect_store(const TableOffer& offer, ApiTest& test) {
  const StoreAccess access = StoreAccess::recorded_in(offer);
  if (!access.is_owned) return keep_to_prefix(access, test);
  test.needs_declaration = !offer.is_in_folder;
  add_probes(access, test);
  return true;
}

}  // namespace

Datum marked_key(const Datum& key) { return Datum::of_object({{"$key", key}}); }

bool is_fatal_crash(const History& history) {
  const FaultWindow* const failure = failure_in(history);
  if (failure == nullptr || failure->kind != to_string(StoreFailure::Kind::kCrash)) return false;
  // An exit with code 0 would pass for success, and the other sanitizers report and go on.
  const auto says = [failure](const char* text) { return failure->detail.contains(text); };
  return says(kSanitizerMark) ? says("AddressSanitizer") : !says("exit code 0");
}

bool has_result(const Invocation& call) {
  const ApiResult returns = row_of(call.verb).result();
  return returns != ApiResult::kNothing && returns != ApiResult::kHandle;
}

Attempt<ApiTest> direct_test_of(const ShrinkResult& shrunk, const ServedStore& store) {
  const auto needs = [](std::string_view what) { return Refusal::because(std::string(what)); };
  if (const auto why = obstacle_to_direct_test(shrunk, store); !why.empty()) return needs(why);
  const std::vector<ApiCall>& calls = shrunk.history.history.api_calls;
  if (calls.empty()) return plain_test_of(shrunk, store);
  const TableOffer offer = offer_in(shrunk.history.history);
  if (offer.network) return needs("its simulated network");
  const std::optional<model::Failure> failure =
      model::failure_or_error(shrunk.report, shrunk.history.history);
  if (!failure) return needs("calls that fail");
  const bool settles = model::settle_in(shrunk.history.history) < calls.size();
  if (!failure->chain.empty() || !failure->related.empty() || settles) {
    return needs("a check of what each client has seen");
  }
  if (std::ranges::any_of(calls, &Invocation::reopens_in_new_process, &ApiCall::invocation))
    return needs("a new process");
  if (offer.has_revisions) return needs("the revisions of its values");
  if (calls[failure->call].reply.status == ApiReply::Status::kFailed &&
      !is_fatal_crash(shrunk.history.history))
    return needs("the adapter's own process");
  if (offer.connects && !store.connects) return needs("a process for each client");
  const auto is_timed = [](const ScriptEntry& entry) { return entry.delays != CallDelays{}; };
  if (std::ranges::any_of(shrunk.plan.script, is_timed)) return needs("calls that are held back");

  Attempt<std::vector<TestStage>> stages =
      stages_up_to(failure->call, shrunk.history.history, store);
  if (!stages) return stages.error();
  ApiTest test{.stages = *std::move(stages), .contract = offer.contract};
  std::optional<model::RightResult>& right = test.stages.back().back().right;
  // After a race, what is right depends on how the race went.
  const bool races = std::ranges::any_of(test.stages, [](const auto& s) { return s.size() > 1; });
  const ApiCall& failed = calls[failure->call];
  if (!races) {
    right = failed.reply.is_ok() ? failure->mismatch.right
                                 : right_for_error(shrunk.history.history, failure->call);
  }
  // To rule out only the recorded results would pass every other wrong one.
  if (!right && (failed.reply.is_ok() || (!races && has_result(failed.invocation)))) {
    return needs("the model of the store's API");
  }
  if (!protect_store(offer, test)) return needs("a check that leaves out the keys of others");
  if (store.language == "python" && offer.contract.has_byte_keys()) encode_keys(offer, test);
  return test;
}

}  // namespace causalcheck
