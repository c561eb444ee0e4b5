#include "adapters/hosts/maelstrom/starvation.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

namespace causalcheck {

std::chrono::nanoseconds Starvation::longest_wait(std::vector<pid_t> processes) {
  const std::map<std::string, std::int64_t> before = std::exchange(waited_ns_, {});
  std::int64_t longest = 0;
  for (std::size_t i = 0; i < processes.size(); ++i) {
    std::error_code gone;
    for (std::filesystem::directory_iterator
             task("/proc/" + std::to_string(processes[i]) + "/task", gone),
         end;
         !gone && task != end; task.increment(gone)) {
      const std::string path = task->path().string();
      std::int64_t ran = 0;
      std::int64_t& waited = waited_ns_[path];
      std::ifstream(path + "/schedstat") >> ran >> waited;
      if (const auto known = before.find(path); known != before.end())
        longest = std::max(longest, waited - known->second);
      std::ifstream children(path + "/children");
      for (pid_t child = 0; children >> child;) processes.push_back(child);
    }
  }
  return std::chrono::nanoseconds(longest);
}

}  // namespace causalcheck
