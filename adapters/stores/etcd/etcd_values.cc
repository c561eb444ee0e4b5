#include "adapters/stores/etcd/etcd_values.h"

#include <algorithm>

namespace causalcheck {

Entry value_of(const EtcdRun& run, EtcdValue value) {
  return {std::move(value.value), run.slot_of(value.modified), false};
}

Result<Ack> EtcdValues::change(EtcdChange change, Runtime& runtime, Time deadline) {
  const std::string name = run_.folder + std::string(change.key);
  change.key = name;
  change.along = run_.prefix;
  const std::string receipt = run_.receipt();
  change.receipt = receipt;
  const Result<std::optional<std::int64_t>> done =
      client_.writer().change(change, deadline - runtime.now());
  if (done.has_error()) return done.error();
  if (!*done) return Error(ErrorCode::kRejected, "the key holds something else");
  return Ack{run_.slot_of(**done)};
}

Result<Ack> EtcdValues::put(std::string_view key, std::string_view value, Runtime& runtime,
                            Time deadline) {
  EtcdChange put;
  put.key = key;
  put.value = value;
  return change(put, runtime, deadline);
}

Result<Ack> EtcdValues::remove(std::string_view key, Runtime& runtime, Time deadline) {
  EtcdChange removal;
  removal.key = key;
  return change(removal, runtime, deadline);
}

Result<Ack> EtcdValues::compare_and_set(std::string_view key, const Entry* expected,
                                        const std::string_view* value, Runtime& runtime,
                                        Time deadline) {
  EtcdChange swap;
  swap.key = key;
  if (value != nullptr) swap.value = *value;
  swap.condition = expected != nullptr ? EtcdCondition::kHolds : EtcdCondition::kIsNotThere;
  if (expected != nullptr) swap.expected = expected->payload;
  return change(swap, runtime, deadline);
}

Result<std::optional<Entry>> EtcdValues::get(std::string_view key, Runtime& runtime,
                                             Time deadline) {
  const std::string name = run_.folder + std::string(key);
  EtcdRange one;
  one.prefix = name;
  one.whole_key = true;
  one.serializable = client_.is_serializable();
  Result<std::vector<EtcdValue>> values = client_.reader().range(one, deadline - runtime.now());
  if (values.has_error()) return std::move(values).error();
  if (values->empty()) return std::optional<Entry>();
  return std::optional<Entry>(value_of(run_, std::move(values->front())));
}

Result<std::vector<std::optional<Entry>>> EtcdValues::get_all(
    const std::vector<std::string_view>& keys, Runtime& runtime, Time deadline) {
  EtcdRange all;
  all.prefix = run_.prefix;
  all.serializable = client_.is_serializable();
  Result<std::vector<EtcdValue>> values = client_.reader().range(all, deadline - runtime.now());
  if (values.has_error()) return std::move(values).error();
  std::vector<std::optional<Entry>> entries(keys.size());
  for (EtcdValue& value : *values) {
    const std::string key = value.key.substr(run_.folder.size());
    const Entry entry = value_of(run_, std::move(value));
    for (std::size_t i = 0; i < keys.size(); ++i) {
      if (keys[i] == key) entries[i] = entry;
    }
  }
  return entries;
}

Result<std::vector<StepAnswer>> EtcdValues::transact(const std::vector<KeyStep>& steps,
                                                     Runtime& runtime, Time deadline) {
  std::vector<std::string> names;
  for (const KeyStep& step : steps) names.push_back(run_.folder + std::string(step.key));
  std::vector<EtcdStep> work;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    EtcdStep& step = work.emplace_back();
    step.key = names[i];
    step.reads = steps[i].does == KeyStep::Does::kGet;
    if (steps[i].does == KeyStep::Does::kPut) step.value = steps[i].value;
  }
  const bool reads = only_reads(steps);
  EtcdNode& asked = reads ? client_.reader() : client_.writer();
  Result<EtcdAnswers> done =
      asked.transact(work, run_.prefix, reads && client_.is_serializable(),
                     deadline - runtime.now(), reads ? std::string() : run_.receipt());
  if (done.has_error()) return std::move(done).error();
  std::vector<StepAnswer> answers(steps.size());
  for (std::size_t i = 0; i < steps.size(); ++i) {
    std::optional<EtcdValue>& found = done->found[i];
    if (found) answers[i].entry = value_of(run_, *std::move(found));
    if (!work[i].reads) answers[i].ack.slot = run_.slot_of(done->revision);
  }
  return answers;
}

}  // namespace causalcheck
