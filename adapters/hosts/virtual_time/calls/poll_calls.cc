// poll, select and epoll. We poll copies of the descriptors. Once the real call would return at
// once, it runs, and the kernel fills in its result.
#include <poll.h>
#include <sys/epoll.h>
#include <sys/syscall.h>

#include <algorithm>
#include <array>

#include "adapters/hosts/virtual_time/calls/waiting.h"
#include "adapters/hosts/virtual_time/signals.h"

namespace causalcheck::virtual_time {
namespace {

constexpr Word kPolledFilesMax = 1U << 20U;  // the kernel refuses more

std::optional<Nanos> milliseconds_in(int timeout) {
  return timeout < 0 ? std::nullopt : std::optional(timeout * kMillisecond);
}

bool is_epoll_wait(const Thread& thread) {
  const long number = thread.number();
  return number == SYS_epoll_wait || number == SYS_epoll_pwait || number == kEpollPwait2Call;
}

bool has_signal_of_files(Thread& thread) {
  const SignalSet wanted = thread.process->signals_of_files;
  return wanted != 0 && (wanted & pending_signals(thread)) != 0;
}

/// Adds `file` to what the thread waits for. True if it is ready, or not open.
bool await_polled(Simulation& simulation, Thread& thread, int file, short events,
                  short wakes = ~0) {
  FileDescriptor copy = thread.process->copy_of(file);
  if (!copy.is_open() || is_ready(copy.get(), events, wakes) ||
      ((events & POLLIN) != 0 && has_signal_to_read(thread, copy.get())))
    return true;
  if (!is_epoll_wait(thread) && has_signal_of_files(thread) &&
      link_text(own_path_of(copy.get())) == kEpollName)
    simulation.deviate("polling an epoll is not simulated for the signalfds in it");
  thread.awaited.push_back({std::move(copy), events, wakes});
  return false;
}

/// For a call that has found nothing ready. `mask` is the address of the signals that it blocks,
/// or 0. None if its time is over.
std::optional<Next> await_readiness(Simulation& simulation, Thread& thread,
                                    std::optional<Nanos> timeout, Word mask) {
  constexpr int kFreeLooks = 4;  // a program may look a few times before it waits
  if (timeout == 0) {
    thread.unpark();
    if (thread.call->has_slept) return Next::kResume;
    if (thread.idle_rounds >= kFreeLooks) return back_off(simulation, thread);
    ++thread.idle_rounds;
    return Next::kResume;
  }
  thread.idle_rounds = 0;
  wait_at_most(simulation, thread, timeout);
  if (mask != 0 && !thread.call->mask) thread.call->mask = thread.get<SignalSet>(mask);
  if (is_interrupted(thread)) return Next::kResume;
  return is_due(simulation, thread) ? std::nullopt : std::optional(Next::kPark);
}

Next run_ready_call(Thread& thread) {
  thread.idle_rounds = 0;
  return Next::kResume;
}

/// The raw ppoll, select and pselect6 tell how much of their timeout at `place` is left.
void write_time_left(const Simulation& simulation, const Thread& thread, Word place, Nanos unit) {
  if (!thread.call->deadline) return;
  timespec left = to_timespec(time_left(simulation, thread));
  left.tv_nsec /= unit;
  thread.put(place, left);
}

Next on_epoll_wait(Simulation& simulation, Thread& thread) {
  if (thread.int_argument(2) <= 0) return Next::kResume;
  // It may watch a signalfd. Our poll would even take that off its list of ready files.
  if (has_signal_of_files(thread)) {
    if (const std::int64_t count = thread.run(SYS_epoll_wait, {{3, 0}}); count != 0)
      return answer(thread, count);
  }
  if (await_polled(simulation, thread, thread.int_argument(0), POLLIN))
    return run_ready_call(thread);
  if (epoll_event none{}; ::epoll_wait(thread.awaited.back().copy.get(), &none, 1, 0) < 0)
    return Next::kResume;  // it is no epoll
  const Word mask = thread.number() == SYS_epoll_wait ? 0 : thread.argument(4);
  const std::optional<Nanos> timeout = thread.number() == kEpollPwait2Call
                                           ? timespec_at(thread, thread.argument(3))
                                           : milliseconds_in(thread.int_argument(3));
  const std::optional<Next> next = await_readiness(simulation, thread, timeout, mask);
  if (next == Next::kPark) return unless_stopped(thread, *next);
  return next ? *next : answer(thread, 0);
}

Next on_poll(Simulation& simulation, Thread& thread) {
  const bool has_mask = thread.number() == SYS_ppoll;
  const std::optional<Nanos> timeout =
      has_mask ? timespec_at(thread, thread.argument(2)) : milliseconds_in(thread.int_argument(2));
  const auto count = static_cast<std::uint32_t>(thread.argument(1));
  if (count > kPolledFilesMax) return Next::kResume;
  std::vector<pollfd> files(count);
  thread.read(thread.argument(0), files.data(), count * sizeof(pollfd));
  const bool has_result = std::ranges::any_of(files, [&](const pollfd& file) {
    return file.fd >= 0 && await_polled(simulation, thread, file.fd, file.events);
  });
  const std::optional<Next> next =
      has_result ? run_ready_call(thread)
                 : await_readiness(simulation, thread, timeout, has_mask ? thread.argument(3) : 0);
  if (has_mask && next != Next::kPark) write_time_left(simulation, thread, thread.argument(2), 1);
  if (next) return *next;
  for (pollfd& file : files) file.revents = 0;
  thread.write(thread.argument(0), files.data(), count * sizeof(pollfd));
  return answer(thread, 0);
}

bool await_selected(Simulation& simulation, Thread& thread, std::size_t count) {
  constexpr std::size_t kBits = 8;
  struct Set {
    int position;
    short events;
    short wakes;
  };
  for (const auto& [position, events, wakes] :
       {Set{1, POLLIN, POLLIN | POLLHUP | POLLERR}, Set{2, POLLOUT, POLLOUT | POLLERR},
        Set{3, POLLPRI, POLLPRI}}) {
    std::vector<std::uint8_t> set((count + kBits - 1) / kBits);
    if (thread.argument(position) != 0)
      thread.read(thread.argument(position), set.data(), set.size());
    for (std::size_t file = 0; file < count; ++file) {
      if ((set[file / kBits] >> file % kBits & 1) != 0 &&
          await_polled(simulation, thread, static_cast<int>(file), events, wakes))
        return true;
    }
  }
  return false;
}

Next on_select(Simulation& simulation, Thread& thread) {
  const bool has_mask = thread.number() == SYS_pselect6;
  const Word time = thread.argument(4);
  const std::optional<Nanos> timeout =
      has_mask ? timespec_at(thread, time) : timeval_at(thread, time);
  const auto count = static_cast<std::uint32_t>(thread.argument(0));
  if (count > kPolledFilesMax) return Next::kResume;
  const Word mask = has_mask && thread.argument(5) != 0 ? thread.get<Word>(thread.argument(5)) : 0;
  const std::optional<Next> next = await_selected(simulation, thread, count)
                                       ? run_ready_call(thread)
                                       : await_readiness(simulation, thread, timeout, mask);
  if (next != Next::kPark) write_time_left(simulation, thread, time, has_mask ? 1 : kMicrosecond);
  if (next) return *next;
  constexpr std::size_t kBitsOfAWord = 64;
  const std::vector<Word> empty((count + kBitsOfAWord - 1) / kBitsOfAWord);
  for (const int position : {1, 2, 3}) {
    if (thread.argument(position) != 0)
      thread.write(thread.argument(position), empty.data(), empty.size() * sizeof(Word));
  }
  return answer(thread, 0);
}

}  // namespace

TrappedCalls poll_calls() {
  using enum TrappedCall::Cost;
  // An epoll without a timeout cannot block. Those are a sixth of a Go program's calls.
  constexpr TrappedCall::Condition kMayWait{.argument = 3, .is_equal = false};
  return {{SYS_epoll_pwait, on_epoll_wait, kIdle, kMayWait},
          {SYS_epoll_wait, on_epoll_wait, kIdle, kMayWait},
          {kEpollPwait2Call, on_epoll_wait, kIdle},
          {SYS_poll, on_poll, kIdle},
          {SYS_ppoll, on_poll, kIdle},
          {SYS_select, on_select, kIdle},
          {SYS_pselect6, on_select, kIdle}};
}

}  // namespace causalcheck::virtual_time
