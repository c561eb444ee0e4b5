#include <CLI/CLI.hpp>
#include <iostream>
#include <memory>
#include <string>

#include "adapters/hosts/exec/exec_server.h"
#include "harness/cli/commands/commands.h"
#include "harness/cli/options/backend_of.h"
#include "harness/cli/output.h"

namespace causalcheck::cli {
namespace {

ExitCode run_child(const std::string& spec) {
  const Result<std::unique_ptr<Backend>> backend = backend_of(spec);
  if (!backend) return refuse(backend.error().text, exit_code_of(backend.error()));
  const Attempt<void> served = serve_exec(**backend, std::cin, std::cout);
  return served ? ExitCode::kHolds : refuse(served.error().text);
}

}  // namespace

void add_child(CLI::App& program, Action& action) {
  const auto spec = std::make_shared<std::string>();
  CLI::App* command = program.add_subcommand(
      "child", "Serve a backend over the exec protocol on standard input and output");
  command
      ->add_option("backend", *spec,
                   "The backend to serve; `causalcheck backends` lists the choices")
      ->required()
      ->type_name("BACKEND");
  command->group("");  // no command for people: the program starts it itself
  command->footer(
      "process=child starts this command, so that a store's process can be killed. To use it "
      "directly:\n"
      "  causalcheck fuzz 'exec:causalcheck child rocksdb?execution=threads'\n\n"
      "It exits at the end of its input. docs/spec/exec-protocol.md describes the protocol.");
  command->callback([&action, spec] { action = [spec] { return run_child(*spec); }; });
}

}  // namespace causalcheck::cli
