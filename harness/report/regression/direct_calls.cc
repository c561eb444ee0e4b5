#include "harness/report/regression/direct_calls.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "checker/explain/wrong_read.h"
#include "checker/judge/failure_cause.h"
#include "checker/visible.h"
#include "harness/run/record/recorded_value.h"
#include "harness/store/reports_crashes.h"
#include "harness/support/secrets.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

using MaybeValue = std::optional<std::string>;

constexpr std::size_t kDirectCallsMax = 60;

std::string_view obstacle_in(const ScriptEntry& entry, const ServedStore& store) {
  if (!entry.is_call() || entry.is_unanswered) return "a client that leaves";
  // `slow_us` acts on proxied connections and on yields. A store in another process has neither.
  const bool is_in_process = !store.maker.empty();
  if ((entry.delays.slow_us > 0 && is_in_process) || entry.delays.lag_us > 0)
    return "a slow network";
  if (store.connects && (entry.reconnects || entry.is(Verb::kReopen))) return "new connections";
  if (entry.is(Verb::kPutExpiring)) return "the timing of an expiry";
  const bool is_cpp = store.language == "c++";
  if (store.given == "api" && (store.connects || store.is_async)) {
    return "the plain store that CausalCheck makes of the table";
  }
  if (is_cpp && (entry.is(Verb::kList) || entry.is(Verb::kGetMany) ||
                 (entry.is(Verb::kReopen) && store.given == "function"))) {
    return "an optional interface of the store";
  }
  const std::set<Verb> plain{Verb::kPut,  Verb::kDelete, Verb::kGet,     Verb::kGetMany,
                             Verb::kList, Verb::kReopen, Verb::kMaintain};
  return plain.contains(entry.verb) ? "" : "a check of conditions, transactions or notifications";
}

MaybeValue value_left_by(const DirectCall& write) {
  return write.verb == Verb::kPut ? MaybeValue(write.value) : std::nullopt;
}

/// What `read`, which is in the last of `stages`, may return in any interleaving of them.
std::vector<MaybeValue> allowed_for(const DirectCall& read, const std::vector<CallStage>& stages) {
  const auto writes_key = [&](const DirectCall& call) {
    return (call.verb == Verb::kPut || call.verb == Verb::kDelete) &&
           call.keys[0] == read.keys[read.checked];
  };
  std::set<MaybeValue> before{std::nullopt};
  std::set<MaybeValue> beside;
  for (const CallStage& stage : stages) {
    std::map<std::string, MaybeValue> last_of;  // by client
    for (const DirectCall& call : stage) {
      if (!writes_key(call)) continue;
      if (&stage == &stages.back() && call.client != read.client) {
        beside.insert(value_left_by(call));
      } else if (&stage != &stages.back() || &call < &read) {
        last_of[call.client] = value_left_by(call);
      }
    }
    if (!last_of.empty()) before.clear();
    for (const auto& [client, value] : last_of) before.insert(value);
  }
  before.merge(beside);
  return {before.begin(), before.end()};
}

class StageMaker {
 public:
  StageMaker(const ShrinkResult& shrunk, const ServedStore& store)
      : history_(shrunk.history.history),
        store_(store),
        violation_(is_fatal_crash(history_) ? nullptr : main_violation(shrunk.report, history_)) {}

  Attempt<std::vector<CallStage>> make(const CallScript& script) {
    const std::optional<OperationIndex> wrong =
        violation_ == nullptr ? std::nullopt : wrong_read_of(*violation_, history_);
    if (violation_ != nullptr && !wrong) return Refusal::because("a check of the whole history");
    if (wrong) wrong_ = &history_.operations[*wrong];
    for (const ScriptEntry& entry : with_all_spans(script)) {
      if (const Attempt<void> added = add(entry); !added) return added.error();
    }
    if (wrong && !checked_) return Refusal::because("a read that CausalCheck repeats");
    if (!checked_) {
      check_last_gets();
      return std::move(stages_);
    }
    stages_.resize(checked_->first + 1);
    DirectCall& read = stages_.back()[checked_->second];
    read.allowed = allowed_for(read, stages_);
    // Between connections, a store may promise less than the latest value.
    if (std::ranges::count(read.allowed, returned_) > 0 || (store_.connects && is_by_several())) {
      return Refusal::because("a check of the order in which clients saw the writes");
    }
    return std::move(stages_);
  }

 private:
  // A get that no longer throws also has to return the right value.
  void check_last_gets() {
    if (stages_.empty() || store_.connects || may_forget(history_.declared) ||
        !is_claimed(history_.declared, Guarantee::kReadYourWrites)) {
      return;
    }
    for (DirectCall& call : stages_.back()) {
      if (call.verb == Verb::kGet) call.allowed = allowed_for(call, stages_);
    }
  }

  [[nodiscard]] bool is_by_several() const {
    return violation_->guarantee != Guarantee::kIntegrity &&
           std::ranges::any_of(history_.operations, [&](const Operation& o) {
             return o.is_write() && o.topic == wrong_->topic && !wrong_->is_drain() &&
                    o.client != wrong_->client;
           });
  }

