#include "adapters/hosts/virtual_time/calls/call_table.h"

#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include <array>
#include <unordered_map>

#include "adapters/hosts/virtual_time/calls/waiting.h"
#include "adapters/hosts/virtual_time/calls/watcher_calls.h"
#include "adapters/hosts/virtual_time/errors.h"

namespace causalcheck::virtual_time {
namespace {

using Cost = TrappedCall::Cost;

// The last six are newer than some headers: epoll_pwait2, futex_waitv and its kin, and openat2.
// Programs do without all of these, since kernels in use lack them.
constexpr std::array<std::uint32_t, 10> kMissingCalls{
    SYS_io_uring_setup, SYS_io_setup, SYS_rseq, SYS_statx, 441, 449, 454, 455, 456, 437};

const TrappedCalls& all_calls() {
  static const TrappedCalls kAll = [] {
    TrappedCalls all;
    for (const auto group :
         {futex_calls, poll_calls, transfer_calls, time_calls, file_calls, socket_calls,
          signal_calls, timer_calls, process_calls, machine_calls, watcher_calls, request_calls}) {
      const TrappedCalls calls = group();
      all.insert(all.end(), calls.begin(), calls.end());
    }
    return all;
  }();
  return kAll;
}

bool is_trapped_by(const TrappedCall& row, const Thread& thread) {
  const auto& condition = row.condition;
  return !condition ||
         condition->is_equal == ((thread.argument(static_cast<int>(condition->argument)) &
                                  condition->mask) == condition->value);
}

/// One that only a watcher traps just runs.
const TrappedCall& row_of(const Thread& thread) {
  static const TrappedCall kOther{0, [](Simulation&, Thread&) { return Next::kResume; },
                                  Cost::kFree};
  static const std::unordered_multimap<long, const TrappedCall*> kByNumber = [] {
    std::unordered_multimap<long, const TrappedCall*> rows;
    for (const TrappedCall& row : all_calls()) rows.emplace(row.number, &row);
    return rows;
  }();
  for (auto [row, end] = kByNumber.equal_range(thread.number()); row != end; ++row) {
    if (is_trapped_by(*row->second, thread)) return *row->second;
  }
  return kOther;
}

std::vector<sock_filter> call_filter() {
  std::vector<sock_filter> code;
  const auto add = [&code](int operation, std::size_t operand, int if_true = 0, int if_false = 0) {
    code.push_back({static_cast<std::uint16_t>(operation), static_cast<std::uint8_t>(if_true),
                    static_cast<std::uint8_t>(if_false), static_cast<std::uint32_t>(operand)});
  };
  constexpr int kLoad = BPF_LD | BPF_W | BPF_ABS;
  constexpr int kIfEqual = BPF_JMP | BPF_JEQ;
  add(kLoad, offsetof(seccomp_data, arch));
  add(kIfEqual, AUDIT_ARCH_X86_64, 1);
  add(BPF_RET, SECCOMP_RET_ERRNO | ENOSYS);
  add(kLoad, offsetof(seccomp_data, nr));
  for (const TrappedCall& call : all_calls()) {
    const auto& condition = call.condition;
    add(kIfEqual, static_cast<std::size_t>(call.number), 0, condition ? 5 : 1);
    if (condition) {
      add(kLoad, offsetof(seccomp_data, args) + sizeof(Word) * condition->argument);
      add(BPF_ALU | BPF_AND, condition->mask);
      add(kIfEqual, condition->value, condition->is_equal ? 0 : 1, condition->is_equal ? 1 : 0);
    }
    add(BPF_RET, SECCOMP_RET_TRACE);
    if (condition) add(kLoad, offsetof(seccomp_data, nr));
  }
  for (const std::uint32_t number : kMissingCalls) {
    add(kIfEqual, number, 0, 1);
    add(BPF_RET, SECCOMP_RET_ERRNO | ENOSYS);
  }
  add(BPF_RET, SECCOMP_RET_ALLOW);
  return code;
}

/// The descriptor may be another file at each attempt.
void copy_file_of_call(Thread& thread, Cost cost) {
  Call& call = *thread.call;
  if ((cost != Cost::kRead && cost != Cost::kOnFile) || call.file.is_open()) return;
  call.file = thread.process->copy_of(thread.int_argument(0));
  if (::fstat(call.file.get(), &call.status) != 0) call.status = {};
}

}  // namespace

bool install_call_filter() {
  std::vector<sock_filter> code = call_filter();
  const sock_fprog program{static_cast<unsigned short>(code.size()), code.data()};
  // Older kernels would also turn on a costly mitigation of speculation.
  return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
         ::syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW,
                   &program) == 0;
}

bool begin_call(Thread& thread) {
  thread.begin_call();
  Call& call = thread.call.emplace();
  const Cost cost = row_of(thread).cost;
  copy_file_of_call(thread, cost);
  if (is_for_watcher(thread)) call.watch = Call::Watch::kWanted;
  if (cost == Cost::kFree || (cost == Cost::kRead && S_ISREG(call.status.st_mode))) return false;
  if (cost != Cost::kIdle) thread.idle_rounds = 0;
  return true;
}

Next attempt_call(Simulation& simulation, Thread& thread) {
  const TrappedCall& row = row_of(thread);
  Call& call = *thread.call;
  // A sync has done nothing until its time is over, so a crash may come first.
  if (const bool syncs = row.number == SYS_fsync || row.number == SYS_fdatasync;
      syncs && !call.has_slept) {
    return sleep_for(simulation, thread, simulation.schedule.below(simulation.tuning.longest_sync));
  }
  if (call.watch != Call::Watch::kNone) return await_watcher(thread);
  if (call.reply) return answer(thread, *call.reply);
  copy_file_of_call(thread, row.cost);
  try {
    const Next next = row.attempt(simulation, thread);
    if (next == Next::kResume && !thread.is_dead && thread.has_left_call()) thread.repeat_call();
    return next;
  } catch (const CallError& error) {
    return answer(thread, -error.number);
  }
}

}  // namespace causalcheck::virtual_time
