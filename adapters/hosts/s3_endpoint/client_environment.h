#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace causalcheck::s3 {

/// The variables of this process for a client whose endpoint is at `port`. They have none of the
/// user's credentials, profiles or proxies. `name` is that of the store which `hello` makes.
[[nodiscard]] std::map<std::string, std::string> client_environment(std::uint16_t port,
                                                                    const std::string& name);

}  // namespace causalcheck::s3
