#pragma once

#include <any>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "harness/api_store.h"
#include "harness/store/node_context.h"
#include "harness/testing/message_text.h"

namespace causalcheck {

/// What one node of a simulated network gets at each start (docs/reference/networks.md). Copy it or
/// keep a reference; both are valid until the end of the run. After the node's crash, `send` and
/// the timers do nothing.
template <class Message>
class Node {
 public:
  using Milliseconds = std::chrono::milliseconds;

  Node(NodeContext& context, int count) : context_(&context) {
    for (int other = 0; other < count; ++other) {
      if (other != id()) peers_.push_back(other);
    }
  }

  /// Its number, from 0, and those of the other nodes.
  [[nodiscard]] int id() const { return context_->id(); }
  [[nodiscard]] const std::vector<int>& peers() const { return peers_; }

  /// The one object that survives a crash, as a copy of that moment. It is value-initialised at
  /// first.
  template <class Kept>
  [[nodiscard]] Kept& kept() const {
    static_assert(std::is_copy_constructible_v<Kept>, "a crash copies what a node keeps");
    std::any& held = context_->kept();
    return held.has_value() ? std::any_cast<Kept&>(held) : held.emplace<Kept>();
  }

  void send(int to, Message message) const {
    context_->send(to, std::make_shared<const Message>(std::move(message)));
  }

  void on_message(std::function<void(int from, const Message&)> handler) const {
    context_->on_message([handler = std::move(handler)](int from, const void* message) {
      handler(from, *static_cast<const Message*>(message));
    });
  }

  /// With `links` "tcp": there is a new connection to `peer`. What was sent before may be lost.
  void on_connect(std::function<void(int peer)> handler) const {
    context_->on_connect(std::move(handler));
  }

  /// These two return what cancels the timer.
  std::function<void()> after(Milliseconds time, std::function<void()> fire) const {
    return context_->set_timer(time.count(), false, std::move(fire));
  }
  std::function<void()> every(Milliseconds time, std::function<void()> fire) const {
    return context_->set_timer(time.count(), true, std::move(fire));
  }

  /// The wall clock, since 1970. It can be off, and can jump.
  [[nodiscard]] Milliseconds now() const { return Milliseconds(context_->now_ms()); }
  /// A clock that never jumps.
  [[nodiscard]] Milliseconds monotonic() const { return Milliseconds(context_->monotonic_ms()); }
  [[nodiscard]] std::uint64_t random() const { return context_->random(); }

 private:
  NodeContext* context_;
  std::vector<int> peers_{};
};

/// A table of `count` nodes on a simulated network. `start` takes a Node<Message>&, and returns the
/// verbs of that node. It is called again after each crash.
template <class Message, class Start>
[[nodiscard]] ApiTable nodes(int count, Start start) {
  NodeSet set{count};
  set.start = [count, start](NodeContext& context) mutable -> ApiTable {
    const auto node = std::make_shared<Node<Message>>(context, count);
    context.own(node);
    return start(*node);
  };
  set.describe = [](const void* message) {
    return message_text(*static_cast<const Message*>(message));
  };
  return {.nodes = std::make_shared<const NodeSet>(std::move(set))};
}

}  // namespace causalcheck
