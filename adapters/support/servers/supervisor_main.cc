// causalcheck-supervisor [FOLDER LOG USER PROGRAM ARGUMENT...]
//
// Stands between the harness and one server, and outlives the harness: when the socket on its
// standard input ends, for whatever reason, it kills the server with everything that it started,
// unmounts and detaches what it was told of, and ends. Its kernel's parent-death signal would not
// do: it fires when the thread ends that started the child, is lost when the child changes its
// user, and never reaches grandchildren.
//
// Takes commands, a line each, and answers each with a line that begins with "ok" or "error":
//   start           runs PROGRAM in FOLDER as USER ("": as we are; "#N": a bare number), its output
//                   appended to LOG; "ok PID"
//   kill            SIGKILL to it and all below it, at one moment; answers when none is left
//   terminate       SIGTERM to them
//   processes       "ok PID...", with those that are left
//   pause, resume   SIGSTOP and SIGCONT to them; after a pause each of their threads stands still
//   alive           "ok alive", or "ok ended with exit code N" or the like
//   mount PATH      from here on PATH is unmounted at the end; forget PATH: no more
//   folder PATTERN  makes a folder, PATTERN ending in XXXXXX as for mkdtemp; "ok PATH". It goes at
//                   the end, after all else, with all that is in it
//   enter PATH      joins the namespace at PATH, such as /proc/PID/ns/net
//   socket          "ok", with a new TCP socket as ancillary data
//
// Whatever a server starts stays below this process (PR_SET_CHILD_SUBREAPER), also when it begins a
// session of its own, as the processes of PostgreSQL do: "none is left" is what waitpid says.
#include <fcntl.h>
#include <grp.h>
#include <linux/loop.h>
#include <poll.h>
#include <pwd.h>
#include <sched.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "adapters/support/servers/process_tree.h"
#include "harness/support/files/removal.h"

namespace {

namespace process_tree = causalcheck::process_tree;

constexpr int kControl = 0;
// Another supervisor may be about to kill what still uses a mount or a folder.
constexpr int kInUseTries = 100;
constexpr int kInUsePauseMs = 50;
constexpr int kSweepPauseMs = 1;

std::string reason(int error) { return std::generic_category().message(error); }

int number_of(std::string_view text, int otherwise) {
  int number = otherwise;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? number : otherwise;
}

/// The options of `mount` escape blanks and the like with three octal digits.
std::string unescaped(std::string_view text) {
  std::string plain;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\' || i + 3 >= text.size()) {
      plain += text[i];
      continue;
    }
    plain +=
        static_cast<char>((text[i + 1] - '0') * 64 + (text[i + 2] - '0') * 8 + (text[i + 3] - '0'));
    i += 3;
  }
  return plain;
}

struct Mount {
  std::string source{};  // a device or a word
  std::string place{};
};

std::vector<Mount> all_mounts() {
  const std::string text = process_tree::content_of("/proc/self/mounts");
  std::vector<Mount> found;
  for (std::size_t begin = 0; begin < text.size();) {
    const std::size_t end = std::min(text.find('\n', begin), text.size());
    const std::string_view line = std::string_view(text).substr(begin, end - begin);
    begin = end + 1;
    const std::size_t first = line.find(' ');
    if (first == std::string_view::npos) continue;
    const std::size_t second = line.find(' ', first + 1);
    found.push_back(
        {unescaped(line.substr(0, first)), unescaped(line.substr(first + 1, second - first - 1))});
  }
  return found;
}

/// What is mounted on `path`, on top; empty when nothing is.
std::string mounted_on(const std::string& path) {
  std::string source;
  for (const Mount& mount : all_mounts()) {
    if (mount.place == path) source = mount.source;
  }
  return source;
}

/// A loop device that does not detach by itself with its mount is detached.
void detach(const std::string& device) {
  if (!device.starts_with("/dev/loop")) return;
  const int loop = ::open(device.c_str(), O_RDONLY | O_CLOEXEC);
  if (loop < 0) return;
  ::ioctl(loop, LOOP_CLR_FD, 0);  // ENXIO: it is detached already
  ::close(loop);
}

