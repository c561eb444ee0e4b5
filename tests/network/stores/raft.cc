// A linearizable store on Raft. Every call goes through the log, also a get, so a new leader needs
// no empty entry: the next call commits what earlier terms have left.
//
// The extended test has two spare nodes, snapshots, and changes of one member at a time. A change
// applies as soon as it is in a node's log. A leader may make one only after a commit in its own
// term, so there it does begin with an empty entry.

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "adapters/folder/store_test.h"
#include "tests/network/stores/disk.h"
#include "tests/network/stores/extended.h"
#include "tests/network/stores/planted.h"

namespace {
namespace raft_store {

constexpr int kNodes = 3;
constexpr int kNodesWithSpares = 5;
constexpr std::size_t kBatch = 8;
constexpr std::chrono::milliseconds kHeartbeat{30};
constexpr std::chrono::milliseconds kElectionTimeout{100};

using Index = std::size_t;
using Value = std::optional<std::string>;
using Members = std::set<int>;

enum class Verb { kGet, kPut, kPutIf, kChangeMembers };

struct Entry {
  int term = 0;
  Verb verb = Verb::kGet;
  std::string key{};
  Value value{};
  Value expected{};
  Members members{};
};

/// The result of the entries up to `index`.
struct Snapshot {
  Index index = 0;
  Members members{0, 1, 2};
  std::map<std::string, Value> data{};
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

struct Install {
  int term = 0;
  int last_term = 0;
  Snapshot snapshot{};
};

using Message = std::variant<AskVote, Vote, Append, Appended, Install>;

struct State {
  bool role = false;  // it leads
  int term = 0;
  std::optional<int> vote{};
  Index commit_index = 0;
  int commit_term = 0;
  Index last_index = 0;
  int last_term = 0;
};

struct Kept {
  int term = 0;
  std::optional<int> voted_for{};
  Snapshot snapshot{};
  /// It starts with the last entry of the snapshot, so that every entry has a previous one.
  std::vector<Entry> log = std::vector<Entry>(1);
};

class Replica {
 public:
  Replica(causalcheck::Node<Message>& node, bool is_extended)
      : node_(node), kept_(node.kept<Kept>()), disk_(node, is_extended), is_extended_(is_extended) {
    if (is_planted("vote-not-kept")) kept_.voted_for.reset();
    find_members();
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
    if (is_planted("local-read") && role_ == Role::kLeader) return done(applied_.data[key]);
    propose({kept_.term, Verb::kGet, key}, std::move(done));
  }

  void add(int id, causalcheck::Done done) {
    Members members = members_;
    members.insert(id);
    change_members(members, std::move(done));
  }
  void remove(int id, causalcheck::Done done) {
    Members members = members_;
    members.erase(id);
    change_members(members, std::move(done));
  }

  void take_snapshot() {
    if (applied_.index == first_index()) return;
    kept_.log.erase(kept_.log.begin(),
                    kept_.log.begin() + (&entry_at(applied_.index) - kept_.log.data()));
    if (is_planted("snapshot-has-current-term")) kept_.log.front().term = kept_.term;
    kept_.snapshot = applied_;
    disk_.mark_changed();
  }

  [[nodiscard]] State state() const {
    return {role_ == Role::kLeader,        kept_.term,   kept_.voted_for,      applied_.index,
            entry_at(applied_.index).term, last_index(), kept_.log.back().term};
  }

  template <class Body>
  void receive(int from, const Body& body) {
    // A node that does not know of its removal would depose one leader after another.
    if (std::is_same_v<Body, AskVote> && is_extended_ && has_leader()) return;
    if (body.term > kept_.term) enter_term(body.term);
    handle(from, body);
  }

 private:
  enum class Role { kFollower, kCandidate, kLeader };

  struct Progress {
    Index next = 1;
    Index match = 0;
    Index snapshot_sent = 0;
  };

  struct Waiting {
    int term;
    causalcheck::Done done;
  };

  [[nodiscard]] Index first_index() const { return kept_.snapshot.index; }
  [[nodiscard]] Index last_index() const { return first_index() + kept_.log.size() - 1; }
  [[nodiscard]] const Entry& entry_at(Index index) const {
    return kept_.log.at(index - first_index());
  }
  [[nodiscard]] bool has_entry(Index index, int term) const {
    return index >= first_index() && index <= last_index() && entry_at(index).term == term;
  }
  [[nodiscard]] bool has_leader() const {
    return role_ == Role::kLeader || node_.monotonic() < leader_expires_;
  }
  /// Until its removal is committed, a node may be the only one that can win an election.
  [[nodiscard]] bool may_lead() const {
    return members_.contains(node_.id()) || members_index_ > applied_.index;
  }

  void note_members(Index index) {
    if (entry_at(index).verb != Verb::kChangeMembers) return;
    members_ = entry_at(index).members;
    members_index_ = index;
  }

