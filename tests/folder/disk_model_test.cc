// What a simulated power loss leaves of single file calls, and what watching does to a process.
#include "adapters/hosts/disk/disk_model.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <linux/fs.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "adapters/hosts/disk/folder_archive.h"
#include "adapters/hosts/disk/traced_thread.h"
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

  /// What a power loss says after `call` on the file "f". None if this file system refuses it.
  std::optional<std::string> loss_after(bool (*call)(int file)) {
    begin_with("old");
    if (!child_succeeds(children_.start([call] { ::_exit(call(::open("f", O_RDWR)) ? 0 : 1); }))) {
      return std::nullopt;
    }
    return folder().lose_power({}).value();
  }

  WatchedChildren children_{};
};

TEST_F(Disk, KeepsWhatLinuxGuaranteesAndNoMore) {
  for (const FileIdiom& idiom : file_idioms()) {
    SCOPED_TRACE(idiom.name);
    EXPECT_EQ(children_.outcome(idiom.calls, {}), idiom.durable);
  }
}

TEST_F(Disk, AKillLeavesUnsyncedDataToALaterPowerLoss) {
  const auto left_after = [&](bool keeps_page_cache, const FileCalls& recovery) {
    folder().keep_page_cache(false);
    begin_with("old");
    folder().keep_page_cache(keeps_page_cache);
    for (const FileCalls& calls :
         {FileCalls([] { std::ofstream("f", std::ios::app) << "new"; }), recovery}) {
      EXPECT_TRUE(child_succeeds(children_.start(calls)));
      EXPECT_TRUE(folder().keep_everything().has_value());
      EXPECT_EQ(folder_text(folder().path()), "f=oldnew");
    }
    EXPECT_TRUE(folder().lose_power({}).has_value());
    return folder_text(folder().path());
  };
  EXPECT_EQ(left_after(true, [] {}), "f=old");
  EXPECT_EQ(left_after(true, [] { MUST(::fsync(::open("f", O_RDONLY)) == 0); }), "f=oldnew");
  EXPECT_EQ(left_after(false, [] {}), "f=oldnew");
}

TEST_F(Disk, KeepsOrUndoesAShiftAsAWhole) {
  const std::vector<FileIdiom> idioms = shifting_idioms();
  if (idioms.empty()) GTEST_SKIP() << "TMPDIR has to be on ext4 or XFS";
  for (const FileIdiom& idiom : idioms) {
    SCOPED_TRACE(idiom.name);
    EXPECT_EQ(children_.outcome(idiom.calls, {}), idiom.durable);
  }
  for (const FileSystem model : {FileSystem::kJournal, FileSystem::kPosix}) {
    EXPECT_EQ(children_.outcome(idioms.front().calls, {model, PowerCut::Names::kKept}), "f=bb");
  }
}

TEST_F(Disk, ACallThatTheModelLacksIsABlindSpot) {
  const auto loss = loss_after([](int file) {
    struct {  // space_resv
      std::int64_t type = 0, start = 0, length = 2;
      std::array<std::int32_t, 6> unused{};
    } range;
    return ::ioctl(file, _IOW('X', 43, decltype(range)), &range) ==
           0;  // an old way to punch a hole
  });
  if (!loss) GTEST_SKIP() << "TMPDIR has to be on a file system with holes";
  EXPECT_THAT(*loss, HasSubstr("not simulated: the store changes f by ioctl 0x4030582b"));
  EXPECT_THAT(folder().blind_spot(), Optional(HasSubstr("which the model of the disk lacks")));
  EXPECT_EQ(folder_text(folder().path()), "f=__d");
}

TEST_F(Disk, OnlyTheAttributeForSynchronousWritesIsABlindSpot) {
  const auto loss = loss_after([](int file) {
    int attributes = 0;
    ::ioctl(file, FS_IOC_GETFLAGS, &attributes);
    attributes |= FS_SYNC_FL;
    ::ioctl(file, FS_IOC_SETFLAGS, &attributes);
    return true;
  });
  EXPECT_THAT(loss, Optional(HasSubstr("the store changes when f is durable")));
  EXPECT_THAT(loss_after([](int file) {
                int attributes = FS_NOATIME_FL;
                ::ioctl(file, FS_IOC_SETFLAGS, &attributes);
                return true;
              }),
              Optional(std::string("nothing lost")));
}

