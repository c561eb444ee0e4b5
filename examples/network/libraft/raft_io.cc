#include "examples/network/libraft/raft_io.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <span>
#include <stdexcept>
#include <utility>

namespace libraft_example {
namespace {

// libraft sends barriers and the padding of configurations uninitialised, which would differ in a
// replay.
raft_heap zeroing_heap{
    .data = nullptr,
    .malloc = [](void*, std::size_t size) { return std::calloc(1, size); },
    .free = [](void*, void* memory) { std::free(memory); },
    .calloc = [](void*, std::size_t count, std::size_t size) { return std::calloc(count, size); },
    .realloc = [](void*, void* memory, std::size_t size) { return std::realloc(memory, size); },
    .aligned_alloc = nullptr,  // only for libraft's own disk
    .aligned_free = nullptr,
};

std::map<raft_id, int> roles_of(const raft_configuration& configuration) {
  std::map<raft_id, int> roles;
  for (const raft_server& server : std::span(configuration.servers, configuration.n)) {
    roles[server.id] = server.role;
  }
  return roles;
}

raft_snapshot* allocate_snapshot(const Snapshot& snapshot) {
  if (snapshot.index == 0) return nullptr;
  return allocate(raft_snapshot{snapshot.index, snapshot.term,
                                allocate_configuration(snapshot.roles), snapshot.roles_index,
                                allocate(allocate_buffer(snapshot.data)), 1});
}

void copy_entries(std::span<const raft_entry> entries, std::vector<Entry>& to) {
  for (const raft_entry& entry : entries) {
    to.push_back({entry.term, entry.type, text_of(entry.buf)});
  }
}

/// libraft frees the array, and the one batch into which all entries have to point.
raft_entry* allocate_entries(const std::vector<Entry>& entries) {
  if (entries.empty()) return nullptr;
  std::size_t size = 1;  // raft_malloc(0) may return null
  for (const Entry& entry : entries) size += entry.data.size();
  auto* const batch = static_cast<char*>(raft_malloc(size));
  auto* const array = static_cast<raft_entry*>(raft_calloc(entries.size(), sizeof(raft_entry)));
  char* place = batch;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    array[i] = {entries[i].term, entries[i].type, {place, entries[i].data.size()}, batch};
    place = std::ranges::copy(entries[i].data, place).out;
  }
  return array;
}

/// Later releases have this member, and leave it to the transport.
template <class Body>
Body with_version(Body body, [[maybe_unused]] int version) {
  if constexpr (requires { body.version; }) body.version = version;
  return body;
}

Message encode(const raft_message& message) {
  switch (message.type) {
    case RAFT_IO_APPEND_ENTRIES: {
      const raft_append_entries& given = message.append_entries;
      AppendEntries copy{given.term, given.prev_log_index, given.prev_log_term,
                         given.leader_commit};
      copy_entries({given.entries, given.n_entries}, copy.entries);
      return copy;
    }
    case RAFT_IO_APPEND_ENTRIES_RESULT:
      return with_version(message.append_entries_result, 1);
    case RAFT_IO_REQUEST_VOTE:
      return with_version(message.request_vote, 2);
    case RAFT_IO_REQUEST_VOTE_RESULT:
      return with_version(message.request_vote_result, 2);
    case RAFT_IO_INSTALL_SNAPSHOT: {
      const raft_install_snapshot& given = message.install_snapshot;
      return InstallSnapshot{given.term,
                             {given.last_index, given.last_term, roles_of(given.conf),
                              given.conf_index, text_of(given.data)}};
    }
    default:
      return with_version(message.timeout_now, 0);
  }
}

raft_message decode(int from, const Message& message) {
  raft_message decoded{};
  decoded.server_id = server_id(from);
  decoded.server_address = "unused";
  if (const auto* append = std::get_if<AppendEntries>(&message)) {
    decoded.type = RAFT_IO_APPEND_ENTRIES;
    decoded.append_entries = {.term = append->term,
                              .prev_log_index = append->prev_log_index,
                              .prev_log_term = append->prev_log_term,
                              .leader_commit = append->leader_commit,
                              .entries = allocate_entries(append->entries),
                              .n_entries = static_cast<unsigned>(append->entries.size())};
  } else if (const auto* install = std::get_if<InstallSnapshot>(&message)) {
    const Snapshot& snapshot = install->snapshot;
    decoded.type = RAFT_IO_INSTALL_SNAPSHOT;
    decoded.install_snapshot = {.term = install->term,
                                .last_index = snapshot.index,
                                .last_term = snapshot.term,
                                .conf = allocate_configuration(snapshot.roles),
                                .conf_index = snapshot.roles_index,
                                .data = allocate_buffer(snapshot.data)};
  } else if (const auto* timeout = std::get_if<raft_timeout_now>(&message)) {
    decoded.type = RAFT_IO_TIMEOUT_NOW;
    decoded.timeout_now = *timeout;
  } else if (const auto* result = std::get_if<raft_append_entries_result>(&message)) {
    decoded.type = RAFT_IO_APPEND_ENTRIES_RESULT;
    decoded.append_entries_result = *result;
  } else if (const auto* request = std::get_if<raft_request_vote>(&message)) {
    decoded.type = RAFT_IO_REQUEST_VOTE;
    decoded.request_vote = *request;
  } else {
    decoded.type = RAFT_IO_REQUEST_VOTE_RESULT;
    decoded.request_vote_result = std::get<raft_request_vote_result>(message);
  }
  return decoded;
}

void call_all(std::deque<std::function<void()>>& callbacks) {
  for (; !callbacks.empty(); callbacks.pop_front()) callbacks.front()();
}

}  // namespace

