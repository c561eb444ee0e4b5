// What a simulated power loss leaves of single file calls, and what watching does to a process.
#include "adapters/hosts/disk/disk_model.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <fstream>
#include <map>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "tests/folder/file_idioms.h"
#include "tests/folder/watched_child.h"

namespace causalcheck {
namespace {

using ::testing::HasSubstr;
using ::testing::MatchesRegex;
using ::testing::Optional;

class Disk : public ::testing::Test {
 protected:
  void SetUp() override {
    if (!folder().why_unwatched().empty()) GTEST_SKIP() << folder().why_unwatched();
  }
  WatchedFolder& folder() { return children_.folder(); }

  /// Leaves only the durable file "f".
  void begin_with(const std::string& bytes) {
    ASSERT_TRUE(folder().clear().has_value());
    ASSERT_TRUE(child_succeeds(children_.start([&] { std::ofstream("f") << bytes; })));
    ASSERT_TRUE(folder().keep_everything().has_value());
  }

  /// Makes `calls` until `point`, and cuts the power. Returns where it fell and what is left.
  std::string cut_at(KillPoint point, const FileCalls& calls, PowerCut::Data data) {
    folder().aim(point, [] {});
    const pid_t child = children_.start(calls);
    folder().await_kill(std::chrono::minutes(1), std::chrono::minutes(1));
    const std::string where = folder().disarm().value_or("nowhere");
    EXPECT_TRUE(folder().lose_power({.data = data}).has_value());
    EXPECT_FALSE(child_succeeds(child));
    return where + ": " + folder_text(folder().path());
  }

