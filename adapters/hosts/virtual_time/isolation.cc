#include "adapters/hosts/virtual_time/isolation.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <string_view>
#include <vector>

#include "adapters/hosts/virtual_time/errors.h"
#include "adapters/hosts/virtual_time/kept_inputs.h"
#include "harness/support/files/file_descriptor.h"

namespace causalcheck::virtual_time {
namespace {

/// Whether no other simulation has claimed the core. The claim lasts as long as this process.
bool claim_core(std::size_t core) {
  const std::string name = fmt::format("causalcheck-core-{}", core);
  sockaddr_un address{AF_UNIX, {}};
  name.copy(&address.sun_path[1], name.size());
  const int claim = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (::bind(claim, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0) return true;
  ::close(claim);
  return false;
}

// Only one thread runs anyway, and a stop costs several times as much across cores.
void keep_to_one_core() {
  cpu_set_t allowed{};
  const int current = ::sched_getcpu();
  if (current < 0 || ::sched_getaffinity(0, sizeof allowed, &allowed) != 0) return;
  auto chosen = static_cast<std::size_t>(current);
  for (std::size_t i = 0; i < CPU_SETSIZE; ++i) {
    const std::size_t core = (chosen + i) % CPU_SETSIZE;
    if (!CPU_ISSET(core, &allowed) || !claim_core(core)) continue;
    chosen = core;
    break;
  }
  cpu_set_t one{};
  CPU_SET(chosen, &one);
  ::sched_setaffinity(0, sizeof one, &one);
}

bool write_setting(const std::string& path, const std::string& text) {
  const FileDescriptor file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  return file.is_open() && ::write(file.get(), text.data(), text.size()) >= 0;
}

void make_namespaces() {
  checked(::unshare(CLONE_NEWUSER | CLONE_NEWPID | CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWIPC |
                    CLONE_NEWUTS),
          "make namespaces");
}

// Every machine has the user `nobody`, and many servers refuse to run as root.
void enter_namespaces_as_nobody() {
  constexpr int kNobody = 65'534;
  const std::string user = fmt::format("{} {} 1", kNobody, ::geteuid());
  const std::string group = fmt::format("{} {} 1", kNobody, ::getegid());
  make_namespaces();
  const bool is_mapped = write_setting("/proc/self/setgroups", "deny") &&
                         write_setting("/proc/self/uid_map", user) &&
                         write_setting("/proc/self/gid_map", group);
  checked(is_mapped ? 0 : -1, "set up a user namespace");
}

/// Gives each number in our own `map` of users or groups to the namespace of `process` as it is.
bool map_unchanged(pid_t process, const char* map) {
  std::ifstream own(fmt::format("/proc/self/{}", map));
  std::string ranges;
  for (std::uint64_t first = 0, outside = 0, count = 0; own >> first >> outside >> count;)
    ranges += fmt::format("{0} {0} {1}\n", first, count);
  return write_setting(fmt::format("/proc/{}/{}", process, map), ranges);
}

// Only a process outside a namespace may give it more than one user.
void enter_namespaces_with_all_users() {
  std::array<int, 2> ends{};
  checked(::pipe2(ends.data(), O_CLOEXEC), "make a pipe");
  const FileDescriptor awaited(ends[0]);
  FileDescriptor until_entered(ends[1]);
  const pid_t entering = ::getpid();
  const pid_t outsider = checked(::fork(), "start a process");
  if (outsider == 0) {
    until_entered = {};
    char nothing = 0;
    static_cast<void>(!::read(awaited.get(), &nothing, 1));
    ::_exit(map_unchanged(entering, "uid_map") && map_unchanged(entering, "gid_map") ? 0 : errno);
  }
  make_namespaces();
  until_entered = {};
  int status = 0;
  checked(::waitpid(outsider, &status, 0), "wait for a process");
  errno = WIFEXITED(status) ? WEXITSTATUS(status) : EINTR;
  checked(status == 0 ? 0 : -1, "give the nodes their \"user\", without which they would be root");
}

void become_process_one(pid_t starter) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (starter != 0 && ::getppid() != starter) ::_exit(EXIT_FAILURE);
  const FileDescriptor parent(static_cast<int>(
      checked(::syscall(SYS_pidfd_open, ::getpid(), 0), "open a process, which needs Linux 5.6")));
  if (const pid_t child = checked(::fork(), "start a process"); child != 0) {
    int status = 0;
    while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    ::_exit(WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_FAILURE);
  }
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  pollfd has_ended{parent.get(), POLLIN, 0};
  if (::poll(&has_ended, 1, 0) > 0) ::_exit(EXIT_FAILURE);
}

/// Puts an empty file system on `folder`, and brings back the entries that `kept` needs.
void replace_folder(const std::string& folder, const std::set<std::string>& kept) {
  const FileDescriptor old(checked(::open(folder.c_str(), O_PATH | O_CLOEXEC), "open a folder"));
  checked(::mount("tmpfs", folder.c_str(), "tmpfs", 0, "size=8g,nr_inodes=1m"), "mount a tmpfs");
  for (const std::string& path : kept) {
    if (!path.starts_with(folder + '/')) continue;
    const std::string target = path.substr(0, path.find('/', folder.size() + 1));
    const std::string source =
        fmt::format("/proc/self/fd/{}{}", old.get(), target.substr(folder.size()));
    struct stat status {};
    if (::lstat(target.c_str(), &status) == 0 || ::lstat(source.c_str(), &status) != 0) continue;
    // In the place of a link, a mount would lead `rm -r` into the folder behind it.
    if (S_ISLNK(status.st_mode)) {
      checked(::symlink(std::filesystem::read_symlink(source).c_str(), target.c_str()),
              "make a symbolic link");
      continue;
    }
    checked(S_ISDIR(status.st_mode) ? ::mkdir(target.c_str(), 0700)
                                    : ::mknod(target.c_str(), S_IFREG, 0),
            "make a mount point");
    checked(::mount(source.c_str(), target.c_str(), nullptr, MS_BIND | MS_REC, nullptr),
            "mount a folder");
  }
}

/// `paths`, and where the links among them lead.
std::set<std::string> with_link_targets(std::set<std::string> paths) {
  namespace fs = std::filesystem;
  for (std::vector<fs::path> open(paths.begin(), paths.end()); !open.empty();) {
    const fs::path path = std::move(open.back());
    open.pop_back();
    std::error_code is_no_link;
    const fs::path target = fs::read_symlink(path, is_no_link);
    if (is_no_link) continue;
    std::set<std::string> reached;
    add_paths_in((path.parent_path() / target).lexically_normal().string(), reached);
    for (const std::string& one : reached) {
      if (paths.insert(one).second) open.emplace_back(one);
    }
  }
  return paths;
}

std::set<dev_t> mount_file_systems(const std::set<std::string>& kept) {
  checked(::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr), "make mounts private");
  checked(::mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, nullptr),
          "mount /proc");
  std::set<dev_t> devices;
  const auto replace = [&](const std::string& folder) {
    replace_folder(folder, kept);
    struct stat status {};
    checked(::stat(folder.c_str(), &status), "look at a tmpfs");
    devices.insert(status.st_dev);
  };
  for (const std::string folder : kReplacedFolders) {
    // A cluster file that lies in /tmp itself may need anything there.
    if (folder != "/tmp" || !kept.contains(folder)) replace(folder);
  }
  // It needs a device of its own. MariaDB does not sync its log on that of /dev/shm.
  checked(::mkdir(kScratchFolder, 0700), "make a folder in /dev/shm");
  replace(kScratchFolder);
  return devices;
}

}  // namespace

std::set<dev_t> isolate(const SimulatorOptions& options) {
  keep_to_one_core();
  options.keeps_users ? enter_namespaces_with_all_users() : enter_namespaces_as_nobody();
  ::umask(022);  // other users read the files that we make for them
  become_process_one(options.parent);
  std::set<dev_t> devices = mount_file_systems(with_link_targets(options.kept_paths));
  constexpr std::string_view kName = "localhost";
  checked(::sethostname(kName.data(), kName.size()), "set the host name");
  // We hold a descriptor for each connection, and for each file that a thread waits for.
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &files);
  return devices;
}

}  // namespace causalcheck::virtual_time
