#include "adapters/stores/s3/s3_values.h"

#include <algorithm>

#include "harness/run/schedule/backoff.h"

namespace causalcheck {

void S3Values::note(std::string_view value, std::string tag) {
  const std::scoped_lock lock(mutex_);
  tags_.insert_or_assign(std::string(value), std::move(tag));
}

std::string S3Values::tag_of(std::string_view value) {
  const std::scoped_lock lock(mutex_);
  const auto found = tags_.find(value);
  return found == tags_.end() ? std::string() : found->second;
}

Result<Ack> S3Values::put_when(std::string_view key, std::string_view value,
                               std::pair<std::string, std::string> condition, Runtime& runtime,
                               Time deadline) {
  // Only a value that was never seen before shows that this very write took effect.
  const bool is_traceable = !condition.first.empty() && tag_of(value).empty();
  Result<std::string> tag = store_->put(key, value, std::move(condition), runtime, deadline);
  if (is_traceable && tag.has_error() && tag.error().code == ErrorCode::kRejected) {
    return refused(key, value, tag.error(), runtime, deadline);
  }
  if (tag.has_error()) return std::move(tag).error();
  note(value, *std::move(tag));
  return Ack{};
}

// A proxy that lost the first answer sends a PUT again, and the store refuses the copy because of
// our own write. If the key holds `value`, that is what happened. If it does not, the write may
// have been overwritten already, and then only a read that is still open can show it. Once those
// have ended, nobody ever sees it.
Result<Ack> S3Values::refused(std::string_view key, std::string_view value, Error refusal,
                              Runtime& runtime, Time deadline) {
  const auto unknown = [&](ErrorCode code, const std::string& why) {
    return Error(code, refusal.text + ", perhaps because this very write was sent twice: " + why);
  };
  const Result<std::optional<Entry>> found = get(key, runtime, deadline);
  if (found.has_error()) return unknown(ErrorCode::kConnectionLost, found.error().text);
  std::unique_lock lock(mutex_);
  const auto is_earlier = [key, begun = gets_](const auto& open) {
    return open.first < begun && open.second == key;
  };
  Backoff backoff;
  while (!tags_.contains(value)) {
    if (std::none_of(open_gets_.begin(), open_gets_.end(), is_earlier)) return refusal;
    lock.unlock();
    if (!backoff.sleep(runtime, deadline)) {
      return unknown(ErrorCode::kDeadline, "a read that could show it is still open");
    }
    lock.lock();
  }
  return Ack{};
}

Result<Ack> S3Values::put(std::string_view key, std::string_view value, Runtime& runtime,
                          Time deadline) {
  return put_when(key, value, {}, runtime, deadline);
}

Result<std::optional<Entry>> S3Values::get(std::string_view key, Runtime& runtime, Time deadline) {
  std::unique_lock lock(mutex_);
  const auto open = open_gets_.emplace(gets_++, key).first;
  lock.unlock();
  Result<std::optional<S3Content>> found = store_->read(key, runtime, deadline);
  lock.lock();
  open_gets_.erase(open);
  if (found.has_error()) return std::move(found).error();
  if (!*found) return std::optional<Entry>();
  tags_.insert_or_assign((*found)->body, std::move((*found)->tag));
  return std::optional<Entry>({std::move((*found)->body), {}, false});
}

Result<Ack> S3Values::remove(std::string_view key, Runtime& runtime, Time deadline) {
  const Result<void> removed = store_->remove(key, runtime, deadline);
  if (removed.has_error()) return removed.error();
  return Ack{};
}

Result<void> S3Values::forget(std::string_view prefix) {
  {
    const std::scoped_lock lock(mutex_);
    tags_.clear();
  }
  return store_->forget(prefix);
}

Result<Ack> S3Values::compare_and_set(std::string_view key, const Entry* expected,
                                      const std::string_view* value, Runtime& runtime,
                                      Time deadline) {
  if (value == nullptr) {
    return Error(ErrorCode::kRejected, "objects are not deleted on a condition here");
  }
  if (expected == nullptr) {
    return put_when(key, *value, {"If-None-Match", "*"}, runtime, deadline);
  }
  std::string tag = tag_of(expected->payload);
  if (tag.empty()) {
    return Error(ErrorCode::kRejected, "the store gave no ETag for what is to be replaced");
  }
  return put_when(key, *value, {"If-Match", std::move(tag)}, runtime, deadline);
}

}  // namespace causalcheck
