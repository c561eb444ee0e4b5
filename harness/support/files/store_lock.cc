#include "harness/support/files/store_lock.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>
#include <thread>

namespace causalcheck {
namespace {

constexpr std::chrono::milliseconds kLockPollInterval{2};

/// A waiter shows itself by a record lock, which is independent of `flock`. Returns the type that
/// `command` leaves in the record.
int waiters_lock(int directory, int command, short type) {
  struct flock record {};
  record.l_type = type;
  return ::fcntl(directory, command, &record) == 0 ? record.l_type : F_UNLCK;
}

}  // namespace

StoreLock::StoreLock(Mode mode, std::chrono::seconds patience,
                     const std::function<bool()>& keep_waiting) {
  std::error_code error;
  directory_ = ::open(std::filesystem::temp_directory_path(error).c_str(), O_RDONLY | O_CLOEXEC);
  if (directory_ < 0) return;
  // The last holder would take the lock again before any waiter has looked.
  if (waiters_lock(directory_, F_OFD_GETLK, F_WRLCK) != F_UNLCK) {
    std::this_thread::sleep_for(2 * kLockPollInterval);
  }
  const auto until = std::chrono::steady_clock::now() + patience;
  while (::flock(directory_, (mode == Mode::kRun ? LOCK_EX : LOCK_SH) | LOCK_NB) != 0 &&
         errno == EWOULDBLOCK && std::chrono::steady_clock::now() < until &&
         (!keep_waiting || keep_waiting())) {
    waiters_lock(directory_, F_OFD_SETLK, F_RDLCK);
    std::this_thread::sleep_for(kLockPollInterval);
  }
  waiters_lock(directory_, F_OFD_SETLK, F_UNLCK);
}

StoreLock::~StoreLock() {
  if (directory_ < 0) return;
  ::flock(directory_, LOCK_UN);  // a forked child may still have the descriptor
  ::close(directory_);
}

}  // namespace causalcheck
