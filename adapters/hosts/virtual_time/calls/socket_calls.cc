// The calls that make, name and connect sockets. Only those of TCP are ours.
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>

#include <algorithm>
#include <cstring>

#include "adapters/hosts/virtual_time/calls/waiting.h"
#include "adapters/hosts/virtual_time/errors.h"

namespace causalcheck::virtual_time {
namespace {

using SocketState = Socket::State;

Socket* socket_of(const Simulation& simulation, const Thread& thread) {
  const struct stat& status = thread.call->status;
  return S_ISSOCK(status.st_mode) ? simulation.network.find(status.st_ino) : nullptr;
}

ino_t inode_of(const FileDescriptor& file) {
  struct stat status {};
  checked(::fstat(file.get(), &status), "look at a socket");
  return status.st_ino;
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

/// As much as fits at the argument `position`. The next one points to the room, and gets `size`.
void give(const Thread& thread, int position, std::string_view bytes, socklen_t size) {
  if (thread.argument(position) == 0) return;
  const auto room = thread.get<socklen_t>(thread.argument(position + 1));
  thread.write(thread.argument(position), bytes.data(), std::min<std::size_t>(room, bytes.size()));
  thread.put(thread.argument(position + 1), size);
}

template <class Value>
std::string bytes_of(const Value& value) {
  return {reinterpret_cast<const char*>(&value), sizeof value};
}

void give_address(const Thread& thread, Address address) {
  const sockaddr_in given{AF_INET, htons(address.port), {htonl(address.ip)}, {}};
  give(thread, 1, bytes_of(given), sizeof given);
}

/// The file that the call's address names, if that is a Unix socket with a path.
std::optional<FileId> socket_file_given(const Thread& thread) {
  sockaddr_un address{};
  const std::size_t size =
      std::min<std::size_t>(static_cast<socklen_t>(thread.argument(2)), sizeof address);
  thread.read(thread.argument(1), &address, size);
  const std::string path(address.sun_path, ::strnlen(address.sun_path, sizeof address.sun_path));
  struct stat status {};
  if (address.sun_family != AF_UNIX || path.empty() ||
      ::stat((path.starts_with('/') ? path : thread.proc_path("cwd/" + path)).c_str(), &status) !=
          0)
    return std::nullopt;
  return id_of(status);
}

// IPv6 is missing as on many machines. Some other families have no namespaces.
Next on_socket(Simulation& simulation, Thread& thread) {
  constexpr int kTypeWithoutFlags = 0xF;
  const int family = thread.int_argument(0);
  if (family != AF_INET && family != AF_UNIX && family != AF_NETLINK) throw CallError{EAFNOSUPPORT};
  if (family != AF_INET || (thread.int_argument(1) & kTypeWithoutFlags) != SOCK_STREAM)
    return Next::kResume;
  // Go tries multipath TCP first.
  if (thread.int_argument(2) != 0 && thread.int_argument(2) != IPPROTO_TCP)
    throw CallError{EPROTONOSUPPORT};
  const std::int64_t file = thread.run(SYS_socket, {{0, AF_UNIX}, {2, 0}});
  if (file >= 0) {
    simulation.network.add(inode_of(thread.process->copy_of(static_cast<int>(file))),
                           thread.host().number);
  }
  return answer(thread, file);
}

Next on_bind(Simulation& simulation, Thread& thread) {
  if (Socket* const socket = socket_of(simulation, thread)) {
    simulation.network.bind(*socket, thread.call->file.get(), address_given(thread));
    return answer(thread, 0);
  }
  // A resolver's datagrams fail as they do without a route. But a server may need its own.
  if (family_given(thread) == AF_INET && address_given(thread).port != 0) {
    throw Unsupported("a program listens on UDP port " +
                      std::to_string(address_given(thread).port) + ", and only TCP is simulated");
  }
  const std::int64_t result = thread.run(SYS_bind);
  if (const auto file = result == 0 ? socket_file_given(thread) : std::nullopt)
    simulation.own_sockets.insert(*file);
  return answer(thread, result);
}

Next on_listen(Simulation& simulation, Thread& thread) {
  if (Socket* const socket = socket_of(simulation, thread))
    simulation.network.listen(*socket, thread.call->file.get());
  return Next::kResume;
}

/// The kernel has an error too, where the socket was closed with its plug in it.
int take_error(const Thread& thread, Socket& socket) {
  int ignored = 0;
  socklen_t size = sizeof ignored;
  ::getsockopt(thread.call->file.get(), SOL_SOCKET, SO_ERROR, &ignored, &size);
  return std::exchange(socket.error, 0);
}

Next on_connect(Simulation& simulation, Thread& thread) {
  Socket* const socket = socket_of(simulation, thread);
  if (socket == nullptr) {
    // A daemon of the machine would answer in real time.
    const std::optional<FileId> file = socket_file_given(thread);
    if (file && !simulation.own_sockets.contains(*file)) throw CallError{ECONNREFUSED};
    if (!S_ISSOCK(thread.call->status.st_mode) || !is_blocking(thread)) return Next::kResume;
    // Nothing tells when a backlog has room again.
    const std::int64_t result =
        without_blocking(thread, [&thread] { return thread.run(SYS_connect); });
    return result == -EAGAIN ? back_off(simulation, thread) : answer(thread, result);
  }
  const bool is_new = socket->state == SocketState::kNew;
  if (is_new) simulation.network.connect(*socket, thread.call->file.get(), address_given(thread));
  if (socket->state == SocketState::kConnecting) {
    if (!is_blocking(thread)) throw CallError{is_new ? EINPROGRESS : EALREADY};
    return await_file(simulation, thread, POLLOUT);
  }
  if (socket->error != 0) throw CallError{take_error(thread, *socket)};
  if (socket->state == SocketState::kClosed && !socket->was_open) throw CallError{ECONNABORTED};
  if (std::exchange(socket->has_reported_connection, true)) throw CallError{EISCONN};
  return answer(thread, 0);
}

Next on_accept(Simulation& simulation, Thread& thread) {
  const Call& call = *thread.call;
  if (!S_ISSOCK(call.status.st_mode)) return Next::kResume;
  if (!is_ready(call.file.get(), POLLIN))
    return is_blocking(thread) ? await_file(simulation, thread, POLLIN) : Next::kResume;
  if (socket_of(simulation, thread) == nullptr) return Next::kResume;
  const std::int64_t file = thread.run(thread.number(), {{1, 0}, {2, 0}});
  if (file < 0) return answer(thread, file);
  const FileDescriptor copy = thread.process->copy_of(static_cast<int>(file));
  Socket& accepted = simulation.network.accept(copy.get(), inode_of(copy));
  accepted.has_reported_connection = true;
  give_address(thread, accepted.remote);
  return answer(thread, file);
}

Next on_shutdown(Simulation& simulation, Thread& thread) {
  Socket* const socket = socket_of(simulation, thread);
  if (socket == nullptr || socket->state == SocketState::kListening) return Next::kResume;
  if (socket->state != SocketState::kOpen) throw CallError{ENOTCONN};
  if (thread.int_argument(1) != SHUT_RD) simulation.network.send_end(*socket);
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

/// Those that the Unix socket has to keep, since the kernel or `await_file` acts on them, and
/// those that it has to refuse.
bool is_option_of_kernel(int level, int name) {
  constexpr int kNameMax = 128;
  return level == SOL_SOCKET && (name > kNameMax || name == SO_RCVTIMEO || name == SO_SNDTIMEO ||
                                 name == SO_TYPE || name == SO_ACCEPTCONN);
}

Next on_setsockopt(Simulation& simulation, Thread& thread) {
  constexpr socklen_t kOptionBytesMax = 256;
  Socket* const socket = socket_of(simulation, thread);
  const std::pair option(thread.int_argument(1), thread.int_argument(2));
  if (socket == nullptr || is_option_of_kernel(option.first, option.second)) return Next::kResume;
  std::string value(std::min(static_cast<socklen_t>(thread.argument(4)), kOptionBytesMax), '\0');
  thread.read(thread.argument(3), value.data(), value.size());
  if (option == std::pair<int, int>(SOL_SOCKET, SO_LINGER))
    socket->resets_on_close = value == bytes_of(linger{1, 0});
  if (option == std::pair<int, int>(SOL_SOCKET, SO_REUSEPORT))
    socket->shares_port = value != bytes_of(0);
  if (option == std::pair<int, int>(SOL_SOCKET, SO_REUSEADDR))
    socket->reuses_address = value != bytes_of(0);
  socket->options[option] = std::move(value);
  return answer(thread, 0);
}

/// Of an option that was never set.
std::string default_option(int level, int name) {
  constexpr int kBufferBytes = 212'992;
  constexpr int kSegmentBytes = 1448;
  if (level == IPPROTO_TCP && name == TCP_MAXSEG) return bytes_of(kSegmentBytes);
  if (level == IPPROTO_TCP && name == TCP_INFO) {
    tcp_info info{};
    info.tcpi_state = TCP_ESTABLISHED;
    return bytes_of(info);
  }
  if (level == IPPROTO_IP && name == IP_OPTIONS) return {};
  if (level != SOL_SOCKET) return bytes_of(0);
  if (name == SO_LINGER) return bytes_of(linger{});
  if (name == SO_SNDBUF || name == SO_RCVBUF) return bytes_of(kBufferBytes);
  return bytes_of(name == SO_DOMAIN ? AF_INET : name == SO_PROTOCOL ? int{IPPROTO_TCP} : 0);
}

Next on_getsockopt(Simulation& simulation, Thread& thread) {
  Socket* const socket = socket_of(simulation, thread);
  const int level = thread.int_argument(1);
  const int name = thread.int_argument(2);
  if (socket == nullptr || is_option_of_kernel(level, name)) return Next::kResume;
  const auto set = socket->options.find({level, name});
  const std::string value = level == SOL_SOCKET && name == SO_ERROR
                                ? bytes_of(take_error(thread, *socket))
                            : set != socket->options.end() ? set->second
                                                           : default_option(level, name);
  give(thread, 3, value,
       std::min(thread.get<socklen_t>(thread.argument(4)), static_cast<socklen_t>(value.size())));
  return answer(thread, 0);
}

Next on_device_request(Simulation& simulation, Thread& thread) {
  simulation.loopback.show_address_of(thread.host().number);
  return Next::kResume;
}

}  // namespace

TrappedCalls socket_calls() {
  using enum TrappedCall::Cost;
  constexpr TrappedCall::Condition kOfDevice{.argument = 1, .value = SIOCGIFNAME, .mask = 0xFFF0};
  return {{SYS_ioctl, on_device_request, kFree, kOfDevice},
          {SYS_socket, on_socket},
          {SYS_bind, on_bind, kOnFile},
          {SYS_listen, on_listen, kOnFile},
          {SYS_connect, on_connect, kOnFile},
          {SYS_accept, on_accept, kOnFile},
          {SYS_accept4, on_accept, kOnFile},
          {SYS_shutdown, on_shutdown, kOnFile},
          {SYS_getsockname, on_get_name, kOnFile},
          {SYS_getpeername, on_get_name, kOnFile},
          {SYS_setsockopt, on_setsockopt, kOnFile},
          {SYS_getsockopt, on_getsockopt, kOnFile}};
}

}  // namespace causalcheck::virtual_time
