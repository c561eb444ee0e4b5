#pragma once

#include <any>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "harness/store/node_context.h"
#include "harness/store/table/open_store.h"

namespace causalcheck {

class NodeLife;
class NodeNetwork;

struct NodeTimer {
  NodeLife* life = nullptr;
  std::function<void()> fire{};
  std::int64_t period = 0;  // 0: it fires once
  bool is_cancelled = false;
};

/// What the code of one node reaches its network through.
class NodeLife final : public NodeContext {
 public:
  NodeLife(NodeNetwork& network, std::uint32_t id, std::any kept)
      : node(id), network_(network), kept_(std::move(kept)) {}

  [[nodiscard]] int id() const override { return static_cast<int>(node); }
  [[nodiscard]] std::any& kept() override { return kept_; }
  void send(int to, std::shared_ptr<const void> message) override;
  void on_message(std::function<void(int, const void*)> handler) override {
    message_handler = std::move(handler);
  }
  void on_connect(std::function<void(int)> handler) override {
    connect_handler = std::move(handler);
  }
  std::function<void()> set_timer(std::int64_t ms, bool repeats,
                                  std::function<void()> fire) override;
  [[nodiscard]] std::int64_t now_ms() const override;
  [[nodiscard]] std::int64_t monotonic_ms() const override;
  [[nodiscard]] std::uint64_t random() override;
  void post(std::function<void()> work) override;
  void own(std::shared_ptr<void> object) override { owned_.push_back(std::move(object)); }

  void sync(std::function<void()> done) override;
  void sync_now() override;
  void offer_state(const NodeState& offered) override { state = offered; }
  void sync_part(DurableWrite write, std::function<void()> done) override;
  void sync_part_now(DurableWrite write) override;
  [[nodiscard]] bool buggify(std::string_view name) override;
  void sometimes(std::string_view name, bool condition) override;

  const std::uint32_t node;
  bool is_alive = true;
  std::function<void(int, const void*)> message_handler{};
  std::function<void(int)> connect_handler{};
  NodeState state{};
  std::string state_text{};  // the last one that was traced
  Datum watched{};           // and the last members that were reported
  MakeApiTable make{};
  std::unique_ptr<OpenApiStore> store{};

 private:
  NodeNetwork& network_;
  std::any kept_;
  std::vector<std::shared_ptr<void>> owned_{};
  /// Of each sync that has not ended: its write, and then those that have overtaken it.
  std::deque<std::vector<DurableWrite>> syncing_{};
  std::int64_t last_sync_due_ = 0;
};

}  // namespace causalcheck
