#pragma once

#include <string_view>

#include "harness/faults/proxy/endpoint.h"

namespace causalcheck {

/// Call before `credentials` ("the password") go to `server` without TLS. Unless the server is on
/// loopback, prints a warning with `remedy` to standard error, once for each server.
void warn_of_clear_text(const Endpoint& server, std::string_view credentials,
                        std::string_view remedy);

}  // namespace causalcheck
