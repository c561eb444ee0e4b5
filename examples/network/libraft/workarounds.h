#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <deque>
#include <map>
#include <utility>
#include <variant>

#include "examples/network/libraft/raft_io.h"

namespace libraft_example {

/// Avoids bugs of libraft 0.15. A test of your own needs none of this.
class PatchedIo : public RaftIo {
 public:
  using RaftIo::RaftIo;

 private:
  // A server keeps entries whose write has failed, and a leader then cancels the wrong request.
  bool fails_write() override {
    return std::getenv("FAILED_WRITES") != nullptr && RaftIo::fails_write();
  }

  // If its role or term changes during a write, a server acknowledges the write to the wrong leader
  // or to none. So ticks and messages wait for the disk.
  void tick() override {
    if (!syncing()) RaftIo::tick();
  }
  void receive(int from, const Message& message) override {
    inbox_.emplace_back(from, message);
    drain();
  }
  void synced() override {
    repair_configuration();
    drain();
  }
  void drain() {
    for (; !syncing() && !inbox_.empty(); inbox_.pop_front()) {
      const auto& [from, message] = inbox_.front();
      if (const auto* request = std::get_if<raft_request_vote>(&message)) {
        if (would_vote_twice(*request)) continue;
        become_voter();
      }
      answering_ = std::get_if<AppendEntries>(&message);
      if (answering_ != nullptr && answering_->term >= server().current_term) prevent_rollback();
      RaftIo::receive(from, message);
      answering_ = nullptr;
      begin_term();
      if (std::holds_alternative<raft_request_vote>(message)) repair_configuration();
    }
  }

  void send(int to, Message message) override {
    auto* const result = std::get_if<raft_append_entries_result>(&message);
    if (result != nullptr && answering_ != nullptr) {
      limit_acknowledgement(*result);
      acknowledge_snapshot(*result);
    }
    RaftIo::send(to, std::move(message));
  }

  // A follower answers a heartbeat with the length of its whole log, whose end may be left from an
  // earlier leader. The new leader takes that for a copy of its own entries, and commits them
  // without a majority.
  void limit_acknowledgement(raft_append_entries_result& result) const {
    if (result.rejected != 0) return;
    const raft_index compared = answering_->term == result.term
                                    ? answering_->prev_log_index + answering_->entries.size()
                                    : 0;
    result.last_log_index = std::min(result.last_log_index, compared);
  }

  // A follower rejects entries that start inside its snapshot, and the leader resends them for
  // ever.
  void acknowledge_snapshot(raft_append_entries_result& result) const {
    const raft_index index = disk().snapshot.index;
    if (answering_->prev_log_index >= index || result.rejected == 0) return;
    result.rejected = 0;
    result.last_log_index = index;
  }

  // A leader commits old entries, and changes the membership, before it has committed an entry of
  // its own term. Another leader can undo both.
  void begin_term() {
    if (server().state != RAFT_LEADER || begun_ == server().current_term) return;
    barrier_.data = &server();
    const auto allow_changes = [](struct raft_barrier* barrier, int) {
      static_cast<raft*>(barrier->data)->configuration_uncommitted_index = 0;
    };
    if (raft_barrier(&server(), &barrier_, allow_changes) != 0) return;
    server().configuration_uncommitted_index = barrier_.index;
    begun_ = server().current_term;
  }

  // A former leader votes for the target of its transfer even if it has voted for another server.
  bool would_vote_twice(const raft_request_vote& request) {
    return server().transfer != nullptr && server().voted_for != 0 &&
           request.term == server().current_term;
  }

  // A server that has missed its promotion refuses to vote, although the others need its vote.
  void become_voter() {
    auto roles = roles_at(raft_last_index(&server()));
    if (server().state != RAFT_FOLLOWER ||
        std::exchange(roles[server().id], RAFT_VOTER) == RAFT_VOTER)
      return;
    configure(roles);
    server().follower_state.current_leader.id = 0;
  }

  // After a restart or a snapshot, a server cannot undo an uncommitted change of membership. So the
  // members always come from the disk, and libraft has nothing to undo.
  void repair_configuration() {
    if (server().state == RAFT_FOLLOWER) configure(roles_at(raft_last_index(&server())));
  }
  void prevent_rollback() { server().configuration_uncommitted_index = 0; }
  void store(Snapshot snapshot, unsigned trailing) override {
    if (trailing != 0) snapshot.roles = roles_at(snapshot.index);
    RaftIo::store(std::move(snapshot), trailing);
  }

  void configure(const std::map<raft_id, int>& roles) {
    raft_configuration_close(&server().configuration);
    server().configuration = allocate_configuration(roles);
  }

  [[nodiscard]] std::map<raft_id, int> roles_at(raft_index index) const {
    index = std::min<raft_index>(index, disk().first_index + disk().log.size() - 1);
    for (; index > disk().snapshot.index; --index) {
      const Entry& entry = disk().log.at(index - disk().first_index);
      if (entry.type != RAFT_CHANGE) continue;
      // After a header of 9 bytes, each server has 8 for its id, 2 for its address and 1 for its
      // role.
      std::map<raft_id, int> roles;
      for (std::size_t at = 9; at + 11 <= entry.data.size(); at += 11) {
        roles[static_cast<unsigned char>(entry.data[at])] =
            static_cast<unsigned char>(entry.data[at + 10]);
      }
      return roles;
    }
    return disk().snapshot.roles;
  }

  raft& server() { return *static_cast<raft*>(get()->data); }

  std::deque<std::pair<int, Message>> inbox_{};
  const AppendEntries* answering_ = nullptr;
  raft_term begun_ = 0;
  struct raft_barrier barrier_ {};
};

}  // namespace libraft_example
