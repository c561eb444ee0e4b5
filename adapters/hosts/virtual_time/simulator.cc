#include "adapters/hosts/virtual_time/simulator.h"

#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <optional>

#include "adapters/hosts/virtual_time/errors.h"
#include "adapters/hosts/virtual_time/instructions.h"
#include "adapters/hosts/virtual_time/isolation.h"
#include "adapters/hosts/virtual_time/kept_inputs.h"
#include "adapters/hosts/virtual_time/processes.h"
#include "adapters/hosts/virtual_time/running_thread.h"
#include "adapters/hosts/virtual_time/scheduler.h"

namespace causalcheck::virtual_time {
namespace {

void set_environment(const SimulatorOptions& options) {
  std::map<std::string, std::string> variables = kept_variables(options.named_variables);
  variables["TMPDIR"] = kScratchFolder;
  variables.emplace("TZ", "UTC");
  // Or else the first run would leave files that the second reads.
  variables["PYTHONDONTWRITEBYTECODE"] = "1";
  // LeakSanitizer needs ptrace for itself, and a program would fail or hang at its exit.
  variables["LSAN_OPTIONS"] += ":detect_leaks=0";
  ::clearenv();
  for (const auto& [name, value] : variables) ::setenv(name.c_str(), value.c_str(), 1);
  checked(::chdir("/"), "change the directory");
}

// Our exit would end them too, but their processor time would then count for nobody.
void end_all_processes() {
  if (::getpid() != 1) return;
  ::kill(-1, SIGKILL);
  while (::waitpid(-1, nullptr, __WALL) > 0) {
  }
}

}  // namespace

SimulatorOutcome simulate(const SimulatorOptions& options) {
  std::optional<Simulation> simulation;
  std::string why_stopped;
  try {
    simulation.emplace(options.seed, isolate(options));
    set_environment(options);
    std::signal(SIGPIPE, SIG_IGN);  // we write to pipes on behalf of threads
    start_first_process(*simulation, options.command);
    start_real_ticks();
    const InstructionTraps traps;
    run_scheduler(*simulation);
  } catch (const Unsupported& error) {
    why_stopped = error.what();
  }
  stop_real_ticks();
  if (!simulation) return {.why_stopped = why_stopped};
  end_all_processes();
  SimulatorOutcome outcome = std::move(simulation->outcome);
  outcome.why_stopped = why_stopped;
  outcome.digest = simulation->digest.value();
  outcome.public_digest = simulation->digest.without_bytes();
  outcome.nanoseconds = simulation->now();
  outcome.log = simulation->log.take(simulation->now());
  return outcome;
}

}  // namespace causalcheck::virtual_time
