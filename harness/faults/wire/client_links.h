#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/faults/proxied.h"
#include "harness/faults/proxy/tcp_proxy.h"

namespace causalcheck {

/// The network of a run between its clients and the servers of a Proxied backend: a link for each
/// pair of the two that talks. What is done to a client is done to all its links, also to those
/// that come later. From any thread. Links are kept from run to run.
class ClientLinks final : public Routes {
 public:
  ClientLinks();

  [[nodiscard]] Result<Endpoint> route(std::string_view client, const Endpoint& server) override;

  /// Unless `links` is empty, all clients use these until the next call, and what is done to one
  /// client is done to all. Not during a run.
  void share(const std::vector<ProxyLink*>& links);
  [[nodiscard]] bool is_shared() const { return is_shared_; }

  /// A call on shared links.
  struct Request {
    std::string method{};
    std::uint64_t value_bytes = 0;
    std::uint64_t bytes_before = 0;  // that the links had passed on
  };
  void note_answered(const Request& request);
  /// How many bytes `request` sends at least, by the earlier ones of its method.
  [[nodiscard]] std::uint64_t expected_bytes(const Request& request);

  /// What one request of `client` undergoes from here on, until `lift`, besides what it is under
  /// anyway. False: another one is at that, and nothing was done.
  [[nodiscard]] bool strike(const std::string& client, Direction direction,
                            const StreamFault& fault);
  void lift(const std::string& client);
  /// Holds back what `client` sends, what it is sent, or both; or no more.
  void hold(const std::string& client, bool requests, bool answers);
  void turn(const std::string& client, LinkState state);
  void reset_connections(const std::string& client);
  /// Everything is transparent again.
  void heal();

  /// From here on `log` tells of the connections that end or are still there.
  void begin_log();
  /// What took effect on each connection, line by line: whose it was, with whom, how it ended.
  [[nodiscard]] std::string log();

  /// What took effect on the links of `client` so far.
  [[nodiscard]] LinkEffects effects(const std::string& client);
  /// Why a link did not come up again, if one did not. Told once.
  [[nodiscard]] std::optional<std::string> take_problem();

 private:
  struct Client {
    std::map<Endpoint, ProxyLink*> links{};
    bool struck = false;
    StreamFault faults[2]{};  // of the strike
    bool held[2] = {false, false};
    LinkState state = LinkState::kUp;
  };
  struct Ended {
    const ProxyLink* link = nullptr;
    ConnectionRecord record{};
  };
  [[nodiscard]] Client& client_named(const std::string& label) {
    return clients_[is_shared_ ? "" : label];
  }
  void apply(const Client& client);
  void apply(const Client& client, ProxyLink& link);

  std::mutex mutex_{};
  std::mutex log_mutex_{};                                // taken inside of the proxy
  std::vector<Ended> ended_{};                            // guarded by it
  TcpProxy proxy_;                                        // makes no choices here: the plan did
  std::map<std::string, Client, std::less<>> clients_{};  // guarded
  std::optional<std::string> problem_{};                  // guarded
  std::map<std::string, std::uint64_t> overheads_{};      // guarded; the least of each method
  bool is_shared_ = false;
};

}  // namespace causalcheck
