// A linearizable map on libraft. With MISUSE=1 a leader reads its own state without a barrier.
// With NO_WORKAROUND=1 the test finds bugs of libraft 0.15, which workarounds.h describes.
// With FAILED_WRITES=1 it finds only those that follow a failed write.
// causalcheck-corpus keeps a run in which it loses an acknowledged write.

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <iomanip>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <sstream>
#include <string>

#include "adapters/folder/store_test.h"
#include "examples/network/libraft/raft_io.h"
#include "examples/network/libraft/workarounds.h"

namespace libraft_example {
namespace {

using causalcheck::Done;

constexpr int kServers = 4;
constexpr int kFounders = 3;  // the last server waits to be added

bool works_around() { return std::getenv("NO_WORKAROUND") == nullptr; }

/// `raft` in the contract checks the first seven members.
struct State {
  std::string role{};
  raft_term term = 0;
  std::optional<raft_id> vote{};
  raft_index commit_index = 0;
  raft_term commit_term = 0;
  raft_index last_index = 0;
  raft_term last_term = 0;
  raft_index applied = 0;
  std::uint16_t checksum = 0;  // of the map
};

std::ostream& operator<<(std::ostream& out, const State& state) {
  return out << state.role << " in term " << state.term << " with map " << state.checksum
             << " at index " << state.applied;
}

/// A request to libraft. It lives until libraft calls back, at the latest in raft_close.
template <class Request>
struct Call {
  /// `submit` passes the request and its callback to libraft, and returns the error code.
  static bool start(const Done& done, const std::function<void()>& then, const auto& submit) {
    auto* const call = new Call{done, then};
    call->request.data = call;
    const int error =
        submit(&call->request, [](Request* ended, auto... results) { finish(ended, results...); });
    if (error == 0) return true;
    delete call;
    done.reject(raft_strerror(error));  // such as "server is not the leader"
    return false;
  }
  static void finish(Request* ended, int error = 0, void* /*result*/ = nullptr) {
    const std::unique_ptr<Call> call(static_cast<Call*>(ended->data));
    // No rejection: the next leader may still commit the entry.
    if (error != 0) return call->done.fail(raft_strerror(error));
    call->then();
  }

  Done done;
  std::function<void()> then;
  Request request{};
};

class Map {
 public:
  explicit Map(Node& node)
      : io_(works_around() ? std::make_unique<PatchedIo>(node) : std::make_unique<RaftIo>(node)) {
    implement_state_machine();
    check(raft_init(&raft_, io_->get(), &fsm_, server_id(node.id()), "unused"));
    // Runs are short, so a server that misses a few entries should need a snapshot.
    raft_set_snapshot_threshold(&raft_, 4);
    raft_set_snapshot_trailing(&raft_, 2);
    if (node.id() < kFounders) bootstrap();
    check(raft_start(&raft_));
  }
  ~Map() { raft_close(&raft_, nullptr); }

  void put(const std::string& key, const std::string& value, const Done& done) {
    const raft_buffer command = allocate_buffer(encode({{key, value}}));
    const bool accepted =
        Call<struct raft_apply>::start(done, done, [&](auto* request, auto callback) {
          return raft_apply(&raft_, request, &command, 1, callback);
        });
    if (!accepted) raft_free(command.base);
  }

  void get(const std::string& key, const Done& done) {
    const auto read = [this, key, done] {
      const auto found = values_.find(key);
      done(found == values_.end() ? std::nullopt : std::optional(found->second));
    };
    // A new leader may not have applied its log yet, and an old one may have been replaced.
    if (std::getenv("MISUSE") != nullptr && raft_.state == RAFT_LEADER) return read();
    Call<struct raft_barrier>::start(done, read, [&](auto* request, auto callback) {
      return raft_barrier(&raft_, request, callback);
    });
  }

  /// The first call adds the node as a spare, and the second makes it a voter.
  void add(int node, const Done& done) {
    const raft_id id = server_id(node);
    Call<raft_change>::start(done, done, [&](auto* request, auto callback) {
      return std::ranges::count(servers(), id, &raft_server::id) == 0
                 ? raft_add(&raft_, request, id, std::to_string(id).c_str(), callback)
                 : raft_assign(&raft_, request, id, RAFT_VOTER, callback);
    });
  }

  void remove(int node, const Done& done) {
    // A sole voter makes itself the leader without a new term.
    if (works_around() && std::ranges::count(servers(), RAFT_VOTER, &raft_server::role) <= 2) {
      return done.reject("too few voters");
    }
    Call<raft_change>::start(done, done, [&](auto* request, auto callback) {
      return raft_remove(&raft_, request, server_id(node), callback);
    });
  }

