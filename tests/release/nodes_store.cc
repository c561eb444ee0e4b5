// Nodes as users of e4c68c1a wrote them. Their kept failure is in
// fixtures/release/e4c68c1a/project.
#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "adapters/folder/store_test.h"

using StampedRows = std::map<std::string, std::pair<int, std::string>>;

CAUSALCHECK_STORE(Replicas, Hold, {.disposable = true, .strict = true}) {
  return causalcheck::nodes<StampedRows>(3, [](causalcheck::Node<StampedRows>& node) {
    StampedRows* const rows = &node.kept<StampedRows>();
    const auto tell = [=](const StampedRows& told) {
      for (const int peer : node.peers()) node.send(peer, told);
    };
    node.on_message([=](int /*from*/, const StampedRows& told) {
      for (const auto& [key, row] : told) (*rows)[key] = std::max((*rows)[key], row);
    });
    node.every(std::chrono::milliseconds(200), [=] { tell(*rows); });
    return causalcheck::verbs(std::make_shared<int>())
        .put([=](const std::string& key, const std::string& value) {
          int latest = 0;
          for (const auto& row : *rows) latest = std::max(latest, row.second.first);
          (*rows)[key] = {latest - latest % 3 + 3 + node.id(), value};
          tell(std::getenv("BUG") == nullptr ? *rows : StampedRows{{key, rows->at(key)}});
        })
        .get([=](const std::string& key) {
          return rows->contains(key) ? std::optional(rows->at(key).second) : std::nullopt;
        })
        .contract("consistency", "causal");
  });
}
