#pragma once

#include <deque>
#include <functional>
#include <utility>
#include <vector>

#include "harness/testing/nodes.h"

/// Holds back what must not happen before a node's changes of `kept` are durable.
template <class Message>
class NodeDisk {
 public:
  NodeDisk(causalcheck::Node<Message>& node, bool needs_sync)
      : node_(node), needs_sync_(needs_sync) {}

  void mark_changed() { is_changed_ = needs_sync_; }

  /// Starts a sync if there are new changes.
  void flush() {
    if (!std::exchange(is_changed_, false)) return;
    syncs_.emplace_back();
    node_.sync([this] {
      const auto waiting = std::move(syncs_.front());
      syncs_.pop_front();
      for (const auto& action : waiting) action();
    });
  }

  template <class Action>
  void when_durable(Action action) {
    flush();
    if (syncs_.empty()) return action();
    syncs_.back().emplace_back(std::move(action));
  }

  /// Sends when all changes so far are durable. Planted bugs set `too_early`.
  void send(int to, Message message, bool too_early = false) {
    flush();
    if (too_early || syncs_.empty()) return node_.send(to, std::move(message));
    when_durable([this, to, held = std::move(message)] { node_.send(to, held); });
  }

 private:
  causalcheck::Node<Message>& node_;
  bool needs_sync_;
  bool is_changed_ = false;
  /// For each unfinished sync, what waits for it.
  std::deque<std::vector<std::function<void()>>> syncs_{};
};
