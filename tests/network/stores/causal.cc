// A causally consistent store: updates carry version vectors, and wait until their causes are
// applied. Of concurrent writes, the one with the later Lamport time wins.

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "adapters/folder/store_test.h"
#include "tests/network/stores/planted.h"

namespace {
namespace causal_store {

constexpr std::size_t kNodes = 3;
constexpr std::size_t kRepairBatch = 4;
constexpr std::chrono::milliseconds kDigestPeriod{50};

/// For each node, a number of its updates.
using VersionVector = std::vector<std::size_t>;

struct Update {
  std::size_t origin = 0;
  /// What the origin had applied. Its own item is also the position of this update in its log.
  VersionVector causes{};
  int time = 0;
  std::string key{};
  std::optional<std::string> value{};
};

struct Digest {
  VersionVector applied{};
};

struct Repair {
  std::vector<Update> updates{};
};

using Message = std::variant<Update, Digest, Repair>;

struct Version {
  int time = 0;
  std::size_t origin = 0;
  std::optional<std::string> value{};
};

struct Kept {
  int clock = 0;
  std::vector<std::vector<Update>> logs = std::vector<std::vector<Update>>(kNodes);
  std::map<std::string, Version> data{};
};

class Replica {
 public:
  explicit Replica(causalcheck::Node<Message>& node) : node_(node), kept_(node.kept<Kept>()) {
    if (is_planted("clock-not-kept")) kept_.clock = 0;
  }

  void put(const std::string& key, const std::string& value) { write(key, value); }
  void erase(const std::string& key) { write(key, std::nullopt); }

  [[nodiscard]] std::optional<std::string> get(const std::string& key) const {
    const auto found = kept_.data.find(key);
    return found == kept_.data.end() ? std::nullopt : found->second.value;
  }

  void send_digest() const { broadcast(Digest{applied()}); }

  void receive(int, const Update& update) {
    hold(update);
    apply_ready();
  }

  void receive(int from, const Digest& digest) const {
    Repair repair;
    for (std::size_t origin = 0; origin < kNodes; ++origin) {
      const std::vector<Update>& log = kept_.logs[origin];
      // The limit is for each origin, or updates that have to wait could crowd out their causes.
      const std::size_t end = std::min(log.size(), digest.applied[origin] + kRepairBatch);
      for (std::size_t at = digest.applied[origin]; at < end; ++at) {
        repair.updates.push_back(log[at]);
      }
    }
    if (!repair.updates.empty()) node_.send(from, std::move(repair));
  }

  void receive(int, const Repair& repair) {
    for (const Update& update : repair.updates) {
      if (is_planted("repair-unchecked") && is_next(update)) {
        apply(update);
      } else {
        hold(update);
      }
    }
    apply_ready();
  }

 private:
  void write(const std::string& key, const std::optional<std::string>& value) {
    const Update update{static_cast<std::size_t>(node_.id()), applied(), kept_.clock + 1, key,
                        value};
    if (is_planted("send-before-keep")) {
      broadcast(update);
      apply(update);
      return;
    }
    apply(update);
    broadcast(update);
  }

  void broadcast(const Message& message) const {
    for (const int peer : node_.peers()) node_.send(peer, message);
  }

  [[nodiscard]] VersionVector applied() const {
    VersionVector counts;
    for (const auto& log : kept_.logs) counts.push_back(log.size());
    return counts;
  }

  static std::size_t position(const Update& update) { return update.causes[update.origin]; }

  [[nodiscard]] bool is_next(const Update& update) const {
    return position(update) == kept_.logs[update.origin].size();
  }

  [[nodiscard]] bool is_ready(const Update& update) const {
    if (!is_next(update)) return false;
    if (is_planted("no-dependency-check")) return true;
    for (std::size_t origin = 0; origin < kNodes; ++origin) {
      if (update.causes[origin] > kept_.logs[origin].size()) return false;
    }
    return true;
  }

  void hold(const Update& update) { early_.try_emplace({update.origin, position(update)}, update); }

  void apply_ready() {
    for (auto held = early_.begin(); held != early_.end();) {
      const Update& update = held->second;
      if (position(update) < kept_.logs[update.origin].size()) {
        held = early_.erase(held);
      } else if (is_ready(update)) {
        apply(update);
        held = early_.begin();  // an update that was passed over may have waited for this one
      } else {
        ++held;
      }
    }
  }

  void apply(const Update& update) {
    kept_.logs[update.origin].push_back(update);
    kept_.clock = std::max(kept_.clock, update.time);
    Version& version = kept_.data[update.key];
    if (std::tie(version.time, version.origin) > std::tie(update.time, update.origin)) return;
    version = {update.time, update.origin, update.value};
    if (is_planted("no-tombstone") && !update.value) kept_.data.erase(update.key);
  }

  causalcheck::Node<Message>& node_;
  Kept& kept_;
  /// A crash may lose these, since digests ask for them again.
  std::map<std::pair<std::size_t, std::size_t>, Update> early_{};
};

auto start(causalcheck::Node<Message>& node) {
  const auto replica = std::make_shared<Replica>(node);
  node.on_message([replica](int from, const Message& message) {
    std::visit([&](const auto& body) { replica->receive(from, body); }, message);
  });
  node.every(kDigestPeriod, [replica] { replica->send_digest(); });
  return causalcheck::verbs(replica)
      .put(&Replica::put)
      .get(&Replica::get)
      .erase(&Replica::erase)
      .contract("consistency", "causal");
}

}  // namespace causal_store
}  // namespace

CAUSALCHECK_STORE(Causal, Holds, {.disposable = true}) {
  return causalcheck::nodes<causal_store::Message>(causal_store::kNodes, causal_store::start);
}
