#pragma once

#include <sys/types.h>

#include <compare>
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
#include "harness/support/files/file_descriptor.h"

namespace causalcheck::virtual_time {

/// Of IPv4, in the byte order of the host.
struct Address {
  std::uint32_t ip = 0;
  std::uint16_t port = 0;
  auto operator<=>(const Address&) const = default;
};

/// What a program takes for a TCP socket.
struct Socket {
  enum class State : std::uint8_t { kNew, kListening, kConnecting, kOpen, kClosed };

  std::size_t serial = 0;
  int host = 0;
  State state = State::kNew;
  Address local{};
  Address remote{};
  int error = 0;          // that the next call reports
  bool has_name = false;  // by which others find its address in use
  bool reuses_address = false;
  bool shares_port = false;
  bool resets_on_close = false;
  std::map<std::pair<int, int>, std::string> options{};  // by level and name

  // Of a connection.
  Socket* peer = nullptr;
  FileDescriptor far_end{};
  std::string overflow{};     // has arrived, and does not fit into the kernel's buffer yet
  std::size_t in_flight = 0;  // sent, and not in the peer's buffer yet
  Nanos last_arrival = 0;     // of what it has sent
  bool is_plugged = false;    // filler in its buffer keeps it from being writable
  bool awaits_room = false;   // for `overflow`
  bool is_held = false;
  bool was_open = false;
  bool has_reported_connection = false;  // so that another `connect` fails
  bool has_sent_end = false;
  bool has_received_end = false;
};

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

  void add(ino_t inode, int host);
  /// Null unless the inode is that of a TCP socket.
  [[nodiscard]] Socket* find(ino_t inode) const;

  void bind(Socket& socket, int file, Address address);
  /// The program's own call has to follow.
  void listen(Socket& socket, int file);
  /// The socket becomes writable when that has succeeded or failed.
  void connect(Socket& socket, int file, Address address);
  /// The socket that the program has just accepted as `file`.
  Socket& accept(int file, ino_t inode);
  /// How many bytes `send` takes now. If that is 0, the socket is not writable.
  [[nodiscard]] static std::size_t room(const Socket& socket);
  void send(Socket& socket, int file, std::string bytes);
  void send_end(Socket& socket);
  /// Acts on what programs have closed and read since the last call.
  void catch_up();

  [[nodiscard]] bool listens(int host, Address address) const;
  // As in Request.
  void divert(Address address) {
    address.port == 0 ? proxied_.clear() : void(proxied_.insert(address));
  }
  void cut(int from, int to) { ++links_[{from, to}].cuts; }
  void heal(int from, int to);
  void slow_down(int from, int to, Nanos delay) { links_[{from, to}].delay = delay; }
  void hold(int from, int to);
  void reset(int from, int to);
  void mend(int from, int to);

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
  [[nodiscard]] std::uint16_t free_port(int host);
  [[nodiscard]] bool take_name(const Socket& socket, int file, Address address);
  [[nodiscard]] int host_at(int from, Address address) const;
  [[nodiscard]] std::vector<Socket*> connections(int from, int to);
  void transmit(Socket& sender, std::function<void()> arrive);
  static void pass(Link& link, Segment segment);
  static void release(Link& link);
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
  std::map<int, std::uint32_t> ports_used_{};                 // by host
  std::map<std::pair<int, Address>, const Socket*> named_{};  // the last to get each name
  std::set<Address> proxied_{};  // where the harness stands between the clients and a node
};

}  // namespace causalcheck::virtual_time
