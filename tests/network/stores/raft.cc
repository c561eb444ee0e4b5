// A linearizable store on Raft. Every call goes through the log, also a get, so a new leader needs
// no empty entry: the next call commits what earlier terms have left.

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "adapters/folder/store_test.h"
#include "tests/network/stores/planted.h"

namespace {
namespace raft_store {

constexpr int kNodes = 3;
constexpr std::size_t kMajority = kNodes / 2 + 1;
constexpr std::size_t kBatch = 8;
constexpr std::chrono::milliseconds kHeartbeat{30};
constexpr std::chrono::milliseconds kElectionTimeout{100};

using Index = std::size_t;
using Value = std::optional<std::string>;

enum class Verb { kGet, kPut, kPutIf };

struct Entry {
  int term = 0;
  Verb verb = Verb::kGet;
  std::string key{};
  Value value{};
  Value expected{};
};

struct AskVote {
  int term = 0;
  int last_term = 0;
  Index last_index = 0;
};

struct Vote {
  int term = 0;
  bool granted = false;
};

struct Append {
  int term = 0;
  Index previous = 0;
  int previous_term = 0;
  Index commit = 0;
  std::vector<Entry> entries{};
};

struct Appended {
  int term = 0;
  bool ok = false;
  /// The last entry that matches, or after a refusal the last that may.
  Index match = 0;
};

using Message = std::variant<AskVote, Vote, Append, Appended>;

struct Kept {
  int term = 0;
  std::optional<int> voted_for{};
  /// Entry 0 is a placeholder, so that every entry has a previous one.
  std::vector<Entry> log = std::vector<Entry>(1);
};

class Replica {
 public:
  explicit Replica(causalcheck::Node<Message>& node) : node_(node), kept_(node.kept<Kept>()) {
    if (is_planted("vote-not-kept")) kept_.voted_for.reset();
    restart_election_timer();
    node_.every(kHeartbeat, [this] { replicate(); });
  }

  void put(const std::string& key, const std::string& value, causalcheck::Done done) {
    propose({kept_.term, Verb::kPut, key, value}, std::move(done));
  }
  void put_if(const std::string& key, const Value& value, const Value& expected,
              causalcheck::Done done) {
    propose({kept_.term, Verb::kPutIf, key, value, expected}, std::move(done));
  }
  void get(const std::string& key, causalcheck::Done done) {
    if (is_planted("local-read") && role_ == Role::kLeader) return done(data_[key]);
    propose({kept_.term, Verb::kGet, key}, std::move(done));
  }

  template <class Body>
  void receive(int from, const Body& body) {
    if (body.term > kept_.term) enter_term(body.term);
    handle(from, body);
  }

 private:
  enum class Role { kFollower, kCandidate, kLeader };

  struct Progress {
    Index next = 1;
    Index match = 0;
  };

  struct Waiting {
    int term;
    causalcheck::Done done;
  };

  [[nodiscard]] Index last_index() const { return kept_.log.size() - 1; }

  void enter_term(int term) {
    kept_.term = term;
    kept_.voted_for.reset();
    role_ = Role::kFollower;
  }

  void restart_election_timer() {
    if (cancel_election_) cancel_election_();
    const std::chrono::milliseconds jitter(node_.random() % kElectionTimeout.count());
    cancel_election_ = node_.after(kElectionTimeout + jitter, [this] {
      restart_election_timer();
      if (role_ != Role::kLeader) campaign();
    });
  }

  void campaign() {
    enter_term(kept_.term + 1);
    role_ = Role::kCandidate;
    kept_.voted_for = node_.id();
    votes_ = {node_.id()};
    for (const int peer : node_.peers()) {
      node_.send(peer, AskVote{kept_.term, kept_.log.back().term, last_index()});
    }
  }

  void handle(int from, const AskVote& ask) {
    const bool up_to_date =
        std::pair(ask.last_term, ask.last_index) >= std::pair(kept_.log.back().term, last_index());
    const bool granted =
        ask.term == kept_.term && kept_.voted_for.value_or(from) == from && up_to_date;
    if (granted) {
      kept_.voted_for = from;
      restart_election_timer();
    }
    node_.send(from, Vote{kept_.term, granted});
  }

