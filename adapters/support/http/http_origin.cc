#include "adapters/support/http/http_origin.h"

#include <fmt/format.h>

#include <utility>

#include "adapters/support/remote/tls.h"
#include "harness/faults/proxy/endpoint.h"

namespace causalcheck {

HttpClient HttpOrigin::take() {
  const std::lock_guard lock(mutex_);
  if (idle_.empty()) return HttpClient(server_);
  HttpClient client = std::move(idle_.back());
  idle_.pop_back();
  return client;
}

Result<HttpAnswer> HttpOrigin::send(const HttpRequest& request, std::chrono::nanoseconds limit) {
  HttpClient client = take();
  Result<HttpAnswer> answer = client.send(request, limit);
  // After an error the connection may still bring the answer to what was given up.
  if (answer.has_error()) return answer;
  const std::lock_guard lock(mutex_);
  idle_.push_back(std::move(client));
  has_answered_ = true;
  return answer;
}

std::string HttpOrigin::explain(const Error& error) {
  const std::lock_guard lock(mutex_);
  return has_answered_ ? error.text : with_tls_advice(error, server_.tls.get());
}

Result<HttpServer> route_to(const std::string& authority, Routes* routes, std::string_view client) {
  return reroute({authority, {}}, routes, client);
}

Result<HttpServer> reroute(HttpServer server, Routes* routes, std::string_view client) {
  if (routes == nullptr) return server;
  const Attempt<Endpoint> there = parse_endpoint(server.authority);
  if (there.has_error()) return Error(ErrorCode::kRejected, there.error().text);
  const Result<Endpoint> way = routes->route(client, *there);
  if (way.has_error()) return way.error();
  server.through = to_string(*way);
  return server;
}

Result<std::string> parse_authority(std::string_view text, std::string_view adapter) {
  const Attempt<Endpoint> endpoint = parse_endpoint(text);
  if (endpoint.has_error() || endpoint->port == 0 ||
      endpoint->host.find_first_of("/@?# ") != std::string::npos) {
    return Error(ErrorCode::kRejected,
                 fmt::format("{}: '{}' is not HOST:PORT, as in 127.0.0.1:8080", adapter,
                             without_secret(text)));
  }
  return to_string(*endpoint);
}

std::string percent_encode(std::string_view text, Slashes slashes) {
  std::string encoded;
  encoded.reserve(text.size());
  for (const char c : text) {
    const bool stays = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                       c == '-' || c == '.' || c == '_' || c == '~' ||
                       (c == '/' && slashes == Slashes::kKeep);
    if (stays) {
      encoded += c;
    } else {
      encoded += fmt::format("%{:02X}", static_cast<unsigned char>(c));
    }
  }
  return encoded;
}

}  // namespace causalcheck
