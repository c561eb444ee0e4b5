#include "adapters/hosts/virtual_time/calls/watcher_calls.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "adapters/hosts/virtual_time/calls/waiting.h"
#include "adapters/hosts/virtual_time/errors.h"
#include "adapters/hosts/virtual_time/processes.h"

namespace causalcheck::virtual_time {
namespace {

// Of two filters that trap a call, the later one gives the event its message.
constexpr std::uint32_t kMarkOfWatcher = 1;

// As in linux/seccomp.h, where older versions lack some.
enum ListenerRequest : unsigned { kReceive, kSend, kCheckId, kAddFile };
struct AddFileRequest {
  std::uint64_t id = 0;
  std::uint32_t flags = 0;
  std::uint32_t source = 0;
  std::uint32_t target = 0;
  std::uint32_t target_flags = 0;
};

Next on_seccomp(Simulation& simulation, Thread& thread) {
  // libseccomp probes for flags without a filter.
  if (thread.argument(0) != SECCOMP_SET_MODE_FILTER || thread.argument(2) == 0 ||
      (thread.argument(1) & SECCOMP_FILTER_FLAG_NEW_LISTENER) == 0)
    return Next::kResume;
  if (!thread.host().is_harness()) return refuse_call(simulation, thread, "a seccomp listener");
  const auto program = thread.get<sock_fprog>(thread.argument(2));
  const auto place = reinterpret_cast<Word>(program.filter);
  std::vector<sock_filter> code(program.len);
  thread.read(place, code.data(), code.size() * sizeof(sock_filter));
  for (sock_filter& step : code) {
    if (step.code == BPF_RET && step.k == SECCOMP_RET_USER_NOTIF)
      step.k = SECCOMP_RET_TRACE | kMarkOfWatcher;
  }
  thread.write(place, code.data(), code.size() * sizeof(sock_filter));
  std::int64_t result = thread.run(SYS_seccomp, {{1, SECCOMP_FILTER_FLAG_SPEC_ALLOW}});
  if (result == 0) result = thread.run(SYS_eventfd2, {{0, 0}, {1, EFD_CLOEXEC | EFD_SEMAPHORE}});
  if (result >= 0) {
    const auto file = static_cast<int>(result);
    thread.watcher = &simulation.watchers.emplace_front(
        Watcher{thread.process->id, file, thread.process->copy_of(file)});
  }
  return answer(thread, result);
}

Next receive_call(Simulation& simulation, Thread& thread, Watcher& watcher) {
  if (watcher.waiting.empty()) {
    thread.call->file = thread.process->copy_of(watcher.file);
    return await_file(simulation, thread, POLLIN);
  }
  eventfd_t one = 0;
  ::eventfd_read(watcher.ready.get(), &one);
  Thread* const caller = find_thread(simulation, watcher.waiting.front());
  watcher.waiting.pop_front();
  if (caller == nullptr) throw CallError{ENOENT};
  seccomp_notif notification{};
  notification.id = caller->call->notification = watcher.next_id++;
  notification.pid = static_cast<std::uint32_t>(caller->id());
  notification.data.nr = static_cast<int>(caller->number());
  notification.data.arch = AUDIT_ARCH_X86_64;
  for (int i = 0; i < std::ssize(notification.data.args); ++i)
    notification.data.args[i] = caller->argument(i);
  thread.put(thread.argument(2), notification);
  return answer(thread, 0);
}

// The listener gives away only files in memory. `caller` may be of another user, who cannot open
// ours, so it gets a new one with the same name and content.
std::int64_t copy_memory_file(Simulation& simulation, const Thread& giver,
                              const AddFileRequest& given, Thread& caller) {
  constexpr std::string_view kPrefix = "/memfd:";
  const std::string source = giver.proc_path(fmt::format("fd/{}", given.source));
  const std::string name = std::filesystem::read_symlink(source).string().substr(kPrefix.size());
  const std::int64_t file =
      caller.run(SYS_memfd_create, {{0, simulation.page.lend(name.substr(0, name.find(' ')))},
                                    {1, (given.target_flags & O_CLOEXEC) != 0 ? MFD_CLOEXEC : 0}});
  if (file >= 0) std::ofstream(caller.proc_path(fmt::format("fd/{}", file))) << proc_text(source);
  return file;
}

Next on_listener_request(Simulation& simulation, Thread& thread) {
  const auto watcher = std::ranges::find_if(simulation.watchers, [&thread](const Watcher& one) {
    return one.process == thread.process->id && one.file == thread.int_argument(0);
  });
  if (watcher == simulation.watchers.end() || _IOC_TYPE(thread.argument(1)) != SECCOMP_IOC_MAGIC)
    return Next::kResume;
  const auto request = static_cast<unsigned>(_IOC_NR(thread.argument(1)));
  if (request == kReceive) return receive_call(simulation, thread, *watcher);
  if (request > kAddFile) throw CallError{EINVAL};
  // Each of the others begins with the id of a notification.
  const auto id = thread.get<std::uint64_t>(thread.argument(2));
  const auto caller = std::ranges::find_if(simulation.threads, [&](const Thread& one) {
    return one.watcher == &*watcher && one.call && one.call->notification == id;
  });
  if (caller == simulation.threads.end()) throw CallError{ENOENT};
  if (request == kAddFile) {
    const auto given = thread.get<AddFileRequest>(thread.argument(2));
    return answer(thread, copy_memory_file(simulation, thread, given, *caller));
  }
  if (request == kSend) {
    const auto reply = thread.get<seccomp_notif_resp>(thread.argument(2));
    if ((reply.flags & SECCOMP_USER_NOTIF_FLAG_CONTINUE) == 0)
      caller->call->reply = reply.error != 0 ? reply.error : reply.val;
    caller->call->watch = Call::Watch::kNone;
    caller->call->notification = 0;
    caller->unpark();
  }
  return answer(thread, 0);
}

/// False for most calls that the watcher would only let run. Asking takes it five stops.
bool may_concern_folder(const Thread& thread) {
  const long number = thread.number();
  if (number == SYS_rt_sigaction) return false;  // no signal interrupts our listener
  if (number == SYS_io_setup || number == SYS_io_uring_setup) return false;  // we refuse them
  if (number == SYS_open || number == SYS_openat) {
    const int position = number == SYS_openat ? 1 : 0;
    if ((thread.int_argument(position + 1) & (O_ACCMODE | O_CREAT | O_TRUNC)) != O_RDONLY)
      return true;
    try {
      return thread.text_at(thread.argument(position)).ends_with("boot_id");
    } catch (const CallError&) {
      return false;
    }
  }
  const Call& call = *thread.call;
  if (!call.file.is_open()) return true;
  return (S_ISREG(call.status.st_mode) || S_ISDIR(call.status.st_mode)) &&
         !thread.host().logs.contains(id_of(call.status));
}

}  // namespace

bool is_for_watcher(Thread& thread) {
  return thread.watcher != nullptr && !thread.host().is_harness() && may_concern_folder(thread) &&
         thread.event_message() == kMarkOfWatcher;
}

Next await_watcher(Thread& thread) {
  if (std::exchange(thread.call->watch, Call::Watch::kAsked) == Call::Watch::kWanted) {
    thread.watcher->waiting.push_back(thread.id());
    ::eventfd_write(thread.watcher->ready.get(), 1);
  }
  return Next::kPark;
}

TrappedCalls watcher_calls() {
  using enum TrappedCall::Cost;
  constexpr TrappedCall::Condition kOfListener{.argument = 1,
                                               .value = SECCOMP_IOC_MAGIC << _IOC_TYPESHIFT,
                                               .mask = _IOC_TYPEMASK << _IOC_TYPESHIFT};
  return {{SYS_seccomp, on_seccomp}, {SYS_ioctl, on_listener_request, kFree, kOfListener}};
}

}  // namespace causalcheck::virtual_time
