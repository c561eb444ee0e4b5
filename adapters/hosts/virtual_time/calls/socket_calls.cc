// The calls that make, name and connect sockets. Only those of TCP are ours.
#include "adapters/hosts/virtual_time/calls/socket_calls.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>

#include <algorithm>

#include "adapters/hosts/virtual_time/calls/file_time_calls.h"
#include "adapters/hosts/virtual_time/calls/waiting.h"
#include "adapters/hosts/virtual_time/errors.h"
#include "adapters/hosts/virtual_time/signals.h"

namespace causalcheck::virtual_time {
namespace {

using SocketState = Socket::State;

Socket* socket_of(const Simulation& simulation, const Thread& thread) {
  return simulation.network.find(thread.call->status);
}

sa_family_t family_given(const Thread& thread) {
  return thread.get<sa_family_t>(thread.argument(1));
}

Address address_given(const Thread& thread) {
  if (static_cast<socklen_t>(thread.argument(2)) < sizeof(sockaddr_in)) throw CallError{EINVAL};
  const auto address = thread.get<sockaddr_in>(thread.argument(1));
  if (address.sin_family != AF_INET) throw CallError{EAFNOSUPPORT};
  return {ntohl(address.sin_addr.s_addr), ntohs(address.sin_port)};
}

void give_address(const Thread& thread, Address address) {
  const sockaddr_in given{AF_INET, htons(address.port), {htonl(address.ip)}, {}};
  give_bytes(thread, 1, bytes_of(given), sizeof given);
}

/// By which we reach the file that the call's address names. Empty unless that is a Unix socket
/// with a path. All hosts share the abstract names, as they do not in real time.
std::string socket_path_given(Simulation& simulation, const Thread& thread) {
  constexpr std::size_t kPathOffset = offsetof(sockaddr_un, sun_path);
  sockaddr_un address{};
  const std::size_t size =
      std::min<std::size_t>(static_cast<socklen_t>(thread.argument(2)), sizeof address);
  thread.read(thread.argument(1), &address, size);
  if (address.sun_family != AF_UNIX || size <= kPathOffset) return {};
  const std::string name(address.sun_path, size - kPathOffset);
  if (name.front() != '\0') return thread.reach(AT_FDCWD, name.substr(0, name.find('\0')));
  const int host = thread.host().number;
  if (simulation.abstract_sockets.try_emplace(name, host).first->second != host)
    simulation.deviate("two nodes share the abstract name of a Unix socket");
  return {};
}

// IPv6 is missing as on many machines. Some other families have no namespaces.
Next on_socket(Simulation& simulation, Thread& thread) {
  constexpr int kTypeWithoutFlags = 0xF;
  const int family = thread.int_argument(0);
  const int type = thread.int_argument(1) & kTypeWithoutFlags;
  if (family == AF_UNIX || family == AF_NETLINK) return Next::kResume;
  if (family == AF_INET6 && type == SOCK_STREAM) thread.process->has_asked_for_ipv6 = true;
  if (family != AF_INET && family != AF_INET6)
    simulation.deviate(fmt::format("address family {} is not simulated", family), Harm::kFailure);
  if (family != AF_INET) throw CallError{EAFNOSUPPORT};
  if (type == SOCK_DGRAM) return Next::kResume;
  if (type != SOCK_STREAM) return run_unsimulated(simulation, "a socket other than TCP and UDP");
  // Go tries multipath TCP first.
  if (thread.int_argument(2) != 0 && thread.int_argument(2) != IPPROTO_TCP)
    throw CallError{EPROTONOSUPPORT};
  thread.process->has_used_ipv4 = true;
  const std::int64_t file = thread.run(SYS_socket, {{0, AF_UNIX}, {2, 0}});
  if (file >= 0) {
    simulation.network.add(status_of(thread.process->copy_of(static_cast<int>(file))).st_ino,
                           thread.host().number);
  }
  return answer(thread, file);
}

void copy_timeouts(const FileDescriptor& from, const FileDescriptor& to) {
  for (const int name : {SO_RCVTIMEO, SO_SNDTIMEO}) {
    timeval time{};
    socklen_t size = sizeof time;
    checked(::getsockopt(from.get(), SOL_SOCKET, name, &time, &size), "read a timeout");
    checked(::setsockopt(to.get(), SOL_SOCKET, name, &time, size), "set a timeout");
  }
}

/// Whether the process has Call::file in another descriptor or in an epoll.
bool has_file_elsewhere(const Thread& thread) {
  const ino_t inode = thread.call->status.st_ino;
  return std::ranges::any_of(thread.process->files(), [&](const auto& file) {
    const auto& [number, name] = file;
    if (name != kEpollName)
      return number != thread.int_argument(0) && name == fmt::format("socket:[{}]", inode);
    return proc_text(thread.proc_path(fmt::format("fdinfo/{}", number)))
               .find(fmt::format(" ino:{:x} ", inode)) != std::string::npos;
  });
}

/// A TCP socket can start over, but a Unix socket cannot. So a new one takes the descriptor of
/// `old`, and becomes Call::file.
Socket& renew_socket(Simulation& simulation, Thread& thread, const Socket& old) {
  Call& call = *thread.call;
  const Word type = SOCK_STREAM | (is_blocking(thread) ? 0 : int{SOCK_NONBLOCK});
  const Word flags = (thread.run(SYS_fcntl, {{1, F_GETFD}}) & FD_CLOEXEC) != 0 ? O_CLOEXEC : 0;
  const std::int64_t made = thread.run(SYS_socket, {{0, AF_UNIX}, {1, type}, {2, 0}});
  if (made < 0) throw CallError{static_cast<int>(-made)};
  const auto number = static_cast<Word>(made);
  if (thread.run(SYS_dup3, {{0, number}, {1, thread.argument(0)}, {2, flags}}) < 0 ||
      thread.run(SYS_close, {{0, number}}) < 0)
    throw Unsupported("cannot replace a socket");
  FileDescriptor file = thread.process->copy_of(thread.int_argument(0));
  copy_timeouts(call.file, file);
  call.file = std::move(file);
  call.status = status_of(call.file);
  Socket& socket = simulation.network.add(call.status.st_ino, old.host);
  socket.options = old.options;
  if (old.is_bound) simulation.network.ports().assign(socket, call.file.get(), old.local);
  return socket;
}

Next on_bind(Simulation& simulation, Thread& thread) {
  if (Socket* const socket = socket_of(simulation, thread)) {
    simulation.network.ports().bind(*socket, thread.call->file.get(), address_given(thread));
    return answer(thread, 0);
  }
  // A resolver's datagrams fail as they do without a route. But a server may need its own.
  if (family_given(thread) == AF_INET && address_given(thread).port != 0) {
    throw Unsupported("a program listens on UDP port " +
                      std::to_string(address_given(thread).port) + ", and only TCP is simulated");
  }
  const std::string path = socket_path_given(simulation, thread);
  const std::int64_t result = thread.run(SYS_bind);
  if (const auto file = result == 0 ? status_at(path) : std::nullopt) {
    simulation.own_sockets.insert(id_of(*file));
    note_new_name(simulation, thread, path);
  }
  return answer(thread, result);
}

Next on_listen(Simulation& simulation, Thread& thread) {
  Socket* const socket = socket_of(simulation, thread);
  if (socket == nullptr) return Next::kResume;
  if (socket->state == SocketState::kClosed)
    return run_unsimulated(simulation, "listening on a socket that has ended");
  simulation.network.ports().listen(*socket, thread.call->file.get());
  return Next::kResume;
}

Next connect_in_kernel(Simulation& simulation, Thread& thread) {
  // A daemon of the machine would answer in real time.
  const std::optional<struct stat> file = status_at(socket_path_given(simulation, thread));
  if (file && !simulation.own_sockets.contains(id_of(*file))) throw CallError{ECONNREFUSED};
  if (!S_ISSOCK(thread.call->status.st_mode) || !is_blocking(thread)) return Next::kResume;
  // Nothing tells when a backlog has room again.
  const std::int64_t result =
      without_blocking(thread, [&thread] { return thread.run(SYS_connect); });
  if (result != -EAGAIN) return answer(thread, result);
  wait_at_most(simulation, thread, timeout_of_socket(thread.call->file.get(), POLLOUT));
  if (is_due(simulation, thread)) return answer(thread, result);
  return is_interrupted(thread) ? answer_interrupted(thread) : back_off(simulation, thread);
}

Next on_connect(Simulation& simulation, Thread& thread) {
  Socket* socket = socket_of(simulation, thread);
  if (socket == nullptr) return connect_in_kernel(simulation, thread);
  if (family_given(thread) == AF_UNSPEC)
    return refuse_call(simulation, thread, "ending a connection with AF_UNSPEC");
  if (socket->state == SocketState::kListening) throw CallError{EISCONN};
  if (socket->has_reported_connect && !socket->was_open) {
    if (has_file_elsewhere(thread))
      return refuse_call(simulation, thread, "a second connect of a shared socket");
    socket = &renew_socket(simulation, thread, *socket);
  }
  const int file = thread.call->file.get();
  const bool is_new = socket->state == SocketState::kNew;
  if (is_new) simulation.network.connect(*socket, file, address_given(thread));
  if (socket->state == SocketState::kConnecting) {
    if (!is_blocking(thread)) throw CallError{is_new ? EINPROGRESS : EALREADY};
    return await_file(simulation, thread, POLLOUT);
  }
  if (std::exchange(socket->has_reported_connect, true)) throw CallError{EISCONN};
  if (socket->error != 0) throw CallError{Network::take_error(*socket, file)};
  return answer(thread, socket->was_open ? 0 : -ECONNABORTED);
}

Next on_accept(Simulation& simulation, Thread& thread) {
  const Call& call = *thread.call;
  if (!S_ISSOCK(call.status.st_mode)) return Next::kResume;
  const Socket* const listener = socket_of(simulation, thread);
  if (listener != nullptr && listener->state != SocketState::kListening) throw CallError{EINVAL};
  if (!has_option(call.file.get(), SO_ACCEPTCONN, 1)) return Next::kResume;
  const bool has_connection = is_ready(call.file.get(), POLLIN);
  if (!has_connection && is_blocking(thread)) return await_file(simulation, thread, POLLIN);
  need_descriptor(simulation, thread);
  if (!has_connection || listener == nullptr) return Next::kResume;
  const std::int64_t file = thread.run(thread.number(), {{1, 0}, {2, 0}});
  if (file < 0) return answer(thread, file);
  const FileDescriptor copy = thread.process->copy_of(static_cast<int>(file));
  copy_timeouts(call.file, copy);
  Socket& accepted = simulation.network.accept(copy.get(), status_of(copy).st_ino);
  accepted.has_reported_connect = true;
  give_address(thread, accepted.remote);
  return answer(thread, file);
}

Next stop_listening(Simulation& simulation, Thread& thread, Socket& listener) {
  listener.state = SocketState::kClosed;
  ::shutdown(thread.call->file.get(), SHUT_RDWR);  // which wakes those who wait for it
  if (!has_file_elsewhere(thread)) renew_socket(simulation, thread, listener);
  return answer(thread, 0);
}

Next on_shutdown(Simulation& simulation, Thread& thread) {
  Socket* const socket = socket_of(simulation, thread);
  const int how = thread.int_argument(1);
  if (socket == nullptr || how < SHUT_RD || how > SHUT_RDWR) return Next::kResume;
  if (socket->state == SocketState::kListening)
    return how == SHUT_WR ? answer(thread, 0) : stop_listening(simulation, thread, *socket);
  if (socket->state == SocketState::kConnecting) {
    simulation.network.give_up(*socket, ECONNRESET);
    return answer(thread, 0);
  }
  if (socket->state != SocketState::kOpen) throw CallError{ENOTCONN};
  if (how != SHUT_RD) simulation.network.send_end(*socket);
  return Next::kResume;
}

Next on_get_name(Simulation& simulation, Thread& thread) {
  const Socket* const socket = socket_of(simulation, thread);
  if (socket == nullptr) return Next::kResume;
  const bool is_own = thread.number() == SYS_getsockname;
  if (!is_own && socket->state != SocketState::kOpen) throw CallError{ENOTCONN};
  give_address(thread, is_own ? socket->local : socket->remote);
  return answer(thread, 0);
}

}  // namespace

void give_bytes(const Thread& thread, int position, std::string_view bytes, socklen_t size) {
  if (thread.argument(position) == 0) return;
  const auto room = thread.get<socklen_t>(thread.argument(position + 1));
  thread.write(thread.argument(position), bytes.data(), std::min<std::size_t>(room, bytes.size()));
  thread.put(thread.argument(position + 1), size);
}

TrappedCalls socket_calls() {
  using enum TrappedCall::Cost;
  return {{SYS_socket, on_socket},
          {SYS_bind, on_bind, kOnFile},
          {SYS_listen, on_listen, kOnFile},
          {SYS_connect, on_connect, kOnFile},
          {SYS_accept, on_accept, kOnFile},
          {SYS_accept4, on_accept, kOnFile},
          {SYS_shutdown, on_shutdown, kOnFile},
          {SYS_getsockname, on_get_name, kOnFile},
          {SYS_getpeername, on_get_name, kOnFile}};
}

}  // namespace causalcheck::virtual_time
