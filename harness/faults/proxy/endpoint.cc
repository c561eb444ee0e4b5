#include "harness/faults/proxy/endpoint.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <netinet/in.h>

#include <charconv>

namespace causalcheck {
namespace {

Refusal no_endpoint(std::string_view text, std::string_view why) {
  return Refusal::because(
      fmt::format("\"{}\" is not an address: {}; expected HOST:PORT, [IPV6]:PORT or PORT",
                  without_secret(text), why));
}

}  // namespace

std::string without_secret(std::string_view text) {
  const std::size_t at = text.rfind('@');
  return at == std::string_view::npos ? std::string(text) : "..." + std::string(text.substr(at));
}

Attempt<Endpoint> parse_endpoint(std::string_view text, std::string_view default_host) {
  if (text.contains('@')) {
    return no_endpoint(text, "it must not contain a user or password");
  }
  Endpoint endpoint;
  std::string_view port = text;
  endpoint.host = default_host;
  if (text.starts_with('[')) {
    const std::size_t end = text.find("]:");
    if (end == std::string_view::npos) return no_endpoint(text, "\"]:PORT\" is missing");
    endpoint.host = text.substr(1, end - 1);
    port = text.substr(end + 2);
  } else if (const std::size_t colon = text.rfind(':'); colon != std::string_view::npos) {
    endpoint.host = text.substr(0, colon);
    port = text.substr(colon + 1);
    if (endpoint.host.contains(':')) {
      return no_endpoint(text, "an IPv6 address needs brackets");
    }
  }
  if (endpoint.host.empty()) return no_endpoint(text, "the host is missing");
  const bool alone = port.size() == text.size();
  if (port.empty() || (alone && port.find_first_not_of("0123456789") != std::string_view::npos)) {
    return no_endpoint(text, "the port is missing");
  }
  const char* const end = port.data() + port.size();
  const auto [at, error] = std::from_chars(port.data(), end, endpoint.port);
  if (error != std::errc() || at != end) {
    return no_endpoint(text, "the port is not a number from 0 to 65535");
  }
  return endpoint;
}

bool is_localhost(std::string_view host) {
  return host == "localhost" || host.ends_with(".localhost");
}

bool is_loopback(const std::string& host) {
  constexpr unsigned kLoopbackNet = 127;
  if (in_addr v4{}; ::inet_pton(AF_INET, host.c_str(), &v4) == 1) {
    return ntohl(v4.s_addr) >> 24U == kLoopbackNet;
  }
  if (in6_addr v6{}; ::inet_pton(AF_INET6, host.c_str(), &v6) == 1) {
    return IN6_IS_ADDR_LOOPBACK(&v6) ||
           (IN6_IS_ADDR_V4MAPPED(&v6) && v6.s6_addr[12] == kLoopbackNet);
  }
  return is_localhost(host);
}

std::string to_string(const Endpoint& endpoint) {
  const bool ipv6 = endpoint.host.contains(':');
  const std::string host = ipv6 ? "[" + endpoint.host + "]" : endpoint.host;
  return fmt::format("{}:{}", host, endpoint.port);
}

}  // namespace causalcheck
