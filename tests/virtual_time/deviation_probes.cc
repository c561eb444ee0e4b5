// Each takes a path that virtual time does not emulate. They never run on the real kernel.
#include <linux/fiemap.h>
#include <sched.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/msg.h>
#include <sys/sem.h>
#include <sys/sendfile.h>
#include <sys/signalfd.h>
#include <sys/timerfd.h>
#include <sys/timex.h>
#include <sys/uio.h>
#include <sys/un.h>

#include "adapters/hosts/virtual_time/requests.h"
#include "tests/virtual_time/sockets.h"

namespace probes {
namespace {

char room[4096];

long Receive(int flags) {
  const Pair pair = TcpPair();
  Put(pair.out);
  return recv(pair.in, room, 2, flags);
}

PROBE(unlike_unknown_call) { msgsnd(-1, room, 1, 0); }
PROBE(unlike_sigio) { fcntl(Tcp(), F_SETOWN, getpid()); }
PROBE(unlike_lease) { fcntl(OpenScratch("file"), F_SETLEASE, F_WRLCK); }
PROBE(unlike_urgent_data) { send(TcpPair().out, "x", 1, MSG_OOB); }
PROBE(unlike_discarding_read) { Receive(MSG_TRUNC); }
PROBE(unlike_peek_at_all) { Receive(MSG_PEEK | MSG_WAITALL); }
PROBE(unlike_fast_open) { send(Tcp(), "x", 1, MSG_FASTOPEN | MSG_NOSIGNAL); }
PROBE(unlike_low_water) { SetOption(Tcp(), SO_RCVLOWAT, 4); }
PROBE(unlike_deferred_accept) { SetOption(Listener(), TCP_DEFER_ACCEPT, 1, IPPROTO_TCP); }
PROBE(unlike_timestamps) { SetOption(UnixPair().in, SO_TIMESTAMP, 1); }
PROBE(unlike_path_mtu) { Option(TcpPair().in, IP_MTU, IPPROTO_IP); }
PROBE(unlike_mark) { ioctl(TcpPair().in, SIOCATMARK, room); }
PROBE(unlike_ancillary_data) { Pass(TcpPair().out, STDIN_FILENO); }
PROBE(unlike_raw_socket) { socket(AF_INET, SOCK_RAW, IPPROTO_ICMP); }
PROBE(unlike_several_messages) { sendmmsg(TcpPair().out, nullptr, 0, 0); }
PROBE(unlike_terminal) { open("/dev/ptmx", O_RDWR | O_NOCTTY); }
PROBE(unlike_semaphore_waiters) { semctl(semget(IPC_PRIVATE, 1, 0600), 0, GETNCNT); }
PROBE(unlike_newer_futex) { syscall(449, nullptr, 0L, 0L, nullptr, 0L); }
PROBE(unlike_namespace) { unshare(CLONE_NEWNET); }
PROBE(unlike_ipv6) { socket(AF_INET6, SOCK_STREAM, 0); }
PROBE(unlike_packet_socket) { socket(AF_PACKET, SOCK_DGRAM, 0); }
PROBE(unlike_aio) { syscall(SYS_io_setup, 1L, room); }
PROBE(unlike_io_uring) { syscall(SYS_io_uring_setup, 1L, room); }
PROBE(unlike_hidden_file) { open("/proc/net/tcp", O_RDONLY); }
PROBE(unlike_adjtimex) { adjtimex(reinterpret_cast<timex*>(room)); }
PROBE(unlike_collapse) { fallocate(OpenScratch("file"), FALLOC_FL_COLLAPSE_RANGE, 0, 4096); }
PROBE(unlike_extents) { ioctl(OpenScratch("file"), _IOWR('f', 11, fiemap), room); }
PROBE(unlike_random_file) { sendfile(Pipe().out, open("/dev/urandom", O_RDONLY), nullptr, 8); }

PROBE(unlike_random_source) {
  splice(open("/dev/urandom", O_RDONLY), nullptr, Pipe().out, nullptr, 8, 0);
}

PROBE(unlike_unaligned_write) { Put(OpenScratch("file", O_DIRECT), "abc"); }

PROBE(unlike_late_descriptor) {
  const Pair pair = UnixPair();
  iovec part{room, 2};
  msghdr message = MessageOf(&part, 1);
  Put(pair.out);
  Fork([&] {
    Nap(1000);
    Pass(pair.out, STDIN_FILENO);
  });
  Say("recvmsg", recvmsg(pair.in, &message, MSG_WAITALL));
}

PROBE(unlike_input_after_shutdown) {
  const Pair pair = TcpPair();
  shutdown(pair.in, SHUT_RD);
  Put(pair.out);
  Nap();
  Get(pair.in);
}

PROBE(unlike_disconnect) {
  const sockaddr nowhere{AF_UNSPEC, {}};
  Say("connect", connect(TcpPair().out, &nowhere, sizeof nowhere));
}

PROBE(unlike_shared_reconnect) {
  const int client = dup(Tcp()), closed = Tcp();
  Bind(closed);
  for (int round = 0; round < 2; ++round) Connect(client, closed);
}

PROBE(unlike_second_listen) {
  const int listener = dup(Listener());
  shutdown(listener, SHUT_RD);
  listen(listener, 1);
}

PROBE(unlike_closed_listener) {
  const int listener = Listener();
  sockaddr_in address = NameOf(listener);
  Released(
      "accept", [&] { return accept(listener, nullptr, nullptr); },
      [&] {
        Nap(1000);
        close(listener);
        Say("connect", connect(Tcp(), Generic(address), sizeof address));
      });
}

PROBE(unlike_datagram) {
  const int own = socket(AF_INET, SOCK_DGRAM, 0);
  Bind(own);
  Connect(own, own);
  Put(own);
}

PROBE(unlike_flag_of_a_stream) {
  const iovec part{room, 1};
  pwritev2(TcpPair().out, &part, 1, -1, RWF_NOWAIT);
}

PROBE(unlike_nested_signalfd) {
  const sigset_t set = SetOf(SIGUSR1);
  Mask(SIG_BLOCK, SIGUSR1);
  const int epoll = epoll_create1(0);
  epoll_event event{EPOLLIN, {}};
  epoll_ctl(epoll, EPOLL_CTL_ADD, signalfd(-1, &set, 0), &event);
  kill(getpid(), SIGUSR1);
  Poll(epoll, POLLIN, 1);
}

PROBE(unlike_blocked_fault) {
  Handle(SIGSEGV);
  Mask(SIG_BLOCK, SIGSEGV);
  raise(SIGSEGV);
}

// As the harness, and then as a node.
PROBE(virtual_jump_and_shared_name) {
  using namespace causalcheck::virtual_time;
  sockaddr_un name{AF_UNIX, "\0name"};
  Say("bind", bind(socket(AF_UNIX, SOCK_STREAM, 0), Generic(name), sizeof name));
  if (getenv(kHostVariable) != nullptr) return;
  const itimerspec late{{}, Spec(Now(CLOCK_REALTIME) + kLongMs * kMs)};
  timerfd_settime(timerfd_create(CLOCK_REALTIME, 0), TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET,
                  &late, nullptr);
  ask(Request::kJumpClock, kHarnessHost, kMs);
  Nap();
  setenv(kHostVariable, "1", 1);
  execl("/proc/self/exe", "probes", "virtual_jump_and_shared_name", nullptr);
}

PROBE(unlike_profiler) {
  const itimerval soon{{}, {1, 0}};
  setitimer(ITIMER_PROF, &soon, nullptr);
}

PROBE(unlike_sleep_by_processor_time) {
  const timespec brief = Spec(kMs);
  clock_nanosleep(CLOCK_PROCESS_CPUTIME_ID, 0, &brief, nullptr);
}

}  // namespace
}  // namespace probes
