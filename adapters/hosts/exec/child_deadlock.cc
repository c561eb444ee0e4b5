// Whether a child can never go on, by what /proc shows of its threads.
#include <linux/futex.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <array>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <system_error>

#include "adapters/hosts/exec/child.h"

namespace causalcheck {
namespace {

bool is_pipe_empty(int pipe) {
  int bytes = 0;
  return ::ioctl(pipe, FIONREAD, &bytes) == 0 && bytes == 0;
}

/// Whether `thread` waits without a time limit: for another thread of its process, or for `input`.
bool waits_for_ever(const std::filesystem::path& thread, const struct stat& input) {
  std::ifstream file(thread / "syscall");
  long number = -1;
  std::array<std::uint64_t, 4> arguments{};
  file >> number >> std::hex;
  for (std::uint64_t& argument : arguments) file >> argument;
  if (!file) return false;
  if (number == SYS_read) {
    struct stat read {};
    return ::stat((thread / "fd" / std::to_string(arguments[0])).c_str(), &read) == 0 &&
           read.st_dev == input.st_dev && read.st_ino == input.st_ino;
  }
  const int operation = static_cast<int>(arguments[1]) & ~FUTEX_CLOCK_REALTIME;
  const bool is_private = operation == FUTEX_WAIT_PRIVATE || operation == FUTEX_WAIT_BITSET_PRIVATE;
  return number == SYS_futex && is_private && arguments[3] == 0;
}

/// If all threads of the process wait for ever: a text that changes as soon as one of them runs.
std::optional<std::string> sleep_of(pid_t process, const struct stat& input) {
  std::string sleep;
  std::error_code error;
  std::filesystem::directory_iterator thread("/proc/" + std::to_string(process) + "/task", error);
  for (; !error && thread != std::filesystem::directory_iterator(); thread.increment(error)) {
    if (!waits_for_ever(thread->path(), input)) return std::nullopt;
    std::ifstream status(thread->path() / "status");
    for (std::string line; std::getline(status, line);) {
      if (line.starts_with("State:") && !line.contains("sleeping")) return {};
      if (line.starts_with("Pid:") || line.contains("ctxt_switches")) sleep += line;
    }
  }
  if (error || sleep.empty()) return std::nullopt;
  return sleep;
}

}  // namespace

bool Child::is_stuck() const {
  struct stat input {};
  if (!how_.empty() || ::fstat(input_, &input) != 0) return false;
  // A read of a pipe that has data only waits for us, if we watch the reads of this process.
  if (!is_pipe_empty(input_)) input = {};
  const std::optional<std::string> before = sleep_of(id(), input);
  return before && before == sleep_of(id(), input) && is_pipe_empty(output_);
}

}  // namespace causalcheck
