#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "checker/enum_set.h"
#include "harness/backend.h"

namespace causalcheck {

/// What a store may offer beside plain reads and writes. docs/reference/older-adapters.md says how
/// runs use each.
enum class Method : std::uint8_t { kList, kSubscribe, kExpiry, kMaintain, kReopen };
using MethodSet = EnumSet<Method>;

/// By Method, as the exec protocol names them.
inline constexpr std::array<std::string_view, 5> kMethodNames{"list", "subscribe", "expiry",
                                                              "maintain", "reopen"};

/// The last notification of a subscription to one topic, and those before it.
struct Notified {
  bool any = false;
  std::optional<Entry> entry{};  // none for a delete
  std::vector<Entry> earlier{};  // without deletes
};

/// Optional power of a Session. Only those in `methods` are called. A KeyValueStore offers them
/// through harness/key_value_methods.h and harness/store_upkeep.h instead.
class OptionalMethods {
 public:
  virtual ~OptionalMethods() = default;
  /// Constant.
  [[nodiscard]] virtual MethodSet methods() const = 0;

  /// What a listing of the run's keys has for each of `topics`. It counts as a read of each.
  [[nodiscard]] virtual Result<std::vector<std::optional<Entry>>> list(
      const std::vector<std::string_view>& /*topics*/, Time /*deadline*/) {
    return not_offered();
  }
  /// Subscribes this session to the changes of `topics` from now on.
  [[nodiscard]] virtual Result<void> subscribe(const std::vector<std::string_view>& /*topics*/,
                                               Time /*deadline*/) {
    return not_offered();
  }
  /// Does not wait for a notification.
  [[nodiscard]] virtual Result<Notified> notified(std::string_view /*topic*/, Time /*deadline*/) {
    return not_offered();
  }
  /// As Session::commit, of a value that expires after `ttl` unless a later write replaces it.
  [[nodiscard]] virtual Result<Ack> commit_expiring(const Message& /*message*/,
                                                    std::chrono::milliseconds /*ttl*/,
                                                    Time /*deadline*/) {
    return not_offered();
  }
  /// Compacts, vacuums or checkpoints while other sessions go on. It takes the place of a commit
  /// for Concurrency. Errors: kRejected when the store is busy, which is not counted as an error.
  [[nodiscard]] virtual Result<void> maintain(Time /*deadline*/) { return not_offered(); }
  /// Closes the store cleanly and opens it again. No other call is open, and all sessions go on.
  [[nodiscard]] virtual Result<void> reopen(Time /*deadline*/) { return not_offered(); }

 private:
  static Error not_offered() { return Error(ErrorCode::kUnavailable, "no such method"); }
};

}  // namespace causalcheck
