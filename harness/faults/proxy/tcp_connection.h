#pragma once

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "harness/faults/proxy/lane.h"
#include "harness/faults/proxy/tcp_proxy.h"

// Inside of the TCP proxy; nothing outside this folder includes it.
namespace causalcheck::tcp_proxy {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;
using Clock = std::chrono::steady_clock;

inline Endpoint endpoint_of(const tcp::endpoint& at) {
  return {at.address().to_string(), at.port()};
}

/// What all links share: the lock that every handler and every call from outside takes.
struct Shared {
  explicit Shared(TcpProxy::OnConnection told, TcpProxy::MakeSocket maker = {})
      : on_connection(std::move(told)), make_socket(std::move(maker)) {}
  std::mutex mutex{};
  asio::io_context io{1};
  const TcpProxy::OnConnection on_connection;
  const TcpProxy::MakeSocket make_socket;
  const Clock::time_point began = Clock::now();

  template <class Socket>
  void open(Socket& socket, const tcp& protocol, error_code& error) const {
    make_socket ? socket.assign(protocol, make_socket(), error) : socket.open(protocol, error);
  }
  [[nodiscard]] Time now() const { return Clock::now() - began; }
};

inline constexpr std::size_t kReadMax = std::size_t{16} * 1024;

class TcpLink;

/// A client's connection and the one to the server that goes with it. All under the lock. Lives as
/// long as its link knows it or something is under way.
class Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(TcpLink& link, tcp::socket client, ConnectionRecord record);

  /// Connects to the server; `nowhere` instead accepts and stays silent.
  void begin(bool nowhere);
  void treat(Direction direction, const StreamFault& fault);
  void end(Ending ending, std::string why);
  /// The same, by the link's own will.
  void drop(Ending ending, const char* why) {
    record_.effects.dropped = 1;
    end(ending, why);
  }
  /// Looks again at what may go on.
  void flush() {
    for (const Direction direction : kDirections) flush(direction);
  }
  [[nodiscard]] bool leads_nowhere() const { return leads_nowhere_; }
  [[nodiscard]] LinkEffects effects() const;
  [[nodiscard]] ConnectionRecord record() const {
    ConnectionRecord record = record_;
    record.effects = effects();
    return record;
  }

 private:
  struct Side {
    Side(tcp::socket from_there, asio::io_context& io, std::uint64_t seed)
        : from(std::move(from_there)), lane(seed), timer(io) {}
    tcp::socket from;  // where these bytes come from
    Lane lane;
    asio::steady_timer timer;
    std::vector<char> buffer = std::vector<char>(kReadMax);
    bool reading = false;
    bool writing = false;
    bool source_ended = false;
    bool closed = false;  // and what came before went on
  };
  [[nodiscard]] Side& side(Direction direction) {
    return sides_[static_cast<std::size_t>(direction)];
  }
  [[nodiscard]] Side& other(Direction direction) {
    return sides_[1 - static_cast<std::size_t>(direction)];
  }
  /// Tries the server's addresses from `index` on.
  void connect(std::size_t index);
  void read(Direction direction);
  void flush(Direction direction);
  void wrote(Direction direction);
  void on_source_end(Direction direction, const error_code& error);

  TcpLink& link_;
  ConnectionRecord record_;
  std::array<Side, 2> sides_;
  bool connected_ = false;
  bool leads_nowhere_ = false;
  bool ended_ = false;
};

}  // namespace causalcheck::tcp_proxy
