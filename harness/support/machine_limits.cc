#include "harness/support/machine_limits.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

namespace causalcheck {
namespace {

/// The number at the start of `file`, or after the word `name`. None for "max" and for -1.
std::optional<std::uint64_t> number_in_file(const std::filesystem::path& file,
                                            std::string_view name = {}) {
  std::ifstream words(file);
  for (std::string word; word != name && words >> word;) {
  }
  std::int64_t number = -1;
  return words >> number && number >= 0 ? std::optional<std::uint64_t>(number) : std::nullopt;
}

bool lists_controller(const std::string& list, const std::string& controller) {
  return (',' + list + ',').find(',' + controller + ',') != std::string::npos;
}

/// The folders of our cgroup and of its visible ancestors, in each hierarchy that may have
/// `controller`.
std::vector<std::filesystem::path> cgroup_folders(const std::filesystem::path& root,
                                                  const std::string& controller) {
  std::string of_version1;
  std::string of_version2;
  std::ifstream groups(root / "proc/self/cgroup");
  for (std::string id, controllers, path; std::getline(groups, id, ':') &&
                                          std::getline(groups, controllers, ':') &&
                                          std::getline(groups, path);) {
    if (controllers.empty()) of_version2 = path;
    if (lists_controller(controllers, controller)) of_version1 = path;
  }
  std::vector<std::filesystem::path> folders;
  std::ifstream mounts(root / "proc/self/mountinfo");
  for (std::string line; std::getline(mounts, line);) {
    // ID PARENT DEVICE TOP PLACE ... - TYPE SOURCE OPTIONS
    std::istringstream words(line);
    std::string word, top, place, type, options;
    words >> word >> word >> word >> top >> place;
    while (words >> word && word != "-") {
    }
    words >> type >> word >> options;
    if (type != "cgroup2" && (type != "cgroup" || !lists_controller(options, controller))) continue;
    // A container mounts only its own part of the hierarchy.
    const std::filesystem::path own = type == "cgroup" ? of_version1 : of_version2;
    folders.push_back(root / place.substr(1));
    for (const std::filesystem::path& name : own.lexically_relative(top)) {
      if (name == "..") break;
      folders.push_back(folders.back() / name);
    }
  }
  return folders;
}

/// How many processors a list such as "0-3,8" has. 0 if there is none.
std::uint64_t processors_listed_in(std::istream& list) {
  std::uint64_t count = 0;
  for (std::uint64_t first = 0; list >> first;) {
    std::uint64_t last = first;
    if (list.peek() == '-') list.ignore() >> last;
    count += last - first + 1;
    if (list.get() != ',') break;
  }
  return count;
}

}  // namespace

std::uint32_t usable_processors(const std::filesystem::path& root) {
  std::uint64_t least = UINT32_MAX;
  const auto limit_to = [&least](std::uint64_t count) {
    if (count > 0) least = std::min(least, count);
  };
  std::ifstream status(root / "proc/self/status");
  for (std::string word; word != "Cpus_allowed_list:" && status >> word;) {
  }
  limit_to(processors_listed_in(status));
  if (least == UINT32_MAX) least = std::max(1U, std::thread::hardware_concurrency());
  for (const std::filesystem::path& folder : cgroup_folders(root, "cpuset")) {
    for (const char* const name : {"cpuset.cpus", "cpuset.cpus.effective"}) {
      std::ifstream list(folder / name);
      limit_to(processors_listed_in(list));
    }
  }
  for (const std::filesystem::path& folder : cgroup_folders(root, "cpu")) {
    std::uint64_t quota = number_in_file(folder / "cpu.cfs_quota_us").value_or(0);
    std::uint64_t period = number_in_file(folder / "cpu.cfs_period_us").value_or(0);
    if (period == 0) std::ifstream(folder / "cpu.max") >> quota >> period;
    if (period > 0) limit_to((quota + period - 1) / period);
  }
  return static_cast<std::uint32_t>(least);
}

std::uint64_t usable_memory(const std::filesystem::path& root) {
  const std::optional<std::uint64_t> kilobytes =
      number_in_file(root / "proc/meminfo", "MemAvailable:");
  std::uint64_t least = kilobytes ? *kilobytes * 1024 : UINT64_MAX;
  const auto limit_to = [&least](std::uint64_t limit, std::uint64_t used) {
    least = std::min(least, limit - std::min(limit, used));
  };
  for (const std::filesystem::path& folder : cgroup_folders(root, "memory")) {
    const auto of_version1 = number_in_file(folder / "memory.limit_in_bytes");
    const auto limit = of_version1 ? of_version1 : number_in_file(folder / "memory.max");
    if (!limit) continue;
    std::uint64_t used =
        number_in_file(folder / (of_version1 ? "memory.usage_in_bytes" : "memory.current"))
            .value_or(0);
    for (const char* const cache : {"active_file", "inactive_file"}) {
      const std::string name = std::string(of_version1 ? "total_" : "") + cache;
      used -= std::min(used, number_in_file(folder / "memory.stat", name).value_or(0));
    }
    limit_to(*limit, used);
  }
  if (rlimit space{}; ::getrlimit(RLIMIT_AS, &space) == 0 && space.rlim_cur != RLIM_INFINITY) {
    const std::uint64_t pages = number_in_file(root / "proc/self/statm").value_or(0);
    limit_to(space.rlim_cur, pages * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE)));
  }
  return least;
}

}  // namespace causalcheck
