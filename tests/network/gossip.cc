// The nodes of gossip.js in C++.

#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "adapters/folder/folder_store.h"
#include "harness/testing/nodes.h"
#include "harness/testing/verbs.h"

namespace {

using causalcheck::Done;
using std::chrono::milliseconds;

struct Message {
  std::string kind{};
  std::int64_t number = 0;
  std::string text{};
};

struct Kept {
  std::int64_t starts = 0;
  std::vector<std::string> log{};
  int counter = 0;
};

struct Watched {
  std::string role{};
  std::optional<int> vote{};
  std::size_t last_index = 0;
};

bool has_disk() { return std::getenv("GOSSIP_DISK") != nullptr; }
bool is_watched() { return std::getenv("GOSSIP_WATCH") != nullptr; }

class Gossip {
 public:
  explicit Gossip(causalcheck::Node<Message>& node) : node_(node), kept_(node.kept<Kept>()) {
    ++kept_.starts;
    if (has_disk()) node_.sync_now();
    be_late_after(30);
    node.every(milliseconds(17), [this] {
      const auto top = static_cast<int>(node_.random() >> 60U);
      if (top < 6) node_.send(top % 3, {"tick", (node_.now() + node_.monotonic()).count() % 1000});
    });
    node.on_connect([this](int peer) { node_.send(peer, {"hello", std::ssize(kept_.log)}); });
    node.on_message(std::bind_front(&Gossip::receive, this));
  }

  void put(const std::string& key, const std::string& value, const Done& done) {
    if (key == "storm" || key == "fail") {
      send_to_peers({key});
      return done();
    }
    if (key == "n" + std::to_string(node_.id())) throw causalcheck::ApiRejected("not here");
    const std::int64_t number = 100 * kept_.starts + std::ssize(kept_.log);
    send_to_peers({"write", number, value});
    kept_.log.push_back(value);
    if (has_disk()) node_.sync_now();
    waiting_.emplace(number, done);
  }

  [[nodiscard]] std::string get(const std::string& /*key*/) const {
    std::string all;
    for (const std::string& value : kept_.log) all += (all.empty() ? "" : ",") + value;
    return all;
  }

  void poke(int node) {
    kept_.counter += node + 1;
    node_.sometimes("pokes itself", node == node_.id());
    if (node_.buggify("parts")) {
      node_.sync(&Kept::log, [this] { kept_.counter += 100; });
      return node_.sync_now(&Kept::counter);
    }
    node_.sync([this] { kept_.counter += 100; });
    if (node == 0) node_.sync_now();
  }

 private:
  void send_to_peers(const Message& message) const {
    for (const int peer : node_.peers()) node_.send(peer, message);
  }

  void be_late_after(std::int64_t ms) {
    cancel_ = node_.after(milliseconds(ms), [this] { send_to_peers({"late", kept_.starts}); });
  }

  void receive(int from, const Message& message) {
    if (message.kind == "write") {
      node_.send(from, {"ack", message.number});
      kept_.log.push_back(message.text);
      if (has_disk()) node_.sync_now();
    } else if (message.kind == "ack") {
      if (const auto waiting = waiting_.extract(message.number)) waiting.mapped()();
    } else if (message.kind == "tick" && message.number % 2 == 0) {
      cancel_();
      be_late_after(5 + message.number % 20);
    } else if (message.kind == "storm") {
      send_to_peers(message);
    } else if (message.kind == "fail") {
      throw std::runtime_error("told to fail");
    }
  }

  causalcheck::Node<Message>& node_;
  Kept& kept_;
  std::map<std::int64_t, Done> waiting_{};
  std::function<void()> cancel_{};
};

causalcheck::Verbs<Gossip> writes_of(const std::shared_ptr<Gossip>& gossip) {
  auto verbs = causalcheck::verbs(gossip).put(&Gossip::put);
  return has_disk() ? verbs.maintain(&Gossip::poke, "poke").contract("kept_needs_sync", true)
                    : verbs;
}

causalcheck::ApiTable start(causalcheck::Node<Message>& node) {
  const auto gossip = std::make_shared<Gossip>(node);
  if (has_disk()) node.state([&node] { return node.kept<Kept>().counter; });
  if (is_watched()) {
    node.state([&kept = node.kept<Kept>()] {
      return Watched{kept.counter % 2 == 1 ? "Leader" : "Follower",
                     kept.starts % 2 == 1 ? std::nullopt : std::optional(1), kept.log.size()};
    });
  }
  const auto connect = [gossip, id = node.id()](const std::string&,
                                                const causalcheck::Datum& given) {
    return writes_of(gossip)
        .get([token = given.text()](Gossip& own, const std::string& key) {
          return key == "token" ? token : own.get(key);
        })
        .session_token([next = given.text() + std::to_string(id)] { return next; });
  };
  return writes_of(gossip).get(&Gossip::get).connect(connect).contract("consistency", "eventual");
}

}  // namespace

int main() {
  causalcheck::serve_folder_api([](causalcheck::ApiEnvironment&) {
    const auto holds = [](const causalcheck::States<int>&, const causalcheck::States<int>&) {
      return true;
    };
    causalcheck::ApiTable table = has_disk() && !is_watched()
                                      ? causalcheck::nodes<Message>(3, &start, holds)
                                      : causalcheck::nodes<Message>(3, &start);
    table.disposable = true;
    return table;
  });
}
