#include "adapters/support/remote/clear_text.h"

#include <fmt/format.h>

#include <cstdio>
#include <mutex>
#include <set>

namespace causalcheck {

void warn_of_clear_text(const Endpoint& server, std::string_view credentials,
                        std::string_view remedy) {
  if (is_loopback(server.host)) return;
  static std::mutex mutex;
  static std::set<Endpoint> warned;
  const std::lock_guard lock(mutex);
  if (!warned.insert(server).second) return;
  fmt::print(stderr, "causalcheck: warning: sending {} to {} in clear text, without TLS; {}\n",
             credentials, to_string(server), remedy);
}

}  // namespace causalcheck
