#include "adapters/hosts/s3_endpoint/network_guard.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <future>
#include <latch>
#include <stop_token>
#include <vector>

namespace causalcheck::s3 {
namespace {

constexpr std::uint16_t kPortOfDns = 53;

std::vector<sock_filter> guard_filter() {
  std::vector<sock_filter> steps;
  const auto load = [&](std::size_t offset) {
    steps.push_back({BPF_LD | BPF_W | BPF_ABS, 0, 0, static_cast<std::uint32_t>(offset)});
  };
  const auto end = [&](std::uint32_t action) { steps.push_back({BPF_RET, 0, 0, action}); };
  const auto end_if = [&](std::uint32_t value, std::uint32_t action) {
    steps.push_back({BPF_JMP | BPF_JEQ, 0, 1, value});
    end(action);
  };
  // Programs for 32 bits have other numbers for their calls, and io_uring would pass the filter by.
  load(offsetof(seccomp_data, arch));
  steps.push_back({BPF_JMP | BPF_JSET, 1, 0, __AUDIT_ARCH_64BIT});
  end(SECCOMP_RET_ERRNO | ENOSYS);
  load(offsetof(seccomp_data, nr));
  end_if(SYS_io_uring_setup, SECCOMP_RET_ERRNO | ENOSYS);
  end_if(SYS_connect, SECCOMP_RET_USER_NOTIF);
  end_if(SYS_sendmsg, SECCOMP_RET_USER_NOTIF);
  end_if(SYS_sendmmsg, SECCOMP_RET_USER_NOTIF);
  steps.push_back({BPF_JMP | BPF_JEQ, 1, 0, SYS_sendto});
  end(SECCOMP_RET_ALLOW);
  // A plain send is a sendto whose address has the length 0.
  for (const std::size_t half : {0U, 4U}) {
    load(offsetof(seccomp_data, args[5]) + half);
    steps.push_back({BPF_JMP | BPF_JEQ, 1, 0, 0});
    end(SECCOMP_RET_USER_NOTIF);
  }
  end(SECCOMP_RET_ALLOW);
  return steps;
}

/// Gives the calling thread the filter. The result is not open if the machine refuses.
FileDescriptor install_guard_filter() {
  std::vector<sock_filter> steps = guard_filter();
  const sock_fprog filter{static_cast<unsigned short>(steps.size()), steps.data()};
  // The last flag does nothing here, but old kernels, whose listeners cannot let a call run, reject
  // it. Linux 5.7 has both.
  constexpr unsigned long kFlags = SECCOMP_FILTER_FLAG_NEW_LISTENER |
                                   SECCOMP_FILTER_FLAG_SPEC_ALLOW | SECCOMP_FILTER_FLAG_TSYNC_ESRCH;
  if (::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return {};
  return FileDescriptor(
      static_cast<int>(::syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, kFlags, &filter)));
}

/// The first `size` bytes of a Value at `place` in another process. None, with errno set, if they
/// cannot be read.
template <class Value>
std::optional<Value> value_in(pid_t process, std::uint64_t place, std::size_t size = SIZE_MAX) {
  Value value{};
  const iovec here{&value, std::min(size, sizeof value)};
  // NOLINTNEXTLINE(performance-no-int-to-ptr)
  const iovec there{reinterpret_cast<void*>(place), here.iov_len};
  const ssize_t got = ::process_vm_readv(process, &here, 1, &there, 1, 0);
  return got == static_cast<ssize_t>(here.iov_len) ? std::optional(value) : std::nullopt;
}

union SocketAddress {
  sockaddr_in6 six;
  sockaddr_in four;
};

/// The addresses that a call names. None if they cannot be read.
std::optional<std::vector<SocketAddress>> addresses_of(const seccomp_notif& call) {
  const auto process = static_cast<pid_t>(call.pid);
  const auto& arguments = call.data.args;
  std::vector<SocketAddress> addresses;
  const auto add = [&](std::uint64_t place, std::uint64_t size) {
    if (place == 0 || static_cast<socklen_t>(size) == 0) return true;
    const auto address = value_in<SocketAddress>(process, place, static_cast<socklen_t>(size));
    if (address) addresses.push_back(*address);
    return address.has_value();
  };
  bool is_read = true;
  if (call.data.nr == SYS_connect) {
    is_read = add(arguments[1], arguments[2]);
  } else if (call.data.nr == SYS_sendto) {
    is_read = add(arguments[4], arguments[5]);
  } else {
    const std::size_t count = call.data.nr == SYS_sendmsg ? 1 : static_cast<unsigned>(arguments[2]);
    for (std::size_t i = 0; is_read && i < std::min<std::size_t>(count, UIO_MAXIOV); ++i) {
      const auto message = value_in<msghdr>(process, arguments[1] + i * sizeof(mmsghdr));
      is_read =
          message && add(reinterpret_cast<std::uint64_t>(message->msg_name), message->msg_namelen);
    }
  }
  return is_read ? std::optional(addresses) : std::nullopt;
}

bool is_permitted(const SocketAddress& address, const seccomp_notif& call, std::uint16_t port) {
  const auto is_endpoint = [&](in_addr_t host) {
    return ntohl(host) == INADDR_LOOPBACK && ntohs(address.four.sin_port) == port;
  };
  switch (address.four.sin_family) {
    case AF_UNIX:
    case AF_NETLINK:
      return true;
    case AF_UNSPEC:  // that undoes a connect, but a datagram is sent as with AF_INET
      return call.data.nr == SYS_connect;
    case AF_INET:
      return is_endpoint(address.four.sin_addr.s_addr);
    case AF_INET6:
      return IN6_IS_ADDR_V4MAPPED(&address.six.sin6_addr) &&
             is_endpoint(address.six.sin6_addr.s6_addr32[3]);
    default:
      return false;
  }
}

/// None for the port 0, to which resolvers connect only to sort their results.
std::optional<std::string> refusal_of(const SocketAddress& address) {
  const int family = address.four.sin_family;
  std::array<char, INET6_ADDRSTRLEN> host{};
  const void* const bytes =
      family == AF_INET ? static_cast<const void*>(&address.four.sin_addr) : &address.six.sin6_addr;
  if (::inet_ntop(family, bytes, host.data(), host.size()) == nullptr)
    return fmt::format("a connection of the address family {} was refused", family);
  const std::uint16_t port = ntohs(address.four.sin_port);
  if (port == 0) return std::nullopt;
  return fmt::format("{} {} port {} was refused, since it is not the S3 endpoint",
                     port == kPortOfDns ? "the lookup of a host name at" : "a connection to",
                     host.data(), port);
}

}  // namespace

pid_t NetworkGuard::start(const std::function<pid_t()>& spawn) {
  std::packaged_task<pid_t()> job([&] {
    listener_ = install_guard_filter();
    return spawn();
  });
  std::future<pid_t> started = job.get_future();
  // The thread stays, because a process may ask for a signal at the end of its parent.
  parent_ = std::jthread([own = std::move(job)](const std::stop_token& stop) mutable {
    own();
    std::latch stopped(1);
    const std::stop_callback at_stop(stop, [&] { stopped.count_down(); });
    stopped.wait();
  });
  const pid_t process = started.get();
  // Nothing is at the address 0, but the error shows whether its memory may be read at all.
  is_in_force_ = listener_.is_open() &&
                 (value_in<char>(process, 0).has_value() || errno == EFAULT || errno == ESRCH);
  return process;
}

// Both requests fail if the caller has been killed or interrupted meanwhile.
void NetworkGuard::answer() {
  seccomp_notif call{};
  if (::ioctl(listener_.get(), SECCOMP_IOCTL_NOTIF_RECV, &call) != 0) return;
  seccomp_notif_resp response{call.id, 0, 0, SECCOMP_USER_NOTIF_FLAG_CONTINUE};
  std::optional<std::string> refusal;
  const auto addresses = is_in_force_ ? addresses_of(call) : std::vector<SocketAddress>();
  if (!addresses) {
    response = {call.id, 0, -EACCES, 0};
    refusal = "a connection was refused, since the memory of its process cannot be read";
  }
  for (const SocketAddress& address : addresses.value_or(std::vector<SocketAddress>())) {
    if (is_permitted(address, call, port_)) continue;
    response = {call.id, 0, -EACCES, 0};
    refusal = refusal_of(address);
  }
  if (::ioctl(listener_.get(), SECCOMP_IOCTL_NOTIF_SEND, &response) == 0 && refusal)
    refusal_ = std::move(refusal);
}

}  // namespace causalcheck::s3
