#pragma once

#include <cstdint>
#include <deque>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "harness/backend.h"
#include "harness/store/network_steps.h"
#include "harness/store/node_context.h"
#include "harness/store/nodes/node_event_queue.h"
#include "harness/store/nodes/node_life.h"
#include "harness/support/files/file_descriptor.h"

namespace causalcheck {

/// The client whose verb of a node is running on this thread.
[[nodiscard]] ClientId client_of_current_call();

/// The event loop of a set of nodes in C++, as docs/spec/network-protocol.md defines it.
class NodeNetwork final : private StorePoints::Network {
 public:
  /// Starts the nodes. Throws what they throw.
  NodeNetwork(std::shared_ptr<const NodeSet> set, const RunInfo& run, StorePoints& points);
  ~NodeNetwork() override;
  NodeNetwork(const NodeNetwork&) = delete;
  NodeNetwork& operator=(const NodeNetwork&) = delete;

  /// Of node 0, until it crashes.
  [[nodiscard]] const OpenApiStore& first_store() const { return *lives_.front().store; }

  void perform(const std::vector<NetworkStep>& steps, NetworkReport& report);

 private:
  friend class NodeLife;

  struct Event {
    enum class Kind : std::uint8_t { kMessage, kTimer, kCall };
    Kind kind = Kind::kMessage;
    bool is_cancelled = false;
    std::uint32_t node = 0;
    std::uint32_t number = 0;  // of a call, or the sender of a message
    std::uint32_t connection = 0;
    std::uint32_t depth = 0;
    Position sent = 0;  // if it is traced
    std::shared_ptr<const void> message{};
    std::shared_ptr<NodeTimer> timer{};
  };
  using Turn = NodeEventQueue::Turn;  // its event is an index into `events_`
  struct Link {
    std::optional<NetworkStep> rule{};
    Datum delays{};            // of the rule, if they vary
    std::size_t messages = 0;  // that it has met
    std::int64_t floor = 0;
    std::vector<Turn> delayed{};
    std::uint32_t connection = 0;
    std::uint32_t known = 0;
  };
  struct Node {
    NodeLife* life = nullptr;
    std::any kept{};  // while it is down
    std::any durable{};
    std::int64_t sync_ms = 1;
    std::vector<Turn> inbox{};
    bool is_paused = false;
    bool keeps_messages = false;
    std::int64_t skew = 0;
    std::int64_t drew_at = 0;
    std::uint32_t draws = 0;
  };
  struct Call {
    Invocation invocation{};
    ClientId client = 0;
    std::uint32_t tries = 0;
    std::uint32_t node = 0;
    std::uint32_t moves = 0;  // of its client, when it was made
    bool is_open = true;
    bool is_finished = false;  // in the current event
  };
  struct Moved {
    std::uint32_t node = 0;
    std::uint32_t moves = 0;
  };

  [[nodiscard]] std::uint32_t current_node() const override { return current_; }
  void note_fired(const Datum& number) override;
  void close_all();
  void perform(const NetworkStep& step);
  void run(const NetworkStep& step);
  /// Returns the node, if the event has reached it.
  std::optional<std::uint32_t> run_event(const Turn& turn);
  void inspect(std::uint32_t id);
  void call_own_invariants(std::uint32_t id);
  void take_verdict(std::uint32_t id, const Datum& verdict);
  void note(std::uint32_t id, NetworkEvent::Kind kind, std::string text = {});
  /// Comes before any code of a node.
  void enter(std::uint32_t id);
  /// Writes a row that begins with the tick and the clock, and goes on with `rest`.
  void journal(const char* list, std::initializer_list<Datum> rest) const;
  void receive(const Event& event);
  template <class Work>
  void run_node_code(std::uint32_t node, const Work& work);
  void start(std::uint32_t id);
  void die(std::uint32_t id);
  void crash(std::uint32_t id, bool keeps_messages);
  void close(NodeLife& life);
  void resume(std::uint32_t id);
  void heal(Link& link);
  void connect(std::uint32_t a, std::uint32_t b);
  void call(const NetworkStep& step);
  void make(std::uint32_t number);
  void finish(std::uint32_t number, const NodeLife& life, ApiReply reply);
  void end_finished();
  void end(std::uint32_t number, ApiReply reply);
  void send(std::uint32_t from, std::uint32_t to, std::shared_ptr<const void> message);
  void schedule_timer(std::int64_t ms, std::shared_ptr<NodeTimer> timer);
  Turn schedule(std::int64_t due, Event&& event);
  void watch_for_storm(std::uint32_t node, std::uint32_t depth);
  [[nodiscard]] std::uint64_t random(std::uint32_t id);
  [[nodiscard]] bool is_over() const { return told_.is_over(); }
  [[nodiscard]] bool is_alive(std::uint32_t id) const { return nodes_[id].life->is_alive; }
  [[nodiscard]] Link& link(std::uint32_t from, std::uint32_t to) {
    return links_[from * nodes_.size() + to];
  }
  [[nodiscard]] std::uint32_t moves_of(ClientId client) const;

  const std::shared_ptr<const NodeSet> set_;
  StorePoints& points_;
  const std::uint32_t seed_;
  const bool traces_;
  const std::uint64_t burst_max_;
  const FileDescriptor journal_;
  std::int64_t clock_ = 0;
  Position tick_ = 0;
  std::uint64_t scheduled_ = 0;
  std::size_t sends_ = 0;
  std::size_t notes_ = 0;
  std::size_t open_calls_ = 0;
  std::uint32_t depth_ = 0;  // of the message that is being received
  std::int64_t burst_at_ = 0;
  std::uint64_t burst_ = 0;          // the deep sends at that time
  std::uint64_t earlier_burst_ = 0;  // and in the busy milliseconds right before it
  NetworkStep until_{};              // its count is what is left
  NetworkReport told_{};
  decltype(NodeSet::invariant) invariant_ = set_->invariant;
  bool checks_events_ = false;
  bool watches_states_ = false;
  std::uint32_t current_ = 0;  // the node whose code is running, or ran last

  const std::shared_ptr<SessionTokens> tokens_ = std::make_shared<SessionTokens>();
  std::deque<NodeLife> lives_{};
  std::vector<Node> nodes_;
  std::vector<Link> links_;
  NodeEventQueue queue_{};
  std::vector<Event> events_{};
  std::vector<std::size_t> free_events_{};
  std::deque<Call> calls_{};
  std::vector<std::pair<std::uint32_t, ApiReply>> finished_{};
  std::map<ClientId, Moved> moved_{};
};

}  // namespace causalcheck
