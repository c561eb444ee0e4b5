#include "harness/support/files/temporary_folder.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <string>

#include "tests/scratch_folder.h"

namespace causalcheck {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;

/// Makes a folder with something in it in a process that is then killed; its path.
std::string left_by_a_killed_process(const std::string& place) {
  int told[2];
  EXPECT_EQ(::pipe(told), 0);
  const pid_t pid = ::fork();
  if (pid == 0) {
    const auto folder = TemporaryFolder::make_in(place, "killed");
    fs::create_directories(folder->path() + "/some/thing");
    const std::string& path = folder->path();
    if (::write(told[1], path.data(), path.size()) < 0) ::_exit(1);
    ::close(told[1]);
    ::raise(SIGKILL);
  }
  ::close(told[1]);
  std::string path(4096, '\0');
  const ssize_t got = ::read(told[0], path.data(), path.size());
  ::close(told[0]);
  EXPECT_EQ(::waitpid(pid, nullptr, 0), pid);
  path.resize(got > 0 ? static_cast<std::size_t>(got) : 0);
  return path;
}

TEST(TemporaryFolder, GoesWithItsOwner) {
  const ScratchFolder scratch;
  std::string path;
  {
    const auto folder = TemporaryFolder::make_in(scratch.path(), "test").value();
    path = folder.path();
    EXPECT_THAT(path, StartsWith(scratch / "causalcheck-test-"));
    fs::create_directories(path + "/some/thing");
  }
  EXPECT_THAT(scratch.content(), IsEmpty());
}

TEST(TemporaryFolder, OfAKilledProcessGoesWhenTheNextOneIsMade) {
  const ScratchFolder scratch;
  const std::string left = left_by_a_killed_process(scratch.path());
  ASSERT_TRUE(fs::exists(left + "/some/thing")) << left;
  const auto next = TemporaryFolder::make_in(scratch.path(), "test").value();
  EXPECT_FALSE(fs::exists(left));
  EXPECT_FALSE(fs::exists(left + ".in-use"));
  EXPECT_TRUE(fs::is_empty(next.path()));
}

TEST(TemporaryFolder, IsLeftAloneWhileItHasAnOwner) {
  const ScratchFolder scratch;
  const auto first = TemporaryFolder::make_in(scratch.path(), "test").value();
  const auto second = TemporaryFolder::make_in(scratch.path(), "test").value();
  EXPECT_TRUE(fs::exists(first.path()));
  // Also for another process.
  const std::string left = left_by_a_killed_process(scratch.path());
  EXPECT_TRUE(fs::exists(first.path()));
  EXPECT_TRUE(fs::exists(left));
}

TEST(TemporaryFolder, RemovesNothingThatIsNotKnownToBeOne) {
  const ScratchFolder scratch;
  scratch.write("causalcheck-notes/mine.txt", "keep");
  scratch.write("causalcheck-notes.in-use", "");
  scratch.write("causalcheck-my-backup/mine.txt", "keep");
  scratch.write("causalcheck-my-backup.in-use", "keep");
  scratch.write("other/mine.txt", "keep");
  scratch.write("other.in-use", "keep");
  fs::create_directory_symlink(scratch / "other", scratch / "causalcheck-link");
  const auto before = scratch.content();
  { const auto folder = TemporaryFolder::make_in(scratch.path(), "test").value(); }
  EXPECT_EQ(scratch.content(), before);
}

TEST(TemporaryFolder, SaysWhereItCannotBe) {
  const ScratchFolder scratch;
  const auto answer = TemporaryFolder::make_in(scratch / "nowhere", "test");
  ASSERT_TRUE(answer.has_error());
  EXPECT_THAT(answer.error().text, HasSubstr("nowhere/causalcheck-test-"));
}

}  // namespace
}  // namespace causalcheck
