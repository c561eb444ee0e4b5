#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "harness/support/result.h"

namespace causalcheck {

class TlsContext;

/// A request. Host, Content-Length and Connection are the client's business.
struct HttpRequest {
  std::string method{};  // "GET"
  std::string target{};  // path and query, encoded: "/bucket/key?list-type=2"
  std::vector<std::pair<std::string, std::string>> headers{};
  std::string_view body{};
  /// For a response that is a stream: it ends, with its connection, once this accepts its body.
  std::function<bool(std::string_view)> is_enough{};
};

/// An answer that came whole.
struct HttpAnswer {
  int status = 0;
  std::string body{};
  std::string tag{};                   // its ETag, with the quotes; empty when there is none
  std::chrono::seconds retry_after{};  // its Retry-After; zero when there is none
  bool operator==(const HttpAnswer&) const = default;
};

/// Where requests go.
struct HttpServer {
  std::string authority{};  // HOST:PORT, as the server knows itself
  std::string through{};    // HOST:PORT to connect to in its place, a proxy's; empty: none
  /// Null: plain HTTP. The certificate has to name the host of `authority`.
  std::shared_ptr<const TlsContext> tls{};
};

/// One kept-alive HTTP/1.1 connection to one server. For one thread at a time. Move-only.
///
/// It takes no proxy, follows no redirect, waits for no "100 Continue" and never sends a request
/// twice: libcurl does so when a kept connection turns out to be dead, and then nobody knows how
/// often the request took effect.
class HttpClient {
 public:
  static constexpr std::size_t kAnswerBytesMax = std::size_t{16} << 20;

  explicit HttpClient(HttpServer server, std::size_t answer_bytes_max = kAnswerBytesMax);
  HttpClient(HttpClient&&) noexcept;
  HttpClient& operator=(HttpClient&&) = delete;
  HttpClient(const HttpClient&) = delete;
  HttpClient& operator=(const HttpClient&) = delete;
  ~HttpClient();

  /// Sends `request` and waits for the whole answer, no longer than `limit`, which is rounded up to
  /// milliseconds. Errors, all of which close the connection:
  /// kUnavailable: nothing was sent: `limit` was not positive, there was no connection, or the
  /// server's certificate was refused;
  /// kDeadline: no whole answer in time; kConnectionLost: the connection ended before, or in the
  /// middle of the answer; kUndecodable: what came is not HTTP, or is larger than
  /// `answer_bytes_max`.
  [[nodiscard]] Result<HttpAnswer> send(const HttpRequest& request, std::chrono::nanoseconds limit);

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace causalcheck
