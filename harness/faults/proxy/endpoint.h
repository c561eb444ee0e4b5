#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "harness/support/refusal.h"

namespace causalcheck {

/// Where somebody listens for TCP connections. A value.
struct Endpoint {
  std::string host{};  // a name or an address, without brackets
  std::uint16_t port = 0;
  auto operator<=>(const Endpoint&) const = default;
};

inline constexpr std::string_view kLoopback = "127.0.0.1";

/// "HOST:PORT", "[ADDRESS]:PORT" for IPv6, or a PORT alone, at `default_host`. Port 0 is let in:
/// for those who listen it means one that is free.
/// Errors: anything else, with what was expected; a password in it is not repeated.
[[nodiscard]] Attempt<Endpoint> parse_endpoint(std::string_view text,
                                               std::string_view default_host = kLoopback);

/// `text` for a message, without what stands in front of an '@': a name, and maybe a password.
[[nodiscard]] std::string without_secret(std::string_view text);

/// Whether `host` is localhost or a name below it, which mean loopback (RFC 6761).
[[nodiscard]] bool is_localhost(std::string_view host);

/// Whether `host` is such a name or a loopback address. No name is looked up.
[[nodiscard]] bool is_loopback(const std::string& host);

/// The text that parses to `endpoint`.
[[nodiscard]] std::string to_string(const Endpoint& endpoint);

}  // namespace causalcheck
