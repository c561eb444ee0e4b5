#include "adapters/hosts/virtual_time/network.h"

#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <array>
#include <cassert>

#include "adapters/hosts/virtual_time/errors.h"
#include "adapters/hosts/virtual_time/requests.h"

namespace causalcheck::virtual_time {
namespace {

using State = Socket::State;

constexpr Nanos kLoopbackLatency = 10 * kMicrosecond;
constexpr Nanos kHandshakeRetry = kSecond;  // as Linux repeats a SYN
constexpr std::size_t kWindowBytes = 2U << 20U;
constexpr int kReceiveBufferBytes = 100'000;  // below any machine's limit
constexpr std::size_t kPlugBytes = 2048;      // over a quarter of the smallest buffer
constexpr std::int64_t kSegmentsOfAReset = 6;

/// An abstract name, which only our network namespace knows.
class UnixName {
 public:
  explicit UnixName(const std::string& name)
      : size_(static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name.size())) {
    name.copy(&address_.sun_path[1], name.size());
  }
  UnixName(int host, Address address)
      : UnixName(fmt::format("tcp {} {} {}", host, address.ip, address.port)) {}

  // Each returns 0 or an error number.
  [[nodiscard]] int bind(int file) const { return ::bind(file, get(), size_) == 0 ? 0 : errno; }
  [[nodiscard]] int connect(int file) const {
    return ::connect(file, get(), size_) == 0 ? 0 : errno;
  }

 private:
  [[nodiscard]] const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&address_); }
  sockaddr_un address_{AF_UNIX, {}};
  socklen_t size_;
};

constexpr const char* kHubName = "hub";

FileDescriptor unix_socket() {
  return FileDescriptor(
      checked(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0), "make a socket"));
}

bool is_taken(int host, Address address) {
  return UnixName(host, address).bind(unix_socket().get()) == EADDRINUSE;
}

bool is_loopback(std::uint32_t ip) { return ip >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET; }

void set_send_buffer(int file, int bytes) {
  checked(::setsockopt(file, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes), "size a socket");
}

// A Unix socket is writable while less than a quarter of its buffer is in use.
void plug(Socket& socket, int file) {
  if (std::exchange(socket.is_plugged, true)) return;
  set_send_buffer(file, 1);
  const std::array<char, kPlugBytes> filler{};
  ::send(file, filler.data(), filler.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
}

void unplug(Socket& socket) {
  if (!std::exchange(socket.is_plugged, false)) return;
  std::array<char, kPlugBytes> filler{};
  ::recv(socket.far_end.get(), filler.data(), filler.size(), MSG_DONTWAIT);
}

void close_far_end(Socket& socket) {
  socket.state = State::kClosed;
  socket.far_end = {};
  std::string().swap(socket.overflow);
}

// After the peer's end, Linux reports a reset only as EPIPE, which the Unix socket does too.
void abort_connection(Socket& socket) {
  if (socket.state == State::kClosed) return;
  if (!socket.has_received_end) socket.error = ECONNRESET;
  close_far_end(socket);
}

}  // namespace

Network::Network(Timeline& timeline, Digest& digest, Random random, Nanos latency)
    : timeline_(timeline),
      digest_(digest),
      random_(random),
      latency_(latency),
      hub_(unix_socket()),
      far_ends_(checked(::epoll_create1(EPOLL_CLOEXEC), "make an epoll")) {
  checked(-UnixName(kHubName).bind(hub_.get()), "bind a socket");
  checked(::listen(hub_.get(), 1), "listen");
}

Socket& Network::make_socket(int host) {
  return sockets_.emplace_back(Socket{.serial = sockets_.size(), .host = host});
}

void Network::add(ino_t inode, int host) { by_inode_[inode] = &make_socket(host); }

Socket* Network::find(ino_t inode) const {
  const auto found = by_inode_.find(inode);
  return found == by_inode_.end() ? nullptr : found->second;
}

std::uint16_t Network::free_port(int host) {
  constexpr std::uint32_t kFirst = 32'768;
  constexpr std::uint32_t kCount = 28'232;
  return static_cast<std::uint16_t>(kFirst + ports_used_[std::max(host, kClientHost)]++ % kCount);
}

bool Network::listens(int host, Address address) const {
  return std::ranges::any_of(
      std::array{address, Address{INADDR_ANY, address.port}}, [&](Address one) {
        const auto last = named_.find({host, one});
        return last != named_.end() && last->second->state == State::kListening &&
               is_taken(host, one);
      });
}

// The kernel frees the name when the program has closed its last descriptor.
bool Network::take_name(const Socket& socket, int file, Address address) {
  if (UnixName(socket.host, address).bind(file) != 0) return false;
  named_[{socket.host, address}] = &socket;
  return true;
}

