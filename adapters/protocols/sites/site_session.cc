#include "adapters/protocols/sites/site_session.h"

#include <algorithm>
#include <utility>

#include "harness/run/call_errors.h"

namespace causalcheck {

std::optional<KeyId> SnapshotSession::find(std::string_view topic) const {
  const auto found = std::find(topics_.begin(), topics_.end(), topic);
  if (found == topics_.end()) return std::nullopt;
  return static_cast<KeyId>(found - topics_.begin());
}

Result<Ack> SnapshotSession::commit(const Message& message, Time deadline) {
  const std::optional<KeyId> key = find(message.topic);
  if (!key) return not_a_topic(message.topic);
  return put(*key, message, deadline);
}

Result<std::vector<std::optional<Entry>>> SnapshotSession::poll_all(
    const std::vector<std::string_view>& topics, Time deadline) {
  std::vector<KeyId> keys;
  for (const std::string_view topic : topics) {
    const std::optional<KeyId> key = find(topic);
    if (!key) return not_a_topic(topic);
    keys.push_back(*key);
  }
  return get(keys, deadline);
}

Result<std::optional<Entry>> SnapshotSession::poll(std::string_view topic, Time deadline) {
  Result<std::vector<std::optional<Entry>>> entries = poll_all({topic}, deadline);
  if (entries.has_error()) return entries.error();
  return std::move(entries->front());
}

Result<std::vector<Delivered>> SnapshotSession::receive(Time) {
  return wrong_reads("receive", "latest", "store");
}

Result<std::vector<StepAnswer>> SnapshotSession::transact(const std::vector<TransactionStep>& steps,
                                                          Time deadline) {
  std::vector<std::string_view> topics;
  for (const TransactionStep& step : steps) {
    if (step.write) {
      return Error(ErrorCode::kRejected, "this store writes one key at a time");
    }
    topics.push_back(step.topic);
  }
  Result<std::vector<std::optional<Entry>>> entries = poll_all(topics, deadline);
  if (entries.has_error()) return entries.error();
  std::vector<StepAnswer> answers;
  for (std::optional<Entry>& entry : *entries) answers.push_back({std::move(entry), {}});
  return answers;
}

Result<Ack> SiteSession::put(KeyId key, const Message& message, Time deadline) {
  runtime_.yield_at_start();
  const Result<WriteId> write = store_.put(known_.client, key, message, runtime_, deadline);
  if (write.has_error()) return write.error();
  return Ack{store_.slot_of(*write)};
}

Result<std::vector<std::optional<Entry>>> SiteSession::get(std::span<const KeyId> keys,
                                                           Time deadline) {
  runtime_.yield_at_start();
  const Result<FoundWrites> found = store_.get(known_.client, keys, runtime_, deadline);
  if (found.has_error()) return found.error();
  std::vector<std::optional<Entry>> entries;
  for (const std::optional<WriteId>& id : *found) entries.push_back(store_.entry(id));
  return entries;
}

}  // namespace causalcheck
