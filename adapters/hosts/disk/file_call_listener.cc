#include "adapters/hosts/disk/file_call_listener.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <string>
#include <system_error>
#include <utility>

namespace causalcheck {
namespace {

// Newer than the headers that this builds with. Both are optional.
constexpr unsigned long kIgnoreSignalsOnceReceived = 1UL << 5U;     // Linux 5.19
constexpr unsigned long kSetListenerFlags = SECCOMP_IOW(4, __u64);  // Linux 6.6
constexpr unsigned long kWakeOnSameProcessor = 1;

/// Installs the filter for the calling thread. Returns the listener, or -1 with errno set.
int install_filter(std::vector<sock_filter> program, unsigned long flags) {
  if (::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return -1;
  const sock_fprog filter{static_cast<unsigned short>(program.size()), program.data()};
  return static_cast<int>(::syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER,
                                    SECCOMP_FILTER_FLAG_NEW_LISTENER | flags, &filter));
}

/// Copies `file` into the process of the notification `id`. Returns its number there, or a negative
/// error number.
int give_descriptor(int listener, std::uint64_t id, std::int64_t file, int open_flags) {
  struct Request {  // seccomp_notif_addfd, of Linux 5.9
    __u64 id = 0;
    __u32 flags = 0;
    __u32 source = 0;
    __u32 target = 0;
    __u32 target_flags = 0;
  };
  const Request request{.id = id,
                        .source = static_cast<__u32>(file),
                        .target_flags = static_cast<__u32>(open_flags & O_CLOEXEC)};
  const int given = ::ioctl(listener, SECCOMP_IOW(3, Request), &request);
  return given < 0 ? -errno : given;
}

}  // namespace

FileCallListener::FileCallListener(Handler handler)
    : handler_(std::move(handler)), stop_(::eventfd(0, EFD_CLOEXEC)) {
  launcher_ = std::thread([this] { run_jobs(); });
}

Result<std::unique_ptr<FileCallListener>> FileCallListener::start(Handler handler,
                                                                  ReportedCalls reported) {
  const Result<std::vector<sock_filter>>& filter = file_call_filter(reported);
  if (filter.has_error()) return filter.error();
  std::unique_ptr<FileCallListener> self(new FileCallListener(std::move(handler)));
  int error = self->stop_.is_open() ? 0 : EMFILE;
  const auto refused = [&error] {
    return Error(ErrorCode::kUnavailable,
                 "this system gives no seccomp listener (" +
                     std::generic_category().message(error) +
                     "); it needs Linux 5.5, and a sandbox that allows the call seccomp");
  };
  if (error != 0) return refused();
  self->launch([&] {
    int listener = install_filter(*filter, kIgnoreSignalsOnceReceived);
    self->ignores_signals_once_received_ = listener >= 0;
    if (listener < 0 && errno == EINVAL) listener = install_filter(*filter, 0);
    if (listener < 0) error = errno;
    self->listener_ = FileDescriptor(listener);
  });
  if (error != 0) return refused();
  static_cast<void>(::ioctl(self->listener_.get(), kSetListenerFlags, kWakeOnSameProcessor));
  self->listening_ = std::thread([listener = self.get()] { listener->listen(); });
  if (!self->probe()) error = ENOSYS;
  if (error != 0) return refused();
  return self;
}

FileCallListener::~FileCallListener() {
  {
    const std::lock_guard lock(mutex_);
    ends_ = true;
  }
  news_.notify_all();
  launcher_.join();
  if (!listening_.joinable()) return;
  ::eventfd_write(stop_.get(), 1);
  listening_.join();
}

void FileCallListener::launch(const std::function<void()>& job) {
  const std::lock_guard one(launching_);
  std::future<void> done;
  {
    const std::lock_guard lock(mutex_);
    job_ = std::packaged_task<void()>(job);
    done = job_.get_future();
  }
  news_.notify_all();
  done.get();
}

bool FileCallListener::probe() {
  bool has_run = false;
  launch([&has_run] { has_run = ::rmdir("") == 0 || errno != ENOSYS; });
  return has_run;
}

void FileCallListener::run_jobs() {
  while (true) {
    std::unique_lock lock(mutex_);
    news_.wait(lock, [this] { return ends_ || job_.valid(); });
    if (ends_) return;
    std::packaged_task<void()> job = std::move(job_);
    lock.unlock();
    job();
  }
}

void FileCallListener::listen() {
  while (true) {
    std::array<pollfd, 2> waiting{{{stop_.get(), POLLIN, 0}, {listener_.get(), POLLIN, 0}}};
    if (::poll(waiting.data(), waiting.size(), answer_delayed()) < 0) continue;
    if (waiting[0].revents != 0 || (waiting[1].revents & POLLHUP) != 0) return;
    if ((waiting[1].revents & POLLIN) != 0) receive_one();
  }
}

int FileCallListener::answer_delayed() {
  while (!delayed_.empty()) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(
        delayed_.begin()->first - std::chrono::steady_clock::now());
    if (left.count() > 0) return static_cast<int>(left.count());
    auto [id, call] = std::move(delayed_.extract(delayed_.begin()).mapped());
    call.was_delayed = true;
    call.follows_withdrawal = false;
    if (::ioctl(listener_.get(), SECCOMP_IOCTL_NOTIF_ID_VALID, &id) == 0) {
      answer(id, call);
    } else if (!ignores_signals_once_received_) {
      next_id_ = id;
    }
  }
  return -1;
}

void FileCallListener::receive_one() {
  seccomp_notif notification{};
  if (::ioctl(listener_.get(), SECCOMP_IOCTL_NOTIF_RECV, &notification) != 0) return;
  FileCall call = file_call_of(notification);
  // The kernel numbers notifications in order, and drops those that a signal withdraws.
  call.follows_withdrawal = next_id_ && *next_id_ != notification.id;
  next_id_ = notification.id + 1;
  answer(notification.id, call);
}

// ENOENT means here that the caller was killed or interrupted meanwhile.
void FileCallListener::answer(std::uint64_t id, const FileCall& call) {
  Reply reply = handler_(call);
  if (reply.action == Reply::Action::kHold) return;
  if (reply.action == Reply::Action::kDelay) {
    delayed_.emplace(std::chrono::steady_clock::now() + std::chrono::milliseconds(reply.result),
                     std::pair(id, call));
    return;
  }
  if (reply.action == Reply::Action::kGive) {
    reply.result = give_descriptor(listener_.get(), id, reply.result, call.flags);
  }
  seccomp_notif_resp response{};
  response.id = id;
  if (reply.action == Reply::Action::kRun) response.flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE;
  if (reply.result < 0) response.error = static_cast<std::int32_t>(reply.result);
  if (reply.result > 0) response.val = reply.result;
  while (::ioctl(listener_.get(), SECCOMP_IOCTL_NOTIF_SEND, &response) != 0) {
    if (errno == EINTR) continue;
    if (errno == ENOENT && !ignores_signals_once_received_) next_id_ = id;
    if (errno != EINVAL || response.flags == 0) return;
    response.flags = 0;
    response.error = -ENOSYS;
  }
}

}  // namespace causalcheck