  void find_members() {
    members_ = kept_.snapshot.members;
    members_index_ = first_index();
    for (Index at = first_index() + 1; at <= last_index(); ++at) note_members(at);
  }

  void append_entry(Entry entry) {
    kept_.log.push_back(std::move(entry));
    note_members(last_index());
    disk_.mark_changed();
  }

  void truncate_from(Index index) {
    if (index > last_index()) return;
    kept_.log.resize(index - first_index());
    if (!is_planted("members-not-rolled-back")) find_members();
  }

  void change_members(const Members& members, causalcheck::Done done) {
    if (members == members_ || members.size() < kNodes) return done.reject("not a valid change");
    const bool is_changing = members_index_ > applied_.index && !is_planted("overlapping-changes");
    if (is_changing || entry_at(applied_.index).term != kept_.term) return done.reject("not now");
    propose({.term = kept_.term, .verb = Verb::kChangeMembers, .members = members},
            std::move(done));
  }

  void enter_term(int term) {
    kept_.term = term;
    kept_.voted_for.reset();
    disk_.mark_changed();
    role_ = Role::kFollower;
  }

  void restart_election_timer() {
    if (cancel_election_) cancel_election_();
    const std::chrono::milliseconds jitter(node_.random() % kElectionTimeout.count());
    cancel_election_ = node_.after(kElectionTimeout + jitter, [this] {
      restart_election_timer();
      if (role_ != Role::kLeader && may_lead()) campaign();
    });
  }

  void campaign() {
    enter_term(kept_.term + 1);
    role_ = Role::kCandidate;
    kept_.voted_for = node_.id();
    votes_ = {node_.id()};
    for (const int peer : members_) {
      if (peer == node_.id()) continue;
      disk_.send(peer, AskVote{kept_.term, kept_.log.back().term, last_index()});
    }
  }

  void handle(int from, const AskVote& ask) {
    const bool up_to_date =
        std::pair(ask.last_term, ask.last_index) >= std::pair(kept_.log.back().term, last_index());
    const bool granted =
        ask.term == kept_.term && kept_.voted_for.value_or(from) == from && up_to_date;
    if (granted) {
      kept_.voted_for = from;
      disk_.mark_changed();
      restart_election_timer();
    }
    disk_.send(from, Vote{kept_.term, granted}, is_planted("vote-before-sync"));
  }

  void handle(int from, const Vote& vote) {
    if (role_ != Role::kCandidate || !vote.granted) return;
    if (vote.term != kept_.term && !is_planted("stale-vote-counted")) return;
    votes_.insert(from);
    std::erase_if(votes_, [&](int voter) { return !members_.contains(voter); });
    if (votes_.size() <= members_.size() / 2) return;
    role_ = Role::kLeader;
    for (const int peer : node_.peers()) progress_[peer] = {last_index() + 1, 0};
    progress_[node_.id()] = {};
    if (is_extended_) append_entry({kept_.term});
    sync_and_replicate();
  }

  /// A leader writes to its own disk while its entries travel.
  void sync_and_replicate() {
    if (is_planted("leader-counts-unsynced")) progress_[node_.id()].match = last_index();
    disk_.when_durable([this, term = kept_.term, index = last_index()] {
      if (role_ != Role::kLeader || term != kept_.term) return;
      Index& match = progress_[node_.id()].match;
      match = std::max(match, index);
      advance_commit();
    });
    replicate();
  }

  void propose(Entry entry, causalcheck::Done done) {
    if (role_ != Role::kLeader) return done.reject("not the leader");
    append_entry(std::move(entry));
    waiting_.emplace(last_index(), Waiting{kept_.term, std::move(done)});
    sync_and_replicate();
  }

  void replicate() {
    if (role_ != Role::kLeader) return;
    for (const int peer : members_) {
      if (peer != node_.id()) send_entries(peer);
    }
  }

  void send_entries(int peer) {
    const Index previous = std::min(progress_[peer].next - 1, last_index());
    if (previous < first_index()) return send_snapshot(peer);
    Append append{kept_.term, previous, entry_at(previous).term, applied_.index};
    for (Index at = previous + 1; at <= std::min(last_index(), previous + kBatch); ++at) {
      append.entries.push_back(entry_at(at));
    }
    node_.send(peer, std::move(append));
  }

  void send_snapshot(int peer) {
    Progress& progress = progress_[peer];
    const int last_term = kept_.log.front().term;
    if (is_planted("snapshot-sent-once") && progress.snapshot_sent > progress.match) {
      return node_.send(peer, Append{kept_.term, first_index(), last_term, applied_.index});
    }
    progress.snapshot_sent = first_index();
    node_.send(peer, Install{kept_.term, last_term, kept_.snapshot});
  }

  void follow() {
    role_ = Role::kFollower;
    leader_expires_ = node_.monotonic() + kElectionTimeout;
    restart_election_timer();
  }

