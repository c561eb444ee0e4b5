// Waiting for descriptors, files, and locks.
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/select.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/uio.h>

#include "tests/virtual_time/probes.h"

namespace probes {
namespace {

using Status = struct stat;
using Range = struct flock;
// Waits for input, with a timeout in milliseconds (-1 for none) and a signal mask.
using Waiter = std::function<long(int ms, const sigset_t* mask)>;

void ProbeWaiter(Pair pipe, bool takes_mask, const Waiter& wait) {
  Say("zero timeout", wait(0, nullptr));
  Waits("timeout", 3, [&] { return wait(3, nullptr); });
  for (const int ms : {-1, kLongMs}) {
    NeverRestarted("wait", [&] { return wait(ms, nullptr); });
    Released(
        "input", [&] { return wait(ms, nullptr); }, [&] { Put(pipe.out); });
    Say("still there", wait(0, nullptr));
    Get(pipe.in);
  }
  if (!takes_mask) return;
  const sigset_t empty = SetOf(0), alarms = SetOf(SIGALRM);
  Interrupted("masked", [&] { return wait(5, &alarms); });
  Handle(SIGUSR1);
  Mask(SIG_BLOCK, SIGUSR1);
  handled = 0;
  raise(SIGUSR1);
  Say("pending signal", wait(-1, &empty));
  Released(
      "later signal", [&] { return wait(-1, &empty); }, [] { kill(getpid(), SIGUSR1); });
  raise(SIGUSR1);
  Say("handled", handled);
}

int EpollOf(int fd, unsigned events) {
  const int epoll = epoll_create1(0);
  epoll_event event{events, {}};
  epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event);
  return epoll;
}

PROBE(poll) {
  const Pair pipe = Pipe();
  pollfd one{pipe.in, POLLIN, 0};
  ProbeWaiter(pipe, false, [&](int ms, const sigset_t*) { return poll(&one, 1, ms); });
  Waits("no descriptors", 3, [] { return poll(nullptr, 0, 3); });
  Say("negative descriptor", Poll(-1, POLLIN, 1));
  Say("closed descriptor", Poll(999, POLLIN));
  Released(
      "hang-up", [&] { return Poll(pipe.in, 0); }, [&] { close(pipe.out); });
}

PROBE(ppoll) {
  const Pair pipe = Pipe();
  pollfd one{pipe.in, POLLIN, 0};
  ProbeWaiter(pipe, true, [&](int ms, const sigset_t* mask) {
    const timespec time = Spec(ms * kMs);
    return ppoll(&one, 1, ms < 0 ? nullptr : &time, mask);
  });
  timespec time = Spec(kMs);
  Say("raw", syscall(SYS_ppoll, &one, 1L, &time, nullptr, 8L));
  Say("remaining", Ns(time));
  time = {0, -1};
  Say("bad timeout", ppoll(&one, 1, &time, nullptr));
}

PROBE(select) {
  const Pair pipe = Pipe();
  fd_set set{};
  timeval left{};
  const auto wait = [&](int ms, const sigset_t* = nullptr) {
    FD_SET(pipe.in, &set);
    left = {ms / 1000, ms % 1000 * 1000};
    return syscall(SYS_select, pipe.in + 1, &set, nullptr, nullptr, ms < 0 ? nullptr : &left);
  };
  ProbeWaiter(pipe, false, wait);
  Say("timeout", wait(1));
  Say("remaining", Ns(left));
  Fact("in the set", FD_ISSET(pipe.in, &set));
  Interrupted("select", [&] { return wait(kLongMs); });
  Fact("in the set", FD_ISSET(pipe.in, &set));
  Fact("some time remains", Ns(left) > 0 && Ns(left) <= kLongMs * kMs);
  Released(
      "input", [&] { return wait(kLongMs); }, [&] { Put(pipe.out); });
  Fact("in the set", FD_ISSET(pipe.in, &set));
  Fact("some time remains", Ns(left) > 0 && Ns(left) <= kLongMs * kMs);
  close(pipe.in);
  Say("closed descriptor", wait(1));
}

PROBE(pselect) {
  const Pair pipe = Pipe();
  ProbeWaiter(pipe, true, [&](int ms, const sigset_t* mask) {
    fd_set set{};
    FD_SET(pipe.in, &set);
    const timespec time = Spec(ms * kMs);
    return pselect(pipe.in + 1, &set, nullptr, nullptr, ms < 0 ? nullptr : &time, mask);
  });
}

PROBE(epoll_wait) {
  const Pair pipe = Pipe();
  const int epoll = EpollOf(pipe.in, EPOLLIN);
  epoll_event event{};
  const auto wait = [&](int ms, const sigset_t* = nullptr) {
    return epoll_wait(epoll, &event, 1, ms);
  };
  ProbeWaiter(pipe, false, wait);
  Say("no room", epoll_wait(epoll, &event, 0, 1));
  Say("not an epoll", epoll_wait(pipe.in, &event, 1, 1));
  const int counter = eventfd(1, 0);
  epoll_event once{EPOLLIN | EPOLLONESHOT, {}};
  Released(
      "added", [&] { return wait(-1); }, [&] { epoll_ctl(epoll, EPOLL_CTL_ADD, counter, &once); });
  Say("only once", wait(1));
  const int outer = EpollOf(epoll, EPOLLIN);
  Released(
      "nested", [&] { return epoll_wait(outer, &event, 1, -1); }, [&] { Put(pipe.out); });
}

PROBE(epoll_pwait) {
  const Pair pipe = Pipe();
  int epoll = EpollOf(pipe.in, EPOLLIN);
  const auto wait = [&](int ms, const sigset_t* mask = nullptr) {
    epoll_event event{};
    return epoll_pwait(epoll, &event, 1, ms, mask);
  };
  ProbeWaiter(pipe, true, wait);
  const int counter = eventfd(0, 0);
  epoll = EpollOf(counter, EPOLLIN | EPOLLET);
  for (int round = 0; round < 2; ++round) {
    Released(
        "edge", [&] { return wait(-1); }, [&] { eventfd_write(counter, 1); });
    Say("no new edge", wait(1));
  }
}

PROBE(epoll_pwait2) {
  constexpr long kNumber = 441;
  const Pair pipe = Pipe();
  const int epoll = EpollOf(pipe.in, EPOLLIN);
  ProbeWaiter(pipe, true, [&](int ms, const sigset_t* mask) {
    epoll_event event{};
    const timespec time = Spec(ms * kMs);
    return syscall(kNumber, epoll, &event, 1L, ms < 0 ? nullptr : &time, mask, 8L);
  });
}

PROBE(select_ignores_a_hang_up_for_writing) {
  const Pair pipe = Pipe();
  close(pipe.out);
  fd_set set{};
  FD_SET(pipe.in, &set);
  fd_set exceptional = set;
  timeval time{0, 5000};
  Waits("select", 5, [&] { return select(pipe.in + 1, nullptr, &set, &exceptional, &time); });
}

PROBE(reads_that_fail_at_once) {
  Say("the wrong end", Get(Pipe().out));
  Say("writing to the wrong end", Put(Pipe().in));
  Say("too short for an eventfd", Get(eventfd(0, 0), 4));
  Say("an epoll", Get(epoll_create1(0), 8));
  epoll_event event{};
  Say("no epoll", epoll_wait(Pipe().in, &event, 1, -1));
}

PROBE(files) {
  const std::string path = Scratch("file"), link = Scratch("link");
  Ok("missing", syscall(SYS_open, path.c_str(), O_RDONLY));
  Ok("open", syscall(SYS_open, path.c_str(), O_CREAT | O_WRONLY, 0600));
  Ok("exclusive", openat(AT_FDCWD, path.c_str(), O_CREAT | O_EXCL | O_WRONLY, 0600));
  const int fd = openat(open(Scratch("").c_str(), O_DIRECTORY), "file", O_RDWR);
  char text[16] = "abcd";
  const iovec parts[] = {{text, 1}, {text + 2, 2}};
  Say("pwrite", pwrite(fd, "0123456789", 10, 0));
  Say("pwritev", pwritev(fd, parts, 2, 1));
  Say("pwritev2", pwritev2(fd, parts, 2, 0, RWF_APPEND));
  Say("negative offset", pwrite(fd, "x", 1, -1));
  Say("pwrite to a pipe", pwrite(Pipe().out, "x", 1, 0));
  Say("ftruncate", ftruncate(fd, 12));
  Say("negative size", ftruncate(fd, -1));
  Say("fsync", fsync(fd));
  Say("fdatasync", fdatasync(fd));
  Say("fsync of a pipe", fsync(Pipe().out));
  Say("fsync of nothing", fsync(999));
  Say("read", read(fd, text, 15));
  Print("text", text);
  off_t offset = 2;
  Say("sendfile", sendfile(OpenScratch("copy"), fd, &offset, 99));
  Say("offset", offset);
  Say("symlink", symlink("file", link.c_str()));
  Status status{};
  const auto size = [&](long result) { return result < 0 ? -1 : status.st_size; };
  Say("stat", size(syscall(SYS_stat, link.c_str(), &status)));
  Say("lstat", size(syscall(SYS_lstat, link.c_str(), &status)));
  Say("fstat", size(syscall(SYS_fstat, fd, &status)));
  Say("newfstatat", size(fstatat(AT_FDCWD, link.c_str(), &status, AT_SYMLINK_NOFOLLOW)));
  Say("stat of nothing", size(syscall(SYS_stat, Scratch("missing").c_str(), &status)));
}

PROBE(flock) {
  const int first = OpenScratch("lock"), second = OpenScratch("lock");
  Say("lock", flock(first, LOCK_EX));
  Say("LOCK_NB", flock(second, LOCK_SH | LOCK_NB));
  Restarts(
      "flock", [&] { return flock(second, LOCK_EX); }, [&] { flock(first, LOCK_UN); });
  Released(
      "after close", [&] { return flock(first, LOCK_EX); }, [&] { close(second); });
}

PROBE(record_locks) {
  const int first = OpenScratch("lock"), second = OpenScratch("lock");
  const auto lock = [](int fd, int command, short type = F_WRLCK) {
    Range range{type, SEEK_SET, 0, 1, 0};
    return fcntl(fd, command, &range);
  };
  Say("F_OFD_SETLKW", lock(first, F_OFD_SETLKW));
  Say("F_OFD_SETLK", lock(second, F_OFD_SETLK));
  Restarts(
      "F_OFD_SETLKW", [&] { return lock(second, F_OFD_SETLKW); },
      [&] { lock(first, F_OFD_SETLK, F_UNLCK); });
  Released(
      "after close", [&] { return lock(first, F_OFD_SETLKW); }, [&] { close(second); });
  lock(first, F_OFD_SETLK, F_UNLCK);
  const Pair ready = Pipe();
  const pid_t child = Fork([&] {
    lock(first, F_SETLKW);
    Put(ready.out);
    Hang();
  });
  Get(ready.in);
  Say("F_SETLK", lock(first, F_SETLK));
  Restarts(
      "F_SETLKW", [&] { return lock(first, F_SETLKW); }, [&] { kill(child, SIGKILL); });
  Reap("owner", child);
}

PROBE(deadlock_of_record_locks) {
  const int file = OpenScratch("records");
  const auto take = [file](off_t record) {
    Range range{F_WRLCK, SEEK_SET, record, 1, 0};
    return fcntl(file, F_SETLKW, &range) == 0 ? 0 : errno;
  };
  const Pair ready = Pipe(), go = Pipe();
  const auto cross = [&](off_t own) {
    take(own);
    Put(ready.out);
    Get(go.in);
    _exit(take(1 - own));
  };
  for (const off_t own : {0, 1}) Fork([&] { cross(own); });
  Get(ready.in);
  Get(ready.in);
  Put(go.out, "xx");
  int errors = 0;
  for (int status = 0; wait(&status) > 0;) errors += WEXITSTATUS(status);
  Code("one of them", errors);
}

}  // namespace
}  // namespace probes