TEST_F(Disk, AWhiteoutIsABlindSpot) {
  const auto loss = loss_after(
      [](int) { return ::renameat2(AT_FDCWD, "f", AT_FDCWD, "g", RENAME_WHITEOUT) == 0; });
  if (!loss) GTEST_SKIP() << "TMPDIR has to be on a file system with whiteouts";
  EXPECT_THAT(*loss, HasSubstr("not simulated: f is a device or a whiteout"));
}

TEST_F(Disk, KeepsASyncedClone) {
  const std::string large(1U << 20U, 'o');
  begin_with(large);
  const bool has_cloned = child_succeeds(children_.start([&] {
    std::ofstream("g") << std::string(large.size(), 'n');
    const int file = ::open("f", O_WRONLY);
    if (::ioctl(file, FICLONE, ::open("g", O_RDONLY)) != 0) ::_exit(1);
    MUST(::fsync(file) == 0 && ::unlink("g") == 0 && ::fsync(::open(".", O_RDONLY)) == 0);
  }));
  if (!has_cloned) GTEST_SKIP() << "TMPDIR has to be on XFS or btrfs";
  ASSERT_TRUE(folder().lose_power({}).has_value());
  EXPECT_EQ(folder_text(folder().path()), "f=n*1048576");
}

TEST_F(Disk, ADirectWriteSyncsOnlyItsSectorsUnlessTheCacheHasChanges) {
  for (const auto& [is_direct, left] : {std::pair{true, "n*512o*512"}, {false, "n*1024"}}) {
    begin_with(std::string(1024, 'o'));
    const std::string path = folder().path() + "/f";
    DiskModel disk(folder().path());
    struct stat status {};
    ASSERT_EQ(::stat(path.c_str(), &status), 0);
    disk.expect_write(1, disk.find(status), {.offset = 512, .length = 512, .is_direct = is_direct});
    disk.expect_write(1, disk.find(status),
                      {.sync = SyncKind::kData, .length = 512, .is_direct = true});
    std::fstream(path) << std::string(1024, 'n');
    std::vector<std::string> losses;
    ASSERT_TRUE(fill_folder(folder().path(), disk.after({}, losses)).has_value());
    EXPECT_EQ(folder_text(folder().path()), std::string("f=") + left);
  }
}

class FailedSync : public Disk {
 protected:
  void SetUp() override {
    Disk::SetUp();
    if (!TracedThread(::getpid()).share(STDERR_FILENO).is_open()) {
      GTEST_SKIP() << "it needs Linux 5.6, and a sandbox that allows pidfd_getfd";
    }
  }

  /// Makes `calls` on the file "f", whose first sync drops what it should write. Returns what a
  /// restart then finds.
  std::string after_failed_sync(const FileCalls& calls, bool drops = true) {
    begin_with("old");
    folder().fail_calls({.first = IoError::Calls::kSyncs,
                         .is_disk_full = false,
                         .drops_unsynced = drops,
                         .limit = std::chrono::minutes(1)});
    EXPECT_TRUE(child_succeeds(children_.start(calls)));
    EXPECT_TRUE(folder().keep_everything().has_value());
    return folder_text(folder().path());
  }
};

bool fails(ssize_t result) { return result < 0 && errno == EIO; }

/// Writes to "f" through a description of its own, whose sync fails.
int fail_a_sync() {
  const int file = ::open("f", O_RDWR);
  MUST(::write(file, "new", 3) == 3 && fails(::fsync(file)));
  return file;
}

TEST_F(FailedSync, IsReportedOnceToEachOpenDescription) {
  const std::map<std::string, ssize_t (*)(int)> syncs{
      {"fsync", [](int file) -> ssize_t { return ::fsync(file); }},
      {"fdatasync", [](int file) -> ssize_t { return ::fdatasync(file); }},
      {"syncfs", [](int file) -> ssize_t { return ::syncfs(file); }},
      {"sync_file_range",
       [](int file) -> ssize_t {
         return ::sync_file_range(file, 0, 0, SYNC_FILE_RANGE_WAIT_AFTER);
       }},
      {"RWF_DSYNC", [](int file) {
         char byte = 'x';
         const iovec one{&byte, 1};
         return ::pwritev2(file, &one, 1, 4096, RWF_DSYNC);
       }}};
  for (const auto& [name, sync] : syncs) {
    SCOPED_TRACE(name);
    const FileCalls calls = [sync_of = sync] {
      const std::array others{::open("f", O_WRONLY), ::open("f", O_RDWR)};
      MUST(::fsync(fail_a_sync()) == 0 && ::fsync(::open("f", O_RDWR)) == 0);
      for (const int other : others) MUST(fails(sync_of(other)) && sync_of(other) >= 0);
    };
    EXPECT_THAT(after_failed_sync(calls), ::testing::StartsWith("f=old"));
  }
}

