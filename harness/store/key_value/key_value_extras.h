#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "harness/key_value_methods.h"
#include "harness/store/call.h"
#include "harness/store/key_value/key_value_backend.h"
#include "harness/store/optional_methods.h"

namespace causalcheck {

/// The OptionalMethods of a KeyValueSession, by the interfaces that its store derives from.
class KeyValueExtras final : public OptionalMethods {
 public:
  /// All must outlive it.
  KeyValueExtras(KeyValues& store, const KeyValueKeys& keys, Runtime& runtime);

  [[nodiscard]] MethodSet methods() const override { return methods_; }
  [[nodiscard]] Result<std::vector<std::optional<Entry>>> list(
      const std::vector<std::string_view>& topics, Time deadline) override;
  /// `list`, with the names that the store returned.
  [[nodiscard]] Result<Reply> listing(const Call& call, Time deadline);
  [[nodiscard]] Result<void> subscribe(const std::vector<std::string_view>& topics,
                                       Time deadline) override;
  [[nodiscard]] Result<Notified> notified(std::string_view topic, Time deadline) override;
  [[nodiscard]] Result<Ack> commit_expiring(const Message& message, std::chrono::milliseconds ttl,
                                            Time deadline) override;
  [[nodiscard]] Result<void> maintain(Time deadline) override;
  [[nodiscard]] Result<void> reopen(Time deadline) override;

 private:
  /// Shared with the handlers, which the store may call after the session has ended.
  struct Notifications {
    std::mutex mutex{};
    std::map<std::string, Notified, std::less<>> last{};  // by topic
  };

  KeyValues& store_;
  const KeyValueKeys& keys_;
  Runtime& runtime_;
  MethodSet methods_{};
  std::shared_ptr<Notifications> notifications_{};
};

/// The optional methods that `store` offers.
[[nodiscard]] MethodSet methods_of(KeyValues& store);

}  // namespace causalcheck
