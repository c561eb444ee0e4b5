// The ports, options and ends of TCP, and the rarer ways through a socket.
#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/un.h>

#include <cstring>

#include "adapters/hosts/virtual_time/requests.h"
#include "tests/virtual_time/sockets.h"

namespace probes {
namespace {

constexpr short kAllEvents = POLLIN | POLLOUT | POLLRDHUP;

int TcpWith(int option) {
  const int fd = Tcp();
  if (option != 0) SetOption(fd, option, 1);
  return fd;
}

int StateOf(int fd) {
  tcp_info info{};
  socklen_t size = sizeof info;
  getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size);
  return info.tcpi_state;
}

long Fill(int fd) {
  const std::string data(kLarge, 'x');
  while (send(fd, data.data(), data.size(), MSG_NOSIGNAL) > 0) continue;
  return -1;
}

// `release` runs once this thread is inside the system call `number`.
void ReleasedIn(const std::string& label, long number, const Call& call, const Action& release) {
  Released(label, call, [&, thread = gettid()] {
    AwaitCall(thread, number);
    release();
  });
}

PROBE(accepted_socket_inherits_options) {
  const int listener = Listener(), client = Tcp();
  SetOption(listener, SO_RCVTIMEO, timeval{0, 15'000});
  SetOption(listener, SO_LINGER, linger{7, 0});
  SetOption(listener, TCP_NODELAY, 5, IPPROTO_TCP);
  Connect(client, listener);
  Poll(listener, POLLIN);
  const int server = accept(listener, nullptr, nullptr);
  Say("TCP_NODELAY", Option(server, TCP_NODELAY, IPPROTO_TCP));
  Waits("read", 3, [&] { return Get(server); });
  close(server);
  Say("after its close", Get(client));
}

PROBE(options_are_checked) {
  const int fd = Tcp();
  Say("no time", SetOption(fd, TCP_KEEPIDLE, 0, IPPROTO_TCP));
  Say("too short", SetOption(fd, SO_KEEPALIVE, char{1}));
  Say("unknown", SetOption(fd, 999, 1, IPPROTO_TCP));
  Say("unknown to read", Option(fd, 999, IPPROTO_TCP));
  Say("the usual low water", SetOption(fd, SO_RCVLOWAT, 1));
  SetOption(fd, SO_RCVBUF, 30'000);
  Say("SO_RCVBUF", Option(fd, SO_RCVBUF));
  Fact("has a default", Option(fd, TCP_KEEPCNT, IPPROTO_TCP) > 0);
}

PROBE(closed_connection_keeps_its_port) {
  for (const int option : {0, SO_REUSEADDR}) {
    for (const bool server_is_first : {true, false}) {
      const int listener = TcpWith(option), client = Tcp();
      Bind(listener);
      listen(listener, 1);
      const in_port_t port = NameOf(listener).sin_port;
      Connect(client, listener);
      const int server = accept(listener, nullptr, nullptr);
      close(listener);
      Say("while it is open", Bind(Tcp(), port));
      close(server_is_first ? server : client);
      Get(server_is_first ? client : server);
      close(server_is_first ? client : server);
      if (server_is_first) {
        Nap();
        Say("without SO_REUSEADDR", Bind(Tcp(), port));
        Say("with it", Bind(TcpWith(SO_REUSEADDR), port));
      } else {
        while (Bind(Tcp(), port) != 0) Nap();
        Print("after the client's close", "free");
      }
    }
  }
}

PROBE(overlapping_addresses) {
  const int listener = Listener();
  sockaddr_in any{AF_INET, NameOf(listener).sin_port, {}, {}};
  Say("every address", bind(TcpWith(SO_REUSEADDR), Generic(any), sizeof any));
  Say("connect of a listener", Connect(listener, Listener()));
  Ok("accept of a connection", accept(TcpPair().in, nullptr, nullptr));
  const int first = TcpWith(SO_REUSEADDR), second = TcpWith(SO_REUSEADDR);
  Bind(first);
  Say("both bind", Bind(second, NameOf(first).sin_port));
  Say("one listens", listen(first, 1));
  Say("the other", listen(second, 1));
}

PROBE(shared_port) {
  const int first = TcpWith(SO_REUSEPORT), second = TcpWith(SO_REUSEPORT);
  Bind(first);
  Say("bind", Bind(second, NameOf(first).sin_port));
  for (const int listener : {first, second}) Say("listen", listen(listener, 100));
  Say("without the option", Bind(Tcp(), NameOf(first).sin_port));
  for (int i = 0; i < 64; ++i) Connect(Tcp(), first);
  for (const int listener : {first, second}) Say("has connections", Poll(listener, POLLIN));
  close(first);
  Say("after one has closed", Connect(Tcp(), second));
}

PROBE(connect_after_a_refusal) {
  for (const int flags : {0, int{SOCK_NONBLOCK | SOCK_CLOEXEC}}) {
    const int listener = Tcp(), client = Tcp(flags);
    Bind(listener);
    SetOption(client, SO_KEEPALIVE, 1);
    const auto dial = [&] {
      if (Connect(client, listener) == 0) return 0;
      return errno != EINPROGRESS || Poll(client, POLLOUT) < 0 ? -1 : Connect(client, listener);
    };
    Say("first", dial());
    Say("second", dial());
    listen(listener, 1);
    Say("third", dial());
    Put(client);
    Say("arrives", Get(accept(listener, nullptr, nullptr)));
    Say("SO_KEEPALIVE", Option(client, SO_KEEPALIVE));
    Say("F_GETFD", fcntl(client, F_GETFD));
    Say("O_NONBLOCK", fcntl(client, F_GETFL) & O_NONBLOCK);
  }
}

PROBE(events_at_the_end) {
  Pair pair = TcpPair();
  SetOption(pair.in, SO_LINGER, linger{1, 0});
  close(pair.in);
  Poll(pair.out, 0);
  Say("after a reset", Poll(pair.out, kAllEvents));
  Code("SO_ERROR", Option(pair.out, SO_ERROR));
  Say("after its report", Poll(pair.out, kAllEvents));
  pair = TcpPair();
  Say("state", StateOf(pair.in));
  close(pair.out);
  Poll(pair.in, POLLRDHUP);
  Say("state after the peer's close", StateOf(pair.in));
  Say("write", Put(pair.in));
  Poll(pair.in, 0);
  Say("after its refusal", Poll(pair.in, kAllEvents));
  Say("read", Get(pair.in));
  Code("SO_ERROR", Option(pair.in, SO_ERROR));
  pair = TcpPair();
  for (const int fd : {pair.in, pair.out}) shutdown(fd, SHUT_WR);
  Poll(pair.in, 0);
  Nap();
  Say("after both ends", Poll(pair.in, kAllEvents));
}

PROBE(shutdown_ends_waits) {
  const Pair pair = TcpPair();
  ReleasedIn(
      "write", SYS_sendto, [&] { return Fill(pair.out); }, [&] { shutdown(pair.out, SHUT_WR); });
  const int listener = Tcp(), client = Tcp();
  Bind(listener);
  listen(listener, 0);
  Connect(Tcp(), listener);
  Poll(listener, POLLIN);
  ReleasedIn(
      "connect", SYS_connect, [&] { return Connect(client, listener); },
      [&] { shutdown(client, SHUT_RDWR); });
  SetBlocking(listener, false);
  Say("SHUT_WR of a listener", shutdown(listener, SHUT_WR));
  Say("SHUT_RD of a listener", shutdown(listener, SHUT_RD));
  Say("events", Poll(listener, kAllEvents));
  Ok("accept", accept(listener, nullptr, nullptr));
  Say("connect", Connect(Tcp(), listener));
}

PROBE(read_keeps_its_file_when_the_descriptor_is_reused) {
  for (const Pair pair : {TcpPair(), UnixPair(), Pipe()}) {
    const Pair other = Pipe();
    Put(other.out, "other");
    ReleasedIn(
        "read", SYS_read, [&] { return Get(pair.in, 9); },
        [&] {
          dup2(other.in, pair.in);
          Put(pair.out, "own");
        });
  }
}

PROBE(unsent_bytes) {
  const Pair pair = TcpPair();
  Put(pair.out, "abc");
  Poll(pair.in, POLLIN);
  char byte = 0;
  Say("MSG_ERRQUEUE", recv(pair.in, &byte, 1, MSG_ERRQUEUE));
  Say("still there", Get(pair.in, 9));
  SetOption(pair.out, SO_SNDTIMEO, timeval{0, 100'000});
  Say("full", Fill(pair.out));
  int unsent = 0;
  ioctl(pair.out, SIOCOUTQ, &unsent);
  Fact("SIOCOUTQ", unsent > 5000);
  SetOption(pair.out, SO_SNDTIMEO, timeval{});
  SetOption(pair.out, TCP_USER_TIMEOUT, 100, IPPROTO_TCP);
  Say("TCP_USER_TIMEOUT", Fill(pair.out));
}

PROBE(splice) {
  for (const auto make : {TcpPair, UnixPair}) {
    const Pair from = make(), to = make(), pipe = Pipe();
    const auto move = [](int in, int out, unsigned flags = 0) {
      return splice(in, nullptr, out, nullptr, 99, flags);
    };
    Say("no pipe", move(from.in, to.out));
    Say("empty pipe", move(pipe.in, to.out, SPLICE_F_NONBLOCK));
    Released(
        "into the pipe", [&] { return move(from.in, pipe.out); }, [&] { Put(from.out, "abc"); });
    Say("out of it", move(pipe.in, to.out));
    char text[4] = {};
    Say("arrives", read(to.in, text, 3));
    Print("text", text);
    close(from.out);
    Say("at the end of the socket", move(from.in, pipe.out));
    close(pipe.out);
    Say("at the end of the pipe", move(pipe.in, to.out));
  }
}

PROBE(descriptor_passes_with_msg_waitall) {
  const Pair channel = UnixPair(), pipe = Pipe();
  char text[] = "abcd";
  iovec part{text, 4};
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(int))] = {};
  msghdr message = MessageOf(&part, 1);
  message.msg_control = control;
  message.msg_controllen = sizeof control;
  Released(
      "recvmsg", [&] { return recvmsg(channel.in, &message, MSG_WAITALL); },
      [&] { Pass(channel.out, pipe.out, "efgh"); });
  int passed = -1;
  std::memcpy(&passed, CMSG_DATA(reinterpret_cast<cmsghdr*>(control)), sizeof passed);
  Fact("has rights", message.msg_controllen == sizeof control && passed > STDERR_FILENO);
  Print("text", text);
}

PROBE(unix_socket_takes_many_small_writes) {
  const Pair pair = UnixPair();
  long sent = 0;
  for (int i = 0; i < 150; ++i) sent += Put(pair.out);
  Say("sent", sent);
}

PROBE(unix_path_through_a_descriptor) {
  sockaddr_un address{AF_UNIX, {}};
  const int folder = open(Scratch("").c_str(), O_PATH), listener = socket(AF_UNIX, SOCK_STREAM, 0);
  ("/proc/self/fd/" + std::to_string(folder) + "/socket").copy(address.sun_path, 99);
  Say("bind", bind(listener, Generic(address), sizeof address));
  listen(listener, 1);
  address = {AF_UNIX, "socket"};
  Say("fchdir", fchdir(folder));
  Say("connect", connect(socket(AF_UNIX, SOCK_STREAM, 0), Generic(address), sizeof address));
}

PROBE(virtual_polling_for_five_seconds) {
  const Pair pair = TcpPair();
  SetBlocking(pair.in, false);
  Fork([&] {
    Nap(5000);
    Put(pair.out);
  });
  long count = 0;
  while ((count = Get(pair.in)) < 0) continue;
  Say("read", count);
}

// The next three are a harness and its two nodes, of which the second tells what it finds.
constexpr in_port_t kPortOfNode = 0x1111;

sockaddr_in AddressOfFirstNode() {
  return {AF_INET, kPortOfNode, {htonl(causalcheck::virtual_time::address_of_host(1))}, {}};
}

PROBE(virtual_first_node) {
  const int listener = Tcp();
  sockaddr_in address = AddressOfFirstNode();
  const int result = bind(listener, Generic(address), sizeof address);
  if (getenv("IS_RESTARTED") != nullptr) return Say("its port", result);
  listen(listener, 9);
  for (;;) Put(accept(listener, nullptr, nullptr));
}

PROBE(virtual_second_node) {
  sockaddr_in address = AddressOfFirstNode();
  const int idle = TcpWith(SO_KEEPALIVE), busy = Tcp(), patient = TcpWith(SO_KEEPALIVE);
  for (const int name : {TCP_KEEPIDLE, TCP_KEEPINTVL, TCP_KEEPCNT})
    SetOption(idle, name, 1, IPPROTO_TCP);
  SetOption(busy, TCP_USER_TIMEOUT, 1000, IPPROTO_TCP);
  for (const int fd : {idle, busy, patient}) {
    if (connect(fd, Generic(address), sizeof address) == 0) Get(fd);
  }
  Waits("keepalive", 2000, [&] { return Get(idle); });
  Waits("user timeout", 1000, [&] { return Put(busy) < 0 ? 0 : Get(busy); });
  Say("a short cut", Put(patient));
  Say("while its power is off", Poll(patient, POLLIN, 10'000));
  Say("afterwards", Get(patient));
}

PROBE(virtual_silent_peers) {
  using namespace causalcheck::virtual_time;
  const auto start = [](const char* host, const char* probe) {
    setenv(kHostVariable, host, 1);
    const pid_t node = Fork([probe] { execl("/proc/self/exe", "probes", probe, nullptr); });
    Nap(500);
    return node;
  };
  const pid_t first = start("1", "virtual_first_node"), second = start("2", "virtual_second_node");
  ask(Request::kCutLink, 2, 1);
  Nap(5000);
  ask(Request::kHealLink, 2, 1);
  Nap(1000);
  ask(Request::kPowerOff, 1);
  kill(first, SIGKILL);
  Nap(10'000);
  ask(Request::kPowerOn, 1);
  waitpid(second, nullptr, 0);
  setenv("IS_RESTARTED", "yes", 1);
  waitpid(start("1", "virtual_first_node"), nullptr, 0);
}

}  // namespace
}  // namespace probes
