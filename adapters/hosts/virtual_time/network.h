#pragma once

#include <sys/stat.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "adapters/hosts/virtual_time/chance.h"
#include "adapters/hosts/virtual_time/clock.h"
#include "adapters/hosts/virtual_time/ports.h"
#include "adapters/hosts/virtual_time/socket.h"
#include "harness/support/files/file_descriptor.h"

namespace causalcheck::virtual_time {

/// TCP between the hosts, without the kernel's TCP, whose timers run in real time.
///
/// Each socket of a program is a Unix socket whose far end we hold. So reading, polling, dup, fork
/// and close stay the kernel's. What a program writes is taken from its memory, and fed into the
/// peer's far end when it arrives. TCP loses nothing, so a cut link only holds its segments.
///
/// `file` is always our copy of the program's descriptor. Functions throw CallError as the system
/// call of their name would fail.
class Network {
 public:
  Network(Timeline& timeline, Digest& digest, Random random, Nanos latency);

  Socket& add(ino_t inode, int host);
  /// Null unless the file is a TCP socket.
  [[nodiscard]] Socket* find(const struct stat& status) const;

  [[nodiscard]] Ports& ports() { return ports_; }
  /// The socket becomes writable when that has succeeded or failed.
  void connect(Socket& socket, int file, Address address);
  /// The socket that the program has just accepted as `file`.
  Socket& accept(int file, ino_t inode);
  /// How many bytes `send` takes now. If that is 0, the socket is not writable.
  [[nodiscard]] static std::size_t room(const Socket& socket);
  void send(Socket& socket, int file, std::string bytes);
  void send_end(Socket& socket);
  /// Ends the connection, or the attempt at it, with `error`, and resets the peer.
  void give_up(Socket& socket, int error);
  /// Starts the timers that its options ask for.
  void apply_options(Socket& socket);
  /// Returns Socket::error, and clears it.
  [[nodiscard]] static int take_error(Socket& socket, int file);
  /// Acts on what programs have closed and read since the last call.
  void catch_up();

  // As in Request.
  void divert(Address address) {
    address.port == 0 ? proxied_.clear() : void(proxied_.insert(address));
  }
  void cut(int from, int to);
  void heal(int from, int to);
  void slow_down(int from, int to, Nanos delay) { links_[{from, to}].delay = delay; }
  void hold(int from, int to);
  void reset(int from, int to);
  void mend(int from, int to);
  void power_off(int host);
  void power_on(int host);
  void free_ports();

 private:
  struct Segment {
    Socket* sender = nullptr;
    std::function<void()> arrive{};
  };
  struct Link {
    int cuts = 0;
    Nanos delay = 0;
    bool resets = false;
    std::vector<Segment> held{};
  };

  Socket& make_socket(int host);
  [[nodiscard]] int host_at(int from, Address address) const;
  [[nodiscard]] std::vector<Socket*> connections(int from, int to);
  void transmit(Socket& sender, std::function<void()> arrive);
  [[nodiscard]] bool lacks_power(const Socket& sender) const;
  [[nodiscard]] bool is_blocked(const Socket& sender);
  void pass(Link& link, Segment segment);
  void on_links_changed();
  void await_keepalive(Socket& socket);
  void await_progress(Socket& socket);
  void shake_hands(Socket& client);
  void finish_handshake(Socket& client);
  void watch(Socket& socket, int operation);
  void flush(Socket& socket);
  void on_closed(Socket& socket, bool had_unread_bytes);
  void send_reset(Socket& socket);

  Timeline& timeline_;
  Digest& digest_;
  Random random_;
  const Nanos latency_;
  const FileDescriptor hub_;       // the listener to which every program really connects
  const FileDescriptor far_ends_;  // an epoll
  std::deque<Socket> sockets_{};   // by serial number
  std::unordered_map<ino_t, Socket*> by_inode_{};
  std::map<std::pair<int, int>, Link> links_{};
  Ports ports_{timeline_};
  std::set<int> hosts_off_{};
  std::set<Address> proxied_{};  // where the harness stands between the clients and a node
};

}  // namespace causalcheck::virtual_time
