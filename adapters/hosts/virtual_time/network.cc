#include "adapters/hosts/virtual_time/network.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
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
constexpr int kPluggedBufferBytes = 4096;     // which the kernel doubles
constexpr std::size_t kPlugBytes = 2100;      // over a quarter of that
constexpr std::int64_t kSegmentsOfAReset = 6;
constexpr Nanos kTimeWait = 60 * kSecond;
constexpr const char* kHubName = "hub";

void set_send_buffer(int file, int bytes) {
  checked(::setsockopt(file, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes), "size a socket");
}

void send_filler(int file, std::size_t bytes) {
  const std::array<char, kPlugBytes> filler{};
  ::send(file, filler.data(), bytes, MSG_DONTWAIT | MSG_NOSIGNAL);
}

// A Unix socket polls as POLLERR once its far end is closed with something unread. So one byte
// stays there for a reset.
void arm_error(int file) { send_filler(file, 1); }

void drop_filler(const Socket& socket, int bytes_kept) {
  std::array<char, 2 * kPlugBytes> filler{};
  if (int unread = 0;
      ::ioctl(socket.far_end.get(), FIONREAD, &unread) == 0 && unread > bytes_kept) {
    ::recv(socket.far_end.get(), filler.data(),
           std::min(filler.size(), static_cast<std::size_t>(unread - bytes_kept)), MSG_DONTWAIT);
  }
}

// A Unix socket is writable while less than a quarter of its buffer is in use.
void plug(Socket& socket, int file) {
  if (std::exchange(socket.is_plugged, true)) return;
  set_send_buffer(file, kPluggedBufferBytes);
  send_filler(file, kPlugBytes);
  arm_error(file);
}

void unplug(Socket& socket) {
  if (std::exchange(socket.is_plugged, false)) drop_filler(socket, 1);
}

void close_far_end(Socket& socket) {
  socket.state = State::kClosed;
  socket.far_end = {};
  std::string().swap(socket.overflow);
}

// After the peer's end, Linux reports a reset only as EPIPE, and reading finds that end.
void abort_connection(Socket& socket) {
  socket.time_wait_until = 0;
  if (socket.state == State::kClosed) return;
  socket.error = socket.has_received_end && socket.overflow.empty() ? EPIPE : ECONNRESET;
  close_far_end(socket);
}

Nanos user_timeout_of(const Socket& socket) {
  return socket.option(IPPROTO_TCP, TCP_USER_TIMEOUT) * kMillisecond;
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

Socket& Network::add(ino_t inode, int host) { return *(by_inode_[inode] = &make_socket(host)); }

Socket* Network::find(const struct stat& status) const {
  const auto found = S_ISSOCK(status.st_mode) ? by_inode_.find(status.st_ino) : by_inode_.end();
  return found == by_inode_.end() ? nullptr : found->second;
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
  if (socket.local.port == 0) socket.local.port = ports_.next_ephemeral(socket.host);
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
  socket.last_progress = timeline_.now();
  await_progress(socket);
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
  const std::vector<const Socket*> listeners = ports_.listeners(server.host, server.local);
  const Socket* const listener =
      listeners.empty() ? nullptr : listeners[split_mix(client.local.port) % listeners.size()];
  const int error =
      listener == nullptr ? ECONNREFUSED : Ports::name_of(*listener).connect(far_end.get());
  if (error == EAGAIN) {  // the backlog is full
    return timeline_.at(timeline_.now() + kHandshakeRetry,
                        [this, &client] { shake_hands(client); });
  }
  if (error != 0) {
    client.error = ECONNREFUSED;
    return close_far_end(client);
  }
  server.far_end = std::move(far_end);
  server.options = listener->options;
  ports_.add_accepted(server);
  client.state = server.state = State::kOpen;
  client.was_open = server.was_open = true;
  watch(server, EPOLL_CTL_ADD);
  unplug(client);
}

Socket& Network::accept(int file, ino_t inode) {
  sockaddr_un name{};
  socklen_t size = sizeof name;
  checked(::getpeername(file, reinterpret_cast<sockaddr*>(&name), &size), "name a connection");
  arm_error(file);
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
               [this, &link, segment = Segment{&sender, std::move(arrive)}]() mutable {
                 pass(link, std::move(segment));
               });
}

bool Network::lacks_power(const Socket& sender) const {
  const auto [low, high] = std::minmax(sender.host, sender.peer->host);
  return low > kClientHost && low != high &&
         (hosts_off_.contains(low) || hosts_off_.contains(high));
}

bool Network::is_blocked(const Socket& sender) {
  return links_[{sender.host, sender.peer->host}].cuts > 0 || sender.is_held || lacks_power(sender);
}

void Network::pass(Link& link, Segment segment) {
  if (is_blocked(*segment.sender)) return link.held.push_back(std::move(segment));
  segment.arrive();
}

void Network::on_links_changed() {
  for (auto& [hosts, link] : links_) {
    for (Segment& segment : std::exchange(link.held, {})) pass(link, std::move(segment));
  }
  for (Socket& socket : sockets_) apply_options(socket);
}

