#include "harness/store/key_value/key_value_extras.h"

#include <algorithm>
#include <utility>

#include "harness/run/call_errors.h"
#include "harness/run/record/call_session.h"

namespace causalcheck {

MethodSet methods_of(KeyValues& store) {
  const auto* const limits = dynamic_cast<const LimitsMethods*>(&store);
  MethodSet methods;
  const auto add = [&](Method method, const void* interface) {
    if (interface != nullptr && (limits == nullptr || limits->allows(method))) {
      methods.insert(method);
    }
  };
  add(Method::kList, dynamic_cast<ListsKeys*>(&store));
  add(Method::kSubscribe, dynamic_cast<SubscribesToKeys*>(&store));
  add(Method::kExpiry, dynamic_cast<ExpiresKeys*>(&store));
  add(Method::kMaintain, dynamic_cast<Maintains*>(&store));
  add(Method::kReopen, dynamic_cast<Reopens*>(&store));
  return methods;
}

KeyValueExtras::KeyValueExtras(KeyValues& store, const KeyValueKeys& keys, Runtime& runtime)
    : store_(store), keys_(keys), runtime_(runtime), methods_(methods_of(store)) {}

Result<std::vector<std::optional<Entry>>> KeyValueExtras::list(
    const std::vector<std::string_view>& topics, Time deadline) {
  return as_entries(listing(read_call(Verb::kList, topics), deadline));
}

Result<Reply> KeyValueExtras::listing(const Call& call, Time deadline) {
  runtime_.yield();
  const std::string prefix = keys_.prefix();
  const Result<std::vector<ListedKey>> listed =
      dynamic_cast<ListsKeys&>(store_).list(prefix, runtime_, deadline);
  if (listed.has_error()) return listed.error();
  Reply reply;
  std::vector<std::string>& names = reply.topics.emplace();
  for (const ListedKey& one : *listed) {
    if (one.key.starts_with(prefix)) names.push_back(one.key.substr(prefix.size()));
  }
  for (const CallStep& step : call.steps) {
    const std::string* const key = keys_.find(step.topic);
    if (key == nullptr) return not_a_topic(step.topic);
    // Of a key that is listed twice, a caller who fills a map keeps the last.
    const auto found = std::find_if(listed->rbegin(), listed->rend(),
                                    [key](const ListedKey& one) { return one.key == *key; });
    ReplyItem& item = reply.items.add();
    if (found == listed->rend()) continue;
    Result<std::optional<Entry>> value =
        found->entry ? found->entry : store_.get(*key, runtime_, deadline);
    if (value.has_error()) return std::move(value).error();
    item.entry = *std::move(value);
  }
  return reply;
}

Result<void> KeyValueExtras::subscribe(const std::vector<std::string_view>& topics, Time deadline) {
  notifications_ = std::make_shared<Notifications>();
  for (const std::string_view topic : topics) {
    const std::string* const key = keys_.find(topic);
    if (key == nullptr) return not_a_topic(topic);
    const auto handler = [into = notifications_,
                          name = std::string(topic)](std::optional<Entry> entry) {
      const std::lock_guard lock(into->mutex);
      Notified& last = into->last[name];
      if (last.entry) last.earlier.push_back(*std::move(last.entry));
      last.any = true;
      last.entry = std::move(entry);
    };
    const Result<void> done =
        dynamic_cast<SubscribesToKeys&>(store_).subscribe(*key, handler, runtime_, deadline);
    if (done.has_error()) return done;
  }
  return {};
}

Result<Notified> KeyValueExtras::notified(std::string_view topic, Time) {
  if (notifications_ == nullptr) return Notified{};
  const std::lock_guard lock(notifications_->mutex);
  const auto found = notifications_->last.find(topic);
  return found == notifications_->last.end() ? Notified{} : found->second;
}

Result<Ack> KeyValueExtras::commit_expiring(const Message& message, std::chrono::milliseconds ttl,
                                            Time deadline) {
  const std::string* const key = keys_.find(message.topic);
  if (key == nullptr) return not_a_topic(message.topic);
  runtime_.yield();
  return dynamic_cast<ExpiresKeys&>(store_).put_expiring(*key, message.payload, ttl, runtime_,
                                                         deadline);
}

Result<void> KeyValueExtras::maintain(Time deadline) {
  runtime_.yield();
  return dynamic_cast<Maintains&>(store_).maintain(runtime_, deadline);
}

Result<void> KeyValueExtras::reopen(Time deadline) {
  return dynamic_cast<Reopens&>(store_).reopen(runtime_, deadline);
}

}  // namespace causalcheck
