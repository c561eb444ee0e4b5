#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace causalcheck {

/// `name`, and what tells it from every name that was made before, here or in another process: for
/// what a run creates in a backend that may keep it. Those made at one time on several threads need
/// different names all the same.
[[nodiscard]] std::string fresh_name(std::string_view name);

/// A first seed for a user who gave none. Short enough to be read out.
[[nodiscard]] std::uint64_t fresh_seed();

}  // namespace causalcheck
