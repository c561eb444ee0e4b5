// Linearizable registers after Attiya, Bar-Noy and Dolev. A call first asks a majority for the
// newest version, and then stores a version on a majority. Any node coordinates its own calls.

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <variant>

#include "adapters/folder/store_test.h"
#include "tests/network/stores/disk.h"
#include "tests/network/stores/extended.h"
#include "tests/network/stores/planted.h"

namespace {
namespace quorum_store {

constexpr int kNodes = 3;
constexpr std::size_t kMajority = kNodes / 2 + 1;
constexpr std::chrono::milliseconds kResendPeriod{20};

/// `counter` and `writer` are its tag.
struct Version {
  int counter = 0;
  int writer = 0;
  std::optional<std::string> value{};
};

bool is_newer(const Version& a, const Version& b) {
  if (is_planted("tag-without-writer")) return a.counter > b.counter;
  return std::tie(a.counter, a.writer) > std::tie(b.counter, b.writer);
}

struct Query {
  int request = 0;
  std::string key{};
};

struct Reply {
  int request = 0;
  Version version{};
};

struct Store {
  int request = 0;
  std::string key{};
  Version version{};
};

struct Ack {
  int request = 0;
};

using Message = std::variant<Query, Reply, Store, Ack>;

struct Kept {
  int last_request = 0;
  std::map<std::string, Version> data{};
};

struct Call {
  std::string key;
  /// Nothing for a get.
  std::optional<std::string> to_write;
  causalcheck::Done done;
  Version version;
  std::set<int> answered;
  bool storing = false;
};

class Replica {
 public:
  Replica(causalcheck::Node<Message>& node, bool is_extended)
      : node_(node), kept_(node.kept<Kept>()), disk_(node, is_extended) {
    if (is_planted("request-ids-restart")) kept_.last_request = 0;
  }

  void put(const std::string& key, const std::string& value, causalcheck::Done done) {
    begin(key, value, std::move(done));
  }
  void get(const std::string& key, causalcheck::Done done) {
    begin(key, std::nullopt, std::move(done));
  }

  void resend() {
    for (const auto& [request, call] : calls_)
      ask(request, call, is_planted("resend-to-first-peer"));
  }

  void receive(int from, const Query& query) {
    // A crash frees the tag of an unsynced put for another value.
    disk_.send(from, Reply{query.request, kept_.data[query.key]});
  }

  void receive(int from, const Store& store) {
    if (is_planted("late-store-overwrites")) kept_.data[store.key] = store.version;
    keep(store.key, store.version);
    disk_.send(from, Ack{store.request}, is_planted("ack-before-sync"));
  }

  void receive(int from, const Reply& reply) {
    const auto found = calls_.find(reply.request);
    if (found == calls_.end()) return;
    Call& call = found->second;
    if (call.storing) {
      if (is_planted("reply-counts-as-ack")) receive(from, Ack{reply.request});
      return;
    }
    if (is_newer(reply.version, call.version)) call.version = reply.version;
    call.answered.insert(from);
    if (call.answered.size() >= kMajority) begin_storing(reply.request, call);
  }

  void receive(int from, const Ack& ack) {
    const auto found = calls_.find(ack.request);
    if (found == calls_.end() || !found->second.storing) return;
    found->second.answered.insert(from);
    if (found->second.answered.size() >= kMajority) finish(ack.request);
  }

 private:
  void begin(const std::string& key, const std::optional<std::string>& value,
             causalcheck::Done done) {
    const int request = ++kept_.last_request;
    disk_.mark_changed();
    Call call{key, value, std::move(done), kept_.data[key], {node_.id()}};
    ask(request, calls_.emplace(request, std::move(call)).first->second);
  }

  void begin_storing(int request, Call& call) {
    if (call.to_write) {
      // Another put of this node may have taken the next tag since this one began.
      const Version& own = kept_.data[call.key];
      if (is_newer(own, call.version) && !is_planted("tag-reused")) call.version = own;
      call.version = {call.version.counter + 1, node_.id(), call.to_write};
    } else if (is_planted("no-write-back") || (is_planted("own-copy-skips-write-back") &&
                                               !is_newer(call.version, kept_.data[call.key]))) {
      finish(request);
      return;
    }
    keep(call.key, call.version);
    call.storing = true;
    call.answered = {node_.id()};
    ask(request, call);
  }

  void ask(int request, const Call& call, bool only_one = false) {
    for (const int peer : node_.peers()) {
      if (call.answered.contains(peer)) continue;
      if (call.storing) {
        disk_.send(peer, Store{request, call.key, call.version},
                   is_planted("store-before-own-sync"));
      } else {
        disk_.send(peer, Query{request, call.key});
      }
      if (only_one) return;
    }
  }

  void keep(const std::string& key, const Version& version) {
    Version& own = kept_.data[key];
    if (!is_newer(version, own)) return;
    own = version;
    disk_.mark_changed();
  }

  void finish(int request) {
    const Call call = std::move(calls_.extract(request).mapped());
    if (call.to_write) {
      call.done();
    } else {
      call.done(call.version.value);
    }
  }

  causalcheck::Node<Message>& node_;
  Kept& kept_;
  NodeDisk<Message> disk_;
  std::map<int, Call> calls_{};
};

template <bool kIsExtended>
auto start(causalcheck::Node<Message>& node) {
  const auto replica = std::make_shared<Replica>(node, kIsExtended);
  node.on_message([replica](int from, const Message& message) {
    ++messages_received;
    std::visit([&](const auto& body) { replica->receive(from, body); }, message);
  });
  node.every(kResendPeriod, [replica] { replica->resend(); });
  auto table = causalcheck::verbs(replica)
                   .put(&Replica::put)
                   .get(&Replica::get)
                   .contract("consistency", "linearizable");
  if (kIsExtended) table.contract("kept_needs_sync", true).contract("tolerates", 1);
  return table;
}

}  // namespace quorum_store
}  // namespace

CAUSALCHECK_STORE(Quorum, Holds, {.disposable = true}) {
  return causalcheck::nodes<quorum_store::Message>(quorum_store::kNodes,
                                                   quorum_store::start<false>);
}

TEST(Quorum, Extended) {
  expect_extended_holds([](causalcheck::ApiEnvironment&) {
    return causalcheck::nodes<quorum_store::Message>(quorum_store::kNodes,
                                                     quorum_store::start<true>);
  });
}