// A socket that allows others on its port gets its name only when it listens.
void Network::bind(Socket& socket, int file, Address address) {
  if (socket.local.port != 0) throw CallError{EINVAL};
  if (socket.host != kHarnessHost && address.ip != INADDR_ANY && !is_loopback(address.ip) &&
      address.ip != address_of_host(socket.host))
    throw CallError{EADDRNOTAVAIL};
  const auto is_in_use = [&] {
    return is_taken(socket.host, address) || is_taken(socket.host, {INADDR_ANY, address.port});
  };
  if (address.port == 0) {
    do {
      address.port = free_port(socket.host);
    } while (is_in_use());
  } else if (!socket.shares_port && is_in_use()) {
    throw CallError{EADDRINUSE};
  }
  socket.local = address;
  if (!socket.reuses_address && !socket.shares_port)
    socket.has_name = take_name(socket, file, address);
}

void Network::listen(Socket& socket, int file) {
  if (socket.state != State::kNew) return;
  if (socket.local.port == 0) bind(socket, file, {});
  // Of those that share a port, the first gets all connections.
  if (!socket.has_name && !take_name(socket, file, socket.local) &&
      (!socket.shares_port || UnixName(fmt::format("idle {}", socket.serial)).bind(file) != 0))
    throw CallError{EADDRINUSE};
  socket.state = State::kListening;
}

int Network::host_at(int from, Address address) const {
  if (is_loopback(address.ip)) return from;
  if (from == kClientHost && proxied_.contains(address)) return kHarnessHost;
  const auto host = static_cast<int>(address.ip >> 8U & 0xFFU);
  if (address_of_host(host) != address.ip) throw CallError{ENETUNREACH};
  return host;
}

void Network::connect(Socket& socket, int file, Address address) {
  assert(socket.state == State::kNew);
  if (address.ip == INADDR_ANY) address.ip = INADDR_LOOPBACK;
  Socket& server = make_socket(host_at(socket.host, address));
  if (socket.local.ip == INADDR_ANY)
    socket.local.ip = is_loopback(address.ip) ? INADDR_LOOPBACK : address_of_host(socket.host);
  if (socket.local.port == 0) socket.local.port = free_port(socket.host);
  socket.remote = server.local = address;
  server.remote = socket.local;
  socket.peer = &server;
  server.peer = &socket;
  checked(-UnixName(kHubName).connect(file), "connect a socket");
  socket.far_end = FileDescriptor(checked(
      ::accept4(hub_.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK), "accept a socket"));
  socket.state = State::kConnecting;
  watch(socket, EPOLL_CTL_ADD);
  plug(socket, file);
  shake_hands(socket);
}

// It takes both directions of the link, and both sides learn the result at the same moment.
void Network::shake_hands(Socket& client) {
  transmit(client, [this, &client] {
    transmit(*client.peer, [this, &client] { finish_handshake(client); });
  });
}

void Network::finish_handshake(Socket& client) {
  if (client.state != State::kConnecting) return;
  Socket& server = *client.peer;
  FileDescriptor far_end = unix_socket();
  // By this name `accept` knows the connection.
  checked(-UnixName(std::to_string(server.serial)).bind(far_end.get()), "bind a socket");
  int error = UnixName(server.host, server.local).connect(far_end.get());
  if (error == ECONNREFUSED)
    error = UnixName(server.host, {INADDR_ANY, server.local.port}).connect(far_end.get());
  if (error == EAGAIN) {  // the backlog is full
    return timeline_.at(timeline_.now() + kHandshakeRetry,
                        [this, &client] { shake_hands(client); });
  }
  if (error != 0) {
    client.error = ECONNREFUSED;
    return close_far_end(client);
  }
  server.far_end = std::move(far_end);
  client.state = server.state = State::kOpen;
  client.was_open = server.was_open = true;
  watch(server, EPOLL_CTL_ADD);
  unplug(client);
}

Socket& Network::accept(int file, ino_t inode) {
  sockaddr_un name{};
  socklen_t size = sizeof name;
  checked(::getpeername(file, reinterpret_cast<sockaddr*>(&name), &size), "name a connection");
  return *(by_inode_[inode] = &sockets_.at(std::stoul(&name.sun_path[1])));
}

// A hang-up is always reported.
void Network::watch(Socket& socket, int operation) {
  if (operation == EPOLL_CTL_ADD) set_send_buffer(socket.far_end.get(), kReceiveBufferBytes);
  epoll_event wanted{socket.overflow.empty() ? 0U : EPOLLOUT, {.u64 = socket.serial}};
  checked(::epoll_ctl(far_ends_.get(), operation, socket.far_end.get(), &wanted), "watch a socket");
}

void Network::transmit(Socket& sender, std::function<void()> arrive) {
  const int from = sender.host;
  const int to = sender.peer->host;
  Link& link = links_[{from, to}];
  const Nanos latency = address_of_host(from) == address_of_host(to)
                            ? kLoopbackLatency
                            : latency_ / 2 + random_.below(latency_);
  sender.last_arrival = std::max(sender.last_arrival, timeline_.now() + latency + link.delay);
  timeline_.at(sender.last_arrival,
               [&link, segment = Segment{&sender, std::move(arrive)}]() mutable {
                 pass(link, std::move(segment));
               });
}

