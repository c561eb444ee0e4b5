#include "adapters/hosts/disk/writable_files.h"

#include <fnmatch.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <ranges>
#include <span>
#include <string_view>
#include <system_error>

namespace causalcheck {
namespace {

// In these patterns a star also matches slashes.
constexpr std::array kFilesOfLogs{"*[._-]log", "*.log.[0-9]*", "*/log.txt", "*.out", "*.err"};

constexpr std::array kFilesOfTools{
    // The kernel, and the marks of a process.
    "/proc/*", "/sys/*", "*.pid", "*.lock",
    // Caches of interpreters, compilers and test runners.
    "*/__pycache__/*", "*.pyc", "*/.pytest_cache/*", "*/pytest-of-*/pytest-*[0-9]",
    "*/pytest-of-*/garbage-*", "*/pytest-of-*current", "*/.hypothesis/*", "*/.cache/pip/*",
    "*/.cache/uv/*", "*/node_modules/.*", "*/node-compile-cache/*", "*/v8-compile-cache*",
    "*/tsx-[0-9]*", "*/jest_*/*", "*/.npm/*", "*/.cache/deno/*", "*/.bun/install/*", "*/go-build*",
    "*/go/telemetry/*", "*/.cargo/*", "*/target/debug/*", "*/target/release/*",
    "*/target/.rustc_info.json", "*/hsperfdata_*", "*/.gradle/*", "*/.m2/*",
    // Coverage and profiles.
    "*.gcda", "*.profraw", "*.sancov", "*/.coverage", "*/.coverage.*", "*/coverage/*",
    "*/.nyc_output/*", "*/covmeta.*", "*/covcounters.*", "*/jacoco*.exec"};

bool fits_a_pattern(const std::string& path, std::span<const char* const> patterns) {
  return std::ranges::any_of(
      patterns, [&path](const char* pattern) { return ::fnmatch(pattern, path.c_str(), 0) == 0; });
}

bool begins_as_text(const std::string& path) {
  constexpr std::size_t kBytes = 4096;
  std::string start(kBytes, ' ');
  std::ifstream(path, std::ios::binary).read(start.data(), kBytes);
  return std::ranges::none_of(start, [](unsigned char byte) { return byte < '\a'; });
}

bool is_listed_as_writable(const std::string& real) {
  const char* const list = std::getenv(kWritableVariable);
  if (list == nullptr) return false;
  return std::ranges::any_of(std::views::split(std::string_view(list), ':'), [&](auto entry) {
    std::error_code missing;
    const std::filesystem::path listed =
        std::filesystem::canonical(std::string_view(entry), missing);
    return !missing && (real + '/').starts_with((listed / "").string());
  });
}

}  // namespace

bool is_named_as_log(const std::string& path) { return fits_a_pattern(path, kFilesOfLogs); }

bool is_writable(const std::string& real, const std::string& reached, bool has_read) {
  return fits_a_pattern(real, kFilesOfTools) || is_listed_as_writable(real) ||
         (!has_read && is_named_as_log(real) && begins_as_text(reached));
}

}  // namespace causalcheck
