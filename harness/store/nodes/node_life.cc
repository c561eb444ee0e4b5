#include "harness/store/nodes/node_life.h"

#include <fmt/format.h>

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "harness/store/nodes/node_network.h"

namespace causalcheck {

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

void NodeLife::sync(std::function<void()> done) {
  if (!is_alive) return;
  network_.told_.has_syncs = true;
  network_.note(node, NetworkEvent::Kind::kSync);
  auto finish = [this, copy = kept_, number = ++syncs_, done = std::move(done)]() mutable {
    make_durable(std::move(copy), number);
    done();
  };
  last_sync_due_ = std::max(last_sync_due_, network_.clock_ + network_.nodes_[node].sync_ms);
  network_.schedule(last_sync_due_,
                    {.kind = NodeNetwork::Event::Kind::kTimer,
                     .node = node,
                     .timer = std::make_shared<NodeTimer>(NodeTimer{this, std::move(finish)})});
}

void NodeLife::sync_now() {
  if (is_alive) make_durable(kept_, ++syncs_);
}

void NodeLife::make_durable(std::any copy, std::uint64_t sync) {
  network_.told_.has_syncs = true;
  network_.note(node, NetworkEvent::Kind::kSynced);
  if (sync < durable_sync_) return;
  durable_sync_ = sync;
  network_.nodes_[node].durable = std::move(copy);
}

std::int64_t NodeLife::now_ms() const {
  constexpr std::int64_t kWallClockStartMs = 1'767'225'600'000;
  return kWallClockStartMs + network_.clock_ + network_.nodes_[node].skew;
}

std::int64_t NodeLife::monotonic_ms() const { return network_.clock_; }

std::uint64_t NodeLife::random() { return network_.random(node); }

}  // namespace causalcheck
