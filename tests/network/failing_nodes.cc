// Nodes in C++ whose code fails in each way. cpp_nodes_test.py runs them.

#include <array>
#include <chrono>
#include <cstdlib>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <ostream>
#include <stdexcept>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "adapters/folder/store_test.h"
#include "tests/network/stores/planted.h"

namespace {

using causalcheck::message_text;

struct Write {
  std::string key{};
  std::string value{};
  int number = 0;
};

/// Node 0 sends each write to node 1, which calls `on_gap` if one is missing.
causalcheck::ApiTable writes_in_order(const std::function<void()>& on_gap, const char* links) {
  return causalcheck::nodes<Write>(2, [on_gap, links](causalcheck::Node<Write>& node) {
    const auto data = std::make_shared<std::map<std::string, std::string>>();
    const auto count = std::make_shared<int>();
    node.on_message([=](int, const Write& write) {
      if (write.number != ++*count) on_gap();
      (*data)[write.key] = write.value;
    });
    return causalcheck::verbs(data)
        .put([=](const std::string& key, const std::string& value) {
          if (node.id() != 0) throw causalcheck::ApiRejected("not the primary");
          (*data)[key] = value;
          node.send(1, {key, value, ++*count});
        })
        .get([data](const std::string& key) {
          return data->contains(key) ? std::optional(data->at(key)) : std::nullopt;
        })
        .contract("consistency", "eventual")
        .contract("restarts", false)
        .contract("links", links);
  });
}

/// Node 0 has the only copy. The environment variable BUG plants a bug.
causalcheck::ApiTable synced_primary(causalcheck::Node<int>& node) {
  using Data = std::map<std::string, std::string>;
  Data& data = node.kept<Data>();
  const auto is_torn = std::make_shared<bool>();
  node.state([&data] { return data.size(); });
  node.after(std::chrono::milliseconds(37), [=] { *is_torn = is_planted("tears"); });
  node.after(std::chrono::milliseconds(37), [=] { *is_torn = false; });
  return causalcheck::verbs(std::make_shared<std::monostate>())
      .put([&](const std::string& key, const std::string& value, const causalcheck::Done& done) {
        if (node.id() != 0) return done.reject("not the primary");
        data[key] = value;
        node.sync(done);
        if (is_planted("acks-early")) done();
      })
      .get([&](const std::string& key, const causalcheck::Done& done) {
        if (node.id() != 0) return done.reject("not the primary");
        node.sync([done, value = data.contains(key) ? std::optional(data[key]) : std::nullopt] {
          done(value);
        });
      })
      .maintain(
          [&data](int peer) {
            if (peer == 1 && is_planted("forgets")) data.clear();
          },
          "greet")
      .invariant([is_torn] { return !*is_torn; })
      .contract("consistency", "linearizable")
      .contract("kept_needs_sync", true)
      .contract("tolerates", is_planted("overclaims") ? 1 : 0);
}

class Opaque {
  [[maybe_unused]] int hidden_ = 0;
};

struct Printable {
  friend std::ostream& operator<<(std::ostream& out, const Printable&) { return out << "mine"; }
};

struct Nested {
  std::variant<Printable, Write> body{};
  std::optional<int> missing{};
  std::map<std::string, std::vector<int>> clock{};
  std::chrono::milliseconds time{};
  Opaque opaque{};
};

}  // namespace

CAUSALCHECK_STORE(Nodes, Hold, {.disposable = true}) {
  return writes_in_order([] { std::abort(); }, "fifo");
}

CAUSALCHECK_STORE(Nodes, Throw, {.disposable = true}) {
  return writes_in_order([] { throw std::logic_error("a gap"); }, "reliable");
}

CAUSALCHECK_STORE(Nodes, FailAnAssertion, {.disposable = true}) {
  return writes_in_order([] { ADD_FAILURE() << "a gap"; }, "reliable");
}

CAUSALCHECK_STORE(Nodes, Abort, {.disposable = true}) {
  return writes_in_order([] { std::abort(); }, "reliable");
}

CAUSALCHECK_STORE(Nodes, Sync, {.disposable = true, .faults = "crash,pause"}) {
  using Sizes = causalcheck::States<std::size_t>;
  return causalcheck::nodes<int>(2, &synced_primary, [](const Sizes& now, const Sizes& before) {
    return now[0] < before[0] ? "keys are gone" : "";
  });
}

CAUSALCHECK_STORE(Nodes, AreNotDisposable, {}) {
  return writes_in_order([] {}, "fifo");
}

CAUSALCHECK_STORE(Nodes, AreInAFolder, {.folder = true}) {
  return writes_in_order([] { throw std::logic_error("a gap"); }, "reliable");
}

namespace {

struct Vote {
  int term = 0;
  bool granted = false;
  Printable by{};
};
CAUSALCHECK_FIELDS(Vote, term, granted, by);

struct Ballot {
  std::vector<Vote> votes;
  std::string unnamed;
};
CAUSALCHECK_FIELDS(Ballot, votes);

}  // namespace

TEST(MessageText, NamesTheFieldsThatAreListed) {
  EXPECT_EQ(message_text(std::pair(1, Ballot{{{4, true}}, "x"})),
            "{1, Ballot{votes: [Vote{term: 4, granted: true, by: mine}]}}");
}

TEST(MessageText, HasEachField) {
  EXPECT_EQ(message_text(Nested{Write{"k", "v", 3}, {}, {{"a", {1, 2}}}, std::chrono::seconds(1)}),
            R"(Nested{Write{"k", "v", 3}, none, [{"a", [1, 2]}], 1000, Opaque})");
  EXPECT_EQ(message_text(std::variant<Printable, Write>()), "mine");
}
