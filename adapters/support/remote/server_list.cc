#include "adapters/support/remote/server_list.h"

namespace causalcheck {

ServerList split_server_list(std::string_view text) {
  constexpr std::size_t kNone = std::string_view::npos;
  ServerList list;
  if (const std::size_t at = text.rfind('@'); at != kNone) {
    const std::string_view login = text.substr(0, at);
    list.user = login.substr(0, login.find(':'));
    list.has_password = login.size() > list.user.size() + 1;
    text.remove_prefix(at + 1);
  }
  if (const std::size_t slash = text.find('/'); slash != kNone) {
    list.path = text.substr(slash + 1);
    text = text.substr(0, slash);
  }
  while (true) {
    const std::size_t comma = text.find(',');
    list.hosts.push_back(text.substr(0, comma));
    if (comma == kNone) return list;
    text.remove_prefix(comma + 1);
  }
}

std::string with_default_port(std::string_view host, std::uint16_t port) {
  const bool stays = host.find_first_not_of("0123456789") == std::string_view::npos ||
                     (host.contains(':') && !host.ends_with(']'));
  return stays ? std::string(host) : std::string(host) + ":" + std::to_string(port);
}

}  // namespace causalcheck