TEST_F(FailedSync, BelongsToADescriptionAndNotToItsNumber) {
  EXPECT_EQ(after_failed_sync([] {
              const int other = ::open("f", O_RDONLY);
              const int closed = ::open("f", O_RDONLY);
              const int earlier_copy = ::dup(other);
              MUST(::flock(closed, LOCK_EX) == 0);
              fail_a_sync();
              MUST(::close(closed) == 0 && ::open("f", O_RDONLY) == closed);
              MUST(::fsync(closed) == 0 && ::flock(closed, LOCK_EX | LOCK_NB) == 0);
              const int later_copy = ::dup(other);
              MUST(::close(other) == 0);
              MUST(child_succeeds(start_child(".", [=] { MUST(fails(::fsync(later_copy))); })));
              MUST(::fsync(earlier_copy) == 0);
            }),
            "f=old");
}

TEST_F(FailedSync, IsReportedToAProcessThatHasMadeNoCallYet) {
  EXPECT_EQ(after_failed_sync([] {
              const int inherited = ::open("f", O_RDONLY);
              std::array<int, 2> go{};
              MUST(::pipe(go.data()) == 0);
              const pid_t flusher = start_child(".", [&] {
                char byte = 0;
                MUST(::close(go[1]) == 0 && ::read(go[0], &byte, 1) == 0);
                MUST(fails(::fsync(inherited)) && ::fsync(inherited) == 0);
              });
              MUST(::close(inherited) == 0);
              fail_a_sync();
              MUST(::close(go[1]) == 0 && child_succeeds(flusher));
            }),
            "f=old");
}

TEST_F(FailedSync, LosesNothingUnlessTheOtherDescriptionsHearOfIt) {
  const auto calls_with = [](int signal) {
    return [signal] {
      const int other = ::open("f", O_RDWR);
      MUST(::fcntl(other, F_SETSIG, signal) == 0);
      fail_a_sync();
      MUST(::fsync(other) == 0 && ::fcntl(other, F_GETSIG) == signal);
    };
  };
  EXPECT_EQ(after_failed_sync(calls_with(0), false), "f=new");
  EXPECT_EQ(after_failed_sync(calls_with(SIGUSR1)), "f=new");  // it cannot be marked
}

TEST_F(FailedSync, DoesNotUndoALaterMappingOrHole) {
  EXPECT_EQ(after_failed_sync([] {
              void* const map = ::mmap(nullptr, 3, PROT_WRITE, MAP_SHARED, fail_a_sync(), 0);
              *static_cast<char*>(map) = 'f';
              MUST(::msync(map, 3, MS_SYNC) == 0);
            }),
            "f=few");
  EXPECT_EQ(after_failed_sync([] {
              const int file = fail_a_sync();
              MUST(::fallocate(file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, 4096) == 0);
              MUST(::fsync(file) == 0);
            }),
            "f=___");
}

TEST_F(Disk, AShortPwriteUnderOAppendLeavesThePosition) {
  begin_with("old");
  folder().fail_calls({.short_by = 1, .limit = std::chrono::minutes(1)});
  EXPECT_TRUE(child_succeeds(children_.start([] {
    const int file = ::open("f", O_RDWR | O_APPEND);
    MUST(::pwrite(file, "new", 3, 0) < 3 && ::lseek(file, 0, SEEK_CUR) == 0);
  })));
}

