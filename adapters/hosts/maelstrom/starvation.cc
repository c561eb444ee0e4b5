#include "adapters/hosts/maelstrom/starvation.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

namespace causalcheck {

Starvation::Thread Starvation::read_thread(const std::string& path) {
  Thread thread;
  std::ifstream(path + "/schedstat") >> thread.ran_ns >> thread.waited_ns;
  std::string status;  // "ID (NAME) STATE ..."
  std::getline(std::ifstream(path + "/stat"), status);
  thread.is_runnable = status.substr(status.rfind(')') + 1).starts_with(" R");
  return thread;
}

std::chrono::nanoseconds Starvation::own_wait() {
  const Thread before = std::exchange(own_, read_thread("/proc/thread-self"));
  return std::chrono::nanoseconds(own_.waited_ns - before.waited_ns);
}

std::chrono::nanoseconds Starvation::longest_wait(std::vector<pid_t> processes,
                                                  std::chrono::nanoseconds interval) {
  std::map<std::string, Thread> earlier = std::exchange(threads_, {});
  has_open_wait_ = false;
  std::int64_t longest = 0;
  for (std::size_t i = 0; i < processes.size(); ++i) {
    std::error_code gone;
    for (std::filesystem::directory_iterator
             task("/proc/" + std::to_string(processes[i]) + "/task", gone),
         end;
         !gone && task != end; task.increment(gone)) {
      const std::string path = task->path().string();
      const Thread& before = earlier[path];
      const Thread& now = threads_[path] = read_thread(path);
      const bool waits = now.is_runnable && now.ran_ns == before.ran_ns;
      has_open_wait_ = has_open_wait_ || waits;
      longest = std::max(longest, waits && before.is_runnable ? interval.count()
                                                              : now.waited_ns - before.waited_ns);
      std::ifstream children(path + "/children");
      for (pid_t child = 0; children >> child;) processes.push_back(child);
    }
  }
  return std::chrono::nanoseconds(longest);
}

}  // namespace causalcheck
