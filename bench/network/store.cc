// The store of store.js in C++, as a test in its own process.

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>

#include "adapters/folder/store_test.h"

namespace {

struct Write {
  std::string key{};
  std::string value{};
  int time = 0;
  int origin = 0;
};

struct Kept {
  int clock = 0;
  std::map<std::string, Write> data{};
};

struct Replica {
  void apply(const Write& write) {
    Write& old = kept.data[write.key];
    if (std::tie(old.time, old.origin) >= std::tie(write.time, write.origin)) return;
    kept.clock = std::max(kept.clock, write.time);
    old = write;
    for (const int peer : node.peers()) node.send(peer, write);
  }
  void put(const std::string& key, const std::string& value) {
    apply({key, value, kept.clock + 1, node.id()});
  }
  [[nodiscard]] std::optional<std::string> get(const std::string& key) const {
    const auto found = kept.data.find(key);
    return found == kept.data.end() ? std::nullopt : std::optional(found->second.value);
  }

  causalcheck::Node<Write>& node;
  Kept& kept = node.kept<Kept>();
};

}  // namespace

CAUSALCHECK_STORE(Replicas, AreCausal, {.disposable = true}) {
  return causalcheck::nodes<Write>(3, [](causalcheck::Node<Write>& node) {
    const auto replica = std::make_shared<Replica>(Replica{node});
    node.on_message([replica](int, const Write& write) { replica->apply(write); });
    return causalcheck::verbs(replica)
        .put(&Replica::put)
        .get(&Replica::get)
        .contract("consistency", "causal")
        .contract("links", "fifo");
  });
}
