#include "adapters/support/servers/loop_disk.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/capability.h>
#include <linux/loop.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <fstream>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "adapters/support/servers/child_process.h"
#include "adapters/support/servers/programs.h"

namespace causalcheck {
namespace {

// mkfs.xfs makes none that is smaller than 300 MB; a new one takes some 70 MB of it, most of which
// is its log.
constexpr off_t kImageBytes = off_t{320} << 20U;
constexpr std::uint64_t kSpaceBytes = std::uint64_t{192} << 20U;
constexpr const char* kImages = "/dev/shm";
constexpr const char* kControl = "/dev/loop-control";

// XFS_IOC_GOINGDOWN of xfs_fs.h, which wants more headers than it is worth: _IOR('X', 125, u32).
// EXT4_IOC_SHUTDOWN is the same.
constexpr unsigned long kGoingDown = 0x8004587d;
constexpr std::uint32_t kWithoutLogFlush = 2;

// Somebody else may take the number that was free a moment ago.
constexpr int kAttachTries = 50;
// What was killed may still be on its way out.
constexpr int kUnmountTries = 200;
constexpr int kPauseMs = 10;

Error failed(const std::string& what, const std::string& why) {
  return Error(ErrorCode::kUnavailable, fmt::format("loop disk: {}: {}", what, why));
}
Error failed(const std::string& what, int error) {
  return failed(what, std::generic_category().message(error));
}

/// Runs a program that says nothing when all goes well. Errors: kUnavailable.
Result<void> run(std::vector<std::string> words) {
  const std::string program = words[0];
  const auto process = ChildProcess::start(std::move(words), {});
  if (process.has_error()) return failed(program, process.error().text);
  (*process)->wait();
  if ((*process)->exit_code() == 0) return {};
  return Error(ErrorCode::kUnavailable, fmt::format("loop disk: {} failed", program));
}

/// Root in a container often may not.
bool may_mount() {
  constexpr std::string_view kEffective = "CapEff:";
  std::ifstream status("/proc/self/status");
  for (std::string line; std::getline(status, line);) {
    if (!line.starts_with(kEffective)) continue;
    const std::uint64_t capabilities = std::stoull(line.substr(kEffective.size()), nullptr, 16);
    return (capabilities >> CAP_SYS_ADMIN & 1U) != 0;
  }
  return false;
}

Result<std::filesystem::path> find_mkfs(LoopDisk::Format format) {
  return format == LoopDisk::Format::kXfs ? find_program("mkfs.xfs", "xfsprogs")
                                          : find_program("mkfs.ext4", "e2fsprogs");
}

}  // namespace

std::optional<std::string> LoopDisk::lacks(Format format) {
  if (::geteuid() != 0) return "only root can mount a loop device";
  if (!may_mount()) return "this root may not mount anything (it lacks CAP_SYS_ADMIN)";
  if (const auto mkfs = find_mkfs(format); mkfs.has_error()) return mkfs.error().text;
  if (::access(kControl, R_OK | W_OK) != 0) return fmt::format("there is no {}", kControl);
  struct statvfs space {};
  if (::statvfs(kImages, &space) != 0) return fmt::format("there is no {}", kImages);
  if (std::uint64_t{space.f_bavail} * space.f_frsize < kSpaceBytes) {
    return fmt::format("{} has less than {} MB free", kImages, kSpaceBytes >> 20U);
  }
  return std::nullopt;
}

LoopDisk::LoopDisk(Format format, std::filesystem::path place,
                   std::unique_ptr<Supervisor> supervisor)
    : format_(format),
      place_(std::move(place)),
      mount_(place_ / "disk"),
      supervisor_(std::move(supervisor)) {}

LoopDisk::~LoopDisk() {
  // The supervisor tries again, and longer, what does not work here.
  if (mounted_) static_cast<void>(unmount());
  if (loop_ >= 0) ::close(loop_);
}

Result<std::unique_ptr<LoopDisk>> LoopDisk::make(Format format) {
  if (const auto why = lacks(format)) return Error(ErrorCode::kUnavailable, *why);
  Result<std::unique_ptr<Supervisor>> supervisor = Supervisor::start();
  if (supervisor.has_error()) return supervisor.error();
  const Result<std::string> place = (*supervisor)->make_folder("disk");
  if (place.has_error()) return place.error();
  std::unique_ptr<LoopDisk> disk(new LoopDisk(format, *place, *std::move(supervisor)));
  // Servers that run as another user have to get through.
  ::chmod(disk->place_.c_str(), 0711);
  if (::mkdir(disk->mount_.c_str(), 0755) != 0) return failed(disk->mount_.string(), errno);
  if (const Result<void> done = disk->attach(); done.has_error()) return done.error();
  if (const Result<void> done = disk->supervisor_->guard_mount(disk->mount_); done.has_error()) {
    return done.error();
  }
  if (const Result<void> done = disk->mount(); done.has_error()) return done.error();
  return disk;
}

Result<void> LoopDisk::attach() {
  const Result<std::filesystem::path> mkfs = find_mkfs(format_);
  if (mkfs.has_error()) return mkfs.error();
  // It never has a name: nothing of it is left when we are killed, at whatever moment.
  const int file = ::open(kImages, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
  if (file < 0) return failed(kImages, errno);
  const std::string image = fmt::format("/proc/{}/fd/{}", ::getpid(), file);
  Result<void> done;
  if (::ftruncate(file, kImageBytes) != 0) done = failed(image, errno);
  // A small ext4 would get smaller blocks than a real one has.
  const char* const option = format_ == Format::kXfs ? "-f" : "-b4096";
  if (done.has_value()) done = run({mkfs->string(), "-q", option, image});
  const int control = ::open(kControl, O_RDWR | O_CLOEXEC);
  if (control < 0 && done.has_value()) done = failed(kControl, errno);
  for (int tries = 0; done.has_value() && loop_ < 0; ++tries) {
    const int number = ::ioctl(control, LOOP_CTL_GET_FREE);
    device_ = fmt::format("/dev/loop{}", number);
    const int loop = number < 0 ? -1 : ::open(device_.c_str(), O_RDWR | O_CLOEXEC);
    if (loop < 0) {
      done = failed(number < 0 ? "no loop device is free" : device_, errno);
      break;
    }
    loop_config config{};
    config.fd = static_cast<std::uint32_t>(file);
    // It goes when nothing is mounted and nobody has it open: whatever becomes of us.
    config.info.lo_flags = LO_FLAGS_AUTOCLEAR;
    if (::ioctl(loop, LOOP_CONFIGURE, &config) == 0) {
      loop_ = loop;
      break;
    }
    const int error = errno;
    ::close(loop);
    if (error != EBUSY || tries == kAttachTries) done = failed(device_, error);
  }
  if (control >= 0) ::close(control);
  ::close(file);
  return done;
}

Result<void> LoopDisk::mount() {
  const char* const type = format_ == Format::kXfs ? "xfs" : "ext4";
  if (::mount(device_.c_str(), mount_.c_str(), type, MS_NOATIME, "") != 0) {
    return failed(fmt::format("cannot mount {} at {}", device_, mount_.string()), errno);
  }
  mounted_ = true;
  return {};
}

Result<void> LoopDisk::unmount() {
  int tries = 0;
  while (::umount2(mount_.c_str(), UMOUNT_NOFOLLOW) != 0) {
    if (errno != EBUSY || ++tries == kUnmountTries) {
      return failed(fmt::format("cannot unmount {}", mount_.string()), errno);
    }
    ::poll(nullptr, 0, kPauseMs);
  }
  mounted_ = false;
  // A mount namespace that was made meanwhile has a copy, and the next mount would get the file
  // system that is shut down. The copies go with their mount point.
  if (::rmdir(mount_.c_str()) != 0 || ::mkdir(mount_.c_str(), 0755) != 0)
    return failed(mount_.string(), errno);
  return {};
}

Result<void> LoopDisk::sync() {
  const int root = ::open(mount_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (root < 0) return failed(mount_.string(), errno);
  const int code = ::syncfs(root);
  const int error = errno;
  ::close(root);
  if (code != 0) return failed("cannot sync " + mount_.string(), error);
  return {};
}

Result<void> LoopDisk::lose_power() {
  if (Result<void> cut = cut_power(); cut.has_error()) return cut;
  return restore_power();
}

Result<void> LoopDisk::cut_power() {
  const int root = ::open(mount_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (root < 0) return failed(mount_.string(), errno);
  std::uint32_t how = kWithoutLogFlush;
  const int code = ::ioctl(root, kGoingDown, &how);
  const int error = errno;
  ::close(root);
  if (code != 0) return failed("cannot shut the file system down", error);
  return {};
}

Result<void> LoopDisk::restore_power() {
  if (const Result<void> done = unmount(); done.has_error()) return done;
  return mount();
}

}  // namespace causalcheck
