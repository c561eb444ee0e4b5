// SO_RCVTIMEO and SO_SNDTIMEO, and the functions that obey them. The kernel gets a timeout that is
// years too long. So it never ends a call, but remembers the timeout for each copy of the socket.

#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include "adapters/hosts/s3_endpoint/clock/preload/virtual_clock.h"

using namespace causalcheck::s3;

namespace {

constexpr time_t kExtraSeconds = 100'000'000;

bool is_timeout(int level, int option, socklen_t size) {
  return level == SOL_SOCKET && (option == SO_RCVTIMEO || option == SO_SNDTIMEO) &&
         size >= sizeof(timeval) && is_virtual();
}

/// In nanoseconds; 0 if it has none, or is no socket.
std::int64_t timeout_of(int socket, int option) {
  if (!is_virtual() || !page()->has_socket_timeouts) return 0;
  const int error = errno;
  timeval time{};
  socklen_t size = sizeof time;
  ::getsockopt(socket, SOL_SOCKET, option, &time, &size);
  errno = error;
  return nanoseconds_of({time.tv_sec, time.tv_usec * kMicrosecond});
}

template <class Call>
auto with_timeout(int socket, int option, Call call) {
  const std::int64_t time = timeout_of(socket, option);
  return time == 0 ? call() : wait_for(time, EAGAIN, [&](const timespec*) { return call(); });
}

}  // namespace

// The body of a function whose first parameter is `socket`.
#define OBEYS(option, name, ...) \
  return with_timeout(socket, option, [&] { return REAL(name)(socket, __VA_ARGS__); })

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): glibc's names are reserved.
extern "C" {

int setsockopt(int socket, int level, int option, const void* value, socklen_t size) noexcept {
  if (value == nullptr || !is_timeout(level, option, size))
    return REAL(setsockopt)(socket, level, option, value, size);
  timeval time = *static_cast<const timeval*>(value);
  if (time.tv_sec >= kExtraSeconds) {
    time.tv_sec = 2 * kExtraSeconds;
  } else if (time.tv_sec > 0 || (time.tv_sec == 0 && time.tv_usec > 0)) {
    time.tv_sec += kExtraSeconds;
    page()->has_socket_timeouts = true;
  }
  return REAL(setsockopt)(socket, level, option, &time, sizeof time);
}

int getsockopt(int socket, int level, int option, void* value, socklen_t* size) noexcept {
  const int result = REAL(getsockopt)(socket, level, option, value, size);
  if (result != 0 || !is_timeout(level, option, *size)) return result;
  if (time_t& seconds = static_cast<timeval*>(value)->tv_sec; seconds >= kExtraSeconds)
    seconds -= kExtraSeconds;
  return result;
}

ssize_t read(int socket, void* bytes, std::size_t size) { OBEYS(SO_RCVTIMEO, read, bytes, size); }
ssize_t readv(int socket, const iovec* parts, int count) {
  OBEYS(SO_RCVTIMEO, readv, parts, count);
}
ssize_t recv(int socket, void* bytes, std::size_t size, int flags) {
  OBEYS(SO_RCVTIMEO, recv, bytes, size, flags);
}
ssize_t recvfrom(int socket, void* bytes, std::size_t size, int flags, sockaddr* peer,
                 socklen_t* peer_size) {
  OBEYS(SO_RCVTIMEO, recvfrom, bytes, size, flags, peer, peer_size);
}
ssize_t recvmsg(int socket, msghdr* message, int flags) {
  OBEYS(SO_RCVTIMEO, recvmsg, message, flags);
}
int recvmmsg(int socket, mmsghdr* messages, unsigned count, int flags, timespec* time) {
  OBEYS(SO_RCVTIMEO, recvmmsg, messages, count, flags, time);
}
int accept(int socket, sockaddr* peer, socklen_t* size) { OBEYS(SO_RCVTIMEO, accept, peer, size); }
int accept4(int socket, sockaddr* peer, socklen_t* size, int flags) {
  OBEYS(SO_RCVTIMEO, accept4, peer, size, flags);
}

// A fortified program calls these three instead.
// NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming)
ssize_t __read_chk(int socket, void* bytes, std::size_t size, std::size_t room) {
  OBEYS(SO_RCVTIMEO, __read_chk, bytes, size, room);
}
ssize_t __recv_chk(int socket, void* bytes, std::size_t size, std::size_t room, int flags) {
  OBEYS(SO_RCVTIMEO, __recv_chk, bytes, size, room, flags);
}
ssize_t __recvfrom_chk(int socket, void* bytes, std::size_t size, std::size_t room, int flags,
                       sockaddr* peer, socklen_t* peer_size) {
  OBEYS(SO_RCVTIMEO, __recvfrom_chk, bytes, size, room, flags, peer, peer_size);
}
// NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming)

ssize_t write(int socket, const void* bytes, std::size_t size) {
  OBEYS(SO_SNDTIMEO, write, bytes, size);
}
ssize_t writev(int socket, const iovec* parts, int count) {
  OBEYS(SO_SNDTIMEO, writev, parts, count);
}
ssize_t send(int socket, const void* bytes, std::size_t size, int flags) {
  OBEYS(SO_SNDTIMEO, send, bytes, size, flags);
}
ssize_t sendto(int socket, const void* bytes, std::size_t size, int flags, const sockaddr* peer,
               socklen_t peer_size) {
  OBEYS(SO_SNDTIMEO, sendto, bytes, size, flags, peer, peer_size);
}
ssize_t sendmsg(int socket, const msghdr* message, int flags) {
  OBEYS(SO_SNDTIMEO, sendmsg, message, flags);
}
int sendmmsg(int socket, mmsghdr* messages, unsigned count, int flags) {
  OBEYS(SO_SNDTIMEO, sendmmsg, messages, count, flags);
}
ssize_t sendfile(int socket, int file, off_t* offset, std::size_t size) noexcept {
  OBEYS(SO_SNDTIMEO, sendfile, file, offset, size);
}
ssize_t sendfile64(int socket, int file, off64_t* offset, std::size_t size) noexcept {
  OBEYS(SO_SNDTIMEO, sendfile64, file, offset, size);
}
int connect(int socket, const sockaddr* peer, socklen_t size) {
  OBEYS(SO_SNDTIMEO, connect, peer, size);
}

}  // extern "C"
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
