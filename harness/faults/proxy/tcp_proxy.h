#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "harness/faults/proxy/endpoint.h"
#include "harness/faults/proxy/stream_fault.h"
#include "harness/support/result.h"

namespace causalcheck {

/// Whether a link lets connections through.
enum class LinkState : std::uint8_t {
  kUp,
  kHalfOpen,  // new connections are accepted and lead nowhere; what flows in others stands still
  kDown,      // connections are reset, new ones refused
};

/// One connection of a link, as it is told when it begins and when it has ended.
struct ConnectionRecord {
  std::uint64_t number = 0;  // of its link's, from 1
  std::string client{};      // who connected: "127.0.0.1:51234"
  Time began{};              // since the proxy was made
  Time ended{};
  std::string end{};  // how it ended, for people; empty: it is there
  LinkEffects effects{};
};

/// A place where a TcpProxy listens, and the server to which it leads: what connects to the one
/// talks to the other, as long as nothing else is asked for. Made by TcpProxy::add.
///
/// Every function may be called from any thread, but not from an OnConnection, and has taken effect
/// when it returns.
class ProxyLink {
 public:
  ProxyLink() = default;
  ProxyLink(const ProxyLink&) = delete;
  ProxyLink& operator=(const ProxyLink&) = delete;
  virtual ~ProxyLink() = default;

  [[nodiscard]] virtual const Endpoint& listens_on() const = 0;
  [[nodiscard]] virtual const Endpoint& leads_to() const = 0;

  /// How all connections are treated from here on, those that there are and those that come.
  virtual void treat(Direction direction, const StreamFault& fault) = 0;
  /// Goes up or down. What led nowhere is reset when the link is not half-open any more.
  /// Errors: kUnavailable, when the place to listen is not to be had again.
  [[nodiscard]] virtual Result<void> turn(LinkState state) = 0;
  /// Ends all connections there are. What was on its way is lost.
  virtual void end_connections(Ending ending) = 0;
  /// The connections there are, as they stand.
  [[nodiscard]] virtual std::vector<ConnectionRecord> connections() const = 0;
  /// What took effect since the link was made.
  [[nodiscard]] virtual LinkEffects effects() const = 0;

  /// Transparent again; what was held goes on. Errors: as `turn`.
  [[nodiscard]] Result<void> heal() {
    for (const Direction direction : kDirections) treat(direction, {});
    return turn(LinkState::kUp);
  }
};

/// A TCP proxy between clients and servers that can be unkind: our own network. Needs no rights.
///
/// Has one thread, which does all the work, for any number of links. Chance comes from `seed`, the
/// link and the number of the connection: the same bytes are flipped and the same jitter drawn as
/// far as TCP hands over the same pieces. Ends every connection when destroyed.
///
/// A client that goes away while its requests are held (not: delayed) takes them with it: nothing
/// arrives after its client was told that it may not have.
class TcpProxy {
 public:
  /// Called when a connection begins and when it has ended, in the proxy's thread or in that of a
  /// call which ends it. Must not call back.
  using OnConnection = std::function<void(const ProxyLink& link, const ConnectionRecord&)>;

  /// Returns a new TCP socket of IPv4, or -1. Called in the proxy's thread, and in that of `add`.
  using MakeSocket = std::function<int()>;

  explicit TcpProxy(std::uint64_t seed = 0, OnConnection on_connection = {});
  /// A proxy whose sockets are those of another network namespace.
  explicit TcpProxy(MakeSocket make_socket);
  ~TcpProxy();
  TcpProxy(const TcpProxy&) = delete;
  TcpProxy& operator=(const TcpProxy&) = delete;

  /// Listens on `listen` (port 0: one that is free) for what goes to `to`. The link lives as long
  /// as the proxy. Whether somebody listens at `to` shows when somebody connects.
  /// Errors: kRejected, a host that is not found; kUnavailable, cannot listen there.
  [[nodiscard]] Result<ProxyLink*> add(const Endpoint& listen, const Endpoint& to);

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace causalcheck
