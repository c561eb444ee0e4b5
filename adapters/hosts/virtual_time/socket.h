#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <map>
#include <optional>
#include <string>
#include <utility>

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

  /// `unset` if the program has never set that option.
  template <class Value = int>
  [[nodiscard]] Value option(int level, int name, Value unset = {}) const {
    const auto set = options.find({level, name});
    if (set != options.end() && set->second.size() == sizeof unset)
      std::memcpy(&unset, set->second.data(), sizeof unset);
    return unset;
  }

  std::size_t serial = 0;
  int host = 0;
  State state = State::kNew;
  Address local{};
  Address remote{};
  int error = 0;  // that the next call reports
  bool is_bound = false;
  Nanos time_wait_until = 0;                             // it keeps its port, although closed
  std::map<std::pair<int, int>, std::string> options{};  // by level and name

  // Of a connection.
  Socket* peer = nullptr;
  FileDescriptor far_end{};
  std::string overflow{};     // has arrived, and does not fit into the kernel's buffer yet
  std::size_t in_flight = 0;  // sent, and not in the peer's buffer yet
  Nanos last_arrival = 0;     // of what it has sent
  Nanos last_progress = 0;    // of `in_flight`
  std::optional<Nanos> silent_since{};  // no keepalive gets a response
  bool is_plugged = false;              // filler in its buffer keeps it from being writable
  bool awaits_room = false;             // for `overflow`
  bool awaits_progress = false;         // because of TCP_USER_TIMEOUT
  bool is_held = false;
  bool was_open = false;
  bool has_reported_connect = false;  // its success or its failure
  bool has_sent_end = false;
  bool has_received_end = false;
  bool has_lost_input = false;  // that came after SHUT_RD, which a Unix socket refuses
};

}  // namespace causalcheck::virtual_time
