#pragma once

#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdlib>
#include <map>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include "harness/support/files/unwatched_reads.h"

// Signals for a process and its descendants, whatever their process groups. The caller itself is
// left out. All of it is inline, because the supervisor links no library.
namespace causalcheck::process_tree {

/// What is in the file, as far as it can be read: a process in /proc may end at any time, which the
/// standard library's streams report by an exception.
inline std::string content_of(const std::string& path) {
  std::string text;
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | kUnwatchedOpen);
  if (file < 0) return text;
  char some[4096];
  for (ssize_t got = read_unwatched(file, some, sizeof some); got > 0;
       got = read_unwatched(file, some, sizeof some)) {
    text.append(some, static_cast<std::size_t>(got));
  }
  ::close(file);
  return text;
}

struct Status {
  char state = '?';
  pid_t parent = 0;
};

/// Each process or thread with an entry in `folder`, which is /proc or some /proc/PID/task.
inline std::map<pid_t, Status> statuses_in(const std::string& folder) {
  std::map<pid_t, Status> found;
  const int file = ::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC | kUnwatchedOpen);
  if (file < 0) return found;
  DIR* const entries = ::fdopendir(file);
  if (entries == nullptr) {
    ::close(file);
    return found;
  }
  for (const dirent* entry = ::readdir(entries); entry != nullptr; entry = ::readdir(entries)) {
    const auto pid = static_cast<pid_t>(std::strtol(entry->d_name, nullptr, 10));
    if (pid <= 0) continue;
    const std::string text = content_of(folder + "/" + entry->d_name + "/stat");
    // "PID (NAME) STATE PARENT ...", and the name may hold anything.
    std::istringstream fields(text.substr(text.rfind(')') + 1));
    if (Status status; fields >> status.state >> status.parent) found[pid] = status;
  }
  ::closedir(entries);
  return found;
}

inline std::string threads_folder(pid_t pid) { return "/proc/" + std::to_string(pid) + "/task/"; }

/// Parents come before their children.
inline std::vector<pid_t> members(pid_t root) {
  // Where the kernel lists no children, all processes of the machine have to be read.
  static const bool kListsChildren = ::access("/proc/thread-self/children", R_OK) == 0;
  const std::map<pid_t, Status> all =
      kListsChildren ? std::map<pid_t, Status>() : statuses_in("/proc");
  std::vector<pid_t> found{root};
  for (std::size_t i = 0; i < found.size(); ++i) {
    for (const auto& [pid, status] : all) {
      if (status.parent == found[i]) found.push_back(pid);
    }
    const std::string threads = threads_folder(found[i]);
    for (const auto& [thread, status] : statuses_in(threads)) {
      std::istringstream children(content_of(threads + std::to_string(thread) + "/children"));
      for (pid_t child = 0; children >> child;) found.push_back(child);
    }
  }
  std::erase(found, ::getpid());
  return found;
}

inline void resume(pid_t root) {
  for (const pid_t pid : members(root)) ::kill(pid, SIGCONT);
}

/// Sends SIGSTOP until each thread is in one of `states`: by default stopped, traced or dead. One
/// signal for a process would not do, since its other threads run on until the first has woken up.
/// False if that takes more than about ten seconds.
inline bool stop(pid_t root, std::string_view states = "TtZX") {
  constexpr int kRoundsMax = 10'000;
  std::vector<pid_t> before;
  for (int round = 0; round < kRoundsMax; ++round) {
    const std::vector<pid_t> all = members(root);
    bool is_running = false;
    for (const pid_t pid : all) {
      for (const auto& [thread, status] : statuses_in(threads_folder(pid))) {
        if (round == 0 || status.state != 'T') ::syscall(SYS_tgkill, pid, thread, SIGSTOP);
        is_running = is_running || !states.contains(status.state);
      }
    }
    // A process may have started another one just before it stopped.
    if (!is_running && all == before) return true;
    before = is_running ? std::vector<pid_t>() : all;
    if (is_running && round > 0) ::poll(nullptr, 0, 1);
  }
  return false;
}

/// SIGKILL, so that no process can react to the end of another: a commit of PostgreSQL that waits
/// for its standby is shown to readers once the postmaster is dead. Does not wait for their ends.
inline void kill(pid_t root) {
  // A thread that waits in the kernel (D) stops before it runs any more of its own code.
  stop(root, "TtZXD");
  // Children die first, because the kernel resumes a stopped group that has lost its parent.
  const std::vector<pid_t> all = members(root);
  for (auto pid = all.rbegin(); pid != all.rend(); ++pid) ::kill(*pid, SIGKILL);
}

}  // namespace causalcheck::process_tree