void Network::pass(Link& link, Segment segment) {
  if (link.cuts > 0 || segment.sender->is_held) return link.held.push_back(std::move(segment));
  segment.arrive();
}

void Network::release(Link& link) {
  for (Segment& segment : std::exchange(link.held, {})) pass(link, std::move(segment));
}

std::size_t Network::room(const Socket& socket) {
  return socket.is_plugged ? 0 : kWindowBytes - socket.in_flight;
}

void Network::send(Socket& socket, int file, std::string bytes) {
  assert(socket.state == State::kOpen && !bytes.empty() && bytes.size() <= room(socket));
  digest_.add(bytes);
  socket.in_flight += bytes.size();
  if (room(socket) == 0) plug(socket, file);
  const bool breaks =
      links_[{socket.host, socket.peer->host}].resets && random_.one_in(kSegmentsOfAReset);
  if (breaks) bytes.resize(random_.below(bytes.size()));
  transmit(socket, [this, &socket, breaks, bytes = std::move(bytes)] {
    Socket& receiver = *socket.peer;
    if (receiver.state != State::kClosed) {
      receiver.overflow += bytes;
      flush(receiver);
      if (!breaks) return;
      abort_connection(receiver);
    }
    send_reset(receiver);
  });
}

void Network::send_end(Socket& socket) {
  if (std::exchange(socket.has_sent_end, true)) return;
  transmit(socket, [this, &receiver = *socket.peer] {
    if (receiver.state == State::kClosed) return;
    receiver.has_received_end = true;
    flush(receiver);
  });
}

void Network::send_reset(Socket& socket) {
  transmit(socket, [&receiver = *socket.peer] { abort_connection(receiver); });
}

void Network::flush(Socket& socket) {
  std::string& bytes = socket.overflow;
  const ssize_t sent = ::send(socket.far_end.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
  // After another error than this, the program reads no more.
  const std::size_t gone = sent >= 0         ? static_cast<std::size_t>(sent)
                           : errno == EAGAIN ? 0
                                             : bytes.size();
  bytes.erase(0, gone);
  socket.peer->in_flight -= gone;
  if (socket.peer->in_flight <= kWindowBytes / 2) unplug(*socket.peer);
  if (std::exchange(socket.awaits_room, !bytes.empty()) != !bytes.empty())
    watch(socket, EPOLL_CTL_MOD);
  if (bytes.empty() && socket.has_received_end) ::shutdown(socket.far_end.get(), SHUT_WR);
}

void Network::on_closed(Socket& socket, bool had_unread_bytes) {
  if (socket.state == State::kOpen) {
    had_unread_bytes || socket.resets_on_close ? send_reset(socket) : send_end(socket);
  }
  close_far_end(socket);
}

void Network::catch_up() {
  static std::array<epoll_event, 4096> events{};
  const int count = std::max(0, ::epoll_wait(far_ends_.get(), events.data(), events.size(), 0));
  // The kernel's order is not part of the execution.
  std::sort(events.begin(), events.begin() + count,
            [](const epoll_event& a, const epoll_event& b) { return a.data.u64 < b.data.u64; });
  for (auto event = events.begin(); event != events.begin() + count; ++event) {
    Socket& socket = sockets_[event->data.u64];
    if ((event->events & EPOLLHUP) == 0) {
      flush(socket);
    } else {
      on_closed(socket, (event->events & EPOLLERR) != 0 || !socket.overflow.empty());
    }
  }
}

std::vector<Socket*> Network::connections(int from, int to) {
  std::vector<Socket*> found;
  for (Socket& socket : sockets_) {
    if (socket.host == from && socket.peer != nullptr && socket.peer->host == to)
      found.push_back(&socket);
  }
  return found;
}

void Network::heal(int from, int to) {
  Link& link = links_[{from, to}];
  link.cuts = std::max(0, link.cuts - 1);
  release(link);
}

void Network::hold(int from, int to) {
  for (Socket* const socket : connections(from, to)) {
    if (socket->state == State::kOpen && random_.one_in(2)) socket->is_held = true;
  }
}

void Network::reset(int from, int to) {
  links_[{from, to}].resets = true;
  for (Socket* const socket : connections(from, to)) {
    if (socket->state != State::kOpen) continue;
    abort_connection(*socket);
    send_reset(*socket);
  }
}

void Network::mend(int from, int to) {
  Link& link = links_[{from, to}];
  link.delay = 0;
  link.resets = false;
  for (Socket* const socket : connections(from, to)) socket->is_held = false;
  release(link);
}

}  // namespace causalcheck::virtual_time