TEST(FolderArchive, TarUnpacksTheSameFolder) {
  namespace fs = std::filesystem;
  constexpr std::uint64_t kBeyondOctal = 9ULL << 30U;
  const ScratchFolder scratch;
  const std::string own = scratch / "own";
  const std::string odd = own + "/.hidden/" + std::string(150, 'n') + "\"*:<>?|\n\xff";
  fs::create_directories(own + "/.hidden");
  std::ofstream(odd) << std::string(5000, 'x');
  fs::permissions(odd, fs::perms::owner_all | fs::perms::others_read);
  fs::create_hard_link(odd, own + "/second name");
  fs::create_symlink(std::string(200, 't'), own + "/link");
  ASSERT_EQ(::mkfifo((own + "/pipe").c_str(), S_IRUSR), 0);
  std::ofstream(own + "/empty").flush();
  for (const char* const name : {"/ends in data", "/ends in a hole"}) {
    std::ofstream sparse(own + name);
    for (std::streamoff i = 1; i <= 30; ++i) sparse.seekp(i * 100'000) << i;
  }
  fs::resize_file(own + "/ends in a hole", kBeyondOctal);

  const FolderImage image = DiskModel(own).current();
  scratch.write("cut.tar", tar_of(image, "cut"));
  EXPECT_LT(fs::file_size(scratch / "cut.tar"), 1U << 20U);
  ASSERT_TRUE(child_succeeds(start_child(scratch / ".", [] {
    ::execlp("tar", "tar", "-xpf", "cut.tar", nullptr);
    ::_exit(1);
  })));
  const FolderImage unpacked = DiskModel(scratch / "cut").current();
  EXPECT_EQ(unpacked.items.size(), 8U);
  EXPECT_TRUE(unpacked.has_data_of(image));
  EXPECT_TRUE(std::ranges::equal(unpacked.items, image.items, [](const auto& a, const auto& b) {
    return a.kind == b.kind && a.mode == b.mode && a.modified.tv_sec == b.modified.tv_sec;
  }));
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

TEST_F(Disk, BeginsTheZerosOfAnAppendOnlyAtASectorOrBetweenTwoWrites) {
  const FileCalls append = [] {
    for (const std::size_t bytes : {200U, 500U})
      std::ofstream("f", std::ios::app) << std::string(bytes, 'n');
  };
  std::set<std::string> all;
  for (std::uint32_t seed = 0; seed < 24; ++seed) {
    begin_with(std::string(100, 'o'));
    EXPECT_TRUE(child_succeeds(children_.start(append)));
    const PowerCut cut{.data = PowerCut::Data::kCutShort, .seed = seed, .zeroes_tails = true};
    EXPECT_TRUE(folder().lose_power(cut).has_value());
    all.insert(folder_text(folder().path()));
  }
  EXPECT_EQ(all, (std::set<std::string>{"f=o*100_*700", "f=o*100n*200_*500", "f=o*100n*412_*288"}));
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

TEST_F(Disk, ASynchronousWriteOutlivesTheKillOfItsProcess) {
  begin_with("old");
  folder().keep_page_cache(true);
  folder().aim({.tears = true}, [] {});
  const pid_t child = children_.start(large_write("write", O_DSYNC));
  folder().await_kill(std::chrono::minutes(1), std::chrono::minutes(1));
  EXPECT_THAT(folder().disarm(), Optional(std::string("during write of f")));
  EXPECT_TRUE(folder().keep_everything().has_value());
  EXPECT_FALSE(child_succeeds(child));
  EXPECT_EQ(folder().lose_power({}).value(), "nothing lost");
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

DiskModel::NodePointer node_at(const DiskModel& disk, const std::string& path) {
  struct stat status {};
  return ::stat(path.c_str(), &status) == 0 ? disk.find(status) : nullptr;
}

TEST_F(Disk, AWriteMayLandLongAfterItWasAnnounced) {
  begin_with("");
  const std::string path = folder().path();
  DiskModel disk(path);
  const DiskModel::NodePointer root = node_at(disk, path);
  disk.expect_growth(1, node_at(disk, path + "/f"));
  disk.expect_change(2, {{root, "g"}});
  std::ofstream(path + "/g") << "";
  disk.catch_up(2);
  std::ofstream(path + "/f") << "new";
  disk.expect_change(2, {{root, "g"}, {root, "h"}});
  std::filesystem::rename(path + "/g", path + "/h");
  disk.catch_up(2);
  std::vector<std::string> losses;
  const PowerCut cut{FileSystem::kJournal, PowerCut::Names::kRenamesUndone, PowerCut::Data::kKept};
  ASSERT_TRUE(fill_folder(path, disk.after(cut, losses)).has_value());
  EXPECT_EQ(folder_text(path), "f=new g=");
}

TEST_F(Disk, AChangeOfOneThreadLeavesThatOfAnotherExpected) {
  for (const std::string second : {"f", "g"}) {
    begin_with("");
    const std::string path = folder().path() + '/';
    DiskModel disk(folder().path());
    disk.expect_change(1, {{node_at(disk, path), "f"}});
    disk.expect_change(2, {{node_at(disk, path), second}});
    std::filesystem::remove(path + "f");
    disk.catch_up(3);
    std::ofstream(path + second) << "";
    static_cast<void>(disk.current());
    EXPECT_EQ(disk.blind_spot(), "");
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
