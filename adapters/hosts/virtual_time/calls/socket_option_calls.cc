// setsockopt and getsockopt. A TCP socket of the kernel, which is never connected, checks each
// option and knows its default.
#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <algorithm>
#include <array>

#include "adapters/hosts/virtual_time/calls/socket_calls.h"
#include "adapters/hosts/virtual_time/calls/waiting.h"
#include "adapters/hosts/virtual_time/errors.h"

namespace causalcheck::virtual_time {
namespace {

using Option = std::pair<int, int>;  // its level and its name

constexpr socklen_t kOptionBytesMax = 256;
constexpr int kBufferBytes = 212'992;  // the default of Linux, and its usual limit
constexpr int kSegmentBytes = 1448;

// The Unix socket keeps these, since the kernel or `await_file` acts on them.
constexpr auto kOptionsOfKernel = std::to_array<Option>({{SOL_SOCKET, SO_RCVTIMEO},
                                                         {SOL_SOCKET, SO_SNDTIMEO},
                                                         {SOL_SOCKET, SO_TYPE},
                                                         {SOL_SOCKET, SO_ACCEPTCONN}});

// clang-format off
constexpr auto kKnownOptions = std::to_array<Option>({
    // The network acts on these.
    {SOL_SOCKET, SO_REUSEADDR}, {SOL_SOCKET, SO_REUSEPORT}, {SOL_SOCKET, SO_LINGER},
    {SOL_SOCKET, SO_KEEPALIVE}, {IPPROTO_TCP, TCP_KEEPIDLE}, {IPPROTO_TCP, TCP_KEEPINTVL},
    {IPPROTO_TCP, TCP_KEEPCNT}, {IPPROTO_TCP, TCP_USER_TIMEOUT},
    // These only tune how fast bytes go, or mark their packets.
    {SOL_SOCKET, SO_SNDBUF}, {SOL_SOCKET, SO_RCVBUF}, {SOL_SOCKET, SO_PRIORITY},
    {SOL_SOCKET, SO_BUSY_POLL}, {IPPROTO_TCP, TCP_NODELAY}, {IPPROTO_TCP, TCP_CORK},
    {IPPROTO_TCP, TCP_QUICKACK}, {IPPROTO_TCP, TCP_MAXSEG}, {IPPROTO_TCP, TCP_CONGESTION},
    {IPPROTO_TCP, TCP_WINDOW_CLAMP}, {IPPROTO_TCP, TCP_NOTSENT_LOWAT}, {IPPROTO_TCP, TCP_FASTOPEN},
    {IPPROTO_IP, IP_TOS}, {IPPROTO_IP, IP_TTL}, {IPPROTO_IP, IP_MTU_DISCOVER},
    {IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT},
    // These concern only datagrams and urgent data.
    {SOL_SOCKET, SO_BROADCAST}, {SOL_SOCKET, SO_OOBINLINE}});

// A connection would tell more of these than the socket that we ask.
constexpr auto kOptionsOfConnection = std::to_array<Option>({
    {SOL_SOCKET, SO_PEERNAME}, {SOL_SOCKET, SO_COOKIE}, {SOL_SOCKET, SO_MEMINFO},
    {SOL_SOCKET, SO_INCOMING_CPU}, {IPPROTO_TCP, TCP_CC_INFO}, {IPPROTO_TCP, TCP_SAVED_SYN},
    {IPPROTO_TCP, TCP_ZEROCOPY_RECEIVE}, {IPPROTO_IP, IP_MTU}});

// With these, a socket of the kernel would block or show real time.
constexpr auto kOptionsOfRealTime = std::to_array<Option>({
    {SOL_SOCKET, SO_RCVLOWAT}, {SOL_SOCKET, SO_TIMESTAMP}, {SOL_SOCKET, SO_TIMESTAMPNS},
    {SOL_SOCKET, SO_TIMESTAMPING}});
// clang-format on

template <std::size_t kCount>
bool is_among(const std::array<Option, kCount>& options, Option option) {
  return std::ranges::count(options, option) > 0;
}

std::string name_of_option(Option option) {
  return fmt::format("socket option {} of level {}", option.second, option.first);
}

FileDescriptor socket_of_kernel() {
  return FileDescriptor(checked(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), "make a socket"));
}

/// None, with errno set, if it cannot be read.
std::optional<std::string> value_of_option(const FileDescriptor& file, Option option) {
  std::string value(kOptionBytesMax, '\0');
  socklen_t size = kOptionBytesMax;
  if (::getsockopt(file.get(), option.first, option.second, value.data(), &size) != 0)
    return std::nullopt;
  return value.substr(0, size);
}

bool is_size_of_buffer(Option option) {
  return option.first == SOL_SOCKET && (option.second == SO_SNDBUF || option.second == SO_RCVBUF);
}

Next on_setsockopt(Simulation& simulation, Thread& thread) {
  Socket* const socket = simulation.network.find(thread.call->status);
  const Option option(thread.int_argument(1), thread.int_argument(2));
  if (socket == nullptr && is_among(kOptionsOfRealTime, option))
    return run_unsimulated(simulation, name_of_option(option));
  if (socket == nullptr || is_among(kOptionsOfKernel, option)) return Next::kResume;
  std::string given(std::min(static_cast<socklen_t>(thread.argument(4)), kOptionBytesMax), '\0');
  thread.read(thread.argument(3), given.data(), given.size());
  // The machine's limit would show otherwise.
  if (is_size_of_buffer(option) && given.size() >= sizeof(int))
    given = bytes_of(std::min<unsigned>(thread.get<unsigned>(thread.argument(3)), kBufferBytes));
  const FileDescriptor checker = socket_of_kernel();
  const std::optional<std::string> usual = value_of_option(checker, option);
  const int error = ::setsockopt(checker.get(), option.first, option.second, given.data(),
                                 static_cast<socklen_t>(given.size())) == 0
                        ? 0
                        : errno;
  const std::optional<std::string> value = value_of_option(checker, option);
  const bool has_no_effect = error == 0 ? value && value == usual : error == ENOPROTOOPT;
  if (!is_among(kKnownOptions, option) && !has_no_effect)
    simulation.deviate(name_of_option(option) + " is not simulated");
  if (error == 0) socket->options[option] = value.value_or(given);
  simulation.network.apply_options(*socket);
  return answer(thread, -error);
}

int tcp_state_of(const Socket& socket) {
  switch (socket.state) {
    case Socket::State::kListening:
      return TCP_LISTEN;
    case Socket::State::kConnecting:
      return TCP_SYN_SENT;
    case Socket::State::kOpen:
      if (socket.has_received_end) return socket.has_sent_end ? TCP_LAST_ACK : TCP_CLOSE_WAIT;
      return socket.has_sent_end ? TCP_FIN_WAIT2 : TCP_ESTABLISHED;
    default:
      return TCP_CLOSE;
  }
}

// Its statistics stay zero.
tcp_info info_of(const Socket& socket) {
  tcp_info info{};
  info.tcpi_state = static_cast<std::uint8_t>(tcp_state_of(socket));
  info.tcpi_snd_mss = info.tcpi_rcv_mss = info.tcpi_advmss = kSegmentBytes;
  return info;
}

std::string option_of(Simulation& simulation, const Thread& thread, Socket& socket, Option option) {
  if (option == Option(SOL_SOCKET, SO_ERROR))
    return bytes_of(Network::take_error(socket, thread.call->file.get()));
  if (const auto set = socket.options.find(option); set != socket.options.end()) return set->second;
  if (option == Option(IPPROTO_TCP, TCP_INFO)) return bytes_of(info_of(socket));
  if (option == Option(IPPROTO_TCP, TCP_MAXSEG)) return bytes_of(kSegmentBytes);
  if (is_size_of_buffer(option)) return bytes_of(kBufferBytes);
  if (is_among(kOptionsOfConnection, option))
    simulation.deviate(name_of_option(option) + " is not simulated");
  const FileDescriptor checker = socket_of_kernel();
  const std::optional<std::string> usual = value_of_option(checker, option);
  if (!usual) throw CallError{errno};
  return *usual;
}

Next on_getsockopt(Simulation& simulation, Thread& thread) {
  Socket* const socket = simulation.network.find(thread.call->status);
  const Option option(thread.int_argument(1), thread.int_argument(2));
  if (socket == nullptr || is_among(kOptionsOfKernel, option)) return Next::kResume;
  const std::string value = option_of(simulation, thread, *socket, option);
  give_bytes(
      thread, 3, value,
      std::min(thread.get<socklen_t>(thread.argument(4)), static_cast<socklen_t>(value.size())));
  return answer(thread, 0);
}

}  // namespace

TrappedCalls socket_option_calls() {
  using enum TrappedCall::Cost;
  return {{SYS_setsockopt, on_setsockopt, kOnFile}, {SYS_getsockopt, on_getsockopt, kOnFile}};
}

}  // namespace causalcheck::virtual_time
