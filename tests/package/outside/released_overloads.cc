// Functions that had one type in e0a08147 and another in 8a5bf9c6. Both compile and link.
#include <cstdint>
#include <filesystem>
#include <span>
#include <string>
#include <string_view>

#include "adapters/hosts/exec/exec_requests.h"
#include "adapters/support/servers/server_folder.h"
#include "adapters/support/servers/supervisor.h"
#include "harness/shrink/shrinker.h"

namespace released {

using causalcheck::Result;
using causalcheck::ServerFolder;
using causalcheck::Supervisor;
using Calls = std::span<const causalcheck::ApiCall>;
using Place = const std::filesystem::path&;

std::string (*answer)(std::uint64_t, Calls) = &causalcheck::calls_answer;
std::string (*packed_answer)(std::uint64_t, Calls, const causalcheck::Datum&,
                             bool) = &causalcheck::calls_answer;
Result<ServerFolder> (*make)(std::string_view) = &ServerFolder::make;
Result<ServerFolder> (*make_in)(std::string_view, Place) = &ServerFolder::make;
Result<std::string> (Supervisor::*make_folder)(std::string_view) = &Supervisor::make_folder;
Result<std::string> (Supervisor::*make_folder_in)(std::string_view,
                                                  Place) = &Supervisor::make_folder;
auto ask = &Supervisor::ask;

bool makes_folders(Supervisor& supervisor) {
  return ServerFolder::make("old") && supervisor.make_folder("old");
}

causalcheck::ShrunkPlan shrunk(const causalcheck::Shrinker::Run& run,
                               const causalcheck::Plan& plan) {
  const causalcheck::ShrinkOptions options;
  return causalcheck::Shrinker(run, plan, "kind", options).shrink();
}

}  // namespace released
