// The two commands that the program starts itself for a cluster in virtual time.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <string>

#include "adapters/hosts/cluster/cluster_guest.h"
#include "adapters/hosts/cluster/simulator_process.h"
#include "adapters/hosts/virtual_time/simulator.h"
#include "harness/cli/commands/commands.h"

namespace causalcheck::cli {

void add_virtual_time(CLI::App& program, Action& action) {
  const auto options = std::make_shared<virtual_time::SimulatorOptions>();
  CLI::App* command = program.add_subcommand("virtual-time", "Run a program in virtual time");
  command->group("");
  command
      ->add_option("command", options->command,
                   "The program and its arguments, after --. It runs in /")
      ->required()
      ->type_name("WORD");
  command->add_option("--seed", options->seed, "It chooses the schedule")->type_name("N");
  command
      ->add_option("--keep", options->kept_paths,
                   "A path in /tmp or /dev/shm that the program needs")
      ->type_name("PATH")
      ->allow_extra_args(false);
  command
      ->add_option("--keep-variable", options->named_variables,
                   "A variable of the terminal that the program needs")
      ->type_name("NAME")
      ->allow_extra_args(false);
  command->add_flag("--keep-users", options->keeps_users,
                    "Stay root, so that the program can become another user");
  command->add_option("--parent", options->parent, "End when this parent process does")
      ->type_name("PID");
  command->footer(
      "--simulate starts this command for each run. Its standard error ends with a line of JSON, "
      "which has the program's exit code and a digest of the execution.\n"
      "  causalcheck virtual-time -- sh -c 'sleep 3600; date'");
  command->callback([&action, options] {
    action = [options] {
      const virtual_time::SimulatorOutcome outcome = virtual_time::simulate(*options);
      std::fputs(outcome_to_json(outcome).c_str(), stderr);
      return outcome.exit_code == 0 ? ExitCode::kHolds : ExitCode::kBackend;
    };
  });

  CLI::App* guest =
      program.add_subcommand("cluster-guest", "Make one run of a cluster, inside virtual-time");
  guest->group("");
  guest->callback([&action] { action = []() -> ExitCode { serve_as_cluster_guest(); }; });
}

}  // namespace causalcheck::cli
