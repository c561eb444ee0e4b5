#include "adapters/hosts/exec/child.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <utility>

#include "adapters/hosts/exec/debug_terminal.h"
#include "adapters/support/servers/child_process.h"
#include "adapters/support/servers/outside_end.h"
#include "adapters/support/servers/process_tree.h"
#include "adapters/support/servers/programs.h"
#include "harness/run/schedule/loop/event_loop.h"
#include "harness/store/simulated.h"
#include "harness/support/secret_pieces.h"
#include "harness/support/secrets.h"
#include "harness/support/text/shell_word.h"

namespace causalcheck {
namespace {

constexpr std::size_t kReadBytes = 64U << 10U;
constexpr off_t kWordsBytesMax = 1 << 20;
constexpr off_t kLastWordsBytes = 2000;
// What the child need not have read before we can go on; as much as everybody may ask for.
constexpr int kPipeBytes = 1 << 20;

void close_all(std::initializer_list<int> descriptors) {
  for (const int descriptor : descriptors) {
    if (descriptor >= 0) ::close(descriptor);
  }
}

// Waits for the end of its standard input, which is ours, and then ends its process group. The
// kernel's parent-death signal would not do: it fires when the thread ends that started the child,
// and never reaches grandchildren.
constexpr const char* kGuard = "trap '' HUP INT TERM; read line; kill -9 0";

/// write(2), for which a pipe that nobody reads is an error, and no signal that ends the process.
ssize_t write_without_signal(int descriptor, std::string_view bytes) {
  sigset_t sigpipe{};
  sigset_t before{};
  ::sigemptyset(&sigpipe);
  ::sigaddset(&sigpipe, SIGPIPE);
  ::pthread_sigmask(SIG_BLOCK, &sigpipe, &before);
  const ssize_t sent = ::write(descriptor, bytes.data(), bytes.size());
  const int error = errno;
  // One that came meanwhile is ours, unless others were held back already.
  if (::sigismember(&before, SIGPIPE) != 1) {
    const timespec at_once{};
    while (std::cmp_less(sent, bytes.size()) && ::sigtimedwait(&sigpipe, nullptr, &at_once) < 0 &&
           errno == EINTR) {
    }
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  }
  errno = error;
  return sent;
}

/// Where the program's name begins: behind the variables that are set for it (DIRECT=1 node a.js).
std::size_t program_of(const std::string& command) {
  std::size_t begin = command.find_first_not_of(' ');
  while (true) {
    std::size_t at = begin;
    const auto is_word = [&](char c) {
      return c == '_' || std::isalpha(static_cast<unsigned char>(c)) != 0 ||
             (at > begin && std::isdigit(static_cast<unsigned char>(c)) != 0);
    };
    while (at < command.size() && is_word(command[at])) ++at;
    if (at == begin || at == command.size() || command[at] != '=') return begin;
    char quote = '\0';
    for (; at < command.size() && (quote != '\0' || command[at] != ' '); ++at) {
      const char c = command[at];
      if (c == '\\' && quote != '\'') {
        ++at;
      } else if (c == quote) {
        quote = '\0';
      } else if (quote == '\0' && (c == '\'' || c == '"')) {
        quote = c;
      }
    }
    const std::size_t next = command.find_first_not_of(' ', std::min(at, command.size()));
    if (next == std::string::npos) return begin;  // nothing but variables
    begin = next;
  }
}

// Looks once even if `deadline` has passed.
bool is_ready(int descriptor, short events, Child::Clock::time_point deadline) {
  pollfd one{descriptor, events, 0};
  return wait_for_descriptor(descriptor, events, deadline) || ::poll(&one, 1, 0) > 0;
}

}  // namespace

std::string in_place_of_shell(const std::string& command) {
  const std::size_t begin = program_of(command);
  const std::string program = command.substr(begin, command.find(' ', begin) - begin);
  // Of several commands the first one would be the last, and what only the shell knows, such as
  // `read`, is no program.
  const bool alone = command.find_first_of("\n;&|(){}`") == std::string::npos;
  const bool plain = program.find_first_of("=$'\"\\*?[~#!<>") == std::string::npos;
  if (!alone || !plain) return command;
  const bool found =
      program.contains('/') || (program != "." && find_program(program, "").has_value());
  return found ? command.substr(0, begin) + "exec " + command.substr(begin) : command;
}

class Child::Process {
 public:
  Process() = default;
  ~Process() { kill(); }
  Process(const Process&) = delete;
  Process& operator=(const Process&) = delete;

