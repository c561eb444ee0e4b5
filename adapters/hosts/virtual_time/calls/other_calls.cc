// The calls that run untrapped, and those that are missing. Any call without a row is a deviation.
#include <sched.h>
#include <sys/syscall.h>

#include <algorithm>

#include "adapters/hosts/virtual_time/calls/waiting.h"

namespace causalcheck::virtual_time {
namespace {

// These cannot block, and show neither the time nor chance. Some also have a row that traps them
// under a condition.
// clang-format off
constexpr std::initializer_list<long> kCallsOfKernel{
    // Descriptors and files.
    SYS_close, SYS_close_range, SYS_lseek, SYS_dup, SYS_dup2, SYS_dup3, SYS_pipe, SYS_pipe2,
    SYS_socketpair, SYS_eventfd, SYS_eventfd2, SYS_memfd_create, SYS_pidfd_open, SYS_pidfd_getfd,
    SYS_epoll_create, SYS_epoll_create1, SYS_epoll_ctl, SYS_epoll_wait, SYS_epoll_pwait,
    SYS_inotify_init, SYS_inotify_init1, SYS_inotify_add_watch, SYS_inotify_rm_watch,
    SYS_access, SYS_faccessat, SYS_faccessat2, SYS_getdents, SYS_getdents64, SYS_getcwd, SYS_chdir,
    SYS_fchdir, SYS_readlink, SYS_readlinkat, SYS_umask, SYS_getxattr, SYS_lgetxattr, SYS_fgetxattr,
    SYS_listxattr, SYS_llistxattr, SYS_flistxattr, SYS_sync, SYS_syncfs, SYS_sync_file_range,
    SYS_msync, SYS_readahead, SYS_fadvise64,
    // Memory.
    SYS_mmap, SYS_munmap, SYS_mremap, SYS_mprotect, SYS_brk, SYS_madvise, SYS_mincore, SYS_mlock,
    SYS_mlock2, SYS_munlock, SYS_mlockall, SYS_munlockall, SYS_mbind, SYS_get_mempolicy,
    SYS_set_mempolicy, SYS_move_pages, SYS_membarrier, SYS_pkey_alloc, SYS_pkey_free,
    SYS_pkey_mprotect, kMapShadowStackCall, kSealMappingCall, SYS_process_vm_readv,
    SYS_process_vm_writev, SYS_shmget, SYS_shmat, SYS_shmdt, SYS_shmctl, SYS_semget, SYS_semctl,
    SYS_msgget, SYS_msgctl,
    // Processes and threads.
    SYS_clone, SYS_clone3, SYS_fork, SYS_vfork, SYS_unshare, SYS_getpid, SYS_getppid, SYS_gettid,
    SYS_getpgrp, SYS_getpgid, SYS_setpgid, SYS_getsid, SYS_setsid, SYS_set_tid_address,
    SYS_set_robust_list, SYS_get_robust_list, SYS_prctl, SYS_arch_prctl, SYS_personality, SYS_kcmp,
    SYS_getrlimit, SYS_setrlimit, SYS_prlimit64, SYS_uname, SYS_clock_getres,
    SYS_rt_sigreturn, SYS_rt_sigpending, SYS_sigaltstack, SYS_restart_syscall,
    // Priorities, which decide nothing while one thread runs.
    SYS_getpriority, SYS_setpriority, SYS_ioprio_get, SYS_ioprio_set, SYS_sched_getparam,
    SYS_sched_setparam, SYS_sched_getscheduler, SYS_sched_setscheduler, SYS_sched_getattr,
    SYS_sched_setattr, SYS_sched_get_priority_min, SYS_sched_get_priority_max,
    SYS_sched_rr_get_interval,
    // Rights.
    SYS_getuid, SYS_geteuid, SYS_getresuid, SYS_setuid, SYS_setreuid, SYS_setresuid, SYS_setfsuid,
    SYS_getgid, SYS_getegid, SYS_getresgid, SYS_setgid, SYS_setregid, SYS_setresgid, SYS_setfsgid,
    SYS_getgroups, SYS_setgroups, SYS_capget, SYS_capset, SYS_keyctl};
// clang-format on

// It only speeds up asking for the processor, and glibc tries it in every thread.
Next on_rseq(Simulation& /*simulation*/, Thread& thread) { return answer(thread, -ENOSYS); }

// Many machines turn io_uring off. An event loop that has its epoll, as that of Node.js, goes on
// with that.
Next on_io_uring_setup(Simulation& simulation, Thread& thread) {
  const auto is_epoll = [](const auto& file) { return file.second == kEpollName; };
  if (std::ranges::any_of(thread.process->files(), is_epoll)) return answer(thread, -ENOSYS);
  return refuse_call(simulation, thread, "io_uring", Harm::kFailure);
}

Next on_io_setup(Simulation& simulation, Thread& thread) {
  return refuse_call(simulation, thread, "kernel AIO", Harm::kFailure);
}

Next on_new_namespace(Simulation& simulation, Thread& /*thread*/) {
  return run_unsimulated(simulation, "a process with another parent or namespace");
}

}  // namespace

TrappedCalls other_calls() {
  using enum TrappedCall::Cost;
  constexpr TrappedCall::Condition kLeavesUs{
      .is_equal = false,
      .mask = CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWPID | CLONE_PARENT | CLONE_UNTRACED};
  TrappedCalls calls{{SYS_rseq, on_rseq, kFree},
                     {SYS_io_uring_setup, on_io_uring_setup, kFree},
                     {SYS_io_setup, on_io_setup, kFree},
                     {SYS_clone, on_new_namespace, kFree, kLeavesUs},
                     {SYS_unshare, on_new_namespace, kFree, kLeavesUs}};
  for (const long number : kCallsOfKernel) calls.push_back({number});
  return calls;
}

}  // namespace causalcheck::virtual_time
