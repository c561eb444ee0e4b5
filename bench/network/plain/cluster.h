#pragma once

#include <any>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "harness/store/node_context.h"

namespace plain {

/// Virtual milliseconds.
using Time = std::int64_t;
using Finish = std::function<void(causalcheck::ApiReply)>;

/// The nodes, network and disks of one run. Each run draws how slow and lossy they are, and each
/// message and sync then draws its own fate. A broken invariant or a node's error is thrown.
class Cluster {
 public:
  Cluster(std::shared_ptr<const causalcheck::NodeSet> set, std::uint64_t seed);
  ~Cluster();

  int below(int limit) { return static_cast<int>(random_() % static_cast<std::uint64_t>(limit)); }
  bool percent(int chance) { return below(100) < chance; }
  int one_of(std::initializer_list<int> all) {
    return all.begin()[below(static_cast<int>(all.size()))];
  }

  [[nodiscard]] int size() const { return set_->count; }
  [[nodiscard]] Time now() const { return now_; }
  /// The verbs and contract of a node that is up.
  [[nodiscard]] const causalcheck::ApiTable& table(int id);

  void after(Time delay, std::function<void()> event) {
    events_.emplace(now_ + delay, std::move(event));
  }
  void step();
  /// `finish` may be called never, or more than once.
  void call(int id, const std::string& verb, const causalcheck::ApiTable::Arguments& arguments,
            const Finish& finish);

  void inject_fault();
  /// Ends all faults, except that the nodes of `dead` are down from now on.
  void heal(const std::set<int>& dead);

 private:
  class Life;
  struct Machine {
    Life* life = nullptr;  // null while it is down
    std::any durable{};
    Time paused_until = 0;
    Time skew = 0;
  };

  Machine& machine_of(int id) { return machines_[static_cast<std::size_t>(id)]; }
  void start(int id);
  void crash(int id);
  void inspect(const Life& life);
  void run_on(Life* life, const std::function<void()>& event);
  void transmit(int from, int to, const std::shared_ptr<const void>& message);

  std::shared_ptr<const causalcheck::NodeSet> set_;
  std::mt19937_64 random_;
  int delay_max_ = one_of({2, 10, 40});
  int sync_max_ = one_of({2, 10, 40});
  int loss_percent_ = one_of({0, 2, 10, 25});
  int duplicate_percent_ = one_of({0, 2, 10});
  int late_percent_ = one_of({0, 2, 10});
  bool is_healed_ = false;
  Time now_ = 0;
  std::vector<Machine> machines_;
  std::vector<std::unique_ptr<Life>> lives_;
  std::map<std::pair<int, int>, Time> cut_until_{};
  std::multimap<Time, std::function<void()>> events_{};
};

}  // namespace plain
