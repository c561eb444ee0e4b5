#include "adapters/hosts/s3_endpoint/clock/client_clock.h"

#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <span>

#include "adapters/hosts/s3_endpoint/system_call.h"
#include "adapters/support/servers/process_tree.h"

// The program carries the library, so that no installation can separate the two.
asm(".pushsection .rodata\n"
    "causalcheck_preload_begin: .incbin \"" CAUSALCHECK_PRELOAD_FILE
    "\"\n"
    "causalcheck_preload_end:\n"
    ".popsection");
extern "C" [[gnu::visibility("hidden")]] const char causalcheck_preload_begin[];
extern "C" [[gnu::visibility("hidden")]] const char causalcheck_preload_end[];

namespace causalcheck::s3 {
namespace {

constexpr Time kUptimeAtStart = std::chrono::seconds(1000);
constexpr const char* kPageName = "causalcheck-clock-page";

std::string path_of(const FileDescriptor& file) {
  return fmt::format("/proc/{}/fd/{}", ::getpid(), file.get());
}

FileDescriptor file_in_memory(const char* name) {
  return FileDescriptor(checked(::memfd_create(name, MFD_CLOEXEC), "memfd_create"));
}

const FileDescriptor& preload_file() {
  static const FileDescriptor kFile = [] {
    FileDescriptor file = file_in_memory("causalcheck-clock");
    const std::span bytes(&causalcheck_preload_begin[0], &causalcheck_preload_end[0]);
    checked(::write(file.get(), bytes.data(), bytes.size()), "write");
    return file;
  }();
  return kFile;
}

void add_word(std::string& list, const std::string& word) {
  list += (list.empty() ? "" : ":") + word;
}

}  // namespace

ClientClock::ClientClock(Time now)
    : file_(file_in_memory(kPageName)), origin_(now - kUptimeAtStart) {
  checked(::ftruncate(file_.get(), sizeof(ClockPage)), "ftruncate");
  void* const memory =
      ::mmap(nullptr, sizeof(ClockPage), PROT_READ | PROT_WRITE, MAP_SHARED, file_.get(), 0);
  checked(memory == MAP_FAILED ? -1 : 0, "mmap");
  page_ = static_cast<ClockPage*>(memory);
  advance(now, now);
}

ClientClock::~ClientClock() { ::munmap(page_, sizeof(ClockPage)); }

void ClientClock::add_variables(std::map<std::string, std::string>& environment) const {
  environment[kClockPageVariable] = path_of(file_);
  add_word(environment["LD_PRELOAD"], path_of(preload_file()));
  add_word(environment["ASAN_OPTIONS"], "verify_asan_link_order=0");
}

void ClientClock::advance(Time wall, Time monotonic) {
  const auto raise = [](std::atomic<std::int64_t>& clock, Time time) {
    clock += std::max<std::int64_t>(time.count() - clock, 0);
  };
  raise(page_->wall, wall);
  raise(page_->monotonic, monotonic - origin_);
}

ClockPage::Sleeper* ClientClock::earliest() const {
  ClockPage::Sleeper* found = nullptr;
  const std::size_t used = std::min<std::size_t>(page_->sleepers_used, page_->sleepers.size());
  for (ClockPage::Sleeper& one : std::span(page_->sleepers).first(used)) {
    if (one.deadline != 0 && (found == nullptr || one.deadline < found->deadline)) found = &one;
  }
  return found;
}

std::optional<Time> ClientClock::next_timer() const {
  const ClockPage::Sleeper* const sleeper = earliest();
  if (sleeper == nullptr) return std::nullopt;
  return origin_ + std::min<Time>(Time(sleeper->deadline), Time::max() - origin_);
}

bool ClientClock::fire_timer() {
  ClockPage::Sleeper* const sleeper = earliest();
  if (sleeper == nullptr || sleeper->deadline > page_->monotonic) return false;
  sleeper->deadline = 0;
  sleeper->limit = {};
  // A thread that has ended inside its wait has left the slot behind.
  if (::tgkill(sleeper->process, sleeper->thread, signal_of_timers()) != 0) sleeper->thread = 0;
  return true;
}

std::string_view ClientClock::kernel_timer() const {
  switch (page_->kernel_timer.load()) {
    case KernelTimer::kTimerfd:
      return "a timerfd";
    case KernelTimer::kPosixTimer:
      return "timer_create";
    case KernelTimer::kAlarm:
      return "alarm or setitimer";
    case KernelTimer::kNone:
      break;
  }
  return {};
}

// One that has ended has no memory.
bool ClientClock::is_ignored_by(pid_t process) {
  const std::string memory = process_tree::content_of(fmt::format("/proc/{}/maps", process));
  return !memory.empty() && !memory.contains(kPageName);
}

}  // namespace causalcheck::s3
