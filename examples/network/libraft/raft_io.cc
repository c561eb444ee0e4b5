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

std::string text_of(const raft_buffer& buffer) {
  return {static_cast<const char*>(buffer.base), buffer.len};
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
      return message.append_entries_result;
    case RAFT_IO_REQUEST_VOTE:
      return message.request_vote;
    case RAFT_IO_REQUEST_VOTE_RESULT:
      return message.request_vote_result;
    default:
      throw std::logic_error("this example has neither snapshots nor transfers of leadership");
  }
}

raft_message decode(int from, const Message& message) {
  raft_message decoded{};
  decoded.server_id = server_id(from);
  decoded.server_address = "unused";
  if (const auto* append = std::get_if<AppendEntries>(&message)) {
    decoded.type = RAFT_IO_APPEND_ENTRIES;
    decoded.append_entries = {append->term,
                              append->prev_log_index,
                              append->prev_log_term,
                              append->leader_commit,
                              allocate_entries(append->entries),
                              static_cast<unsigned>(append->entries.size())};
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

}  // namespace

RaftIo::RaftIo(Node& node) : node_(node), disk_(node.kept<Disk>()) {
  raft_heap_set(&zeroing_heap);
  io_.version = 1;
  io_.impl = this;
  io_.init = [](raft_io*, raft_id, const char*) { return 0; };
  io_.close = [](raft_io* io, raft_io_close_cb closed) {
    self(io).complete_all();  // the callbacks free their requests
    closed(io);
  };
  io_.time = [](raft_io* io) { return static_cast<raft_time>(self(io).node_.monotonic().count()); };
  io_.random = [](raft_io* io, int min, int max) {
    return min + static_cast<int>(self(io).node_.random() % static_cast<unsigned>(max - min));
  };
  implement_disk();
  implement_network();
}

void RaftIo::implement_disk() {
  io_.bootstrap = [](raft_io* io, const raft_configuration* servers) {
    Disk& disk = self(io).disk_;
    if (disk.term != 0) return RAFT_CANTBOOTSTRAP;
    raft_buffer encoded{};
    if (const int error = raft_configuration_encode(servers, &encoded)) return error;
    disk = {.term = 1, .log = {{1, RAFT_CHANGE, text_of(encoded)}}};
    raft_free(encoded.base);
    return 0;
  };
  io_.load = [](raft_io* io, raft_term* term, raft_id* vote, raft_snapshot** snapshot,
                raft_index* first_index, raft_entry** entries, std::size_t* count) {
    const Disk& disk = self(io).disk_;
    *term = disk.term;
    *vote = disk.vote;
    *snapshot = nullptr;
    *first_index = 1;
    *entries = allocate_entries(disk.log);
    *count = disk.log.size();
    return 0;
  };
  io_.set_term = [](raft_io* io, raft_term term) {
    self(io).disk_.term = term;
    self(io).disk_.vote = 0;
    return 0;
  };
  io_.set_vote = [](raft_io* io, raft_id vote) {
    self(io).disk_.vote = vote;
    return 0;
  };
  io_.append = [](raft_io* io, raft_io_append* request, const raft_entry* entries, unsigned count,
                  raft_io_append_cb stored) {
    copy_entries({entries, count}, self(io).disk_.log);
    self(io).complete_later([=] { stored(request, 0); });
    return 0;
  };
  io_.truncate = [](raft_io* io, raft_index first_removed) {
    self(io).disk_.log.resize(first_removed - 1);
    return 0;
  };
}

void RaftIo::implement_network() {
  io_.start = [](raft_io* io, unsigned tick_ms, raft_io_tick_cb tick, raft_io_recv_cb receive) {
    self(io).node_.every(std::chrono::milliseconds(tick_ms), [=] { tick(io); });
    self(io).node_.on_message([=](int from, const Message& message) {
      raft_message decoded = decode(from, message);
      receive(io, &decoded);
    });
    return 0;
  };
  io_.send = [](raft_io* io, raft_io_send* request, const raft_message* message,
                raft_io_send_cb sent) {
    Message encoded = encode(*message);
    if (auto* result = std::get_if<raft_append_entries_result>(&encoded)) {
      self(io).limit_acknowledgement(*result);
    }
    self(io).node_.send(static_cast<int>(message->server_id) - 1, std::move(encoded));
    self(io).complete_later([=] { sent(request, 0); });
    return 0;
  };
}

// Works around a bug of libraft 0.15 that loses acknowledged writes. A follower answers a heartbeat
// with the length of its whole log, whose end may be left from an earlier leader. The new leader
// takes that for a copy of its own entries, and commits them without a majority. Only a log that
// ends in the current term is sure to match; otherwise just the bootstrap entry is.
void RaftIo::limit_acknowledgement(raft_append_entries_result& result) const {
  if (result.rejected != 0 || std::getenv("NO_WORKAROUND") != nullptr) return;
  if (disk_.log.at(result.last_log_index - 1).term != result.term) result.last_log_index = 1;
}

// libraft still uses a request after it has submitted it, and the callback frees it.
void RaftIo::complete_later(std::function<void()> callback) {
  if (completions_.empty()) node_.after(std::chrono::milliseconds(0), [this] { complete_all(); });
  completions_.push_back(std::move(callback));
}

void RaftIo::complete_all() {
  for (; !completions_.empty(); completions_.pop_front()) completions_.front()();
}

}  // namespace libraft_example