void unmount(const std::string& path) {
  // Mounts may lie on each other.
  for (std::string source = mounted_on(path); !source.empty(); source = mounted_on(path)) {
    int tries = 0;
    while (::umount2(path.c_str(), UMOUNT_NOFOLLOW) != 0 && errno == EBUSY &&
           ++tries < kInUseTries) {
      ::poll(nullptr, 0, kInUsePauseMs);
    }
    const bool left = mounted_on(path) == source;
    if (left && ::umount2(path.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW) != 0) return;
    detach(source);
  }
}

/// A folder that this process made.
struct Folder {
  std::string path{};
  dev_t device = 0;
  ino_t number = 0;
};

bool is_still_there(const Folder& folder) {
  struct stat now {};
  return ::lstat(folder.path.c_str(), &now) == 0 && S_ISDIR(now.st_mode) &&
         now.st_dev == folder.device && now.st_ino == folder.number;
}

/// Nothing else than what was made is removed, and what could not be unmounted is not emptied.
void remove(const Folder& folder) {
  for (int tries = 0; is_still_there(folder) && tries < kInUseTries; ++tries) {
    if (tries > 0) ::poll(nullptr, 0, kInUsePauseMs);
    static_cast<void>(causalcheck::remove_tree(folder.path));  // somebody may just be writing there
  }
}

std::string list_processes(int signal) {
  std::string said = "ok";
  for (const pid_t pid : process_tree::members(::getpid())) {
    if (::kill(pid, signal) == 0) said += ' ' + std::to_string(pid);
  }
  return said;
}

std::string enter_namespace(const std::string& path) {
  const int space = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  const std::string said = space >= 0 && ::setns(space, 0) == 0 ? "ok" : "error " + reason(errno);
  if (space >= 0) ::close(space);
  return said;
}

class Supervisor {
 public:
  explicit Supervisor(std::vector<std::string> words) : words_(std::move(words)) {}

  /// The answer to a command, without its line end.
  std::string answer(const std::string& command) {
    const std::size_t blank = command.find(' ');
    const std::string verb = command.substr(0, blank);
    const std::string operand = blank == std::string::npos ? "" : command.substr(blank + 1);
    if (verb == "start") return start();
    if (verb == "kill") return kill_all();
    if (verb == "terminate" || verb == "processes")
      return list_processes(verb == "terminate" ? SIGTERM : 0);
    if (verb == "enter") return enter_namespace(operand);
    if (verb == "pause" || verb == "resume") return pause(verb == "pause");
    if (verb == "alive") return "ok " + state_;
    if (verb == "mount" && operand.starts_with('/')) {
      mounts_.push_back(operand);
      return "ok";
    }
    if (verb == "forget") {
      std::erase(mounts_, operand);
      return "ok";
    }
    if (verb == "folder" && operand.starts_with('/')) return make_folder(operand);
    return "error there is no command '" + command + "'";
  }

  /// Takes note of processes that ended.
  void reap() {
    int status = 0;
    for (pid_t pid = ::waitpid(-1, &status, WNOHANG); pid > 0;
         pid = ::waitpid(-1, &status, WNOHANG)) {
      note_end(pid, status);
    }
  }

  void clean_up() {
    kill_all();
    for (auto path = mounts_.rbegin(); path != mounts_.rend(); ++path) unmount(*path);
    for (const Folder& folder : folders_) remove(folder);
  }

 private:
  void note_end(pid_t pid, int status) {
    if (pid != server_) return;
    server_ = 0;
    state_ = WIFSIGNALED(status) ? "ended by signal " + std::to_string(WTERMSIG(status))
                                 : "ended with exit code " + std::to_string(WEXITSTATUS(status));
  }

  std::string start() {
    if (words_.size() < 4) return "error there is no program to start";
    if (server_ != 0) return "error it runs already";
    const int log = ::open(words_[1].c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0644);
    if (log < 0) return "error cannot write " + words_[1] + ": " + reason(errno);
    int failure[2] = {-1, -1};  // carries the reason when there is no exec
    if (::pipe2(failure, O_CLOEXEC) != 0) {
      const int error = errno;
      ::close(log);
      return "error " + reason(error);
    }
    const pid_t pid = ::fork();
    if (pid == 0) become_server(log, failure[1]);
    const int error = errno;
    ::close(log);
    ::close(failure[1]);
    std::string why = pid < 0 ? "cannot fork: " + reason(error) : std::string();
    char text[512];
    for (ssize_t got = 1; pid > 0 && got > 0;) {
      got = ::read(failure[0], text, sizeof text);
      if (got > 0) why.append(text, static_cast<std::size_t>(got));
    }
    ::close(failure[0]);
    if (!why.empty()) {
      if (pid > 0) ::waitpid(pid, nullptr, 0);
      return "error " + why;
    }
    server_ = pid;
    state_ = "alive";
    return "ok " + std::to_string(pid);
  }