  void transfer(int node, const Done& done) {
    Call<struct raft_transfer>::start(done, done, [&](auto* request, auto callback) {
      return raft_transfer(&raft_, request, server_id(node), callback);
    });
  }

  [[nodiscard]] State state() {
    const raft_index last = raft_last_index(&raft_);
    return {.role = raft_.state == RAFT_LEADER      ? "leader"
                    : raft_.state == RAFT_CANDIDATE ? "candidate"
                                                    : "follower",
            .term = raft_.current_term,
            .vote = raft_.voted_for == 0 ? std::nullopt : std::optional(raft_.voted_for),
            .commit_index = raft_.commit_index,
            .commit_term = io_->term_at(raft_.commit_index),
            .last_index = last,
            .last_term = io_->term_at(last),
            .applied = raft_.last_applied,
            .checksum = checksum_};
  }

 private:
  using Values = std::map<std::string, std::string>;

  /// The format of commands and of snapshots.
  static std::string encode(const Values& values) {
    std::ostringstream out;
    for (const auto& [key, value] : values)
      out << std::quoted(key, '\'') << std::quoted(value, '\'');
    return out.str();
  }
  void merge(const raft_buffer& encoded) {
    std::istringstream in(text_of(encoded));
    for (std::string key; in >> std::quoted(key, '\'');) in >> std::quoted(values_[key], '\'');
    checksum_ = 0;
    for (const auto& [key, value] : values_)
      checksum_ ^= static_cast<std::uint16_t>(std::hash<std::string>{}(key + value));
  }

  static Map& self(raft_fsm* fsm) { return *static_cast<Map*>(fsm->data); }
  void implement_state_machine() {
    fsm_.version = 1;
    fsm_.data = this;
    fsm_.apply = [](raft_fsm* fsm, const raft_buffer* command, void** result) {
      self(fsm).merge(*command);
      *result = nullptr;
      return 0;
    };
    fsm_.snapshot = [](raft_fsm* fsm, raft_buffer** buffers, unsigned* count) {
      *buffers = allocate(allocate_buffer(encode(self(fsm).values_)));
      *count = 1;
      return 0;
    };
    fsm_.restore = [](raft_fsm* fsm, raft_buffer* snapshot) {
      self(fsm).values_.clear();
      self(fsm).merge(*snapshot);
      raft_free(snapshot->base);
      return 0;
    };
  }

  void bootstrap() {
    std::map<raft_id, int> roles;
    for (int node = 0; node < kFounders; ++node) roles[server_id(node)] = RAFT_VOTER;
    raft_configuration founders = allocate_configuration(roles);
    const int error = raft_bootstrap(&raft_, &founders);
    raft_configuration_close(&founders);
    if (error != RAFT_CANTBOOTSTRAP) check(error);  // which it is after a restart
  }

  [[nodiscard]] std::span<const raft_server> servers() const {
    return {raft_.configuration.servers, raft_.configuration.n};
  }

  std::unique_ptr<RaftIo> io_;
  raft_fsm fsm_{};
  raft raft_{};
  Values values_{};
  std::uint16_t checksum_ = 0;
};

/// Compares the maps of all states of one run.
class SameMaps {
 public:
  std::string operator()(const causalcheck::States<State>& states,
                         const causalcheck::States<State>& /*before*/) {
    for (const auto& now : states) {
      if (now && checksums_.try_emplace(now->applied, now->checksum).first->second != now->checksum)
        return "two maps differ at the same index";
    }
    return "";
  }

 private:
  std::map<raft_index, std::uint16_t> checksums_{};
};

}  // namespace

CAUSALCHECK_STORE(Libraft, IsLinearizable, {.disposable = true}) {
  const auto start = [](Node& node) {
    const auto map = std::make_shared<Map>(node);
    node.state([map] { return map->state(); });
    // libraft's own transport is TCP. It drops what a broken connection has not delivered, and the
    // leader sends it again, so nothing has to happen in on_connect.
    return causalcheck::verbs(map)
        .put(&Map::put)
        .get(&Map::get)
        .maintain(&Map::add, "add")
        .maintain(&Map::remove, "remove")
        .maintain(&Map::transfer, "transfer")
        .contract("takes_node", {"add", "transfer"})
        .contract("removes_node", {"remove"})
        .contract("consistency", "linearizable")
        .contract("raft", true)
        .contract("links", "tcp")
        .contract("kept_needs_sync", true)
        .contract("tolerates", 1);
  };
  return causalcheck::nodes<Message>(kServers, start, SameMaps{});
}

}  // namespace libraft_example
