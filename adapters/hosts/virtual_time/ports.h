#pragma once

#include <netinet/in.h>

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "adapters/hosts/virtual_time/socket.h"
#include "adapters/hosts/virtual_time/unix_name.h"

namespace causalcheck::virtual_time {

inline bool is_loopback(std::uint32_t ip) { return ip >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET; }

/// Which sockets have the TCP ports of each host, by Linux's rules for SO_REUSEADDR, SO_REUSEPORT
/// and TIME_WAIT. `file` is our copy of the program's descriptor. Functions throw CallError as the
/// system call of their name would fail.
class Ports {
 public:
  explicit Ports(const Timeline& timeline) : timeline_(timeline) {}

  /// Of the Unix socket behind a bound one. It shows whether the program still has that.
  [[nodiscard]] static UnixName name_of(const Socket& socket);

  [[nodiscard]] std::uint16_t next_ephemeral(int host);
  void bind(Socket& socket, int file, Address address);
  /// The same, whoever else has the address.
  void assign(Socket& socket, int file, Address address);
  /// The program's own call has to follow.
  void listen(Socket& socket, int file);
  /// A connection keeps the port of its listener.
  void add_accepted(Socket& socket);

  /// Those that share the connections to `address`.
  [[nodiscard]] std::vector<const Socket*> listeners(int host, Address address) const;

 private:
  struct Port {
    std::vector<const Socket*> bound{};
    std::vector<const Socket*> accepted{};
  };

  [[nodiscard]] bool keeps_port(const Socket& socket) const;
  /// The other sockets that have the address, or one that overlaps it.
  [[nodiscard]] std::vector<const Socket*> rivals(const Socket& socket, Address address);
  void refuse_if_in_use(const Socket& socket, Address address);

  const Timeline& timeline_;
  std::map<std::pair<int, std::uint16_t>, Port> ports_{};  // by host and number
  std::map<int, std::uint32_t> ephemerals_used_{};         // by host
};

}  // namespace causalcheck::virtual_time
