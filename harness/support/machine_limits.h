#pragma once

#include <cstdint>
#include <filesystem>

// What this process may use of its machine, under the limits of its cgroups of version 1 or 2 and
// of their ancestors. /proc and /sys are below `root`.
namespace causalcheck {

/// The least of its affinity, its cpuset and its quota, which is rounded up. At least 1.
[[nodiscard]] std::uint32_t usable_processors(const std::filesystem::path& root = "/");

/// The bytes that it can still allocate. Cached files count as free.
[[nodiscard]] std::uint64_t usable_memory(const std::filesystem::path& root = "/");

}  // namespace causalcheck
