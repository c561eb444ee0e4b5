#include "harness/store/nodes/node_life.h"

#include <fmt/format.h>

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "harness/store/nodes/node_network.h"

namespace causalcheck {
namespace {

/// It can be called once, and so can each copy that was made before.
NodeContext::DurableWrite write_of_all(std::any kept) {
  return [kept = std::move(kept)](std::any& durable) mutable { durable = std::move(kept); };
}

}  // namespace

void NodeLife::send(int to, std::shared_ptr<const void> message) {
  if (to < 0 || to >= network_.set_->count) {
    throw std::out_of_range(fmt::format("send needs the id of a node, from 0 to {}, not {}",
                                        network_.set_->count - 1, to));
  }
  if (is_alive) network_.send(node, static_cast<std::uint32_t>(to), std::move(message));
}

std::function<void()> NodeLife::set_timer(std::int64_t ms, bool repeats,
                                          std::function<void()> fire) {
  constexpr std::int64_t kTimerMsMax = std::int64_t{1} << 31U;
  if (!is_alive) return [] {};
  ms = std::clamp<std::int64_t>(ms, 1, kTimerMsMax);
  const auto timer =
      std::make_shared<NodeTimer>(NodeTimer{this, std::move(fire), repeats ? ms : 0});
  network_.schedule_timer(ms, timer);
  return [weak = std::weak_ptr(timer)] {
    if (const auto set = weak.lock()) set->is_cancelled = true;
  };
}

void NodeLife::post(std::function<void()> work) {
  if (is_alive)
    network_.schedule_timer(0, std::make_shared<NodeTimer>(NodeTimer{this, std::move(work)}));
}

void NodeLife::sync(std::function<void()> done) { sync_part(write_of_all(kept_), std::move(done)); }

void NodeLife::sync_now() { sync_part_now(write_of_all(kept_)); }

void NodeLife::sync_part(DurableWrite write, std::function<void()> done) {
  if (!is_alive) return;
  network_.told_.has_syncs = true;
  network_.note(node, NetworkEvent::Kind::kSync);
  syncing_.emplace_back().push_back(std::move(write));
  auto finish = [this, done = std::move(done)] {
    for (const DurableWrite& one : syncing_.front()) one(network_.nodes_[node].durable);
    syncing_.pop_front();
    network_.note(node, NetworkEvent::Kind::kSynced);
    done();
  };
  last_sync_due_ = std::max(last_sync_due_, network_.clock_ + network_.nodes_[node].sync_ms);
  network_.schedule(last_sync_due_,
                    {.kind = NodeNetwork::Event::Kind::kTimer,
                     .node = node,
                     .timer = std::make_shared<NodeTimer>(NodeTimer{this, std::move(finish)})});
}

void NodeLife::sync_part_now(DurableWrite write) {
  if (!is_alive) return;
  network_.told_.has_syncs = true;
  network_.note(node, NetworkEvent::Kind::kSynced);
  for (std::vector<DurableWrite>& writes : syncing_) writes.push_back(write);
  write(network_.nodes_[node].durable);
}

bool NodeLife::buggify(std::string_view name) { return is_alive && network_.points_.buggify(name); }

void NodeLife::sometimes(std::string_view name, bool condition) {
  if (is_alive) network_.points_.sometimes(name, condition);
}

std::int64_t NodeLife::now_ms() const {
  constexpr std::int64_t kWallClockStartMs = 1'767'225'600'000;
  return kWallClockStartMs + network_.clock_ + network_.nodes_[node].skew;
}

std::int64_t NodeLife::monotonic_ms() const { return network_.clock_; }

std::uint64_t NodeLife::random() { return network_.random(node); }

}  // namespace causalcheck
