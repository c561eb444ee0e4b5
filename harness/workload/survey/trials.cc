#include "harness/workload/survey/trials.h"

#include <fmt/format.h>

#include <algorithm>

#include "checker/explain/model_counterexample.h"
#include "checker/model/model.h"
#include "checker/visible.h"
#include "harness/report/broken_guarantee.h"
#include "harness/workload/survey/legal_variation.h"

namespace causalcheck {

TrialScript::TrialScript(const ApiMenu& menu, Plan empty, Trials& trials)
    : menu_(menu), trials_(trials), plan_(std::move(empty)) {
  plan_.store = menu.contract.is_owned ? StoreNeed::kDisposable : StoreNeed::kAny;
}

void TrialScript::begin() { plan_.script.clear(); }

std::size_t TrialScript::add(const Invocation& method, std::vector<Datum> arguments) {
  plan_.script.push_back({.verb = Verb::kInvoke, .invocation = method});
  plan_.script.back().invocation.arguments = Datum::of_list(std::move(arguments));
  return plan_.script.size() - 1;
}

const History* TrialScript::run(Length length) {
  if (plan_.script.empty()) return nullptr;
  if (menu_.offer.network) {
    plan_.script.front().timing.after_ms = 2 * menu_.network.start_ms;
    for (ScriptEntry& entry : plan_.script) {
      if (entry.is_call() && !entry.timing.wait_ms)
        entry.timing.wait_ms = menu_.network.patience_ms();
    }
  }
  // Only a plan without choices counts as drawn, and may end early on a slow store.
  plan_.choices.emplace();
  if (length == Length::kShort) plan_.choices.reset();
  trials_.may_stop = length != Length::kWhole;
  const History* const history = trials_.run(plan_);
  trials_.may_stop = false;
  return history == nullptr || history->api_calls.empty() ? nullptr : history;
}

std::optional<TrialFinding> TrialScript::finding_in(const History& history,
                                                    const Report& report) const {
  const Violation* const broken = first_broken(report);
  const std::optional<model::Failure> wrong = model::failure_or_error(report, history);
  if (broken == nullptr && !wrong) return std::nullopt;
  Plan plan = plan_;
  plan.choices.emplace();
  if (wrong) plan.script.resize(std::min(wrong->call, plan.script.size()));
  return TrialFinding{broken != nullptr ? describe_broken(*broken, history).sentence
                                        : failed_call_text(history.api_calls[wrong->call]),
                      std::move(plan)};
}

const Invocation* TrialScript::way_of(ApiVerb verb) const {
  const auto found = std::ranges::find(menu_.methods, verb, &Invocation::verb);
  return found == menu_.methods.end() ? nullptr : &*found;
}

Datum TrialScript::next_value() const {
  return plain_value(menu_.contract.values, plan_.script.size() + 1);
}

Datum TrialScript::numbered_key(std::size_t number) const {
  return menu_.contract.has_number_keys ? Datum::of_number(static_cast<double>(number))
                                        : Datum('k' + std::to_string(number));
}

std::string failed_call_text(const ApiCall& call) {
  return fmt::format("{} {}: {}", invocation_text(call.invocation),
                     is_clean_refusal(call) ? "was refused" : "failed",
                     visible(call.reply.result.text()));
}

}  // namespace causalcheck
