#pragma once

#include <deque>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <utility>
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

/// raft_append_entries, but it owns its entries.
struct AppendEntries {
  raft_term term = 0;
  raft_index prev_log_index = 0;
  raft_term prev_log_term = 0;
  raft_index leader_commit = 0;
  std::vector<Entry> entries{};
};

struct Snapshot {
  raft_index index = 0;  // 0 if there is none
  raft_term term = 0;
  std::map<raft_id, int> roles{};
  raft_index roles_index = 0;
  std::string data{};
};

struct InstallSnapshot {
  raft_term term = 0;
  Snapshot snapshot{};
};

using Message = std::variant<AppendEntries, raft_append_entries_result, raft_request_vote,
                             raft_request_vote_result, InstallSnapshot, raft_timeout_now>;
using Node = causalcheck::Node<Message>;

/// libraft reserves the id 0.
inline raft_id server_id(int node) { return static_cast<raft_id>(node) + 1; }

/// Throws unless `error` is 0.
void check(int error);
std::string text_of(const raft_buffer& buffer);

// libraft frees the results of these three once it has accepted them.
raft_buffer allocate_buffer(const std::string& text);
raft_configuration allocate_configuration(const std::map<raft_id, int>& roles);
template <class T>
T* allocate(const T& value) {
  return new (raft_malloc(sizeof(T))) T(value);
}

/// The network, disk and clock of one libraft server.
class RaftIo {
 public:
  explicit RaftIo(Node& node);
  RaftIo(const RaftIo&) = delete;
  RaftIo& operator=(const RaftIo&) = delete;
  virtual ~RaftIo() = default;

  raft_io* get() { return &io_; }
  /// 0 if the disk does not have that entry.
  [[nodiscard]] raft_term term_at(raft_index index) const;

 protected:
  struct Disk {
    raft_term term = 0;
    raft_id vote = 0;
    Snapshot snapshot{};
    raft_index first_index = 1;
    std::vector<Entry> log{};
  };

  // workarounds.h overrides these.
  virtual void tick() { tick_(&io_); }
  virtual void receive(int from, const Message& message);
  virtual void send(int to, Message message) { node_.send(to, std::move(message)); }
  virtual void store(Snapshot snapshot, unsigned trailing);
  virtual void synced() {}
  virtual bool fails_write() { return node_.buggify("write fails"); }

  [[nodiscard]] const Disk& disk() const { return disk_; }
  [[nodiscard]] bool syncing() const { return !syncing_.empty(); }

 private:
  using Callbacks = std::deque<std::function<void()>>;

  static RaftIo& self(raft_io* io) { return *static_cast<RaftIo*>(io->impl); }
  void implement_disk();
  void implement_snapshots();
  void implement_network();
  void append(std::span<const raft_entry> entries, const std::function<void(int)>& stored);
  void complete_send(std::function<void()> callback);
  void complete_later(std::function<void()> callback);
  void complete_after_sync(std::function<void()> callback);

  Node& node_;
  Disk& disk_;
  raft_io io_{};
  Callbacks completions_{};
  Callbacks syncing_{};
  Callbacks sending_{};
  int failing_writes_ = 0;  // whose callbacks have not run yet
  raft_io_tick_cb tick_ = nullptr;
  raft_io_recv_cb receive_ = nullptr;
};

}  // namespace libraft_example
