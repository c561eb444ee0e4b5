#include "adapters/hosts/virtual_time/calls/call_table.h"

#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include <string>
#include <unordered_map>

#include "adapters/hosts/virtual_time/calls/waiting.h"
#include "adapters/hosts/virtual_time/calls/watcher_calls.h"
#include "adapters/hosts/virtual_time/errors.h"

namespace causalcheck::virtual_time {
namespace {

using Cost = TrappedCall::Cost;

const TrappedCalls& all_calls() {
  static const TrappedCalls kAll = [] {
    TrappedCalls all;
    for (const auto group :
         {futex_calls, poll_calls, transfer_calls, time_calls, file_calls, socket_calls,
          socket_option_calls, file_time_calls, lock_calls, signal_calls, timer_calls,
          process_calls, machine_calls, watcher_calls, request_calls, control_calls, other_calls}) {
      const TrappedCalls calls = group();
      all.insert(all.end(), calls.begin(), calls.end());
    }
    return all;
  }();
  return kAll;
}

bool fits(const TrappedCall& row, const Thread& thread) {
  const auto& condition = row.condition;
  return !condition ||
         condition->is_equal == ((thread.argument(static_cast<int>(condition->argument)) &
                                  condition->mask) == condition->value);
}

Next on_unknown_call(Simulation& simulation, Thread& thread) {
  return run_unsimulated(simulation, "system call " + std::to_string(thread.number()));
}

/// One that only a watcher traps just runs.
const TrappedCall& row_of(const Thread& thread) {
  static const TrappedCall kWatched{0, [](Simulation&, Thread&) { return Next::kResume; },
                                    Cost::kFree};
  static const TrappedCall kUnknown{0, on_unknown_call, Cost::kFree};
  static const auto kByNumber = [] {
    std::unordered_map<long, std::vector<const TrappedCall*>> rows;
    for (const TrappedCall& row : all_calls()) rows[row.number].push_back(&row);
    return rows;
  }();
  const auto rows = kByNumber.find(thread.number());
  if (rows == kByNumber.end()) return kUnknown;
  for (const TrappedCall* const row : rows->second) {
    if (fits(*row, thread)) return row->attempt == nullptr ? kWatched : *row;
  }
  return kUnknown;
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
    add(BPF_RET, call.attempt == nullptr ? SECCOMP_RET_ALLOW : SECCOMP_RET_TRACE);
    if (condition) add(kLoad, offsetof(seccomp_data, nr));
  }
  add(BPF_RET, SECCOMP_RET_TRACE);
  return code;
}

void copy_file_of_call(Thread& thread, Cost cost) {
  Call& call = *thread.call;
  if ((cost != Cost::kRead && cost != Cost::kOnFile) || call.file.is_open()) return;
  call.file = thread.process->copy_of(thread.int_argument(0));
  const struct stat status = status_of(call.file);
  call.has_lost_descriptor = call.kept_file.is_open() && id_of(status) != id_of(call.status);
  if (call.has_lost_descriptor) {
    call.file = duplicate(call.kept_file);
  } else {
    call.status = status;
  }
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
  call.reply_at_stop.reset();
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
