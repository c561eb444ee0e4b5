// A disk that loses its power: what is left on it, and that nothing is left of it.
#include "adapters/support/servers/loop_disk.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <spawn.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <fstream>
#include <functional>
#include <iterator>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "tests/adapters/loop_disk_here.h"
#include "tests/adapters/watching.h"
#include "tests/scratch_folder.h"

namespace causalcheck {
namespace {

namespace fs = std::filesystem;

/// The arguments of a process; empty when it is no more, which may happen at any time.
std::string arguments_of(const fs::path& process) {
  const int file = ::open((process / "cmdline").c_str(), O_RDONLY | O_CLOEXEC);
  std::string bytes(4096, '\0');
  const ssize_t got = file < 0 ? 0 : ::read(file, bytes.data(), bytes.size());
  if (file >= 0) ::close(file);
  bytes.resize(static_cast<std::size_t>(std::max<ssize_t>(got, 0)));
  return bytes;
}

enum class Sync { kNo, kYes };

void write(const fs::path& path, std::string_view bytes, Sync sync) {
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
  ASSERT_GE(file, 0) << path;
  ASSERT_EQ(::write(file, bytes.data(), bytes.size()), static_cast<ssize_t>(bytes.size()));
  if (sync == Sync::kYes) {
    ASSERT_EQ(::fsync(file), 0);
  }
  ::close(file);
}

/// What is mounted at `folder`, or at some folder below it: DEVICE PATH; empty when nothing is.
/// Other tests have disks of their own mounted meanwhile.
std::string mounted_below(const fs::path& folder) {
  std::ifstream mounts("/proc/self/mounts");
  for (std::string line; std::getline(mounts, line);) {
    const std::size_t path = line.find(' ') + 1;
    const std::size_t end = line.find(' ', path);
    if ((line.substr(path, end - path) + "/").starts_with(folder.string() + "/")) {
      return line.substr(0, end);
    }
  }
  return {};
}

/// The file that is attached to the device of `mount`; empty when none is. A number that is free
/// again is soon that of another disk, over another file.
std::string file_of(const std::string& mount) {
  const fs::path device = mount.substr(0, mount.find(' '));
  return content_of("/sys/block/" + device.filename().string() + "/loop/backing_file");
}

TEST(LoopDisk, KeepsWhatWasSyncedAndLosesTheRest) {
  NEEDS_A_LOOP_DISK();
  const auto disk = LoopDisk::make().value();
  const fs::path folder = disk->folder();
  write(folder / "synced", "kept", Sync::kYes);
  write(folder / "only-written", "gone", Sync::kNo);
  ASSERT_EQ(content_of(folder / "only-written"), "gone");
  ASSERT_TRUE(disk->cut_power().has_value());
  const int late = ::open((folder / "late").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
  EXPECT_LT(late, 0) << "a disk without power took a file";
  if (late >= 0) ::close(late);
  ASSERT_TRUE(disk->restore_power().has_value());
  EXPECT_EQ(content_of(folder / "synced"), "kept");
  EXPECT_NE(content_of(folder / "only-written"), "gone");
  write(folder / "after", "works again", Sync::kYes);
  EXPECT_EQ(content_of(folder / "after"), "works again");
}

TEST(LoopDisk, LeavesNothingBehind) {
  NEEDS_A_LOOP_DISK();
  auto disk = LoopDisk::make().value();
  const fs::path folder = disk->folder();
  const std::string mount = mounted_below(folder);
  ASSERT_NE(mount, "");
  const std::string file = file_of(mount);
  ASSERT_NE(file, "");
  disk.reset();
  EXPECT_EQ(mounted_below(folder), "");
  EXPECT_TRUE(eventually([&] { return file_of(mount) != file; })) << mount;
  EXPECT_FALSE(fs::exists(folder));
}

TEST(LoopDisk, DoesNotComeBackWhileSomebodyUsesIt) {
  NEEDS_A_LOOP_DISK();
  const auto disk = LoopDisk::make().value();
  const int held = ::open(disk->folder().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  ASSERT_TRUE(disk->cut_power().has_value());
  EXPECT_TRUE(disk->restore_power().has_error());
  ::close(held);
  EXPECT_TRUE(disk->restore_power().has_value());
}

TEST(LoopDisk, ComesBackWhileAnotherMountNamespaceHasACopy) {
  NEEDS_A_LOOP_DISK();
  const auto disk = LoopDisk::make().value();
  int other = -1;
  std::thread([&other] {
    if (::unshare(CLONE_NEWNS) == 0 &&
        ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0)
      other = ::open("/proc/thread-self/ns/mnt", O_RDONLY | O_CLOEXEC);
  }).join();
  ASSERT_GE(other, 0);
  EXPECT_TRUE(disk->lose_power().has_value());
  write(disk->folder() / "after", "works again", Sync::kYes);
  EXPECT_EQ(content_of(disk->folder() / "after"), "works again");
  ::close(other);
}

// The whole harness is killed while it fuzzes a store on such a disk.
TEST(LoopDisk, GoesWithAHarnessThatIsKilled) {
  NEEDS_A_LOOP_DISK();
  ScratchFolder scratch;
  // Whatever it mounts lies there.
  std::string temporary = "TMPDIR=" + scratch.path();
  std::vector<char*> environment = {temporary.data()};
  for (char** other = environ; *other != nullptr; ++other) {
    if (!std::string_view(*other).starts_with("TMPDIR=")) environment.push_back(*other);
  }
  environment.push_back(nullptr);
  const std::string out = scratch / "out";
  std::array<const char*, 12> words = {
      CAUSALCHECK_PROGRAM, "fuzz",  "sqlite?disk=loop", "--faults", "power-loss", "--time", "60s",
      "--keep-going",      "--out", out.c_str(),        nullptr,    nullptr};
  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  for (const int descriptor : {1, 2}) {
    ::posix_spawn_file_actions_addopen(&files, descriptor, "/dev/null", O_WRONLY, 0);
  }
  pid_t harness = 0;
  ASSERT_EQ(::posix_spawn(&harness, words[0], &files, nullptr,
                          const_cast<char* const*>(words.data()), environment.data()),
            0);
  ::posix_spawn_file_actions_destroy(&files);
  std::string mount;
  EXPECT_TRUE(eventually([&] {
    mount = mounted_below(scratch.path());
    return !mount.empty();
  }));
  const std::string file = file_of(mount);
  // The store is at work there.
  const fs::path store = fs::path(mount.substr(mount.find(' ') + 1)) / "causalcheck-store";
  EXPECT_TRUE(eventually([&] { return fs::exists(store); })) << store;
  ::kill(harness, SIGKILL);
  ::waitpid(harness, nullptr, 0);
  ASSERT_NE(mount, "");
  EXPECT_TRUE(eventually([&] { return mounted_below(scratch.path()).empty(); })) << mount;
  EXPECT_TRUE(eventually([&] { return file_of(mount) != file; })) << mount;
  // Nobody has the path in its arguments any more: the child is gone as well.
  EXPECT_TRUE(eventually([&] {
    for (const auto& entry : fs::directory_iterator("/proc")) {
      if (arguments_of(entry.path()).find(store.string()) != std::string::npos) return false;
    }
    return true;
  }));
  const fs::path place = store.parent_path().parent_path();
  EXPECT_TRUE(eventually([&] { return !fs::exists(place); })) << place;
}

}  // namespace
}  // namespace causalcheck
