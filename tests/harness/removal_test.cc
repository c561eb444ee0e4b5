#include "harness/support/files/removal.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <functional>
#include <string>

#include "tests/scratch_folder.h"

namespace causalcheck {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class Removal : public testing::Test {
 protected:
  void SetUp() override {
    scratch_.write("mine/invoice", "paid");
    scratch_.write("ours/a/file", "");
    scratch_.write("ours/z", "");
  }
  void TearDown() override { EXPECT_EQ(scratch_.read("mine/invoice"), "paid"); }

  /// Expects `holds` in a child process, where `source` is mounted on `target`.
  void expect_with_mount(const std::string& source, const std::string& target,
                         const std::function<bool()>& holds) {
    constexpr int kCannotMount = 2;
    const pid_t child = ::fork();
    if (child == 0) {
      if (::unshare(CLONE_NEWUSER | CLONE_NEWNS) != 0 ||
          ::mount((scratch_ / source).c_str(), (scratch_ / target).c_str(), nullptr, MS_BIND,
                  nullptr) != 0)
        ::_exit(kCannotMount);
      ::_exit(holds() ? 0 : 1);
    }
    int status = 0;
    ASSERT_EQ(::waitpid(child, &status, 0), child);
    if (WEXITSTATUS(status) == kCannotMount) GTEST_SKIP() << "it needs user namespaces";
    EXPECT_EQ(status, 0);
  }

  static bool is_refused(const Attempt<void>& done, const std::string& why) {
    return !done && done.error().text.find(why) != std::string::npos;
  }

  const ScratchFolder scratch_{};
};

TEST_F(Removal, TakesLinksAndReadOnlyFoldersAndFollowsNoLink) {
  std::filesystem::create_directory_symlink(scratch_ / "mine", scratch_ / "ours/a/link");
  std::filesystem::permissions(scratch_ / "ours/a", std::filesystem::perms::none);
  EXPECT_TRUE(remove_tree(scratch_ / "ours"));
  EXPECT_THAT(scratch_.content(), ElementsAre("mine", "mine/invoice"));
  EXPECT_TRUE(remove_tree(scratch_ / "ours"));

  std::filesystem::create_directory_symlink(scratch_ / "mine", scratch_ / "ours");
  EXPECT_THAT(empty_folder(scratch_ / "ours").error().text, HasSubstr("ours is a symbolic link"));
  EXPECT_TRUE(remove_tree(scratch_ / "ours"));
  EXPECT_FALSE(std::filesystem::is_symlink(scratch_ / "ours"));
}

TEST_F(Removal, EntersNoMountOfTheSameFileSystemAndTakesTheRest) {
  expect_with_mount("mine", "ours/a", [this] {
    return is_mount_point(AT_FDCWD, scratch_ / "ours/a") &&
           !is_mount_point(AT_FDCWD, scratch_ / "ours") &&
           is_refused(remove_tree(scratch_ / "ours"), "ours/a is a mount point") &&
           !std::filesystem::exists(scratch_ / "ours/z");
  });
}

TEST_F(Removal, EmptiesNoFolderThatIsAMount) {
  expect_with_mount("mine", "ours", [this] {
    return is_refused(empty_folder(scratch_ / "ours"), "ours is a mount point") &&
           is_refused(remove_tree(scratch_ / "ours"), "ours is a mount point");
  });
}

TEST_F(Removal, LeavesAMountedFile) {
  expect_with_mount("mine/invoice", "ours/z", [this] {
    return is_refused(empty_folder(scratch_ / "ours"), "ours/z is a mount point");
  });
}

}  // namespace
}  // namespace causalcheck
