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

#include <csignal>
#include <filesystem>
#include <string_view>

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

void write_setting(const char* path, const std::string& text) {
  const FileDescriptor file(checked(::open(path, O_WRONLY | O_CLOEXEC), "set up a user namespace"));
  checked(::write(file.get(), text.data(), text.size()), "set up a user namespace");
}

// Every machine has the user `nobody`, and many servers refuse to run as root.
void enter_namespaces() {
  constexpr int kNobody = 65'534;
  const std::string user = fmt::format("{} {} 1", kNobody, ::geteuid());
  const std::string group = fmt::format("{} {} 1", kNobody, ::getegid());
  checked(::unshare(CLONE_NEWUSER | CLONE_NEWPID | CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWIPC |
                    CLONE_NEWUTS),
          "make namespaces");
  write_setting("/proc/self/setgroups", "deny");
  write_setting("/proc/self/uid_map", user);
  write_setting("/proc/self/gid_map", group);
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
    if (::access(target.c_str(), F_OK) == 0 || ::stat(source.c_str(), &status) != 0) continue;
    checked(S_ISDIR(status.st_mode) ? ::mkdir(target.c_str(), 0700)
                                    : ::mknod(target.c_str(), S_IFREG, 0),
            "make a mount point");
    checked(::mount(source.c_str(), target.c_str(), nullptr, MS_BIND | MS_REC, nullptr),
            "mount a folder");
  }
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
  enter_namespaces();
  become_process_one(options.parent);
  std::set<dev_t> devices = mount_file_systems(options.kept_paths);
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
