#include "adapters/stores/memory/memory_values.h"

#include <utility>

namespace causalcheck {

void MemoryValues::tell_change(std::string_view key, Runtime& runtime) const {
  if (!tells_) return;
  runtime.touch(Touches::writing(key));
  runtime.touch(Touches::writing("the number of changes"));
}

Ack MemoryValues::change(std::string_view key, const std::string_view* value) {
  const Slot revision = changes_++;
  const auto found = entries_.find(key);
  if (value == nullptr) {
    if (found != entries_.end()) entries_.erase(found);
  } else if (found != entries_.end()) {
    found->second.payload = *value;
    found->second.slot = revision;
  } else {
    entries_.emplace(key, Entry{std::string(*value), revision});
  }
  return Ack{revision};
}

std::optional<Entry> MemoryValues::find(std::string_view key) const {
  const auto found = entries_.find(key);
  return found == entries_.end() ? std::nullopt : std::optional<Entry>(found->second);
}

Result<Ack> MemoryValues::put(std::string_view key, std::string_view value, Runtime& runtime,
                              Time) {
  tell_change(key, runtime);
  const auto lock = lock_.take();
  return change(key, &value);
}

Result<std::optional<Entry>> MemoryValues::get(std::string_view key, Runtime& runtime, Time) {
  if (tells_) runtime.touch(Touches::reading(key));
  const auto lock = lock_.take();
  return find(key);
}

Result<Ack> MemoryValues::remove(std::string_view key, Runtime& runtime, Time) {
  tell_change(key, runtime);
  const auto lock = lock_.take();
  return change(key, nullptr);
}

Result<void> MemoryValues::forget(std::string_view prefix) {
  const auto lock = lock_.take();
  auto at = entries_.lower_bound(prefix);
  while (at != entries_.end() && at->first.starts_with(prefix)) at = entries_.erase(at);
  if (entries_.empty()) changes_ = 0;
  return {};
}

Result<Ack> MemoryValues::compare_and_set(std::string_view key, const Entry* expected,
                                          const std::string_view* value, Runtime& runtime, Time) {
  tell_change(key, runtime);
  const auto lock = lock_.take();
  const std::optional<Entry> found = find(key);
  const bool holds =
      found.has_value() == (expected != nullptr) && (!found || found->slot == expected->slot);
  if (!holds) return Error(ErrorCode::kRejected, "the key holds another version");
  return change(key, value);
}

Result<std::vector<std::optional<Entry>>> MemoryValues::get_all(
    const std::vector<std::string_view>& keys, Runtime&, Time) {
  const auto lock = lock_.take();
  std::vector<std::optional<Entry>> found;
  found.reserve(keys.size());
  for (const std::string_view key : keys) found.push_back(find(key));
  return found;
}

Result<std::vector<StepAnswer>> MemoryValues::transact(const std::vector<KeyStep>& steps, Runtime&,
                                                       Time) {
  const auto lock = lock_.take();
  std::vector<StepAnswer> answers;
  answers.reserve(steps.size());
  for (const KeyStep& step : steps) {
    StepAnswer& answer = answers.emplace_back();
    if (step.does == KeyStep::Does::kGet) {
      answer.entry = find(step.key);
    } else {
      answer.ack = change(step.key, step.does == KeyStep::Does::kPut ? &step.value : nullptr);
    }
  }
  return answers;
}

}  // namespace causalcheck
