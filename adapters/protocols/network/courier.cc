#include "adapters/protocols/network/courier.h"

#include <algorithm>

namespace causalcheck {

Courier::Courier(const LinkSettings& links, std::uint32_t nodes) : network_(links), nodes_(nodes) {
  network_.grow(nodes);
}

Time Courier::longest_way(const LinkSettings& links) {
  const Time cut = links.partition_permille > 0 ? links.partition_length : Time{};
  return kAssuredTry * Link(links).round_trip() + cut + links.delay_high;
}

void Courier::send(NodeId from, NodeId to, std::uint64_t content, Runtime& runtime) {
  transmit({{}, 0, from, to, content, 0}, runtime.now(), runtime);
}

void Courier::advance(Runtime& runtime) {
  now_ = runtime.now();
  while (next_work() <= now_) {
    const Outgoing message = outbox_.front();
    std::pop_heap(outbox_.begin(), outbox_.end(), LaterDue());
    outbox_.pop_back();
    transmit(message, message.due, runtime);
  }
}

void Courier::transmit(Outgoing message, Time now, Runtime& runtime) {
  const Node& from = nodes_[message.from];
  const Node& to = nodes_[message.to];
  if (from.cut || to.cut) return keep(message, Time::max());
  const bool is_first = message.attempt == 0;
  message.attempt = std::max(message.attempt, 1U);
  const Time delay = std::max(from.delay, to.delay);
  if (is_first && delay > Time{}) return keep(message, now + delay);
  ++sent_;
  const bool is_assured = message.attempt >= kAssuredTry;
  const Transit transit = network_.send(message.from, message.to, message.content, now, runtime,
                                        is_assured ? Passage::kAssured : Passage::kAtRisk);
  if (transit.copies > 0) return;
  ++message.attempt;
  keep(message, now + network_.link(message.from, message.to).round_trip());
}

void Courier::keep(Outgoing message, Time due) {
  message.due = due;
  message.order = ++kept_;
  outbox_.push_back(message);
  std::push_heap(outbox_.begin(), outbox_.end(), LaterDue());
}

void Courier::heal(NodeId node) {
  nodes_[node].cut = false;
  let_go(node);
}

void Courier::catch_up(NodeId node) {
  nodes_[node].delay = {};
  let_go(node);
}

// What waits for `node` is tried again at once.
void Courier::let_go(NodeId node) {
  for (Outgoing& message : outbox_) {
    if (message.from == node || message.to == node) message.due = std::min(message.due, now_);
  }
  std::make_heap(outbox_.begin(), outbox_.end(), LaterDue());
}

}  // namespace causalcheck
