// Transactions: an operation for each step, which share a number and an outcome.
#include <algorithm>
#include <utility>

#include "harness/run/record/recorder.h"

namespace causalcheck {

bool TransactionCall::writes() const {
  return std::any_of(steps.begin(), steps.end(), [](const Step& step) { return step.writes; });
}

TransactionCall Recorder::begin_transaction(ClientId client,
                                            std::vector<TransactionCall::Step> steps) {
  const auto lock = guard();
  const std::uint32_t number = ++transactions_;
  TransactionCall made{static_cast<OperationIndex>(history_.operations.size()), std::move(steps)};
  for (TransactionCall::Step& step : made.steps) {
    if (step.writes) {
      const OperationIndex index = write(client, step.topic, step.is_delete, {}, number);
      step.payload = payloads_[history_.operations[index].message];
    } else {
      Operation read = read_of(client, step.topic, next_++);
      read.transaction = number;
      call(read);
    }
  }
  return made;
}

std::vector<Observed> Recorder::complete_transaction(
    const TransactionCall& made, const Result<std::vector<StepAnswer>>& answer) {
  const auto lock = guard();
  const Error error = answer.error();
  const Error* const failed = answer.has_error() ? &error : nullptr;
  std::vector<Observed> all(made.steps.size());
  for (std::size_t i = 0; i < made.steps.size(); ++i) {
    const auto index = static_cast<OperationIndex>(made.first + i);
    const StepAnswer* const step = failed == nullptr ? &(*answer)[i] : nullptr;
    if (made.steps[i].writes) {
      written(index, failed, step == nullptr ? nullptr : &step->ack);
    } else {
      all[i] = answered(index, failed, step != nullptr && step->entry ? &*step->entry : nullptr);
    }
  }
  collect_holds();
  return all;
}

}  // namespace causalcheck
