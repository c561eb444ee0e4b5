// read, write and their relatives.
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <climits>

#include "adapters/hosts/virtual_time/calls/timer_calls.h"
#include "adapters/hosts/virtual_time/calls/waiting.h"
#include "adapters/hosts/virtual_time/errors.h"

namespace causalcheck::virtual_time {
namespace {

constexpr std::size_t kChunkBytes = 256U << 10U;  // of what we move for a thread at a time

/// The memory that the trapped call reads or fills.
class Buffers {
 public:
  explicit Buffers(const Thread& thread) : thread_(thread) {
    const long number = thread.number();
    Word list = thread.argument(1);
    Word count = thread.argument(2);
    if (number == SYS_read || number == SYS_write || number == SYS_recvfrom ||
        number == SYS_sendto) {
      ranges_.push_back({list, count});
      return;
    }
    if (number == SYS_recvmsg || number == SYS_sendmsg) {
      const auto message = thread.get<msghdr>(list);
      list = reinterpret_cast<Word>(message.msg_iov);
      count = message.msg_iovlen;
    }
    if (count > IOV_MAX) throw CallError{EINVAL};
    ranges_.resize(count);
    thread.read(list, ranges_.data(), count * sizeof(Range));
  }

  [[nodiscard]] std::size_t size() const {
    std::size_t bytes = 0;
    for (const Range& range : ranges_) bytes += std::min<std::size_t>(range.size, INT_MAX);
    return bytes;
  }
  /// Up to `most` bytes.
  [[nodiscard]] std::string read(std::size_t from, std::size_t most) const {
    std::string bytes(std::min(most, size() - from), '\0');
    for_each_part(from, bytes.size(), [&](Word address, std::size_t at, std::size_t part) {
      thread_.read(address, &bytes[at], part);
    });
    return bytes;
  }
  void write(std::size_t from, std::string_view bytes) const {
    for_each_part(from, bytes.size(), [&](Word address, std::size_t at, std::size_t part) {
      thread_.write(address, &bytes[at], part);
    });
  }

 private:
  struct Range {  // an iovec
    Word address = 0;
    std::size_t size = 0;
  };

  template <class Visit>
  void for_each_part(std::size_t from, std::size_t bytes, const Visit& visit) const {
    std::size_t done = 0;
    for (const Range& range : ranges_) {
      const std::size_t skipped = std::min(from, range.size);
      const std::size_t part = std::min(range.size - skipped, bytes - done);
      if (part > 0) visit(range.address + skipped, done, part);
      from -= skipped;
      done += part;
    }
  }

