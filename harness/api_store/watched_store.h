#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "harness/adapter_kind.h"
#include "harness/backend.h"
#include "harness/backend_url.h"
#include "harness/offers_api.h"

// The watches of a built-in server, as verbs of the whole API (docs/watches.md).

namespace causalcheck {

inline constexpr SettingHelp kWatchesSetting{
    "watches", "off|on", "test plain keys and every notification of their watches"};

/// Errors: kRejected when `url`, which has watches=on, also has an address, or a setting that is
/// not `allowed`.
[[nodiscard]] Result<void> refuse_beside_watches(const BackendUrl& url,
                                                 std::initializer_list<std::string> allowed);

/// A write, or its notification.
struct WatchedChange {
  std::string key{};
  std::optional<std::string> value{};  // none: a delete
  std::int64_t revision = 0;           // 0: the server tells none
};
using WatchedChanges = std::vector<WatchedChange>;

/// One watch. It ends when it is destroyed, and may outlive the store that made it.
class WatchStream {
 public:
  virtual ~WatchStream() = default;
  /// The notifications that have come, each with its changes. It does not wait for any.
  /// Errors: the watch has ended.
  [[nodiscard]] virtual Result<std::vector<WatchedChanges>> receive(Time limit) = 0;
};

/// One client's connection to a server. Errors: kRejected and kUnavailable mean that a call had no
/// effect.
class WatchedStore {
 public:
  virtual ~WatchedStore() = default;
  [[nodiscard]] virtual Result<std::optional<std::string>> get(const std::string& key,
                                                               Time limit) = 0;
  /// In one transaction.
  [[nodiscard]] virtual Result<void> write(const WatchedChanges& changes, Time limit) = 0;
  /// Returns once the watch is in place. It begins behind the revision `after`, unless that is 0.
  [[nodiscard]] virtual Result<std::unique_ptr<WatchStream>> watch(const std::string& key,
                                                                   bool is_prefix,
                                                                   std::int64_t after,
                                                                   Time limit) = 0;
  /// Drops old revisions. Only of a store whose watches are `resumable`.
  [[nodiscard]] virtual Result<void> compact(Time /*limit*/) {
    return Error(ErrorCode::kRejected, "it keeps no old revisions");
  }
};

/// What a backend with watches=on offers. Thread-safe.
class WatchApi final : public OffersApi {
 public:
  /// `promised` are the words of the contract's `watch`.
  explicit WatchApi(std::vector<Datum> promised);

  /// Of linearizable keys.
  [[nodiscard]] static Declaration promises();
  /// Ends all watches. The keys of the next run begin with `prefix`.
  void begin_run(std::string prefix);
  /// This object and `runtime` outlive the session.
  [[nodiscard]] std::unique_ptr<Session> open(std::unique_ptr<WatchedStore> store,
                                              Runtime& runtime);

  [[nodiscard]] const Datum& api_offer() const override { return offer_; }
  [[nodiscard]] const Datum& api_offer_of_run() const override { return offer_; }
  [[nodiscard]] Result<std::size_t> make_calls(std::span<ApiCall>) override {
    return Error(ErrorCode::kRejected, "it takes calls only through sessions");
  }
  [[nodiscard]] Result<Datum> step_model(double, std::span<const ApiCall>) override {
    return Error(ErrorCode::kRejected, "it has no operations of its own");
  }

 private:
  struct OpenWatch;
  class WatchSession;

  const Datum offer_;
  std::mutex mutex_{};  // guards the rest
  std::string prefix_{};
  /// By handle. They outlast the sessions that a fault ends.
  std::map<double, std::shared_ptr<OpenWatch>> watches_{};
};

}  // namespace causalcheck
