#pragma once

#include <cerrno>
#include <functional>
#include <optional>
#include <string>

#include "adapters/hosts/virtual_time/calls/call_table.h"

// The ways in which an attempt ends, and the times that calls wait for.
namespace causalcheck::virtual_time {

/// The call returns `result`, where an error number is negative.
inline Next answer(Thread& thread, std::int64_t result) {
  thread.set_result(result);
  return Next::kResume;
}

/// The call fails with EINTR, or starts again after a handler with SA_RESTART.
Next answer_interrupted(Thread& thread);

/// The call fails with ENOSYS, which Linux would not do. `name` is for the user.
Next refuse_call(Simulation& simulation, Thread& thread, const std::string& name,
                 Harm harm = Harm::kWrongResult);

/// The call runs as it is, although what the user knows as `name` may not act as on Linux.
Next run_unsimulated(Simulation& simulation, const std::string& name);

/// Returns `wait`, which SIGSTOP is to end with EINTR, although no handler runs.
inline Next unless_stopped(Thread& thread, Next wait) {
  thread.call->reply_at_stop = -EINTR;
  return wait;
}

/// Nothing ends it earlier, and then Call::has_slept is set.
Next sleep_for(Simulation& simulation, Thread& thread, Nanos span);

/// For a call that has found nothing to do: a sleep that doubles with each such call in a row. A
/// loop of them would otherwise take a million stops for each second.
Next back_off(Simulation& simulation, Thread& thread);

/// A timespec or a timeval of the thread. None for a null address, or a time that never comes.
/// Throws CallError.
[[nodiscard]] std::optional<Nanos> timespec_at(const Thread& thread, Word address);
[[nodiscard]] std::optional<Nanos> timeval_at(const Thread& thread, Word address);

/// Gives the call its deadline, unless it has one or `time` is none.
void wait_at_most(const Simulation& simulation, Thread& thread, std::optional<Nanos> time);
void wait_until(Thread& thread, ClockKind clock, std::optional<Nanos> time);

[[nodiscard]] bool is_due(const Simulation& simulation, const Thread& thread);
[[nodiscard]] Nanos time_left(const Simulation& simulation, const Thread& thread);

[[nodiscard]] FileDescriptor duplicate(const FileDescriptor& file);

/// Whether poll would report any of `wakes` of our descriptor `file`.
[[nodiscard]] bool is_ready(int file, short events, short wakes = ~0);

/// `name` is of the level SOL_SOCKET.
[[nodiscard]] bool has_option(int socket, int name, int wanted);
/// Its SO_RCVTIMEO for POLLIN, or else its SO_SNDTIMEO.
[[nodiscard]] std::optional<Nanos> timeout_of_socket(int file, short events);

/// Whether `file` is a signalfd that the thread could read. Polling our copy would show our own
/// signals.
[[nodiscard]] bool has_signal_to_read(Thread& thread, int file);

/// For a blocking call that cannot go on until Call::file has `events`. It ends as Linux ends it,
/// for a signal, a stop, or at the timeout of a socket.
Next await_file(Simulation& simulation, Thread& thread, short events);

/// Fails the call with EBADF, as a deviation, if it has lost its descriptor while it waited.
void need_descriptor(Simulation& simulation, const Thread& thread);

/// Whether Call::file lacks O_NONBLOCK.
[[nodiscard]] bool is_blocking(const Thread& thread);

/// Returns `action()`, during which Call::file has that flag. No other thread can see that.
std::int64_t without_blocking(const Thread& thread, const std::function<std::int64_t()>& action);

}  // namespace causalcheck::virtual_time