void check(int error) {
  if (error != 0) throw std::runtime_error(raft_strerror(error));
}

std::string text_of(const raft_buffer& buffer) {
  return {static_cast<const char*>(buffer.base), buffer.len};
}

raft_buffer allocate_buffer(const std::string& text) {
  const raft_buffer buffer{raft_malloc(text.size() + 1), text.size()};
  text.copy(static_cast<char*>(buffer.base), text.size());
  return buffer;
}

raft_configuration allocate_configuration(const std::map<raft_id, int>& roles) {
  raft_configuration servers{};
  for (const auto& [id, role] : roles) {
    check(raft_configuration_add(&servers, id, std::to_string(id).c_str(), role));
  }
  return servers;
}

RaftIo::RaftIo(Node& node) : node_(node), disk_(node.kept<Disk>()) {
  raft_heap_set(&zeroing_heap);
  io_.version = 1;
  io_.impl = this;
  io_.init = [](raft_io*, raft_id, const char*) { return 0; };
  io_.close = [](raft_io* io, raft_io_close_cb closed) {
    call_all(self(io).syncing_);  // the callbacks free their requests
    call_all(self(io).completions_);
    call_all(self(io).sending_);
    closed(io);
  };
  io_.time = [](raft_io* io) { return static_cast<raft_time>(self(io).node_.monotonic().count()); };
  io_.random = [](raft_io* io, int min, int max) {
    return min + static_cast<int>(self(io).node_.random() % static_cast<unsigned>(max - min));
  };
  implement_disk();
  implement_snapshots();
  implement_network();
}

void RaftIo::implement_disk() {
  io_.bootstrap = [](raft_io* io, const raft_configuration* servers) -> int {
    Disk& disk = self(io).disk_;
    if (disk.term != 0) return RAFT_CANTBOOTSTRAP;
    raft_buffer encoded{};
    if (const int error = raft_configuration_encode(servers, &encoded)) return error;
    disk = {.term = 1, .log = {{1, RAFT_CHANGE, text_of(encoded)}}};
    raft_free(encoded.base);
    self(io).node_.sync_now();
    return 0;
  };
  io_.load = [](raft_io* io, raft_term* term, raft_id* vote, raft_snapshot** snapshot,
                raft_index* first_index, raft_entry** entries, std::size_t* count) {
    const Disk& disk = self(io).disk_;
    *term = disk.term;
    *vote = disk.vote;
    *snapshot = allocate_snapshot(disk.snapshot);
    *first_index = disk.first_index;
    *entries = allocate_entries(disk.log);
    *count = disk.log.size();
    return 0;
  };
  io_.set_term = [](raft_io* io, raft_term term) {
    self(io).disk_.term = term;
    self(io).disk_.vote = 0;
    self(io).node_.sync_now();
    return 0;
  };
  io_.set_vote = [](raft_io* io, raft_id vote) {
    self(io).disk_.vote = vote;
    self(io).node_.sync_now();
    return 0;
  };
  io_.append = [](raft_io* io, raft_io_append* request, const raft_entry* entries, unsigned count,
                  raft_io_append_cb stored) {
    self(io).append({entries, count}, [=](int error) { stored(request, error); });
    return 0;
  };
  io_.truncate = [](raft_io* io, raft_index first_removed) {
    Disk& disk = self(io).disk_;
    disk.log.resize(std::min<std::size_t>(disk.log.size(), first_removed - disk.first_index));
    return 0;
  };
}

