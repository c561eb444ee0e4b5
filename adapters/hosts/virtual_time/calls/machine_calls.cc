// What programs are told of the machine, by calls and by the files of /proc and /sys.
#include "adapters/hosts/virtual_time/calls/machine_calls.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <fnmatch.h>
#include <sys/resource.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <sys/times.h>

#include <algorithm>
#include <array>
#include <bit>
#include <sstream>

#include "adapters/hosts/virtual_time/calls/waiting.h"
#include "adapters/hosts/virtual_time/errors.h"
#include "adapters/hosts/virtual_time/processes.h"

namespace causalcheck::virtual_time {
namespace {

constexpr std::uint64_t kMemoryBytes = 8ULL << 30U;
constexpr std::uint64_t kResidentPages = 4096;  // of any process
constexpr Nanos kClockTick = 10 * kMillisecond;

Next on_getrandom(Simulation& /*simulation*/, Thread& thread) {
  constexpr Word kRandomBytesMax = (32U << 20U) - 1;  // as in Linux
  constexpr unsigned kFlagsMax = 7;
  if (static_cast<unsigned>(thread.argument(2)) > kFlagsMax) throw CallError{EINVAL};
  const std::string bytes =
      thread.host().entropy.bytes(std::min(thread.argument(1), kRandomBytesMax));
  thread.write(thread.argument(0), bytes.data(), bytes.size());
  return answer(thread, std::ssize(bytes));
}

Thread& thread_named(Simulation& simulation, Thread& caller) {
  if (caller.int_argument(0) == 0) return caller;
  Thread* const named = find_thread(simulation, caller.int_argument(0));
  if (named == nullptr) throw CallError{ESRCH};
  return *named;
}

Word all_processors(const Simulation& simulation) {
  return (Word{1} << simulation.tuning.processors) - 1;
}

Next on_sched_getaffinity(Simulation& simulation, Thread& thread) {
  if (thread.argument(1) < sizeof(Word)) throw CallError{EINVAL};
  thread.put(thread.argument(2),
             thread_named(simulation, thread).processors & all_processors(simulation));
  return answer(thread, sizeof(Word));
}

Next on_sched_setaffinity(Simulation& simulation, Thread& thread) {
  const Word wanted = thread.get<std::uint8_t>(thread.argument(2)) & all_processors(simulation);
  if (wanted == 0) throw CallError{EINVAL};
  thread_named(simulation, thread).processors = wanted;
  return answer(thread, 0);
}

Next on_getcpu(Simulation& /*simulation*/, Thread& thread) {
  thread.put(thread.argument(0), std::countr_zero(thread.processors));
  thread.put(thread.argument(1), 0);
  return answer(thread, 0);
}

Next on_getrusage(Simulation& simulation, Thread& thread) {
  if (thread.int_argument(0) < RUSAGE_CHILDREN || thread.int_argument(0) > RUSAGE_THREAD)
    throw CallError{EINVAL};
  const Nanos used = simulation.read_clock(thread, ClockKind::kProcessor);
  rusage usage{};
  usage.ru_utime = {used / kSecond, used % kSecond / kMicrosecond};
  thread.put(thread.argument(1), usage);
  return answer(thread, 0);
}

Next on_times(Simulation& simulation, Thread& thread) {
  thread.put(thread.argument(0),
             tms{simulation.read_clock(thread, ClockKind::kProcessor) / kClockTick, 0, 0, 0});
  return answer(thread, simulation.read_clock(thread, ClockKind::kMonotonic) / kClockTick);
}

Next on_sysinfo(Simulation& simulation, Thread& thread) {
  struct sysinfo info {};
  info.uptime = simulation.read_clock(thread, ClockKind::kMonotonic) / kSecond;
  info.totalram = kMemoryBytes;
  info.freeram = kMemoryBytes / 2;
  info.mem_unit = 1;
  thread.put(thread.argument(0), info);
  return answer(thread, 0);
}

// Every file system has the same size, and is a quarter full.
Next on_statfs(Simulation& /*simulation*/, Thread& thread) {
  constexpr std::uint64_t kDiskBytes = 8ULL << 30U;
  constexpr std::uint64_t kFiles = 1U << 20U;
  if (thread.host().is_harness()) return Next::kResume;
  const std::int64_t result = thread.run(thread.number());
  if (result != 0) return answer(thread, result);
  auto about = thread.get<struct statfs>(thread.argument(1));
  about.f_fsid = {};
  if (about.f_blocks != 0) {
    about.f_blocks = kDiskBytes / static_cast<std::uint64_t>(about.f_frsize);
    about.f_bfree = about.f_bavail = about.f_blocks / 4 * 3;
  }
  about.f_files = kFiles;
  about.f_ffree = kFiles / 4 * 3;
  thread.put(thread.argument(1), about);
  return answer(thread, 0);
}

bool matches(const std::string& path, std::initializer_list<const char*> patterns) {
  return std::ranges::any_of(
      patterns, [&path](const char* pattern) { return ::fnmatch(pattern, path.c_str(), 0) == 0; });
}

/// A process's "stat", without what it has used.
std::string stat_of_process(const std::string& real) {
  constexpr int kFields = 52;
  constexpr int kResident = 24;
  // Its relatives, its number of threads, and the addresses of its code and stack.
  constexpr std::array kKept{4, 5, 6, 20, 26, 27, 28};
  std::string text = real.substr(0, real.rfind(')') + 1);
  text += StatFields::at(real, StatFields::kState) == "Z" ? " Z" : " S";
  for (int field = StatFields::kState + 1; field <= kFields; ++field) {
    text += ' ';
    text += std::ranges::count(kKept, field) > 0
                ? StatFields::at(real, field)
                : std::to_string(field == kResident ? kResidentPages : 0);
  }
  return text + '\n';
}

std::string status_of_process(const std::string& real) {
  std::string text;
  std::istringstream lines(real);
  for (std::string line; std::getline(lines, line);) {
    if (matches(line, {"Name:*", "Umask:*", "Tgid:*", "Pid:*", "PPid:*", "[UG]id:*", "Threads:*",
                       "Cap*"}))
      text += line + '\n';
  }
  return text + fmt::format("VmSize:\t{0} kB\nVmRSS:\t{0} kB\n", 4 * kResidentPages);
}

std::string uuid_of(Random random) {
  const std::string hex = fmt::format("{:016x}", random.next());
  return fmt::format("{0:.8}-{0:.4}-4{0:.3}-8{0:.3}-{1:.12}\n", hex,
                     fmt::format("{:016x}", random.next()));
}

}  // namespace

bool shows_machine(const std::string& path) {
  const std::string name = path.substr(0, path.find_last_not_of('/') + 1);
  const bool is_of_process = std::ranges::count(name, '/') == 2 &&
                             matches(name, {"/proc/[1-9]*", "/proc/self", "/proc/thread-self"});
  return matches(name, {"/proc/*", "/sys/*"}) && !is_of_process &&
         !matches(name, {"/proc/*/maps",
                         "/proc/*/cwd",
                         "/proc/*/cwd/*",
                         "/proc/*/root",
                         "/proc/*/root/*",
                         "/proc/*/exe",
                         "/proc/*/fd",
                         "/proc/*/fd/*",
                         "/proc/*/task",
                         "/proc/*/cmdline",
                         "/proc/*/comm",
                         "/proc/*/environ",
                         "/proc/*/auxv",
                         "/proc/*/limits",
                         "/proc/*/oom_score_adj",
                         "/proc/*/coredump_filter",
                         "/proc/version",
                         "/proc/sys/kernel/os*",
                         "/proc/sys/kernel/*name",
                         "/proc/sys/kernel/cap_last_cap",
                         "/proc/sys/kernel/overflow?id",
                         "/proc/sys/kernel/ngroups_max",
                         "/proc/sys/kernel/sem",
                         "/proc/sys/kernel/shm*",
                         "/proc/sys/net/*",
                         "/proc/sys/vm/*"});
}

bool is_seldom_needed(const std::string& path) {
  return matches(path, {"/sys/fs/cgroup*", "/proc/cgroups", "/proc/*/cgroup", "/sys/kernel/mm/*",
                        "/sys/devices/system/*", "/sys/block*", "/sys/dev/block/*",
                        "/sys/class/dmi/*", "/sys/devices/virtual/dmi/*", "/sys/hypervisor/*",
                        "/proc/sys/crypto/fips_enabled", "/proc/*/smaps*", "/proc/*/net/netstat",
                        "/proc/net/if_inet6", "/proc/net/ipv6_route"});
}

std::optional<std::string> canned_file(Simulation& simulation, Thread& thread,
                                       const std::string& path) {
  const std::int64_t processors = simulation.tuning.processors;
  const auto for_each_processor = [processors](const char* format) {
    std::string text;
    for (std::int64_t i = 0; i < processors; ++i) text += fmt::format(fmt::runtime(format), i);
    return text;
  };
  if (matches(path, {"/sys/devices/system/cpu/online", "/sys/devices/system/cpu/p[or]*s*"}))
    return fmt::format("0-{}\n", processors - 1);
  if (path == "/proc/cpuinfo")
    return for_each_processor("processor\t: {0}\nphysical id\t: 0\ncore id\t\t: {0}\n\n");
  if (path == "/proc/stat") {
    return "cpu  0 0 0 0 0 0 0 0 0 0\n" + for_each_processor("cpu{} 0 0 0 0 0 0 0 0 0 0\n") +
           fmt::format("btime {}\n", (kFirstWallTime - kFirstUptime) / kSecond);
  }
  if (path == "/proc/meminfo") {
    return fmt::format(
        "MemTotal: {0} kB\nMemFree: {1} kB\nMemAvailable: {1} kB\nHugepagesize: 2048 kB\n",
        kMemoryBytes >> 10U, kMemoryBytes >> 11U);
  }
  if (path == "/proc/loadavg") return "0.00 0.00 0.00 1/1 1\n";
  if (path == "/proc/filesystems") return "nodev\ttmpfs\nnodev\tproc\n";
  if (path == "/proc/diskstats") return "";
  if (path == "/proc/sys/kernel/pid_max" || path == "/proc/sys/kernel/threads-max" ||
      path == "/proc/sys/fs/file-max" || path == "/proc/sys/fs/nr_open")
    return "1048576\n";
  if (matches(path, {"/proc/*/io"})) {
    return "rchar: 0\nwchar: 0\nsyscr: 0\nsyscw: 0\nread_bytes: 0\nwrite_bytes: 0\n"
           "cancelled_write_bytes: 0\n";
  }
  if (path == "/proc/uptime")
    return fmt::format("{}.00 0.00\n",
                       simulation.read_clock(thread, ClockKind::kMonotonic) / kSecond);
  if (path == "/proc/sys/kernel/random/boot_id") return uuid_of(Random(0, thread.host().number));
  if (path == "/proc/sys/kernel/random/uuid")
    return uuid_of(Random(thread.host().entropy.next(), 0));
  if (matches(path, {"/proc/mounts", "/proc/*/mounts"})) return "tmpfs / tmpfs rw 0 0\n";
  if (matches(path, {"/proc/*/mountinfo"})) return "1 1 0:1 / / rw - tmpfs tmpfs rw\n";
  if (!matches(path, {"/proc/*/stat", "/proc/*/statm", "/proc/*/status"})) return std::nullopt;
  const std::string real = proc_text(thread.reach(AT_FDCWD, path));
  if (real.empty()) return std::nullopt;
  if (path.ends_with("statm")) return fmt::format("{0} {0} 0 0 0 0 0\n", kResidentPages);
  return path.ends_with("stat") ? stat_of_process(real) : status_of_process(real);
}

TrappedCalls machine_calls() {
  using enum TrappedCall::Cost;
  return {{SYS_getrandom, on_getrandom, kFree},
          {SYS_sched_getaffinity, on_sched_getaffinity, kFree},
          {SYS_sched_setaffinity, on_sched_setaffinity, kFree},
          {SYS_getcpu, on_getcpu, kFree},
          {SYS_getrusage, on_getrusage},
          {SYS_times, on_times},
          {SYS_sysinfo, on_sysinfo, kFree},
          {SYS_statfs, on_statfs, kFree},
          {SYS_fstatfs, on_statfs, kFree}};
}

}  // namespace causalcheck::virtual_time
