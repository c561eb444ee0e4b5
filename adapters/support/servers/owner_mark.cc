#include "adapters/support/servers/owner_mark.h"

#include <fmt/format.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <cstdint>
#include <ctime>
#include <fstream>
#include <optional>
#include <sstream>

namespace causalcheck {
namespace {

constexpr std::int64_t kDay = 24 * 60 * 60;

std::int64_t seconds_now() { return std::time(nullptr); }

// Tells this machine since it was started, and this container on it, from all others: process ids
// mean nothing elsewhere. FNV-1a.
std::uint64_t this_machine() {
  std::string text;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> text;
  struct ::stat processes {};
  if (::stat("/proc/self/ns/pid", &processes) == 0) text += std::to_string(processes.st_ino);
  std::uint32_t hash = 2166136261U;
  for (const char c : text) hash = (hash ^ static_cast<unsigned char>(c)) * 16777619U;
  return hash;
}

// When a process began, in the system's ticks; 0 when it has ended, and its parent does not know
// yet; nullopt when that cannot be read.
std::optional<std::uint64_t> start_of(std::uint64_t process) {
  std::ifstream file(fmt::format("/proc/{}/stat", process));
  std::string text;
  std::getline(file, text, '\0');
  // Its name stands in brackets and may hold anything; the start is the 20th word after it.
  const std::size_t name_end = text.rfind(')');
  if (name_end == std::string::npos) return std::nullopt;
  std::istringstream words(text.substr(name_end + 1));
  std::string word;
  words >> word;
  if (word == "Z" || word == "X") return 0;
  for (int i = 1; i < 20; ++i) words >> word;
  std::uint64_t start = 0;
  const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), start);
  if (error != std::errc() || end != word.data() + word.size()) return std::nullopt;
  return start;
}

bool runs(std::uint64_t process, std::uint64_t start) {
  // EPERM: it is there, and somebody else's.
  if (::kill(static_cast<pid_t>(process), 0) != 0 && errno == ESRCH) return false;
  const std::optional<std::uint64_t> found = start_of(process);
  return !found || *found == start;
}

// Machine, process, its start, the run's, and how many the process had made before.
using Numbers = std::array<std::uint64_t, 5>;

std::string to_string(const Numbers& numbers) {
  return fmt::format("{:08x}_{:x}_{:x}_{:x}_{:x}", numbers[0], numbers[1], numbers[2], numbers[3],
                     numbers[4]);
}

std::optional<Numbers> parse(std::string_view mark) {
  Numbers numbers{};
  const char* next = mark.data();
  const char* const end = mark.data() + mark.size();
  for (std::size_t i = 0; i < numbers.size(); ++i) {
    if (i > 0 && (next == end || *next++ != '_')) return std::nullopt;
    const auto [stop, error] = std::from_chars(next, end, numbers[i], 16);
    if (error != std::errc()) return std::nullopt;
    next = stop;
  }
  // What we write, and nothing that only reads like it.
  return next == end && mark == to_string(numbers) ? std::optional(numbers) : std::nullopt;
}

}  // namespace

std::string make_owner_mark() {
  static std::atomic<std::uint64_t> made{0};
  const auto process = static_cast<std::uint64_t>(::getpid());
  thread_local Numbers own{};  // read once, and again after a fork
  if (own[1] != process) own = {this_machine(), process, start_of(process).value_or(0)};
  return to_string(
      Numbers{own[0], process, own[2], static_cast<std::uint64_t>(seconds_now()), made++});
}

bool is_abandoned(std::string_view mark) {
  const std::optional<Numbers> numbers = parse(mark);
  if (!numbers) return false;
  const auto& [machine, process, start, began, count] = *numbers;
  if (machine == this_machine()) return !runs(process, start);
  return seconds_now() - static_cast<std::int64_t>(began) > kDay;
}

}  // namespace causalcheck
