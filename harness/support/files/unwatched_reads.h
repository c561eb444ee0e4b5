#pragma once

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstddef>
#include <cstdint>

// A server's supervisor has the same filter of file calls as the server. It has to read /proc and
// its socket even after the listener of that filter has died, so the filter lets marked calls pass.
namespace causalcheck {

/// A flag of `open`. It does nothing for a file that is only read.
inline constexpr int kUnwatchedOpen = O_DSYNC;
/// The fourth argument of `read`, which the kernel ignores.
inline constexpr std::uint64_t kUnwatchedRead = 0x756e'7761'7463'6864;

inline ssize_t read_unwatched(int file, void* bytes, std::size_t count) {
  return ::syscall(SYS_read, file, bytes, count, kUnwatchedRead);
}

}  // namespace causalcheck
