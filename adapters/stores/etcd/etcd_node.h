#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "adapters/support/http/http_origin.h"
#include "harness/support/result.h"

namespace causalcheck {

/// A key that a range found.
struct EtcdValue {
  std::string key{};
  std::string value{};
  std::int64_t revision = 0;  // of the transaction that created it
  std::int64_t modified = 0;  // of the one that wrote its value
};

/// Asks for the keys that start with `prefix`, in the order of their creation or against it.
struct EtcdRange {
  std::string_view prefix{};
  bool serializable = false;
  bool newest_first = false;
  std::int64_t created_since = 0;  // the smallest revision of creation
  std::uint32_t limit = 0;         // no more than so many; 0: all
  bool whole_key = false;          // `prefix` is a key, and no other is asked for
};

/// What a key has to be for a change to happen.
enum class EtcdCondition : std::uint8_t { kNone, kHolds, kIsNotThere };

/// A put of one key, or its deletion.
struct EtcdChange {
  std::string_view key{};
  std::optional<std::string_view> value{};  // nullopt: the key is deleted
  std::string_view along{};                 // a key that is put with a deletion
  EtcdCondition condition = EtcdCondition::kNone;
  std::string_view expected{};  // that the key `kHolds`
  /// A key that no other request has. With it the change is made once, however often it is sent.
  std::string_view receipt{};
};

/// One read or write of a transaction.
struct EtcdStep {
  std::string_view key{};
  bool reads = false;
  std::optional<std::string_view> value{};  // of a write; nullopt: the key is deleted
};

/// What a transaction answered: what each step found, nullopt for writes and where nothing is.
struct EtcdAnswers {
  std::int64_t revision = 0;  // of what it wrote
  std::vector<std::optional<EtcdValue>> found{};
};

/// The body of a request for a watch of `key`, from revision `since` on; 0: from now on.
[[nodiscard]] std::string etcd_watch_request(std::string_view key, bool is_prefix,
                                             std::int64_t since);
/// The events in one line of its response. A delete has no revision of creation.
/// Errors: the watch has ended.
[[nodiscard]] Result<std::vector<EtcdValue>> etcd_watch_events(std::string_view line);

class EtcdLogin;

/// The connections to one node, and the login that requests go through, if there is one.
struct EtcdOrigin {
  HttpOrigin http;
  const std::shared_ptr<EtcdLogin> login{};

  [[nodiscard]] Result<HttpAnswer> send(const HttpRequest& request, std::chrono::nanoseconds limit);
  [[nodiscard]] const std::string& authority() const { return http.authority(); }
};

/// One node of an etcd cluster, by the JSON gateway of its client port (etcd 3.4 and later).
///
/// For any number of threads. Errors: as HttpClient::send; kRejected when etcd refused the request
/// before it did anything; kConnectionLost when it answered that something went wrong, which leaves
/// open what became of the request; kUndecodable when the answer is none of etcd's.
class EtcdNode {
 public:
  explicit EtcdNode(HttpServer server) : EtcdNode(std::move(server), nullptr) {}
  /// With a `login`, requests carry its token and are repeated when they are throttled. So every
  /// write needs a receipt.
  EtcdNode(HttpServer server, std::shared_ptr<EtcdLogin> login)
      : origin_{HttpOrigin(std::move(server)), std::move(login)} {}

  /// The same node as `client`, a label, reaches it by `routes`. Errors: there is no way.
  [[nodiscard]] Result<std::unique_ptr<EtcdNode>> routed(Routes* routes,
                                                         std::string_view client) const;

  /// Creates `key`, in one transaction that does nothing when it is there already. The revision of
  /// its creation, now or then. Errors: see above.
  [[nodiscard]] Result<std::int64_t> create(std::string_view key, std::string_view value,
                                            std::chrono::nanoseconds limit);
  /// Does `change` in one transaction, and gives its revision; nullopt when the condition did not
  /// hold, and nothing happened. Errors: see above.
  [[nodiscard]] Result<std::optional<std::int64_t>> change(const EtcdChange& change,
                                                           std::chrono::nanoseconds limit);
  /// Does all of `steps` in one transaction, and puts `along` with them when they delete.
  /// `serializable` is for reads alone, `receipt` (see EtcdChange) for the others. Errors: see
  /// above.
  [[nodiscard]] Result<EtcdAnswers> transact(const std::vector<EtcdStep>& steps,
                                             std::string_view along, bool serializable,
                                             std::chrono::nanoseconds limit,
                                             std::string_view receipt = {});
  /// Errors: see above.
  [[nodiscard]] Result<std::vector<EtcdValue>> range(const EtcdRange& range,
                                                     std::chrono::nanoseconds limit);
  /// The first puts that a watch of `prefix` from revision `since` on delivers; waits for some.
  /// Nullopt when that revision was compacted. Errors: see above.
  [[nodiscard]] Result<std::optional<std::vector<EtcdValue>>> watch(std::string_view prefix,
                                                                    std::int64_t since,
                                                                    std::chrono::nanoseconds limit);
  /// Drops the history of the whole store. Errors: see above; kRejected when there is none to drop.
  [[nodiscard]] Result<void> compact(std::chrono::nanoseconds limit);
  /// Removes what starts with `prefix`. The revision of the store after it. Errors: see above.
  [[nodiscard]] Result<std::int64_t> remove(std::string_view prefix,
                                            std::chrono::nanoseconds limit);
  /// What lies below `prefix`, which ends in '/': each once, up to its next '/'. Errors: see above.
  [[nodiscard]] Result<std::vector<std::string>> folders(std::string_view prefix,
                                                         std::chrono::nanoseconds limit);
  /// Whether it is the leader, as far as it knows. Errors: see above.
  [[nodiscard]] Result<bool> leads(std::chrono::nanoseconds limit);
  /// Makes `other` the leader in its place. Errors: see above.
  [[nodiscard]] Result<void> hand_lead_to(EtcdNode& other, std::chrono::nanoseconds limit);
  /// That it is part of a cluster that takes writes. Errors: why not.
  [[nodiscard]] Result<void> healthy(std::chrono::nanoseconds limit);

  [[nodiscard]] const std::string& authority() const { return origin_.authority(); }
  /// As HttpOrigin::explain.
  [[nodiscard]] std::string explain(const Error& error) { return origin_.http.explain(error); }

 private:
  /// The alarms that were raised, for people; empty: none, or it does not say.
  [[nodiscard]] std::string alarms(std::chrono::nanoseconds limit);

  EtcdOrigin origin_;
};

}  // namespace causalcheck
