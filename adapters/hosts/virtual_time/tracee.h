#pragma once

#include <sys/ptrace.h>
#include <sys/types.h>
#include <sys/user.h>

#include <csignal>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

namespace causalcheck::virtual_time {

/// An argument of a system call, or an address in a traced process.
using Word = std::uint64_t;
/// Signal N is bit N - 1.
using SignalSet = std::uint64_t;
constexpr SignalSet only(int signal) { return SignalSet{1} << static_cast<unsigned>(signal - 1); }

/// A status of waitpid.
struct Stop {
  int status = 0;

  [[nodiscard]] bool is_death() const;
  /// Such as PTRACE_EVENT_SECCOMP, or 0.
  [[nodiscard]] int event() const { return is_death() ? 0 : status >> 16; }
  /// The one that is about to be delivered, or 0.
  [[nodiscard]] int signal() const;
  /// At the entry or the exit of a call, after PTRACE_SYSCALL.
  [[nodiscard]] bool is_at_call() const;
};

/// A traced thread, which is stopped unless `resume` was the last that happened to it. Functions
/// throw Unsupported if it is gone, and CallError for an address that it does not have.
class Tracee {
 public:
  /// Arguments by their positions.
  using Arguments = std::initializer_list<std::pair<int, Word>>;

  explicit Tracee(pid_t id) : id_(id) {}
  [[nodiscard]] pid_t id() const { return id_; }
  /// A thread that executes a program gets the id of its process.
  void set_id(pid_t id) { id_ = id; }
  /// "/proc/ID/" and `name`.
  [[nodiscard]] std::string proc_path(const std::string& name) const;

  /// By which we reach what the thread calls `path` in its descriptor `directory`, or in AT_FDCWD.
  /// An empty path stands for the descriptor.
  [[nodiscard]] std::string reach(int directory, const std::string& path) const;

  void resume(int signal = 0, __ptrace_request how = PTRACE_CONT) const;
  /// Waits for its next stop. Throws Unsupported if it blocks in the kernel.
  [[nodiscard]] Stop await() const;
  /// Counts one more tick of real time without a stop, and throws as `await` does.
  void note_tick(int& ticks_asleep) const;
  [[nodiscard]] Word event_message() const;

  [[nodiscard]] user_regs_struct& load_registers();
  void store_registers() const;
  [[nodiscard]] SignalSet blocked_signals() const;
  void block_signals(SignalSet signals) const;
  /// Of the signal that is about to be delivered.
  [[nodiscard]] siginfo_t signal_info() const;
  void set_signal_info(const siginfo_t& info) const;

  /// Returns how many of the bytes were there.
  [[nodiscard]] std::size_t read_some(Word address, void* into, std::size_t size) const;
  void read(Word address, void* into, std::size_t size) const;
  void write(Word address, const void* from, std::size_t size) const;
  [[nodiscard]] std::string text_at(Word address) const;
  template <class Value>
  [[nodiscard]] Value get(Word address) const {
    Value value{};
    read(address, &value, sizeof value);
    return value;
  }
  /// Does nothing for a null address.
  template <class Value>
  void put(Word address, const Value& value) const {
    if (address != 0) write(address, &value, sizeof value);
  }

  // The rest is for a thread that has stopped before a system call.

  void begin_call();
  [[nodiscard]] long number() const { return static_cast<long>(registers_.orig_rax); }
  [[nodiscard]] Word argument(int position) const;
  [[nodiscard]] int int_argument(int position) const {
    return static_cast<int>(argument(position));
  }
  [[nodiscard]] Word next_instruction() const { return registers_.rip; }
  /// Makes a call that cannot block, with the arguments of the trapped one but for `changed`, and
  /// returns its result. This may be repeated.
  [[nodiscard]] std::int64_t run(long number, Arguments changed = {});
  /// The same at any stop outside a call. `instruction` is the address of a `syscall`.
  [[nodiscard]] std::int64_t run_at(Word instruction, long number, Arguments changed);
  /// The trapped call returns `result` without running.
  void set_result(std::int64_t result);
  /// The trapped call is made anew when the thread goes on.
  void repeat_call();
  /// Whether `run` has used up the trapped call, and it has no result yet.
  [[nodiscard]] bool has_left_call() const { return has_left_call_; }

 private:
  void control(__ptrace_request request, Word address, const void* data) const;
  [[nodiscard]] std::int64_t run_until_exit(user_regs_struct registers, Arguments changed,
                                            int stops);

  pid_t id_;
  user_regs_struct registers_{};  // as the thread has to find them
  bool has_left_call_ = false;
};

/// What is in a file of /proc, or nothing.
[[nodiscard]] std::string proc_text(const std::string& path);

/// By which we reach the file of our own descriptor.
[[nodiscard]] std::string own_path_of(int file);

/// What /proc calls the file of a descriptor. Empty if there is none at `path`.
[[nodiscard]] std::string link_text(const std::string& path);
inline constexpr std::string_view kEpollName = "anon_inode:[eventpoll]";
inline constexpr std::string_view kSignalfdName = "anon_inode:[signalfd]";

/// The fields of a "stat" file of /proc, counted from 1 as in proc(5).
struct StatFields {
  static constexpr int kState = 3;
  static constexpr int kParent = 4;
  static constexpr int kUserTicks = 14;
  /// "0" if there is no such field.
  [[nodiscard]] static std::string at(const std::string& stat, int field);
};

}  // namespace causalcheck::virtual_time
