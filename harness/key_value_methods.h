#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/backend.h"
#include "harness/store/optional_methods.h"
#include "harness/store_upkeep.h"

namespace causalcheck {

/// One key of a listing. Without an entry, its value is read with KeyValues::get.
struct ListedKey {
  std::string key{};
  std::optional<Entry> entry{};
};

/// Optional power of KeyValues (harness/key_value_store.h): a listing, scan or iterator.
class ListsKeys {
 public:
  virtual ~ListsKeys() = default;
  /// At least the keys that begin with `prefix`, in any order. It is held to the promises of `get`
  /// for each key, and need not be one snapshot. Errors: any.
  [[nodiscard]] virtual Result<std::vector<ListedKey>> list(std::string_view prefix,
                                                            Runtime& runtime, Time deadline) = 0;
};

/// Optional power of KeyValues: values with a time to live.
class ExpiresKeys {
 public:
  virtual ~ExpiresKeys() = default;
  /// As KeyValues::put. The value expires after `ttl` unless a later write replaces it. Under
  /// Execution::kDeterministic that is by Runtime::now, since no real time passes.
  [[nodiscard]] virtual Result<Ack> put_expiring(std::string_view key, std::string_view value,
                                                 std::chrono::milliseconds ttl, Runtime& runtime,
                                                 Time deadline) = 0;
};

/// Optional power of KeyValues: notifications of changes.
class SubscribesToKeys {
 public:
  /// Takes the new value, or nullopt for a delete. It may be called from any thread.
  using Handler = std::function<void(std::optional<Entry>)>;

  virtual ~SubscribesToKeys() = default;
  /// Calls `handler` for the changes of `key` from now on. Notifications may lag and be skipped,
  /// but the last one has to be the last change. The handler stays valid for ever, so the store may
  /// keep it until `forget`. Errors: any.
  [[nodiscard]] virtual Result<void> subscribe(std::string_view key, Handler handler,
                                               Runtime& runtime, Time deadline) = 0;
};

/// For KeyValues whose settings decide which of the interfaces that it derives from can be used.
class LimitsMethods {
 public:
  virtual ~LimitsMethods() = default;
  [[nodiscard]] virtual bool allows(Method method) const = 0;
};

}  // namespace causalcheck
