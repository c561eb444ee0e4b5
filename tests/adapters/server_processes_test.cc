#include <arpa/inet.h>
#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <ctime>
#include <fstream>
#include <functional>
#include <iterator>
#include <optional>
#include <set>
#include <sstream>

#include "adapters/support/servers/child_process.h"
#include "adapters/support/servers/owner_mark.h"
#include "adapters/support/servers/server.h"
#include "adapters/support/servers/server_folder.h"
#include "harness/support/files/temporary_folder.h"
#include "tests/adapters/watching.h"

namespace causalcheck {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr std::chrono::seconds kLimit{20};

bool answers(std::uint16_t port) {
  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const bool connected =
      ::connect(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  ::close(socket);
  return connected;
}

/// Its state in /proc: 'S', 'T' for stopped, 'Z' for a zombie; none when there is no such process.
std::optional<char> state_of(pid_t pid) {
  const std::string stat = content_of("/proc/" + std::to_string(pid) + "/stat");
  const std::size_t end = stat.rfind(')');
  if (end == std::string::npos || end + 2 >= stat.size()) return std::nullopt;
  return stat[end + 2];
}

/// Those of its threads.
std::string states_of_threads(pid_t pid) {
  std::string states;
  for (const auto& task :
       std::filesystem::directory_iterator("/proc/" + std::to_string(pid) + "/task")) {
    const std::string stat = content_of(task.path() / "stat");
    states += stat.at(stat.rfind(')') + 2);
  }
  return states;
}

bool is_mounted(const std::string& path) {
  return content_of("/proc/self/mounts").find(" " + path + " ") != std::string::npos;
}

/// A sample_server on two free ports, and what it says of itself.
struct Sample {
  explicit Sample(std::string how = "") : folder(*TemporaryFolder::make("servers")) {
    command.name = "sample";
    command.argv = {CAUSALCHECK_SAMPLE_SERVER, std::to_string(first), std::to_string(second)};
    if (!how.empty()) command.argv.push_back(std::move(how));
    command.folder = folder.path();
  }
  [[nodiscard]] std::string said() const { return content_of(folder.path() + "/sample.log"); }
  [[nodiscard]] Server::Ready ready() const {
    return [this] { return said().ends_with("\n"); };
  }
  /// Of the last one that started.
  [[nodiscard]] std::vector<pid_t> pids() const {
    std::string words = said();
    words.pop_back();
    const std::size_t line = words.rfind('\n');
    std::istringstream in(line == std::string::npos ? words : words.substr(line + 1));
    std::vector<pid_t> found(2);
    in >> found[0] >> found[1];
    return found;
  }
  [[nodiscard]] bool nothing_left() const {
    for (const pid_t pid : pids()) {
      if (state_of(pid)) return false;
    }
    return !answers(first) && !answers(second);
  }

  TemporaryFolder folder;
  const Port ports[2] = {*free_port(), *free_port()};
  const std::uint16_t first = ports[0].number();
  const std::uint16_t second = ports[1].number();
  ServerCommand command{};
};

TEST(Server, RunsUntilItsOwnerGoesWithAllThatItStarted) {
  const Sample sample;
  {
    auto server = Server::start(sample.command, sample.ready(), kLimit);
    ASSERT_TRUE(server.has_value()) << server.error().text;
    EXPECT_TRUE((*server)->alive());
    EXPECT_TRUE(answers(sample.first));
    EXPECT_TRUE(answers(sample.second));
    EXPECT_THAT((*server)->last_words(), HasSubstr("in " + sample.folder.path()));
    const ServerLog log = (*server)->server_log();
    EXPECT_EQ(log.name, "sample");
    EXPECT_EQ(log.log, sample.folder.path() + "/sample.log");
    EXPECT_EQ(log.start_command, "cd " + sample.folder.path() + " && " + CAUSALCHECK_SAMPLE_SERVER +
                                     " " + std::to_string(sample.first) + " " +
                                     std::to_string(sample.second));
  }
  EXPECT_TRUE(sample.nothing_left());
}

TEST(Server, IsKilledAndStartsAgain) {
  const Sample sample;
  auto server = Server::start(sample.command, sample.ready(), kLimit);
  ASSERT_TRUE(server.has_value()) << server.error().text;
  const std::vector<pid_t> before = sample.pids();
  (*server)->kill();
  EXPECT_FALSE((*server)->alive());
  EXPECT_EQ((*server)->state(), "ended by signal 9");
  EXPECT_TRUE(sample.nothing_left());
  const std::size_t said = sample.said().size();
  const auto up = (*server)->start_again([&] { return sample.said().size() > said; }, kLimit);
  ASSERT_TRUE(up.has_value()) << up.error().text;
  EXPECT_NE(sample.pids(), before);
  EXPECT_TRUE(answers(sample.second));
}

TEST(Server, StopsAsAWholeAndGoesOn) {
  const Sample sample;
  auto server = Server::start(sample.command, sample.ready(), kLimit);
  ASSERT_TRUE(server.has_value()) << server.error().text;
  const auto all_in = [&](char state) {
    return [&sample, state] {
      return state_of(sample.pids()[0]) == state && state_of(sample.pids()[1]) == state;
    };
  };
  ASSERT_TRUE((*server)->pause().has_value());
  EXPECT_TRUE(all_in('T')());
  EXPECT_TRUE((*server)->alive());
  ASSERT_TRUE((*server)->resume().has_value());
  EXPECT_TRUE(eventually(all_in('S')));
  ASSERT_TRUE((*server)->pause().has_value());
  (*server)->kill();
  EXPECT_TRUE(sample.nothing_left());
  EXPECT_TRUE((*server)->pause().has_error());
}

// A signal reaches one thread first, and until that one has woken up the others go on: a server
// could acknowledge what came after its pause.
TEST(Server, StandsStillWithAllItsThreadsWhenThePauseReturns) {
  const Sample sample("works");
  auto server = Server::start(sample.command, sample.ready(), kLimit);
  ASSERT_TRUE(server.has_value()) << server.error().text;
  for (int i = 0; i < 20; ++i) {
    ASSERT_TRUE((*server)->pause().has_value());
    EXPECT_EQ(states_of_threads(sample.pids()[1]).find_first_not_of('T'), std::string::npos);
    ASSERT_TRUE((*server)->resume().has_value());
    ::poll(nullptr, 0, 2);
  }
}

// A crash is one of all: a session of PostgreSQL that outlives its postmaster shows its readers a
// commit that the standby never got.
TEST(Server, DiesAtOneMoment) {
  const Sample sample("mourns");
  auto server = Server::start(sample.command, sample.ready(), kLimit);
  ASSERT_TRUE(server.has_value()) << server.error().text;
  for (int i = 0; i < 10; ++i) {
    (*server)->kill();
    ASSERT_TRUE(sample.nothing_left());
    ASSERT_THAT(sample.said(), Not(HasSubstr("alone")));
    const std::size_t said = sample.said().size();
    const auto up = (*server)->start_again([&] { return sample.said().size() > said; }, kLimit);
    ASSERT_TRUE(up.has_value()) << up.error().text;
  }
}

TEST(Server, SaysWhyItDidNotComeUp) {
  const Sample ends("ends");
  const auto ended = Server::start(
      ends.command, [] { return false; }, kLimit);
  ASSERT_TRUE(ended.has_error());
  EXPECT_EQ(ended.error().code, ErrorCode::kUnavailable);
  EXPECT_EQ(ended.error().text,
            "sample ended with exit code 3 before it was ready; the end of its log:\n"
            "nothing to do");

  const Sample slow;
  const auto late = Server::start(
      slow.command, [] { return false; }, std::chrono::milliseconds(300));
  ASSERT_TRUE(late.has_error());
  EXPECT_THAT(late.error().text, HasSubstr("sample was not ready within 300 ms"));
  EXPECT_FALSE(answers(slow.first));
  EXPECT_FALSE(answers(slow.second));

  Sample missing;
  missing.command.argv = {"no-such-program-at-all"};
  const auto none = Server::start(
      missing.command, [] { return true; }, kLimit);
  ASSERT_TRUE(none.has_error());
  EXPECT_THAT(none.error().text, HasSubstr("cannot run no-such-program-at-all: No such file"));
}

TEST(Server, RunsAsAnotherUserWhenWeAreRoot) {
  Sample sample;
  sample.command.user = "#65001";
  // Its folder is ours, and closed to others.
  const auto refused = Server::start(sample.command, sample.ready(), kLimit);
  ASSERT_TRUE(give_to(sample.folder.path(), sample.command.user).has_value());
  const auto server = Server::start(sample.command, sample.ready(), kLimit);
  ASSERT_TRUE(server.has_value()) << server.error().text;
  if (::geteuid() == 0) {
    ASSERT_TRUE(refused.has_error());
    EXPECT_THAT(refused.error().text, HasSubstr("cannot use the folder"));
    EXPECT_THAT(refused.error().text, HasSubstr("set TMPDIR to a folder that others may enter"));
    EXPECT_THAT(sample.said(), HasSubstr(" uid 65001 "));
  } else {
    EXPECT_TRUE(refused.has_value());
    EXPECT_THAT(sample.said(), HasSubstr(" uid " + std::to_string(::getuid())));
  }
  sample.command.user = "no-such-user-at-all";
  EXPECT_EQ(give_to(sample.folder.path(), sample.command.user).has_error(), ::geteuid() == 0);
}

/// A process of its own that does `work`, says so, and waits to be killed.
pid_t fork_owner(const std::function<bool()>& work) {
  int said[2];
  if (::pipe2(said, O_CLOEXEC) != 0) return -1;
  const pid_t owner = ::fork();
  if (owner == 0) {
    const char answer = work() ? 'y' : 'n';
    if (::write(said[1], &answer, 1) != 1) ::_exit(1);
    while (true) ::pause();
  }
  ::close(said[1]);
  char answer = 0;
  const bool worked = ::read(said[0], &answer, 1) == 1 && answer == 'y';
  ::close(said[0]);
  if (worked) return owner;
  ::kill(owner, SIGKILL);
  ::waitpid(owner, nullptr, 0);
  return -1;
}

TEST(Server, GoesWhenTheHarnessIsKilled) {
  const Sample sample;
  const pid_t owner = fork_owner([&] {
    auto server = Server::start(sample.command, sample.ready(), kLimit);
    if (server.has_error()) return false;
    // It lives until the process is killed, with nobody to destroy it.
    return server->release() != nullptr;
  });
  ASSERT_GT(owner, 0);
  ASSERT_TRUE(answers(sample.first));
  ASSERT_TRUE(answers(sample.second));
  ASSERT_EQ(::kill(owner, SIGKILL), 0);
  ASSERT_EQ(::waitpid(owner, nullptr, 0), owner);
  EXPECT_TRUE(eventually([&] { return sample.nothing_left(); }));
}

TEST(Supervisor, UnmountsWhenTheHarnessIsKilled) {
  const Sample sample;
  const std::string place = sample.folder.path() + "/a place";
  std::filesystem::create_directory(place);
  if (::geteuid() != 0 || ::mount("none", place.c_str(), "tmpfs", 0, "size=1m") != 0) {
    GTEST_SKIP() << "this user cannot mount anything here; as root it is tested";
  }
  ASSERT_EQ(::umount(place.c_str()), 0);
  const pid_t owner = fork_owner([&] {
    auto keeper = Supervisor::start();
    if (keeper.has_error() || (*keeper)->guard_mount(place).has_error()) return false;
    if (::mount("none", place.c_str(), "tmpfs", 0, "size=1m") != 0) return false;
    // And somebody uses it.
    ServerCommand inside = sample.command;
    inside.folder = place;
    auto server = Server::start(
        inside, [&] { return content_of(place + "/sample.log").ends_with("\n"); }, kLimit);
    return keeper->release() != nullptr && server.has_value() && server->release() != nullptr;
  });
  ASSERT_GT(owner, 0);
  ASSERT_TRUE(is_mounted(sample.folder.path() + "/a\\040place"));
  ASSERT_EQ(::kill(owner, SIGKILL), 0);
  ASSERT_EQ(::waitpid(owner, nullptr, 0), owner);
  EXPECT_TRUE(eventually([&] { return !is_mounted(sample.folder.path() + "/a\\040place"); }));
  EXPECT_TRUE(eventually([&] { return !answers(sample.first) && !answers(sample.second); }));
}

/// A file in a folder that its user alone may enter, as a server's data are.
bool write_deep(const std::string& folder) {
  std::filesystem::create_directories(folder + "/data/deep");
  std::ofstream(folder + "/data/deep/file") << "bytes";
  std::filesystem::create_symlink(folder, folder + "/data/deep/link");
  return give_to(folder, "#65001").has_value();
}

TEST(ServerFolder, GoesWithItsOwner) {
  std::string path;
  {
    const auto folder = ServerFolder::make("servers");
    ASSERT_TRUE(folder.has_value()) << folder.error().text;
    path = folder->path();
    EXPECT_THAT(path, HasSubstr("/causalcheck-servers-"));
    ASSERT_TRUE(write_deep(path));
  }
  EXPECT_FALSE(std::filesystem::exists(path));
}

TEST(ServerFolder, GoesWhenTheHarnessIsKilled) {
  Sample sample;
  const std::string told = sample.folder.path() + "/told";
  const pid_t owner = fork_owner([&] {
    auto folder = ServerFolder::make("servers");
    if (folder.has_error() || !write_deep(folder->path())) return false;
    std::ofstream(told) << folder->path();
    // And a server writes there.
    sample.command.folder = folder->path();
    const std::string log = folder->path() + "/sample.log";
    auto server = Server::start(
        sample.command, [&] { return content_of(log).ends_with("\n"); }, kLimit);
    if (server.has_error() || server->release() == nullptr) return false;
    return new ServerFolder(*std::move(folder)) != nullptr;  // as above: nobody destroys it
  });
  ASSERT_GT(owner, 0);
  const std::string path = content_of(told);
  ASSERT_TRUE(std::filesystem::is_directory(path));
  ASSERT_EQ(::kill(owner, SIGKILL), 0);
  ASSERT_EQ(::waitpid(owner, nullptr, 0), owner);
  EXPECT_TRUE(eventually([&] { return !std::filesystem::exists(path); }));
}

TEST(ServerFolder, IsTheOnlyOneThatGoes) {
  const auto place = *TemporaryFolder::make("servers");
  const std::string kept = place.path() + "/kept";
  const std::string moved = place.path() + "/moved";
  std::filesystem::create_directory(kept);
  std::ofstream(kept + "/file") << "of somebody else";
  std::string path;
  {
    const auto folder = ServerFolder::make("servers");
    ASSERT_TRUE(folder.has_value()) << folder.error().text;
    path = folder->path();
    std::filesystem::create_directory_symlink(kept, path + "/link");
  }
  EXPECT_TRUE(std::filesystem::exists(kept + "/file")) << "it followed a link";
  {
    // Another folder of that name is not what was made.
    const auto folder = ServerFolder::make("servers");
    ASSERT_TRUE(folder.has_value()) << folder.error().text;
    path = folder->path();
    std::filesystem::rename(path, moved);
    std::filesystem::rename(kept, path);
  }
  EXPECT_TRUE(std::filesystem::exists(path + "/file"));
  std::filesystem::remove_all(path);
}

TEST(Supervisor, MakesNoFolderJustAnywhere) {
  auto keeper = Supervisor::start();
  ASSERT_TRUE(keeper.has_value()) << keeper.error().text;
  EXPECT_TRUE((*keeper)->ask("folder causalcheck-XXXXXX").has_error());
  EXPECT_TRUE((*keeper)->ask("folder /no/such/folder/XXXXXX").has_error());
  EXPECT_TRUE((*keeper)->ask("folder /tmp").has_error());
}

TEST(Supervisor, LeavesAloneWhatItIsToForget) {
  const auto folder = *TemporaryFolder::make("servers");
  auto keeper = Supervisor::start();
  ASSERT_TRUE(keeper.has_value()) << keeper.error().text;
  EXPECT_TRUE((*keeper)->guard_mount(folder.path()).has_value());
  EXPECT_TRUE((*keeper)->forget_mount(folder.path()).has_value());
  EXPECT_TRUE((*keeper)->guard_mount("not/absolute").has_error());
  EXPECT_TRUE((*keeper)->guard_mount("/two\nlines").has_error());
  EXPECT_TRUE((*keeper)->ask("nonsense").has_error());
  EXPECT_TRUE((*keeper)->ask("start").has_error());
}

TEST(FindProgram, NamesThePackageOfWhatIsMissing) {
  const auto shell = find_program("sh", "dash");
  ASSERT_TRUE(shell.has_value());
  EXPECT_TRUE(std::filesystem::exists(*shell));
  const auto missing = find_program("no-such-program-at-all", "no-such-package");
  ASSERT_TRUE(missing.has_error());
  EXPECT_EQ(missing.error().code, ErrorCode::kUnavailable);
  EXPECT_EQ(missing.error().text,
            "the program no-such-program-at-all is missing; install the Debian package "
            "no-such-package");
  const auto folder = *TemporaryFolder::make("servers");
  const std::vector<std::string> more = {folder.path()};
  std::filesystem::copy_file(*shell, folder.path() + "/no-such-program-at-all");
  EXPECT_TRUE(find_program("no-such-program-at-all", "no-such-package", more).has_value());
}

TEST(FreePort, IsOneThatNobodyListensOn) {
  const auto port = free_port();
  ASSERT_TRUE(port.has_value());
  EXPECT_GE(port->number(), 1024);
  EXPECT_FALSE(answers(port->number()));
}

// Nothing listens on either when the other is asked for.
TEST(FreePort, IsNobodyElsesUntilItsOwnerGoes) {
  std::vector<Port> ports;
  for (int i = 0; i < 600; ++i) ports.push_back(*free_port());
  std::set<std::uint16_t> numbers;
  for (const Port& port : ports) numbers.insert(port.number());
  EXPECT_EQ(numbers.size(), ports.size());
  ports.clear();
  EXPECT_TRUE(free_port().has_value());
}

// A process of its own that says its mark and ends.
std::string mark_of_one_that_ended() {
  int pipe[2] = {-1, -1};
  EXPECT_EQ(::pipe2(pipe, O_CLOEXEC), 0);
  const pid_t child = ::fork();
  if (child == 0) {
    const std::string mark = make_owner_mark();
    ::_exit(::write(pipe[1], mark.data(), mark.size()) < 0 ? 1 : 0);
  }
  ::close(pipe[1]);
  char bytes[100];
  const ssize_t got = ::read(pipe[0], bytes, sizeof bytes);
  ::close(pipe[0]);
  std::string mark(bytes, got > 0 ? static_cast<std::size_t>(got) : 0);
  // Its parent has not asked yet how it ended, so the system still knows it.
  siginfo_t how{};
  EXPECT_EQ(::waitid(P_PID, static_cast<id_t>(child), &how, WEXITED | WNOWAIT), 0);
  EXPECT_TRUE(is_abandoned(mark)) << mark;
  ::waitpid(child, nullptr, 0);
  return mark;
}

// `mark` with another number at `place`.
std::string with(const std::string& mark, std::size_t place, const std::string& number) {
  std::istringstream words(mark);
  std::string changed;
  std::string word;
  for (std::size_t i = 0; std::getline(words, word, '_'); ++i) {
    changed += (i == 0 ? "" : "_") + (i == place ? number : word);
  }
  return changed;
}

TEST(OwnerMark, IsAbandonedWhenItsProcessIsGone) {
  const std::string mine = make_owner_mark();
  EXPECT_LE(mine.size(), 42U);
  EXPECT_NE(make_owner_mark(), mine);
  EXPECT_FALSE(is_abandoned(mine));
  const std::string ended = mark_of_one_that_ended();
  EXPECT_TRUE(is_abandoned(ended)) << ended;
  // Whoever had our process's number before began at another time.
  EXPECT_TRUE(is_abandoned(with(mine, 2, "1")));
}

TEST(OwnerMark, OfAnotherMachineIsAbandonedAfterADay) {
  const std::string elsewhere = with(make_owner_mark(), 0, "00000001");
  EXPECT_FALSE(is_abandoned(elsewhere));
  const auto of_age = [&](std::int64_t seconds) {
    std::ostringstream began;
    began << std::hex << std::time(nullptr) - seconds;
    return with(elsewhere, 3, began.str());
  };
  EXPECT_FALSE(is_abandoned(of_age(std::int64_t{23} * 3600)));
  EXPECT_TRUE(is_abandoned(of_age(std::int64_t{25} * 3600)));
}

TEST(OwnerMark, WhatIsNoneIsNobodysToRemove) {
  const std::string ended = mark_of_one_that_ended();
  for (const std::string& name :
       {std::string(), std::string("settings"), std::string("monthly"), std::string("1_2_3_4"),
        std::string("00000001_0_0_0"), std::string("00000001_0_0_0_0_0"), ended + "_", ended + " ",
        " " + ended, "0" + ended, ended.substr(0, ended.rfind('_'))}) {
    EXPECT_FALSE(is_abandoned(name)) << name;
  }
}

TEST(ChildProcess, TellsAnExitCodeFromASignal) {
  const auto exits = ChildProcess::start({"/bin/sh", "-c", "exit 9"}, {}).value();
  exits->wait();
  exits->terminate();
  EXPECT_EQ(exits->exit_code(), 9);
  EXPECT_EQ(exits->signal(), 0);

  const auto sleeps = ChildProcess::start({"/bin/sh", "-c", "exec sleep 1000"}, {}).value();
  EXPECT_FALSE(sleeps->wait_until(std::chrono::steady_clock::now()));
  sleeps->terminate();
  EXPECT_EQ(sleeps->exit_code(), std::nullopt);
  EXPECT_EQ(sleeps->signal(), SIGKILL);
  EXPECT_EQ(::waitpid(sleeps->id(), nullptr, WNOHANG), -1) << "it left a zombie";
}

}  // namespace
}  // namespace causalcheck
