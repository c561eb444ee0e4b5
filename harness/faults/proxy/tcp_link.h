#pragma once

#include <array>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <utility>
#include <vector>

#include "harness/faults/proxy/tcp_connection.h"

namespace causalcheck::tcp_proxy {

/// A place to listen, with the connections that came there.
class TcpLink final : public ProxyLink {
 public:
  TcpLink(Shared& shared, std::uint64_t seed, tcp::endpoint to, Endpoint leads_to)
      : TcpLink(shared, seed, std::vector{std::move(to)}, std::move(leads_to)) {}
  /// For a server with several addresses, which each connection tries in this order.
  TcpLink(Shared& shared, std::uint64_t seed, std::vector<tcp::endpoint> to, Endpoint leads_to)
      : shared_(shared),
        seed_(seed),
        to_(std::move(to)),
        leads_to_(std::move(leads_to)),
        place_(shared.io),
        acceptor_(shared.io),
        again_(shared.io) {}

  [[nodiscard]] Result<void> listen(const tcp::endpoint& at);

  [[nodiscard]] const Endpoint& listens_on() const override { return listens_on_; }
  [[nodiscard]] const Endpoint& leads_to() const override { return leads_to_; }
  void treat(Direction direction, const StreamFault& fault) override;
  [[nodiscard]] Result<void> turn(LinkState state) override;
  void end_connections(Ending ending) override;
  [[nodiscard]] std::vector<ConnectionRecord> connections() const override;
  [[nodiscard]] LinkEffects effects() const override;

  // For the connections, under the lock.
  [[nodiscard]] Shared& shared() const { return shared_; }
  [[nodiscard]] std::uint64_t seed() const { return seed_; }
  [[nodiscard]] const tcp::endpoint& to() const { return to_.front(); }
  [[nodiscard]] const std::vector<tcp::endpoint>& addresses() const { return to_; }
  [[nodiscard]] bool stands_still() const { return state_ == LinkState::kHalfOpen; }
  [[nodiscard]] const StreamFault& fault_of(Direction direction) const {
    return faults_[static_cast<std::size_t>(direction)];
  }
  void was_cut(Direction direction);
  void ended(const Connection& connection, const ConnectionRecord& record);
  void end_all(Ending ending, const char* why);
  void stop_listening() {
    ++listens_;
    acceptor_ = tcp::acceptor(shared_.io);
  }

 private:
  [[nodiscard]] Result<void> open_acceptor();
  void accept();
  void accepted(tcp::socket socket);
  /// Refuses what had been accepted before it was known that the link is down.
  static void refuse(tcp::socket socket) {
    error_code ignored;  // a socket that is gone cannot be closed any better
    socket.set_option(asio::socket_base::linger(true, 0), ignored);
    socket.close(ignored);
  }

  Shared& shared_;
  const std::uint64_t seed_;
  const std::vector<tcp::endpoint> to_;
  const Endpoint leads_to_;
  Endpoint listens_on_{};
  tcp::endpoint at_{};
  // Bound and silent: it keeps the port while the link is down, when nobody listens.
  tcp::acceptor place_;
  tcp::acceptor acceptor_;
  asio::steady_timer again_;
  std::uint64_t listens_ = 0;  // tells one acceptor from the next
  LinkState state_ = LinkState::kUp;
  std::array<StreamFault, 2> faults_{};
  std::uint64_t connections_made_ = 0;
  std::list<std::shared_ptr<Connection>> connections_{};
  LinkEffects past_{};  // of connections that have ended
};

}  // namespace causalcheck::tcp_proxy
