#include "checker/model/busy_register.h"

#include <algorithm>
#include <utility>

#include "checker/keys/history_builder.h"
#include "checker/keys/registers/real_time.h"
#include "checker/model/models.h"

namespace causalcheck::model {
namespace {

constexpr std::size_t kRegisterStepsMax = 1'000'000;

std::optional<keys::KeyedOperation> as_register_use(const ApiCall& call, const Contract& contract,
                                                    keys::HistoryBuilder& builder) {
  using keys::Action;
  const keys::KeyIndex key = builder.key("key");
  const Datum& result = call.reply.result;
  switch (call.invocation.verb) {
    case ApiVerb::kPut:
      return {{builder.text(call.invocation.arguments.at(1).json()), key, Action::kWrite}};
    case ApiVerb::kDelete:
      return {{keys::kNoValue, key, Action::kDelete}};
    case ApiVerb::kGet:
      return {{contract.is_absent(result) ? keys::kNoValue : builder.text(result.json()), key}};
    case ApiVerb::kHas:
      return {{keys::kNoValue, key, result.is_true() ? Action::kReadOther : Action::kRead}};
    default:
      return std::nullopt;
  }
}

}  // namespace

std::optional<Result> check_busy_register(const History& history, const Contract& contract,
                                          const std::vector<std::size_t>& calls) {
  if (contract.evicts || contract.capacity || contract.ttl_ms > 0) return std::nullopt;
  keys::HistoryBuilder builder;
  for (const std::size_t index : calls) {
    const ApiCall& call = history.api_calls[index];
    const auto use = as_register_use(call, contract, builder);
    if (!use || call.invocation.on.is_number() || !contract.is_atomic(call.invocation.verb)) {
      return std::nullopt;
    }
    const auto one = builder.begin(builder.session(index));
    builder.add(one, *use, {.line = static_cast<std::uint32_t>(index)});
    builder.time(one, call.start, call.reply.is_ok() ? end_of(call) : kNever);
    if (!call.reply.is_ok()) builder.end(one, Outcome::kInfo);
  }
  const keys::KeyedHistory keyed = std::move(builder).build();
  const keys::Judgement found = keys::judge_real_time(keyed, kRegisterStepsMax);
  const auto writes = [&](std::size_t i) {
    return row_of(history.api_calls[i].invocation.verb).writes;
  };
  if (!found.finding) {
    return Result{.is_undecided =
                      found.answer != keys::Answer::kHolds && !std::ranges::all_of(calls, writes)};
  }
  Failure failure{keyed.lines[found.finding->operations.front()]};
  for (const auto operation : found.finding->operations)
    failure.race.push_back(keyed.lines[operation]);
  std::ranges::sort(failure.race);
  return Result{std::move(failure)};
}

}  // namespace causalcheck::model
