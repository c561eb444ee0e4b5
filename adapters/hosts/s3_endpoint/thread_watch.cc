#include "adapters/hosts/s3_endpoint/thread_watch.h"

#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>

#include <array>
#include <cstdlib>
#include <ctime>
#include <memory>
#include <string_view>
#include <utility>

#include "adapters/hosts/s3_endpoint/system_call.h"
#include "adapters/support/servers/process_tree.h"

namespace causalcheck::s3 {

bool ThreadWatch::find_processes() {
  return std::exchange(processes_, process_tree::members(root_)) != processes_;
}

std::int64_t ThreadWatch::processor_time() const {
  std::int64_t sum = 0;
  for (const pid_t process : processes_) {
    clockid_t clock{};
    timespec time{};
    if (::clock_getcpuclockid(process, &clock) == 0 && ::clock_gettime(clock, &time) == 0)
      sum += time.tv_sec * 1'000'000'000 + time.tv_nsec;
  }
  return sum;
}

bool ThreadWatch::sleeps(pid_t process, pid_t thread) {
  FileDescriptor& file = states_[thread];
  if (!file.is_open()) {
    const std::string path = fmt::format("/proc/{}/task/{}/stat", process, thread);
    file = FileDescriptor(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  }
  // "THREAD (NAME) STATE ...", where the name has at most 15 characters.
  std::array<char, 48> start{};
  if (::pread(file.get(), start.data(), start.size() - 1, 0) <= 0) {
    file = {};  // it has just ended, and its number may come again
    return false;
  }
  const std::string_view text(start.data());
  const char state = text.at(text.rfind(')') + 2);
  return state == 'S' || state == 'Z';
}

bool ThreadWatch::all_sleep() {
  if (last_running_ && !sleeps(last_running_->first, last_running_->second) &&
      states_[last_running_->second].is_open())
    return false;
  last_running_.reset();
  const std::int64_t before = processor_time();
  std::size_t threads = 0;
  for (const pid_t process : processes_) {
    const auto close = [](DIR* open) { ::closedir(open); };
    const std::unique_ptr<DIR, decltype(close)> folder(
        ::opendir(process_tree::threads_folder(process).c_str()));
    checked(folder == nullptr && process == root_ ? -1 : 0, "reading /proc");
    while (const dirent* const entry = folder == nullptr ? nullptr : ::readdir(folder.get())) {
      const auto thread = static_cast<pid_t>(std::strtol(&entry->d_name[0], nullptr, 10));
      if (thread != 0 && !sleeps(process, thread)) {
        last_running_.emplace(process, thread);
        return false;
      }
      ++threads;
    }
  }
  if (states_.size() > 2 * threads) states_.clear();  // most of them have ended
  return processor_time() == before;
}

}  // namespace causalcheck::s3