  /// `life` ends when this process does.
  [[nodiscard]] Result<void> start(const std::string& script, SpawnOptions streams, int life) {
    auto started = ChildProcess::start({"/bin/sh", "-c", kGuard, "causalcheck-guard"},
                                       {.input = life, .group = 0, .closes_others = true});
    if (started.has_error()) return started.error();
    guard_ = *std::move(started);
    streams.group = guard_->id();
    streams.closes_others = true;
    if (adapter_is_debugged) {
      terminal_ = std::make_unique<DebugTerminal>();
      terminal_->lend_to(guard_->id());
      streams.errors = terminal_->output();
    }
    started = ChildProcess::start({"/bin/sh", "-c", script}, streams);
    if (started.has_error()) return started.error();
    program_ = *std::move(started);
    return {};
  }

  // Ends the whole group, also what the child left behind.
  void kill() {
    if (guard_ == nullptr) return;
    ::kill(-guard_->id(), SIGKILL);                  // Boost.Process has no process groups
    if (program_ != nullptr) program_->terminate();  // it may have left the group
    std::exchange(guard_, nullptr)->wait();
    terminal_.reset();
  }
  void crash() {
    if (is_unreaped() && process_tree::members(program_->id()).size() > 1) {
      ::kill(-guard_->id(), SIGSTOP);  // also those that have lost their parents
      process_tree::kill(program_->id());
    }
    kill();
  }
  // The guard has to stay awake.
  void pause(bool is_paused) const {
    if (guard_ == nullptr) return;
    if (is_unreaped()) {
      for (const pid_t pid : process_tree::members(program_->id()))
        ::kill(pid, is_paused ? SIGSTOP : SIGCONT);
    }
    ::kill(-guard_->id(), is_paused ? SIGSTOP : SIGCONT);
    ::kill(guard_->id(), SIGCONT);
  }
  [[nodiscard]] ChildProcess& program() const { return *program_; }

 private:
  /// Whether the program's number is still its own.
  [[nodiscard]] bool is_unreaped() const {
    return program_ != nullptr && !program_->exit_code() && program_->signal() == 0;
  }

