#include "harness/run/kept_connections.h"

#include <algorithm>

#include "checker/call_failure.h"
#include "checker/error_facts.h"
#include "checker/model/error_class.h"

namespace causalcheck {

bool may_keep_connection(const Error& error, bool is_simulated) {
  if (!error.facts || error.facts->kind != ErrorFacts::Kind::kError ||
      error.fatal != FatalEnd::kNone) {
    return false;
  }
  return is_simulated || (model::class_of_error(*error.facts) == model::ErrorClass::kEnvironment &&
                          !model::is_timeout(*error.facts, error.text));
}

bool has_failed(const Result<Reply>& reply) {
  return reply.has_error() || (reply->invoked != nullptr && !reply->invoked->is_ok() &&
                               reply->invoked->status != ApiReply::Status::kSkipped);
}

bool may_need_new_connections(const History& history, const RunResult& result) {
  if (!result.failure && result.report.verdict != Verdict::kBreaks && !result.report.cut_off)
    return false;
  const std::vector<ApiCall>& calls = history.api_calls;
  const std::optional<Violation>& wrong = result.report[Guarantee::kModel].violation;
  if (wrong && wrong->failure && calls[wrong->failure->call].reply.is_ok()) return false;
  return std::any_of(std::ranges::find(calls, true, &ApiCall::kept_connection), calls.end(),
                     [](const ApiCall& call) {
                       return is_defect(call.reply) || call.reply.fatal != FatalEnd::kNone;
                     });
}

}  // namespace causalcheck
