#include "harness/campaign/regression/api_calls.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "harness/api/offer.h"
#include "harness/campaign/regression/direct_calls.h"

namespace causalcheck {
namespace {

std::string_view obstacle_in(const ApiCall& call, const Datum& offer) {
  const ApiVerb verb = call.invocation.verb;
  if (verb == ApiVerb::kWait) return "the clock that CausalCheck moves";
  if (opens_watch(verb)) return "a check of notifications";
  if (verb == ApiVerb::kDrain || (verb == ApiVerb::kDequeue && offer["acks"].is_true())) {
    return "an account of every message";
  }
  return {};
}

std::string_view obstacle_in(const std::vector<ApiCall>& stage, const ApiTest& test,
                             const ServedStore& store) {
  for (const ApiCall& call : stage) {
    // A Python connection may belong to its thread.
    if (call.end < stage.back().start ||
        (stage.size() > 1 && store.connects && store.language == "python")) {
      return "calls that overlap in their recorded order";
    }
    const Datum& result = call.reply.result;
    const bool has_literal =
        call.invocation.verb != ApiVerb::kTransact &&
        (result["$"] == "undefined" || result.json().find(R"({"$":)") == std::string::npos);
    if (test.forbids_results && !has_literal) return "the model of the store's API";
  }
  return {};
}

/// A bare verb stands for the store's first way of it.
ApiCall with_way(ApiCall call, const std::vector<Invocation>& methods) {
  Invocation& made = call.invocation;
  const auto first = std::ranges::find(methods, made.verb, &Invocation::verb);
  if (made.way.empty() && !made.on.is_number() && first != methods.end()) made.way = first->way;
  return call;
}

}  // namespace

bool has_result(const ApiCall& call) {
  const char returns = row_of(call.invocation.verb).returns;
  return returns != '-' && returns != 'h';
}

Attempt<ApiTest> direct_api_calls(const ShrinkResult& shrunk, const ServedStore& store) {
  const auto needs = [](std::string_view what) { return Refusal::because(std::string(what)); };
  if (const auto why = obstacle_to_direct_test(shrunk, store); !why.empty()) return needs(why);
  const std::vector<ApiCall>& calls = shrunk.history.history.api_calls;
  const Datum& offer = calls.front().reply.result;
  const std::optional<model::Failure> failure = model::failure_or_error(shrunk.history.history);
  if (!failure) return needs("calls that fail");
  if (calls[failure->call].reply.status == ApiReply::Status::kFailed &&
      !is_fatal_crash(shrunk.history.history))
    return needs("the adapter's own process");
  if (!offer["owned"].is_true()) return needs("the prefix that keeps a run's keys from yours");
  if (offer["connects"].is_true() && !store.connects) return needs("a process for each client");
  const auto is_timed = [](const ScriptEntry& entry) { return entry.delays != CallDelays{}; };
  if (std::ranges::any_of(shrunk.plan.script, is_timed)) return needs("calls that are held back");

  ApiTest test{.contract = offer["contract"]};
  const std::vector<Invocation> methods = methods_in(offer);
  Position open_until = 0;
  for (std::size_t i = 1; i < calls.size() && (i <= failure->call || calls[i].start < open_until);
       ++i) {
    const ApiCall& call = calls[i];
    if (call.reply.status == ApiReply::Status::kSkipped) continue;
    if (!call.reply.is_ok() && i != failure->call) return needs("calls that fail");
    if (const auto why = obstacle_in(call, offer); !why.empty()) return needs(why);
    if (call.start > open_until) test.stages.emplace_back();
    open_until = std::max(open_until, call.end);
    test.stages.back().push_back(with_way(call, methods));
  }
  // After a race, what is right depends on how the race went.
  const bool races = std::ranges::any_of(test.stages, [](const auto& s) { return s.size() > 1; });
  if (!races) test.right = failure->mismatch.right;
  test.forbids_results = !test.right && calls[failure->call].reply.is_ok();
  for (const std::vector<ApiCall>& stage : test.stages) {
    if (const auto why = obstacle_in(stage, test, store); !why.empty()) return needs(why);
  }
  return test;
}

}  // namespace causalcheck