  void answer(int leader, bool ok, Index match) {
    disk_.send(leader, Appended{kept_.term, ok, match}, is_planted("append-acked-before-sync"));
  }

  void handle(int from, const Append& append) {
    if (append.term < kept_.term) return answer(from, false, 0);
    follow();
    if (append.previous < first_index()) return answer(from, true, first_index());
    if (!has_entry(append.previous, append.previous_term)) {
      return answer(from, false, std::min(append.previous - 1, last_index()));
    }
    Index at = append.previous;
    if (is_planted("late-append-truncates")) truncate_from(at + 1);
    for (const Entry& entry : append.entries) {
      if (has_entry(++at, entry.term)) continue;
      truncate_from(at);
      append_entry(entry);
    }
    commit_up_to(std::min(append.commit, at));
    answer(from, true, at);
  }

  void handle(int from, const Install& install) {
    if (install.term < kept_.term) return answer(from, false, 0);
    follow();
    const Index index = install.snapshot.index;
    if (has_entry(index, install.last_term)) {
      commit_up_to(index);
    } else if (index > applied_.index || is_planted("stale-snapshot-installed")) {
      applied_ = install.snapshot;
      if (is_planted("install-keeps-members")) applied_.members = members_;
      kept_.snapshot = applied_;
      kept_.log = {Entry{install.last_term}};
      disk_.mark_changed();
      find_members();
      while (!waiting_.empty() && waiting_.begin()->first <= index) {
        const causalcheck::Done done = waiting_.extract(waiting_.begin()).mapped().done;
        if (is_planted("install-rejects-calls")) done.reject("not the leader");
        done.fail("a snapshot has replaced its entry");
      }
    }
    answer(from, true, index);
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
    advance_commit();
    if (role_ == Role::kLeader && peer.next <= last_index()) send_entries(from);
  }

  void advance_commit() {
    std::vector<Index> matches;
    for (const int member : members_) matches.push_back(progress_[member].match);
    std::ranges::sort(matches, std::greater());
    const Index shared = std::min(matches[matches.size() / 2], last_index());
    if (has_entry(shared, kept_.term) || is_planted("old-term-commit")) commit_up_to(shared);
    if (!may_lead()) role_ = Role::kFollower;
  }

  void commit_up_to(Index index) {
    while (applied_.index < index) {
      const Entry entry = entry_at(++applied_.index);
      if (entry.verb == Verb::kChangeMembers) applied_.members = entry.members;
      Value& value = applied_.data[entry.key];
      const bool writes =
          entry.verb == Verb::kPut || (entry.verb == Verb::kPutIf && value == entry.expected);
      if (writes) value = entry.value;
      while (const auto call = waiting_.extract(applied_.index)) {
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
  NodeDisk<Message> disk_;
  bool is_extended_;
  Role role_ = Role::kFollower;
  std::function<void()> cancel_election_{};
  std::set<int> votes_{};
  std::map<int, Progress> progress_{};
  std::chrono::milliseconds leader_expires_{};
  /// The latest members in the log, and their entry.
  Members members_{};
  Index members_index_ = 0;
  /// Entries are applied as soon as they are committed.
  Snapshot applied_ = kept_.snapshot;
  /// A node that leads again can propose a second entry at an index.
  std::multimap<Index, Waiting> waiting_{};
};

template <bool kIsExtended>
auto start(causalcheck::Node<Message>& node) {
  const auto replica = std::make_shared<Replica>(node, kIsExtended);
  node.on_message([replica](int from, const Message& message) {
    ++messages_received;
    std::visit([&](const auto& body) { replica->receive(from, body); }, message);
  });
  auto table = causalcheck::verbs(replica)
                   .put(&Replica::put)
                   .get(&Replica::get)
                   .put_if(&Replica::put_if)
                   .contract("consistency", "linearizable");
  if (!kIsExtended) return table;
  node.state([replica] { return replica->state(); });
  return table.maintain(&Replica::take_snapshot, "snapshot")
      .maintain(&Replica::add, "add")
      .maintain(&Replica::remove, "remove")
      .contract("removes_node", {"remove"})
      .contract("raft", true)
      .contract("kept_needs_sync", true)
      .contract("tolerates", 1);
}

bool keeps_commits(const causalcheck::States<State>& now,
                   const causalcheck::States<State>& before) {
  return std::ranges::equal(now, before, [](const auto& one, const auto& old) {
    return !one || !old || one->commit_index >= old->commit_index;
  });
}

}  // namespace raft_store
}  // namespace

CAUSALCHECK_STORE(Raft, Holds, {.disposable = true}) {
  return causalcheck::nodes<raft_store::Message>(raft_store::kNodes, raft_store::start<false>);
}

TEST(Raft, Extended) {
  expect_extended_holds([](causalcheck::ApiEnvironment&) {
    return causalcheck::nodes<raft_store::Message>(
        raft_store::kNodesWithSpares, raft_store::start<true>, &raft_store::keeps_commits);
  });
}