  WatchedChildren children_{};
};

TEST_F(Disk, KeepsWhatLinuxGuaranteesAndNoMore) {
  for (const FileIdiom& idiom : file_idioms()) {
    SCOPED_TRACE(idiom.name);
    EXPECT_EQ(children_.outcome(idiom.calls, {}), idiom.durable);
  }
}

TEST_F(Disk, ZeroesAnUnsyncedAppendOnlyWithinTheLastBlock) {
  const FileCalls append = [] { std::ofstream("f", std::ios::app) << std::string(5000, 'n'); };
  for (const auto& [synced, left] : {std::pair{3U, "f=ooo_*4093"}, {4096U, "f=o*4096"}}) {
    begin_with(std::string(synced, 'o'));
    ASSERT_TRUE(child_succeeds(children_.start(append)));
    ASSERT_TRUE(folder().lose_power({.zeroes_tails = true}).has_value());
    EXPECT_EQ(folder_text(folder().path()), left);
  }
}

TEST_F(Disk, TakesOnlyAFileThatIsReallyOldForDurable) {
  const ScratchFolder outside;
  outside.write("old", "kept");
  struct statx status {};
  ASSERT_EQ(::statx(AT_FDCWD, (outside / "old").c_str(), 0, STATX_BTIME, &status), 0);
  if ((status.stx_mask & STATX_BTIME) == 0) GTEST_SKIP() << "files have no time of birth here";
  std::this_thread::sleep_for(std::chrono::milliseconds(1100));  // the model counts whole seconds
  begin_with("x");
  ASSERT_TRUE(child_succeeds(children_.start([&] {
    std::ofstream(outside / "new") << "lost";
    const std::array<timespec, 2> long_ago{{{1, 0}, {1, 0}}};
    if (::utimensat(AT_FDCWD, (outside / "new").c_str(), long_ago.data(), 0) != 0) ::_exit(1);
    for (const char* const name : {"new", "old"}) {
      if (::link((outside / name).c_str(), name) != 0) ::_exit(1);
    }
    if (::fsync(::open(".", O_RDONLY)) != 0) ::_exit(1);
  })));
  ASSERT_TRUE(folder().lose_power({}).has_value());
  EXPECT_EQ(folder_text(folder().path()), "f=x new= old=kept");
}

TEST_F(Disk, KeepsWhatThreadsSyncAtOnePositionOfAnAllocatedFile) {
  constexpr std::size_t kThreads = 4;
  constexpr std::size_t kRecords = 30;
  const std::string record(5000, 'r');
  begin_with("");
  ASSERT_TRUE(child_succeeds(children_.start([&] {
    const int file = ::open("f", O_WRONLY);
    if (::posix_fallocate(file, 0, 4 << 20) != 0 || ::fsync(file) != 0) ::_exit(1);
    const auto append = [&] {
      for (std::size_t i = 0; i < kRecords; ++i) {
        if (::write(file, record.data(), record.size()) < 0 || ::fdatasync(file) != 0) ::_exit(1);
      }
    };
    std::array<std::thread, kThreads> threads;
    for (std::thread& thread : threads) thread = std::thread(append);
    for (std::thread& thread : threads) thread.join();
    if (::write(file, "lost", 4) != 4) ::_exit(1);
  })));
  ASSERT_TRUE(folder().lose_power({}).has_value());
  std::string kept;
  std::getline(std::ifstream(folder().path() + "/f"), kept, '\0');
  EXPECT_EQ(kept.size(), kThreads * kRecords * record.size());
}

/// Writes 4,096 times "n" to "f" with the system call `name`.
FileCalls large_write(const std::string& name, int flags) {
  return [name, flags] {
    std::string bytes(4096, 'n');
    const iovec whole{bytes.data(), bytes.size()};
    const int file = ::open("f", O_WRONLY | flags);
    const int source = ::memfd_create("source", 0);
    ssize_t written = ::pwritev(source, &whole, 1, 0);
    if (name == "write") written = ::write(file, bytes.data(), bytes.size());
    if (name == "writev") written = ::writev(file, &whole, 1);
    if (name == "pwritev2") written = ::pwritev2(file, &whole, 1, 0, RWF_DSYNC);
    if (name == "sendfile") written = ::sendfile(file, source, nullptr, bytes.size());
    if (written < 0 || ::unlink("f") != 0) ::_exit(1);
  };
}

TEST_F(Disk, TearsASynchronousWrite) {
  const std::map<std::string, int> ways{
      {"write", O_DSYNC}, {"writev", O_SYNC}, {"pwritev2", 0}, {"sendfile", O_DSYNC}};
  for (const auto& [name, flags] : ways) {
    begin_with(std::string(4096, 'o'));
    EXPECT_THAT(cut_at({.tears = true}, large_write(name, flags), PowerCut::Data::kTorn),
                MatchesRegex("during " + name + " of f: f=.*(n.*o|o.*n).*"));
  }
  begin_with("old");
  EXPECT_THAT(
      cut_at({.tears = true}, large_write("write", O_DSYNC | O_APPEND), PowerCut::Data::kCutShort),
      MatchesRegex("during write of f: f=oldn\\*[0-9]+"));
}

TEST_F(Disk, TearsNoWriteThatHasReturnedOrNotBegun) {
  const FileCalls calls = large_write("write", O_DSYNC);
  begin_with("old");
  EXPECT_THAT(cut_at({.calls = 2, .tears = true}, calls, PowerCut::Data::kTorn),
              MatchesRegex("before unlink(at)? of f: f=n\\*4096"));
  begin_with("old");
  EXPECT_EQ(cut_at({}, calls, PowerCut::Data::kKept), "before write of f: f=old");
}

TEST_F(Disk, AnImageDoesNotForgetASynchronousWriteThatIsUnderWay) {
  const auto losses_of = [this](SyncKind sync, FileWrite::Place place) {
    begin_with("");
    const std::string path = folder().path() + "/f";
    DiskModel disk(folder().path());
    struct stat status {};
    EXPECT_EQ(::stat(path.c_str(), &status), 0);
    disk.expect_write(1, disk.find(status), {sync, place, 0, 3, "new"});
    disk.catch_up(2);
    static_cast<void>(disk.current());
    std::ofstream(path, std::ios::app) << "new";
    std::vector<std::string> losses;
    static_cast<void>(disk.after({}, losses));
    return losses.size();
  };
  for (const auto place : {FileWrite::Place::kGiven, FileWrite::Place::kEnd}) {
    EXPECT_EQ(losses_of(SyncKind::kData, place), 0U);
    EXPECT_EQ(losses_of(SyncKind::kAll, place), 0U);
    EXPECT_EQ(losses_of(SyncKind::kNone, place), 1U);
  }
}

TEST_F(Disk, HoldsTheNextSynchronousWriteOfARunningServer) {
  begin_with("");
  EXPECT_FALSE(folder().hold_synchronous_write(std::chrono::minutes(1)));
  const pid_t child = children_.start([] {
    const int file = ::open("f", O_WRONLY | O_APPEND | O_DSYNC);
    while (::write(file, "ab", 2) == 2) ::usleep(1000);
  });
  for (int tries = 0; !folder().hold_synchronous_write(std::chrono::minutes(1)); ++tries) {
    ASSERT_LT(tries, 60'000);
    ::usleep(1000);
  }
  EXPECT_EQ(folder().lose_power({.data = PowerCut::Data::kCutShort}).value(),
            "last 1 byte of f dropped");
  EXPECT_FALSE(child_succeeds(child));
  EXPECT_THAT(folder_text(folder().path()), MatchesRegex("f=(ab)+a"));
}

/// Makes file calls under a fast timer. Exits with code 1 as soon as one fails with EINTR.
FileCalls calls_under_signals(int handler_flags, int calls) {
  return [handler_flags, calls] {
    struct sigaction action {};
    action.sa_handler = [](int) {};
    ::sigaction(SIGALRM, &action, nullptr);
    action.sa_flags = handler_flags;
    ::sigaction(SIGALRM, &action, nullptr);
    ::mkdir("d", S_IRWXU);
    const itimerval often{{0, 100}, {0, 100}};
    ::setitimer(ITIMER_REAL, &often, nullptr);
    for (int i = 0; i < calls; ++i) {
      if (::mkdir("d", S_IRWXU) != 0 && errno == EINTR) ::_exit(1);
    }
  };
}

TEST_F(Disk, NoticesTheEintrThatWatchingCauses) {
  ASSERT_FALSE(child_succeeds(children_.start(calls_under_signals(0, 100'000))));
  EXPECT_THAT(folder().interruption(), Optional(HasSubstr("SA_RESTART")));
  ASSERT_TRUE(folder().clear().has_value());
  EXPECT_TRUE(child_succeeds(children_.start(calls_under_signals(SA_RESTART, 500))));
  EXPECT_EQ(folder().interruption(), std::nullopt);
  folder().watch_launches(false);
  EXPECT_TRUE(child_succeeds(children_.start(calls_under_signals(0, 20'000))));
}

}  // namespace
}  // namespace causalcheck
