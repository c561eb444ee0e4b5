#pragma once

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cstring>

#include "tests/virtual_time/probes.h"

namespace probes {

template <typename T>
sockaddr* Generic(T& address) {
  return reinterpret_cast<sockaddr*>(&address);
}

template <typename T>
int SetOption(int fd, int name, T value, int level = SOL_SOCKET) {
  return setsockopt(fd, level, name, &value, sizeof value);
}

inline int Option(int fd, int name, int level = SOL_SOCKET) {
  int value = 0;
  socklen_t size = sizeof value;
  return getsockopt(fd, level, name, &value, &size) < 0 ? -1 : value;
}

inline sockaddr_in NameOf(int fd, decltype(getsockname) get = getsockname) {
  sockaddr_in address{};
  socklen_t size = sizeof address;
  get(fd, Generic(address), &size);
  return address;
}

inline int Tcp(int flags = 0) { return socket(AF_INET, SOCK_STREAM | flags, 0); }

inline int Bind(int fd, in_port_t port = 0) {
  sockaddr_in address{AF_INET, port, {htonl(INADDR_LOOPBACK)}, {}};
  return bind(fd, Generic(address), sizeof address);
}

inline int Connect(int fd, int listener) {
  sockaddr_in address = NameOf(listener);
  return connect(fd, Generic(address), sizeof address);
}

inline int Listener() {
  const int fd = Tcp();
  Bind(fd);
  listen(fd, 16);
  return fd;
}

inline Pair TcpPair() {
  const int listener = Listener(), client = Tcp();
  SetOption(client, SO_SNDBUF, 1 << 16);
  Connect(client, listener);
  const Pair pair{accept(listener, nullptr, nullptr), client};
  close(listener);
  return pair;
}

inline Pair UnixPair() {
  int fds[2] = {-1, -1};
  socketpair(AF_UNIX, SOCK_STREAM, 0, fds);
  return {fds[0], fds[1]};
}

inline msghdr MessageOf(iovec* parts, size_t count) {
  msghdr message{};
  message.msg_iov = parts;
  message.msg_iovlen = count;
  return message;
}

// Sends `text` with the descriptor `passed`.
inline long Pass(int fd, int passed, std::string text = "x") {
  iovec part{text.data(), text.size()};
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof passed)] = {};
  auto* const header = new (control) cmsghdr{CMSG_LEN(sizeof passed), SOL_SOCKET, SCM_RIGHTS};
  std::memcpy(CMSG_DATA(header), &passed, sizeof passed);
  msghdr message = MessageOf(&part, 1);
  message.msg_control = control;
  message.msg_controllen = sizeof control;
  return sendmsg(fd, &message, 0);
}

}  // namespace probes