  /// The first call in the history that `entry` may have become, and that no other entry has.
  const RecordedCall* take_call_of(const ScriptEntry& entry) {
    const bool is_final = entry.kind == ScriptEntry::Kind::kFinalRead;
    for (const RecordedCall& call : history_.calls) {
      const bool fits = is_final
                            ? call.method == kFinalReadName && !call.steps.empty() &&
                                  call.steps[0].key.ends_with(entry.steps[0].key)
                            : call.client == entry.client && call.method == row_of(entry.verb).name;
      if (fits && taken_.insert(&call).second) return &call;
    }
    return nullptr;
  }

  Attempt<void> add(const ScriptEntry& entry) {
    if (const auto why = obstacle_in(entry, store_); !why.empty()) {
      return Refusal::because(std::string(why));
    }
    const RecordedCall* const call = take_call_of(entry);
    if (call == nullptr ||
        (!call->error.empty() && violation_ != nullptr && call != call_with(*wrong_, history_))) {
      return Refusal::because("calls that fail");
    }
    DirectCall made{.verb = entry.verb,
                    .client = call->client,
                    .delay_us = entry.delays.pause_us + entry.delays.hold_us};
    for (const ScriptStep& step : entry.steps) made.keys.push_back(step.key);
    if (entry.is(Verb::kPut)) {
      const MaybeValue value =
          call->steps[0].value ? whole_value(*call->steps[0].value) : MaybeValue();
      if (!value || !(is_utf8(*value) || store_.language == "c++"))
        return Refusal::because("a value that is no text");
      made.value = *value;
    }
    const bool is_final = entry.kind == ScriptEntry::Kind::kFinalRead;
    if (stages_.empty() || is_final || entry.start > stage_end_) stages_.emplace_back();
    stage_end_ = std::max(stage_end_, entry.end);
    if (wrong_ != nullptr && call == call_with(*wrong_, history_)) note_checked(*call, made);
    stages_.back().push_back(std::move(made));
    return {};
  }

  void note_checked(const RecordedCall& call, DirectCall& made) {
    const auto key = std::ranges::find(made.keys, history_.topics[wrong_->topic]);
    if (key == made.keys.end() || call.steps.size() != made.keys.size()) return;
    made.checked = static_cast<std::size_t>(key - made.keys.begin());
    checked_.emplace(stages_.size() - 1, stages_.back().size());
    const std::optional<RecordedValue>& value = call.steps[made.checked].value;
    // An error, or a name that a listing should not have, differs from every allowed value.
    const bool is_odd = !call.error.empty() || wrong_->undecodable ||
                        (wrong_->message != kNothing && !wrong_->is_delete);
    returned_ = value    ? whole_value(*value).value_or("\xFF")
                : is_odd ? MaybeValue("\xFF")
                         : MaybeValue();
  }

  const History& history_;
  const ServedStore& store_;
  const Violation* const violation_;  // null: the failure is an error or a crash
  const Operation* wrong_ = nullptr;
  std::set<const RecordedCall*> taken_{};
  std::vector<CallStage> stages_{};
  Position stage_end_ = 0;
  std::optional<std::pair<std::size_t, std::size_t>> checked_{};  // its stage, and its place there
  MaybeValue returned_{};
};

}  // namespace

bool is_fatal_crash(const History& history) {
  const FaultWindow* const failure = failure_in(history);
  if (failure == nullptr || failure->kind != to_string(StoreFailure::Kind::kCrash)) return false;
  // An exit with code 0 would pass for success, and the other sanitizers report and go on.
  const auto says = [failure](const char* text) {
    return failure->detail.find(text) != std::string::npos;
  };
  return says(kSanitizerMark) ? says("AddressSanitizer") : !says("exit code 0");
}

std::string_view obstacle_to_direct_test(const ShrinkResult& shrunk, const ServedStore& store) {
  const History& history = shrunk.history.history;
  if (!std::ranges::all_of(history.faults, &FaultWindow::is_failure) || shrunk.plan.long_fault)
    return "injected faults";
  if (!history.faults.empty() && !is_fatal_crash(history))
    return "a process of its own, whose end and output are watched";
  if (shrunk.plan.script.empty()) return "its schedule";
  const bool has_secret = std::ranges::any_of(
      store.arguments, [](const std::string& word) { return scrub_secrets(word) != word; });
  if (store.given.empty() || has_secret ||
      mask_secrets(shrunk.plan.backend).find("${") != std::string::npos) {
    return "the schedule, the folder or the settings that CausalCheck gives the adapter";
  }
  if (!keeps_only_latest(history.declared) || history.nodes.size() > 1 ||
      std::ranges::any_of(history.operations, [](const auto& o) { return o.slot != kNoSlot; })) {
    return "a check of positions or of several nodes";
  }
  return shrunk.plan.script.size() > kDirectCallsMax ? "many calls in their recorded order" : "";
}

Attempt<std::vector<CallStage>> direct_calls(const ShrinkResult& shrunk, const ServedStore& store) {
  if (const auto why = obstacle_to_direct_test(shrunk, store); !why.empty()) {
    return Refusal::because(std::string(why));
  }
  return StageMaker(shrunk, store).make(shrunk.plan.script);
}

}  // namespace causalcheck
