// ioctl and fcntl, but for the requests of locks and of a watcher.
#include <fcntl.h>
#include <fmt/format.h>
#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>

#include "adapters/hosts/virtual_time/calls/waiting.h"

namespace causalcheck::virtual_time {
namespace {

// These are frequent, and the kernel's own.
constexpr std::initializer_list<std::uint32_t> kRequestsOfKernel{TCGETS,   TIOCGWINSZ, FIONBIO,
                                                                 FIONREAD, FIOCLEX,    FIONCLEX};
// O_ASYNC and F_SETSIG send no signal without F_SETOWN, which is not among them.
constexpr std::initializer_list<std::uint32_t> kCommandsOfKernel{
    F_DUPFD,       F_DUPFD_CLOEXEC, F_GETFD,     F_SETFD,     F_GETFL,
    F_SETFL,       F_GETLK,         F_SETLK,     F_OFD_GETLK, F_OFD_SETLK,
    F_GETPIPE_SZ,  F_SETPIPE_SZ,    F_GET_SEALS, F_ADD_SEALS, F_GET_RW_HINT,
    F_SET_RW_HINT, F_GETOWN,        F_GETLEASE,  F_GETSIG,    F_SETSIG};

// As FICLONE, whose header clashes with others. `cp` tries it, and ext4 lacks it too.
constexpr std::uint32_t kCloneFile = _IOW(0x94, 9, int);

Next on_ioctl(Simulation& simulation, Thread& thread) {
  const auto request = static_cast<std::uint32_t>(thread.argument(1));
  const std::string name = fmt::format("ioctl {:#x}", request);
  if (request == FIOSETOWN || request == SIOCSPGRP) return run_unsimulated(simulation, "SIGIO");
  const struct stat status = status_of(thread.process->copy_of(thread.int_argument(0)));
  const Socket* const socket = simulation.network.find(status);
  if (socket != nullptr && (request == SIOCOUTQ || request == SIOCOUTQNSD)) {
    const bool is_open = socket->state == Socket::State::kOpen;
    thread.put(thread.argument(2), static_cast<int>(is_open ? socket->in_flight : 0));
    return answer(thread, 0);
  }
  // Programs ask any descriptor whether it is a terminal.
  if (_IOC_TYPE(request) == _IOC_TYPE(TCGETS) || request == kCloneFile) return Next::kResume;
  if (S_ISSOCK(status.st_mode)) simulation.loopback.show_address_of(thread.host().number);
  const std::int64_t result = thread.run(SYS_ioctl);
  // The Unix socket behind one of TCP knows other requests, and so does a file in memory.
  const bool is_unknown = result == -ENOTTY || result == -EOPNOTSUPP || result == -EINVAL;
  if (socket != nullptr && (is_unknown || request == SIOCATMARK)) {
    simulation.deviate(name + " is not simulated for TCP");
  } else if (is_unknown && (S_ISREG(status.st_mode) || S_ISDIR(status.st_mode))) {
    simulation.deviate(name + " failed, and may work on a disk", Harm::kFailure);
  }
  return answer(thread, result);
}

Next on_fcntl(Simulation& simulation, Thread& thread) {
  const int command = thread.int_argument(1);
  return run_unsimulated(simulation, command == F_SETOWN || command == F_SETOWN_EX
                                         ? "SIGIO"
                                         : fmt::format("command {} of fcntl", command));
}

}  // namespace

TrappedCalls control_calls() {
  using enum TrappedCall::Cost;
  TrappedCalls calls;
  for (const std::uint32_t request : kRequestsOfKernel)
    calls.push_back({SYS_ioctl, nullptr, kFree, {{.argument = 1, .value = request}}});
  for (const std::uint32_t command : kCommandsOfKernel)
    calls.push_back({SYS_fcntl, nullptr, kFree, {{.argument = 1, .value = command}}});
  calls.insert(calls.end(), {{SYS_ioctl, on_ioctl, kFree}, {SYS_fcntl, on_fcntl, kFree}});
  return calls;
}

}  // namespace causalcheck::virtual_time
