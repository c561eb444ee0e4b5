#include "adapters/hosts/cluster/run_to_exit.h"

#include <poll.h>

#include <chrono>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

#include "harness/run/interrupted.h"

namespace causalcheck {

Result<std::string> run_to_exit(ServerCommand command, Time limit) {
  constexpr int kExitPollMs = 2;
  const auto until = std::chrono::steady_clock::now() + limit;
  const Result<std::unique_ptr<Server>> started =
      Server::start(std::move(command), [] { return true; }, {});
  if (started.has_error()) return started.error();
  const Server& program = **started;
  while (program.alive() && !process_is_interrupted && std::chrono::steady_clock::now() < until) {
    ::poll(nullptr, 0, kExitPollMs);
  }
  const std::string state = program.alive() ? "did not end in time" : program.state();
  const std::string printed = program.last_words();
  std::error_code ignored;  // the folder is removed in the end
  std::filesystem::remove(program.log(), ignored);
  if (program.has_succeeded()) return printed;
  return Error(ErrorCode::kUnavailable, state + (printed.empty() ? "" : ": " + printed));
}

}  // namespace causalcheck
