#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "adapters/protocols/network/network.h"
#include "harness/store/runtime.h"

namespace causalcheck {

/// Gets messages through a network that loses them: what did not arrive is sent again until it has.
///
/// Nodes can be cut off and slowed down, and what was held back goes on when that is over. Needs no
/// more of a Runtime than `now` and `choose`; neither may let another caller in. A message may
/// arrive twice, and later than one that was sent after it.
class Courier {
 public:
  Courier(const LinkSettings& links, std::uint32_t nodes);

  void send(NodeId from, NodeId to, std::uint64_t content, Runtime& runtime);
  /// Sends again what is due by now.
  void advance(Runtime& runtime);
  /// The next message that has arrived at `node` by `until`.
  [[nodiscard]] std::optional<Packet> take(NodeId node, Time until) {
    return network_.take(node, until);
  }
  /// When the next message arrives at `node`, as far as is known; else Time::max().
  [[nodiscard]] Time next_arrival(NodeId node) const { return network_.next_arrival(node); }
  /// When `advance` has something to do; Time::max() when nothing is to be sent again.
  [[nodiscard]] Time next_work() const { return outbox_.empty() ? Time::max() : outbox_[0].due; }

  /// What goes between `node` and others waits until `heal`.
  void cut(NodeId node) { nodes_[node].cut = true; }
  void heal(NodeId node);
  /// It leaves `delay` later, until `catch_up`.
  void slow(NodeId node, Time delay) { nodes_[node].delay = delay; }
  void catch_up(NodeId node);

  [[nodiscard]] Link& link(NodeId from, NodeId to) { return network_.link(from, to); }
  /// How often something was put on a link.
  [[nodiscard]] std::uint64_t sent() const { return sent_; }
  /// The longest that a message takes where nobody is cut off or slowed down.
  [[nodiscard]] static Time longest_way(const LinkSettings& links);

 private:
  struct Node {
    bool cut = false;
    Time delay{};
  };
  struct Outgoing {
    Time due{};
    std::uint64_t order = 0;
    NodeId from = 0;
    NodeId to = 0;
    std::uint64_t content = 0;
    std::uint32_t attempt = 0;  // 0: it was not yet held up by a slow node
  };

  void transmit(Outgoing message, Time now, Runtime& runtime);
  void keep(Outgoing message, Time due);
  void let_go(NodeId node);

  Network network_;
  std::vector<Node> nodes_;
  std::vector<Outgoing> outbox_{};  // a heap with the next due on top
  std::uint64_t kept_ = 0;
  std::uint64_t sent_ = 0;
  Time now_{};
};

}  // namespace causalcheck
