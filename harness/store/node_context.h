#pragma once

#include <any>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "checker/invocation.h"
#include "harness/api_store.h"

// Nodes on a simulated network, without the types of their messages. Tests use the typed form of
// harness/testing/nodes.h.
namespace causalcheck {

struct NetworkReport;

struct NodeState {
  std::function<std::any()> read{};
  std::function<std::string(const std::any&)> describe{};
  /// Those of its members that `raft` in the contract needs, as an object.
  std::function<Datum(const std::any&)> raft_members{};
};

/// One life of a node, from a start to a crash. It is valid until the end of the run.
class NodeContext {
 public:
  virtual ~NodeContext() = default;

  [[nodiscard]] virtual int id() const = 0;
  [[nodiscard]] virtual std::any& kept() = 0;
  virtual void send(int to, std::shared_ptr<const void> message) = 0;
  virtual void on_message(std::function<void(int from, const void* message)> handler) = 0;
  virtual void on_connect(std::function<void(int peer)> handler) = 0;
  /// Returns what cancels the timer.
  virtual std::function<void()> set_timer(std::int64_t ms, bool repeats,
                                          std::function<void()> fire) = 0;
  [[nodiscard]] virtual std::int64_t now_ms() const = 0;
  [[nodiscard]] virtual std::int64_t monotonic_ms() const = 0;
  [[nodiscard]] virtual std::uint64_t random() = 0;
  /// Runs `work` as the node's next event.
  virtual void post(std::function<void()> work) = 0;
  /// Keeps `object` until the end of the run.
  virtual void own(std::shared_ptr<void> object) = 0;

  // The defaults are those of a disk that syncs every write, and of a network without an invariant.
  virtual void sync(std::function<void()> done) { post(std::move(done)); }
  virtual void sync_now() {}
  virtual void offer_state(const NodeState& /*state*/) {}

  /// Writes a copy of a part of `kept` into the durable one, which may still be empty.
  using DurableWrite = std::function<void(std::any& durable)>;
  virtual void sync_part(DurableWrite /*write*/, std::function<void()> done) {
    post(std::move(done));
  }
  virtual void sync_part_now(DurableWrite /*write*/) {}
  [[nodiscard]] virtual bool buggify(std::string_view /*name*/) { return false; }
  virtual void sometimes(std::string_view /*name*/, bool /*condition*/) {}
};

struct NodeSet {
  int count = 0;
  std::function<ApiTable(NodeContext&)> start{};
  std::function<std::string(const void* message)> describe{};

  /// Set if the nodes are processes, which need real time. It waits until `ms` after their first
  /// start, or until it has posted what they did, and returns the time.
  std::function<std::int64_t(std::int64_t ms)> wait_until{};
  std::function<void(int node, bool is_paused)> pause{};
  /// They keep a set of numbers: each is put once, as its own key, and `keys` lists them.
  bool is_grow_only = false;
  /// The workload of Maelstrom that they serve, with its settings. Otherwise null.
  Datum workload{};
  /// Takes the state of a node after each of its events, and an empty one at its crash. Returns
  /// false or a text if the states are wrong. It remembers them, so each run needs its own copy.
  std::function<Datum(int node, std::any state)> invariant{};
  /// Adds to the report how the processes have lacked processor time, or were ended from outside.
  std::function<void(NetworkReport&)> report_starvation{};
};

/// Makes the current call of a node stay open when its function returns. The result ends it; all
/// but its first use are ignored. Throws AdapterMisuse in a table that is not that of a node.
[[nodiscard]] std::function<void(ApiReply)> defer_current_call();

}  // namespace causalcheck
