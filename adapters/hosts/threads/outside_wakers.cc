#include "adapters/hosts/threads/outside_wakers.h"

#include <sys/resource.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <optional>
#include <set>
#include <sstream>
#include <system_error>

namespace causalcheck::turns {
namespace {

// Handlers of these report a crash or shut the process down.
constexpr std::array kEndingSignals{SIGABRT, SIGBUS,  SIGFPE, SIGHUP,  SIGILL,  SIGINT,  SIGPIPE,
                                    SIGQUIT, SIGSEGV, SIGSYS, SIGTERM, SIGTRAP, SIGXCPU, SIGXFSZ};
constexpr std::uintptr_t kPageBytes = 4096;

std::atomic<bool> expects_signal{false};

/// One that has ended counts until it is reaped.
bool has_child() {
  siginfo_t child{};
  return ::waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT | __WALL) == 0;
}

/// A child that was reaped may have left a daemon behind.
bool has_had_child() {
  rusage reaped{};
  return has_child() || (::getrusage(RUSAGE_CHILDREN, &reaped) == 0 && reaped.ru_minflt > 0);
}

bool has_signal_handler() {
  for (int signal = 1; signal < NSIG; ++signal) {
    struct sigaction action {};
    if (std::ranges::count(kEndingSignals, signal) == 0 &&
        ::sigaction(signal, nullptr, &action) == 0 && action.sa_handler != SIG_DFL &&
        action.sa_handler != SIG_IGN) {
      return true;
    }
  }
  return false;
}

bool has_signal_source() {
  return expects_signal || has_had_child() || std::ifstream("/proc/self/timers").get() != EOF;
}

/// The name of the shared mapping that contains `address`. None if the memory is private.
std::optional<std::string> shared_mapping_at(std::uintptr_t address) {
  std::ifstream maps("/proc/self/maps");
  for (std::string line; std::getline(maps, line);) {
    std::istringstream fields(line);
    std::uintptr_t begin = 0;
    std::uintptr_t end = 0;
    char dash = 0;
    std::string permissions;
    fields >> std::hex >> begin >> dash >> end >> permissions;
    if (address < begin || address >= end) continue;
    if (!permissions.ends_with('s')) break;
    return line.substr(std::min(line.find('/'), line.size()));
  }
  return std::nullopt;
}

bool is_shared_with_process(const void* object, Idleness idleness, const std::string& folder) {
  // Reading the mappings is slow, so a page that was private is looked up again only in a stall.
  static auto* const private_pages = new std::set<std::uintptr_t>;
  const auto address = reinterpret_cast<std::uintptr_t>(object);
  if (idleness != Idleness::kStall && private_pages->contains(address / kPageBytes)) return false;
  const std::optional<std::string> name = shared_mapping_at(address);
  if (!name) {
    private_pages->insert(address / kPageBytes);
    return false;
  }
  // Only descendants know anonymous memory and the run's own folder.
  std::error_code ignored;
  const bool is_own = name->empty() || name->starts_with("/dev/zero") ||
                      name->starts_with(std::filesystem::canonical(folder, ignored).string() + '/');
  return !is_own || has_had_child();
}

}  // namespace

std::string outside_waker(const Thread& thread, Idleness idleness, const std::string& folder) {
  const Wait wait = thread.next.wait;
  if ((wait == Wait::kLock || wait == Wait::kEvent) &&
      is_shared_with_process(thread.next.object, idleness, folder)) {
    return "another process may end the wait";
  }
  if (idleness == Idleness::kNoCall || (wait != Wait::kEvent && wait != Wait::kSleep)) return {};
  if ((idleness == Idleness::kStall || has_signal_source()) && has_signal_handler()) {
    return "a signal handler may end the wait";
  }
  const bool may_poll = thread.until != kNever && idleness != Idleness::kShortWait;
  return may_poll && has_child() ? "may be polling for a child process" : "";
}

void expect_signal() { expects_signal = true; }

}  // namespace causalcheck::turns