  std::string make_folder(std::string path) {
    struct stat made {};
    if (::mkdtemp(path.data()) == nullptr || ::lstat(path.c_str(), &made) != 0) {
      return "error " + reason(errno);
    }
    folders_.push_back({path, made.st_dev, made.st_ino});
    return "ok " + path;
  }

  [[noreturn]] void become_server(int log, int failure) {
    const auto fail = [failure](const std::string& text) {
      static_cast<void>(!::write(failure, text.data(), text.size()));
      ::_exit(127);
    };
    sigset_t none;
    ::sigemptyset(&none);
    ::sigprocmask(SIG_SETMASK, &none, nullptr);
    ::setpgid(0, 0);
    const int nothing = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
    ::dup2(nothing, 0);
    ::dup2(log, 1);
    ::dup2(log, 2);
    if (!words_[2].empty() && ::geteuid() == 0) {
      if (const std::string why = become(words_[2]); !why.empty()) fail(why);
    }
    // One more net, for a supervisor that is killed itself. After the change of user, which takes
    // the request away.
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::chdir(words_[0].c_str()) != 0) {
      const int error = errno;
      std::string why = "cannot use the folder " + words_[0] + ": " + reason(error);
      if (error == EACCES && !words_[2].empty()) {
        why += "; the user " + words_[2] +
               " cannot get there: set TMPDIR to a folder that others may enter";
      }
      fail(why);
    }
    std::vector<char*> arguments;
    for (std::size_t i = 3; i < words_.size(); ++i) arguments.push_back(words_[i].data());
    arguments.push_back(nullptr);
    ::execvp(arguments[0], arguments.data());
    fail("cannot run " + words_[3] + ": " + reason(errno));
    ::_exit(127);
  }

  /// Why this process could not become `user`; empty when it did.
  static std::string become(const std::string& user) {
    uid_t uid = 0;
    gid_t gid = 0;
    if (user.starts_with('#')) {
      const int number = number_of(std::string_view(user).substr(1), -1);
      if (number < 0) return "'" + user + "' is no user";
      uid = static_cast<uid_t>(number);
      gid = static_cast<gid_t>(number);
    } else {
      const passwd* entry = ::getpwnam(user.c_str());
      if (entry == nullptr) return "there is no user '" + user + "'";
      uid = entry->pw_uid;
      gid = entry->pw_gid;
    }
    if (::setgroups(0, nullptr) != 0 || ::setgid(gid) != 0 || ::setuid(uid) != 0) {
      return "cannot become the user '" + user + "': " + reason(errno);
    }
    return {};
  }

  /// Waits a while for a child to end. That is far cheaper than reading all of /proc again.
  static void await_child_end() {
    constexpr int kLooksMax = 20;
    siginfo_t ended{};
    for (int looks = 0; looks < kLooksMax && ended.si_pid == 0; ++looks) {
      ::poll(nullptr, 0, kSweepPauseMs);
      if (::waitid(P_ALL, 0, &ended, WEXITED | WNOHANG | WNOWAIT) != 0) return;
    }
  }

  std::string kill_all() {
    // Whoever is left after this is an own child, whose number cannot have gone to another process.
    process_tree::kill(::getpid());
    while (true) {
      int status = 0;
      const pid_t pid = ::waitpid(-1, &status, WNOHANG);
      if (pid > 0) {
        note_end(pid, status);
      } else if (pid < 0 && errno == ECHILD) {
        return "ok";
      } else {
        for (const auto& [child, its] : process_tree::statuses_in("/proc")) {
          if (its.parent == ::getpid()) ::kill(child, SIGKILL);
        }
        await_child_end();
      }
    }
  }

  [[nodiscard]] std::string pause(bool is_paused) const {
    if (server_ == 0) return "error it does not run";
    if (!is_paused) process_tree::resume(::getpid());
    return !is_paused || process_tree::stop(::getpid()) ? "ok" : "error it does not stand still";
  }

  std::vector<std::string> words_;  // FOLDER LOG USER PROGRAM ARGUMENT...
  std::vector<std::string> mounts_{};
  std::vector<Folder> folders_{};
  pid_t server_ = 0;
  std::string state_ = "not started";
};

