#include "harness/store/key_value/transaction_steps.h"

#include <fmt/format.h>

#include <utility>

namespace causalcheck {
namespace {

Result<StepAnswer> run_step(KeyValues& store, const KeyStep& step, Runtime& runtime,
                            Time deadline) {
  StepAnswer answer;
  if (step.does == KeyStep::Does::kGet) {
    Result<std::optional<Entry>> found = store.get(step.key, runtime, deadline);
    if (found.has_error()) return std::move(found).error();
    answer.entry = *std::move(found);
    return answer;
  }
  const Result<Ack> done = step.does == KeyStep::Does::kPut
                               ? store.put(step.key, step.value, runtime, deadline)
                               : store.remove(step.key, runtime, deadline);
  if (done.has_error()) return done.error();
  answer.ack = *done;
  return answer;
}

}  // namespace

GuaranteeSet offered_by(TransactionSteps steps, GuaranteeSet offers) {
  if (steps == TransactionSteps::kWhole) return offers;
  for (const Guarantee id : all_guarantees()) {
    if (is_of_transactions(id)) offers.erase(id);
  }
  return offers;
}

Result<void> refuse_steps_of_a_log(const BackendUrl& url) {
  const auto keeps = url.settings.find(std::string(kKeepsSetting.name));
  const bool is_log = keeps == url.settings.end() || keeps->second != "latest";
  if (!is_log || !url.settings.contains(std::string(kTransactionsSetting.name))) return {};
  return Error(
      ErrorCode::kRejected,
      fmt::format("{}: transactions= is for keys, and a log has none; add keeps=latest", url.name));
}

Result<std::vector<StepAnswer>> run_apart(KeyValues& store, const std::vector<KeyStep>& steps,
                                          Runtime& runtime, Time deadline) {
  std::vector<StepAnswer> answers;
  bool wrote = false;
  for (const KeyStep& step : steps) {
    if (!answers.empty()) runtime.yield();
    Result<StepAnswer> answer = run_step(store, step, runtime, deadline);
    if (answer.has_error()) {
      const Error& why = answer.error();
      if (!wrote || outcome_of(why.code) != Outcome::kFail) return why;
      return Error(ErrorCode::kConnectionLost,
                   fmt::format("after {} of {} steps: {}", answers.size(), steps.size(), why.text));
    }
    wrote = wrote || step.does != KeyStep::Does::kGet;
    answers.push_back(*std::move(answer));
  }
  return answers;
}

}  // namespace causalcheck
