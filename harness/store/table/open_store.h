#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>

#include "checker/invocation.h"
#include "harness/backend.h"
#include "harness/store/quiet_mutex.h"
#include "harness/store/table/api_watch.h"
#include "harness/store/table/kept_results.h"
#include "harness/store/table/store_clock.h"
#include "harness/store/table/store_points.h"
#include "harness/support/files/temporary_folder.h"

namespace causalcheck {

class NodeNetwork;

/// By client, for those that have had a connection: what its `close` returned.
using SessionTokens = std::map<std::string, Datum>;

/// The store of one run in this process, with its handles. Thread-safe.
class OpenApiStore final : private ApiEnvironment {
 public:
  /// `make` outlives this object. Throws what it throws. Without `place` the folder is a new one.
  OpenApiStore(const MakeApiTable& make, std::map<std::string, std::uint32_t> options,
               std::string place = {}, const RunInfo& run = {},
               std::shared_ptr<StorePoints> points = StorePoints::make());
  /// The table of one node, which shares `tokens` with the others.
  OpenApiStore(std::shared_ptr<SessionTokens> tokens, const MakeApiTable& make);
  ~OpenApiStore() override;
  OpenApiStore(const OpenApiStore&) = delete;
  OpenApiStore& operator=(const OpenApiStore&) = delete;

  /// As OffersApi::api_offer.
  [[nodiscard]] Datum offer() const;
  [[nodiscard]] const ApiTable& table() const { return *table_; }
  /// This client calls the store's own table, and opens no connection.
  static constexpr ClientId kUnconnected = std::numeric_limits<ClientId>::max();
  [[nodiscard]] ApiReply call(const Invocation& call, ClientId client = 0);
  /// Makes the calls of a burst, and fills in their replies and spans. No other call is open.
  void burst(std::span<ApiCall> calls);
  /// Calls `function` with `arguments`, and converts byte keys on the way in and out.
  [[nodiscard]] Datum apply(const std::function<Datum(const ApiTable::Arguments&)>& function,
                            const Datum& arguments) const {
    return for_harness(function(for_store(arguments).items()));
  }
  /// Null unless the table is a set of nodes.
  [[nodiscard]] NodeNetwork* network() const { return network_.get(); }

  // Of the table of a node.
  /// Treats the result that `call` has given to its callback like one that it has returned.
  void take_late_result(const Invocation& call, ApiReply& reply);
  /// Keeps their tokens.
  void close_connections();

 private:
  struct Handle {
    std::shared_ptr<ApiTable> table{};  // null for a message
    Datum message{};
    bool can_move = true;
    bool is_transaction = false;
  };

  [[nodiscard]] Datum draw(const std::string& name, const std::vector<Datum>& choices) override;
  [[nodiscard]] const std::string& folder() override;
  [[nodiscard]] double now_ms() const override;
  [[nodiscard]] S3Access s3() const override;
  [[nodiscard]] bool buggify(std::string_view name) override {
    return points_ != nullptr && points_->buggify(name);
  }
  void sometimes(std::string_view name, bool condition) override {
    if (points_ != nullptr) points_->sometimes(name, condition);
  }

  [[nodiscard]] Datum for_store(const Datum& arguments) const;
  [[nodiscard]] Datum for_harness(Datum result) const;

  /// None if the call is skipped.
  [[nodiscard]] std::optional<Datum> perform(const Invocation& call, ClientId client);
  [[nodiscard]] std::optional<Datum> on_handle(const Invocation& call, ClientId client);
  [[nodiscard]] std::optional<Datum> on_table(const ApiTable& table, const Invocation& call);
  [[nodiscard]] std::shared_ptr<ApiTable> table_of(const Datum& space, ClientId client);
  [[nodiscard]] std::optional<Datum> reconnect(const std::string& client, const std::string& giver);
  /// With `mutex_` held.
  void disconnect(const std::string& client);
  /// Destroys the store and all that it has opened.
  void close(ClientId client);
  void drop_table();
  /// Calls the store's own `close`, if it has one that has not been called. False otherwise.
  bool call_own_close(const ApiTable& table);
  [[nodiscard]] std::optional<Datum> on_watch(ApiWatch& watch, const Invocation& call,
                                              ClientId client);
  /// The calls that end the open watches and transactions.
  [[nodiscard]] std::vector<Invocation> closings();

  const MakeApiTable& make_;
  const std::map<std::string, std::uint32_t> options_;
  const std::string place_;
  const std::string run_id_;
  const std::shared_ptr<StorePoints> points_{};  // null for the table of a node
  std::map<std::string, Datum> drawn_{};         // the choices of each option
  std::optional<TemporaryFolder> folder_{};
  mutable StoreClock clock_{};
  std::optional<ApiReply> setup_failure_{};  // an assertion, which is the reply to every call
  std::atomic<int> open_calls_{0};
  std::shared_ptr<ApiTable> table_{};
  bool is_thread_safe_ = false;
  bool has_revisions_ = false;
  bool has_concurrent_close_ = false;
  bool has_byte_keys_ = false;
  std::atomic<bool> is_closed_{false};
  std::optional<KeptResults> kept_{};
  QuietMutex in_turn_{};  // held during each call of a store that is not
  QuietMutex mutex_{};    // guards the rest
  std::map<std::string, std::shared_ptr<ApiTable>> connections_{};
  std::shared_ptr<SessionTokens> tokens_ = std::make_shared<SessionTokens>();
  std::map<std::pair<const ApiTable*, Datum>, std::shared_ptr<ApiTable>> namespaces_{};
  std::map<double, Handle> handles_{};
  std::map<double, std::shared_ptr<ApiWatch>> watches_{};  // they outlast a reopening
  std::unique_ptr<NodeNetwork> network_;
};

/// The function for `call` among `all`: its way, or the first one in `order` or else by name. Null
/// if there is none.
template <class Function>
[[nodiscard]] const Function* function_for(const std::map<std::string, Function>& all,
                                           const Invocation& call,
                                           std::span<const std::string> order = {}) {
  if (all.empty()) return nullptr;
  const std::string method = call.method();
  auto found = all.lower_bound(method);
  if (found == all.end()) return nullptr;
  if (found->first == method) return &found->second;
  const std::string stem = method + '.';
  const auto first = std::ranges::find_if(
      order, [&](const std::string& name) { return name.starts_with(stem) && all.contains(name); });
  if (first != order.end()) found = all.find(*first);
  return found->first.starts_with(stem) ? &found->second : nullptr;
}

}  // namespace causalcheck
