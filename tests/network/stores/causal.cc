// A causally consistent store: updates carry version vectors, and wait until their causes are
// applied. Of concurrent writes, the one with the later Lamport time wins.

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "adapters/folder/store_test.h"
#include "tests/network/stores/disk.h"
#include "tests/network/stores/extended.h"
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
  std::int64_t time = 0;
  std::string key{};
  std::optional<std::string> value{};
};

/// By origin and position.
using Updates = std::map<std::pair<std::size_t, std::size_t>, Update>;

struct Digest {
  VersionVector applied{};
};

struct Repair {
  std::vector<Update> updates{};
};

using Message = std::variant<Update, Digest, Repair>;

struct Version {
  std::int64_t time = 0;
  std::size_t origin = 0;
  std::optional<std::string> value{};
};

struct Kept {
  std::int64_t clock = 0;
  VersionVector applied = VersionVector(kNodes);
  /// The applied updates that a peer may still need.
  Updates log{};
  std::map<std::string, Version> data{};
};

class Replica {
 public:
  Replica(causalcheck::Node<Message>& node, bool is_extended)
      : node_(node), kept_(node.kept<Kept>()), disk_(node, is_extended) {
    if (is_planted("clock-not-kept")) kept_.clock = 0;
  }

  void put(const std::string& key, const std::string& value) { write(key, value); }
  void erase(const std::string& key) { write(key, std::nullopt); }

  [[nodiscard]] std::optional<std::string> get(const std::string& key) const {
    const auto found = kept_.data.find(key);
    return found == kept_.data.end() ? std::nullopt : found->second.value;
  }

  void put_durably(const std::string& key, const std::string& value,
                   const causalcheck::Done& done) {
    put(key, value);
    disk_.when_durable(done);
  }
  void erase_durably(const std::string& key, const causalcheck::Done& done) {
    erase(key);
    disk_.when_durable(done);
  }
  void get_durably(const std::string& key, const causalcheck::Done& done) {
    if (is_planted("read-before-sync")) return done(get(key));
    disk_.when_durable([done, value = get(key)] { done(value); });
  }

  /// Drops the updates that every peer has. The next sync makes that durable.
  void prune() {
    if (digests_.size() < node_.peers().size() && !is_planted("prune-skips-silent-peer")) return;
    std::erase_if(kept_.log, [&](const auto& logged) {
      return !digests_.empty() && std::ranges::all_of(digests_, [&](const auto& digest) {
        return position(logged.second) < digest.second[logged.second.origin];
      });
    });
  }

  void send_digest() { broadcast(Digest{kept_.applied}, is_planted("digest-before-sync")); }

  void receive(int, const Update& update) {
    hold(update);
    apply_ready();
  }

  void receive(int from, const Digest& digest) {
    digests_[from] = digest.applied;
    Repair repair;
    for (std::size_t origin = 0; origin < kNodes; ++origin) {
      // The limit is for each origin, or updates that have to wait could crowd out their causes.
      const std::size_t end =
          std::min(kept_.applied[origin], digest.applied[origin] + kRepairBatch);
      for (std::size_t at = digest.applied[origin]; at < end; ++at) {
        const auto logged = kept_.log.find({origin, at});  // a late digest asks for pruned ones
        if (logged != kept_.log.end()) repair.updates.push_back(logged->second);
      }
    }
    if (repair.updates.empty()) return;
    disk_.send(from, std::move(repair), is_planted("repair-before-sync"));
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
    if (is_planted("wall-clock-order")) {
      kept_.clock = std::max<std::int64_t>(kept_.clock + 1, node_.now().count());
    }
    const Update update{static_cast<std::size_t>(node_.id()), kept_.applied, kept_.clock + 1, key,
                        value};
    if (is_planted("send-before-keep")) {
      broadcast(update);
      apply(update);
      return;
    }
    apply(update);
    broadcast(update);
  }

  void broadcast(const Message& message, bool too_early = false) {
    for (const int peer : node_.peers()) disk_.send(peer, message, too_early);
  }

  static std::size_t position(const Update& update) { return update.causes[update.origin]; }

  [[nodiscard]] bool is_next(const Update& update) const {
    return position(update) == kept_.applied[update.origin];
  }

  [[nodiscard]] bool is_ready(const Update& update) const {
    if (!is_next(update)) return false;
    if (is_planted("no-dependency-check")) return true;
    for (std::size_t origin = 0; origin < kNodes; ++origin) {
      if (update.causes[origin] > kept_.applied[origin]) return false;
    }
    return true;
  }

  void hold(const Update& update) { early_.try_emplace({update.origin, position(update)}, update); }

  void apply_ready() {
    for (auto held = early_.begin(); held != early_.end();) {
      const Update& update = held->second;
      if (position(update) < kept_.applied[update.origin]) {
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
    kept_.log[{update.origin, kept_.applied[update.origin]++}] = update;
    disk_.mark_changed();
    if (!is_planted("wall-clock-order")) kept_.clock = std::max(kept_.clock, update.time);
    Version& version = kept_.data[update.key];
    if (std::tie(version.time, version.origin) > std::tie(update.time, update.origin)) return;
    version = {update.time, update.origin, update.value};
    if (is_planted("no-tombstone") && !update.value) kept_.data.erase(update.key);
  }

  causalcheck::Node<Message>& node_;
  Kept& kept_;
  NodeDisk<Message> disk_;
  /// A crash may lose these, since digests ask for them again.
  Updates early_{};
  /// The digest that came last from each peer.
  std::map<int, VersionVector> digests_{};
};

template <bool kIsExtended>
auto start(causalcheck::Node<Message>& node) {
  const auto replica = std::make_shared<Replica>(node, kIsExtended);
  node.on_message([replica](int from, const Message& message) {
    ++messages_received;
    std::visit([&](const auto& body) { replica->receive(from, body); }, message);
  });
  node.every(kDigestPeriod, [replica] { replica->send_digest(); });
  auto table = causalcheck::verbs(replica).contract("consistency", "causal");
  if (!kIsExtended) return table.put(&Replica::put).get(&Replica::get).erase(&Replica::erase);
  return table.put(&Replica::put_durably)
      .get(&Replica::get_durably)
      .erase(&Replica::erase_durably)
      .maintain(&Replica::prune, "prune")
      .contract("kept_needs_sync", true)
      .contract("tolerates", 1);
}

}  // namespace causal_store
}  // namespace

CAUSALCHECK_STORE(Causal, Holds, {.disposable = true}) {
  return causalcheck::nodes<causal_store::Message>(causal_store::kNodes,
                                                   causal_store::start<false>);
}

TEST(Causal, Extended) {
  expect_extended_holds([](causalcheck::ApiEnvironment&) {
    return causalcheck::nodes<causal_store::Message>(causal_store::kNodes,
                                                     causal_store::start<true>);
  });
}