void Network::apply_options(Socket& socket) {
  if (socket.state != State::kOpen) return;
  if (socket.in_flight > 0) await_progress(socket);
  if (socket.option(SOL_SOCKET, SO_KEEPALIVE) == 0 ||
      (!is_blocked(socket) && !is_blocked(*socket.peer))) {
    socket.silent_since.reset();
  } else if (!socket.silent_since) {
    await_keepalive(socket);
  }
}

// No probe is sent. The connection ends when the last one would have gone unanswered.
void Network::await_keepalive(Socket& socket) {
  // The defaults are those of Linux.
  const Nanos idle = socket.option(IPPROTO_TCP, TCP_KEEPIDLE, 7200) * kSecond;
  const Nanos interval = socket.option(IPPROTO_TCP, TCP_KEEPINTVL, 75) * kSecond;
  const Nanos probes = socket.option(IPPROTO_TCP, TCP_KEEPCNT, 9);
  const Nanos timeout = user_timeout_of(socket);
  const Nanos patience =
      timeout == 0 ? idle + probes * interval : std::max(idle + interval, timeout);
  socket.silent_since = timeline_.now();
  timeline_.at(timeline_.now() + patience, [this, &socket, since = timeline_.now()] {
    if (socket.silent_since == since) give_up(socket, ETIMEDOUT);
  });
}

void Network::await_progress(Socket& socket) {
  const Nanos timeout = user_timeout_of(socket);
  if (timeout == 0 || std::exchange(socket.awaits_progress, true)) return;
  timeline_.at(
      socket.last_progress + timeout, [this, &socket, timeout, since = socket.last_progress] {
        socket.awaits_progress = false;
        if (socket.state != State::kConnecting && socket.in_flight == 0) return;
        const bool is_stuck = socket.last_progress == since && user_timeout_of(socket) == timeout;
        is_stuck ? give_up(socket, ETIMEDOUT) : await_progress(socket);
      });
}

void Network::give_up(Socket& socket, int error) {
  if (socket.state == State::kClosed) return;
  if (socket.state == State::kOpen) send_reset(socket);
  socket.error = error;
  close_far_end(socket);
}

int Network::take_error(Socket& socket, int file) {
  int of_kernel = 0;
  socklen_t size = sizeof of_kernel;
  ::getsockopt(file, SOL_SOCKET, SO_ERROR, &of_kernel, &size);
  return std::exchange(socket.error, 0);
}

std::size_t Network::room(const Socket& socket) {
  return socket.is_plugged ? 0 : kWindowBytes - socket.in_flight;
}

void Network::send(Socket& socket, int file, std::string bytes) {
  assert(socket.state == State::kOpen && !bytes.empty() && bytes.size() <= room(socket));
  digest_.add(bytes);
  if (socket.in_flight == 0) socket.last_progress = timeline_.now();
  socket.in_flight += bytes.size();
  await_progress(socket);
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
    }
    abort_connection(receiver);
    send_reset(receiver);
  });
}

void Network::send_end(Socket& socket) {
  if (std::exchange(socket.has_sent_end, true)) return;
  if (!socket.has_received_end) socket.time_wait_until = timeline_.now() + kTimeWait;
  unplug(socket);  // a write that waits has to fail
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
  const bool is_refused = sent < 0 && errno != EAGAIN && !bytes.empty();
  const std::size_t gone =
      is_refused ? bytes.size() : static_cast<std::size_t>(std::max<ssize_t>(sent, 0));
  if (is_refused) socket.has_lost_input = true;
  if (gone > 0) socket.peer->last_progress = timeline_.now();
  bytes.erase(0, gone);
  socket.peer->in_flight -= gone;
  if (socket.peer->in_flight <= kWindowBytes / 2) unplug(*socket.peer);
  if (std::exchange(socket.awaits_room, !bytes.empty()) != !bytes.empty())
    watch(socket, EPOLL_CTL_MOD);
  if (bytes.empty() && socket.has_received_end) ::shutdown(socket.far_end.get(), SHUT_WR);
}

void Network::on_closed(Socket& socket, bool had_unread_bytes) {
  if (socket.state == State::kOpen) {
    const auto lingers = socket.option<linger>(SOL_SOCKET, SO_LINGER);
    const bool resets = had_unread_bytes || (lingers.l_onoff != 0 && lingers.l_linger == 0) ||
                        (hosts_off_.contains(socket.host) && lacks_power(socket));
    resets ? send_reset(socket) : send_end(socket);
  }
  drop_filler(socket, 0);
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

void Network::cut(int from, int to) {
  ++links_[{from, to}].cuts;
  on_links_changed();
}

void Network::heal(int from, int to) {
  Link& link = links_[{from, to}];
  link.cuts = std::max(0, link.cuts - 1);
  on_links_changed();
}

void Network::hold(int from, int to) {
  for (Socket* const socket : connections(from, to)) {
    if (socket->state == State::kOpen && random_.one_in(2)) socket->is_held = true;
  }
  on_links_changed();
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
  on_links_changed();
}

void Network::power_off(int host) {
  hosts_off_.insert(host);
  on_links_changed();
}

void Network::free_ports() {
  for (Socket& socket : sockets_) socket.time_wait_until = 0;
}

void Network::power_on(int host) {
  for (Socket& socket : sockets_) {
    if (socket.host == host) socket.time_wait_until = 0;
  }
  hosts_off_.erase(host);
  on_links_changed();
}

}  // namespace causalcheck::virtual_time