bool send_all(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = ::send(kControl, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent < 0) return false;
    bytes.remove_prefix(static_cast<std::size_t>(sent));
  }
  return true;
}

bool send_socket() {
  const int made = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (made < 0) return send_all("error " + reason(errno) + "\n");
  std::string said = "ok\n";
  iovec bytes{said.data(), said.size()};
  alignas(cmsghdr) char room[CMSG_SPACE(sizeof made)]{};
  msghdr message{};
  message.msg_iov = &bytes;
  message.msg_iovlen = 1;
  message.msg_control = room;
  message.msg_controllen = sizeof room;
  cmsghdr* const header = CMSG_FIRSTHDR(&message);
  header->cmsg_len = CMSG_LEN(sizeof made);
  header->cmsg_level = SOL_SOCKET;
  header->cmsg_type = SCM_RIGHTS;
  std::memcpy(CMSG_DATA(header), &made, sizeof made);
  const bool is_sent = ::sendmsg(kControl, &message, MSG_NOSIGNAL) > 0;
  ::close(made);
  return is_sent;
}

bool send_answer(Supervisor& supervisor, const std::string& command) {
  if (command == "socket") return send_socket();
  std::string answer = supervisor.answer(command);
  std::replace(answer.begin(), answer.end(), '\n', ' ');
  return send_all(answer + "\n");
}

/// Until the socket ends, or somebody asks us to end.
void serve(Supervisor& supervisor, int signals) {
  std::string pending;
  while (true) {
    pollfd waiting[2] = {{kControl, POLLIN, 0}, {signals, POLLIN, 0}};
    if (::poll(waiting, 2, -1) < 0 && errno != EINTR) return;
    if (waiting[1].revents != 0) {
      signalfd_siginfo signal{};
      if (causalcheck::read_unwatched(signals, &signal, sizeof signal) != sizeof signal) return;
      if (signal.ssi_signo != SIGCHLD) return;
    }
    supervisor.reap();
    if (waiting[0].revents == 0) continue;
    char bytes[4096];
    const ssize_t got = causalcheck::read_unwatched(kControl, bytes, sizeof bytes);
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) return;
    pending.append(bytes, static_cast<std::size_t>(got));
    for (std::size_t end = pending.find('\n'); end != std::string::npos; end = pending.find('\n')) {
      if (!send_answer(supervisor, pending.substr(0, end))) return;
      pending.erase(0, end + 1);
    }
  }
}

}  // namespace

int main(int argc, char** argv) {
  struct stat control {};
  if (argc != 1 && argc < 5) {
    std::fputs("causalcheck-supervisor starts a server for causalcheck; do not run it directly\n",
               stderr);
    return 2;
  }
  if (::fstat(kControl, &control) != 0 || !S_ISSOCK(control.st_mode)) {
    std::fputs("causalcheck-supervisor: standard input is not the socket that it listens to\n",
               stderr);
    return 2;
  }
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  // Not a descriptor of the harness may live on here: others wait for its end, too.
  ::close_range(3, ~0U, 0);
  ::fcntl(kControl, F_SETFD, FD_CLOEXEC);
  sigset_t watched;
  ::sigemptyset(&watched);
  for (const int signal : {SIGCHLD, SIGTERM, SIGINT, SIGHUP}) ::sigaddset(&watched, signal);
  ::sigprocmask(SIG_SETMASK, &watched, nullptr);
  const int signals = ::signalfd(-1, &watched, SFD_CLOEXEC);
  Supervisor supervisor(std::vector<std::string>(argv + 1, argv + argc));
  if (signals >= 0) serve(supervisor, signals);
  supervisor.clean_up();
  return 0;
}
