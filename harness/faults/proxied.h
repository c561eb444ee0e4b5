#pragma once

#include <string_view>
#include <vector>

#include "harness/faults/proxy/endpoint.h"
#include "harness/support/result.h"

namespace causalcheck {

class ProxyLink;

/// Where the connections of clients really go: the faults of a run.
class Routes {
 public:
  Routes() = default;
  Routes(const Routes&) = delete;
  Routes& operator=(const Routes&) = delete;
  virtual ~Routes() = default;

  /// Where `client` (a label of ClientInfo) has to connect to reach `server`. The same answer for
  /// as long as these routes are in use. From any thread.
  /// Errors: kUnavailable, when there is no way.
  [[nodiscard]] virtual Result<Endpoint> route(std::string_view client, const Endpoint& server) = 0;
};

/// Optional power: a backend on threads whose sessions talk to servers over TCP. It has to map what
/// can happen to a connection to the outcomes of harness/support/result.h by itself, and to open
/// another one when one is lost.
class Proxied {
 public:
  virtual ~Proxied() = default;
  /// From here on each session connects to where `routes` says; null: straight to the servers, as
  /// does at all times what the drain and the backend itself ask. Called when no session is open;
  /// `routes` outlives its use.
  virtual void use_routes(Routes* routes) = 0;
  /// Of a backend that cannot tell whose a connection is: the links of its own proxy, through which
  /// they all go. Valid until the next reset.
  [[nodiscard]] virtual std::vector<ProxyLink*> shared_links() { return {}; }
};

}  // namespace causalcheck