  void handle(int from, const Vote& vote) {
    if (role_ != Role::kCandidate || !vote.granted) return;
    if (vote.term != kept_.term && !is_planted("stale-vote-counted")) return;
    votes_.insert(from);
    if (votes_.size() < kMajority) return;
    role_ = Role::kLeader;
    for (const int peer : node_.peers()) progress_[peer] = {last_index() + 1, 0};
    replicate();
  }

  void propose(Entry entry, causalcheck::Done done) {
    if (role_ != Role::kLeader) return done.reject("not the leader");
    kept_.log.push_back(std::move(entry));
    waiting_.emplace(last_index(), Waiting{kept_.term, std::move(done)});
    replicate();
  }

  void replicate() {
    if (role_ != Role::kLeader) return;
    for (const int peer : node_.peers()) send_entries(peer);
  }

  void send_entries(int peer) {
    const Index previous = std::min(progress_[peer].next - 1, last_index());
    Append append{kept_.term, previous, kept_.log[previous].term, commit_};
    for (Index at = previous + 1; at <= std::min(last_index(), previous + kBatch); ++at) {
      append.entries.push_back(kept_.log[at]);
    }
    node_.send(peer, std::move(append));
  }

  void handle(int from, const Append& append) {
    if (append.term < kept_.term) return node_.send(from, Appended{kept_.term, false, 0});
    role_ = Role::kFollower;
    restart_election_timer();
    if (append.previous > last_index() || kept_.log[append.previous].term != append.previous_term) {
      const Index hint = std::min(append.previous - 1, last_index());
      return node_.send(from, Appended{kept_.term, false, hint});
    }
    Index at = append.previous;
    if (is_planted("late-append-truncates")) kept_.log.resize(at + 1);
    for (const Entry& entry : append.entries) {
      if (++at <= last_index() && kept_.log[at].term == entry.term) continue;
      kept_.log.resize(at);
      kept_.log.push_back(entry);
    }
    commit_up_to(std::min(append.commit, at));
    node_.send(from, Appended{kept_.term, true, at});
  }

  void handle(int from, const Appended& reply) {
    if (role_ != Role::kLeader || reply.term != kept_.term) return;
    Progress& peer = progress_[from];
    // Only an answer that says something new causes a message, or duplicates would multiply.
    if (!reply.ok) {
      if (reply.match + 1 >= peer.next) return;
      peer.next = reply.match + 1;
      return send_entries(from);
    }
    peer.next = std::max(peer.next, reply.match + 1);
    if (reply.match <= peer.match) return;
    peer.match = reply.match;
    // Of three nodes, this peer and the leader are a majority.
    const Index shared = std::min(peer.match, last_index());
    if (kept_.log[shared].term == kept_.term || is_planted("old-term-commit")) commit_up_to(shared);
    if (peer.next <= last_index()) send_entries(from);
  }

  void commit_up_to(Index index) {
    while (commit_ < index) {
      const Entry entry = kept_.log[++commit_];
      Value& value = data_[entry.key];
      const bool writes =
          entry.verb == Verb::kPut || (entry.verb == Verb::kPutIf && value == entry.expected);
      if (writes) value = entry.value;
      while (const auto call = waiting_.extract(commit_)) {
        const auto& [term, done] = call.mapped();
        if (term != entry.term) {
          done.reject("another entry was committed in its place");
        } else if (entry.verb == Verb::kGet) {
          done(value);
        } else if (entry.verb == Verb::kPutIf) {
          done(writes);
        } else {
          done();
        }
      }
    }
  }

  causalcheck::Node<Message>& node_;
  Kept& kept_;
  Role role_ = Role::kFollower;
  std::function<void()> cancel_election_{};
  std::set<int> votes_{};
  std::map<int, Progress> progress_{};
  Index commit_ = 0;
  std::map<std::string, Value> data_{};
  /// A node that leads again can propose a second entry at an index.
  std::multimap<Index, Waiting> waiting_{};
};

auto start(causalcheck::Node<Message>& node) {
  const auto replica = std::make_shared<Replica>(node);
  node.on_message([replica](int from, const Message& message) {
    std::visit([&](const auto& body) { replica->receive(from, body); }, message);
  });
  return causalcheck::verbs(replica)
      .put(&Replica::put)
      .get(&Replica::get)
      .put_if(&Replica::put_if)
      .contract("consistency", "linearizable");
}

}  // namespace raft_store
}  // namespace

CAUSALCHECK_STORE(Raft, Holds, {.disposable = true}) {
  return causalcheck::nodes<raft_store::Message>(raft_store::kNodes, raft_store::start);
}
