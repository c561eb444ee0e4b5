#include "checker/judge/maelstrom/requests.h"

#include <algorithm>
#include <set>
#include <utility>

#include "checker/model/models.h"
#include "checker/model/replicas.h"

namespace causalcheck {
namespace {

/// Checks the successful calls from `first` on against a model without state. Their order cannot
/// matter, so the model gets them one at a time.
template <class Expected>
model::Result check_each_result(const History& history, std::size_t first,
                                const Expected& expected) {
  History serial{.api_calls = history.api_calls};
  for (std::size_t i = 0; i < serial.api_calls.size(); ++i) {
    ApiCall& call = serial.api_calls[i];
    call.start = 2 * i + 1;
    call.end = call.start + 1;
    if (i < first || !call.reply.is_ok()) call.reply.status = ApiReply::Status::kSkipped;
  }
  return model::check_own(serial, {}, [&](const model::OwnQuestion& asked) {
    return std::vector{model::OwnStep{asked.state, expected(history.api_calls[asked.call])}};
  });
}

/// Each final read has the sum of the acknowledged deltas, and of any of the unanswered ones.
model::Result check_final_sums(const History& history) {
  constexpr std::size_t kSumsMax = 100'000;
  double acknowledged = 0;
  std::set<double> extras{0};
  std::vector<std::size_t> adds;
  for (std::size_t i = 0; i < history.api_calls.size(); ++i) {
    const ApiCall& call = history.api_calls[i];
    if (!is_request(call, "add")) continue;
    adds.push_back(i);
    const double delta = call.invocation.arguments.at(0).number();
    if (call.reply.is_ok()) acknowledged += delta;
    if (!call.reply.is_unknown()) continue;
    for (const double extra : std::set(extras)) extras.insert(extra + delta);
    if (extras.size() > kSumsMax) return {.is_undecided = true};
  }
  const std::size_t settle = model::settle_in(history);
  model::Result result = check_each_result(history, settle, [&](const ApiCall& call) {
    const bool fits =
        !is_request(call, "read") || extras.contains(call.reply.result.number() - acknowledged);
    return fits ? call.reply.result : Datum::of_number(acknowledged);
  });
  for (const std::size_t add : adds) {
    if (result.checked > 0 && history.api_calls[add].reply.is_ok()) result.decide(add);
  }
  if (!result.failure) return result;
  result.failure->mismatch = {
      .detail =
          "the acknowledged deltas add up to " + Datum::of_number(acknowledged).json() +
          (extras.size() > 1 ? ", and the unanswered ones cannot explain the difference" : "")};
  adds.push_back(settle);
  result.failure->related = std::move(adds);
  return result;
}

}  // namespace

model::Failure failure_among(std::vector<std::size_t> calls, std::string detail,
                             const History& history) {
  const std::size_t last = std::ranges::max(calls, {}, [&](std::size_t call) {
    return history.api_calls[call].reply.is_ok() ? history.api_calls[call].end : 0;
  });
  return {.call = last, .mismatch = {.detail = std::move(detail)}, .related = std::move(calls)};
}

RequestResults check_requests(const History& history) {
  const MaelstromWorkload workload = *maelstrom_workload(offer_in(history));
  if (workload.transacts()) return check_txn_requests(history, workload);
  if (workload.is_counter()) return {{Guarantee::kConvergence, check_final_sums(history)}};
  if (workload.kind == MaelstromWorkload::Kind::kKafka) return check_log_requests(history);
  if (workload.kind == MaelstromWorkload::Kind::kUniqueIds) return check_id_requests(history);
  const auto echoed = [](const ApiCall& call) { return call.invocation.arguments.at(0); };
  return {{Guarantee::kModel, check_each_result(history, 0, echoed)}};
}

}  // namespace causalcheck
