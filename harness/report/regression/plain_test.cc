// Raises a run of plain calls to those of a test: plain_test_of of api_calls.h.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "checker/explain/wrong_read.h"
#include "checker/visible.h"
#include "harness/report/regression/api_calls.h"
#include "harness/run/record/recorded_value.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/plain_calls.h"

namespace causalcheck {
namespace {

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

/// Lets `read`, which is in the last of `stages`, return what `key` has in any interleaving of
/// them.
void allow_values_of(const Datum& key, const std::vector<TestStage>& stages, TestCall& read) {
  std::set<Datum> before{Datum()};
  std::set<Datum> beside;
  for (const TestStage& stage : stages) {
    std::map<std::string, Datum> last_of;  // by client
    for (const TestCall& call : stage) {
      const Datum& arguments = call.invocation.arguments;
      if (!row_of(call.invocation.verb).writes || arguments.at(0) != key) continue;
      if (&stage == &stages.back() && call.client != read.client) {
        beside.insert(arguments.at(1));
      } else if (&stage != &stages.back() || &call < &read) {
        last_of[call.client] = arguments.at(1);
      }
    }
    if (!last_of.empty()) before.clear();
    for (const auto& [client, value] : last_of) before.insert(value);
  }
  before.merge(beside);
  read.right = {*before.begin()};
  read.also_right.assign(std::next(before.begin()), before.end());
}

struct CheckedRead {
  std::size_t stage = 0;
  std::size_t place = 0;
  std::size_t step = 0;  // of its key
  Datum returned{};
};

class PlainTestMaker {
 public:
  PlainTestMaker(const ShrinkResult& shrunk, const ServedStore& store)
      : history_(shrunk.history.history),
        store_(store),
        violation_(is_fatal_crash(history_) ? nullptr : main_violation(shrunk.report, history_)) {}

  Attempt<ApiTest> make(const CallScript& script) {
    const std::optional<OperationIndex> wrong =
        violation_ == nullptr ? std::nullopt : wrong_read_of(*violation_, history_);
    if (violation_ != nullptr && !wrong) return Refusal::because("a check of the whole history");
    if (wrong) wrong_ = &history_.operations[*wrong];
    for (const ScriptEntry& entry : with_all_spans(script)) {
      if (const Attempt<void> added = add(entry); !added) return added.error();
    }
    if (wrong && !checked_) return Refusal::because("a read that CausalCheck repeats");
    if (!checked_) check_last_gets();
    // Between connections, a store may promise less than the latest value.
    if (checked_ && (!check_read(*checked_) || (store_.connects && is_by_several()))) {
      return Refusal::because("a check of the order in which clients saw the writes");
    }
    ApiTest test{.stages = std::move(stages_), .is_plain = true};
    // The tests in other languages note their keys as they run.
    if (store_.language != "c++" || store_.given == "api" || store_.given == "folder") return test;
    for (const Datum& key : written_) {
      test.removals.push_back({{ApiVerb::kDelete, {}, Datum::of_list({key})}});
    }
    return test;
  }

 private:
  /// False if some interleaving allows what it returned.
  bool check_read(const CheckedRead& wrong) {
    stages_.resize(wrong.stage + 1);
    TestCall& read = stages_.back()[wrong.place];
    const Datum key = marked_key(history_.topics[wrong_->topic]);
    allow_values_of(key, stages_, read);
    Invocation& call = read.invocation;
    if (call.verb == ApiVerb::kGetMany) read.right->item = wrong.step;
    if (call.verb == ApiVerb::kList) call.arguments = Datum::of_list({marked_key(""), key});
    return read.right->value != wrong.returned &&
           std::ranges::count(read.also_right, wrong.returned) == 0;
  }

  // A get that no longer throws also has to return the right value.
  void check_last_gets() {
    if (stages_.empty() || store_.connects || may_forget(history_.declared) ||
        !is_claimed(history_.declared, Guarantee::kReadYourWrites)) {
      return;
    }
    for (TestCall& call : stages_.back()) {
      const Invocation& made = call.invocation;
      if (made.verb == ApiVerb::kGet) allow_values_of(made.arguments.at(0), stages_, call);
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

  Attempt<void> add(ScriptEntry entry) {
    if (const auto why = obstacle_in(entry, store_); !why.empty()) {
      return Refusal::because(std::string(why));
    }
    const RecordedCall* const call = take_call_of(entry);
    const bool is_wrong = wrong_ != nullptr && call == call_with(*wrong_, history_);
    if (call == nullptr || (!call->error.empty() && wrong_ != nullptr && !is_wrong)) {
      return Refusal::because("calls that fail");
    }
    if (entry.is(Verb::kPut)) {
      std::optional<std::string>& value = entry.steps[0].value;
      value = call->steps[0].value ? whole_value(*call->steps[0].value) : std::nullopt;
      if (!value || !(is_utf8(*value) || store_.language == "c++"))
        return Refusal::because("a value that is no text");
      written_.insert(marked_key(entry.steps[0].key));
    }
    Invocation made = with_keys(raised(entry), marked_key);
    if (entry.is(Verb::kList))
      made.arguments = Datum::of_list({marked_key(""), made.arguments.at(0)});
    const bool is_final = entry.kind == ScriptEntry::Kind::kFinalRead;
    if (stages_.empty() || is_final || entry.start > stage_end_) stages_.emplace_back();
    stage_end_ = std::max(stage_end_, entry.end);
    if (is_wrong) note_checked(*call, entry.steps);
    stages_.back().push_back({made, call->client, entry.delays.pause_us + entry.delays.hold_us});
    return {};
  }

  void note_checked(const RecordedCall& call, const std::vector<ScriptStep>& steps) {
    const auto key = std::ranges::find(steps, history_.topics[wrong_->topic], &ScriptStep::key);
    if (key == steps.end() || call.steps.size() != steps.size()) return;
    const auto step = static_cast<std::size_t>(key - steps.begin());
    const std::optional<RecordedValue>& value = call.steps[step].value;
    // An error, or a name that a listing should not have, differs from every allowed value.
    const bool is_odd = !call.error.empty() || wrong_->undecodable ||
                        (wrong_->message != kNothing && !wrong_->is_delete);
    checked_ = {stages_.size() - 1, stages_.back().size(), step,
                value    ? Datum(whole_value(*value).value_or("\xFF"))
                : is_odd ? Datum("\xFF")
                         : Datum()};
  }

  const History& history_;
  const ServedStore& store_;
  const Violation* const violation_;  // null: the failure is an error or a crash
  const Operation* wrong_ = nullptr;
  std::set<const RecordedCall*> taken_{};
  std::set<Datum> written_{};
  std::vector<TestStage> stages_{};
  Position stage_end_ = 0;
  std::optional<CheckedRead> checked_{};
};

}  // namespace

Attempt<ApiTest> plain_test_of(const ShrinkResult& shrunk, const ServedStore& store) {
  return PlainTestMaker(shrunk, store).make(shrunk.plan.script);
}

}  // namespace causalcheck
