#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "checker/datum.h"
#include "harness/backend.h"

namespace causalcheck {

/// Throw it where a call certainly had no effect. Any other exception is a failure of the store.
class ApiRejected : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

/// A write, or its notification.
struct WatchedChange {
  std::string key{};
  std::optional<std::string> value{};  // none: a delete
  std::int64_t revision = 0;           // 0: the store tells none
};
using WatchedChanges = std::vector<WatchedChange>;

struct NodeSet;

/// The whole API of a store in this process. docs/reference/tables.md lists the verbs and the
/// contract. Its functions own the store: that is closed when the last of them is destroyed.
struct ApiTable {
  using Arguments = std::vector<Datum>;
  /// By name: "get", "get.peek" for one of several ways, "operation.lock" for one's own. A missing
  /// value is null. `ack` and `nack` get the message.
  std::map<std::string, std::function<Datum(const Arguments&)>> verbs{};
  /// "snapshot", "iterate", "cursor" and "namespace", which return the verbs of what they open.
  std::map<std::string, std::function<ApiTable(const Arguments&)>> opens{};
  Datum contract{};
  /// The kinds of the arguments of each of one's own operations, by its name.
  std::map<std::string, Datum> operations{};
  /// The names of those that only read, and of those whose result is an id that the store makes up.
  std::vector<std::string> read_only{};
  std::vector<std::string> makes_ids{};
  /// Makes the model of those operations: a simple implementation with the same verbs.
  std::function<ApiTable()> reference{};
  /// Whether several threads may call it at once. Otherwise no calls overlap.
  bool is_thread_safe = false;

  /// Takes the changes that came in one message, or the error that ends a watch, from any thread.
  using Notify = std::function<void(Result<WatchedChanges>)>;
  /// Watches a key or prefix, behind the revision `after` unless that is 0. Returns what ends it.
  using Watch = std::function<std::function<void()>(const std::string& target, const Notify& notify,
                                                    std::int64_t after)>;
  /// "watch", "watchPrefix" and "subscribe" (docs/reference/tables.md), of a store whose keys and
  /// values are text.
  std::map<std::string, Watch> watches{};

  /// The store is new and empty, and the test may destroy all data that it can reach. Otherwise
  /// keys get a prefix, and some verbs are left out (docs/reference/your-data.md). A store that is
  /// served from its folder need not say so.
  bool disposable = false;

  /// The same verbs for one client alone (docs/reference/guarantees.md). `token` is what the verb
  /// "close" of an earlier connection returned, or null.
  std::function<ApiTable(const std::string& client, const Datum& token)> connect{};

  /// "put" returns the revision of its write. Of two puts of a key, the lower one is the older.
  bool has_revisions = false;

  /// Names of `verbs` and `opens` in their declared order, which decides the first way of a verb.
  /// Those that are not listed follow in alphabetical order.
  std::vector<std::string> order{};
  /// Whether the store takes its time from ApiEnvironment::now_ms, so that a test can move that
  /// clock instead of waiting. Not set: whether the store is seen to read it.
  std::optional<bool> clock{};
  /// Nodes on a simulated network, whose own tables have the verbs. `causalcheck::nodes` sets it.
  std::shared_ptr<const NodeSet> nodes{};
};

/// With `stable_results` in the contract, a verb passes a function that reads its result again.
/// `causalcheck::verbs` does that for each result that is returned by value.
[[nodiscard]] bool is_result_kept();
void keep_current_result(std::function<Datum()> read);

/// Where a table with the option `s3` finds its bucket (docs/reference/s3-endpoint.md).
struct S3Access {
  std::string endpoint{};  // such as http://127.0.0.1:40123; each client has its own
  std::string bucket{};    // new and empty in each run, and the same for all clients
  std::string region{};
  std::string access_key_id{};
  std::string secret_access_key{};
};

/// What a store is made from. It outlives the store.
class ApiEnvironment {
 public:
  virtual ~ApiEnvironment() = default;
  /// This run's choice for an option of the store. The first one is its default.
  [[nodiscard]] virtual Datum draw(const std::string& name, const std::vector<Datum>& choices) = 0;
  template <class Number>
  [[nodiscard]] Number draw_number(const std::string& name, std::initializer_list<Number> choices) {
    std::vector<Datum> all;
    for (const Number one : choices) all.push_back(Datum::of_number(static_cast<double>(one)));
    return static_cast<Number>(draw(name, all).number());
  }
  /// An empty directory for this run, which a reopened store gets again.
  [[nodiscard]] virtual const std::string& folder() = 0;
  /// A clock in milliseconds that the test moves. A store with expiry should read this one.
  [[nodiscard]] virtual double now_ms() const = 0;
  /// Throws unless the test has the option `s3`.
  [[nodiscard]] virtual S3Access s3() const {
    throw std::logic_error("env.s3() needs the option .s3 = true");
  }

  // For a reference (docs/guide/operations.md).
  /// Any number below `count`. The store may do what the reference does for any of them.
  [[nodiscard]] static int choose(int count);
  /// True only for a call that a fault may have ended here. The reference then returns at once.
  [[nodiscard]] static bool interrupted() { return choose(0) == 1; }

  // Named points (docs/guide/points.md), for any thread. harness/points.h has them as macros.
  /// Mostly false. Where it is true, take a rare path; that counts as a fault.
  [[nodiscard]] virtual bool buggify(std::string_view /*name*/) { return false; }
  /// Some run has to come here with a true `condition`.
  virtual void sometimes(std::string_view /*name*/, bool /*condition*/) {}
};

using MakeApiTable = std::function<ApiTable(ApiEnvironment&)>;

/// A backend that calls `make` for every run, and checks the store against the model of its verbs.
/// `claims` are added to what any key-value store promises. Errors: kRejected, for a table that is
/// not valid.
[[nodiscard]] Result<std::unique_ptr<Backend>> make_api_backend(MakeApiTable make,
                                                                GuaranteeSet claims = {});

}  // namespace causalcheck
