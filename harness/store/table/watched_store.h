#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "checker/model/table_offer.h"
#include "harness/backend.h"
#include "harness/store/adapter_kind.h"
#include "harness/store/backend_url.h"
#include "harness/store/offers_api.h"
#include "harness/store/table/api_watch.h"

// The watches of a built-in server, as verbs of the whole API (docs/reference/tables.md).

namespace causalcheck {

inline constexpr SettingHelp kWatchesSetting{
    "watches", "off|on", "test it as a table of verbs, with every notification of watches"};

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
  /// `list`, or one of the further verbs that its WatchApi was given. None of them notifies.
  [[nodiscard]] virtual Result<Datum> invoke(const Invocation& call, Time limit) = 0;
  /// Drops old revisions. Only of a store whose watches are `resumable`.
  [[nodiscard]] virtual Result<void> compact(Time /*limit*/) {
    return Error(ErrorCode::kRejected, "it keeps no old revisions");
  }
};

/// What a backend with watches=on offers. Thread-safe.
class WatchApi final : public OffersApi {
 public:
  /// `promised` are the words of the contract's `watch`.
  explicit WatchApi(std::vector<Datum> promised, std::vector<Datum> further_verbs = {});

  /// Of linearizable keys.
  [[nodiscard]] static Declaration promises();
  /// Ends all watches. The keys of the next run begin with `prefix`.
  void begin_run(std::string prefix);
  /// This object and `runtime` outlive the session.
  [[nodiscard]] std::unique_ptr<Session> open(std::unique_ptr<WatchedStore> store,
                                              Runtime& runtime);

  [[nodiscard]] const Datum& api_offer() const override { return offer_.json; }
  [[nodiscard]] const Datum& api_offer_of_run() const override { return offer_.json; }
  [[nodiscard]] Result<std::size_t> make_calls(std::span<ApiCall>) override {
    return Error(ErrorCode::kRejected, "it takes calls only through sessions");
  }
  [[nodiscard]] Result<Datum> step_model(double, std::span<const ApiCall>, const Datum&) override {
    return Error(ErrorCode::kRejected, "it has no operations of its own");
  }

 private:
  class WatchSession;

  const TableOffer offer_;
  std::mutex mutex_{};  // guards the rest
  std::string prefix_{};
  /// By handle. They outlast the sessions that a fault ends.
  std::map<double, std::shared_ptr<ApiWatch>> watches_{};
};

}  // namespace causalcheck
