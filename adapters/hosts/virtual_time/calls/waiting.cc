#include "adapters/hosts/virtual_time/calls/waiting.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include "adapters/hosts/virtual_time/errors.h"
#include "adapters/hosts/virtual_time/signals.h"

namespace causalcheck::virtual_time {
namespace {

// A wait lasts this much longer, as on a busy machine. With the 50 of an idle one, the monitor
// thread of Go would make a fifth of a server's calls.
constexpr Nanos kTimerSlack = 200 * kMicrosecond;

std::optional<Nanos> time_at(const Thread& thread, Word address, Nanos unit) {
  if (address == 0) return std::nullopt;
  const auto time = thread.get<timespec>(address);  // a timeval has the same layout
  if (time.tv_sec < 0 || time.tv_nsec < 0 || time.tv_nsec > INT64_MAX / kSecond ||
      (unit == 1 && time.tv_nsec >= kSecond))
    throw CallError{EINVAL};
  if (time.tv_sec >= kForEver / kSecond) return std::nullopt;
  return time.tv_sec * kSecond + time.tv_nsec * unit;
}

}  // namespace

// The kernel acts on this number only behind a call that has really run.
Next answer_interrupted(Thread& thread) {
  constexpr int kRestartIfHandlerAllows = 512;  // ERESTARTSYS
  if (!thread.has_left_call()) static_cast<void>(thread.run(SYS_getpid));
  return answer(thread, -kRestartIfHandlerAllows);
}

Next refuse_call(Simulation& simulation, Thread& thread, const std::string& name, Harm harm) {
  simulation.deviate(name + " is not simulated, and was refused", harm);
  return answer(thread, -ENOSYS);
}

Next run_unsimulated(Simulation& simulation, const std::string& name) {
  simulation.deviate(name + " is not simulated");
  return Next::kResume;
}

Next sleep_for(Simulation& simulation, Thread& thread, Nanos span) {
  thread.asleep_until = simulation.now() + span;
  thread.call->has_slept = true;
  return Next::kSleep;
}

Next back_off(Simulation& simulation, Thread& thread) {
  constexpr int kDoublingsMax = 10;
  return sleep_for(simulation, thread,
                   kMicrosecond << std::min(thread.idle_rounds++, kDoublingsMax));
}

std::optional<Nanos> timespec_at(const Thread& thread, Word address) {
  return time_at(thread, address, 1);
}

std::optional<Nanos> timeval_at(const Thread& thread, Word address) {
  return time_at(thread, address, kMicrosecond);
}

void wait_at_most(const Simulation& simulation, Thread& thread, std::optional<Nanos> time) {
  if (!time) return;
  const Nanos reading = simulation.read_clock(thread, ClockKind::kMonotonic);
  wait_until(thread, ClockKind::kMonotonic, reading + std::min(*time, kForEver));
}

void wait_until(Thread& thread, ClockKind clock, std::optional<Nanos> time) {
  if (time && !thread.call->deadline) thread.call->deadline = {clock, *time + kTimerSlack};
}

bool is_due(const Simulation& simulation, const Thread& thread) {
  const std::optional<Deadline>& deadline = thread.call->deadline;
  return deadline && thread.host().clock.time_of(*deadline) <= simulation.now();
}

Nanos time_left(const Simulation& simulation, const Thread& thread) {
  const std::optional<Deadline>& deadline = thread.call->deadline;
  if (!deadline) return kForEver;
  return std::max<Nanos>(
      0, deadline->reading - kTimerSlack - simulation.read_clock(thread, deadline->clock));
}

FileDescriptor duplicate(const FileDescriptor& file) {
  return FileDescriptor(checked(::fcntl(file.get(), F_DUPFD_CLOEXEC, 0), "copy a descriptor"));
}

bool is_ready(int file, short events, short wakes) {
  pollfd one{file, events, 0};
  while (::poll(&one, 1, 0) < 0 && errno == EINTR) {
  }
  return (one.revents & wakes) != 0;
}

bool has_option(int socket, int name, int wanted) {
  int value = 0;
  socklen_t size = sizeof value;
  return ::getsockopt(socket, SOL_SOCKET, name, &value, &size) == 0 && value == wanted;
}

std::optional<Nanos> timeout_of_socket(int file, short events) {
  timeval time{};
  socklen_t size = sizeof time;
  ::getsockopt(file, SOL_SOCKET, events == POLLIN ? SO_RCVTIMEO : SO_SNDTIMEO, &time, &size);
  const Nanos timeout =
      std::min(time.tv_sec, kForEver / kSecond) * kSecond + time.tv_usec * kMicrosecond;
  return timeout == 0 ? std::nullopt : std::optional(timeout);
}

bool has_signal_to_read(Thread& thread, int file) {
  const SignalSet wanted = thread.process->signals_of_files;
  return wanted != 0 && (wanted & pending_signals(thread)) != 0 &&
         link_text(own_path_of(file)) == kSignalfdName;
}

Next await_file(Simulation& simulation, Thread& thread, short events) {
  Call& call = *thread.call;
  if (S_ISSOCK(call.status.st_mode))
    wait_at_most(simulation, thread, timeout_of_socket(call.file.get(), events));
  const bool is_late = is_due(simulation, thread);
  if (!is_late && !is_interrupted(thread)) {
    if (call.deadline) call.reply_at_stop = -EINTR;
    if (call.bytes_done > 0) call.reply_at_stop = call.bytes_done;
    call.kept_file = duplicate(call.file);
    thread.awaited.push_back({std::move(call.file), events});
    return Next::kPark;
  }
  if (call.bytes_done > 0) return answer(thread, static_cast<std::int64_t>(call.bytes_done));
  if (is_late) return answer(thread, thread.number() == SYS_connect ? -EINPROGRESS : -EAGAIN);
  return call.deadline ? answer(thread, -EINTR) : answer_interrupted(thread);
}

void need_descriptor(Simulation& simulation, const Thread& thread) {
  if (!thread.call->has_lost_descriptor) return;
  simulation.deviate(
      "a call failed, since another thread had closed its descriptor while it waited");
  throw CallError{EBADF};
}

bool is_blocking(const Thread& thread) {
  return (::fcntl(thread.call->file.get(), F_GETFL) & O_NONBLOCK) == 0;
}

std::int64_t without_blocking(const Thread& thread, const std::function<std::int64_t()>& action) {
  const int file = thread.call->file.get();
  const int flags = ::fcntl(file, F_GETFL);
  ::fcntl(file, F_SETFL, flags | O_NONBLOCK);
  const std::int64_t result = action();
  ::fcntl(file, F_SETFL, flags);
  return result;
}

}  // namespace causalcheck::virtual_time
