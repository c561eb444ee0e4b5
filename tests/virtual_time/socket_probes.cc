// Streams: pipes, Unix sockets and TCP on loopback.
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <sys/un.h>

#include "tests/virtual_time/sockets.h"

namespace probes {
namespace {

void ProbeReads(Pair pair) {
  char text[5] = {};
  iovec parts[] = {{text, 1}, {text + 1, 3}};
  const auto put = [&] { Put(pair.out, "abc"); };
  Say("read of nothing", Get(pair.in, 0));
  Released(
      "read", [&] { return Get(pair.in, 9); }, put);
  Released(
      "readv", [&] { return readv(pair.in, parts, 2); }, put);
  Print("text", text);
  Released(
      "preadv2", [&] { return preadv2(pair.in, parts, 2, -1, 0); }, put);
  Restarts(
      "read", [&] { return Get(pair.in, 9); }, put);
  Say("O_NONBLOCK", fcntl(pair.in, F_GETFL) & O_NONBLOCK);
  SetBlocking(pair.in, false);
  Say("empty", Get(pair.in));
  SetBlocking(pair.in, true);
  Released(
      "end", [&] { return Get(pair.in); }, [&] { close(pair.out); });
  Say("events", Poll(pair.in, POLLIN | POLLRDHUP));
}

void ProbeWrites(Pair pair, bool is_socket) {
  std::string data(kLarge, 0), received;
  for (size_t i = 0; i < data.size(); ++i) data[i] = static_cast<char>(i % 251);
  iovec parts[] = {{data.data(), 100'001}, {data.data() + 100'001, data.size() - 100'001}};
  const msghdr message = MessageOf(parts, 2);
  const auto writes = [&](const std::string& label, const Call& call) {
    Released(label, call, [&] {
      received.assign(data.size(), 0);
      for (size_t done = 0; done < data.size();) {
        const long count = read(pair.in, &received[done], data.size() - done);
        if (count <= 0) break;
        done += static_cast<size_t>(count);
      }
    });
    Fact("intact", received == data);
  };
  writes("write", [&] { return Put(pair.out, data); });
  writes("writev", [&] { return writev(pair.out, parts, 2); });
  writes("pwritev2", [&] { return pwritev2(pair.out, parts, 2, -1, 0); });
  if (!is_socket) return;
  writes("sendto", [&] { return send(pair.out, data.data(), data.size(), 0); });
  writes("sendmsg", [&] { return sendmsg(pair.out, &message, 0); });
  const int file = open(Scratch("data").c_str(), O_RDWR | O_CREAT, 0600);
  Put(file, data);
  writes("sendfile", [&] {
    off_t offset = 0;
    while (offset < kLarge) {
      if (sendfile(pair.out, file, &offset, data.size()) > 0) continue;
      shutdown(pair.out, SHUT_WR);  // frees the reader
      return -1L;
    }
    return offset;
  });
}

void ProbeFull(Pair pair) {
  const std::string data(4 * kLarge, 'x');
  long sent = 0, received = 0;
  const auto is_partial = [&] {
    sent = Put(pair.out, data);
    return sent > 0 && sent < 4 * kLarge;
  };
  Interrupted("partial write", is_partial);
  SetBlocking(pair.out, false);
  for (long count; (count = Put(pair.out, data)) > 0;) sent += count;
  Code("full", errno);
  std::thread reader([&] {
    Nap();
    received = Drain(pair.in);
  });
  Say("room again", Poll(pair.out, POLLOUT));
  close(pair.out);
  reader.join();
  Fact("all arrived", received == sent);
}

void ProbeBroken(Pair pair) {
  Handle(SIGPIPE);
  close(pair.in);
  // TCP takes data until the reset has come.
  while (Put(pair.out) == 1) Nap(1);
  Code("write", errno);
  Say("signals", handled);
  Say("MSG_NOSIGNAL", send(pair.out, "x", 1, MSG_NOSIGNAL));
  Say("signals", handled);
  Reap("unhandled", Fork([&] {
         signal(SIGPIPE, SIG_DFL);
         Put(pair.out);
       }));
}

void ProbeReceives(Pair pair) {
  char text[7] = {};
  iovec parts[] = {{text, 2}, {text + 2, 4}};
  msghdr message = MessageOf(parts, 2);
  const auto take = [&](int flags) { return recv(pair.in, text, 6, flags); };
  const auto halves = [&] {
    Put(pair.out, "abc");
    Nap();
    Put(pair.out, "def");
  };
  Say("MSG_DONTWAIT", take(MSG_DONTWAIT));
  Released(
      "MSG_WAITALL", [&] { return take(MSG_WAITALL); }, halves);
  Print("text", text);
  text[0] = text[3] = '-';
  Released(
      "recvmsg", [&] { return recvmsg(pair.in, &message, MSG_WAITALL); }, halves);
  Print("text", text);
  Released(
      "MSG_PEEK", [&] { return take(MSG_PEEK); }, [&] { Put(pair.out, "ghi"); });
  int waiting = 0;
  ioctl(pair.in, FIONREAD, &waiting);
  Say("FIONREAD", waiting);
  Interrupted("partial MSG_WAITALL", [&] { return take(MSG_WAITALL); });
  // The kernel counts these timeouts in ticks of up to 10 ms.
  SetOption(pair.in, SO_RCVTIMEO, timeval{0, 15'000});
  Waits("SO_RCVTIMEO", 3, [&] { return take(0); });
  Waits("SO_RCVTIMEO of read", 3, [&] { return Get(pair.in); });
  SetOption(pair.in, SO_RCVTIMEO, timeval{1000, 0});
  NeverRestarted("with a timeout", [&] { return take(0); });
  Put(pair.out, "jk");
  Released(
      "MSG_WAITALL at the end", [&] { return take(MSG_WAITALL); }, [&] { close(pair.out); });
}

void ProbeHalfClose(Pair pair) {
  Put(pair.out, "abc");
  Released(
      "up to the end", [&] { return Drain(pair.in); }, [&] { shutdown(pair.out, SHUT_WR); });
  Say("events", Poll(pair.in, POLLIN | POLLOUT | POLLRDHUP));
  Say("send after shutdown", send(pair.out, "x", 1, MSG_NOSIGNAL));
  Say("other way", Put(pair.in, "de"));
  Say("arrives", Get(pair.out, 9));
  Say("bad how", shutdown(pair.out, 9));
  Released(
      "own shutdown", [&] { return Get(pair.out); }, [&] { shutdown(pair.out, SHUT_RD); });
}

void ProbeSendTimeout(Pair pair) {
  const std::string data(kLarge, 'x');
  SetOption(pair.out, SO_SNDTIMEO, timeval{0, 2000});
  while (Put(pair.out, data) > 0) continue;
  Code("SO_SNDTIMEO", errno);
}

PROBE(pipe_reads) { ProbeReads(Pipe()); }
PROBE(unix_reads) { ProbeReads(UnixPair()); }
PROBE(tcp_reads) { ProbeReads(TcpPair()); }
PROBE(pipe_writes) { ProbeWrites(Pipe(), false); }
PROBE(unix_writes) { ProbeWrites(UnixPair(), true); }
PROBE(tcp_writes) { ProbeWrites(TcpPair(), true); }
PROBE(pipe_full) { ProbeFull(Pipe()); }
PROBE(unix_full) { ProbeFull(UnixPair()); }
PROBE(tcp_full) { ProbeFull(TcpPair()); }
PROBE(pipe_broken) { ProbeBroken(Pipe()); }
PROBE(unix_broken) { ProbeBroken(UnixPair()); }
PROBE(tcp_broken) { ProbeBroken(TcpPair()); }
PROBE(unix_receives) { ProbeReceives(UnixPair()); }
PROBE(tcp_receives) { ProbeReceives(TcpPair()); }
PROBE(unix_half_close) { ProbeHalfClose(UnixPair()); }
PROBE(tcp_half_close) { ProbeHalfClose(TcpPair()); }
PROBE(unix_send_timeout) { ProbeSendTimeout(UnixPair()); }
PROBE(tcp_send_timeout) { ProbeSendTimeout(TcpPair()); }

PROBE(offset_in_stream) {
  char byte = 0;
  const iovec part{&byte, 1};
  for (const Pair pair : {Pipe(), UnixPair(), TcpPair()}) {
    Say("pwritev2", pwritev2(pair.out, &part, 1, 0, 0));
    Say("preadv2", preadv2(pair.in, &part, 1, 0, 0));
  }
}

PROBE(tcp_reset) {
  for (const bool lingers : {false, true}) {
    const Pair pair = TcpPair();
    if (lingers) {
      SetOption(pair.in, SO_LINGER, linger{1, 0});
    } else {
      Put(pair.out);
      Poll(pair.in, POLLIN);
    }
    const char* label = lingers ? "SO_LINGER 0" : "unread data";
    Released(
        label, [&] { return Get(pair.out); }, [&] { close(pair.in); });
    Say("read again", Get(pair.out));
    Say("send", send(pair.out, "x", 1, MSG_NOSIGNAL));
  }
}

PROBE(tcp_addresses) {
  const int listener = Tcp(), client = Tcp();
  sockaddr_in peer{};
  socklen_t size = sizeof peer;
  Say("port before bind", NameOf(listener).sin_port);
  Say("bind", Bind(listener));
  Say("bind again", Bind(listener));
  const in_port_t port = NameOf(listener).sin_port;
  Fact("has a port", port != 0);
  Say("taken by bind", Bind(Tcp(), port));
  Ok("accept before listen", accept(listener, nullptr, nullptr));
  Say("listen", listen(listener, 4));
  Say("listen again", listen(listener, 8));
  Say("taken by listen", Bind(Tcp(), port));
  Say("no peer", getpeername(client, Generic(peer), &size));
  Say("read before connect", Get(client));
  Say("send before connect", send(client, "x", 1, MSG_NOSIGNAL));
  Say("shutdown before connect", shutdown(Tcp(), SHUT_WR));
  Say("connect", Connect(client, listener));
  Say("connect again", Connect(client, listener));
  const int server = accept(listener, Generic(peer), &size);
  Say("size", size);
  Say("family", peer.sin_family);
  Print("peer", inet_ntoa(peer.sin_addr));
  Print("server", inet_ntoa(NameOf(server).sin_addr));
  Fact("client's port", peer.sin_port == NameOf(client).sin_port);
  Fact("server's peer", peer.sin_port == NameOf(server, getpeername).sin_port);
  Fact("client's peer", port == NameOf(client, getpeername).sin_port);
  Fact("server's port", port == NameOf(server).sin_port);
  peer = {};
  size = 2;
  Say("short buffer", getsockname(server, Generic(peer), &size));
  Fact("cut", size == sizeof peer && peer.sin_port == 0);
}

PROBE(tcp_options) {
  const int fd = TcpPair().out;
  for (const int name : {SO_TYPE, SO_DOMAIN, SO_PROTOCOL, SO_ERROR, SO_ACCEPTCONN}) {
    Say("option " + std::to_string(name), Option(fd, name));
  }
  Say("SO_ACCEPTCONN", Option(Listener(), SO_ACCEPTCONN));
  const auto round_trip = [&](const std::string& label, int level, int name, int value) {
    Say("set " + label, SetOption(fd, name, value, level));
    Say(label, Option(fd, name, level));
  };
  round_trip("SO_REUSEADDR", SOL_SOCKET, SO_REUSEADDR, 1);
  round_trip("SO_KEEPALIVE", SOL_SOCKET, SO_KEEPALIVE, 1);
  round_trip("TCP_NODELAY", IPPROTO_TCP, TCP_NODELAY, 1);
  round_trip("TCP_KEEPIDLE", IPPROTO_TCP, TCP_KEEPIDLE, 30);
  round_trip("unknown", SOL_SOCKET, 9999, 1);
}

PROBE(tcp_connect) {
  const int listener = Listener(), client = Tcp(SOCK_NONBLOCK), closed = Tcp();
  Say("non-blocking", Connect(client, listener));
  Say("events", Poll(client, POLLOUT));
  Code("SO_ERROR", Option(client, SO_ERROR));
  Say("second connect", Connect(client, listener));
  Say("third connect", Connect(client, listener));
  Bind(closed);
  Say("refused", Connect(Tcp(), closed));
  const int refused = Tcp(SOCK_NONBLOCK);
  Say("refused, non-blocking", Connect(refused, closed));
  Say("events", Poll(refused, POLLOUT));
  Code("SO_ERROR", Option(refused, SO_ERROR));
  Code("SO_ERROR again", Option(refused, SO_ERROR));
}

PROBE(tcp_accept) {
  const int listener = Listener();
  const auto knock = [&] { Connect(Tcp(), listener); };
  const auto take = [&] { return accept(listener, nullptr, nullptr) < 0 ? -1 : 0; };
  Released("accept", take, knock);
  Restarts("accept", take, knock);
  Released(
      "poll", [&] { return Poll(listener, POLLIN); }, knock);
  Ok("bad flags", accept4(listener, nullptr, nullptr, 1));
  const int fd = accept4(listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
  Say("SOCK_NONBLOCK", Get(fd));
  Say("SOCK_CLOEXEC", fcntl(fd, F_GETFD));
  SetBlocking(listener, false);
  Say("nobody", take());
  SetBlocking(listener, true);
  SetOption(listener, SO_RCVTIMEO, timeval{0, 15'000});
  Waits("timeout", 3, take);
  SetOption(listener, SO_RCVTIMEO, timeval{});
  Released("shut down", take, [&] { shutdown(listener, SHUT_RDWR); });
}

PROBE(tcp_edge_triggered) {
  const Pair pair = TcpPair();
  const int epoll = epoll_create1(0);
  epoll_event event{EPOLLIN | EPOLLRDHUP | EPOLLET, {}};
  epoll_ctl(epoll, EPOLL_CTL_ADD, pair.in, &event);
  const auto wait = [&] { return epoll_wait(epoll, &event, 1, -1) < 0 ? -1 : long{event.events}; };
  Released("data", wait, [&] { Put(pair.out); });
  Say("no new edge", epoll_wait(epoll, &event, 1, 2));
  Released("more data", wait, [&] { Put(pair.out); });
  Released("end", wait, [&] { close(pair.out); });
  Say("bytes", Drain(pair.in));
}

PROBE(unix_path) {
  sockaddr_un address{AF_UNIX, {}};
  Scratch("socket").copy(address.sun_path, sizeof address.sun_path - 1);
  const auto fresh = [](int flags = 0) { return socket(AF_UNIX, SOCK_STREAM | flags, 0); };
  const auto dial = [&](int flags = 0) {
    return connect(fresh(flags), Generic(address), sizeof address);
  };
  const int listener = fresh();
  const auto take = [&] { return accept(listener, nullptr, nullptr) < 0 ? -1 : 0; };
  Say("missing", dial());
  Say("bind", bind(listener, Generic(address), sizeof address));
  Say("taken", bind(fresh(), Generic(address), sizeof address));
  Say("not listening", dial());
  Say("listen", listen(listener, 0));
  Released("accept", take, dial);
  Say("connect", dial());
  Say("full backlog", dial(SOCK_NONBLOCK));
  Released("waits for the backlog", dial, take);
  close(listener);
  Say("closed", dial());
}

}  // namespace
}  // namespace probes
