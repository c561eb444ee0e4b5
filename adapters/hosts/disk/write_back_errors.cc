#include "adapters/hosts/disk/write_back_errors.h"

#include <fcntl.h>

#include <csignal>

#include "adapters/hosts/disk/traced_thread.h"

namespace causalcheck {
namespace {

constexpr int kUnreportedMark = SIGIO;

pid_t process_of(pid_t thread) {
  return TracedThread(thread).process().value_or(TracedThread::Process()).id;
}

}  // namespace

bool WriteBackErrors::fail(const FileCall& sync, const struct stat& file, int number,
                           const std::vector<pid_t>& processes, const std::function<bool()>& drop) {
  const pid_t caller = process_of(sync.thread);
  std::vector<FileDescriptor> others;
  for (const pid_t id : processes) {
    const TracedThread process(id == caller ? sync.thread : id);
    for (const int descriptor : process.descriptors()) {
      struct stat status {};
      if ((id == caller && descriptor == sync.file) ||
          ::stat(process.path_of(descriptor).c_str(), &status) != 0 ||
          status.st_dev != file.st_dev || status.st_ino != file.st_ino ||
          !process.can_sync(descriptor)) {
        continue;
      }
      // A sandbox may refuse to share it, and the store may have a signal of its own there.
      const int signal = ::fcntl(others.emplace_back(process.share(descriptor)).get(), F_GETSIG);
      if (signal != 0 && signal != kUnreportedMark) return false;
    }
  }
  if (!drop()) return false;
  for (const FileDescriptor& other : others) ::fcntl(other.get(), F_SETSIG, kUnreportedMark);
  number_ = number;
  told_by_syncfs_.clear();
  return true;
}

int WriteBackErrors::take(const FileCall& sync) {
  if (number_ == 0) return 0;
  if (sync.kind == FileCall::Kind::kSyncFileSystem) {
    return told_by_syncfs_.emplace(process_of(sync.thread), sync.file).second ? number_ : 0;
  }
  const FileDescriptor shared = TracedThread(sync.thread).share(sync.file);
  if (::fcntl(shared.get(), F_GETSIG) != kUnreportedMark) return 0;
  ::fcntl(shared.get(), F_SETSIG, 0);
  return number_;
}

}  // namespace causalcheck
