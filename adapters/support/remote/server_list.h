#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace causalcheck {

/// The parts of `[USER[:PASSWORD]@]HOST[,HOST...][/PATH]`, as views into that text. This is no URL,
/// because it has several hosts. The parts are not checked.
struct ServerList {
  std::string_view user{};
  bool has_password = false;
  std::vector<std::string_view> hosts{};  // at least one, each with its port if it has one
  std::string_view path{};                // without the slash
};

[[nodiscard]] ServerList split_server_list(std::string_view text);

/// `host` with `port`, unless it has one, is a port alone, or is empty.
[[nodiscard]] std::string with_default_port(std::string_view host, std::uint16_t port);

}  // namespace causalcheck
