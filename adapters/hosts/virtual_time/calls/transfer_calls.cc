// read, write and their relatives.
#include <fcntl.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <array>
#include <climits>

#include "adapters/hosts/virtual_time/calls/socket_calls.h"
#include "adapters/hosts/virtual_time/calls/timer_calls.h"
#include "adapters/hosts/virtual_time/calls/waiting.h"
#include "adapters/hosts/virtual_time/errors.h"
#include "adapters/hosts/virtual_time/signals.h"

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
        number == SYS_sendto || number == SYS_pread64 || number == SYS_pwrite64) {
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
  [[nodiscard]] bool are_aligned_to(std::size_t bytes) const {
    return std::ranges::all_of(
        ranges_, [bytes](const Range& range) { return (range.address | range.size) % bytes == 0; });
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
  const long number = thread.number();
  if (number == SYS_preadv2 || number == SYS_pwritev2) return thread.argument(3) != ~Word{0};
  return number == SYS_pread64 || number == SYS_preadv || number == SYS_pwrite64 ||
         number == SYS_pwritev;
}

bool may_wait(const Thread& thread) {
  return (flags_of(thread) & MSG_DONTWAIT) == 0 && is_blocking(thread);
}

/// Of a call on a stream. Those of `known` act as on Linux.
void check_flags(Simulation& simulation, const Thread& thread, int known) {
  if (const int other = flags_of(thread) & ~known; other != 0)
    simulation.deviate(fmt::format("flag {:#x} of a message is not simulated", other));
  if ((thread.number() == SYS_preadv2 || thread.number() == SYS_pwritev2) &&
      thread.argument(5) != 0)
    simulation.deviate("a flag of preadv2 or pwritev2 is not simulated for streams");
}

// A disk refuses what a file in memory takes.
void check_alignment(Simulation& simulation, const Thread& thread) {
  constexpr std::size_t kSectorBytes = 512;
  if ((::fcntl(thread.call->file.get(), F_GETFL) & O_DIRECT) != 0 &&
      (!Buffers(thread).are_aligned_to(kSectorBytes) ||
       (has_offset(thread) && thread.argument(3) % kSectorBytes != 0)))
    simulation.deviate("O_DIRECT was used without alignment, which a disk needs", Harm::kFailure);
}

bool is_random_device(const struct stat& status) {
  return S_ISCHR(status.st_mode) &&
         (status.st_rdev == makedev(1, 8) || status.st_rdev == makedev(1, 9));
}

std::size_t unread_bytes(int file) {
  int unread = 0;
  return ::ioctl(file, FIONREAD, &unread) == 0 ? static_cast<std::size_t>(unread) : 0;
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

/// Reads on the thread's behalf, as `read` returns. It must not block.
std::int64_t read_for_thread(Simulation& simulation, Thread& thread, const Buffers& buffers) {
  Call& call = *thread.call;
  std::string bytes(std::min(kChunkBytes, buffers.size() - call.bytes_done), '\0');
  iovec room{bytes.data(), bytes.size()};
  msghdr message{};
  message.msg_iov = &room;
  message.msg_iovlen = 1;
  const ssize_t got =
      S_ISSOCK(call.status.st_mode)
          ? ::recvmsg(call.file.get(), &message, MSG_DONTWAIT | (flags_of(thread) & MSG_PEEK))
          : ::read(call.file.get(), bytes.data(), bytes.size());
  if (got < 0) return -errno;
  if ((message.msg_flags & MSG_CTRUNC) != 0 && thread.number() == SYS_recvmsg)
    simulation.deviate("ancillary data in the middle of a message were dropped");
  bytes.resize(static_cast<std::size_t>(got));
  buffers.write(call.bytes_done, bytes);
  return got;
}

/// MSG_WAITALL, with which the real call would block after the first bytes. It makes the first
/// part, so that it gets the descriptors that are passed.
Next receive_all(Simulation& simulation, Thread& thread, bool is_tcp) {
  Call& call = *thread.call;
  const Buffers buffers(thread);
  while (call.bytes_done < buffers.size()) {
    const bool takes_control = call.bytes_done == 0 && !is_tcp && thread.number() == SYS_recvmsg &&
                               !call.has_lost_descriptor;
    const std::int64_t got = takes_control
                                 ? thread.run(SYS_recvmsg, {{2, thread.argument(2) | MSG_DONTWAIT}})
                                 : read_for_thread(simulation, thread, buffers);
    if (got == -EAGAIN) return await_file(simulation, thread, POLLIN);
    if (got < 0 && call.bytes_done == 0) return answer(thread, got);
    if (got <= 0) break;
    call.bytes_done += static_cast<std::size_t>(got);
    if (takes_control && thread.get<msghdr>(thread.argument(1)).msg_controllen > 0) break;
  }
  if (is_tcp) clear_sender(thread);
  return answer_bytes_done(thread);
}

/// Throws the error with which a read of `socket` fails. False if the read finds the end.
bool can_receive(Simulation& simulation, const Thread& thread, Socket& socket) {
  const Call& call = *thread.call;
  if ((flags_of(thread) & MSG_ERRQUEUE) != 0) throw CallError{EAGAIN};
  if (socket.state <= Socket::State::kListening) throw CallError{ENOTCONN};
  check_flags(simulation, thread,
              MSG_DONTWAIT | MSG_PEEK | MSG_WAITALL | MSG_NOSIGNAL | MSG_CMSG_CLOEXEC);
  if (socket.has_lost_input) simulation.deviate("bytes that came after SHUT_RD were dropped");
  if (socket.error == 0 || call.bytes_done > 0 || unread_bytes(call.file.get()) > 0) return true;
  if (socket.error == EPIPE) return false;
  throw CallError{Network::take_error(socket, call.file.get())};
}

/// Whether a read of Call::file, which has nothing, would wait for it. It might also fail at once.
bool would_wait(const Thread& thread) {
  std::array<char, PIPE_BUF> room{};
  const std::size_t size = std::min(room.size(), Buffers(thread).size());
  return without_blocking(thread, [&] {
           return ::read(thread.call->file.get(), room.data(), size) < 0 ? errno : 0;
         }) == EAGAIN;
}

Next read_without_waiting(Simulation& simulation, Thread& thread) {
  const struct stat& status = thread.call->status;
  if (is_random_device(status)) return read_random_device(thread);
  if (S_ISREG(status.st_mode)) {
    check_alignment(simulation, thread);
    simulation.statuses.note_read(status, simulation.wall_time(thread));
  }
  return Next::kResume;
}

// It cannot block, and a watcher has to hear of it whatever its file is.
Next on_read_at_offset(Simulation& simulation, Thread& thread) {
  thread.call->file = thread.process->copy_of(thread.int_argument(0));
  thread.call->status = status_of(thread.call->file);
  return read_without_waiting(simulation, thread);
}

Next on_read(Simulation& simulation, Thread& thread) {
  Call& call = *thread.call;
  const int file = call.file.get();
  const struct stat& status = call.status;
  if (file < 0 || S_ISREG(status.st_mode) || S_ISDIR(status.st_mode) || has_offset(thread) ||
      is_random_device(status))
    return read_without_waiting(simulation, thread);
  if ((status.st_mode & S_IFMT) == 0 && Buffers(thread).size() >= sizeof(std::uint64_t)) {
    if (const std::uint64_t count = take_expirations(thread); count > 0) {
      Buffers(thread).write(0, bytes_of(count));
      return answer(thread, sizeof count);
    }
  }
  Socket* const socket = simulation.network.find(status);
  if (socket == nullptr) check_flags(simulation, thread, ~0);
  if (socket != nullptr && !can_receive(simulation, thread, *socket)) return answer(thread, 0);
  const int flags = flags_of(thread);
  if (may_wait(thread) && (thread.number() != SYS_read || thread.argument(2) > 0)) {
    if ((flags & (MSG_WAITALL | MSG_PEEK)) == MSG_WAITALL && has_option(file, SO_TYPE, SOCK_STREAM))
      return receive_all(simulation, thread, socket != nullptr);
    if (!is_ready(file, POLLIN) && !has_signal_to_read(thread, file) &&
        (S_ISSOCK(status.st_mode) || would_wait(thread)))
      return await_file(simulation, thread, POLLIN);
    if (socket != nullptr && (flags & MSG_WAITALL) != 0 && !socket->has_received_end &&
        unread_bytes(file) < Buffers(thread).size())
      simulation.deviate("MSG_PEEK with MSG_WAITALL is not simulated, and returned early");
  }
  const bool asks_for_sender = thread.number() == SYS_recvmsg ||
                               (thread.number() == SYS_recvfrom && thread.argument(4) != 0);
  if (!call.has_lost_descriptor && (socket == nullptr || !asks_for_sender)) return Next::kResume;
  const std::int64_t result = call.has_lost_descriptor
                                  ? read_for_thread(simulation, thread, Buffers(thread))
                                  : thread.run(thread.number());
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
    if (const int error = Network::take_error(socket, call.file.get());
        error != 0 && error != EPIPE)
      throw CallError{error};
    if ((flags_of(thread) & MSG_NOSIGNAL) == 0)
      ::syscall(SYS_tgkill, thread.process->id, thread.id(), SIGPIPE);
    throw CallError{EPIPE};
  }
  if (const std::size_t room = Network::room(socket); room > 0 && call.bytes_done < size) {
    std::string bytes = read(call.bytes_done, room);
    if (bytes.empty()) return answer_bytes_done(thread);
    call.bytes_done += bytes.size();
    thread.calls_in_a_row = 0;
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
  const std::int64_t written = without_blocking(thread, [&]() -> std::int64_t {
    if (rest.empty()) return thread.run(thread.number());
    const ssize_t more = ::write(call.file.get(), rest.data(), rest.size());
    return more < 0 ? -errno : more;
  });
  // Poll does not know where a datagram goes, nor how much is added to an eventfd.
  if (written == -EAGAIN && is_ready(call.file.get(), POLLOUT))
    return is_interrupted(thread) ? answer_interrupted(thread) : back_off(simulation, thread);
  if (written == -EAGAIN) return await_file(simulation, thread, POLLOUT);
  if (written < 0)
    return call.bytes_done == 0 ? answer(thread, written) : answer_bytes_done(thread);
  call.bytes_done += static_cast<std::size_t>(written);
  if (call.bytes_done == buffers.size()) return answer_bytes_done(thread);
  return await_file(simulation, thread, POLLOUT);
}

// The kernel moves the offset, so each try goes on where the last one ended.
Next send_file_in_parts(Simulation& simulation, Thread& thread) {
  Call& call = *thread.call;
  need_descriptor(simulation, thread);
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
  const struct stat& status = thread.call->status;
  if (!S_ISREG(status.st_mode) ||
      (::fcntl(thread.call->file.get(), F_GETFL) & O_ACCMODE) == O_RDONLY)
    return Next::kResume;
  thread.calls_in_a_row = 0;
  if (thread.number() != SYS_ftruncate && thread.number() != SYS_sendfile) {
    if (thread.argument(2) == 0) return Next::kResume;
    check_alignment(simulation, thread);
  }
  simulation.statuses.note_write(status, simulation.wall_time(thread));
  return Next::kResume;
}

/// Of a datagram over IPv4 that the call sends. 0 if it is not known.
std::uint16_t port_of_datagram(const Thread& thread) {
  const long number = thread.number();
  const Word given = number == SYS_sendto ? thread.argument(4)
                     : number == SYS_sendmsg || number == SYS_sendmmsg
                         ? thread.get<Word>(thread.argument(1))
                         : 0;
  if (given != 0) return ntohs(thread.get<sockaddr_in>(given).sin_port);
  sockaddr_in peer{};
  socklen_t size = sizeof peer;
  ::getpeername(thread.call->file.get(), reinterpret_cast<sockaddr*>(&peer), &size);
  return ntohs(peer.sin_port);
}

/// Before the thread writes to a socket that is not TCP.
void prepare_socket_of_kernel(Simulation& simulation, const Thread& thread) {
  constexpr std::uint16_t kNameServer = 53;  // which a node does not reach in real time either
  const int file = thread.call->file.get();
  if (has_option(file, SO_DOMAIN, AF_UNIX)) return;
  if (has_option(file, SO_DOMAIN, AF_NETLINK))
    return simulation.loopback.show_address_of(thread.host().number);
  if (port_of_datagram(thread) != kNameServer) simulation.deviate("UDP is not simulated");
}

Next on_write(Simulation& simulation, Thread& thread) {
  Call& call = *thread.call;
  if (S_ISREG(call.status.st_mode)) {
    if (const Host& host = thread.host(); host.logs.contains(id_of(call.status)))
      simulation.log.add(host.number, simulation.now(), Buffers(thread).read(0, SIZE_MAX));
    return on_file_write(simulation, thread);
  }
  if (has_offset(thread)) return Next::kResume;
  if (Socket* const socket = simulation.network.find(call.status)) {
    // MSG_ZEROCOPY does nothing without its option, which is a deviation.
    check_flags(simulation, thread,
                MSG_DONTWAIT | MSG_NOSIGNAL | MSG_MORE | MSG_EOR | MSG_WAITALL | MSG_ZEROCOPY);
    if (thread.number() == SYS_sendmsg && thread.get<msghdr>(thread.argument(1)).msg_controllen > 0)
      simulation.deviate("ancillary data are not simulated for TCP");
    const Buffers buffers(thread);
    return send_by_tcp(
        simulation, thread, *socket, buffers.size(),
        [&](std::size_t from, std::size_t most) { return buffers.read(from, most); });
  }
  check_flags(simulation, thread, ~0);
  if (S_ISSOCK(call.status.st_mode)) prepare_socket_of_kernel(simulation, thread);
  if (call.bytes_done == 0) need_descriptor(simulation, thread);
  if (!call.file.is_open() || !may_wait(thread)) return Next::kResume;
  // A pipe or a socket takes bytes for a while after poll has stopped calling it writable.
  const Buffers buffers(thread);
  const bool is_writable = is_ready(call.file.get(), POLLOUT);
  if (!is_writable && call.bytes_done > 0) return await_file(simulation, thread, POLLOUT);
  return is_writable && buffers.size() <= PIPE_BUF ? Next::kResume
                                                   : write_in_parts(simulation, thread, buffers);
}

Next on_sendfile(Simulation& simulation, Thread& thread) {
  const FileDescriptor source = thread.process->copy_of(thread.int_argument(1));
  if (source.is_open() && !S_ISREG(status_of(source).st_mode))
    simulation.deviate("sendfile is simulated only from a regular file");
  if (S_ISREG(thread.call->status.st_mode)) return on_file_write(simulation, thread);
  Socket* const socket = simulation.network.find(thread.call->status);
  if (socket == nullptr) return send_file_in_parts(simulation, thread);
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

/// Makes the descriptor at `position` of a splice Call::file. False if that has to wait for
/// `events`.
bool is_ready_to_splice(Thread& thread, int position, short events) {
  Call& call = *thread.call;
  call.file = thread.process->copy_of(thread.int_argument(position));
  call.status = status_of(call.file);
  if (!call.file.is_open()) throw CallError{EBADF};
  if (is_ready(call.file.get(), events)) return true;
  const bool is_hasty =
      S_ISFIFO(call.status.st_mode) && (thread.argument(5) & SPLICE_F_NONBLOCK) != 0;
  if (is_hasty || !is_blocking(thread)) throw CallError{EAGAIN};
  return false;
}

// Any call may move less than was asked for, so each moves what it can without waiting again.
Next on_splice(Simulation& simulation, Thread& thread) {
  Call& call = *thread.call;
  const FileDescriptor source = thread.process->copy_of(thread.int_argument(0));
  const struct stat of_source = status_of(source);
  const struct stat of_target = status_of(thread.process->copy_of(thread.int_argument(2)));
  if (thread.argument(4) == 0 || !(S_ISFIFO(of_source.st_mode) || S_ISFIFO(of_target.st_mode)))
    return Next::kResume;
  if (is_random_device(of_source)) return run_unsimulated(simulation, "a splice of random bytes");
  if (!is_ready_to_splice(thread, 0, POLLIN)) return await_file(simulation, thread, POLLIN);
  Socket* const sender = simulation.network.find(of_source);
  if (sender != nullptr && !can_receive(simulation, thread, *sender)) return answer(thread, 0);
  if (!is_ready_to_splice(thread, 2, POLLOUT)) return await_file(simulation, thread, POLLOUT);
  if (Socket* const socket = simulation.network.find(of_target)) {
    const std::size_t size = std::min({thread.argument(4), unread_bytes(source.get()),
                                       std::max<std::size_t>(Network::room(*socket), 1)});
    return send_by_tcp(simulation, thread, *socket, size, [&](std::size_t, std::size_t) {
      std::string bytes(size, '\0');
      if (::read(source.get(), bytes.data(), size) < 0) throw CallError{errno};
      return bytes;
    });
  }
  const std::int64_t moved = without_blocking(thread, [&thread] { return thread.run(SYS_splice); });
  if (moved > 0) thread.calls_in_a_row = 0;
  if (moved > 0 && S_ISREG(call.status.st_mode))
    simulation.statuses.note_write(call.status, simulation.wall_time(thread));
  return answer(thread, moved);
}

// A resolver sends its questions so.
Next on_sendmmsg(Simulation& simulation, Thread& thread) {
  const Call& call = *thread.call;
  if (simulation.network.find(call.status) != nullptr)
    return refuse_call(simulation, thread, "sendmmsg over TCP");
  if (S_ISSOCK(call.status.st_mode)) prepare_socket_of_kernel(simulation, thread);
  return Next::kResume;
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
          {SYS_pread64, on_read_at_offset, kFree},
          {SYS_preadv, on_read_at_offset, kFree},
          {SYS_pwrite64, on_file_write, kOnFile},
          {SYS_pwritev, on_file_write, kOnFile},
          {SYS_ftruncate, on_file_write, kOnFile},
          {SYS_sendfile, on_sendfile, kOnFile},
          {SYS_splice, on_splice},
          {SYS_sendmmsg, on_sendmmsg, kOnFile}};
}

}  // namespace causalcheck::virtual_time
