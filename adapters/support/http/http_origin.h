#pragma once

#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/support/http/http_client.h"
#include "harness/faults/proxied.h"
#include "harness/store/runtime.h"
#include "harness/support/result.h"

namespace causalcheck {

/// The way of `client`, a label, to the server at `authority`. Without `routes` straight there.
/// Errors: kUnavailable, when there is no way.
[[nodiscard]] Result<HttpServer> route_to(const std::string& authority, Routes* routes,
                                          std::string_view client);
/// The same for `server`, whose other members stay.
[[nodiscard]] Result<HttpServer> reroute(HttpServer server, Routes* routes,
                                         std::string_view client);

/// One HTTP server and the kept-alive connections to it. For any number of threads at once: each
/// request has a connection for itself, an idle one if there is one.
class HttpOrigin {
 public:
  explicit HttpOrigin(HttpServer server) : server_(std::move(server)) {}
  HttpOrigin(const HttpOrigin&) = delete;
  HttpOrigin& operator=(const HttpOrigin&) = delete;

  /// As HttpClient::send.
  [[nodiscard]] Result<HttpAnswer> send(const HttpRequest& request, std::chrono::nanoseconds limit);
  /// The same until `deadline`, a time of `runtime`.
  [[nodiscard]] Result<HttpAnswer> send(const HttpRequest& request, Runtime& runtime,
                                        Time deadline) {
    return send(request, deadline - runtime.now());
  }

  [[nodiscard]] const std::string& authority() const { return server_.authority; }
  [[nodiscard]] const HttpServer& destination() const { return server_; }
  /// The text of `error`, a request's. If the server has never answered, it has advice about TLS.
  [[nodiscard]] std::string explain(const Error& error);

 private:
  [[nodiscard]] HttpClient take();

  const HttpServer server_;
  std::mutex mutex_{};
  std::vector<HttpClient> idle_{};
  bool has_answered_ = false;
};

/// Checks that `text` is HOST:PORT, or a PORT of this machine, and gives it as HOST:PORT.
/// Errors: kRejected, with what was given and an example.
[[nodiscard]] Result<std::string> parse_authority(std::string_view text, std::string_view adapter);

/// `text` as it stands in a path or a query of a URL: letters, digits, `-`, `.`, `_` and `~` stay,
/// and `/` where `keep_slashes`; every other byte becomes %XX.
enum class Slashes : std::uint8_t { kKeep, kEncode };
[[nodiscard]] std::string percent_encode(std::string_view text, Slashes slashes);

}  // namespace causalcheck
