#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/support/result.h"

namespace causalcheck {

/// What /bin/sh is to run for `command`. A shell waits beside what it starts and keeps its output
/// open, so that nobody would notice when the program closes it: a single program takes its place.
[[nodiscard]] std::string in_place_of_shell(const std::string& command);

/// A program that runs beside this one and is talked to in lines: what is written to it is its
/// standard input, what it prints is read line by line, and what it says on standard error is kept.
///
/// It runs in a process group of its own, which ends with this object whatever it does, and with
/// this process however that ends. Only one thread reads at a time, and only one writes. Nothing
/// waits beyond its deadline.
class Child {
 public:
  using Clock = std::chrono::steady_clock;
  /// A longer line does not fit, so that a child that prints without end takes no memory.
  static constexpr std::size_t kLineBytesMax = 64U << 20U;
  /// The complaint about a line that `read_line` returns with more bytes than that.
  static constexpr const char* kLineTooLong = "it is longer than 64 MiB, the limit for a response";

  /// Runs `command` by /bin/sh, with the secrets in the place of their placeholders.
  /// Errors: kUnavailable, with the system's reason; kRejected when a secret is missing.
  /// `variables` are added to its environment.
  [[nodiscard]] static Result<std::unique_ptr<Child>> start(
      const std::string& command, const std::map<std::string, std::string>& variables = {});
  ~Child();
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;

  /// What became of a wait.
  enum class Got { kLine, kTooLate, kEnd };

  /// Writes `bytes`. False when the child takes no more: it ended, or did not read by `deadline`.
  [[nodiscard]] bool write(std::string_view bytes, Clock::time_point deadline);
  /// Reads the next line into `line`, without its end; kTooLate when none came by `deadline`, kEnd
  /// when none will come. An unfinished last line is a line.
  [[nodiscard]] Got read_line(std::string& line, Clock::time_point deadline);

  /// What it has printed of its next line. For who reads.
  [[nodiscard]] std::string_view unfinished() const { return buffer_; }

  /// The end of what it printed on standard error: a few lines, for people.
  [[nodiscard]] std::string last_words() const;
  /// Closes its input, gives it until `deadline` to end, and ends what is left of its group.
  /// "ended with exit code 1", "was ended by signal 9", or that it did not end by itself.
  std::string end(Clock::time_point deadline);
  /// SIGKILL to its group, before it can hear of anything: it must not get to clean up.
  void kill();
  /// The same, and to its descendants in other groups. The destructor does that.
  void crash();
  /// Stops its processes, or lets them go on.
  void pause(bool is_paused);
  /// For poll(2): it is readable if `read_line` can get more than it has buffered.
  [[nodiscard]] int output() const { return output_; }
  /// After `end`, if it ended by itself: the signal, or else 0, and the exit code.
  [[nodiscard]] int signal() const { return signal_; }
  [[nodiscard]] std::optional<int> exit_code() const { return exit_code_; }
  /// After `end`: whether a user, a limit or a full disk ended it, and not its own code.
  [[nodiscard]] bool has_ended_from_outside() const;
  /// Whether no more lines will come. The last one that was read may be cut off.
  [[nodiscard]] bool has_closed_output() const { return ended_; }
  /// Whether it has nothing left to be read, and every thread of it waits for another one or for
  /// input, without a time limit. False where that cannot be seen.
  [[nodiscard]] bool is_stuck() const;
  /// How much it may say on standard error before what came first is forgotten: call now and then.
  void trim_words();
  /// Trims, and lets `log` begin here.
  void begin_log();
  /// Its standard error since `begin_log` or its start, without secrets. The last MiB at most.
  [[nodiscard]] std::string log() const;
  /// The file that has its standard error, with secrets. This object owns it.
  [[nodiscard]] int errors_file() const { return words_; }
  [[nodiscard]] pid_t id() const;

 private:
  class Process;
  Child();
  /// The last `bytes` at most of its standard error from offset `from` on, without secrets.
  [[nodiscard]] std::string words_from(std::int64_t from, std::int64_t bytes) const;

  std::unique_ptr<Process> process_;
  int input_ = -1;   // a pipe, so that the child can open /dev/stdin
  int output_ = -1;  // a pipe
  int words_ = -1;   // a file without a name
  int life_ = -1;    // a pipe, which ends with this process
  std::string buffer_{};
  std::string chunk_{};  // what is read into
  std::size_t scanned_ = 0;
  bool ended_ = false;
  std::string how_{};           // once it was ended
  std::int64_t log_begin_ = 0;  // in `words_`
  int signal_ = 0;
  std::optional<int> exit_code_{};
};

}  // namespace causalcheck