  // Leads the group, so that its number is nobody else's for as long as it may be killed.
  std::unique_ptr<ChildProcess> guard_{};
  std::unique_ptr<ChildProcess> program_{};
  std::unique_ptr<DebugTerminal> terminal_{};
};

Child::Child() = default;

pid_t Child::id() const { return process_->program().id(); }

Child::~Child() {
  crash();
  close_all({input_, output_, words_, life_});
}

Result<std::unique_ptr<Child>> Child::start(const std::string& command,
                                            const std::map<std::string, std::string>& variables) {
  const Result<std::string> whole = reveal_secrets(command);
  if (whole.has_error()) return whole.error();
  std::string script;
  for (const auto& [name, value] : variables) {
    script += fmt::format("export {}={}; ", name, shell_word(value));
  }
  if (adapter_is_debugged) {
    script += "export CAUSALCHECK_DEBUG_INPUT=" + DebugTerminal::input_path() + "; ";
  }
  script += in_place_of_shell(*whole);
  int input[2] = {-1, -1};
  int output[2] = {-1, -1};
  int life[2] = {-1, -1};
  std::unique_ptr<Child> child(new Child());
  const auto failed = [&](const std::string& why) {
    close_all({input[0], input[1], output[0], output[1], life[0], life[1]});
    return Error(ErrorCode::kUnavailable, fmt::format("'{}' could not be run: {}", command, why));
  };
  if (::pipe2(input, O_CLOEXEC) != 0 || ::pipe2(output, O_CLOEXEC) != 0 ||
      ::pipe2(life, O_CLOEXEC) != 0) {
    return failed(std::strerror(errno));
  }
  // Only our end: the child's has flags of its own.
  if (::fcntl(input[1], F_SETFL, O_NONBLOCK) != 0) return failed(std::strerror(errno));
  static_cast<void>(::fcntl(input[1], F_SETPIPE_SZ, kPipeBytes));  // the usual size will do, too
  child->words_ = ::memfd_create("stderr", MFD_CLOEXEC);
  if (child->words_ < 0) return failed(std::strerror(errno));
  ::fcntl(child->words_, F_SETFL, O_APPEND);
  auto process = std::make_unique<Process>();
  const Result<void> started =
      process->start(script, {input[0], output[1], child->words_}, life[0]);
  if (started.has_error()) return failed(started.error().text);
  close_all({input[0], output[1], life[0]});
  child->process_ = std::move(process);
  child->input_ = input[1];
  child->output_ = output[0];
  child->life_ = life[1];
  return child;
}

bool Child::write(std::string_view bytes, Clock::time_point deadline) {
  while (!bytes.empty()) {
    const ssize_t sent = write_without_signal(input_, bytes);
    if (sent >= 0) {
      bytes.remove_prefix(static_cast<std::size_t>(sent));
    } else if (errno == EAGAIN || errno == EWOULDBLOCK) {
      if (!is_ready(input_, POLLOUT, deadline)) return false;
    } else if (errno != EINTR) {
      return false;
    }
  }
  return true;
}

Child::Got Child::read_line(std::string& line, Clock::time_point deadline) {
  while (true) {
    const std::size_t at = buffer_.find('\n', scanned_);
    if (at != std::string::npos) {
      line.assign(buffer_, 0, at);
      buffer_.erase(0, at + 1);
      scanned_ = 0;
      return Got::kLine;
    }
    scanned_ = buffer_.size();
    if (ended_) {
      if (buffer_.empty()) return Got::kEnd;
      line = std::exchange(buffer_, {});
      scanned_ = 0;
      return Got::kLine;
    }
    if (buffer_.size() > kLineBytesMax) {
      line = std::exchange(buffer_, {});
      scanned_ = 0;
      ended_ = true;
      return Got::kLine;
    }
    if (!is_ready(output_, POLLIN, deadline)) return Got::kTooLate;
    chunk_.resize(kReadBytes);
    const ssize_t got = ::read(output_, chunk_.data(), chunk_.size());
    if (got > 0) buffer_.append(chunk_.data(), static_cast<std::size_t>(got));
    if (got == 0 || (got < 0 && errno != EINTR && errno != EAGAIN)) ended_ = true;
  }
}

std::string Child::words_from(std::int64_t from, std::int64_t bytes) const {
  const off_t end = ::lseek(words_, 0, SEEK_END);
  const off_t begin = std::min(end, std::max<off_t>(from, end - bytes));
  std::string words(static_cast<std::size_t>(end - begin), '\0');
  const ssize_t got = ::pread(words_, words.data(), words.size(), begin);
  words.resize(static_cast<std::size_t>(std::max<ssize_t>(got, 0)));
  // Whole lines, if there is more than one.
  if (begin > from && words.contains('\n')) words.erase(0, words.find('\n') + 1);
  if (begin > from) words.erase(0, rest_of_cut_secret(words));
  return scrub_secrets(words);
}

std::string Child::last_words() const {
  std::string words = words_from(0, kLastWordsBytes);
  while (!words.empty() && words.back() == '\n') words.pop_back();
  return words;
}

std::string Child::log() const { return words_from(log_begin_, kWordsBytesMax); }

void Child::begin_log() {
  trim_words();
  log_begin_ = ::lseek(words_, 0, SEEK_END);
}

void Child::trim_words() {
  if (::lseek(words_, 0, SEEK_END) <= kWordsBytesMax) return;
  if (::ftruncate(words_, 0) == 0) log_begin_ = 0;
}

void Child::kill() {
  if (process_ == nullptr || !how_.empty()) return;
  process_->kill();
  how_ = "was killed";
}

void Child::crash() {
  if (process_ != nullptr && how_.empty()) process_->crash();
  kill();
}

bool Child::has_ended_from_outside() const {
  return is_end_from_outside(signal_, exit_code_) ||
         ((signal_ != 0 || exit_code_.value_or(0) != 0) && is_temporary_disk_full());
}

void Child::pause(bool is_paused) { process_->pause(is_paused); }

std::string Child::end(Clock::time_point deadline) {
  if (process_ == nullptr || !how_.empty()) return how_;
  // The child reads the end of its input. Somebody may be in `write`, so the number stays taken.
  const int nowhere = ::open("/dev/null", O_WRONLY | O_CLOEXEC);
  if (nowhere >= 0) ::dup3(nowhere, input_, O_CLOEXEC);
  close_all({nowhere});
  if (ChildProcess& program = process_->program(); program.wait_until(deadline)) {
    signal_ = program.signal();
    exit_code_ = program.exit_code();
    how_ = exit_code_ ? fmt::format("ended with exit code {}", *exit_code_)
                      : fmt::format("was ended by signal {}", signal_);
  } else {
    how_ = "closed its output or read no more, and was killed";
  }
  process_->kill();
  return how_;
}

}  // namespace causalcheck
