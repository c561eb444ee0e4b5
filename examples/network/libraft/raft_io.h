#pragma once

#include <deque>
#include <functional>
#include <string>
#include <variant>
#include <vector>

#include "harness/testing/nodes.h"

extern "C" {
#include <raft.h>
}

namespace libraft_example {

struct Entry {
  raft_term term = 0;
  unsigned short type = 0;
  std::string data{};
};

/// raft_append_entries, but it owns its entries. The other messages have no pointers.
struct AppendEntries {
  raft_term term = 0;
  raft_index prev_log_index = 0;
  raft_term prev_log_term = 0;
  raft_index leader_commit = 0;
  std::vector<Entry> entries{};
};

using Message = std::variant<AppendEntries, raft_append_entries_result, raft_request_vote,
                             raft_request_vote_result>;
using Node = causalcheck::Node<Message>;

/// libraft reserves the id 0.
inline raft_id server_id(int node) { return static_cast<raft_id>(node) + 1; }

/// The network, disk and clock of one libraft server. It has no snapshots.
class RaftIo {
 public:
  explicit RaftIo(Node& node);
  RaftIo(const RaftIo&) = delete;
  RaftIo& operator=(const RaftIo&) = delete;

  raft_io* get() { return &io_; }

 private:
  struct Disk {
    raft_term term = 0;
    raft_id vote = 0;
    std::vector<Entry> log{};
  };

  static RaftIo& self(raft_io* io) { return *static_cast<RaftIo*>(io->impl); }
  void implement_disk();
  void implement_network();
  void limit_acknowledgement(raft_append_entries_result& result) const;
  void complete_later(std::function<void()> callback);
  void complete_all();

  Node& node_;
  Disk& disk_;
  raft_io io_{};
  std::deque<std::function<void()>> completions_{};
};

}  // namespace libraft_example