  const Thread& thread_;
  std::vector<Range> ranges_{};
};

int flags_of(const Thread& thread) {
  const long number = thread.number();
  if (number == SYS_recvfrom || number == SYS_sendto) return thread.int_argument(3);
  return number == SYS_recvmsg || number == SYS_sendmsg ? thread.int_argument(2) : 0;
}

/// Then a stream refuses it.
bool has_offset(const Thread& thread) {
  return (thread.number() == SYS_preadv2 || thread.number() == SYS_pwritev2) &&
         thread.argument(3) != ~Word{0};
}

bool may_wait(const Thread& thread) {
  return (flags_of(thread) & MSG_DONTWAIT) == 0 && is_blocking(thread);
}

Socket* tcp_socket_of(const Simulation& simulation, const Call& call) {
  return S_ISSOCK(call.status.st_mode) ? simulation.network.find(call.status.st_ino) : nullptr;
}

Next answer_bytes_done(Thread& thread) {
  return answer(thread, static_cast<std::int64_t>(thread.call->bytes_done));
}

Next read_random_device(Thread& thread) {
  const Buffers buffers(thread);
  const std::string bytes = thread.host().entropy.bytes(std::min(buffers.size(), 64 * kChunkBytes));
  buffers.write(0, bytes);
  return answer(thread, std::ssize(bytes));
}

// TCP names no sender, and a Unix socket would.
void clear_sender(const Thread& thread) {
  if (thread.number() == SYS_recvfrom && thread.argument(4) != 0)
    thread.put(thread.argument(5), socklen_t{0});
  if (thread.number() == SYS_recvmsg)
    thread.put(thread.argument(1) + offsetof(msghdr, msg_namelen), socklen_t{0});
}

/// MSG_WAITALL, with which the real call would block after the first bytes.
Next receive_all(Simulation& simulation, Thread& thread) {
  Call& call = *thread.call;
  const Buffers buffers(thread);
  while (call.bytes_done < buffers.size()) {
    std::string bytes(std::min(kChunkBytes, buffers.size() - call.bytes_done), '\0');
    const ssize_t got = ::recv(call.file.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
    if (got < 0 && errno == EAGAIN) return await_file(simulation, thread, POLLIN);
    if (got < 0 && call.bytes_done == 0) throw CallError{errno};
    if (got <= 0) break;
    bytes.resize(static_cast<std::size_t>(got));
    buffers.write(call.bytes_done, bytes);
    call.bytes_done += bytes.size();
  }
  clear_sender(thread);
  return answer_bytes_done(thread);
}

bool has_option(int socket, int name, int wanted) {
  int value = 0;
  socklen_t size = sizeof value;
  return ::getsockopt(socket, SOL_SOCKET, name, &value, &size) == 0 && value == wanted;
}

Next on_read(Simulation& simulation, Thread& thread) {
  Call& call = *thread.call;
  const int file = call.file.get();
  const struct stat& status = call.status;
  if (file < 0 || S_ISREG(status.st_mode) || S_ISDIR(status.st_mode) || has_offset(thread))
    return Next::kResume;
  if (S_ISCHR(status.st_mode) &&
      (status.st_rdev == makedev(1, 8) || status.st_rdev == makedev(1, 9)))
    return read_random_device(thread);
  if (const std::optional<Next> next = read_timer_file(thread)) return *next;
  Socket* const socket = tcp_socket_of(simulation, call);
  if (socket != nullptr && socket->state <= Socket::State::kListening) throw CallError{ENOTCONN};
  if (int unread = 0; socket != nullptr && socket->error != 0 && call.bytes_done == 0 &&
                      ::ioctl(file, FIONREAD, &unread) == 0 && unread == 0)
    throw CallError{std::exchange(socket->error, 0)};
  if (may_wait(thread) && (thread.number() != SYS_read || thread.argument(2) > 0)) {
    if ((flags_of(thread) & (MSG_WAITALL | MSG_PEEK)) == MSG_WAITALL &&
        has_option(file, SO_TYPE, SOCK_STREAM))
      return receive_all(simulation, thread);
    if (!is_ready(file, POLLIN) && !has_signal_to_read(thread, file))
      return await_file(simulation, thread, POLLIN);
  }
  const bool asks_for_sender = thread.number() == SYS_recvmsg ||
                               (thread.number() == SYS_recvfrom && thread.argument(4) != 0);
  if (socket == nullptr || !asks_for_sender) return Next::kResume;
  const std::int64_t result = thread.run(thread.number());
  clear_sender(thread);
  return answer(thread, result);
}

/// Sends `size` bytes, which `read(from, most)` hands over.
template <class Read>
Next send_by_tcp(Simulation& simulation, Thread& thread, Socket& socket, std::size_t size,
                 const Read& read) {
  Call& call = *thread.call;
  const bool is_connected = socket.state == Socket::State::kOpen && !socket.has_sent_end;
  if (!is_connected && socket.state != Socket::State::kConnecting) {
    if (call.bytes_done > 0) return answer_bytes_done(thread);
    if (socket.error != 0) throw CallError{std::exchange(socket.error, 0)};
    if ((flags_of(thread) & MSG_NOSIGNAL) == 0)
      ::syscall(SYS_tgkill, thread.process->id, thread.id(), SIGPIPE);
    throw CallError{EPIPE};
  }
  if (const std::size_t room = Network::room(socket); room > 0 && call.bytes_done < size) {
    std::string bytes = read(call.bytes_done, room);
    if (bytes.empty()) return answer_bytes_done(thread);
    call.bytes_done += bytes.size();
    simulation.network.send(socket, call.file.get(), std::move(bytes));
    if (Network::room(socket) > 0) return answer_bytes_done(thread);
  }
  if (call.bytes_done == size) return answer_bytes_done(thread);
  if (may_wait(thread)) return await_file(simulation, thread, POLLOUT);
  if (call.bytes_done == 0) throw CallError{EAGAIN};
  return answer_bytes_done(thread);
}

// The real call would block half way, so it writes only what fits, and we write the rest.
Next write_in_parts(Simulation& simulation, Thread& thread, const Buffers& buffers) {
  Call& call = *thread.call;
  const std::string rest = call.bytes_done == 0 ? "" : buffers.read(call.bytes_done, kChunkBytes);
  const std::int64_t written = without_blocking(thread, [&] {
    return rest.empty() ? thread.run(thread.number())
                        : ::write(call.file.get(), rest.data(), rest.size());
  });
  if (written < 0)
    return call.bytes_done == 0 ? answer(thread, written) : answer_bytes_done(thread);
  call.bytes_done += static_cast<std::size_t>(written);
  if (call.bytes_done == buffers.size()) return answer_bytes_done(thread);
  return await_file(simulation, thread, POLLOUT);
}

// The kernel moves the offset, so each try goes on where the last one ended.
Next send_file_in_parts(Simulation& simulation, Thread& thread) {
  Call& call = *thread.call;
  if (!call.file.is_open() || !is_blocking(thread)) return Next::kResume;
  while (call.bytes_done < thread.argument(3)) {
    const std::int64_t sent = without_blocking(thread, [&] {
      return thread.run(SYS_sendfile, {{3, thread.argument(3) - call.bytes_done}});
    });
    if (sent == -EAGAIN) return await_file(simulation, thread, POLLOUT);
    if (sent < 0 && call.bytes_done == 0) return answer(thread, sent);
    if (sent <= 0) break;
    call.bytes_done += static_cast<std::size_t>(sent);
  }
  return answer_bytes_done(thread);
}

Next on_file_write(Simulation& simulation, Thread& thread) {
  simulation.statuses.note_write(thread.call->status,
                                 simulation.read_clock(thread, ClockKind::kWall));
  return Next::kResume;
}

Next on_write(Simulation& simulation, Thread& thread) {
  Call& call = *thread.call;
  if (S_ISREG(call.status.st_mode)) {
    if (const Host& host = thread.host(); host.logs.contains(id_of(call.status)))
      simulation.log.add(host.number, simulation.now(), Buffers(thread).read(0, SIZE_MAX));
    return on_file_write(simulation, thread);
  }
  if (has_offset(thread)) return Next::kResume;
  if (Socket* const socket = tcp_socket_of(simulation, call)) {
    const Buffers buffers(thread);
    return send_by_tcp(
        simulation, thread, *socket, buffers.size(),
        [&](std::size_t from, std::size_t most) { return buffers.read(from, most); });
  }
  if (S_ISSOCK(call.status.st_mode) && !simulation.loopback.shows(thread.host().number) &&
      has_option(call.file.get(), SO_DOMAIN, AF_NETLINK))
    simulation.loopback.show_address_of(thread.host().number);
  if (!call.file.is_open() || !may_wait(thread)) return Next::kResume;
  if (!is_ready(call.file.get(), POLLOUT)) return await_file(simulation, thread, POLLOUT);
  const Buffers buffers(thread);
  return buffers.size() <= PIPE_BUF ? Next::kResume : write_in_parts(simulation, thread, buffers);
}

Next on_sendfile(Simulation& simulation, Thread& thread) {
  if (S_ISREG(thread.call->status.st_mode)) return on_file_write(simulation, thread);
  Socket* const socket = tcp_socket_of(simulation, *thread.call);
  if (socket == nullptr) return send_file_in_parts(simulation, thread);
  const FileDescriptor source = thread.process->copy_of(thread.int_argument(1));
  const Word place = thread.argument(2);
  const std::size_t size = thread.argument(3);
  return send_by_tcp(simulation, thread, *socket, size, [&](std::size_t from, std::size_t most) {
    std::string bytes(std::min(most, size - from), '\0');
    const off_t offset = place == 0 ? ::lseek(source.get(), 0, SEEK_CUR) : thread.get<off_t>(place);
    const ssize_t got = ::pread(source.get(), bytes.data(), bytes.size(), offset);
    if (got < 0) throw CallError{errno == EBADF ? EBADF : EINVAL};
    if (place == 0) ::lseek(source.get(), got, SEEK_CUR);
    thread.put(place, offset + got);
    bytes.resize(static_cast<std::size_t>(got));
    return bytes;
  });
}

// It fails as for files that cannot be spliced, and callers then copy.
Next on_splice(Simulation& /*simulation*/, Thread& thread) { return answer(thread, -EINVAL); }

Next on_sendmmsg(Simulation& simulation, Thread& thread) {
  if (tcp_socket_of(simulation, *thread.call) == nullptr) return Next::kResume;
  return refuse_call(simulation, thread, "sendmmsg over TCP");
}

}  // namespace

TrappedCalls transfer_calls() {
  using enum TrappedCall::Cost;
  return {{SYS_read, on_read, kRead},
          {SYS_write, on_write, kOnFile},
          {SYS_recvfrom, on_read, kRead},
          {SYS_sendto, on_write, kOnFile},
          {SYS_readv, on_read, kRead},
          {SYS_writev, on_write, kOnFile},
          {SYS_recvmsg, on_read, kRead},
          {SYS_sendmsg, on_write, kOnFile},
          {SYS_preadv2, on_read, kRead},
          {SYS_pwritev2, on_write, kOnFile},
          {SYS_pwrite64, on_file_write, kOnFile},
          {SYS_pwritev, on_file_write, kOnFile},
          {SYS_ftruncate, on_file_write, kOnFile},
          {SYS_sendfile, on_sendfile, kOnFile},
          {SYS_splice, on_splice},
          {SYS_sendmmsg, on_sendmmsg, kOnFile}};
}

}  // namespace causalcheck::virtual_time