// As on libraft's own disk, a write that fails takes those behind it along.
void RaftIo::append(std::span<const raft_entry> entries, const std::function<void(int)>& stored) {
  if (failing_writes_ == 0 && !fails_write()) {
    copy_entries(entries, disk_.log);
    return complete_after_sync([stored] { stored(0); });
  }
  ++failing_writes_;
  complete_after_sync([this, stored] {
    --failing_writes_;
    stored(RAFT_IOERR);
  });
}

raft_term RaftIo::term_at(raft_index index) const {
  if (index == disk_.snapshot.index) return disk_.snapshot.term;
  const raft_index place = index - disk_.first_index;
  return index >= disk_.first_index && place < disk_.log.size() ? disk_.log[place].term : 0;
}

void RaftIo::implement_snapshots() {
  io_.snapshot_put = [](raft_io* io, unsigned trailing, raft_io_snapshot_put* request,
                        const raft_snapshot* given, raft_io_snapshot_put_cb stored) {
    self(io).store({given->index, given->term, roles_of(given->configuration),
                    given->configuration_index, text_of(*given->bufs)},
                   trailing);
    self(io).complete_after_sync([=] { stored(request, 0); });
    return 0;
  };
  io_.snapshot_get = [](raft_io* io, raft_io_snapshot_get* request, raft_io_snapshot_get_cb got) {
    self(io).complete_later([=] { got(request, allocate_snapshot(self(io).disk_.snapshot), 0); });
    return 0;
  };
}

void RaftIo::store(Snapshot snapshot, unsigned trailing) {
  node_.sometimes("installs a snapshot", trailing == 0);
  if (trailing == 0) {  // the leader's snapshot replaces the whole log
    disk_.log.clear();
    disk_.first_index = snapshot.index + 1;
  }
  for (; disk_.first_index + trailing <= snapshot.index; ++disk_.first_index) {
    disk_.log.erase(disk_.log.begin());
  }
  disk_.snapshot = std::move(snapshot);
}

void RaftIo::implement_network() {
  io_.start = [](raft_io* io, unsigned tick_ms, raft_io_tick_cb ticked, raft_io_recv_cb received) {
    self(io).tick_ = ticked;
    self(io).receive_ = received;
    self(io).node_.every(std::chrono::milliseconds(tick_ms), [io] { self(io).tick(); });
    self(io).node_.on_message(std::bind_front(&RaftIo::receive, &self(io)));
    return 0;
  };
  io_.send = [](raft_io* io, raft_io_send* request, const raft_message* message,
                raft_io_send_cb sent) {
    self(io).send(static_cast<int>(message->server_id) - 1, encode(*message));
    if (sent != nullptr) self(io).complete_send([=] { sent(request, 0); });
    return 0;
  };
}

void RaftIo::receive(int from, const Message& message) {
  raft_message decoded = decode(from, message);
  receive_(&io_, &decoded);
}

// Until the callback, libraft keeps the entries of a message, also those that leave its log.
void RaftIo::complete_send(std::function<void()> callback) {
  if (!node_.buggify("send ends late")) return complete_later(std::move(callback));
  sending_.push_back(std::move(callback));
  node_.after(std::chrono::seconds(10), [this] {
    sending_.front()();
    sending_.pop_front();
  });
}

// libraft still uses a request after it has submitted it, and the callback frees it.
void RaftIo::complete_later(std::function<void()> callback) {
  if (completions_.empty())
    node_.after(std::chrono::milliseconds(0), [this] { call_all(completions_); });
  completions_.push_back(std::move(callback));
}

void RaftIo::complete_after_sync(std::function<void()> callback) {
  syncing_.push_back(std::move(callback));
  node_.sync([this] {
    syncing_.front()();
    syncing_.pop_front();
    synced();
  });
}

}  // namespace libraft_example
